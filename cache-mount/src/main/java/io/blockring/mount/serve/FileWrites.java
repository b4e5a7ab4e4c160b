package io.blockring.mount.serve;

import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.flow.Caches;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import io.blockring.mount.kernel.Attributes;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.kernel.Replies;
import io.blockring.mount.serve.KernelSession.PendingRequest;
import io.blockring.mount.staging.Commits;
import io.blockring.mount.staging.Journal;
import io.blockring.mount.staging.StagedFile;
import io.blockring.mount.staging.StagedFiles;
import io.blockring.mount.tree.Children;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.Stamp;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Answers the kernel's requests about staged files, and about their journal. Safe for many threads.
 *
 * <p>An open for appends or changes in place keeps the file's inode, so its readers see them. If it
 * has readers, a truncating open gets a new inode, so that they keep their pages. It gets ESTALE
 * from here. The kernel then looks the name up again by itself, once, and finds the new file.
 */
final class FileWrites {
  /** The kernel takes no longer value of an extended attribute. */
  private static final int MAX_ATTRIBUTE_BYTES = 64 << 10;

  private static final int MAX_THREADS = 1024;

  /** A look at a descriptor takes about as long as sending this many bytes. */
  private static final int BYTES_PER_DESCRIPTOR = 4096;

  private static final int MIN_DESCRIPTORS = 256;

  // These match a descriptor's octal flags. The second wants O_WRONLY and O_CLOEXEC, because nobody
  // hears the error of the last close of an inherited descriptor, or of that of a memory map.
  private static final String WRITABLE = ".*[12]";
  private static final String OWN_OUTPUT = ".*[2367].....1";

  private final FileSystem.Writing writing;
  private final StagedFiles files;
  final Commits commits;
  private final SharedInodes shared;
  private final String device;

  /** The threads of each handle whose processes are noted already. */
  private final Map<Long, Set<Integer>> writingThreads = new ConcurrentHashMap<>();

  /** The first request of each thread whose truncating open has not succeeded yet. */
  private final Cache<Integer, Long> firstTries =
      Caches.expiring(MAX_THREADS, Duration.ofSeconds(5));

  FileWrites(FileSystem.Writing writing, SharedInodes shared, String device) {
    this.device = device;
    this.shared = shared;
    this.writing = writing;
    this.files = writing.files();
    this.commits = writing.commits();
  }

  /**
   * Answers a look-up that finds a staged file, or lets it wait. Returns false if it finds none.
   */
  boolean lookUp(Inode.Directory parent, @Nullable String name, PendingRequest pending)
      throws ErrnoException {
    StagedFile file = name == null ? null : files.named(parent.volume(), parent.prefix() + name);
    if (file != null && file.isSaved()) {
      if (!pending.mayBlock) {
        return true;
      }
      files.revalidate(file);
      file = files.named(parent.volume(), parent.prefix() + name);
    }
    if (file != null) {
      pending.answer(entry(file, pending));
    }
    return file != null;
  }

  /**
   * Answers a look-up that has found an object whose readers still have it open as a staged file.
   */
  boolean lookUp(Inode.Directory parent, Lookups.Found found, PendingRequest pending) {
    Children.Child child = found.child();
    Stamp stamp = child == null ? null : child.stamp();
    if (child == null || stamp == null) {
      return false;
    }
    StagedFile file =
        files.stillRead(
            parent.volume(), parent.prefix() + child.name(), stamp.etag(), stamp.size());
    if (file != null) {
      file.showTime(stamp.modifiedEpochMillis());
      pending.answer(entry(file, pending));
    }
    return file != null;
  }

  private ByteBuffer entry(StagedFile file, PendingRequest pending) {
    shared.inodes().addLookup(file.inode());
    return pending
        .replies()
        .entry(new Attributes.Entry(file.inode(), file.attributes(), Duration.ZERO, Duration.ZERO));
  }

  void create(VolumeInfo volume, String key, FuseRequest.Create asked, PendingRequest pending)
      throws ErrnoException {
    StagedFile file = files.named(volume.name(), key);
    if (file != null && asked.isExclusive() && !asked.header().isResent()) {
      throw new ErrnoException(Errno.EEXIST, file + " exists");
    }
    if (file == null) {
      writing.bucket().check(pending.user(), volume, key);
      commits.admit(asked.header().userId(), volume.name(), key, false, null);
      files.requireShare(asked.header().userId(), 1);
      file = files.create(volume, key, asked.isExclusive(), asked.isTruncating());
      commits.moveSuperseded(file + "/", "", false); // A creation that fails must not end them.
    }
    try {
      boolean empties = asked.isTruncating() && file.attributes().size() > 0;
      ByteBuffer opened =
          Replies.openedStaged(asked.header().id(), asked.flags(), writing.mayBeDirect());
      open(file, true, empties, pending, entry(file, pending), opened);
    } catch (ErrnoException e) {
      commits.undoCreation(file);
      throw e;
    }
  }

