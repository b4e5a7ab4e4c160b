package io.blockring.mount.serve;

import com.google.common.collect.Sets;
import io.blockring.client.metadata.Folder;
import io.blockring.client.names.FolderOwner;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.serve.KernelSession.PendingRequest;
import io.blockring.mount.staging.Bucket;
import io.blockring.mount.staging.Commits;
import io.blockring.mount.staging.Commits.Move;
import io.blockring.mount.staging.StagedFile;
import io.blockring.mount.staging.StagedFiles;
import io.blockring.mount.tree.Children;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.InodeTable;
import io.blockring.mount.tree.Stamp;
import io.blockring.wire.v1.User;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Makes and removes names: {@code mkdir}, {@code rmdir}, {@code symlink}, {@code unlink} and {@code
 * rename}. A folder is an empty object whose key ends with a slash, its <i>marker</i>, or any key
 * below it. The kernel locks the directories of a request, so two requests never meet in one
 * folder.
 *
 * <p>A request that is resent may find its own work done.
 */
final class NameChanges {
  /** This fits two files of 8,000 ranks. Beyond it, EXDEV makes {@code mv} copy by itself. */
  private static final int MAX_MOVED_OBJECTS = 20_000;

  private static final int NAMES_PER_PAGE = 1_000;

  static final int MAX_KEY_BYTES = 1_024;

  /** The mode of a folder that gets its first owner without a mkdir. */
  static final int USUAL_MODE = 0755;

  private static final String ETAG_OF_NO_BYTES = "\"d41d8cd98f00b204e9800998ecf8427e\"";

  private final Lookups lookups;
  private final InodeTable inodes;
  private final SharedInodes shared;
  private final StagedFiles files;
  private final Commits commits;
  private final Bucket bucket;
  private final Permissions permissions;
  private final Links links;

  NameChanges(
      Lookups lookups,
      SharedInodes shared,
      FileSystem.Writing writing,
      Permissions permissions,
      Links links) {
    this.links = links;
    this.permissions = permissions;
    this.lookups = lookups;
    this.inodes = shared.inodes();
    this.shared = shared;
    this.files = writing.files();
    this.commits = writing.commits();
    this.bucket = writing.bucket();
  }

  /** Returns the key of a name that is to be changed. */
  static String key(Inode.Directory parent, @Nullable String name) throws ErrnoException {
    if (parent.isListOfVolumes()) {
      throw new ErrnoException(Errno.EROFS, "a mount cannot change the list of volumes");
    }
    if (name == null) {
      throw new ErrnoException(Errno.EILSEQ, "a name must be UTF-8");
    }
    return requireLength(parent.prefix() + name);
  }

  /** One byte stays free for the slash of a marker. */
  private static String requireLength(String key) throws ErrnoException {
    if (key.getBytes(StandardCharsets.UTF_8).length >= MAX_KEY_BYTES) {
      throw new ErrnoException(
          Errno.ENAMETOOLONG, "a key has less than " + MAX_KEY_BYTES + " bytes");
    }
    return key;
  }

  void makeDirectory(User user, Inode.Directory parent, FuseRequest.MakeDirectory asked)
      throws ErrnoException {
    String prefix = key(parent, asked.name()) + "/";
    VolumeInfo volume = lookups.volume(parent.volume());
    boolean isNew;
    try {
      FolderOwner owner =
          isTop(prefix) ? permissions.ofNewFolder(asked.header(), asked.mode()) : null;
      isNew = bucket.putMarker(user, volume, prefix, owner, "", "");
      permissions.forget(volume.name(), prefix);
    } catch (ErrnoException e) {
      commits.failed().addName(user.getUid(), volume.name(), prefix);
      throw e;
    }
    if (!isNew && !asked.header().isResent()) {
      throw new ErrnoException(Errno.EEXIST, prefix + " exists");
    }
  }

  /** Some stores show no ETag for a marker, but a change without one would mean a new folder. */
  private static String etagOf(@Nullable OpenObject marker) {
    return marker == null ? "" : marker.etag().isEmpty() ? ETAG_OF_NO_BYTES : marker.etag();
  }

