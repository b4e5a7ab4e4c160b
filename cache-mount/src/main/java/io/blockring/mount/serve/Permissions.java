package io.blockring.mount.serve;

import static io.blockring.client.names.FolderOwner.READ;
import static io.blockring.client.names.FolderOwner.SEARCH;
import static io.blockring.client.names.FolderOwner.WRITE;

import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.flow.Caches;
import io.blockring.client.names.FolderOwner;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FileLock;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.kernel.Ownership;
import io.blockring.mount.serve.KernelSession.PendingRequest;
import io.blockring.mount.staging.StagedFile;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.InodeTable;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds each request against the owner of its top-level folder. The nodes judge every change again,
 * but they see no staged file, lock or read. The kernel's own checks would ask for attributes after
 * each change. Safe for many threads.
 */
final class Permissions {
  private static final Logger log = LoggerFactory.getLogger(Permissions.class);

  /** The right to remove, rename or replace a top-level folder. No mode gives it. */
  private static final int OWN = 8;

  private static final int MAX_ENTRIES = 10_000;
  private static final Duration BRIEFLY = Duration.ofSeconds(1);
  private static final Duration AFTER_FAILURE = Duration.ofSeconds(5);
  private static final Duration LONGEST_UNMARKED = Duration.ofMinutes(1);

  private record Top(String volume, String prefix) {}

  /** Where an answer comes from. In an outage it is the last one, or there is none. */
  private enum Basis {
    MARKER,
    NO_MARKER,
    LAST_ANSWER,
    NOTHING
  }

  private record Known(@Nullable FolderOwner owner, Basis basis, long askedNanos) {}

  private record Caller(int thread, int uid, int gid) {}

  private final Lookups lookups;
  private final InodeTable inodes;
  private final Ownership mount;
  private final String mountedVolume;
  private final LongSupplier nanoTime;
  private final Cache<Top, Known> known = Caches.bounded(MAX_ENTRIES);

  /** The kernel names only the first group of a caller, and /proc has the others. */
  private final Cache<Caller, List<String>> groups = Caches.expiring(MAX_ENTRIES, BRIEFLY);

  Permissions(Lookups lookups, FileSystem.Options settings, LongSupplier nanoTime) {
    this.lookups = lookups;
    this.inodes = lookups.inodes;
    this.mount = settings.owner();
    this.mountedVolume = settings.volume();
    this.nanoTime = nanoTime;
  }

  /** Whether a request has to be admitted. None has to in a mount of a read-only volume. */
  boolean concern(FuseRequest request) {
    if (wanted(request) < 0) {
      return false;
    }
    VolumeInfo only = lookups.isWritable() ? null : lookups.cluster.volume(mountedVolume);
    return only == null || lookups.folders.showsWrites(only);
  }

  /**
   * Returns whether a request may go on, and notes its folder's owner in it. Otherwise it has its
   * answer, unless it may not block.
   *
   * @param staged the file that the request is about, if that is staged
   */
  boolean admit(PendingRequest pending, @Nullable StagedFile staged) throws ErrnoException {
    FuseRequest request = pending.request();
    int wanted = wanted(request);
    if (staged != null) {
      return admitTo(pending, staged.volume(), staged.key(), wanted);
    }
    long id = request.header().inode();
    return switch (request) {
      case FuseRequest.RemoveDirectory asked -> mayRemove(pending, id, asked.name());
      case FuseRequest.Rename asked ->
          mayRemove(pending, id, asked.name())
              && mayRemove(pending, asked.newDirectory(), asked.newName());
      default -> admitTo(pending, inodes.get(id), wanted);
    };
  }

  /** Returns 0 for a request that only shows the owner, and -1 if the owner does not matter. */
  private static int wanted(FuseRequest request) {
    return switch (request) {
      case FuseRequest.Lookup _ -> SEARCH;
      case FuseRequest.Open asked ->
          (asked.isForWriting() ? WRITE : 0) | (asked.isForReading() ? READ : 0);
      case FuseRequest.OpenDirectory _ -> READ;
      case FuseRequest.Access asked -> asked.wanted();
      case FuseRequest.SetAttributes asked -> asked.size() < 0 ? 0 : WRITE;
      case FuseRequest.GetAttributes _, FuseRequest.ReadDirectory _, FuseRequest.Locking _ -> 0;
      case FuseRequest.Create _,
          FuseRequest.MakeDirectory _,
          FuseRequest.MakeLink _,
          FuseRequest.MakeHardLink _,
          FuseRequest.Unlink _,
          FuseRequest.RemoveDirectory _,
          FuseRequest.Rename _ ->
          WRITE;
      default -> -1;
    };
  }