  /** Answers an open for writing, or a new size, of an object. */
  void stage(VolumeInfo volume, Inode.File inode, PendingRequest pending) throws ErrnoException {
    FuseRequest asked = pending.request();
    String key = inode.key();
    if (!isAppend(asked)) {
      commits.admit(asked.header().userId(), volume.name(), key, false, null);
    }
    writing.bucket().check(pending.user(), volume, key);
    files.requireShare(asked.header().userId(), 1);
    OpenObject current = files.current(volume, key);

    if (asked instanceof FuseRequest.Open open
        && open.isTruncating()
        && (current == null
            || (isFirstTry(asked) && current.size() > 0 && shared.inodes().isOpen(inode.id())))) {
      commits.leaveToReaders(files.stage(volume, key, current, files::empty));
    } else if (current == null) {
      throw new ErrnoException(Errno.ESTALE, key + " was deleted");
    } else if (asked instanceof FuseRequest.Open open
        && open.hidesTruncation()
        && !open.isAppend()) {
      files.stage(volume, key, current, _ -> {});
    } else if (shared.stage(inode, current).inode() == inode.id()) {
      handle(pending);
      return;
    }
    throw new ErrnoException(Errno.ESTALE, key + " has a new inode");
  }

  /** A second ESTALE would reach the program, so a repeated open truncates under its readers. */
  private boolean isFirstTry(FuseRequest asked) {
    FuseRequest.Header header = asked.header();
    return header.processId() == 0
        || firstTries.get(header.processId(), _ -> header.id()) == header.id();
  }

  static boolean isAppend(FuseRequest asked) {
    return asked instanceof FuseRequest.Open open && open.isAppend() && !open.isTruncating();
  }

  private void open(StagedFile file, FuseRequest.Open asked, PendingRequest pending)
      throws ErrnoException {
    long handle = asked.header().id();
    if (!asked.isForWriting()) {
      open(file, false, false, pending, Replies.opened(handle, 0));
      return;
    }
    if (isAppend(asked)) {
      file.noteAppender(handle);
    } else {
      file.requireMayChange(asked.header().userId());
    }
    if (!file.isNamed() && !file.isDeleted() && !isAppend(asked)) {
      commits.admit(asked.header().userId(), file.volume(), file.key(), false, null);
    }
    if (asked.isTruncating() && isFirstTry(asked) && commits.leaveToReaders(file)) {
      throw new ErrnoException(Errno.ESTALE, file + " has a new inode");
    }
    // The first append may take another host's version as its base, so the old pages must go.
    ByteBuffer opened =
        isAppend(asked) && !file.hasBytes()
            ? Replies.opened(handle)
            : Replies.openedStaged(handle, asked.flags(), writing.mayBeDirect());
    open(file, true, asked.isTruncating(), pending, opened);
  }

  private void open(
      StagedFile file,
      boolean mayWrite,
      boolean empties,
      PendingRequest pending,
      ByteBuffer... reply)
      throws ErrnoException {
    FuseRequest.Header header = pending.request().header();
    files.open(file, header.id(), mayWrite, pending.user());
    if (mayWrite) {
      noteWriter(file, header.id(), header.processId());
      firstTries.invalidate(header.processId());
    }
    boolean isOpen = false;
    try {
      if (empties) {
        files.empty(file);
      }
      isOpen = pending.answer(reply);
    } finally {
      if (!isOpen) {
        release(file, header.id());
      }
    }
  }

  private void release(StagedFile file, long handle) throws ErrnoException {
    writingThreads.remove(handle);
    commits.release(file, handle);
  }

  /** Answers a request whose inode is a staged file. */
  void handle(PendingRequest pending) throws ErrnoException {
    boolean mayBlock = pending.mayBlock;
    FuseRequest request = pending.request();
    StagedFile file = files.get(request.header().inode());
    if (file == null) {
      throw new ErrnoException(Errno.ESTALE, "the file is no longer staged");
    }
    switch (request) {
      case FuseRequest.GetAttributes _ -> answerAttributes(file, pending);
      case FuseRequest.Read asked -> {
        ByteBuffer bytes = files.read(file, asked, mayBlock);
        if (bytes != null) {
          pending.answer(bytes);
        }
      }
      case FuseRequest.Write asked -> {
        if (files.write(file, asked, mayBlock, pending::hold)) {
          // The kernel itself writes the pages of a memory map.
          if (asked.header().processId() != 0) {
            file.adopt(asked.handle(), pending::user);
            noteWriter(file, asked.handle(), asked.header().processId());
          }
          pending.answer(Replies.length(asked.bytes().remaining()));
        }
      }
      case FuseRequest.Release asked when !mayBlock ->
          commits.announceRelease(file, asked.handle());
      case FuseRequest _ when !mayBlock -> {}
      case FuseRequest.Open asked -> open(file, asked, pending);
      case FuseRequest.SetAttributes asked -> {
        if (asked.size() >= 0) {
          commits.truncate(pending.user(), file, asked.size());
        }
        answerAttributes(file, pending);
      }
      case FuseRequest.Allocate asked -> files.resize(file, asked.size(), false);
      case FuseRequest.Flush asked -> {
        file.adopt(asked.handle(), pending::user);
        int thread = asked.header().processId();
        if (file.isWritableBy(asked.handle())
            && (writingThreads.getOrDefault(asked.handle(), Set.of()).contains(thread)
                || file.isWrittenBy(process(thread)))
            && !staysOpen(file, thread)) {
          commits.close(file);
        }
      }
      case FuseRequest.Sync asked -> {
        file.adopt(asked.handle(), pending::user);
        file.isLockFile = false; // A program that syncs a claim must hear whether it has won.
        // A reader must not publish another user's unfinished file, or retry a failed one.
        if (file.isWritableBy(asked.handle()) || file.obeys(asked.header().userId())) {
          commits.commit(file);
        }
      }
      case FuseRequest.Release asked -> release(file, asked.handle());
      default -> throw new ErrnoException(Errno.EOPNOTSUPP, "a staged file has no such request");
    }
    if (mayBlock) {
      pending.answer();
    }
  }

