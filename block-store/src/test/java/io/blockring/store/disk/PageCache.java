package io.blockring.store.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;

/** Makes files cold. */
public final class PageCache {
  private PageCache() {}

  /** Takes a file's clean pages out of the page cache. */
  public static void dropPages(DiskFile file) throws IOException {
    Process dd = new ProcessBuilder("dd", "if=" + file.path(), "iflag=nocache", "count=0").start();
    assertThat(dd.onExit().join().exitValue()).isZero();
  }
}
