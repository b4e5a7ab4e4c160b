package io.blockring.mount.serve;

import io.blockring.client.names.FolderOwner;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Folders;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadAhead;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.filecache.FileCache;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.kernel.Ownership;
import io.blockring.mount.kernel.Replies;
import io.blockring.mount.serve.KernelSession.PendingRequest;
import io.blockring.mount.staging.Bucket;
import io.blockring.mount.staging.Commits;
import io.blockring.mount.staging.Journal;
import io.blockring.mount.staging.StagedFile;
import io.blockring.mount.staging.StagedFiles;
import io.blockring.mount.tree.Children;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.InodeTable;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A cluster's files as the kernel's requests see them. A request comes first on its channel's
 * thread, where it must not block. If that leaves it unanswered, it comes again, and may block.
 * Safe for many threads.
 */
public final class FileSystem {
  private static final String ROOM = "user.blockring.room";
  final Replies replies;
  private final Options settings;
  private final InodeTable inodes;
  private final Lookups lookups;
  private final Directories directories;
  private final Links links;
  private final SmallFiles smallFiles;
  private final ReadAhead readAhead;
  private final FileReads reads;
  private final @Nullable BackingFiles backing;

  private final Permissions permissions;
  private final Locks locks;
  private final RenameTurns turns;

  // These are null for a mount that is not writable.
  private @Nullable SharedInodes shared;
  private @Nullable FileWrites writes;
  private @Nullable NameChanges names;

  /** Each handle reads one version until it is closed. */
  private final Map<Long, OpenObject> files = new ConcurrentHashMap<>();

  /**
   * @param backing null for a mount without a file cache
   * @param writing null for a mount that is not writable
   * @param nanoTime {@link System#nanoTime} outside of tests
   */
  public FileSystem(
      Namespace cluster,
      Folders folders,
      ReadAhead readAhead,
      Options settings,
      @Nullable BackingFiles backing,
      @Nullable Writing writing,
      LongSupplier nanoTime) {
    this.backing = backing;
    this.settings = settings;
    this.inodes =
        new InodeTable(settings.volume(), settings.prefix(), settings.stateFile("inodes"));
    StagedFiles staged = writing == null ? null : writing.files();
    this.lookups = new Lookups(cluster, folders, inodes, staged, settings);
    this.permissions = new Permissions(lookups, settings, nanoTime);
    this.locks = new Locks(settings.stateFile("locks"));
    this.turns = new RenameTurns(inodes);
    this.replies = new Replies(settings.owner());
    this.links = new Links(lookups);
    if (writing != null) {
      this.shared = new SharedInodes(inodes, writing.files(), backing);
      this.writes = new FileWrites(writing, shared, settings.device());
      this.names = new NameChanges(lookups, shared, writing, permissions, links);
    }
    this.directories = new Directories(lookups, settings, nanoTime);
    FileCache cache = backing == null ? null : backing.fileCache();
    this.smallFiles = new SmallFiles(lookups, cache, settings.memoryBytes());
    this.readAhead = readAhead;
    this.reads = new FileReads(cluster, new Windows(cluster, settings.memoryBytes()));
  }

  /** Whether the request can be answered without asking the cluster. */
  boolean isQuick(FuseRequest request) {
    return switch (request) {
      case FuseRequest.GetXattr asked ->
          !BackingFiles.ATTRIBUTE.equals(asked.name()) && !ROOM.equals(asked.name());
      case FuseRequest.Release _ -> !isAboutStagedFile(request);
      case FuseRequest.Init _,
          FuseRequest.Forget _,
          FuseRequest.ReleaseDirectory _,
          FuseRequest.StatFs _,
          FuseRequest.Locking _,
          FuseRequest.Interrupt _,
          FuseRequest.Unsupported _ ->
          true;
      default -> false;
    };
  }

