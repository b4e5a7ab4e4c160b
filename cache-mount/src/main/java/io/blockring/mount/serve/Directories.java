package io.blockring.mount.serve;

import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Folders;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Attributes;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.kernel.Replies;
import io.blockring.mount.serve.KernelSession.PendingRequest;
import io.blockring.mount.staging.StagedFile;
import io.blockring.mount.tree.Children;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.InodeTable;
import io.blockring.mount.tree.Stamp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Gives names to the kernel, and counts a look-up for each inode that the kernel gets. Safe for
 * many threads.
 */
final class Directories {
  /** A file's attributes never change. Only its name expires. */
  private static final Duration FILE_ATTRIBUTES_VALID = Duration.ofDays(1);

  /** An open directory that has held its names for longer may be behind later look-ups. */
  private static final Duration JUST_LISTED = Duration.ofSeconds(1);

  private final Lookups lookups;
  private final InodeTable inodes;
  private final KeptNames kept;
  private final LongSupplier nanoTime;
  private final FolderTimes times;
  private final BucketTimes bucketTimes;
  private final Runs walks;
  private final Map<Long, DirectoryStream> streams = new ConcurrentHashMap<>();

  Directories(Lookups lookups, FileSystem.Options settings, LongSupplier nanoTime) {
    this.lookups = lookups;
    this.inodes = lookups.inodes;
    this.kept = new KeptNames(inodes, nanoTime);
    this.nanoTime = nanoTime;
    this.times = new FolderTimes(lookups, nanoTime, settings.stateFile("mounted"));
    this.bucketTimes = new BucketTimes(lookups, times, nanoTime);
    this.walks = new Runs(lookups, Lookups.MAX_LISTS_AHEAD);
  }

  /** Answers LOOKUP. */
  void answer(
      Inode.Directory parent, @Nullable String name, Lookups.Found found, PendingRequest pending) {
    Children.Child child = found.child();
    Duration valid = lookups.forKernel(parent, found.valid());
    if (child == null) {
      if (name != null) {
        kept.missing(parent, name, valid);
      }
      pending.answer(Replies.noEntry(KeptNames.timeout(valid)));
    } else if (refresh(parent.child(child), pending)) {
      Attributes.Entry entry = counted(parent, child, valid);
      if (!pending.answer(pending.replies().entry(entry))) {
        inodes.forget(entry.id(), 1);
      }
    }
  }

  /** Answers GETATTR. */
  void answerAttributes(Inode inode, PendingRequest pending) throws ErrnoException {
    FolderTimes.Shown shown = refresh(inode, pending) ? last(inode) : null;
    if (shown != null
        && shown.valid().isZero()
        && inode instanceof Inode.Directory directory
        && isWritten(directory)) {
      shown = pending.mayBlock ? bucketTimes.current(directory, pending.scope()) : null;
      shown = isWritten(directory) ? shown : last(inode); // The first reply has just told that.
    }
    if (shown != null) {
      pending.answer(pending.replies().attributes(shown.attributes(), shown.valid()));
    }
  }

  /**
   * An answer ends with its part of the listing, because the kernel may ask for a part of the
   * answer again.
   */
  void read(Inode.Directory directory, FuseRequest.ReadDirectory asked, PendingRequest pending)
      throws ErrnoException {
    ReadScope scope = pending.scope();
    Replies.Names names = pending.replies().new Names(asked);
    for (long at = asked.offset(); at < DirectoryStream.AFTER_DOTS; at++) {
      names.add(at == 0 ? "." : "..", at + 1, shown(directory.attributes()));
    }
    List<Attributes.Entry> given = new ArrayList<>();
    DirectoryStream stream = stream(directory, asked.handle());
    synchronized (stream) {
      long position = stream.seek(asked.offset(), scope);
      List<Children.Child> children = stream.from(position, scope);
      Duration valid = lookups.forKernel(directory, stream.valid());
      boolean isJustListed = stream.age().compareTo(JUST_LISTED) < 0;
      for (Children.Child child : children) {
        if (!names.hasRoomFor(child.name())) {
          break;
        }
        given.add(
            asked.isWithEntries() && isCurrent(directory, child, isJustListed)
                ? counted(directory, child, valid)
                : shown(directory.child(child).attributes()));
        names.add(
            child.name(), DirectoryStream.cookieAfter(position++, child.name()), given.getLast());
      }
    }
    if (!pending.answer(names.bytes())) {
      given.forEach(entry -> inodes.forget(entry.id(), 1));
    }
  }

  void release(long handle) {
    streams.remove(handle);
  }

  /** A stream begins with its first read, so the handles of an earlier daemon work too. */
  private DirectoryStream stream(Inode.Directory directory, long handle) {
    DirectoryStream.Source source = (startAfter, scope) -> list(directory, startAfter, scope);
    return streams.compute(
        handle,
        (_, open) -> {
          boolean isUsable = open != null && open.lists(directory);
          return isUsable ? open : new DirectoryStream(directory, source, kept, times, nanoTime);
        });
  }