  private static boolean isTop(String prefix) {
    return !prefix.isEmpty() && FolderOwner.topOf(prefix).equals(prefix);
  }

  /** Stores the chmod, chgrp or chown of a top-level folder. Returns false if nothing changes. */
  boolean changeOwner(
      Inode.Directory folder, FuseRequest.SetAttributes asked, PendingRequest pending)
      throws ErrnoException {
    String prefix = folder.prefix();
    if (!isTop(prefix) || (asked.mode() == -1 && asked.uid() == -1 && asked.gid() == -1)) {
      return false;
    }
    VolumeInfo volume = lookups.volume(folder.volume());
    OpenObject marker = files.current(volume, prefix);
    FolderOwner owner;
    try {
      owner = permissions.changed(pending, asked, folder, OpenObject.ownerIn(marker));
    } catch (ErrnoException e) {
      reportRefusal(pending);
      throw e;
    }
    if (owner == null) {
      return false;
    }
    try {
      if (!bucket.putMarker(pending.user(), volume, prefix, owner, etagOf(marker), "")) {
        throw new ErrnoException(Errno.ESTALE, prefix + " was made or removed meanwhile");
      }
    } catch (ErrnoException e) {
      if (e.errno() != Errno.EACCES || OpenObject.ownerIn(marker) != null) {
        throw e;
      }
      // This mount's key cannot state a user, and root's tar must work with it too.
      LoggerFactory.getLogger(NameChanges.class)
          .warn("a chown changes nothing: {}", e.getMessage());
    }
    permissions.forget(volume.name(), prefix);
    return true;
  }

  Lookups.Found makeLink(User user, Inode.Directory parent, FuseRequest.MakeLink asked)
      throws ErrnoException {
    String key = Links.keyOf(key(parent, asked.name()));
    putNew(user, lookups.volume(parent.volume()), key, asked.target(), asked);
    // The kernel does not keep this name, so its next look-up brings the ETag and the time.
    Stamp stamp = new Stamp("", asked.target().remaining(), 0);
    return new Lookups.Found(
        new Children.Child(Objects.requireNonNull(asked.name()), stamp, true), Duration.ZERO);
  }

  /**
   * Answers {@code link} with a copy, if the source is a small, saved {@code *.partial} in the same
   * folder. Zarr removes such a file next. Any other program would rely on one shared file.
   */
  void copyPartial(User user, Inode.Directory parent, FuseRequest.MakeHardLink asked)
      throws ErrnoException {
    String key = key(parent, asked.name());
    StagedFile staged = files.get(asked.source());
    String path = staged == null ? inodes.pathOf(asked.source()) : staged + "/";
    String folder = inodes.pathOf(parent.id());
    String name = path.startsWith(folder) ? path.substring(folder.length()) : "";
    boolean isPartial = name.matches("[^/]+[.]partial/") && (staged == null || staged.isSaved());
    VolumeInfo volume = lookups.volume(parent.volume());
    var source = isPartial ? files.current(volume, key(parent, name.replace("/", ""))) : null;
    if (source == null || source.size() == 0 || source.size() > Links.MAX_TARGET_BYTES) {
      throw new ErrnoException(Errno.EPERM, "a bucket has no hard links");
    }
    Links.requirePlain(key);
    putNew(user, volume, key, ByteBuffer.wrap(links.bytes(source, files.scope())), asked);
  }

  private void putNew(User user, VolumeInfo volume, String key, ByteBuffer bytes, FuseRequest asked)
      throws ErrnoException {
    commits.admit(user.getUid(), volume.name(), key, false, null);
    if (!bucket.putSmall(user, volume, key, bytes) && !asked.header().isResent()) {
      throw new ErrnoException(Errno.EEXIST, key + " exists");
    }
  }

  /** Returns what a name stands for. A staged file gets no stamp here. */
  private Children.@Nullable Child find(Inode.Directory parent, @Nullable String name)
      throws ErrnoException {
    return files.named(parent.volume(), key(parent, name)) != null
        ? new Children.Child(Objects.requireNonNull(name), null)
        : lookups.find(parent, name, files.scope()).child();
  }

