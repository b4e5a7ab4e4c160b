package io.blockring.mount.serve;

import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.staging.StagedFile;
import io.blockring.mount.staging.StagedFiles;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.InodeTable;
import io.blockring.mount.tree.Stamp;
import org.jspecify.annotations.Nullable;

/**
 * Lets a staged file take over the inode of its object. The readers that have that inode open then
 * see the file's changes, and follow its renames. Safe for many threads.
 *
 * @param backing null for a mount without a file cache
 */
record SharedInodes(InodeTable inodes, StagedFiles files, @Nullable BackingFiles backing) {
  /** Stages an object for changes in place. The file has another inode if this one cannot serve. */
  StagedFile stage(Inode.File inode, OpenObject object) throws ErrnoException {
    boolean isShared = inode.stamp().matches(Stamp.of(object)) && mayShare(inode);
    StagedFile file =
        files.stage(
            object.volume(),
            inode.key(),
            object,
            fresh -> {
              if (isShared) {
                fresh.showAs(inode.id(), files.attributes(inode));
              }
            });
    if (file.inode() == inode.id()) {
      share(inode, file);
    }
    return file;
  }

  /** Returns the file that stands for an object in a rename, and takes its readers along. */
  StagedFile toMove(VolumeInfo volume, String key, Stamp stamp) throws ErrnoException {
    StagedFile file = files.stillRead(volume.name(), key, stamp.etag(), stamp.size());
    if (file == null) {
      file = files.unnamed(volume, key, stamp.etag(), stamp.size());
      Inode.File inode = inodes.find(volume.name(), key, stamp);
      if (inode != null && inodes.isOpen(inode.id()) && mayShare(inode)) {
        file.showAs(inode.id(), files.attributes(inode));
        share(inode, file);
        files.keepForReaders(file);
      }
    }
    return file;
  }

  private boolean mayShare(Inode.File inode) {
    return backing == null || backing.forbidPassthrough(inode.id());
  }

  private void share(Inode.File inode, StagedFile file) {
    files.addInode(file);
    inodes.retire(inode);
    count(inode.id(), 0);
  }

  /** Counts handles that have opened an inode as an object. They keep its staged file alive. */
  void count(long inode, int more) {
    inodes.addHandles(inode, more);
    StagedFile file = files.get(inode);
    if (file != null && !StagedFile.isStaged(inode)) {
      file.noteEarlierReaders(() -> inodes.isOpen(inode));
    }
  }
}
