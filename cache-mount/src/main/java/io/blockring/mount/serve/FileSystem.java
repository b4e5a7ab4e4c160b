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
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A cluster's files as the kernel's requests see them. Every method may block until the request's
 * deadline, except for those that {@link #isQuick} names. Safe for many threads.
 */
public final class FileSystem {
  private final Options settings;
  private final Namespace cluster;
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
  private final @Nullable SharedInodes shared;
  private final @Nullable FileWrites writes;
  private final @Nullable NameChanges names;
  private final Links.@Nullable Writer linkWriter;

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
    this.cluster = cluster;
    this.backing = backing;
    this.settings = settings;
    this.inodes =
        new InodeTable(settings.volume(), settings.prefix(), settings.stateFile("inodes"));
    ListingsAhead ahead = new ListingsAhead(folders, settings.deadline());
    StagedFiles staged = writing == null ? null : writing.files();
    this.lookups = new Lookups(cluster, folders, inodes, staged, settings.freshness());
    this.permissions = new Permissions(cluster, folders, lookups, inodes, settings, nanoTime);
    this.locks = new Locks(settings.stateFile("locks"));
    this.turns = new RenameTurns(inodes);
    this.shared = staged == null ? null : new SharedInodes(inodes, staged, backing);
    this.writes =
        writing == null
            ? null
            : new FileWrites(writing, Objects.requireNonNull(shared), settings.owner());
    this.names =
        writing == null
            ? null
            : new NameChanges(
                cluster, folders, lookups, Objects.requireNonNull(shared), writing, permissions);
    this.directories =
        new Directories(cluster, folders, lookups, inodes, ahead, settings, nanoTime);
    this.links = new Links(cluster, lookups);
    this.linkWriter =
        writing == null || names == null ? null : links.new Writer(names, writing, this::scope);
    long largestSmall = backing == null ? SmallFiles.LARGEST_BYTES : FileCache.MIN_FILE_BYTES - 1;
    this.smallFiles =
        new SmallFiles(cluster, folders, ahead, inodes, largestSmall, settings.memoryBytes());
    this.readAhead = readAhead;
    this.reads = new FileReads(cluster, new Windows(cluster, settings.memoryBytes()));
  }

  /** Whether the request can be answered without asking the cluster. */
  boolean isQuick(FuseRequest request) {
    return switch (request) {
      case FuseRequest.GetXattr asked -> !BackingFiles.ATTRIBUTE.equals(asked.name());
      case FuseRequest.Release _ -> !isAboutStagedFile(request);
      case FuseRequest.Locking _ -> true;
      case FuseRequest.Change _,
          FuseRequest.Lookup _,
          FuseRequest.GetAttributes _,
          FuseRequest.Open _,
          FuseRequest.Read _,
          FuseRequest.ReadLink _,
          FuseRequest.Access _,
          FuseRequest.OpenDirectory _,
          FuseRequest.ReadDirectory _ ->
          false;
      case FuseRequest.Init _,
          FuseRequest.Forget _,
          FuseRequest.ReleaseDirectory _,
          FuseRequest.StatFs _,
          FuseRequest.Interrupt _,
          FuseRequest.Destroy _,
          FuseRequest.Unsupported _ ->
          true;
    };
  }

  /**
   * Answers one request.
   *
   * @throws ErrnoException with the error that the kernel must get instead
   */
  void handle(PendingRequest pending) throws ErrnoException, IOException {
    if (writes != null && isAboutStagedFile(pending.request())) {
      if (admit(pending, true)) {
        writes.handle(pending, true);
      }
      return;
    }
    Runnable endTurn = turns.await(pending.request());
    try {
      if (admit(pending, true)) {
        handleInTurn(pending);
      }
    } finally {
      endTurn.run();
    }
  }

  private boolean admit(PendingRequest pending, boolean mayBlock)
      throws ErrnoException, IOException {
    boolean isAdmitted =
        !permissions.concern(pending.request())
            || permissions.admit(pending, staged(pending.request()), mayBlock ? scope() : null);
    if (!isAdmitted && mayBlock && names != null) {
      names.reportRefusal(pending);
    }
    return isAdmitted;
  }

  /** Answers with a name of a directory. A top-level folder brings its own owner. */
  private void answer(
      Inode.Directory parent,
      @Nullable String name,
      Lookups.Found found,
      PendingRequest pending,
      @Nullable ReadScope scope)
      throws ErrnoException, IOException {
    Children.Child child = found.child();
    if (child == null
        || !parent.prefix().isEmpty()
        || permissions.admitTo(pending, parent.child(child), 0, scope)) {
      directories.answer(parent, name, found, pending, scope);
    }
  }

  /** Ends a request's wait for a lock, because of a signal. Returns false for any other request. */
  boolean interruptLocking(long unique) {
    return locks.refuse(unique, Errno.EINTR);
  }

  private void handleInTurn(PendingRequest pending) throws ErrnoException, IOException {
    switch (pending.request()) {
      case FuseRequest.Locking asked -> locks.handle(asked, lockPath(asked), pending);
      case FuseRequest.Change asked -> change(asked, pending);
      case FuseRequest.Lookup asked -> {
        Inode.Directory parent = directory(asked);
        if (writes != null && writes.lookUp(parent, asked.name(), pending)) {
          return;
        }
        ReadScope scope = scope();
        Lookups.Found found = lookups.find(parent, asked.name(), scope);
        if (writes == null || !writes.lookUp(parent, found, pending)) {
          answer(parent, asked.name(), found, pending, scope);
        }
      }
      case FuseRequest.Forget forgotten -> forgotten.inodes().forEach(this::forget);
      case FuseRequest.GetAttributes asked ->
          directories.answerAttributes(inode(asked), pending, scope());
      case FuseRequest.GetXattr asked -> pending.answer(xattr(asked));
      case FuseRequest.Open asked -> open(asked, pending);
      case FuseRequest.Read asked -> read(asked, pending);
      case FuseRequest.Release asked -> {
        locks.release(asked.handle());
        release(asked.header().inode(), asked.handle());
        // In doubt, a handle counts until the kernel forgets its inode.
        countHandles(asked.header().inode(), asked.header().isResent() ? 0 : -1);
        pending.answer();
      }
      case FuseRequest.ReadLink asked -> pending.answer(links.read(inode(asked), scope()));
      case FuseRequest.OpenDirectory asked ->
          pending.answer(Replies.openedDirectory(asked.header().id()));
      case FuseRequest.ReadDirectory asked ->
          directories.read(directory(asked), asked, pending, scope());
      case FuseRequest.ReleaseDirectory asked -> {
        directories.release(asked.handle());
        pending.answer();
      }
      case FuseRequest.Access asked -> access(asked, pending);
      case FuseRequest.StatFs _ -> pending.answer(Replies.fileSystem());
      case FuseRequest.Destroy _ -> pending.answer();
      case FuseRequest.Unsupported asked -> pending.refuse(asked.errno());
      case FuseRequest.Init _, FuseRequest.Interrupt _ -> pending.refuse(Errno.ENOSYS);
    }
  }

  /** The folder has allowed this. A file runs only if {@code --mode} says so too. */
  private void access(FuseRequest.Access asked, PendingRequest pending)
      throws ErrnoException, IOException {
    if ((asked.wanted() & FolderOwner.SEARCH) != 0
        && (settings.owner().fileMode() & 0111) == 0
        && (staged(asked) != null || inode(asked) instanceof Inode.File)) {
      pending.refuse(Errno.EACCES);
    } else {
      pending.answer();
    }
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

  private void forget(FuseRequest.Forgotten forgotten) {
    if (inodes.forget(forgotten.inode(), forgotten.lookups())) {
      countHandles(forgotten.inode(), 0);
    }
  }

  private void countHandles(long inode, int more) {
    if (shared != null) {
      shared.count(inode, more);
    }
  }

  /** Answers a change of a directory, or of a file that is not staged. */
  private void change(FuseRequest.Change request, PendingRequest pending)
      throws ErrnoException, IOException {
    if (writes == null || names == null || linkWriter == null) {
      // After ENOSYS, the kernel answers these two by itself.
      boolean isHarmless =
          request instanceof FuseRequest.Flush || request instanceof FuseRequest.Sync;
      throw new ErrnoException(isHarmless ? Errno.ENOSYS : Errno.EROFS, "the mount is read-only");
    }
    switch (request) {
      case FuseRequest.Create asked -> {
        Inode.Directory parent = changing(asked.header().inode());
        String key = NameChanges.key(parent, asked.name());
        Links.requirePlain(key);
        lookups.expectNewNames(lookups.volume(parent.volume()), parent.prefix(), scope());
        writes.create(lookups.volume(parent.volume()), key, asked, pending);
      }
      case FuseRequest.SetAttributes asked -> {
        if (asked.size() >= 0 && inode(asked) instanceof Inode.File file) {
          writes.stage(lookups.volume(file.volume()), file, pending);
          return;
        }
        if (inode(asked) instanceof Inode.Directory folder
            && names.changeOwner(folder, asked, pending)) {
          permissions.admitTo(pending, folder, 0, scope());
        }
        directories.answerAttributes(inode(asked), pending, scope());
      }
      case FuseRequest.MakeDirectory asked -> {
        names.makeDirectory(pending.user(), changing(asked.header().inode()), asked);
        var made = new Children.Child(Objects.requireNonNull(asked.name()), null);
        answer(
            directory(asked),
            asked.name(),
            new Lookups.Found(made, Duration.ZERO),
            pending,
            scope());
      }
      case FuseRequest.MakeLink asked -> {
        Inode.Directory parent = changing(asked.header().inode());
        directories.answer(
            parent, asked.name(), linkWriter.make(pending.user(), parent, asked), pending, null);
      }
      case FuseRequest.Unlink asked -> {
        linkWriter.unlink(pending.user(), changing(asked.header().inode()), asked);
        locks.rename(lockPath(asked) + asked.name() + "/", "");
      }
      case FuseRequest.RemoveDirectory asked ->
          names.removeDirectory(pending.user(), changing(asked.header().inode()), asked, scope());
      case FuseRequest.Rename asked -> {
        linkWriter.rename(
            pending.user(),
            changing(asked.header().inode()),
            changing(asked.newDirectory()),
            asked);
        String to = inodes.pathOf(asked.newDirectory()) + asked.newName() + "/";
        locks.rename(to, "");
        locks.rename(lockPath(asked) + asked.name() + "/", to);
      }
      case FuseRequest.SetXattr asked when Journal.ATTRIBUTE.equals(asked.name()) ->
          writes.command(asked.header().userId(), directory(asked), asked.value());
      case FuseRequest.SetXattr _, FuseRequest.Write _, FuseRequest.Allocate _ ->
          throw new ErrnoException(Errno.EOPNOTSUPP, "an object cannot be changed in this way");
      case FuseRequest.Flush _, FuseRequest.Sync _ -> {} // An object has no unsaved bytes.
    }
    pending.answer();
  }

  /** The kernel lets nobody list a directory during a change, and then asks for its time again. */
  private Inode.Directory changing(long id) throws ErrnoException {
    Inode.Directory directory = directory(inode(id));
    directories.moveTime(directory);
    return directory;
  }

  /** Answers a request that is not always quick, if the answer is in memory. Does not block. */
  void handleCached(PendingRequest pending) throws ErrnoException, IOException {
    FuseRequest request = pending.request();
    // A change that needs a permission is never answered here.
    if (!(request instanceof FuseRequest.Change) && !admit(pending, false)) {
      return;
    }
    if (writes != null && isAboutStagedFile(request)) {
      if (request instanceof FuseRequest.Flush asked) {
        locks.close(asked, lockPath(asked));
      } else if (request instanceof FuseRequest.Release asked) {
        locks.release(asked.handle());
      }
      writes.handle(pending, false);
    } else if (turns.isMoving(request)) {
      return;
    } else if (request instanceof FuseRequest.Lookup asked) {
      Inode.Directory parent = directory(asked);
      if (writes != null && writes.lookUp(parent, asked.name(), pending)) {
        return;
      }
      Lookups.Found found = lookups.cached(parent, asked.name());
      if (found != null && (writes == null || !writes.lookUp(parent, found, pending))) {
        answer(parent, asked.name(), found, pending, null);
      }
    } else if (request instanceof FuseRequest.OpenDirectory
        || request instanceof FuseRequest.Access) {
      handleInTurn(pending);
    } else if (request instanceof FuseRequest.GetAttributes asked) {
      directories.answerAttributes(inode(asked), pending, null);
    } else if (request instanceof FuseRequest.Open asked
        && !asked.isForWriting()
        && inode(asked) instanceof Inode.File file
        && smallFiles.isSmall(file.stamp().size())) {
      OpenObject current = smallFiles.openCached(lookups.volume(file.volume()), file, scope());
      if (current != null) {
        open(file, current, pending);
      }
    } else if (request instanceof FuseRequest.Read asked) {
      OpenObject file = files.get(asked.handle());
      if (file != null) {
        smallFiles.answer(file, asked, pending);
      }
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
    if (asked.isForWriting()) {
      if (writes == null) {
        throw new ErrnoException(Errno.EROFS, "the mount is read-only");
      }
      writes.stage(lookups.volume(file.volume()), file, pending);
      return;
    }
    try {
      open(file, current(lookups.volume(file.volume()), file, scope()), pending);
    } catch (ErrnoException e) {
      // A daemon that was killed before its answer may have saved this handle.
      release(file.id(), asked.header().id());
      throw e;
    }
  }

  private void open(Inode.File file, OpenObject current, PendingRequest pending)
      throws ErrnoException, IOException {
    if (current.version() == null) {
      throw new ErrnoException(
          Errno.EOPNOTSUPP, "/" + file.volume() + "/" + file.key() + " has no strong identity");
    }
    if (!inodes.bind(file, current)) {
      throw stale(file);
    }
    long handle = pending.request().header().id();
    int backingId;
    try {
      backingId = backing == null ? 0 : backing.open(file.id(), handle, current);
    } catch (ErrnoException e) {
      throw e.errno() == Errno.ESTALE ? stale(file) : e;
    }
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

  private ByteBuffer xattr(FuseRequest.GetXattr asked) throws ErrnoException {
    if (backing == null && writes == null) {
      throw new ErrnoException(Errno.ENOSYS, "the kernel need not ask again");
    }
    if (writes != null
        && (Journal.ATTRIBUTE.equals(asked.name()) || Journal.UNSAVED.equals(asked.name()))
        && inode(asked) instanceof Inode.Directory directory) {
      ByteBuffer entries =
          writes.journal(asked.header().userId(), directory, Journal.UNSAVED.equals(asked.name()));
      return xattr(asked, entries, entries.limit());
    }
    if (backing == null
        || !BackingFiles.ATTRIBUTE.equals(asked.name())
        || !(inode(asked) instanceof Inode.File file)) {
      // After ENODATA, `ls -l` would ask for the labels of every other file too.
      throw new ErrnoException(Errno.EOPNOTSUPP, "no attribute " + asked.name());
    }
    VolumeInfo volume = lookups.volume(file.volume());
    ReadScope scope = scope();
    OpenObject current =
        ErrnoException.retrying(
            scope, () -> cluster.open(volume, file.key(), Namespace.Intent.STAT, scope));
    ByteBuffer value = StandardCharsets.US_ASCII.encode("" + backing.fileCache().percent(current));
    // The value may grow before the program asks for it.
    return xattr(asked, value, "100".length());
  }

  private static ByteBuffer xattr(FuseRequest.GetXattr asked, ByteBuffer value, int announcedBytes)
      throws ErrnoException {
    if (asked.size() == 0) {
      return Replies.valueLength(announcedBytes);
    }
    if (asked.size() < value.limit()) {
      throw new ErrnoException(Errno.ERANGE, "the value has " + value.limit() + " bytes");
    }
    return value;
  }

  private OpenObject current(VolumeInfo volume, Inode.File file, ReadScope scope)
      throws ErrnoException {
    try {
      if (smallFiles.isSmall(file.stamp().size())) {
        return smallFiles.open(volume, file, scope);
      }
      OpenObject current;
      do {
        current =
            ErrnoException.retrying(
                scope, () -> cluster.open(volume, file.key(), Namespace.Intent.BIND, scope));
      } while (current.pauseForIdentity(scope));
      return current;
    } catch (ErrnoException e) {
      throw e.errno() == Errno.ENOENT || e.errno() == Errno.ESTALE ? stale(file) : e;
    }
  }

  private ErrnoException stale(Inode.File file) {
    inodes.retire(file);
    return new ErrnoException(
        Errno.ESTALE, "/" + file.volume() + "/" + file.key() + " was replaced or deleted");
  }

  private void read(FuseRequest.Read asked, PendingRequest pending)
      throws ErrnoException, IOException {
    OpenObject file = files.get(asked.handle());
    if (file == null) {
      file = inherit(asked);
    }
    long offset = asked.offset();
    int count = Math.clamp(file.size() - offset, 0, asked.size());
    if (count == 0) {
      pending.answer(ByteBuffer.allocate(0));
      return;
    }
    Version version = Objects.requireNonNull(file.version());
    ReadScope scope = scope();
    if (smallFiles.isReadWhole(file, asked)) {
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

  private Inode.Directory directory(FuseRequest asked) throws ErrnoException {
    return directory(inode(asked));
  }

  private static Inode.Directory directory(Inode inode) throws ErrnoException {
    if (inode instanceof Inode.Directory directory) {
      return directory;
    }
    throw new ErrnoException(Errno.ENOTDIR, "a file is no directory");
  }

  private ReadScope scope() {
    return ReadScope.forReader(settings.deadline().toMillis());
  }

  /** The parts that make a mount writable. */
  public record Writing(Bucket bucket, StagedFiles files, Commits commits, Journal journal) {}

  /**
   * How a mounted file system behaves.
   *
   * @param volume the volume's name; empty for a directory of all volumes
   * @param prefix the directory within the volume; empty, or ending with a slash
   * @param deadline the time for each request of the kernel
   * @param freshness shortens the time for which the kernel keeps names; may be null
   * @param memoryBytes the size of all buffers for reads; at least 16 MiB
   * @param stateDirectory for what the next daemon of this mount must know; null when none follows
   */
  public record Options(
      String volume,
      String prefix,
      Duration deadline,
      @Nullable Duration freshness,
      long memoryBytes,
      Ownership owner,
      @Nullable Path stateDirectory) {
    @Nullable Path stateFile(String name) {
      return stateDirectory == null ? null : stateDirectory.resolve(name);
    }
  }
}