  void unlink(User user, Inode.Directory parent, FuseRequest.Unlink asked) throws ErrnoException {
    Children.Child child = find(parent, asked.name());
    String key = key(parent, child == null ? asked.name() : child.storedName());
    remove(user, lookups.volume(parent.volume()), key, asked);
  }

  private void remove(User user, VolumeInfo volume, String key, FuseRequest asked)
      throws ErrnoException {
    // The admission may take the name of a failed save away, and then the work is done.
    boolean wasStaged = files.named(volume.name(), key) != null;
    commits.admit(user.getUid(), volume.name(), key, true, null);
    StagedFile staged = files.named(volume.name(), key);
    ReadScope looking = files.scope();
    ListPage.Entry object =
        staged == null
            ? ErrnoException.retrying(looking, () -> lookups.folders.find(volume, key, looking))
                .entry()
            : null;
    if (staged == null && object == null) {
      if (!wasStaged) {
        requireResent(asked, key);
      }
      return;
    }
    keepFolder(user, volume, key);
    if (staged != null) {
      commits.delete(user, staged);
    } else if (object != null && !bucket.delete(user, volume, key, object)) {
      // The kernel tries once more, and then this mount knows the new object.
      throw new ErrnoException(Errno.ESTALE, key + " was replaced");
    }
    commits.endFailures(user.getUid(), volume.name(), key);
  }

  void removeDirectory(User user, Inode.Directory parent, FuseRequest.RemoveDirectory asked)
      throws ErrnoException {
    String prefix = key(parent, asked.name()) + "/";
    VolumeInfo volume = lookups.volume(parent.volume());
    List<ListPage.Entry> entries = firstEntries(volume, prefix);
    requireEmpty(volume, prefix, entries);
    if (entries.isEmpty()) {
      requireResent(asked, prefix);
      return;
    }
    keepFolder(user, volume, prefix);
    bucket.delete(user, volume, prefix, entries.getFirst());
    inodes.retireDirectory(volume.name(), prefix);
  }

  private void requireEmpty(VolumeInfo volume, String prefix, List<ListPage.Entry> entries)
      throws ErrnoException {
    if (entries.stream().anyMatch(entry -> !entry.name().equals(prefix))
        || !stagedBelow(volume, prefix).isEmpty()) {
      throw new ErrnoException(Errno.ENOTEMPTY, prefix + " is not empty");
    }
  }

  private Map<String, StagedFile> stagedBelow(VolumeInfo volume, String prefix)
      throws ErrnoException {
    for (StagedFile file : files.below(volume.name(), prefix).values()) {
      files.revalidate(file);
    }
    return files.below(volume.name(), prefix);
  }

  private static void requireResent(FuseRequest asked, String key) throws ErrnoException {
    if (!asked.header().isResent()) {
      throw new ErrnoException(Errno.ENOENT, key + " does not exist");
    }
  }

  /**
   * Gives a folder a marker before its last name leaves, because it would vanish with that name.
   */
  private void keepFolder(User user, VolumeInfo volume, String leaving) throws ErrnoException {
    String prefix = Folder.ofName(volume.id(), leaving).prefix();
    if (!prefix.isEmpty()
        && !lookups.knowsOtherName(volume, prefix, leaving, files.scope())
        && firstEntries(volume, prefix).stream().allMatch(entry -> entry.name().equals(leaving))) {
      bucket.putMarker(user, volume, prefix, null, "", "");
    }
  }

  /** Marks a folder that gets a new file. Otherwise a rotation would take it for the oldest. */
  void giveTime(User user, VolumeInfo volume, String prefix) throws ErrnoException {
    try {
      if (!prefix.isEmpty()
          && lookups.marker(volume, prefix, FolderTimes.brief(files.scope())) == null) {
        bucket.putMarker(user, volume, prefix, null, "", "");
      }
    } catch (ReadException e) {
      // A program can still begin its file in an outage.
    } catch (ErrnoException e) {
      if (e.errno() == Errno.EIO) { // The file itself may be allowed where a marker is not.
        throw e;
      }
    }
  }