  /** Returns the next part of a directory, and has what probably follows listed ahead. */
  private Folders.Listing list(Inode.Directory directory, String startAfter, ReadScope scope)
      throws ErrnoException {
    if (directory.isListOfVolumes()) {
      return volumes();
    }
    VolumeInfo volume = lookups.volume(directory.volume());
    String prefix = directory.prefix();
    if (startAfter.isEmpty() && !prefix.isEmpty()) {
      for (ListPage.Entry sibling : walks.visit(volume, prefix)) {
        if (sibling.isPrefix()) {
          lookups.listAhead(volume, sibling.name(), "");
        }
      }
    }
    // A file that is saved during the listing must be in one of the two.
    Map<String, StagedFile> unsaved = lookups.stagedBelow(volume, prefix);
    unsaved.values().removeIf(StagedFile::isSaved);
    Folders.Listing listing =
        ErrnoException.retrying(
            scope, () -> lookups.folders.listFolder(volume, prefix, startAfter, scope));
    if (!listing.page().isLast() && listing.valid().isPositive()) {
      lookups.listAhead(volume, prefix, listing.page().nextStartAfter());
    }
    return unsaved.isEmpty() ? listing : withStaged(listing, prefix, startAfter, unsaved);
  }

  /** Adds the staged files that belong into a part of a listing. */
  private static Folders.Listing withStaged(
      Folders.Listing listing, String prefix, String startAfter, Map<String, StagedFile> staged) {
    ListPage page = listing.page();
    Map<String, ListPage.Entry> entries = new TreeMap<>(KeyOrder.UTF_8);
    page.entries().forEach(entry -> entries.put(entry.name(), entry));
    for (String key : staged.keySet()) {
      if (key.indexOf('/', prefix.length()) < 0
          && KeyOrder.UTF_8.compare(key, startAfter) > 0
          && (page.isLast() || KeyOrder.UTF_8.compare(key, page.nextStartAfter()) <= 0)) {
        entries.putIfAbsent(key, new ListPage.Entry(key, false, 0, "", 0));
      }
    }
    return new Folders.Listing(
        new ListPage(List.copyOf(entries.values()), page.nextStartAfter()), Duration.ZERO);
  }

  private Folders.Listing volumes() {
    List<ListPage.Entry> entries =
        lookups.cluster.volumes().stream()
            .map(volume -> new ListPage.Entry(volume.name() + "/", true, 0, "", 0))
            .toList();
    return new Folders.Listing(new ListPage(entries, ""), Duration.ZERO);
  }

  /**
   * Whether the kernel may replace what it knows of a name with a listed file. Otherwise the mount
   * could go back behind a version that a look-up has shown since the listing.
   */
  private boolean isCurrent(Inode.Directory parent, Children.Child child, boolean isJustListed)
      throws ErrnoException {
    Stamp listed = child.stamp();
    if (listed == null) {
      // Only a look-up finds the owner of a top-level folder.
      return !parent.prefix().isEmpty() || !lookups.showsWrites(parent);
    }
    if (lookups.mayBeStaged(parent, child.name(), listed)) {
      return false;
    }
    Folders.Found now =
        lookups.folders.findNonBlocking(
            lookups.volume(parent.volume()), parent.prefix() + child.storedName());
    if (now == null) {
      return isJustListed;
    }
    ListPage.Entry entry = now.entry();
    return entry != null && listed.matches(Stamp.of(entry));
  }

  /** Moves the time of a folder whose names are about to change. */
  void moveTime(Inode.Directory directory) {
    times.change(directory);
    bucketTimes.change(directory);
  }

  /** Brings the time of a folder that programs poll up to date. Returns false rather than block. */
  private boolean refresh(Inode inode, PendingRequest pending) {
    if (!(inode instanceof Inode.Directory directory) || isWritten(directory)) {
      return true;
    }
    if (directory.isListOfVolumes()) {
      CRC32C digest = new CRC32C();
      FolderTimes.digest(digest, new Children("").of(volumes().page().entries()));
      times.read(directory, digest.getValue(), Duration.ZERO, true);
    }
    if (pending.mayBlock) {
      times.refresh(directory, pending.scope());
    }
    return pending.mayBlock || !times.needsListing(directory);
  }

  private Attributes.Entry counted(Inode.Directory parent, Children.Child child, Duration valid) {
    Stamp stamp = child.stamp();
    // A saved file has the same time on every host, whether a listing or a header has told it.
    if (stamp != null && lookups.showsWrites(parent)) {
      child = new Children.Child(child.name(), stamp.inWholeSeconds(), child.isLink());
    }
    Inode inode = kept.present(parent, child, valid);
    FolderTimes.Shown shown = last(inode);
    return new Attributes.Entry(
        inode.id(), shown.attributes(), KeptNames.timeout(valid), shown.valid());
  }

  private FolderTimes.Shown last(Inode inode) {
    return switch (inode) {
      case Inode.Directory one -> isWritten(one) ? bucketTimes.last(one) : times.last(one);
      case Inode.File one -> new FolderTimes.Shown(lookups.attributes(one), FILE_ATTRIBUTES_VALID);
    };
  }

  /** The mount's root must answer in every outage, and has no siblings to be sorted among. */
  private boolean isWritten(Inode.Directory directory) {
    return directory.id() != InodeTable.ROOT
        && !directory.prefix().isEmpty()
        && lookups.showsWrites(directory);
  }

  private static Attributes.Entry shown(Attributes attributes) {
    return new Attributes.Entry(0, attributes, Duration.ZERO, Duration.ZERO);
  }
}
