package io.blockring.mount.csi;

import com.google.common.util.concurrent.Uninterruptibles;
import io.blockring.client.host.Mounted;
import io.blockring.mount.kernel.MountPoint;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The CSI volumes of this host's pods: volumes in Kubernetes' sense, not Blockring's. Each is a
 * bind mount of the host's read-only mount or of its writable one. A read-only flag on the bind
 * would not propagate out of the plugin's container. The kernel's table of mounts is the only
 * record of them. Safe for many threads.
 */
final class CsiVolumes {
  private static final Logger log = LoggerFactory.getLogger(CsiVolumes.class);

  /** A look-up in a mount that hangs cannot be broken off, and keeps its thread. */
  static final int MAX_LOOKUPS = 32;

  /** One of the host's mounts. If it hangs, it does not use up the look-ups of the other. */
  private record Host(MountPoint point, boolean isWritable, Semaphore lookups) {}

  private final List<Host> hosts = new ArrayList<>();
  private final Set<MountPoint> changing = ConcurrentHashMap.newKeySet();

  /** CSI volumes whose failed repair is in the log. Only {@link #repair} uses the set. */
  private final Set<Mounted> reported = new HashSet<>();

  CsiVolumes(MountPoint readOnly, @Nullable MountPoint writable) {
    hosts.add(new Host(readOnly, false, new Semaphore(MAX_LOOKUPS)));
    if (writable != null) {
      hosts.add(new Host(writable, true, new Semaphore(MAX_LOOKUPS)));
    }
  }

  /** Shows a path of the cluster at a directory. Harmless when the directory shows it already. */
  void publish(Path path, Path directory, boolean isWritable) throws IOException, StatusException {
    String none =
        "this host has no writable mount: set mount.writable.enabled in the chart, or --writable-mount";
    var fitting = hosts.stream().filter(one -> one.isWritable() == isWritable).findAny();
    Host host = fitting.orElseThrow(() -> failure(Status.FAILED_PRECONDITION, none));
    Path folder = lookUp(host, path);
    MountPoint volume = pointAt(directory);
    change(
        volume,
        () -> {
          if (Context.current().isCancelled()) {
            throw Status.CANCELLED.asException(); // The pod may be gone by now.
          }
          Mounted before = volume.mounted();
          if (before == null) {
            Files.createDirectories(volume.target());
          } else if (!before.shows(path) || before.isWritable() != isWritable) {
            throw failure(Status.ALREADY_EXISTS, directory + " has another mount than " + path);
          } else if (before.device().equals(host.point().device())) {
            return;
          }
          bind(host, path, folder, volume);
        });
  }

  /** Removes a CSI volume and its directory, if they exist, also when the host's mount is dead. */
  void unpublish(Path directory) throws IOException, StatusException {
    if (Files.notExists(directory.resolveSibling("."))) {
      return;
    }
    MountPoint volume = pointAt(directory);
    change(
        volume,
        () -> {
          while (volume.detachOurs()) {
            // Each repair has left one mount.
          }
          Files.deleteIfExists(volume.target());
          log.info("removed {}", directory);
        });
  }

  /** Binds the host's mount over the CSI volumes of an earlier one. Only one thread may call it. */
  void repair() throws IOException {
    Map<String, Mounted> table = MountPoint.table();
    reported.retainAll(table.values());
    hosts.forEach(host -> repair(host, table));
  }

  private void repair(Host host, Map<String, Mounted> table) {
    Mounted current = table.get(host.point().target().toString());
    if (current == null || !current.isOurs()) {
      return;
    }
    for (Mounted old : table.values()) {
      try {
        if (old.isOurs()
            && old.isWritable() == host.isWritable()
            && !old.device().equals(current.device())
            && isOfThisDriver(old)) {
          repair(host, old);
        }
      } catch (IOException | StatusException e) {
        if (reported.add(old)) {
          log.warn("{} is not repaired yet: {}", old.target(), e.getMessage());
        }
      }
    }
  }

