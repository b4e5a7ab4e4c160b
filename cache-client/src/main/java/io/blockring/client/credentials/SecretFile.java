package io.blockring.client.credentials;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/** Reads and creates files that hold secrets, and refuses those that others may read. */
public final class SecretFile {
  private static final int MAX_BYTES = 1 << 20;
  private static final Set<PosixFilePermission> ALLOWED =
      PosixFilePermissions.fromString("rwxr-x---");

  private SecretFile() {}

  /**
   * The text of a file with permissions 0600, 0640 or less.
   *
   * @throws IOException naming the file and what to change; never what is in it
   */
  public static String read(Path file) throws IOException {
    return new String(readBytes(file, true), StandardCharsets.UTF_8);
  }

  /**
   * Creates a file with permissions 0600, and missing directories with 0700.
   *
   * @throws FileAlreadyExistsException when the file exists
   */
  public static Path create(Path file, String text) throws IOException {
    createDirectories(file.toAbsolutePath().resolveSibling(""));
    return Files.writeString(Files.createFile(file, permissions("rw-------")), text);
  }

  /** Puts an empty file with permissions 0600 in the place of whatever has this name. */
  public static Path recreate(Path file) throws IOException {
    Files.deleteIfExists(file);
    return Files.createFile(file, permissions("rw-------"));
  }

  /** Creates missing directories with permissions 0700. */
  public static Path createDirectories(Path directory) throws IOException {
    return Files.createDirectories(directory, permissions("rwx------"));
  }

  private static FileAttribute<?> permissions(String text) {
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(text));
  }

  /** The text of a file that anyone may read. */
  public static String readPublic(Path file) throws IOException {
    return new String(readBytes(file, false), StandardCharsets.UTF_8);
  }

  static byte[] readBytes(Path file, boolean isSecret) throws IOException {
    try {
      if (isSecret) {
        requirePrivate(file);
      }
      if (Files.isDirectory(file)) {
        throw new IOException(file + " is a folder, not a file");
      }
      try (var in = Files.newInputStream(file)) {
        byte[] bytes = in.readNBytes(MAX_BYTES + 1);
        if (bytes.length > MAX_BYTES) {
          throw new IOException(file + " is longer than " + MAX_BYTES + " bytes");
        }
        return bytes;
      }
    } catch (NoSuchFileException e) {
      throw new IOException(file + " does not exist", e);
    } catch (AccessDeniedException e) {
      throw new IOException(file + " may not be read by this user", e);
    }
  }

  private static void requirePrivate(Path file) throws IOException {
    if (!file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      return;
    }
    Set<PosixFilePermission> given = Files.getPosixFilePermissions(file);
    if (!ALLOWED.containsAll(given)) {
      throw new IOException(
          "%s has permissions %s, but holds secrets: chmod 600 (or 640) it"
              .formatted(file, PosixFilePermissions.toString(given)));
    }
  }
}
