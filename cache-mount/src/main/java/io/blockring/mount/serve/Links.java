package io.blockring.mount.serve;

import static io.blockring.mount.tree.Children.LINK_SUFFIX;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.blockring.client.flow.Retry;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.staging.StagedFile;
import io.blockring.mount.tree.Children;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.Stamp;
import io.blockring.wire.v1.User;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Symbolic links. A link is an object whose key ends with {@link Children#LINK_SUFFIX}, and whose
 * bytes are its target. Only the kernel follows it. Safe for many threads.
 */
final class Links {
  private static final int MAX_TARGET_BYTES = 4_095;
  private static final int MAX_TARGETS = 2_000;

  private final Namespace cluster;
  private final Lookups lookups;

  /** The kernel asks for a target each time that a path leads through the link. */
  private final Cache<Inode.File, byte[]> targets =
      Caffeine.newBuilder().maximumSize(MAX_TARGETS).executor(Runnable::run).build();

  Links(Namespace cluster, Lookups lookups) {
    this.cluster = cluster;
    this.lookups = lookups;
  }

  /** Whether a key has room for the suffix. Stores on file systems limit each part of a key too. */
  static boolean fits(String key) {
    String stored = key + LINK_SUFFIX;
    return !Children.isTooLong(stored.substring(key.lastIndexOf('/') + 1))
        && stored.getBytes(StandardCharsets.UTF_8).length < NameChanges.MAX_KEY_BYTES;
  }

  /** Refuses a key for a file if the file would turn into a link. */
  static void requirePlain(String key) throws ErrnoException {
    if (Children.isLink(key)) {
      throw new ErrnoException(Errno.EINVAL, key + " has the suffix of symbolic links");
    }
  }

  /** Returns a link's target. A link that was replaced since its look-up may give the new one. */
  ByteBuffer read(Inode inode, ReadScope scope) throws ErrnoException {
    if (!(inode instanceof Inode.File link) || !Children.isLink(link.key())) {
      throw new ErrnoException(Errno.EINVAL, "inode " + inode.id() + " is no link");
    }
    VolumeInfo volume = lookups.volume(link.volume());
    Retry retry = ErrnoException.pauses(scope);
    byte[] target = targets.getIfPresent(link);
    while (target == null) {
      try {
        OpenObject object =
            ErrnoException.retrying(
                scope, () -> cluster.open(volume, link.key(), Namespace.Intent.READ, scope));
        target = object.pauseForIdentity(scope) ? null : bytes(object, scope);
        if (target != null && link.stamp().matches(Stamp.of(object))) {
          targets.put(link, target);
        }
      } catch (ErrnoException e) {
        if (e.errno() == Errno.ENOENT) { // The kernel looks again, and may find a file.
          throw new ErrnoException(Errno.ESTALE, link.key() + " was deleted");
        }
        if (e.errno() != Errno.ESTALE || !retry.pause(Duration.ZERO)) {
          throw e;
        }
      }
    }
    return ByteBuffer.wrap(target);
  }

  private byte[] bytes(OpenObject object, ReadScope scope) throws ErrnoException {
    if (object.size() == 0 || object.size() > MAX_TARGET_BYTES) {
      throw new ErrnoException(
          Errno.EIO,
          "%s has %d bytes, but a link has 1 to %d"
              .formatted(object.name().key(), object.size(), MAX_TARGET_BYTES));
    }
    if (object.version() == null) {
      throw new ErrnoException(Errno.EOPNOTSUPP, object.name().key() + " has no strong identity");
    }
    byte[] bytes = new byte[(int) object.size()];
    ErrnoException.retrying(
        scope,
        () -> {
          try {
            return cluster.read(
                object, 0, bytes.length, new ByteSink.IntoBuffer(ByteBuffer.wrap(bytes)), scope);
          } catch (IOException e) {
            throw new UncheckedIOException("a buffer refuses no bytes", e);
          }
        });
    return bytes;
  }

  /**
   * Makes links, and hands other changes to {@link NameChanges} with the names of their objects.
   */
  final class Writer {
    private final NameChanges names;
    private final FileSystem.Writing writing;
    private final Supplier<ReadScope> scope;

    Writer(NameChanges names, FileSystem.Writing writing, Supplier<ReadScope> scope) {
      this.names = names;
      this.writing = writing;
      this.scope = scope;
    }

    Lookups.Found make(User user, Inode.Directory parent, FuseRequest.MakeLink asked)
        throws ErrnoException {
      String key = linkKey(parent, asked.name());
      writing.commits().admit(asked.header().userId(), parent.volume(), key, false, null);
      if (!writing.bucket().putLink(user, lookups.volume(parent.volume()), key, asked.target())
          && !asked.header().isResent()) {
        throw new ErrnoException(Errno.EEXIST, key + " exists");
      }
      // The kernel does not keep this name, so its next look-up brings the ETag and the time.
      Stamp stamp = new Stamp("", asked.target().remaining(), 0, 0);
      return new Lookups.Found(
          new Children.Child(Objects.requireNonNull(asked.name()), stamp, true), Duration.ZERO);
    }

    void unlink(User user, Inode.Directory parent, FuseRequest.Unlink asked) throws ErrnoException {
      Children.Child child = find(parent, asked.name());
      remove(user, parent, child == null ? asked.name() : child.storedName(), asked);
    }

    /** A file hides a link, so a name never vanishes while one of them replaces the other. */
    void rename(
        User user, Inode.Directory parent, Inode.Directory newParent, FuseRequest.Rename asked)
        throws ErrnoException {
      String to = NameChanges.key(newParent, asked.newName());
      Children.Child moved =
          parent.volume().equals(newParent.volume()) ? find(parent, asked.name()) : null;
      if (moved == null) {
        names.rename(user, parent, newParent, asked, scope.get());
        return;
      }
      VolumeInfo volume = lookups.volume(parent.volume());
      String from = parent.prefix() + moved.storedName();
      String newLink = asked.newName() + LINK_SUFFIX;
      if (moved.isLink()) {
        String key = linkKey(newParent, asked.newName());
        if (replaces(volume, from, to, asked)) {
          writing.bucket().putLink(user, volume, key, read(parent.child(moved), scope.get()));
          remove(user, newParent, asked.newName(), asked);
        }
        var ofObjects =
            new FuseRequest.Rename(
                asked.header(),
                moved.storedName(),
                asked.newDirectory(),
                newLink,
                asked.mayReplace());
        names.rename(user, parent, newParent, ofObjects, scope.get());
      } else {
        requirePlain(to);
        boolean replacesLink =
            fits(to)
                && !isStaged(volume.name(), to)
                && replaces(volume, from, to + LINK_SUFFIX, asked);
        names.rename(user, parent, newParent, asked, scope.get());
        if (replacesLink) {
          remove(user, newParent, newLink, asked);
        }
      }
    }

    /** Returns whether a key exists, and fails if the rename may not remove it. */
    private boolean replaces(VolumeInfo volume, String from, String key, FuseRequest.Rename asked)
        throws ErrnoException {
      if (!isStaged(volume.name(), key) && writing.files().current(volume, key) == null) {
        return false;
      }
      if (!asked.mayReplace()) {
        throw new ErrnoException(Errno.EEXIST, key + " exists");
      }
      StagedFile renamed = writing.files().named(volume.name(), from);
      writing.commits().admit(asked.header().userId(), volume.name(), key, true, renamed);
      return true;
    }

    private void remove(
        User user, Inode.Directory parent, @Nullable String storedName, FuseRequest asked)
        throws ErrnoException {
      names.unlink(user, parent, new FuseRequest.Unlink(asked.header(), storedName), scope);
    }

    /** A staged file gets no stamp here. */
    private Children.@Nullable Child find(Inode.Directory parent, @Nullable String name)
        throws ErrnoException {
      return isStaged(parent.volume(), NameChanges.key(parent, name))
          ? new Children.Child(Objects.requireNonNull(name), null)
          : lookups.find(parent, name, scope.get()).child();
    }

    private boolean isStaged(String volume, String key) {
      return writing.files().named(volume, key) != null;
    }

    private static String linkKey(Inode.Directory parent, @Nullable String name)
        throws ErrnoException {
      String key = NameChanges.key(parent, name);
      if (!fits(key)) {
        throw new ErrnoException(Errno.ENAMETOOLONG, key + " has no room for " + LINK_SUFFIX);
      }
      return key + LINK_SUFFIX;
    }
  }
}
