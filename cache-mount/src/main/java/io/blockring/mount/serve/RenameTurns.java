package io.blockring.mount.serve;

import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.tree.InodeTable;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Makes a rename one step for the programs of this mount. The kernel locks only the two parents, so
 * a job could save into a folder whose objects are being moved, and that file would stay behind. A
 * request waits only for earlier ones, and these have deadlines. Safe for many threads.
 */
final class RenameTurns {
  /** The paths that a request works on. Each ends with a slash. */
  private record Turn(List<String> paths, @Nullable String moved, CompletableFuture<Boolean> end) {
    boolean moves(Turn other) {
      String prefix = moved;
      return prefix != null && other.paths.stream().anyMatch(path -> path.startsWith(prefix));
    }
  }

  private final InodeTable inodes;
  private final Queue<Turn> changes = new ConcurrentLinkedQueue<>();

  RenameTurns(InodeTable inodes) {
    this.inodes = inodes;
  }

  /** Whether a running rename moves what this request is about. Does not block. */
  boolean isMoving(FuseRequest request) {
    return !changes.isEmpty()
        && usesName(request)
        && changes.stream().anyMatch(one -> one.moved != null && one.moves(turn(request)));
  }

  /** Waits for a request's turn, and returns what ends it. */
  Runnable await(FuseRequest request) {
    while (request.isChange() || isMoving(request)) {
      Turn own = turn(request);
      Runnable end =
          () -> {
            changes.remove(own);
            own.end.complete(true);
          };
      changes.add(own);
      changes.stream()
          .takeWhile(one -> !one.equals(own))
          .filter(one -> one.moves(own) || own.moves(one))
          .forEach(one -> one.end.join());
      if (own.paths.equals(turn(request).paths)) {
        return end;
      }
      end.run();
    }
    return () -> {};
  }

  private static boolean usesName(FuseRequest request) {
    return request instanceof FuseRequest.Lookup
        || request instanceof FuseRequest.Open
        || request instanceof FuseRequest.ReadDirectory;
  }

  private Turn turn(FuseRequest request) {
    String path = inodes.pathOf(request.header().inode());
    return request instanceof FuseRequest.Rename rename
        ? new Turn(
            List.of(path, inodes.pathOf(rename.newDirectory())),
            path + rename.name() + "/",
            new CompletableFuture<>())
        : new Turn(List.of(path), null, new CompletableFuture<>());
  }
}