  /**
   * Answers one request.
   *
   * @throws ErrnoException with the error that the kernel must get instead
   */
  void handle(PendingRequest pending) throws ErrnoException {
    try {
      route(pending);
    } catch (ErrnoException e) {
      if (names != null && e.errno() == Errno.EIO) {
        names.holdDeletionsBack(pending.request());
      }
      throw e;
    }
  }

  private void route(PendingRequest pending) throws ErrnoException {
    FuseRequest request = pending.request();
    if (writes != null && isAboutStagedFile(request)) {
      if (!pending.mayBlock && request instanceof FuseRequest.Flush asked) {
        locks.close(asked, lockPath(asked));
      } else if (!pending.mayBlock && request instanceof FuseRequest.Release asked) {
        locks.release(asked.handle());
      }
      // A change that needs a permission is answered only where it may block.
      if ((!pending.mayBlock && request instanceof FuseRequest.Change) || admit(pending)) {
        writes.handle(pending);
      }
    } else if (pending.mayBlock) {
      Runnable endTurn = turns.await(request);
      try {
        handleInTurn(pending);
      } finally {
        endTurn.run();
      }
    } else if (!request.isChange() && !turns.isMoving(request)) {
      handleInTurn(pending);
    }
  }

  private boolean admit(PendingRequest pending) throws ErrnoException {
    boolean isAdmitted =
        !permissions.concern(pending.request())
            || permissions.admit(pending, staged(pending.request()));
    if (!isAdmitted && pending.mayBlock && names != null) {
      names.reportRefusal(pending);
    }
    return isAdmitted;
  }

  /** Answers with a name of a directory. A top-level folder brings its own owner. */
  private void answer(
      Inode.Directory parent, @Nullable String name, Lookups.Found found, PendingRequest pending)
      throws ErrnoException {
    Children.Child child = found.child();
    if (child == null
        || !parent.prefix().isEmpty()
        || permissions.admitTo(pending, parent.child(child), 0)) {
      directories.answer(parent, name, found, pending);
    }
  }

  /** Ends a request's wait for a lock, because of a signal. Returns false for any other request. */
  boolean interruptLocking(long unique) {
    return locks.refuse(unique, Errno.EINTR);
  }

  private void handleInTurn(PendingRequest pending) throws ErrnoException {
    if (!admit(pending)) {
      return;
    }
    long id = pending.request().header().inode();
    switch (pending.request()) {
      case FuseRequest.Locking asked -> {
        Optional.ofNullable(staged(asked)).ifPresent(file -> file.isLockFile = true);
        locks.handle(asked, lockPath(asked), pending);
      }
      case FuseRequest.Change asked -> change(asked, pending);
      case FuseRequest.Lookup asked -> {
        Inode.Directory parent = directory(id);
        if (writes != null && writes.lookUp(parent, asked.name(), pending)) {
          return;
        }
        Lookups.Found found =
            pending.mayBlock
                ? lookups.find(parent, asked.name(), scope())
                : lookups.cached(parent, asked.name());
        if (found != null && (writes == null || !writes.lookUp(parent, found, pending))) {
          answer(parent, asked.name(), found, pending);
        }
      }
      case FuseRequest.Forget asked -> {
        for (FuseRequest.Forgotten one : asked.inodes()) {
          if (inodes.forget(one.inode(), one.lookups())) {
            countHandles(one.inode(), 0);
          }
        }
      }
      case FuseRequest.GetAttributes asked -> directories.answerAttributes(inode(asked), pending);

      case FuseRequest.Open asked -> open(asked, pending);
      case FuseRequest.Read asked -> read(asked, pending);
      case FuseRequest.Release asked -> {
        locks.release(asked.handle());
        release(id, asked.handle());
        // In doubt, a handle counts until the kernel forgets its inode.
        countHandles(id, asked.header().isResent() ? 0 : -1);
        pending.answer();
      }
      case FuseRequest.GetXattr _, FuseRequest.ReadLink _, FuseRequest.ReadDirectory _
          when !pending.mayBlock -> {}
      case FuseRequest.GetXattr asked -> pending.answer(xattr(asked, pending));
      case FuseRequest.ReadLink asked -> pending.answer(links.read(inode(asked), scope()));
      case FuseRequest.OpenDirectory asked -> pending.answer(Replies.opened(asked.header().id()));
      case FuseRequest.ReadDirectory asked -> directories.read(directory(id), asked, pending);
      case FuseRequest.ReleaseDirectory asked -> {
        directories.release(asked.handle());
        pending.answer();
      }
      case FuseRequest.Access asked -> access(asked, pending);
      case FuseRequest.StatFs _ -> pending.answer(Replies.fileSystem());

      case FuseRequest.Unsupported asked -> pending.refuse(asked.errno());
      case FuseRequest.Init _, FuseRequest.Interrupt _ -> pending.refuse(Errno.ENOSYS);
    }
  }

