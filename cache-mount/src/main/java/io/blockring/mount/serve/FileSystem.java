package io.blockring.mount.serve;

import io.blockring.client.Namespace;
import io.blockring.client.OpenObject;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Answers;
import io.blockring.mount.kernel.Attributes;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.serve.KernelSession.PendingRequest;
import io.blockring.mount.tree.Children;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.InodeTable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A cluster's files as the kernel's requests see them; read-only. Every method may block until the
 * request's deadline, except for those that {@link #isQuick} names. Safe for many threads.
 */
public final class FileSystem {
  /** An inode's attributes never change; how long the kernel believes in a name is what counts. */
  private static final Duration FOR_GOOD = Duration.ofDays(1);

  private final Namespace cluster;
  private final Options settings;
  private final Answers answers;
  private final InodeTable inodes;
  private final Directories directories;
  private final FileReads reads;
  private final Map<Long, FileReads.OpenFile> files = new ConcurrentHashMap<>();
  private final Map<Long, OpenDirectory> streams = new ConcurrentHashMap<>();
  private final AtomicLong lastHandle = new AtomicLong();

  private record OpenDirectory(Inode.Directory inode, DirectoryStream names) {}

  public FileSystem(Namespace cluster, Options settings) {
    this.cluster = cluster;
    this.settings = settings;
    this.answers = new Answers(settings.userId(), settings.groupId());
    this.inodes = new InodeTable(settings.mount(), settings.prefix(), null);
    this.directories = new Directories(cluster, settings.freshness());
    this.reads =
        new FileReads(cluster, new Windows(cluster, settings.memoryBytes()), settings.aheadBytes());
  }

  /** Whether it is answered without asking anyone. */
  static boolean isQuick(FuseRequest request) {
    return switch (request) {
      case FuseRequest.Lookup _,
          FuseRequest.Open _,
          FuseRequest.Read _,
          FuseRequest.ReadDirectory _ ->
          false;
      case FuseRequest.Init _,
          FuseRequest.Forget _,
          FuseRequest.GetAttributes _,
          FuseRequest.Release _,
          FuseRequest.OpenDirectory _,
          FuseRequest.ReleaseDirectory _,
          FuseRequest.StatFs _,
          FuseRequest.Interrupt _,
          FuseRequest.Destroy _,
          FuseRequest.Change _,
          FuseRequest.DeviceControl _,
          FuseRequest.ReadLink _,
          FuseRequest.LeftToKernel _ ->
          true;
    };
  }

  /**
   * Answers one request.
   *
   * @throws ErrnoException what it is to be answered with instead
   */
  void handle(PendingRequest pending) throws ErrnoException, IOException {
    switch (pending.request()) {
      case FuseRequest.Lookup asked -> lookUp(asked, pending);
      case FuseRequest.Forget forgotten ->
          forgotten.inodes().forEach(one -> inodes.forget(one.inode(), one.lookups()));
      case FuseRequest.GetAttributes asked ->
          pending.answer(answers.attributes(inode(asked).attributes(), FOR_GOOD));
      case FuseRequest.Open asked -> open(asked, pending);
      case FuseRequest.Read asked -> read(asked, pending);
      case FuseRequest.Release asked -> {
        files.remove(asked.handle());
        pending.answer();
      }
      case FuseRequest.OpenDirectory asked -> openDirectory(asked, pending);
      case FuseRequest.ReadDirectory asked -> readDirectory(asked, pending);
      case FuseRequest.ReleaseDirectory asked -> {
        streams.remove(asked.handle());
        pending.answer();
      }
      case FuseRequest.StatFs _ -> pending.answer(Answers.fileSystem());
      case FuseRequest.Destroy _ -> pending.answer();
      case FuseRequest.Change _ -> pending.refuse(Errno.EROFS);
      case FuseRequest.DeviceControl _ -> pending.refuse(Errno.ENOTTY);
      case FuseRequest.ReadLink _ -> pending.refuse(Errno.EINVAL);
      case FuseRequest.Init _, FuseRequest.Interrupt _, FuseRequest.LeftToKernel _ ->
          pending.refuse(Errno.ENOSYS);
    }
  }

  private void lookUp(FuseRequest.Lookup asked, PendingRequest pending)
      throws ErrnoException, IOException {
    Inode.Directory parent = directory(asked);
    Children.Child child = directories.find(parent, asked.name(), scope());
    if (child == null) {
      pending.answer(Answers.noEntry(settings.absence()));
      return;
    }
    Inode inode = inodes.lookUp(parent, child);
    if (!pending.answer(answers.entry(entry(inode)))) {
      inodes.forget(inode.id(), 1);
    }
  }

  /**
   * Asks which version is current. When it is not the inode's, the kernel learns that the inode is
   * stale: it then looks the name up again by itself and opens what that finds.
   */
  private void open(FuseRequest.Open asked, PendingRequest pending)
      throws ErrnoException, IOException {
    if (!(inode(asked) instanceof Inode.File file)) {
      throw new ErrnoException(Errno.EISDIR, "a directory is no file");
    }
    ReadScope scope = scope();
    Namespace.Mount mount = directories.mount(file.mount());
    OpenObject current = current(mount, file, scope);
    if (current.version() == null) {
      throw new ErrnoException(
          Errno.EOPNOTSUPP, "/" + file.mount() + "/" + file.key() + " has no strong identity");
    }
    if (!inodes.bind(file, current)) {
      throw stale(file);
    }
    long handle = lastHandle.incrementAndGet();
    files.put(handle, new FileReads.OpenFile(current));
    if (!pending.answer(Answers.opened(handle))) {
      files.remove(handle);
    }
  }