  private boolean mayRemove(PendingRequest pending, long parentId, @Nullable String name)
      throws ErrnoException {
    Inode inode = inodes.get(parentId);
    return (inode instanceof Inode.Directory parent
            && parent.prefix().isEmpty()
            && inodes.hasDirectory(parent.volume(), name + "/"))
        ? admitTo(pending, parent.volume(), name + "/", OWN)
        : admitTo(pending, inode, WRITE);
  }

  /** Admits a request that wants these permissions on an inode. */
  boolean admitTo(PendingRequest pending, @Nullable Inode inode, int wanted) throws ErrnoException {
    return inode == null || admitTo(pending, inode.volume(), inode.key(), wanted);
  }

  private boolean admitTo(PendingRequest pending, String volumeName, String key, int wanted)
      throws ErrnoException {
    FuseRequest request = pending.request();
    boolean isChange = (wanted & (WRITE | OWN)) != 0 && !(request instanceof FuseRequest.Access);
    VolumeInfo volume = lookups.cluster.volume(volumeName);
    if (volume == null
        || !(isChange || lookups.folders.showsWrites(volume))
        || key.indexOf('/') < 0
        || mount.folders() == Ownership.Owners.IGNORED) {
      return true;
    }
    Top top = new Top(volumeName, FolderOwner.topOf(key));
    Known last = known.getIfPresent(top);
    if (request instanceof FuseRequest.Locking asked) {
      return mayLock(pending, asked, last == null ? null : last.owner);
    }
    // A file that is open must not wait for the cluster.
    Known now =
        last != null && wanted == 0 && !key.endsWith("/")
            ? last
            : cached(volume, top, last, request);
    boolean mustKnow =
        isChange && request.header().userId() != 0 && (last == null || last.basis == Basis.NOTHING);
    // No refusal rests on an old answer, so a folder that was just shared is open at once.
    if (now == null || mustKnow || !allows(pending, now.owner, wanted)) {
      if (!pending.mayBlock) {
        return false;
      }
      ReadScope scope = pending.scope();
      now =
          mustKnow
              ? ErrnoException.retrying(scope, () -> ask(volume, top, scope))
              : askBriefly(volume, top, last, scope);
      if (!allows(pending, now.owner, wanted)) {
        if (isChange) {
          log.info("{}", refusal(request, volumeName, top.prefix, now.owner));
        }
        pending.refuse(Errno.EACCES); // An exception would count as a failure of the mount.
        return false;
      }
    }
    pending.folder = now.owner;
    return true;
  }

  private static String refusal(
      FuseRequest request, String volume, String top, @Nullable FolderOwner owner) {
    return "uid %s may not change /%s/%s, whose owner, group and mode are %s"
        .formatted(
            Integer.toUnsignedString(request.header().userId()),
            volume,
            top.replaceAll("\\p{Cntrl}", "?"),
            owner);
  }

  /** Who may not write keeps no writer out. Libraries lock what they read, so that succeeds. */
  private boolean mayLock(
      PendingRequest pending, FuseRequest.Locking asked, @Nullable FolderOwner owner) {
    FileLock.Type type = asked.lock().type();
    if (asked.isTest()
        || type == FileLock.Type.NONE
        || allows(pending, owner, OWN)
        || allows(pending, owner, WRITE)) {
      return true;
    }
    if (type == FileLock.Type.SHARED) {
      pending.answer();
    } else {
      pending.refuse(Errno.EACCES);
    }
    return false;
  }

  private boolean allows(PendingRequest pending, @Nullable FolderOwner owner, int wanted) {
    int uid = pending.request().header().userId();
    if (owner == null || wanted == OWN) {
      return owner == null || uid == 0 || uid == owner.uid();
    }
    int needed = (wanted & WRITE) == 0 ? wanted : wanted | SEARCH;
    boolean asMember = owner.allows(uid, List.of(owner.gid()), needed);
    boolean asOther = owner.allows(uid, List.of(), needed);
    return (asMember != asOther && isMember(pending, owner.gid())) ? asMember : asOther;
  }

  /** Returns whether the caller is in a group. The request's changes then state that group. */
  private boolean isMember(PendingRequest pending, int gid) {
    FuseRequest.Header header = pending.request().header();
    if (header.groupId() == gid) {
      return true;
    }
    boolean isMember =
        groups
            .get(
                new Caller(header.processId(), header.userId(), header.groupId()),
                caller -> List.of(FileWrites.text(caller.thread, "status", "Groups:").split(" ")))
            .contains(Integer.toUnsignedString(gid));
    if (isMember) {
      pending.addGroup(gid);
    }
    return isMember;
  }