  /** Returns the first two names of a folder, with its marker. */
  private List<ListPage.Entry> firstEntries(VolumeInfo volume, String prefix)
      throws ErrnoException {
    ReadScope scope = files.scope();
    Lookups.Pages pages = after -> lookups.folders.listFolder(volume, prefix, after, scope).page();
    return ErrnoException.retrying(scope, () -> Lookups.first(2, pages));
  }

  /** A file hides a link, so a name never vanishes while one of them replaces the other. */
  void rename(
      User user, Inode.Directory parent, Inode.Directory newParent, FuseRequest.Rename asked)
      throws ErrnoException {
    String from = key(parent, asked.name());
    String to = key(newParent, asked.newName());
    if (!parent.volume().equals(newParent.volume())) {
      throw new ErrnoException(Errno.EXDEV, "a rename stays within its volume");
    }
    commits.failed().checkRename(user.getUid(), parent.volume(), from + "/", to + "/");
    boolean hasFile = false;
    boolean hasLink = false;
    try {
      VolumeInfo volume = lookups.volume(parent.volume());
      hasFile = exists(volume, to);
      hasLink = Links.fits(to) && exists(volume, Links.keyOf(to));
      Children.Child moved = find(parent, asked.name());
      if (moved != null && moved.isLink()) {
        Inode link = parent.child(moved);
        String newLink = Links.keyOf(to);
        if (hasFile) {
          admitReplacement(volume, link.key(), to, asked);
          bucket.putSmall(user, volume, newLink, links.read(link, files.scope()));
          remove(user, volume, to, asked);
        }
        move(user, volume, link.key(), newLink, hasFile || hasLink, asked);
        commits.endFailures(user.getUid(), volume.name(), to);
        return;
      }
      Links.requirePlain(to);
      boolean removesLink = hasLink && moved != null && files.named(volume.name(), to) == null;
      if (removesLink) {
        admitReplacement(volume, from, Links.keyOf(to), asked);
      }
      move(user, volume, from, to, hasFile, asked);
      if (removesLink) {
        remove(user, volume, Links.keyOf(to), asked);
      }
    } catch (ErrnoException e) {
      // The loser of a race must be able to clean up. A hold would refuse a replacement's retry.
      if (e.errno() == Errno.EIO && !hasFile && !hasLink) {
        hold(user.getUid(), parent.volume(), to);
      }
      throw e;
    }
  }

  /** Fails if a rename may not remove a key that exists. */
  private void admitReplacement(
      VolumeInfo volume, String from, String key, FuseRequest.Rename asked) throws ErrnoException {
    if (!asked.mayReplace()) {
      throw new ErrnoException(Errno.EEXIST, key + " exists");
    }
    StagedFile renamed = files.named(volume.name(), from);
    commits.admit(asked.header().userId(), volume.name(), key, true, renamed);
  }

  private boolean exists(VolumeInfo volume, String key) throws ErrnoException {
    return files.named(volume.name(), key) != null || files.current(volume, key) != null;
  }

  private void move(
      User user,
      VolumeInfo volume,
      String from,
      String to,
      boolean isReplacing,
      FuseRequest.Rename asked)
      throws ErrnoException {
    bucket.check(user, volume, to, from, to);
    bucket.check(user, volume, from, from, to);
    files.requireShare(user.getUid(), 1);
    commits.admit(user.getUid(), volume.name(), to, isReplacing, files.named(volume.name(), from));
    StagedFile file = files.named(volume.name(), from);
    try {
      OpenObject object = file == null ? files.current(volume, from) : null;
      if (!Folder.ofName(volume.id(), from).equals(Folder.ofName(volume.id(), to))) {
        keepFolder(user, volume, file == null && object == null ? from + "/" : from);
      }
      if (object != null) {
        file = shared.toMove(volume, from, Stamp.of(object));
      }
      if (file != null) {
        renameFile(user, volume, file, to, asked);
      } else {
        renameFolder(user, volume, from + "/", to + "/", asked);
        inodes.rename(volume.name(), from + "/", to + "/");
      }
    } catch (ErrnoException e) {
      if (file == null && files.hasBegunRename(asked.header().id())) {
        commits.failed().addRename(volume.name(), from + "/", to + "/");
      }
      throw e;
    } finally {
      files.endRename(asked.header().id());
    }
  }