  /** The folder has allowed this. A file runs only if {@code --mode} says so too. */
  private void access(FuseRequest.Access asked, PendingRequest pending) throws ErrnoException {
    if ((asked.wanted() & FolderOwner.SEARCH) != 0
        && (settings.owner().fileMode() & 0111) == 0
        && (staged(asked) != null || inode(asked) instanceof Inode.File)) {
      pending.refuse(Errno.EACCES);
    } else {
      pending.answer();
    }
  }

  /**
   * Whether a request comes for each small file or write, so that a new thread would be a large
   * part of its cost.
   */
  boolean suitsChannel(FuseRequest request) {
    OpenObject file = request instanceof FuseRequest.Read read ? files.get(read.handle()) : null;
    return (file != null && smallFiles.isSmall(file.size()))
        || request instanceof FuseRequest.Open
        || request instanceof FuseRequest.Create
        || request instanceof FuseRequest.Unlink
        || isAboutStagedFile(request);
  }

  boolean isAboutStagedFile(FuseRequest request) {
    StagedFile file = staged(request);
    boolean hasOwnInode = StagedFile.isStaged(request.header().inode());
    return switch (request) {
      case FuseRequest.Forget _,
          FuseRequest.StatFs _,
          FuseRequest.Unsupported _,
          FuseRequest.Access _,
          FuseRequest.Locking _ ->
          false;
      case FuseRequest.Release asked ->
          hasOwnInode
              || (file != null && (file.hasHandle(asked.handle()) || asked.header().isResent()));
      default -> hasOwnInode || file != null;
    };
  }

  private @Nullable StagedFile staged(FuseRequest request) {
    return shared == null ? null : shared.files().get(request.header().inode());
  }

  private String lockPath(FuseRequest request) {
    StagedFile file = staged(request);
    return file == null
        ? inodes.pathOf(request.header().inode())
        : file.isDeleted() ? "" : file + "/";
  }

  private void countHandles(long inode, int more) {
    if (shared != null) {
      shared.count(inode, more);
    }
  }

