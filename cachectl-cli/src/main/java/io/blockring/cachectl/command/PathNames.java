package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Json;
import io.blockring.client.host.Mounted;
import java.io.IOException;
import java.lang.ScopedValue.CallableOp;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Turns the names that users know into paths of the cluster: an object's URL at its origin or at
 * the S3 port, and a path in a mount of this host. All other names stay as they are, and cost no
 * request.
 */
final class PathNames {
  static final String HUB = "hf://";

  private final CallableOp<List<Json>, CommandFailure> source;
  private final Path mountTable;
  private @Nullable List<Json> volumes;
  private @Nullable List<Mounted> mounts;

  /**
   * @param source asks the cluster for its volumes
   * @param mountTable has the form of {@code /proc/self/mountinfo}, and need not exist
   */
  PathNames(CallableOp<List<Json>, CommandFailure> source, Path mountTable) {
    this.source = source;
    this.mountTable = mountTable;
  }

  String inCluster(String name) throws CommandFailure {
    if (!name.startsWith("/") && name.contains("://")) {
      // The nodes resolve the Hub's names, because those have revisions.
      return name.startsWith(HUB) ? name : ofUrl(name);
    }
    String shown = name.isEmpty() ? null : inMount(name);
    // A script's path keeps its meaning wherever somebody mounts something.
    return shown == null || name.equals("/") || isInVolume(name) ? name : shown;
  }

  /** The volume with the longest matching location wins. */
  private String ofUrl(String url) throws CommandFailure {
    String found = "";
    int longest = 0;
    List<String> locations = new ArrayList<>();
    for (Json volume : volumes()) {
      String location = volume.text("location").replaceFirst("/$", "");
      if ((url + "/").startsWith(location + "/") && location.length() > longest) {
        longest = location.length();
        found = "/" + volume.text("name") + url.substring(longest);
      }
      locations.add("/" + volume.text("name") + " is " + volume.text("location"));
    }
    String atS3Port = url.replaceFirst("^s3:/", "");
    if (found.isEmpty() && !isInVolume(atS3Port)) {
      throw new CommandFailure(
          ExitCode.NOT_FOUND, url + " is in no volume: " + String.join(", ", locations));
    }
    return found.isEmpty() ? atS3Port : found;
  }

  private boolean isInVolume(String path) throws CommandFailure {
    return Json.textsOf(volumes(), "name").stream()
        .anyMatch(name -> (path + "/").startsWith("/" + name + "/"));
  }

  /** Returns what a mount shows at a local path; null outside of mounts. No file is touched. */
  private @Nullable String inMount(String name) {
    try {
      Path local = Path.of(name).toAbsolutePath().normalize();
      String shown = null;
      if (mounts == null) { // A file of paths must not read the table for each.
        mounts = Mounted.read(mountTable).stream().filter(Mounted::isOurs).toList();
      }
      for (Mounted mount : mounts) {
        if (local.startsWith(mount.target())) {
          Path below = Path.of(mount.target()).relativize(local);
          shown = mount.path().resolve(below).toString();
          shown += name.endsWith("/") && !shown.equals("/") ? "/" : "";
        }
      }
      return shown;
    } catch (IOException | InvalidPathException e) {
      return null;
    }
  }

  private List<Json> volumes() throws CommandFailure {
    if (volumes == null) {
      volumes = source.call();
    }
    return volumes;
  }
}