  private void renameFile(
      User user, VolumeInfo volume, StagedFile file, String to, FuseRequest.Rename asked)
      throws ErrnoException {
    StagedFile replaced = files.named(volume.name(), to);
    OpenObject object = replaced == null ? files.current(volume, to) : null;
    if (!asked.mayReplace()
        && (replaced != null || object != null)
        && !files.isResumed(asked.header())) {
      throw new ErrnoException(Errno.EEXIST, to + " exists");
    }
    files.beginRename(asked.header().id());
    commits.move(
        user,
        List.of(new Move(file, to, object == null ? "" : object.etag(), asked.mayReplace())),
        replaced);
    commits.endFailures(user.getUid(), volume.name(), to);
  }

  private void renameFolder(
      User user, VolumeInfo volume, String from, String to, FuseRequest.Rename asked)
      throws ErrnoException {
    commits.admitFolder(user.getUid(), "/" + volume.name() + "/" + from);
    // A file that is saved during the listing must be in one of the two.
    Map<String, StagedFile> moved = stagedBelow(volume, from);
    List<ListPage.Entry> objects = allObjects(volume, from);
    moved.putAll(files.below(volume.name(), from));
    if (objects.isEmpty() && moved.isEmpty()) {
      requireResent(asked, from);
      return;
    }
    List<ListPage.Entry> present = allObjects(volume, to);
    if (!files.isResumed(asked.header())) {
      requireEmpty(volume, to, present);
    }
    if (objects.size() > MAX_MOVED_OBJECTS) {
      throw new ErrnoException(
          Errno.EXDEV, from + " has more than " + MAX_MOVED_OBJECTS + " objects");
    }

    files.requireShare(user.getUid(), objects.size());
    Map<String, ListPage.Entry> listed = new HashMap<>();
    objects.forEach(object -> listed.put(object.name(), object));
    ListPage.Entry marker = isTop(to) ? listed.remove(from) : null;
    SequencedMap<String, String> newKeys = new TreeMap<>();
    for (String key : Sets.union(listed.keySet(), moved.keySet())) {
      newKeys.put(key, requireLength(to + key.substring(from.length())));
    }
    if (!newKeys.isEmpty()) {
      // A mode without the right to write binds the owner too.
      bucket.check(user, volume, newKeys.lastEntry().getKey());
    }
    files.beginRename(asked.header().id());
    if (isTop(to)) {
      beginTop(user, volume, from, to, marker != null, asked);
    }
    // An unused staged file is dropped soon, so nothing may wait between here and the move.
    for (ListPage.Entry object : listed.values()) {
      if (!moved.containsKey(object.name())) {
        moved.put(object.name(), shared.toMove(volume, object.name(), Stamp.of(object)));
      }
    }
    Map<String, String> etags = new HashMap<>();
    present.forEach(object -> etags.put(object.name(), object.etag()));
    List<Move> moves = new ArrayList<>();
    newKeys.forEach((old, key) ->
        moves.add(
            new Move(
                Objects.requireNonNull(moved.get(old)), key, etags.getOrDefault(key, ""), false)));
    commits.move(user, moves, null);
    commits.endFailures(user.getUid(), volume.name(), to);
    if (marker != null) {
      bucket.deleteMarker(user, volume, from, marker.etag(), to);
    }
  }

  /**
   * Gives a folder's new name at the top its owner, before any file arrives there. A top-level
   * folder keeps its owner, or its lack of one. Another folder becomes the user's, with the group
   * and the mode that it had.
   */
  private void beginTop(
      User user,
      VolumeInfo volume,
      String from,
      String to,
      boolean hasMarker,
      FuseRequest.Rename asked)
      throws ErrnoException {
    FolderOwner owner = OpenObject.ownerIn(files.current(volume, FolderOwner.topOf(from)));
    if (!isTop(from)) {
      owner =
          owner == null
              ? permissions.ofNewFolder(asked.header(), USUAL_MODE)
              : new FolderOwner(
                  user.getUid() == 0 ? owner.uid() : user.getUid(), owner.gid(), owner.mode());
    }
    OpenObject replaced = files.current(volume, to);
    String etag = etagOf(replaced);
    if (replaced != null && (owner == null || OpenObject.ownerIn(replaced) == null)) {
      // No user may add or remove the owner of a marker.
      bucket.deleteMarker(user, volume, to, etag, to);
      etag = "";
    }
    if (!bucket.putMarker(user, volume, to, owner, etag, hasMarker ? from : "")) {
      throw new ErrnoException(Errno.EEXIST, to + " exists");
    }
    permissions.forget(volume.name(), to);
  }

