package io.blockring.mount;

import io.blockring.client.host.Mounted;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.MountPoint;
import io.blockring.mount.kernel.SystemCallException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "umount",
    description = {
      "Unmounts what cachectl mount mounted; its process ends by itself.",
      "A mount whose process died is taken away as well."
    },
    footerHeading = "%nExamples:%n",
    footer = "  cachectl umount /mnt/models")
final class UmountCommand implements Callable<Integer> {
  @Parameters(paramLabel = "DIRECTORY", description = "Where it is mounted.")
  private Path written = Path.of("");

  @Option(
      names = "--lazy",
      description = "Even if it is in use: open files work until they are closed.")
  private boolean isLazy;

  @Override
  public Integer call() throws MountFailure, IOException, InterruptedException {
    MountPoint target = Mount.pointAt(written);
    MountPoint.State state = target.probe();
    String source = target.source();
    if (state == MountPoint.State.FREE) {
      throw new MountFailure(
          MountFailure.NOT_FOUND, "nothing of Blockring is mounted at " + target);
    }
    // A daemon that hangs must not keep its mount from ending.
    String unsaved =
        CompletableFuture.supplyAsync(() -> JournalCommand.unsaved(target.target()))
            .completeOnTimeout("", 5, TimeUnit.SECONDS)
            .join();
    if (isLazy || state == MountPoint.State.STALE) {
      target.detach();
    } else {
      unmount(target);
    }
    String path = source.substring(Mounted.SOURCE_PREFIX.length());
    String remark = state == MountPoint.State.STALE ? " (its process had died)" : "";
    System.out.println(path + " is no longer mounted at " + target + remark);
    if (!unsaved.isEmpty()) {
      System.err.println(
          "These files are not saved yet. This host keeps them until they are.\n" + unsaved);
    }
    return 0;
  }

  private static void unmount(MountPoint target) throws MountFailure, IOException {
    try {
      target.unmount();
    } catch (SystemCallException e) {
      if (e.errno() != Errno.EBUSY) {
        throw e;
      }
      String advice =
          "%s is in use (fuser -vm %s shows by whom). Stop those programs, then unmount again."
              + " With --lazy they keep their open files, but every new open of this path fails";
      throw new MountFailure(MountFailure.CONFLICT, advice.formatted(target, target), e);
    }
  }
}