  /** Answers a change of a directory, or of a file that is not staged. */
  private void change(FuseRequest.Change request, PendingRequest pending) throws ErrnoException {
    if (writes == null || names == null) {
      // After ENOSYS, the kernel answers these two by itself.
      boolean isHarmless =
          request instanceof FuseRequest.Flush || request instanceof FuseRequest.Sync;
      throw new ErrnoException(isHarmless ? Errno.ENOSYS : Errno.EROFS, "the mount is read-only");
    }
    long id = request.header().inode();
    switch (request) {
      case FuseRequest.Create asked -> {
        Inode.Directory parent = changing(id);
        String key = NameChanges.key(parent, asked.name());
        Links.requirePlain(key);
        VolumeInfo volume = lookups.volume(parent.volume());
        if (lookups.expectNewNames(volume, parent.prefix(), scope()) && id != InodeTable.ROOT) {
          names.giveTime(pending.user(), volume, parent.prefix());
        }
        writes.create(volume, key, asked, pending);
      }
      case FuseRequest.SetAttributes asked -> {
        if (asked.size() >= 0 && inode(asked) instanceof Inode.File file) {
          writes.stage(lookups.volume(file.volume()), file, pending);
          return;
        }
        if (inode(asked) instanceof Inode.Directory folder
            && names.changeOwner(folder, asked, pending)) {
          permissions.admitTo(pending, folder, 0);
        }
        directories.answerAttributes(inode(asked), pending);
      }
      case FuseRequest.MakeDirectory asked -> {
        names.makeDirectory(pending.user(), changing(id), asked);
        var made = new Children.Child(Objects.requireNonNull(asked.name()), null);
        answer(directory(id), asked.name(), new Lookups.Found(made, Duration.ZERO), pending);
      }
      case FuseRequest.MakeLink asked -> {
        Inode.Directory parent = changing(id);
        directories.answer(
            parent, asked.name(), names.makeLink(pending.user(), parent, asked), pending);
      }
      case FuseRequest.MakeHardLink asked -> {
        Inode.Directory parent = changing(id);
        names.copyPartial(pending.user(), parent, asked);
        answer(parent, asked.name(), lookups.find(parent, asked.name(), scope()), pending);
      }
      case FuseRequest.Unlink asked -> {
        names.unlink(pending.user(), changing(id), asked);
        follow(lockPath(asked) + asked.name() + "/", "");
      }
      case FuseRequest.RemoveDirectory asked ->
          names.removeDirectory(pending.user(), changing(id), asked);
      // The kernel sends this if the name has got a new inode between its two look-ups.
      case FuseRequest.Rename asked
          when asked.newDirectory() == id && Objects.equals(asked.name(), asked.newName()) -> {}
      case FuseRequest.Rename asked -> {
        names.rename(pending.user(), changing(id), changing(asked.newDirectory()), asked);
        String to = inodes.pathOf(asked.newDirectory()) + asked.newName() + "/";
        follow(to, "");
        follow(lockPath(asked) + asked.name() + "/", to);
      }
      case FuseRequest.SetXattr asked when Journal.ATTRIBUTE.equals(asked.name()) ->
          writes.command(asked.header().userId(), inodes.pathOf(directory(id).id()), asked.value());
      case FuseRequest.SetXattr _, FuseRequest.Write _, FuseRequest.Allocate _ ->
          throw new ErrnoException(Errno.EOPNOTSUPP, "an object cannot be changed in this way");
      case FuseRequest.Flush _, FuseRequest.Sync _ -> {} // An object has no unsaved bytes.
    }
    pending.answer();
  }

  private void follow(String from, String to) {
    locks.rename(from, to);
    Objects.requireNonNull(writes).commits.moveSuperseded(from, to, true);
  }

  /** The kernel lets nobody list a directory during a change, and then asks for its time again. */
  private Inode.Directory changing(long id) throws ErrnoException {
    Inode.Directory directory = directory(id);
    directories.moveTime(directory);
    return directory;
  }

  /**
   * Asks which version is current. When it is not the inode's, the kernel learns that the inode is
   * stale: it then looks the name up again by itself and opens what that finds.
   */
  private void open(FuseRequest.Open asked, PendingRequest pending) throws ErrnoException {
    if (!(inode(asked) instanceof Inode.File file)) {
      throw new ErrnoException(Errno.EISDIR, "a directory is no file");
    }
    if (asked.isForWriting()) {
      if (writes == null) {
        throw new ErrnoException(Errno.EROFS, "the mount is read-only");
      }
      writes.stage(lookups.volume(file.volume()), file, pending);
      return;
    }
    try {
      OpenObject current = current(file, scopeOfBytes(asked.isDirect()), pending.mayBlock);
      if (current != null) {
        open(file, current, pending);
      }
    } catch (ErrnoException e) {
      // A daemon that was killed before its answer may have saved this handle.
      release(file.id(), asked.header().id());
      throw e.errno() == Errno.ENOENT || e.errno() == Errno.ESTALE ? stale(file) : e;
    }
  }

