package io.blockring.mount.staging;

import io.blockring.client.names.Identity;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Folders;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A {@link FakeBucket} with folders, which can carry a whole file system. */
public final class ListedBucket extends FakeBucket implements Folders {
  /** The headers of all objects. */
  public volatile Map<String, String> headers = Map.of();

  /** Whether no node answers the look-up of a name. */
  public volatile boolean isCutOff;

  public void put(String key, String text) {
    objects.put(key, new Stored(text, "\"" + puts.incrementAndGet() + "\"", "", ""));
  }

  public void refusePuts(boolean refuses) {
    fault = refuses ? Fault.DENIED : Fault.NONE;
  }

  /** Lets each put seem to take so long that unused staged files are dropped meanwhile. */
  public void slowDownPuts(Journal journal) {
    duringPut =
        () -> {
          journal.files().all().forEach(file -> file.usedNanos = TwoHosts.secondsAgo(60));
          journal.dropUnused();
        };
  }

  /** Does something while a file's lock is taken, and another thread has begun to wait for it. */
  public static void whileAwaited(StagedFile file, Thread waiter, Runnable work) throws Exception {
    try (var _ = file.locked()) {
      waiter.start();
      while (waiter.isAlive() && !file.lock.hasQueuedThreads()) {
        Thread.yield();
      }
      work.run();
    }
    waiter.join();
  }

  public Set<String> keys() {
    return objects.keySet();
  }

  /** Frees the descriptors that the end of a daemon would free. */
  public static void close(StagedFiles files) {
    files.all().forEach(file -> file.data.close());
  }

  @Override
  public OpenObject open(VolumeInfo volume, String key, Intent intent, ReadScope scope)
      throws ReadException {
    requireNodes();
    OpenObject plain = super.open(volume, key, intent, scope);
    return OpenObject.of(
        volume,
        plain.name(),
        new ObjectMetadata(Identity.ofEtag(plain.etag()), plain.size(), 1, plain.etag(), headers));
  }

  @Override
  public ListPage list(VolumeInfo volume, ListPage.Query query, ReadScope scope) {
    String prefix = query.prefix();
    return new ListPage(
        objects.entrySet().stream()
            .filter(one -> one.getKey().startsWith(prefix))
            .sorted(Map.Entry.comparingByKey(KeyOrder.UTF_8))
            .map(one -> {
              int slash =
                  query.delimiter().isEmpty() ? -1 : one.getKey().indexOf('/', prefix.length());
              Stored object = one.getValue();
              return slash < 0
                  ? new ListPage.Entry(
                      one.getKey(), false, object.text().length(), object.etag(), 1)
                  : new ListPage.Entry(one.getKey().substring(0, slash + 1), true, 0, "", 0);
            })
            .filter(entry -> KeyOrder.UTF_8.compare(entry.name(), query.startAfter()) > 0)
            .distinct()
            .toList(),
        "");
  }

  @Override
  public Listing listFolder(VolumeInfo volume, String folder, String after, ReadScope scope) {
    return new Listing(
        list(volume, new ListPage.Query(folder, "/", after, 0), scope), Duration.ZERO);
  }

  @Override
  public Found find(VolumeInfo volume, String name, ReadScope scope) throws ReadException {
    requireNodes();
    String folder = name.substring(0, name.lastIndexOf('/', name.length() - 2) + 1);
    var names = listFolder(volume, folder, "", scope).page().entries().stream();
    return new Found(
        names.filter(one -> one.name().equals(name)).findAny().orElse(null), Duration.ZERO);
  }

  private void requireNodes() throws ReadException {
    if (isCutOff) {
      throw new ReadException(ReadException.Kind.UNAVAILABLE, "no node answers");
    }
  }

  @Override
  public boolean showsWrites(VolumeInfo volume) {
    return true;
  }

  @Override
  public @Nullable Found findNonBlocking(VolumeInfo volume, String name) {
    return null;
  }

  @Override
  public @Nullable Found findKnown(VolumeInfo volume, String name, ReadScope scope) {
    return null;
  }

  @Override
  public @Nullable OpenObject openNonBlocking(VolumeInfo volume, String key) {
    return null;
  }

  @Override
  public List<ListPage.Entry> following(VolumeInfo volume, String name, int count) {
    return List.of();
  }
}
