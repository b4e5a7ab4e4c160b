package io.blockring.mount.serve;

import com.google.gson.Gson;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FileLock;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.kernel.Replies;
import io.blockring.mount.serve.KernelSession.PendingRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The locks of {@code flock} and {@code fcntl} in a writable mount. They meet by name, while those
 * of the kernel would meet only within one version of a file. The next daemon finds them again. No
 * method waits for a lock. Safe for many threads.
 */
final class Locks {
  /** A user may hold as many locks as are still free, so a lone user gets half. */
  private static final int MAX_LOCKS = 20_000;

  /**
   * The kernel reports a handle's end after its close has returned, so a refusal waits for that.
   */
  private static final Executor AFTER_LATE_RELEASE =
      CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS);

  /**
   * A lock and its file. The path ends with a slash, and is empty when the file has lost its name.
   */
  private record Claim(long inode, String path, FileLock lock, int uid) {
    static final Gson JSON = new Gson();

    Claim { // Gson gives null for what a damaged file lacks.
      Objects.requireNonNull(path);
      Objects.requireNonNull(lock.type());
    }

    boolean isOn(long otherInode, String otherPath) {
      return inode == otherInode || (!path.isEmpty() && path.equals(otherPath));
    }

    Claim renamed(String from, String to) {
      return path.startsWith(from)
          ? new Claim(inode, to.isEmpty() ? "" : to + path.substring(from.length()), lock, uid)
          : this;
    }
  }

  /** A request cannot be granted while its obstacle is held. */
  private record Wait(Claim wanted, @Nullable Claim obstacle) {}

  private final @Nullable Path saved;

  /** Each lock with its saved text, oldest first. */
  private final SequencedMap<Claim, String> held = new LinkedHashMap<>();

  /** The kernel bounds these: each thread of a program has at most one. */
  private final Map<PendingRequest, Wait> waiting = new LinkedHashMap<>();

  /**
   * Takes over the locks of the previous daemon.
   *
   * @param saved null when no other daemon will take over
   */
  Locks(@Nullable Path saved) {
    this.saved = saved;
    try {
      if (saved != null && Files.exists(saved)) {
        List.of(Claim.JSON.fromJson(Files.readString(saved), Claim[].class)).forEach(this::hold);
      }
    } catch (IOException | RuntimeException e) {
      // Each further daemon would fail here too, and the mount would end for all its users.
      LoggerFactory.getLogger(Locks.class)
          .warn("the locks in {} are lost: {}", saved, e.toString());
    }
  }

  /** Answers now, or when the lock is free. */
  synchronized void handle(FuseRequest.Locking asked, String path, PendingRequest pending)
      throws ErrnoException {
    FileLock lock = asked.lock();
    Claim wanted = new Claim(asked.header().inode(), path, lock, asked.header().userId());
    Claim obstacle = obstacle(wanted);
    if (asked.isTest()) {
      pending.answer(Replies.lock(obstacle == null ? null : obstacle.lock));
      return;
    }
    long own = held.keySet().stream().filter(one -> one.uid == wanted.uid).count();
    if (own >= MAX_LOCKS - held.size()
        && (lock.type() != FileLock.Type.NONE
            || ownedIn(wanted).stream().anyMatch(one -> one.lock.without(lock).size() > 1))) {
      throw new ErrnoException(
          Errno.ENOLCK, path + ": user " + wanted.uid + " has its full share of " + own + " locks");
    }
    if (obstacle != null && !asked.mayWait()) {
      // A writer's lock of fcntl ends before its close returns.
      if (!lock.isFlock() && obstacle.lock.type() == FileLock.Type.EXCLUSIVE) {
        throw new ErrnoException(Errno.EAGAIN, path + " is locked");
      }
      AFTER_LATE_RELEASE.execute(() -> refuse(asked.header().unique(), Errno.EAGAIN));
    }
    waiting.put(pending, new Wait(wanted, obstacle));
    // Two holders of a shared lock may both ask for the exclusive one.
    if (obstacle == null || (lock.isFlock() && held.keySet().removeAll(ownedIn(wanted)))) {
      grant();
    }
  }

  /** Ends the wait of a request. Returns false when it does not wait here. */
  synchronized boolean refuse(long unique, int errno) {
    for (PendingRequest pending : List.copyOf(waiting.keySet())) {
      if (pending.request().header().unique() == unique) {
        waiting.remove(pending);
        pending.refuse(errno);
        return true;
      }
    }
    return false;
  }

  /** Ends the locks that a process has on a file, because it closes a descriptor of that file. */
  synchronized void close(FuseRequest.Flush asked, String path) {
    if (held.keySet()
        .removeIf(one ->
            one.lock.owner() == asked.lockOwner() && one.isOn(asked.header().inode(), path))) {
      grant();
    }
  }

  synchronized void release(long handle) {
    if (held.keySet().removeIf(one -> one.lock.handle() == handle)) {
      grant();
    }
  }

  /**
   * Moves the locks at a path and below it.
   *
   * @param to empty when the file has lost its name, so that the next file of that name is free
   */
  synchronized void rename(String from, String to) {
    List<Claim> moved = held.keySet().stream().filter(one -> one.path.startsWith(from)).toList();
    if (!moved.isEmpty()) {
      moved.forEach(held::remove);
      moved.forEach(one -> hold(one.renamed(from, to)));
      waiting.replaceAll((_, one) -> new Wait(one.wanted.renamed(from, to), one.obstacle));
      grant();
    }
  }

  /** The search begins with the newest lock, which a queue of requests has just lost to. */
  private @Nullable Claim obstacle(Claim wanted) {
    return held.reversed().keySet().stream()
        .filter(one -> one.isOn(wanted.inode, wanted.path) && one.lock.excludes(wanted.lock))
        .findFirst()
        .orElse(null);
  }

  /** Returns the locks that the owner of a range has in it. */
  private List<Claim> ownedIn(Claim range) {
    return held.keySet().stream()
        .filter(one -> one.lock.owner() == range.lock.owner() && one.lock.overlaps(range.lock))
        .filter(one -> one.isOn(range.inode, range.path))
        .toList();
  }

  private void hold(Claim claim) {
    held.put(claim, Claim.JSON.toJson(claim));
  }

  /** Grants what is free. Each grant may free a range for a request that came before it. */
  private void grant() {
    List<PendingRequest> granted = new ArrayList<>();
    do {
      for (var wait : waiting.entrySet()) {
        if (!held.containsKey(wait.getValue().obstacle)) {
          Claim wanted = wait.getValue().wanted;
          wait.setValue(new Wait(wanted, obstacle(wanted)));
          if (wait.getValue().obstacle == null) {
            apply(wanted);
            granted.add(wait.getKey());
          }
        }
      }
    } while (waiting.keySet().removeAll(granted));
    save();
    granted.forEach(PendingRequest::answer);
  }

  private void apply(Claim wanted) {
    for (Claim one : ownedIn(wanted)) {
      held.remove(one);
      one.lock
          .without(wanted.lock)
          .forEach(rest -> hold(new Claim(one.inode, one.path, rest, one.uid)));
    }
    if (wanted.lock.type() != FileLock.Type.NONE) {
      hold(wanted);
    }
  }

  private void save() {
    try {
      if (saved != null) {
        String all = "[" + String.join(",", held.values()) + "]";
        Path next = Files.writeString(Path.of(saved + ".next"), all);
        Files.move(next, saved, StandardCopyOption.ATOMIC_MOVE);
      }
    } catch (IOException e) {
      LoggerFactory.getLogger(Locks.class)
          .warn("the locks will not outlive this daemon: {}", e.toString());
    }
  }
}
