package io.blockring.mount.kernel;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Lets the kernel read a local file in place of a mounted one (Linux 6.9). Backing ids belong to
 * the mount, so they outlive the process that made them.
 */
public interface Passthrough {

  /**
   * Registers a file and returns its backing id. Ids are positive and rise.
   *
   * @throws IOException also when the kernel or the file's file system has no passthrough
   */
  int openBacking(Path file) throws IOException;

  /** Ends an id, if it exists. Programs that have the file open go on reading. */
  void closeBacking(int id) throws IOException;

  /** Frees the pages that the kernel has cached of an inode. Waits for reads of those pages. */
  void dropPages(long inode) throws IOException;
}
