package io.blockring.origin.file;

import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.remote.OriginCalls.Question;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The directory of a volume: turns keys into files below it and nowhere else. A symbolic link is
 * followed only to a target below its own folder, because an API key may be limited to that folder.
 *
 * @param followsUpwardLinks whether a link may lead anywhere in the volume instead
 */
record DirectoryRoot(Path path, boolean followsUpwardLinks) {

  /**
   * The real path of what the key names.
   *
   * @throws OriginException NOT_FOUND for keys that no file can have; NO_BUCKET without the
   *     directory itself; DENIED for links that lead out
   */
  Path resolve(String key) throws IOException, OriginException {
    Path named = named(key);
    Path root = real();
    Path real = root;
    for (Path part : path.relativize(named)) {
      real = follow(root, real, part);
      if (real == null) {
        String limit = followsUpwardLinks ? "the directory" : "its folder (see upwardLinks)";
        throw new OriginException(Kind.DENIED, name(key) + " is a link that leads out of " + limit);
      }
    }
    return real;
  }

  /** The real path of an entry of a folder; null for a link that must not be followed. */
  @Nullable Path follow(Path realRoot, Path realFolder, Path name) throws IOException {
    Path entry = realFolder.resolve(name);
    boolean isLink =
        Files.readAttributes(entry, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
            .isSymbolicLink();
    Path real = isLink ? entry.toRealPath() : entry;
    return real.startsWith(followsUpwardLinks ? realRoot : realFolder) ? real : null;
  }

  /** The directory itself without links. */
  Path real() throws IOException, OriginException {
    try {
      return path.toRealPath();
    } catch (NoSuchFileException e) {
      throw new OriginException(Kind.NO_BUCKET, "directory " + path + " does not exist", e);
    }
  }

  private Path named(String key) throws OriginException {
    for (String part : key.split("/", -1)) {
      if (part.isEmpty() || part.equals(".") || part.equals("..") || part.indexOf('\0') >= 0) {
        throw new OriginException(
            Kind.NOT_FOUND,
            name(key) + " names no file: a part of it is empty, '.', '..' or has a NUL");
      }
    }
    try {
      return path.resolve(key);
    } catch (InvalidPathException e) {
      throw new OriginException(
          Kind.NOT_FOUND, name(key) + " names no file in this system's encoding", e);
    }
  }

  /** Returns what messages call a key. */
  String name(String key) {
    return path + ": '" + key + "'";
  }

  static OriginException translate(Question question, Throwable e) {
    Kind kind =
        switch (e) {
          case NoSuchFileException _, NotDirectoryException _ -> Kind.NOT_FOUND;
          case AccessDeniedException _ -> Kind.DENIED;
          case FileSystemException f when isNoName(f) -> Kind.NOT_FOUND;
          default -> Kind.UNAVAILABLE;
        };
    String why =
        switch (kind) {
          case NOT_FOUND -> "does not exist";
          case DENIED -> "may not be read by this user";
          default ->
              "cannot be read: " + Objects.requireNonNullElse(e.getMessage(), "it was closed");
        };
    return new OriginException(question.meaning(kind), question.what() + " " + why, e);
  }

  /** ENOTDIR and ENAMETOOLONG, which Java has no types for. */
  private static boolean isNoName(FileSystemException e) {
    String reason = e.getReason();
    return reason != null
        && (reason.contains("Not a directory") || reason.contains("name too long"));
  }
}