  /** Returns the objects at any depth below a prefix, or more than a rename moves. */
  private List<ListPage.Entry> allObjects(VolumeInfo volume, String prefix) throws ErrnoException {
    ReadScope scope = files.scope();
    Lookups.Pages pages =
        after ->
            lookups.cluster.list(
                volume, new ListPage.Query(prefix, "", after, NAMES_PER_PAGE), scope);
    return ErrnoException.retrying(scope, () -> Lookups.first(MAX_MOVED_OBJECTS + 1, pages));
  }

  /** Notes a request that has got EIO. In an outage, a save fails at any step along its path. */
  void holdDeletionsBack(FuseRequest failed) {
    String name =
        switch (failed) {
          case FuseRequest.Lookup asked -> asked.name();
          case FuseRequest.Create asked -> asked.name();
          case FuseRequest.Open asked when !FileWrites.isAppend(asked) -> "";
          case FuseRequest.ReadLink _ -> "";
          default -> null; // The hold of a failed symlink would refuse the next try of ln -sfn.
        };
    if (name != null) {
      withKey(failed, name, (volume, key) -> hold(failed.header().userId(), volume, key));
    }
  }

  /** A name at the top may be a top-level folder, or a file beside them. */
  private void hold(int user, String volume, String key) {
    commits.failed().addName(user, volume, key + "/");
    commits.failed().addName(user, volume, key);
  }

  /** Gives the volume and the key of a request's file, or of a name in its directory. */
  private void withKey(FuseRequest asked, @Nullable String name, BiConsumer<String, String> use) {
    StagedFile staged = files.get(asked.header().inode());
    Inode inode = inodes.get(asked.header().inode());
    if (staged != null) {
      use.accept(staged.volume(), staged.key());
    } else if (inode != null) {
      use.accept(inode.volume(), inode.key() + name);
    }
  }

  /** Tells the record of changes of a request that a folder's owner has kept from the nodes. */
  void reportRefusal(PendingRequest pending) {
    switch (pending.request()) {
      case FuseRequest.Unlink asked -> report(pending, "delete", asked.name());
      case FuseRequest.RemoveDirectory asked -> report(pending, "delete", asked.name() + "/");
      case FuseRequest.MakeDirectory asked -> report(pending, "mkdir", asked.name() + "/");
      case FuseRequest.Rename asked -> report(pending, "rename", asked.name());
      case FuseRequest.Create asked -> report(pending, "write", asked.name());
      case FuseRequest.MakeLink asked -> report(pending, "write", asked.name());
      case FuseRequest.MakeHardLink asked -> report(pending, "write", asked.name());
      case FuseRequest.Open asked when asked.isForWriting() -> report(pending, "write", "");
      case FuseRequest.SetAttributes asked ->
          report(pending, asked.size() < 0 ? "owner" : "write", "");
      default -> {} // Reads have no record.
    }
  }

  private void report(PendingRequest pending, String action, @Nullable String name) {
    withKey(pending.request(), name, (volume, key) -> report(pending, action, volume, key));
  }

  private void report(PendingRequest pending, String action, String volumeName, String key) {
    String to =
        pending.request() instanceof FuseRequest.Rename asked
                && inodes.get(asked.newDirectory()) instanceof Inode.Directory parent
            ? parent.prefix() + asked.newName()
            : key;
    VolumeInfo volume = lookups.cluster.volume(volumeName);
    if (volume != null) {
      bucket.reportRefusal(pending.user(), volume, action, key, to);
    }
  }
}