  private void open(Inode.File file, OpenObject current, PendingRequest pending)
      throws ErrnoException {
    if (current.version() == null) {
      throw new ErrnoException(
          Errno.EOPNOTSUPP, "/" + file.volume() + "/" + file.key() + " has no strong identity");
    }
    if (!inodes.bind(file, current)) {
      throw new ErrnoException(Errno.ESTALE, file.key() + " has another version");
    }
    long handle = pending.request().header().id();
    int backingId = backing == null ? 0 : backing.open(file.id(), handle, current);
    files.put(handle, current);
    countHandles(file.id(), 1);
    if (!pending.answer(Replies.opened(handle, backingId))) {
      countHandles(file.id(), -1);
      release(file.id(), handle);
    }
  }

  private void release(long inode, long handle) {
    files.remove(handle);
    if (backing != null) {
      backing.release(inode, handle);
    }
  }

  private ByteBuffer xattr(FuseRequest.GetXattr asked, PendingRequest pending)
      throws ErrnoException {
    if (backing == null && writes == null) {
      throw new ErrnoException(Errno.ENOSYS, "the kernel need not ask again");
    }
    if (writes != null
        && (Journal.ATTRIBUTE.equals(asked.name()) || Journal.UNSAVED.equals(asked.name()))
        && inode(asked) instanceof Inode.Directory directory) {
      String folder = inodes.pathOf(directory.id());
      ByteBuffer entries =
          writes.journal(asked.header().userId(), folder, Journal.UNSAVED.equals(asked.name()));
      return xattr(asked, entries, entries.limit());
    }
    if (writes != null && ROOM.equals(asked.name()) && inode(asked) instanceof Inode.Directory in) {
      String key = NameChanges.key(in, ROOM);
      long room = writes.room(pending, lookups.volume(in.volume()), key);
      return xattr(asked, StandardCharsets.US_ASCII.encode("" + room), /* announcedBytes= */ 19);
    }
    if (backing == null
        || !BackingFiles.ATTRIBUTE.equals(asked.name())
        || !(inode(asked) instanceof Inode.File file)) {
      // After ENODATA, `ls -l` would ask for the labels of every other file too.
      throw new ErrnoException(Errno.EOPNOTSUPP, "no attribute " + asked.name());
    }
    OpenObject current = lookups.open(file, Namespace.Intent.STAT, scope());
    ByteBuffer value = StandardCharsets.US_ASCII.encode("" + backing.fileCache().percent(current));
    // The value may grow before the program asks for it.
    return xattr(asked, value, "100".length());
  }

  private static ByteBuffer xattr(FuseRequest.GetXattr asked, ByteBuffer value, int announcedBytes)
      throws ErrnoException {
    if (asked.size() == 0) {
      return Replies.length(announcedBytes);
    }
    if (asked.size() < value.limit()) {
      throw new ErrnoException(Errno.ERANGE, "the value has " + value.limit() + " bytes");
    }
    return value;
  }

  /** Returns null rather than block, unless it may. */
  private @Nullable OpenObject current(Inode.File file, ReadScope scope, boolean mayBlock)
      throws ErrnoException {
    VolumeInfo volume = lookups.volume(file.volume());
    if (smallFiles.isSmall(file.stamp().size())) {
      return mayBlock
          ? smallFiles.open(volume, file, scope)
          : smallFiles.openCached(volume, file, scope);
    }
    return mayBlock ? lookups.open(file, Namespace.Intent.BIND, scope) : null;
  }

  private ErrnoException stale(Inode.File file) {
    inodes.retire(file);
    return new ErrnoException(
        Errno.ESTALE, "/" + file.volume() + "/" + file.key() + " was replaced or deleted");
  }

