package io.blockring.mount.filecache;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.blockring.client.flow.WorkerPool;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognises the files of a model when they are opened, and names the files that a loader will read
 * next. Works in the background; a failure only means that nothing is fetched ahead.
 */
final class Models implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Models.class);
  private static final int SHARDS_AHEAD = 2;
  private static final int MAX_REMEMBERED = 4096;
  private static final int MAX_INDEX_BYTES = 32 << 20;
  private static final int HEADER_BYTES = 9;
  private static final String INDEX = ".index.json";
  private static final Pattern NUMBERED = Pattern.compile("(.*-)(\\d{1,6})(-of-(\\d{1,6})\\.\\w+)");

  /** A value of the index's flat map from tensors to files, if the file lies beside the index. */
  private static final Pattern SHARD = Pattern.compile("\"\\s*+:\\s*+\"([^\"\\\\/]{1,255})\"");

  private final Namespace cluster;
  private final Duration deadline;
  private final Consumer<OpenObject> prefetch;
  private final WorkerPool worker =
      WorkerPool.onPlatformThreads("copy-models-", 1, Fetcher.MAX_QUEUED);

  /** All ranks open the same files, and one look is enough. */
  private final Cache<Version, Boolean> seen =
      Caffeine.newBuilder()
          .maximumSize(MAX_REMEMBERED)
          .expireAfterWrite(Duration.ofMinutes(1))
          .build();

  /** The keys that follow each shard of an index. */
  private final Cache<ObjectName, List<String>> following =
      Caffeine.newBuilder().maximumSize(MAX_REMEMBERED).build();

  Models(Namespace cluster, Duration deadline, Consumer<OpenObject> prefetch) {
    this.cluster = cluster;
    this.deadline = deadline;
    this.prefetch = prefetch;
  }

  void opened(OpenObject object) {
    String key = object.name().key();
    Version version = object.version();
    boolean hasModelName =
        object.size() >= FileCache.MIN_FILE_BYTES
            && (key.endsWith(".safetensors") || key.endsWith(".gguf"));
    if (version != null
        && (hasModelName || key.endsWith(INDEX) || following.getIfPresent(object.name()) != null)
        && seen.asMap().putIfAbsent(version, true) == null) {
      worker.tryExecute(() -> lookAt(object)); // An open must never wait for this work.
    }
  }

  private void lookAt(OpenObject object) {
    ReadScope scope = ReadScope.of(TrafficClass.READ_AHEAD, deadline);
    try {
      List<String> next = following.getIfPresent(object.name());
      if (object.name().key().endsWith(INDEX)) {
        next = readIndex(object, scope);
      } else if (next != null || isModel(head(object, HEADER_BYTES, scope), object.size())) {
        prefetch.accept(object);
        next = next != null ? next : numberedAfter(object.name().key());
      } else {
        return;
      }
      for (String key : next) {
        prefetch.accept(cluster.open(object.volume(), key, Namespace.Intent.READ, scope));
      }
    } catch (ReadException | IOException e) {
      log.debug("nothing is fetched ahead for {}", object.name(), e);
    }
  }

  /** GGUF begins with its name; safetensors with the length of a JSON object, and the object. */
  private static boolean isModel(byte[] head, long size) {
    long length = ByteBuffer.wrap(head).order(ByteOrder.LITTLE_ENDIAN).getLong();
    return new String(head, StandardCharsets.US_ASCII).startsWith("GGUF")
        || (length > 0 && length < size && head[Long.BYTES] == '{');
  }

  /** Returns the keys that follow one like {@code model-00002-of-00008.gguf}. */
  private static List<String> numberedAfter(String key) {
    Matcher name = NUMBERED.matcher(key);
    if (!name.matches()) {
      return List.of();
    }
    String digits = "%0" + name.group(2).length() + "d";
    return IntStream.rangeClosed(
            Integer.parseInt(name.group(2)) + 1, Integer.parseInt(name.group(4)))
        .limit(SHARDS_AHEAD)
        .mapToObj(
            number -> name.group(1) + String.format(Locale.ROOT, digits, number) + name.group(3))
        .toList();
  }

  /**
   * Remembers the shards in the order of their names, as loaders read them, and returns the first.
   */
  private List<String> readIndex(OpenObject index, ReadScope scope)
      throws ReadException, IOException {
    String text = new String(head(index, MAX_INDEX_BYTES, scope), StandardCharsets.UTF_8);
    int start = text.indexOf("\"weight_map\"");
    int end = text.indexOf('}', start);
    if (start < 0 || end < 0) {
      return List.of();
    }
    String folder = index.name().key().substring(0, index.name().key().lastIndexOf('/') + 1);
    List<String> shards =
        SHARD
            .matcher(text)
            .region(start, end)
            .results()
            .map(shard -> folder + shard.group(1))
            .distinct()
            .limit(MAX_REMEMBERED)
            .sorted()
            .toList();
    for (int i = 0; i < shards.size(); i++) {
      following.put(new ObjectName(index.name().volume(), shards.get(i)), from(i + 1, shards));
    }
    return from(0, shards);
  }

  private static List<String> from(int first, List<String> shards) {
    return List.copyOf(shards.subList(first, Math.min(shards.size(), first + SHARDS_AHEAD)));
  }

  private byte[] head(OpenObject object, int maxBytes, ReadScope scope)
      throws ReadException, IOException {
    byte[] bytes = new byte[(int) Math.min(maxBytes, object.size())];
    cluster.read(object, 0, bytes.length, new ByteSink.IntoBuffer(ByteBuffer.wrap(bytes)), scope);
    return bytes;
  }

  @Override
  public void close() {
    worker.close();
  }
}