  /**
   * Whether a process closes only a duplicate of its descriptor. A shell does that for {@code
   * command > file}, and NumPy for each array. Half a file must not replace the old object.
   */
  private boolean staysOpen(StagedFile file, int thread) {
    Attributes attributes = file.attributes();
    boolean isEmpty = attributes.size() == 0;
    boolean mayBeDuplicate = !file.isSaved() && (isEmpty || file.hasOneWriter());
    String[] open = mayBeDuplicate ? new File("/proc/" + thread + "/fdinfo").list() : null;
    return open != null
        && Stream.of(open)
            .limit(MIN_DESCRIPTORS + attributes.size() / BYTES_PER_DESCRIPTOR)
            .map(descriptor -> "fdinfo/" + descriptor)
            .filter(info -> field(thread, info, "ino:") == attributes.inode())
            .filter(info -> !isInOtherMount(thread, field(thread, info, "mnt_id:")))
            .map(info -> text(thread, info, "flags:"))
            .anyMatch(flags -> flags.matches(isEmpty ? WRITABLE : OWN_OUTPUT));
  }

  /** An object has one inode number in all mounts. The device follows the id of the parent. */
  private boolean isInOtherMount(int thread, long mount) {
    String[] fields = text(thread, "mountinfo", mount + " ").split(" ", 3);
    return fields.length == 3 && !fields[1].equals(device);
  }

  /** Returns a number from a thread's file in {@code /proc}; 0 when it cannot be read. */
  private static long field(int thread, String file, String name) {
    String number = text(thread, file, name);
    return number.isEmpty() ? 0 : Long.parseUnsignedLong(number);
  }

  /** Like {@link #field}, for any text; empty when it cannot be read. */
  static String text(int thread, String file, String name) {
    try {
      byte[] text = Files.readAllBytes(Path.of("/proc", "" + thread, file));
      return new String(text, StandardCharsets.ISO_8859_1)
          .lines()
          .filter(line -> line.startsWith(name))
          .map(line -> line.substring(name.length()).strip())
          .findFirst()
          .orElse("");
    } catch (IOException e) {
      return "";
    }
  }

  private void answerAttributes(StagedFile file, PendingRequest pending) {
    pending.answer(pending.replies().attributes(file.attributes(), Duration.ZERO));
  }

  /** Returns how many bytes a user could stage. Fails as the creation of the key would. */
  long room(PendingRequest pending, VolumeInfo volume, String key) throws ErrnoException {
    writing.bucket().check(pending.user(), volume, key);
    return files.directory.room(pending.user().getUid());
  }

  /** Returns the journal's entries below a directory, one in a line, as many as fit. */
  ByteBuffer journal(int user, String folder, boolean isWithOpenFiles) {
    ByteBuffer lines = ByteBuffer.allocate(MAX_ATTRIBUTE_BYTES);
    for (Journal.Entry entry :
        isWithOpenFiles
            ? writing.journal().unsaved(folder)
            : writing.journal().entries(user, folder)) {
      byte[] line = (entry.line() + "\n").getBytes(StandardCharsets.US_ASCII);
      if (line.length > lines.remaining()) {
        break;
      }
      lines.put(line);
    }
    return lines.flip();
  }

  /** Carries out {@code retry} or {@code discard}, which the id of one entry may follow. */
  void command(int user, String folder, String command) throws ErrnoException {
    String[] words = (command.strip() + " ").split(" ", 2);
    switch (words[0]) {
      case "retry" -> writing.journal().retry(user, folder, words[1].strip());
      case "discard" -> writing.journal().discard(user, folder, words[1].strip());
      default -> throw new ErrnoException(Errno.EINVAL, "a command is retry or discard");
    }
  }

  /**
   * Notes the process that opens or writes a file. A child that only inherits the descriptor closes
   * it too, and that must not publish a checkpoint in the middle of its save.
   */
  private void noteWriter(StagedFile file, long handle, int thread) {
    Set<Integer> known = writingThreads.computeIfAbsent(handle, _ -> ConcurrentHashMap.newKeySet());
    if (known.size() > MAX_THREADS) {
      known.clear();
    }
    if (known.add(thread)) {
      file.addWriter(process(thread));
    }
  }

  /** Returns 0 for a thread that this daemon cannot see. */
  private static int process(int thread) {
    return (int) field(thread, "status", "Tgid:");
  }
}
