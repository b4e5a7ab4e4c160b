package io.blockring.node.read;

import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.flow.Caches;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.read.Answer;
import io.blockring.client.read.Folders;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Keeps clients from reading by a hash alone. Blocks that are named by their content are shared
 * with repositories that a client may not read. So the block port serves them only under a key that
 * has this hash in the volume's open view. Safe for many threads.
 */
public final class ContentNames implements NodeBlocks.NameCheck {
  private static final int MAX_CONFIRMED = 20_000;
  private static final Duration CONFIRMED_FOR = Duration.ofMinutes(5);

  private final VolumeTable volumes;
  private final Folders folders;
  private final Cache<ObjectName, Version> confirmed =
      Caches.expiring(MAX_CONFIRMED, CONFIRMED_FOR);

  public ContentNames(VolumeTable volumes, Folders folders) {
    this.volumes = volumes;
    this.folders = folders;
  }

  /** A connection has one check at a time, which bounds the threads. */
  @Override
  public @Nullable CompletionStage<Optional<Answer>> check(Version version, ReadScope scope) {
    if (!version.identity().isContent()
        || Objects.equals(version, confirmed.getIfPresent(version.name()))) {
      return null;
    }
    return CompletableFuture.supplyAsync(() -> refusal(version, scope), Thread::startVirtualThread);
  }

  private Optional<Answer> refusal(Version version, ReadScope scope) {
    Volume volume = volumes.byId(version.name().volume());
    String key = version.name().key();
    try {
      if (volume != null
          && !volumes.isRestricted(volume.id())
          && names(folders.find(volume.info(), key, scope), version)) {
        confirmed.put(version.name(), version);
        return Optional.empty();
      }
      return Optional.of(new Answer.Changed(key + " has no version " + version.identity()));
    } catch (ReadException | RuntimeException e) {
      return Optional.of(new Answer.Failed(String.valueOf(e.getMessage())));
    }
  }

  private static boolean names(Folders.Found found, Version version) {
    ListPage.Entry entry = found.entry();
    return entry != null
        && version.identity().equals(entry.identity())
        && version.size() == entry.size();
  }
}
