package io.blockring.node.write;

import static io.blockring.client.names.ObjectName.LINK_SUFFIX;

import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.names.FolderOwner;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.Folders;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.User;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides for all ports who may change what in a top-level folder: see ADR 0072. An {@link
 * IOException} says that the folder's owner is unknown, so the writer may try again. Safe for many
 * threads.
 */
public final class FolderRights {
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(10);
  private static final int TURNS = 256;
  private static final int WRITE_INSIDE = FolderOwner.WRITE | FolderOwner.SEARCH;

  /** MinIO keeps the marker of a folder under the folder's name with this ending. */
  private static final String MINIO_MARKER = "__XLDIR__";

  /** Some stores take each of these for one slash. */
  private static final Pattern SLASH = Pattern.compile("\\.*+[/\\\\]++|" + MINIO_MARKER);

  /** What a request does to its key. Below a top-level folder, all need the same right. */
  public enum Act {
    /** It leaves an existing object as it is. */
    CREATE,
    REPLACE,
    REMOVE,
    /** It may bring metadata that the node does not see, as copies and old versions do. */
    COPY
  }

  /** The writer lacks the right. */
  public static final class DeniedException extends Exception {
    private static final long serialVersionUID = 1L;

    private DeniedException(String message) {
      super(message);
    }
  }

  /**
   * @param user null unless the node believes it
   */
  private record Asker(ApiKey key, @Nullable User user) {
    boolean isRoot() {
      return user == null ? key.mayChange() : user.getUid() == 0 || user.getIsConfined();
    }

    boolean owns(@Nullable FolderOwner folder) {
      return user != null && folder != null && user.getUid() == folder.uid();
    }

    boolean mayWriteIn(FolderOwner folder) {
      return user == null
          ? (folder.mode() & WRITE_INSIDE) == WRITE_INSIDE
          : folder.allows(user.getUid(), user.getGroupsList(), WRITE_INSIDE);
    }

    DeniedException mayNot(String what, Volume volume, String top, @Nullable FolderOwner owner) {
      String who =
          user == null ? "key " + key.name() : "uid " + Integer.toUnsignedString(user.getUid());
      String rights = "no owner";
      if (owner != null) {
        String uid = Integer.toUnsignedString(owner.uid());
        String gid = Integer.toUnsignedString(owner.gid());
        rights = "the owner %s, the group %s and the mode %03o".formatted(uid, gid, owner.mode());
      }
      return new DeniedException(
          "%s may not %s /%s/%s, which has %s".formatted(who, what, volume.name(), top, rights));
    }
  }

  private final VolumeTable volumes;
  private final MetadataClient names;
  private final MetadataClient markers;
  private final List<ReentrantReadWriteLock> turns =
      Stream.generate(() -> new ReentrantReadWriteLock(true)).limit(TURNS).toList();

  public FolderRights(VolumeTable volumes, MetadataClient names, MetadataClient markers) {
    this.volumes = volumes;
    this.names = names;
    this.markers = markers;
  }

  /** Whether a key is the marker of a top-level folder. */
  static boolean isTopMarker(String key) {
    return key.length() > 1 && key.indexOf('/') == key.length() - 1;
  }

  /** Whether a key is the marker of a top-level folder that has an owner. */
  public boolean holdsOwner(Volume volume, String key) throws IOException {
    return isTopMarker(key) && OpenObject.ownerIn(marker(volume, key)) != null;
  }

  /**
   * Whether a key is a top-level marker that the bucket does not show as everybody's. A writer that
   * names no user may only create such a marker, because a user's mkdir may overtake its request.
   */
  public boolean mayOnlyCreate(ApiKey writer, Volume volume, String key) throws IOException {
    try {
      return !writer.mayChange()
          && isTopMarker(key)
          && OpenObject.ownerIn(markers.openAnew(volume.info(), key, lookUp())) != null;
    } catch (ReadException e) {
      if (e.kind() != ReadException.Kind.NOT_FOUND) {
        throw unknown(volume, key, e);
      }
      return true;
    }
  }

  private static ReadScope lookUp() {
    return ReadScope.of(TrafficClass.READ, LOOKUP_TIMEOUT);
  }