  /** Returns null when the cluster has to be asked. */
  private @Nullable Known cached(
      VolumeInfo volume, Top top, @Nullable Known last, FuseRequest request) {
    if (last == null) {
      return null;
    }
    OpenObject marker =
        last.basis == Basis.NO_MARKER && !lookups.isWritable()
            ? null
            : lookups.folders.openNonBlocking(volume, top.prefix);
    if (marker != null) {
      return last.basis == Basis.MARKER && Objects.equals(OpenObject.ownerIn(marker), last.owner)
          ? last
          : remember(top, OpenObject.ownerIn(marker), Basis.MARKER);
    }
    Duration age = Duration.ofNanos(nanoTime.getAsLong() - last.askedNanos);
    boolean isYoung = age.compareTo(BRIEFLY) < 0;
    boolean serves =
        switch (last.basis) {
          // The owner's own saves end the lease again and again. Others must meet a chmod at once.
          case MARKER ->
              isYoung
                  && (last.owner == null
                      || last.owner.uid() == request.header().userId()
                      || volume.freshness().isZero());
          // Each question about a missing marker is one to the bucket.
          case NO_MARKER ->
              isYoung
                  || (age.compareTo(volume.freshness()) < 0
                      && age.compareTo(LONGEST_UNMARKED) < 0
                      && !isStatOf(top, request));
          case LAST_ANSWER, NOTHING -> age.compareTo(AFTER_FAILURE) < 0;
        };
    return serves ? last : null;
  }

  private boolean isStatOf(Top top, FuseRequest request) {
    return mount.isCaller()
        && request instanceof FuseRequest.GetAttributes
        && inodes.get(request.header().inode()) instanceof Inode.Directory asked
        && asked.prefix().equals(top.prefix);
  }

  private Known askBriefly(VolumeInfo volume, Top top, @Nullable Known last, ReadScope scope) {
    try {
      return ask(volume, top, FolderTimes.brief(scope));
    } catch (ReadException e) {
      // Cached files stay readable in an outage.
      return last == null || last.basis == Basis.NOTHING
          ? remember(top, null, Basis.NOTHING)
          : remember(top, last.owner, Basis.LAST_ANSWER);
    }
  }

  private Known ask(VolumeInfo volume, Top top, ReadScope scope) throws ReadException {
    OpenObject marker = lookups.marker(volume, top.prefix, scope);
    return remember(
        top, OpenObject.ownerIn(marker), marker == null ? Basis.NO_MARKER : Basis.MARKER);
  }

  private Known remember(Top top, @Nullable FolderOwner owner, Basis basis) {
    Known now = new Known(owner, basis, nanoTime.getAsLong());
    known.put(top, now);
    return now;
  }

  /** Notes that this mount has written a folder's marker. */
  void forget(String volume, String prefix) {
    known.invalidate(new Top(volume, prefix));
  }

  /** Returns the owner of a new top-level folder. Root makes it for the user of {@code --uid}. */
  FolderOwner ofNewFolder(FuseRequest.Header caller, int mode) {
    return caller.userId() == 0 && !mount.isCaller()
        ? new FolderOwner(mount.userId(), mount.groupId(), mode)
        : new FolderOwner(caller.userId(), caller.groupId(), mode);
  }

  /** Returns what chmod, chgrp or chown make of a top-level folder; null if they change nothing. */
  @Nullable FolderOwner changed(
      PendingRequest pending,
      FuseRequest.SetAttributes asked,
      Inode.Directory top,
      @Nullable FolderOwner old)
      throws ErrnoException {
    boolean isRoot = asked.header().userId() == 0;
    if (mount.folders() == Ownership.Owners.IGNORED) {
      return null;
    }
    if (old == null && !(isRoot && asked.uid() != -1)) {
      // A person must not believe that the folder is protected.
      // But rsync and copytree make the same call for each folder that they fill, and would fail.
      if ((asked.mode() & WRITE) == 0
          && FileWrites.text(asked.header().processId(), "status", "Name:").equals("chmod")) {
        throw new ErrnoException(
            Errno.EPERM, top.prefix() + " is everybody's until root gives it an owner with chown");
      }
      return null;
    }
    FolderOwner base = old != null ? old : ofNewFolder(asked.header(), NameChanges.USUAL_MODE);
    FolderOwner next =
        new FolderOwner(
            asked.uid() == -1 ? base.uid() : asked.uid(),
            asked.gid() == -1 ? base.gid() : asked.gid(),
            asked.mode() == -1 ? base.mode() : asked.mode());
    if (next.equals(old)) {
      return null;
    }
    if (!allows(pending, old, OWN)) {
      throw new ErrnoException(Errno.EACCES, refusal(asked, top.volume(), top.prefix(), old));
    }
    if (!isRoot
        && (next.uid() != base.uid()
            || (next.gid() != base.gid() && !isMember(pending, next.gid())))) {
      // cp -a goes on only after this error.
      throw new ErrnoException(Errno.EPERM, "only root may give " + top.prefix() + " to " + next);
    }
    return next;
  }
}
