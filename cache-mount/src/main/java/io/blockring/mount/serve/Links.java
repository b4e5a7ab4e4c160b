package io.blockring.mount.serve;

import static io.blockring.client.names.ObjectName.LINK_SUFFIX;

import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.flow.Caches;
import io.blockring.client.flow.Retry;
import io.blockring.client.names.ObjectName;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.tree.Children;
import io.blockring.mount.tree.Inode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * Symbolic links. A link is an object whose key ends with {@link ObjectName#LINK_SUFFIX}, and whose
 * bytes are its target. Only the kernel follows it. Safe for many threads.
 */
final class Links {
  static final int MAX_TARGET_BYTES = 4_095;
  private static final int MAX_TARGETS = 2_000;

  private record Target(OpenObject version, ByteBuffer bytes) {}

  private final Lookups lookups;

  /** The kernel asks for a target each time that a path leads through the link. */
  private final Cache<Inode.File, Target> targets = Caches.bounded(MAX_TARGETS);

  Links(Lookups lookups) {
    this.lookups = lookups;
  }

  /** Whether a key has room for the suffix. Stores on file systems limit each part of a key too. */
  static boolean fits(String key) {
    String stored = key + LINK_SUFFIX;
    return !Children.isTooLong(stored.substring(key.lastIndexOf('/') + 1))
        && stored.getBytes(StandardCharsets.UTF_8).length < NameChanges.MAX_KEY_BYTES;
  }

  /** Returns the key of the object of a new link. */
  static String keyOf(String shown) throws ErrnoException {
    if (!fits(shown)) {
      throw new ErrnoException(Errno.ENAMETOOLONG, shown + " has no room for " + LINK_SUFFIX);
    }
    return shown + LINK_SUFFIX;
  }

  /** Refuses a key for a file if the file would turn into a link. */
  static void requirePlain(String key) throws ErrnoException {
    if (Children.isLink(key)) {
      throw new ErrnoException(Errno.EINVAL, key + " has the suffix of symbolic links");
    }
  }

  /** Returns the target of a link's current version, or its last one while no node answers. */
  ByteBuffer read(Inode inode, ReadScope scope) throws ErrnoException {
    if (!(inode instanceof Inode.File link) || !Children.isLink(link.key())) {
      throw new ErrnoException(Errno.EINVAL, "inode " + inode.id() + " is no link");
    }
    Retry retry = ErrnoException.pauses(scope);
    Target known = targets.getIfPresent(link);
    while (true) {
      try {
        OpenObject object = lookups.open(link, Namespace.Intent.READ, scope);
        if (known == null || !known.version.equals(object)) {
          known = null; // It must not stand in if the new bytes do not come.
          known = new Target(object, ByteBuffer.wrap(bytes(object, scope)));
          targets.put(link, known);
        }
        return known.bytes.duplicate();
      } catch (ErrnoException e) {
        if (e.errno() == Errno.EIO && known != null) {
          return known.bytes.duplicate();
        }
        if (e.errno() == Errno.ENOENT) { // The kernel looks again, and may find a file.
          throw new ErrnoException(Errno.ESTALE, link.key() + " was deleted");
        }
        if (e.errno() != Errno.ESTALE || !retry.pause(Duration.ZERO)) {
          throw e;
        }
      }
    }
  }

  byte[] bytes(OpenObject object, ReadScope scope) throws ErrnoException {
    if (object.size() == 0 || object.size() > MAX_TARGET_BYTES) {
      throw new ErrnoException(
          Errno.EBADMSG,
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
          ByteSink sink = new ByteSink.IntoBuffer(ByteBuffer.wrap(bytes));
          return lookups.cluster.read(object, 0, bytes.length, sink, scope);
        });
    return bytes;
  }
}