  private void repair(Host host, Mounted old) throws IOException, StatusException {
    Path folder = lookUp(host, old.path());
    MountPoint volume = new MountPoint(Path.of(old.target()));
    change(
        volume,
        () -> {
          if (old.equals(volume.mounted())) {
            bind(host, old.path(), folder, volume);
          }
        });
  }

  /** Other drivers, such as Fluid's, bind Blockring mounts too. The kubelet notes the driver. */
  private static boolean isOfThisDriver(Mounted mounted) throws IOException {
    Path note = Path.of(mounted.target()).resolveSibling("vol_data.json");
    return mounted.target().contains("/kubernetes.io~csi/")
        && Files.exists(note)
        && Files.readString(note).contains("\"driverName\":\"" + CsiPlugin.NAME + "\"");
  }

  /** Returns the folder in the host's mount that has a path of the cluster. */
  private static Path lookUp(Host host, Path path) throws IOException, StatusException {
    Mounted mounted = host.point().mounted();
    if (mounted == null || !mounted.isOurs()) {
      throw unavailable(host, "is absent");
    }
    if (!path.startsWith(mounted.path())) {
      throw failure(Status.NOT_FOUND, "this host mounts only " + mounted.path() + ", not " + path);
    }
    if (!Uninterruptibles.tryAcquireUninterruptibly(host.lookups(), 20, TimeUnit.SECONDS)) {
      throw unavailable(host, "has not answered " + MAX_LOOKUPS + " look-ups yet");
    }
    try {
      if (host.point().ask() != MountPoint.State.ALIVE) {
        throw unavailable(host, "is dead");
      }
      if (mounted.isWritable() != host.isWritable()) {
        throw unavailable(host, host.isWritable() ? "must be writable" : "must be read-only");
      }
      Path folder = host.point().target();
      for (Path part : mounted.path().relativize(path)) {
        folder = folder.resolve(part);
        if (!Files.readAttributes(folder, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
            .isDirectory()) {
          throw failure(
              Status.INVALID_ARGUMENT,
              "path is '" + path + "', but must be a folder, with no link on its way");
        }
      }
      return folder;
    } catch (NoSuchFileException e) {
      throw failure(Status.NOT_FOUND, "the cluster has no folder " + path);
    } finally {
      host.lookups().release();
    }
  }

  /** Leaves an old mount below the new one, which propagates into containers through it. */
  private static void bind(Host host, Path path, Path folder, MountPoint volume)
      throws IOException, StatusException {
    if (!volume.bind(folder)) {
      log.warn("the kernel has dropped the folder of {}: restart its containers", volume.target());
    }
    // The host's mount may have gone since the look-up, or another file system covers the folder.
    Mounted bound = volume.mounted();
    if (bound == null || !bound.shows(path) || bound.isWritable() != host.isWritable()) {
      volume.detach();
      throw unavailable(host, "does not serve " + folder);
    }
    log.info("bound {} at {}", path, volume.target());
  }

  private static MountPoint pointAt(Path directory) throws IOException, StatusException {
    MountPoint point = MountPoint.at(directory);
    if (point.isLink()) {
      throw failure(Status.INVALID_ARGUMENT, "target_path " + directory + " is a link");
    }
    return point;
  }

  interface Change {
    void run() throws IOException, StatusException;
  }

  private void change(MountPoint volume, Change change) throws IOException, StatusException {
    if (!changing.add(volume)) {
      throw failure(Status.ABORTED, "another call is changing " + volume.target());
    }
    try {
      change.run();
    } finally {
      changing.remove(volume);
    }
  }

  private static StatusException unavailable(Host host, String trouble) {
    return failure(
        Status.UNAVAILABLE,
        "the Blockring mount at %s %s; see the log of cachectl mount on this host"
            .formatted(host.point().target(), trouble));
  }

  static StatusException failure(Status status, String message) {
    return status.withDescription(message).asException();
  }
}