  /** Judges a mount's change, and returns it without what must not count. */
  Change admit(ApiKey key, Volume volume, Change change) throws DeniedException, IOException {
    Asker asker = new Asker(key, key.mayStateUser() && change.hasUser() ? change.getUser() : null);
    if (asker.isRoot() || change.getKind() == Change.Kind.CHECK_STORE) {
      return change;
    }
    Act act = act(change);
    boolean isFree =
        asker.user == null && act != Act.CREATE && mayOnlyCreate(key, volume, change.getKey());
    try {
      require(asker, volume, change.getKey(), act);
    } catch (IOException e) {
      // A program may begin a file in an outage, because the save is judged again.
      if (change.getKind() != Change.Kind.CHECK) {
        throw e;
      }
    }
    if (isFree && change.getFolderOwner().isEmpty()) {
      Change.Kind kind = act == Act.REMOVE ? Change.Kind.CHECK : change.getKind();
      return change.toBuilder().setKind(kind).clearExpectedEtag().build();
    }
    return change.getFolderOwner().isEmpty() || setsOwner(asker, volume, change, act)
        ? change
        : change.toBuilder().clearFolderOwner().build();
  }

  /**
   * Orders the changes of a top-level marker, which all mounts send to one node. All markers have
   * one ETag, so no condition keeps a chmod that was admitted before a chown from undoing it.
   *
   * @return the lock to release after the change; null if it needs none
   */
  @Nullable Lock awaitTurn(Change change) throws IOException, InterruptedException {
    if (!isTopMarker(change.getKey())) {
      return null;
    }
    var both = turns.get(Math.floorMod(change.getKey().hashCode(), TURNS));
    // The ranks of a job all make its folder at once, and that has a condition.
    Lock turn = act(change) == Act.CREATE ? both.readLock() : both.writeLock();
    if (!turn.tryLock(LOOKUP_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
      throw new IOException(
          "%s has waited %d s for other changes of folders"
              .formatted(change.getKey(), LOOKUP_TIMEOUT.toSeconds()));
    }
    return turn;
  }

  private static Act act(Change change) {
    return switch (change.getKind()) {
      case CHECK, CHECK_STORE -> Act.CREATE;
      // A marker with bytes could be held back until its folder has an owner.
      case PUT ->
          change.getLength() > 0
              ? Act.COPY
              : change.getExpectedEtag().isEmpty() ? Act.CREATE : Act.REPLACE;
      case DELETE, ABORT_UPLOAD -> Act.REMOVE;
      case BEGIN_UPLOAD, PUT_PART, COMPLETE_UPLOAD, UNRECOGNIZED -> Act.COPY;
    };
  }

  private boolean setsOwner(Asker asker, Volume volume, Change change, Act act)
      throws DeniedException, IOException {
    String top = change.getKey();
    OpenObject marker = marker(volume, top);
    if (act == Act.CREATE && (asker.user == null || marker != null)) {
      return false; // The folder will be everybody's, or the writer will get a conflict.
    }
    FolderOwner owner = OpenObject.ownerIn(marker);
    if (!asker.owns(FolderOwner.parse(change.getFolderOwner()))
        || (act == Act.CREATE ? exists(volume, top) : !asker.owns(owner))) {
      throw asker.mayNot("choose the owner of", volume, top, owner);
    }
    return true;
  }

  /** Judges a request that names no user. */
  public void require(ApiKey writer, Volume volume, String key, Act act)
      throws DeniedException, IOException {
    if (!writer.mayChange()) {
      require(new Asker(writer, null), volume, key, act);
    }
  }

  /** Judges a key under each name that it has: stores join spellings, and volumes may overlap. */
  private void require(Asker asker, Volume written, String key, Act act)
      throws DeniedException, IOException {
    String plain = plain(key);
    for (String spelling : plain.equals(key) ? List.of(key) : List.of(plain, key)) {
      String inBucket = written.inBucket(spelling);
      for (Volume volume : volumes.all()) {
        String prefix = volume.inBucket("");
        if (volume.settings().writable()
            && inBucket.startsWith(prefix)
            && written.sharesBucket(volume)) {
          String name = inBucket.substring(prefix.length());
          String top = FolderOwner.topOf(name);
          if (top.isEmpty()) {
            requireNothingHidden(asker, volume, name, act);
          } else if (isTopMarker(name) && !(act == Act.CREATE && plain.equals(key))) {
            requireOwnMarker(asker, volume, top, plain.equals(key) ? act : Act.COPY);
          } else if (!top.equals("/") && !isGranted(asker.key, written, inBucket, prefix + top)) {
            FolderOwner owner = OpenObject.ownerIn(marker(volume, top));
            if (owner != null
                && !asker.mayWriteIn(owner)
                && !(name.equals(top) && asker.owns(owner))) {
              throw asker.mayNot("write in", volume, top, owner);
            }
          }
        }
      }
    }
  }

  private static String plain(String key) {
    boolean isOdd =
        key.startsWith("/")
            || key.contains("//")
            || key.contains("./")
            || key.contains("\\")
            || key.contains(MINIO_MARKER);
    return isOdd ? SLASH.matcher(key).replaceAll("/").replaceAll("(^|/)/+", "$1") : key;
  }

  /**
   * Whether the operator has given a writer a path to this key at or below its top-level folder.
   */
  private static boolean isGranted(ApiKey writer, Volume written, String key, String top) {
    if (writer.mayStateUser()) {
      return false;
    }
    String root = "/" + written.name() + "/";
    return writer.paths().stream()
        .filter(path -> path.startsWith(root))
        .map(path -> written.inBucket(path.substring(root.length())))
        .anyMatch(path -> path.startsWith(top) && key.startsWith(path));
  }

  private void requireOwnMarker(Asker asker, Volume volume, String top, Act act)
      throws DeniedException, IOException {
    FolderOwner owner = OpenObject.ownerIn(marker(volume, top));
    if (act == Act.COPY || (owner != null && !asker.owns(owner))) {
      throw asker.mayNot(act == Act.REMOVE ? "remove" : "replace", volume, top, owner);
    }
  }

  /** A file or a link with a folder's name hides that folder in some stores and tools. */
  private void requireNothingHidden(Asker asker, Volume volume, String file, Act act)
      throws DeniedException, IOException {
    int end = file.length() - (file.endsWith(LINK_SUFFIX) ? LINK_SUFFIX.length() : 0);
    String top = file.substring(0, end) + "/";
    // S3 deletes a missing key with success, and its record would read as the folder's deletion.
    if ((act != Act.REMOVE || asker.user == null) && end > 0 && exists(volume, top)) {
      requireOwnMarker(asker, volume, top, act == Act.REMOVE ? act : Act.REPLACE);
    }
  }

  private boolean exists(Volume volume, String top) throws IOException {
    // Background work takes no lease, which the write would have to revoke at once.
    ReadScope scope = ReadScope.of(TrafficClass.WARM_UP, LOOKUP_TIMEOUT);
    try {
      Folders.Found known = names.findKnown(volume.info(), top, scope);
      if (known != null && known.valid().isPositive()) {
        return known.entry() != null;
      }
      // A listing also answers for the next files, and the first one covers most volumes.
      scope = lookUp();
      ListPage page = names.listFolder(volume.info(), "", "", scope).page();
      if (!page.nextStartAfter().isEmpty() && Folder.isBefore(page.nextStartAfter(), top)) {
        page = names.listFolder(volume.info(), "", Folder.justBefore(top), scope).page();
      }
      return page.entries().stream().anyMatch(entry -> entry.name().equals(top));
    } catch (ReadException e) {
      throw unknown(volume, top, e);
    }
  }

  private @Nullable OpenObject marker(Volume volume, String top) throws IOException {
    try {
      return markers.openSettled(volume.info(), top, lookUp());
    } catch (ReadException e) {
      throw unknown(volume, top, e);
    }
  }

  private static IOException unknown(Volume volume, String top, ReadException cause) {
    return new IOException(
        "the owner of /%s/%s is unknown: %s".formatted(volume.name(), top, cause.getMessage()),
        cause);
  }
}