  private void read(FuseRequest.Read asked, PendingRequest pending) throws ErrnoException {
    OpenObject file = files.get(asked.handle());
    if (file == null) {
      file = inherit(asked);
    }
    if (!pending.mayBlock) {
      smallFiles.answer(file, asked, pending);
      return;
    }
    long offset = asked.offset();
    int count = Math.clamp(file.size() - offset, 0, asked.size());
    if (count == 0) {
      pending.answer(ByteBuffer.allocate(0));
      return;
    }
    Version version = Objects.requireNonNull(file.version());
    ReadScope scope = scopeOfBytes(asked.isDirect());
    if (smallFiles.isReadWhole(file, asked)) {
      smallFiles.fetchAfter(file, scope);
      smallFiles.bringIn(file, scope);
      if (smallFiles.answer(file, asked, pending)) {
        return;
      }
    }
    FileCache cache = backing == null ? null : backing.fileCache();
    // A complete file needs nothing of the cluster, so its owners get no hints.
    if (cache != null
        && cache.isComplete(version)
        && cache.read(file, offset, count, 0, pending::answer, scope)) {
      return;
    }
    try (ReadAhead.Read read = readAhead.begin(version, offset, count, true, scope)) {
      read.waits(true);
      int near = read.advance((int) ((offset + count - 1) / version.blockBytes()));
      if (cache == null || !cache.read(file, offset, count, near, pending::answer, scope)) {
        long nearEnd = read.isSequential() ? (long) near * version.blockBytes() : 0;
        reads.read(file, offset, count, nearEnd, pending, scope);
      }
    }
  }

  /** A handle that an earlier daemon has opened reads on in its inode's version. */
  private OpenObject inherit(FuseRequest.Read asked) throws ErrnoException {
    OpenObject bound =
        inodes.get(asked.header().inode()) instanceof Inode.File file
            ? inodes.bound(file, lookups.volume(file.volume()))
            : null;
    if (bound == null) {
      throw new ErrnoException(Errno.EINVAL, "no file has handle " + asked.handle());
    }
    return files.computeIfAbsent(asked.handle(), _ -> bound);
  }

  private Inode inode(FuseRequest asked) throws ErrnoException {
    return inode(asked.header().inode());
  }

  private Inode inode(long id) throws ErrnoException {
    @Nullable Inode inode = inodes.get(id);
    if (inode == null) {
      throw new ErrnoException(Errno.ESTALE, "no inode has id " + id);
    }
    return inode;
  }

  private Inode.Directory directory(long id) throws ErrnoException {
    if (inode(id) instanceof Inode.Directory directory) {
      return directory;
    }
    throw new ErrnoException(Errno.ENOTDIR, "a file is no directory");
  }

  /** A file cache keeps its own copies, and {@code O_DIRECT} asks for no caching on this host. */
  private ReadScope scopeOfBytes(boolean isDirect) {
    return scope().usingLocalCopies(backing == null && !isDirect);
  }

  ReadScope scope() {
    return ReadScope.forReader(settings.deadline().toMillis());
  }

  /**
   * The parts that make a mount writable.
   *
   * @param mayBeDirect whether writes may pass the page cache by
   */
  public record Writing(
      Bucket bucket, StagedFiles files, Commits commits, Journal journal, boolean mayBeDirect) {}

  /**
   * How a mounted file system behaves.
   *
   * @param volume the volume's name; empty for a directory of all volumes
   * @param prefix the directory within the volume; empty, or ending with a slash
   * @param deadline the time for each request of the kernel
   * @param freshness shortens the time for which the kernel keeps names; may be null
   * @param memoryBytes the size of all buffers for reads; at least 16 MiB
   * @param device of the mount, as {@code major:minor}
   * @param stateDirectory for what the next daemon of this mount must know; null when none follows
   */
  public record Options(
      String volume,
      String prefix,
      Duration deadline,
      @Nullable Duration freshness,
      long memoryBytes,
      Ownership owner,
      String device,
      @Nullable Path stateDirectory) {
    @Nullable Path stateFile(String name) {
      return stateDirectory == null ? null : stateDirectory.resolve(name);
    }
  }
}
