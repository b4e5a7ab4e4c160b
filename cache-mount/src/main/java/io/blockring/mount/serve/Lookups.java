package io.blockring.mount.serve;

import static com.google.common.collect.Comparators.min;

import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.flow.Caches;
import io.blockring.client.metadata.Folder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Folders;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.mount.kernel.Attributes;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.staging.StagedFile;
import io.blockring.mount.staging.StagedFiles;
import io.blockring.mount.tree.Children;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.InodeTable;
import io.blockring.mount.tree.Stamp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a name is a file, a folder, a link or nothing, with few questions to the metadata
 * cache. A key hides a folder of the same name, but a known folder stays one until that key becomes
 * known. Both hide a link in the same way. Safe for many threads.
 */
final class Lookups {
  /** Events cannot reach the kernel, and new keys appear in immutable volumes too. */
  private static final Duration LONGEST = Duration.ofMinutes(1);

  /** How long a missing name stays missing: programs wait for files to appear. */
  private static final Duration ABSENCE = Duration.ofSeconds(1);

  /**
   * With a shorter freshness, each system call would cost a request for each folder of its path.
   */
  private static final Duration SHORTEST_FOLDER = Duration.ofSeconds(1);

  static final int MAX_LISTS_AHEAD = 8;
  private static final int MAX_WITNESSES = 10_000;

  private static final Folders.Found IMPOSSIBLE = new Folders.Found(null, LONGEST);

  /**
   * @param child null when the name does not exist
   * @param valid how long the result is fresh; see {@link #forKernel}
   */
  record Found(Children.@Nullable Child child, Duration valid) {}

  final Namespace cluster;
  final Folders folders;
  final InodeTable inodes;
  private final @Nullable StagedFiles staged;
  private final Duration longest;
  private final Duration deadline;
  private final Semaphore listsAhead = new Semaphore(MAX_LISTS_AHEAD);

  /** The last key that was found below each folder. While that key exists, the folder does. */
  private final Cache<Folder, String> witnesses = Caches.bounded(MAX_WITNESSES);

  /** How many names programs have made in each folder, without a long pause between them. */
  private final Cache<Folder, Integer> newNames =
      Caches.expiring(MAX_WITNESSES, Duration.ofSeconds(5));

  /**
   * @param staged null for a mount that is not writable
   */
  Lookups(
      Namespace cluster,
      Folders folders,
      InodeTable inodes,
      @Nullable StagedFiles staged,
      FileSystem.Options settings) {
    this.staged = staged;
    this.cluster = cluster;
    this.folders = folders;
    this.inodes = inodes;
    this.longest = min(Objects.requireNonNullElse(settings.freshness(), LONGEST), LONGEST);
    this.deadline = settings.deadline();
  }

  /** Looks a name up without blocking. Returns null when the cluster must be asked. */
  @Nullable Found cached(Inode.Directory parent, @Nullable String name) throws ErrnoException {
    if (name != null && Children.isTooLong(name)) {
      throw new ErrnoException(Errno.ENAMETOOLONG, "a name has at most 255 bytes");
    }
    if (name == null || !Children.isPossible(name)) {
      return nothing(ABSENCE);
    }
    if (parent.isListOfVolumes()) {
      return cluster.volume(name) == null ? nothing(ABSENCE) : folder(name, ABSENCE);
    }
    VolumeInfo volume = volume(parent.volume());
    String key = parent.prefix() + name;
    Folders.Found file = Children.isLink(key) ? IMPOSSIBLE : folders.findNonBlocking(volume, key);
    if (file == null) {
      return null;
    }
    if (exists(file)) {
      return file(volume, key, name, file);
    }
    Folders.Found folder = folders.findNonBlocking(volume, key + "/");
    if (folder == null) {
      return null;
    }
    if (exists(folder)) {
      return folder(name, folder.valid());
    }
    Folders.Found link = cachedLink(volume, key);
    return link == null ? null : linkOrNothing(name, file, folder, link);
  }

  Found find(Inode.Directory parent, @Nullable String name, ReadScope scope) throws ErrnoException {
    Found found = cached(parent, name);
    if (found != null || name == null) {
      return Objects.requireNonNull(found);
    }
    VolumeInfo volume = volume(parent.volume());
    return ErrnoException.retrying(scope, () -> ask(volume, parent.prefix() + name, name, scope));
  }

