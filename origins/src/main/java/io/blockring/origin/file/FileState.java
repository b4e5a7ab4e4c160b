package io.blockring.origin.file;

import io.blockring.client.names.Identity;
import io.blockring.origin.remote.FileSystemOrigin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * What the file system says of the file behind a path at one moment. Equal stamps before and after
 * a read show that its bytes are of one content: a write changes the modification time before it
 * changes bytes, and a file moved away and back has another change time.
 *
 * <p>It does not show writes through a shared mapping after its first dirty page, and writes to
 * file systems whose times are coarser than {@link #SETTLED_NANOS}.
 *
 * @param unsettledNanos until a further write is sure to get another time stamp; 0 when that is now
 */
record FileState(
    Path path,
    List<Object> stamp,
    long size,
    long modifiedNanos,
    long unsettledNanos,
    boolean isRegular,
    boolean isDirectory)
    implements FileSystemOrigin.File {
  /** Twice the longest tick of a kernel's clock: an older time stamp will not be given again. */
  static final long SETTLED_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Takes a real path. A link that has replaced the file since is not followed. */
  static FileState of(Path path) throws IOException {
    String names = "unix:dev,ino,size,lastModifiedTime,ctime,isRegularFile,isDirectory";
    Map<String, Object> all = Files.readAttributes(path, names, LinkOption.NOFOLLOW_LINKS);
    Function<String, Object> get = name -> Objects.requireNonNull(all.get(name), name);
    long size = (long) get.apply("size");
    long modified = ((FileTime) get.apply("lastModifiedTime")).to(TimeUnit.NANOSECONDS);
    long age = ChronoUnit.NANOS.between(Instant.EPOCH, Instant.now()) - modified;
    return new FileState(
        path,
        List.of(get.apply("dev"), get.apply("ino"), size, modified, get.apply("ctime")),
        size,
        modified,
        // A time in the future was set by somebody; the next write will set the present one.
        age < 0 ? 0 : Math.max(0, SETTLED_NANOS - age),
        (boolean) get.apply("isRegularFile"),
        (boolean) get.apply("isDirectory"));
  }

  @Override
  public Identity identity() {
    return new Identity(Identity.Kind.FILE, size + "-" + modifiedNanos);
  }

  @Override
  public long modifiedMillis() {
    return TimeUnit.NANOSECONDS.toMillis(modifiedNanos);
  }

  @Override
  public boolean isSettled() {
    return unsettledNanos == 0;
  }
}
