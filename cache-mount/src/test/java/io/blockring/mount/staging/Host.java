package io.blockring.mount.staging;

import static io.blockring.mount.staging.FakeBucket.VOLUME;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.read.OpenObject;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.kernel.FuseRequest.Write.Way;
import io.blockring.wire.v1.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/**
 * One mount's staging, called as the kernel's requests call it. Nothing waits or runs by itself.
 */
@SuppressWarnings("NullAway.Init") // The constructor starts a daemon.
final class Host implements AutoCloseable {
  enum Mode {
    TRUNCATE,
    APPEND,
    IN_PLACE,
    EXCLUSIVE
  }

  private static final FuseRequest.Header HEADER = new FuseRequest.Header(0, 0, 0, 0, 0, 0);

  private final Path folder;
  private final FakeBucket nodes;
  private final Duration timeout;
  StagingDirectory directory;
  StagedFiles files;
  Commits commits;
  private long handles;
  Journal journal;

  Host(Path folder, FakeBucket nodes) throws IOException {
    this(folder, nodes, Duration.ofMillis(1));
  }

  Host(Path folder, FakeBucket nodes, Duration timeout) throws IOException {
    this.timeout = timeout;
    this.folder = folder;
    this.nodes = nodes;
    start(false);
  }

  private void start(boolean isTakeover) throws IOException {
    Bucket bucket =
        new Bucket(nodes, User.newBuilder().setHost("gpu-1").build(), timeout, Duration.ZERO);
    directory = new StagingDirectory(folder);
    files = new StagedFiles(directory, nodes, bucket, timeout, isTakeover);
    commits = new Commits(files, bucket);
    journal = new Journal(files, commits, bucket);
  }

  /** Kills the daemon, or the whole mount with its handles. */
  void restart(boolean isTakeover) throws IOException {
    close();
    start(isTakeover);
  }

  /** Takes over from a daemon of version 0.3, whose states have fewer fields. */
  void upgrade() throws IOException {
    close();
    for (StagedFile file : files.all()) {
      Path state = folder.resolve(file.name + ".state");
      Files.writeString(
          state,
          Files.readString(state)
              .replaceAll(
                  "(?m)^(boot|check|changes|user|actor|holdsBack|isShutOut|etagAtFailure)=.*", ""));
    }
    start(true);
  }

  /** Starts after a power loss that has left these bytes in each staged file. */
  void losePower(String left) throws IOException {
    close();
    try (Stream<Path> all = Files.list(folder)) {
      for (Path file : all.toList()) {
        if (file.toString().endsWith(".data")) {
          Files.writeString(file, left);
        } else if (file.toString().endsWith(".state")) {
          Files.writeString(file, Files.readString(file).replace("boot=", "boot=earlier"));
        }
      }
    }
    start(false);
  }

  Handle open(int user, String key, Mode mode) throws ErrnoException {
    StagedFile file = files.named(VOLUME.name(), key);
    if (file == null) {
      OpenObject object = files.current(VOLUME, key);
      if (object == null || mode != Mode.APPEND) {
        commits.admit(user, VOLUME.name(), key, false, null);
      }
      file =
          object == null
              ? files.create(VOLUME, key, mode == Mode.EXCLUSIVE, mode == Mode.TRUNCATE)
              : files.stage(VOLUME, key, object, _ -> {});
    }
    if (mode == Mode.APPEND) {
      file.noteAppender(handles + 1);
    }
    files.open(file, ++handles, true, user(user));
    if (mode == Mode.TRUNCATE) {
      files.resize(file, 0, true);
    }
    return new Handle(file.id(), handles, mode);
  }

  void unlink(int user, String key) throws ErrnoException {
    commits.admit(user, VOLUME.name(), key, true, null);
    StagedFile file = files.named(VOLUME.name(), key);
    if (file == null) {
      nodes.objects.remove(key);
    } else {
      commits.delete(user(user), file);
    }
    commits.endFailures(user, VOLUME.name(), key);
  }

  static User user(int uid) {
    return User.newBuilder().setUid(uid).addGroups(100).build();
  }

  List<String> states() {
    return journal.entries(0, "/").stream().map(Journal.Entry::state).toList();
  }

  @Override
  public void close() throws IOException {
    files.all().forEach(file -> file.data.close());
    directory.close();
    for (StagedFile file : files.all()) {
      assertThat(file.lock.availablePermits()).as("the lock of %s", file).isOne();
    }
  }

  /** Checks that the next daemon would find what this one knows. */
  void assertStatesAreKept() throws IOException {
    Map<String, Properties> states = directory.load(true);
    for (StagedFile file : files.all()) {
      Properties state = states.get(file.name);
      if (state == null) {
        assertThat(file.isNamed || file.hasBytes).as("%s needs a state", file).isFalse();
        continue;
      }
      assertThat(
              Stream.of(
                      "key",
                      "baseEtag",
                      "state",
                      "hasBytes",
                      "isNamed",
                      "isDeleted",
                      "isSynced",
                      "writeErrno",
                      "failedAt",
                      "changes",
                      "holdsBack",
                      "isShutOut")
                  .map(state::get)
                  .toList()
                  .toString())
          .isEqualTo(
              List.<Object>of(
                      file.key,
                      file.baseEtag,
                      file.state,
                      file.hasBytes,
                      file.isNamed,
                      file.isDeleted,
                      file.isSynced,
                      file.writeErrno,
                      file.failedAt,
                      file.changes,
                      file.holdsBack,
                      file.isShutOut)
                  .toString());
      assertThat(state.stringPropertyNames())
          .filteredOn(name -> name.startsWith("handle"))
          .hasSameSizeAs(file.handles.keySet());
      assertThat(state.stringPropertyNames())
          .filteredOn(name -> name.startsWith("upload"))
          .hasSameSizeAs(file.openUploads);
    }
  }

  static FuseRequest.Write request(long offset, String text, boolean isAppend, Way way) {
    return new FuseRequest.Write(HEADER, 0, offset, ISO_8859_1.encode(text), isAppend, way);
  }

  static FuseRequest.Read request(long offset, int size) {
    return new FuseRequest.Read(HEADER, 0, offset, size, false);
  }

  static void assertFails(int errno, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            ErrnoException.class, e -> assertThat(e.errno()).as(e.getMessage()).isEqualTo(errno));
  }

  /** A descriptor, which outlives a daemon. */
  final class Handle {
    private final long id;
    final long number;
    private final Mode mode;

    private Handle(long id, long number, Mode mode) {
      this.id = id;
      this.number = number;
      this.mode = mode;
    }

    StagedFile file() {
      return Objects.requireNonNull(files.get(id));
    }

    Handle write(String text) throws ErrnoException {
      return write(file().size, text);
    }

    Handle write(long offset, String text) throws ErrnoException {
      return write(offset, text, Way.CACHED);
    }

    Handle write(long offset, String text, Way way) throws ErrnoException {
      assertThat(
              files.write(
                  file(), request(offset, text, mode == Mode.APPEND, way), true, () -> true))
          .isTrue();
      return this;
    }

    boolean isAwaited() {
      return file().lock.hasQueuedThreads();
    }

    void addReader() throws ErrnoException {
      files.open(file(), ++handles, false, user(0));
    }

    String read() throws ErrnoException {
      return ISO_8859_1
          .decode(Objects.requireNonNull(files.read(file(), request(0, 100), true)))
          .toString();
    }

    /** Returns the error number, or 0. */
    int close() throws ErrnoException {
      try {
        commits.close(file());
        return 0;
      } catch (ErrnoException e) {
        return e.errno();
      } finally {
        commits.release(file(), number);
      }
    }
  }
}