  /**
   * Returns whether a folder is known to have another key than one that leaves. The origin is not
   * asked. That key then proves the folders above it, which the deletion puts in doubt.
   */
  boolean knowsOtherName(VolumeInfo volume, String prefix, String leaving, ReadScope scope)
      throws ErrnoException {
    if (folders.openNonBlocking(volume, prefix) != null) {
      noteWitness(volume, prefix); // The folder has its marker.
      return true;
    }
    List<String> candidates = new ArrayList<>();
    for (String after : List.of(leaving, Folder.justAfter(prefix))) {
      folders.following(volume, after, 2).forEach(entry -> candidates.add(entry.name()));
    }
    for (String key :
        candidates.stream().filter(name -> !name.endsWith("/") && !name.equals(leaving)).toList()) {
      Folders.Found found =
          ErrnoException.retrying(scope, () -> Optional.ofNullable(known(volume, key, scope)))
              .orElse(null);
      if (found != null && exists(found) && found.valid().isPositive()) {
        noteWitness(volume, key);
        return true;
      }
    }
    return false;
  }

  /**
   * Notes that a program makes a name. From the second name on, a listing of the folder answers the
   * look-ups of the next ones, which would cost three requests each. Returns true for the first.
   */
  boolean expectNewNames(VolumeInfo volume, String prefix, ReadScope scope) {
    int count = newNames.asMap().merge(new Folder(volume.id(), prefix), 1, Integer::sum);
    if (count == 2 && !volume.freshness().isZero()) {
      tryToList(volume, prefix, "", FolderTimes.brief(scope));
    }
    return count == 1;
  }

  /**
   * Has the metadata cache list what programs will need soon, unless many such listings are
   * running, or the answer would be too old at once.
   */
  void listAhead(VolumeInfo volume, String prefix, String after) {
    if (volume.freshness().isPositive() && listsAhead.tryAcquire()) {
      Thread.startVirtualThread(() -> {
        try {
          tryToList(volume, prefix, after, ReadScope.of(TrafficClass.READ_AHEAD, deadline));
        } finally {
          listsAhead.release();
        }
      });
    }
  }

  /**
   * Returns null after a failure. A program that needs the names asks again, and gets the error.
   */
  Folders.@Nullable Listing tryToList(
      VolumeInfo volume, String prefix, String after, ReadScope scope) {
    try {
      return folders.listFolder(volume, prefix, after, scope);
    } catch (ReadException e) {
      return null;
    }
  }

  /** Returns a folder's marker; null if it has none that this mount may read. */
  @Nullable OpenObject marker(VolumeInfo volume, String prefix, ReadScope scope)
      throws ReadException {
    try {
      return cluster.open(volume, prefix, Namespace.Intent.STAT, scope);
    } catch (ReadException e) {
      if (e.kind() != ReadException.Kind.NOT_FOUND && e.kind() != ReadException.Kind.DENIED) {
        throw e;
      }
      return null;
    }
  }

  /** Returns a key's current version. It waits for one whose identity is not known yet. */
  OpenObject open(Inode.File file, Namespace.Intent intent, ReadScope scope) throws ErrnoException {
    VolumeInfo volume = volume(file.volume());
    OpenObject current;
    do {
      current =
          ErrnoException.retrying(scope, () -> cluster.open(volume, file.key(), intent, scope));
    } while (intent != Namespace.Intent.STAT && current.pauseForIdentity(scope));
    return current;
  }

  /** Gives the page of a listing that follows a name. */
  interface Pages {
    ListPage after(String name) throws ReadException;
  }

  /** Returns the first names of a listing, up to this number. */
  static List<ListPage.Entry> first(int count, Pages pages) throws ReadException {
    List<ListPage.Entry> names = new ArrayList<>();
    String next = "";
    do {
      ListPage page = pages.after(next);
      page.entries().stream().limit(count - names.size()).forEach(names::add);
      next = page.nextStartAfter();
    } while (!next.isEmpty() && names.size() < count);
    return names;
  }

  /** Returns the staged files at any depth below a prefix, by their keys. */
  Map<String, StagedFile> stagedBelow(VolumeInfo volume, String prefix) {
    return staged == null ? new HashMap<>() : staged.below(volume.name(), prefix);
  }

  Attributes attributes(Inode.File file) {
    return staged == null ? file.attributes() : staged.attributes(file);
  }

  boolean isWritable() {
    return staged != null;
  }

  /** Whether a listed name may stand for a staged file. One that is only staged has no ETag. */
  boolean mayBeStaged(Inode.Directory parent, String name, Stamp listed) {
    return staged != null
        && (listed.etag().isEmpty()
            || staged.named(parent.volume(), parent.prefix() + name) != null);
  }

  /** Returns the volume as it is now. A removed volume leaves stale directories behind. */
  VolumeInfo volume(String name) throws ErrnoException {
    VolumeInfo volume = cluster.volume(name);
    if (volume == null) {
      throw new ErrnoException(Errno.ESTALE, "/" + name + " is no volume any more");
    }
    return volume;
  }

  /**
   * Returns how long the kernel may keep an answer that is fresh for this time. The kernel does not
   * hear of writes, so it keeps no name that a write can change.
   */
  Duration forKernel(Inode.Directory parent, Duration valid) {
    return showsWrites(parent) || valid.isNegative() ? Duration.ZERO : min(valid, longest);
  }

