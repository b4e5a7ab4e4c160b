package io.blockring.origin.hdfs;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.TreePage;
import io.blockring.origin.hdfs.HdfsClient.Batch;
import io.blockring.origin.hdfs.HdfsClient.Status;
import io.blockring.origin.remote.ConfirmedBody;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.FileThreads;
import io.blockring.origin.remote.OriginCalls;
import io.blockring.origin.remote.OriginCalls.Question;
import io.blockring.origin.remote.Range;
import io.blockring.origin.remote.RangeCheck;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A directory of HDFS as a volume's origin. HDFS has no conditional read, so the name node is asked
 * before and after a read, and no byte is given out before the second answer.
 */
final class HdfsOrigin implements Origin {
  private static final int CHUNK_BYTES = 1 << 20;

  /** A checksum asks a data node for each block in turn, and has only the time of one request. */
  private static final long MAX_CHECKSUM_BYTES = 8L << 30;

  private final String url;
  private final String root;
  private final boolean hasIdentities;
  private final HdfsSession session;
  private final OriginCalls calls;

  HdfsOrigin(OriginSettings settings, OriginCounters counters, Supplier<Hadoop> hadoop) {
    this.url = settings.location().url();
    this.root = settings.location().prefix();
    this.hasIdentities = settings.identityMode() != IdentityMode.NONE;
    this.session = new HdfsSession(settings, hadoop);
    this.calls = new OriginCalls(settings, counters, session);
  }

  /** Takes a path without its first slash. {@code /.reserved} would lead to any file by its id. */
  static boolean isPath(String path) {
    return !(path + "/").startsWith(".reserved/")
        && Arrays.stream(path.split("/", -1))
            .noneMatch(part -> List.of("", ".", "..").contains(part) || part.contains(":"));
  }

  @Override
  public ObjectMetadata head(String key, long deadlineNanos) throws OriginException {
    return metadata(ask("stat", key, deadlineNanos, client -> file(client, key, null)));
  }

  @Override
  public Body getFirst(String key, int maxBytes, long deadlineNanos) throws OriginException {
    Origin.requirePositive("maxBytes", maxBytes);
    return read(key, null, 0, maxBytes, deadlineNanos);
  }

  @Override
  public Body getRange(
      String key, Identity identity, long size, long offset, int length, long deadlineNanos)
      throws OriginException {
    Origin.requireRange(key, size, offset, length);
    Body body = read(key, identity, offset, length, deadlineNanos);
    if (body.metadata().size() != size) {
      body.close();
      throw new OriginException(Kind.CHANGED, url + key + " does not have " + size + " bytes");
    }
    return body;
  }

  @Override
  public ListPage list(
      String prefix, String delimiter, @Nullable String startAfter, int maxKeys, long deadlineNanos)
      throws OriginException {
    TreePage page = new TreePage(prefix, delimiter, startAfter, maxKeys);
    HdfsListing.Directories directories =
        (key, after) -> ask("list", key, deadlineNanos, client -> children(client, key, after));
    new HdfsListing(directories, page, prefix, startAfter == null ? "" : startAfter, hasIdentities)
        .walk(prefix.substring(0, prefix.lastIndexOf('/') + 1));
    return page.page();
  }

  @Override
  public @Nullable ObjectChecksum checksum(String key, Identity identity, long deadlineNanos)
      throws OriginException {
    HdfsSession.Task<Optional<ObjectChecksum>> task =
        client -> {
          long size = file(client, key, identity).size();
          boolean isCheap = size > 0 && size <= MAX_CHECKSUM_BYTES;
          ObjectChecksum sum = isCheap ? client.checksum("/" + root + key, size) : null;
          file(client, key, identity);
          return Optional.ofNullable(sum);
        };
    try {
      return ask("checksum", key, deadlineNanos, task).orElse(null);
    } catch (OriginException e) {
      if (e.kind() == Kind.CHANGED) {
        return null;
      }
      throw e;
    }
  }

  @Override
  public void close() {
    session.close();
  }

  private <T> T ask(String verb, String key, long deadlineNanos, HdfsSession.Task<T> task)
      throws OriginException {
    Question question = new Question(verb + " " + url + key, false);
    return calls.ask(question, deadlineNanos, () -> session.run(task));
  }

  private Body read(String key, @Nullable Identity wanted, long offset, int max, long deadlineNanos)
      throws OriginException {
    Body body =
        calls.getRange(
            new Range("read " + url + key, offset, max),
            wanted != null,
            deadlineNanos,
            range -> session.run(client -> open(client, key, file(client, key, wanted), range)));
    // The last chunk brings the confirmation.
    return hasIdentities && body.length() > 0 ? new ConfirmedBody(body, () -> {}) : body;
  }

  private Download<RangeCheck.Expected> open(
      HdfsClient client, String key, Status file, Range range) throws Exception {
    long end = Math.min(file.size(), range.offset() + range.length());
    // The client's stream holds no connection between positional reads.
    Closeable source = client.open("/" + root + key);
    FileThreads.ChunkReader reader =
        (from, buffer, count) -> {
          try {
            HdfsClient current = session.client();
            try {
              current.readFully(source, from, buffer, count);
            } catch (IOException e) {
              file(current, key, file.identity()); // An overwrite is the likeliest cause.
              throw e;
            }
            // A body without an identity can be too long to hold back, so each chunk is confirmed.
            if (from + count == end || !hasIdentities) {
              file(current, key, file.identity());
            }
            return ByteBuffer.wrap(buffer, 0, count);
          } catch (Exception e) {
            throw session.withRoute(session.translate(new Question(range.object(), true), e));
          }
        };
    return session.threads.download(metadata(file), range, CHUNK_BYTES, source, reader);
  }

  private ObjectMetadata metadata(Status file) {
    Identity identity = hasIdentities ? file.identity() : null;
    return new ObjectMetadata(identity, file.size(), file.modifiedMillis(), "", "");
  }

  /** Returns the file of a key, which must have the wanted identity if there is one. */
  private Status file(HdfsClient client, String key, @Nullable Identity wanted) throws Exception {
    Status file = isPath(root + key) ? client.status("/" + root + key) : null;
    if (file == null || !file.isFile()) {
      requireRoot(client);
      Kind kind = wanted == null ? Kind.NOT_FOUND : Kind.CHANGED;
      throw new OriginException(kind, url + key + " is not a file");
    }
    if (wanted != null && !wanted.equals(file.identity())) {
      throw new OriginException(
          Kind.CHANGED, "%s%s was %s, is %s".formatted(url, key, wanted, file.identity()));
    }
    return file;
  }

  private Batch children(HdfsClient client, String directory, String after) throws Exception {
    String path = (root + directory).replaceFirst("/\\z", "");
    boolean isNamed = directory.isEmpty() || isPath(path);
    Batch batch = isNamed ? client.list("/" + path, after) : null;
    if (batch == null) {
      requireRoot(client);
    }
    return batch == null ? new Batch(List.of(), true) : batch;
  }

  private void requireRoot(HdfsClient client) throws Exception {
    if (client.status("/" + root.replaceFirst("/\\z", "")) == null) {
      throw new OriginException(Kind.NO_BUCKET, "directory " + url + " does not exist");
    }
  }
}
