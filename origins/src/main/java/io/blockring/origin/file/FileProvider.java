package io.blockring.origin.file;

import io.blockring.origin.IdentityMode;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLocation;
import io.blockring.origin.OriginProvider;
import io.blockring.origin.OriginSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/** Provides {@code file:///}: directory trees of this host. */
public final class FileProvider implements OriginProvider {
  @Override
  public String urlForm() {
    return "file:///dir";
  }

  @Override
  public OriginLocation locate(String url) {
    try {
      return new OriginLocation("file://" + path(url).normalize(), "", "");
    } catch (InvalidPathException e) {
      throw new IllegalArgumentException("url: '" + url + "': " + e.getMessage(), e);
    }
  }

  static Path path(String url) {
    return Path.of("/", url.substring("file:".length()));
  }

  @Override
  public Origin open(OriginSettings settings, OriginCounters counters) {
    return new FileOrigin(settings, counters);
  }

  @Override
  public void check(OriginSettings settings) {
    IdentityMode mode = settings.identityMode();
    settings.requireUnset("endpoint", settings.endpoint().isEmpty());
    settings.requireUnset("region", settings.options().text("region").isEmpty());
    settings.requireUnset("identity", mode == IdentityMode.AUTO || mode == IdentityMode.NONE);
  }

  @Override
  public void requirePresent(OriginLocation location) {
    Path path = path(location.url());
    if (!Files.isDirectory(path)) {
      throw new IllegalArgumentException("directory " + path + " does not exist on this node");
    }
  }

  /** A directory escapes through a symbolic link. */
  @Override
  public boolean escapes(OriginLocation location, String allowedUrl) {
    try {
      return !path(location.url()).toRealPath().startsWith(path(allowedUrl).toRealPath());
    } catch (IOException e) {
      return false; // Nothing is there to read. The node checks again when it opens the volume.
    }
  }
}
