package io.blockring.mount.serve;

import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Attributes;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.kernel.Replies;
import io.blockring.mount.serve.KernelSession.PendingRequest;
import io.blockring.mount.tree.Children;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.InodeTable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Gives names to the kernel, and counts a look-up for each inode that the kernel gets. Safe for
 * many threads.
 */
final class Directories {
  /** An inode's attributes never change. Only names expire. */
  static final Duration ATTRIBUTES_VALID = Duration.ofDays(1);

  private final Namespace cluster;
  private final Listings listings;
  private final Lookups lookups;
  private final InodeTable inodes;
  private final Replies replies;
  private final Map<Long, DirectoryStream> streams = new ConcurrentHashMap<>();

  Directories(
      Namespace cluster, Listings listings, Lookups lookups, InodeTable inodes, Replies replies) {
    this.cluster = cluster;
    this.listings = listings;
    this.lookups = lookups;
    this.inodes = inodes;
    this.replies = replies;
  }

  /** Answers LOOKUP. */
  void answer(Inode.Directory parent, Lookups.Found found, PendingRequest pending)
      throws IOException {
    Children.Child child = found.child();
    if (child == null) {
      pending.answer(Replies.noEntry(found.valid()));
      return;
    }
    Attributes.Entry entry = counted(parent, child, found.valid());
    if (!pending.answer(replies.entry(entry))) {
      inodes.forget(entry.id(), 1);
    }
  }

  /** An answer ends with its page, because the kernel may ask for a part of the answer again. */
  void read(
      Inode.Directory directory,
      FuseRequest.ReadDirectory asked,
      PendingRequest pending,
      ReadScope scope)
      throws ErrnoException, IOException {
    Replies.Names names = replies.new Names(asked);
    for (long dots = asked.offset() + 1; dots <= DirectoryStream.AFTER_DOTS; dots++) {
      names.add(".".repeat((int) dots), dots, shown(directory.attributes()));
    }
    List<Attributes.Entry> given = new ArrayList<>();
    DirectoryStream stream = stream(directory, asked.handle());
    synchronized (stream) {
      long position = stream.seek(asked.offset(), scope);
      List<Children.Child> children = stream.from(position, scope);
      Duration valid = stream.valid();
      for (Children.Child child : children) {
        if (!names.hasRoomFor(child.name())) {
          break;
        }
        given.add(
            asked.isWithEntries()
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
  private DirectoryStream stream(Inode.Directory directory, long handle) throws ErrnoException {
    if (directory.isListOfVolumes()) {
      return streams.computeIfAbsent(handle, _ -> new DirectoryStream(listings, cluster.volumes()));
    }
    VolumeInfo volume = lookups.volume(directory.volume());
    return streams.computeIfAbsent(
        handle, _ -> new DirectoryStream(listings, volume, directory.prefix()));
  }

  private Attributes.Entry counted(Inode.Directory parent, Children.Child child, Duration valid) {
    Inode inode = inodes.lookUp(parent, child);
    return new Attributes.Entry(inode.id(), inode.attributes(), valid, ATTRIBUTES_VALID);
  }

  private static Attributes.Entry shown(Attributes attributes) {
    return new Attributes.Entry(0, attributes, Duration.ZERO, Duration.ZERO);
  }
}