  private OpenObject current(Namespace.Mount mount, Inode.File file, ReadScope scope)
      throws ErrnoException {
    try {
      return ErrnoException.retrying(
          scope, () -> cluster.open(mount, file.key(), Namespace.Intent.READ, scope));
    } catch (ErrnoException e) {
      throw e.errno() == Errno.ENOENT ? stale(file) : e;
    }
  }

  private ErrnoException stale(Inode.File file) {
    inodes.retire(file);
    directories.forget(file.mount(), file.key());
    return new ErrnoException(
        Errno.ESTALE, "/" + file.mount() + "/" + file.key() + " was replaced or deleted");
  }

  private void read(FuseRequest.Read asked, PendingRequest pending)
      throws ErrnoException, IOException {
    FileReads.OpenFile file = files.get(asked.handle());
    if (file == null) {
      throw new ErrnoException(Errno.EINVAL, "no file has handle " + asked.handle());
    }
    reads.read(file, asked, pending, scope());
  }

  private void openDirectory(FuseRequest.OpenDirectory asked, PendingRequest pending)
      throws ErrnoException, IOException {
    Inode.Directory inode = directory(asked);
    long handle = lastHandle.incrementAndGet();
    streams.put(handle, new OpenDirectory(inode, directories.stream(inode)));
    if (!pending.answer(Answers.openedDirectory(handle))) {
      streams.remove(handle);
    }
  }

  /** Cookies: 1 after {@code .}, 2 after {@code ..}, then the name's number plus 3. */
  private void readDirectory(FuseRequest.ReadDirectory asked, PendingRequest pending)
      throws ErrnoException, IOException {
    OpenDirectory open = streams.get(asked.handle());
    if (open == null) {
      throw new ErrnoException(Errno.EINVAL, "no directory has handle " + asked.handle());
    }
    ReadScope scope = scope();
    NamesGiven given = new NamesGiven(open.inode(), asked);
    synchronized (open) {
      try {
        given.collect(open.names(), scope);
      } catch (ErrnoException e) {
        given.takeBack();
        throw e;
      }
    }
    if (!pending.answer(given.names.bytes())) {
      given.takeBack();
    }
  }

  /** The names of one answer; with inodes, each counts as a look-up. */
  private final class NamesGiven {
    private final Inode.Directory parent;
    private final FuseRequest.ReadDirectory asked;
    private final Answers.Names names;
    private final List<Inode> counted = new ArrayList<>();

    NamesGiven(Inode.Directory parent, FuseRequest.ReadDirectory asked) {
      this.parent = parent;
      this.asked = asked;
      this.names = answers.new Names(asked);
    }

    void collect(DirectoryStream stream, ReadScope scope) throws ErrnoException {
      long cookie = asked.offset();
      for (String dots : List.of(".", "..")) {
        if (cookie == dots.length() - 1 && names.hasRoomFor(dots)) {
          names.add(dots, ++cookie, shown(parent.attributes()));
        }
      }
      Children.Child child = cookie < 2 ? null : stream.get(cookie - 2, scope);
      while (child != null && names.hasRoomFor(child.name())) {
        names.add(child.name(), ++cookie, entryOf(child));
        child = stream.get(cookie - 2, scope);
      }
    }

    void takeBack() {
      counted.forEach(inode -> inodes.forget(inode.id(), 1));
    }

    private Attributes.Entry entryOf(Children.Child child) {
      if (!asked.isWithEntries()) {
        return shown(parent.attributesOf(child));
      }
      Inode inode = inodes.lookUp(parent, child);
      counted.add(inode);
      return entry(inode);
    }
  }

  private Attributes.Entry entry(Inode inode) {
    return new Attributes.Entry(inode.id(), inode.attributes(), settings.freshness(), FOR_GOOD);
  }

  private static Attributes.Entry shown(Attributes attributes) {
    return new Attributes.Entry(0, attributes, Duration.ZERO, Duration.ZERO);
  }

  private Inode inode(FuseRequest asked) throws ErrnoException {
    @Nullable Inode inode = inodes.get(asked.header().inode());
    if (inode == null) {
      throw new ErrnoException(Errno.ESTALE, "no inode has id " + asked.header().inode());
    }
    return inode;
  }

  private Inode.Directory directory(FuseRequest asked) throws ErrnoException {
    if (inode(asked) instanceof Inode.Directory directory) {
      return directory;
    }
    throw new ErrnoException(Errno.ENOTDIR, "a file is no directory");
  }

  private ReadScope scope() {
    return ReadScope.forReader(settings.deadline().toMillis());
  }

  /**
   * How a mounted file system behaves.
   *
   * @param mount the cluster's mount; empty for a directory of all mounts
   * @param prefix below it; empty, or ending with a slash
   * @param deadline of each request of the kernel
   * @param freshness how long names and directories may be taken for granted; opening a file always
   *     asks
   * @param memoryBytes of buffers for reads; at least 16 MiB
   * @param aheadBytes how far to read ahead of one reader
   * @param userId whose the files are
   * @param groupId likewise
   */
  public record Options(
      String mount,
      String prefix,
      Duration deadline,
      Duration freshness,
      long memoryBytes,
      long aheadBytes,
      int userId,
      int groupId) {

    /** Names that are not there: programs wait for files to appear. */
    Duration absence() {
      Duration second = Duration.ofSeconds(1);
      return freshness.compareTo(second) < 0 ? freshness : second;
    }
  }
}