  boolean showsWrites(Inode.Directory directory) {
    VolumeInfo volume = cluster.volume(directory.volume());
    return volume != null && folders.showsWrites(volume);
  }

  /** What is known costs no request to the origin, and tells which question is likely enough. */
  private Found ask(VolumeInfo volume, String key, String name, ReadScope scope)
      throws ReadException {
    String prefix = key + "/";
    Folders.Found file = Children.isLink(key) ? IMPOSSIBLE : known(volume, key, scope);
    Folders.Found folder = null;
    if (!exists(file)) {
      folder = fresh(known(volume, prefix, scope), volume, prefix, scope);
      if (folder != null && exists(folder)) {
        return folder(name, keptAsFolder(volume, folder));
      }
      Folders.Found link = cachedLink(volume, key);
      if (file != null && link != null && exists(link)) {
        return link(name, link);
      }
    }
    if (file == null || !file.valid().isPositive()) {
      file = folders.find(volume, key, scope);
    }
    if (exists(file)) {
      return file(volume, key, name, file);
    }
    folder = folder != null ? folder : folders.find(volume, prefix, scope);
    if (exists(folder)) {
      return folder(name, keptAsFolder(volume, folder));
    }
    Folders.Found link =
        Links.fits(key) ? folders.find(volume, key + ObjectName.LINK_SUFFIX, scope) : IMPOSSIBLE;
    return linkOrNothing(name, file, folder, link);
  }

  private Folders.@Nullable Found cachedLink(VolumeInfo volume, String key) {
    return Links.fits(key)
        ? folders.findNonBlocking(volume, key + ObjectName.LINK_SUFFIX)
        : IMPOSSIBLE;
  }

  /** With {@code always} nothing that is known can answer, so it is not worth a call. */
  private Folders.@Nullable Found known(VolumeInfo volume, String name, ReadScope scope)
      throws ReadException {
    return volume.freshness().isZero() ? null : folders.findKnown(volume, name, scope);
  }

  private static Duration keptAsFolder(VolumeInfo volume, Folders.Found folder) {
    return volume.freshness().compareTo(SHORTEST_FOLDER) < 0 ? SHORTEST_FOLDER : folder.valid();
  }

  /** Returns a fresh answer for a folder; null if that needs a question and the name was none. */
  private Folders.@Nullable Found fresh(
      Folders.@Nullable Found known, VolumeInfo volume, String prefix, ReadScope scope)
      throws ReadException {
    if (known != null && known.valid().isPositive()) {
      return known;
    }
    if (!exists(known) && !inodes.hasDirectory(volume.name(), prefix)) {
      return null;
    }
    Folders.Found witness = witness(volume, prefix, scope);
    return witness != null ? witness : folders.find(volume, prefix, scope);
  }

  /** Returns the answer for a key below the folder, if that key still exists. */
  private Folders.@Nullable Found witness(VolumeInfo volume, String prefix, ReadScope scope) {
    Folder folder = new Folder(volume.id(), prefix);
    String key = witnesses.getIfPresent(folder);
    if (key == null) {
      return null;
    }
    if (key.endsWith("/") && folders.openNonBlocking(volume, key) != null) {
      return new Folders.Found(new ListPage.Entry(prefix, true, 0, "", 0), Duration.ZERO);
    }
    try {
      Folders.Found found = folders.find(volume, key, scope);
      if (exists(found)) {
        return found;
      }
    } catch (ReadException e) {
      // The question for the folder itself brings its own answer or error.
    }
    witnesses.invalidate(folder);
    return null;
  }

  private void noteWitness(VolumeInfo volume, String key) {
    for (int slash = key.indexOf('/'); slash >= 0; slash = key.indexOf('/', slash + 1)) {
      witnesses.put(new Folder(volume.id(), key.substring(0, slash + 1)), key);
    }
  }

  private Found file(VolumeInfo volume, String key, String name, Folders.Found found) {
    noteWitness(volume, key);
    ListPage.Entry entry = Objects.requireNonNull(found.entry());
    return new Found(new Children.Child(name, Stamp.of(entry)), found.valid());
  }

  private static Found linkOrNothing(
      String name, Folders.Found key, Folders.Found folder, Folders.Found link) {
    return exists(link)
        ? link(name, link)
        : nothing(min(link.valid(), min(key.valid(), folder.valid())));
  }

  private static Found link(String name, Folders.Found link) {
    Stamp stamp = Stamp.of(Objects.requireNonNull(link.entry()));
    return new Found(new Children.Child(name, stamp, true), link.valid());
  }

  private static Found folder(String name, Duration valid) {
    return new Found(new Children.Child(name, null), valid);
  }

  private static Found nothing(Duration valid) {
    return new Found(null, min(valid, ABSENCE));
  }

  private static boolean exists(Folders.@Nullable Found found) {
    return found != null && found.entry() != null;
  }
}
