package io.blockring.node.metadata;

import io.blockring.client.credentials.SecretFile;
import io.blockring.client.names.Digest;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OriginException;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.node.config.StartException;
import io.blockring.node.volumes.BucketHealth.LastKnown;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.warmup.listing.ListingIndex;
import io.blockring.wire.v1.IndexRecord;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the listing indexes of this node's volumes, and answers listings. An index answers while it
 * is younger than the volume's freshness; otherwise the bucket does. In an outage a complete index
 * of any age answers. The cluster state names the index file of each volume by its SHA-256; a node
 * that lacks it copies it from another member. Safe for many threads.
 */
public final class ListingIndexes implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ListingIndexes.class);
  private static final String KIND = "listing-index";

  /** Versions of an immutable volume never change, but new names come. */
  private static final Duration MAX_FRESHNESS_OF_IMMUTABLE = Duration.ofMinutes(1);

  private static final Duration PART_DEADLINE = Duration.ofSeconds(10);

  /**
   * A file that the cluster state does not name is kept this long: it may still be being written.
   */
  private static final Duration NOT_NAMED_YET = Duration.ofMinutes(10);

  private final Path folder;
  private final long maxBytes;
  private final ClusterState clusterState;
  private final VolumeTable volumes;
  private final Cluster cluster;
  private final MemberClient client;
  private final Map<VolumeId, Open> open = new ConcurrentHashMap<>();

  // When a key of each volume last changed, by this node's clock. Changes before the start of the
  // process are unknown, so an index from before the start is never fresh.
  private final Map<VolumeId, Long> changedEpochMillis = new ConcurrentHashMap<>();
  private final long startedEpochMillis = System.currentTimeMillis();
  private volatile int missing;

  /**
   * Files that imports have just written and hashed; each is opened once without a second check.
   */
  private final Set<String> justHashed = ConcurrentHashMap.newKeySet();

  /** An index whose file is open on this node. */
  private record Open(IndexRecord record, ListingIndex index) {}

  /**
   * @param folder holds the files; it is created if it does not exist
   * @param maxBytes the limit for all files together
   * @throws StartException when the folder cannot be used
   */
  public ListingIndexes(
      Path folder,
      long maxBytes,
      ClusterState clusterState,
      VolumeTable volumes,
      Cluster cluster,
      MemberClient control)
      throws StartException {
    try {
      this.folder = SecretFile.createDirectories(folder);
    } catch (IOException e) {
      throw new StartException("node.stateDir: " + folder + " cannot be used: " + e, e);
    }
    this.maxBytes = maxBytes;
    this.clusterState = clusterState;
    this.volumes = volumes;
    this.cluster = cluster;
    this.client = control;
  }

  /**
   * Returns one page of names that is as new as the volume's freshness demands. See {@link
   * io.blockring.origin.Origin#list}.
   */
  public ListPage list(
      Volume volume,
      String prefix,
      String delimiter,
      String startAfter,
      int maxKeys,
      long deadlineNanos)
      throws OriginException {
    if (isFresh(volume)) {
      ListPage known = known(volume.id(), prefix, delimiter, startAfter, maxKeys);
      if (known != null) {
        return known;
      }
    }
    return listAnew(volume, prefix, delimiter, startAfter, maxKeys, deadlineNanos);
  }

  /** Returns one page of names from the bucket. The index answers only during an outage. */
  public ListPage listAnew(
      Volume volume,
      String prefix,
      String delimiter,
      String startAfter,
      int maxKeys,
      long deadlineNanos)
      throws OriginException {
    FutureTask<ListPage> request =
        new FutureTask<>(() -> volume.list(prefix, delimiter, startAfter, maxKeys, deadlineNanos));
    Supplier<Future<ListPage>> start =
        () -> {
          Thread.ofVirtual().name("list").start(request);
          return request;
        };
    Supplier<@Nullable LastKnown<ListPage>> lastKnown =
        () -> {
          VolumeId id = volume.id();
          Open index = open.get(id);
          boolean isComplete = index != null && index.record().getIsComplete();
          ListPage page = isComplete ? known(id, prefix, delimiter, startAfter, maxKeys) : null;
          return page == null ? null : new LastKnown<>(page, 0);
        };
    try {
      return volume.health().ask(start, lastKnown, deadlineNanos);
    } finally {
      request.cancel(true);
    }
  }

  /**
   * Opens the indexes on this disk: a node that starts in an outage needs them for its first
   * reader.
   */
  public void openStored() {
    for (VolumeInfo volume : volumes.volumes()) {
      IndexRecord record = record(volume.id());
      try {
        if (Files.isRegularFile(folder.resolve(record.getSha256()))) {
          use(volume.id(), record);
        }
      } catch (IOException e) {
        log.info("the index of /{} will be copied again: {}", volume.name(), e.getMessage());
      }
    }
  }

  private boolean isFresh(Volume volume) {
    VolumeId id = volume.id();
    Open index = open.get(id);
    if (index == null || !index.record().getIsComplete()) {
      return false;
    }
    Duration freshness =
        volume.info().freshness().equals(Resolver.IMMUTABLE)
            ? MAX_FRESHNESS_OF_IMMUTABLE
            : volume.info().freshness();
    long asOf = index.record().getAsOfEpochMillis();
    return asOf >= changedEpochMillis.getOrDefault(id, startedEpochMillis)
        && System.currentTimeMillis() - asOf < freshness.toMillis();
  }

  /**
   * Returns one page of the last import, however old that is.
   *
   * @return null when this node has no index of the volume
   */
  public @Nullable ListPage known(
      VolumeId volume, String prefix, String delimiter, String startAfter, int maxKeys) {
    Open index = open.get(volume);
    if (index == null) {
      return null;
    }
    try {
      ListPage page = index.index().list(prefix, delimiter, startAfter, maxKeys);
      return new ListPage(
          page.entries(), page.nextStartAfter(), index.record().getAsOfEpochMillis());
    } catch (IOException e) {
      // Another index took its place meanwhile, or the file is damaged: then it is copied again.
      log.info("the index of volume {} is closed: {}", volume, e.getMessage());
      if (open.remove(volume, index)) {
        index.index().close();
      }
      return null;
    }
  }

  /** A key changed: until the next import the bucket answers for its volume. */
  public void changed(VolumeId volume) {
    changedEpochMillis.merge(volume, System.currentTimeMillis(), Math::max);
  }

  /** Returns a volume's record in the cluster state; the default if nothing was imported. */
  public IndexRecord record(VolumeId volume) {
    return parsed(clusterState.get(new RecordKey(KIND, volume.toString())));
  }

  private static IndexRecord parsed(@Nullable StateRecord record) {
    return StateRecord.read(record, IndexRecord.parser(), IndexRecord.getDefaultInstance());
  }

  /**
   * Changes a volume's record in the cluster state.
   *
   * @param edit returns its argument if nothing is to change
   */
  public void edit(VolumeId volume, UnaryOperator<IndexRecord> edit) {
    clusterState.edit(
        new RecordKey(KIND, volume.toString()),
        before -> {
          IndexRecord old = parsed(before);
          IndexRecord now = edit.apply(old);
          return now.equals(old) ? null : new ClusterState.Content(false, now.toByteString());
        });
  }

  /** Returns the file of a volume's index; null when it is not here. */
  public @Nullable Path file(VolumeId volume) {
    Open index = open.get(volume);
    return index == null ? null : folder.resolve(index.record().getSha256());
  }

  /** Returns the file that an import may write. It is deleted later unless it is kept. */
  public Path newFile(String importId) {
    return folder.resolve(importId + ".new");
  }

  /** Returns how many bytes a new index of a volume may have. */
  public long bytesFor(VolumeId volume) {
    long others =
        volumes.all().stream()
            .map(Volume::id)
            .filter(other -> !other.equals(volume))
            .mapToLong(other -> record(other).getFileBytes())
            .sum();
    return Math.max(0, maxBytes - others);
  }

  /**
   * Keeps a file that an import wrote.
   *
   * @return the record with the new file in it, to be written by the caller
   */
  public IndexRecord keep(Path written, IndexRecord record) throws IOException {
    String sha256 = sha256(written);
    long fileBytes = Files.size(written);
    Files.move(written, folder.resolve(sha256), StandardCopyOption.ATOMIC_MOVE);
    justHashed.add(sha256);
    return record.toBuilder().setSha256(sha256).setFileBytes(fileBytes).build();
  }

  /**
   * Reads a part of an index file for another member.
   *
   * @return shorter than asked for at the end of the file; null when the file is not here
   */
  public byte @Nullable [] part(String sha256, long offset, int length) {
    boolean isHere =
        open.values().stream().anyMatch(index -> index.record().getSha256().equals(sha256));
    if (!isHere) {
      return null;
    }
    try (RandomAccessFile file = new RandomAccessFile(folder.resolve(sha256).toFile(), "r")) {
      byte[] part = new byte[(int) Math.clamp(file.length() - offset, 0, length)];
      file.seek(offset);
      file.readFully(part);
      return part;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the size of the index files on this node. */
  public long bytes() {
    return open.values().stream().mapToLong(index -> index.record().getFileBytes()).sum();
  }

  /** Returns the number of volumes whose index this node lacks. */
  public int missing() {
    return missing;
  }

  /** Copies the index files that this node lacks, and deletes those that are no longer named. */
  public void copyMissing() throws IOException {
    Set<String> named = new HashSet<>();
    int lacking = 0;
    for (Volume volume : volumes.all()) {
      IndexRecord record = record(volume.id());
      if (!record.getSha256().isEmpty()) {
        named.add(record.getSha256());
        try {
          use(volume.id(), record);
        } catch (IOException e) {
          lacking++;
          if (missing == 0) { // The retries, every few seconds, are not logged.
            log.info("the index of /{} is not here yet: {}", volume.name(), e.toString());
          }
        }
      }
    }
    missing = lacking;
    open.forEach(
        (volume, index) -> {
          named.add(index.record().getSha256());
          if (volumes.byId(volume) == null && open.remove(volume, index)) {
            index.index().close();
          }
        });
    try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
      for (Path file : files) {
        Instant modified = Files.getLastModifiedTime(file).toInstant();
        if (!named.contains(file.getFileName().toString())
            && modified.plus(NOT_NAMED_YET).isBefore(Instant.now())) {
          Files.delete(file);
        }
      }
    } catch (NoSuchFileException e) {
      // An import ended meanwhile and took its file away: the others are looked at next time.
    }
  }

  /** Answers from this index from now on. Its file is copied first if this node lacks it. */
  public void use(VolumeId volume, IndexRecord record) throws IOException {
    if (record.getAsOfEpochMillis() > System.currentTimeMillis()) {
      // The importer's clock is ahead, so the age of this index is unknown: it is never fresh.
      changedEpochMillis.merge(volume, record.getAsOfEpochMillis() + 1, Math::max);
    }
    Open now = open.get(volume);
    String sha256 = record.getSha256();
    Path file = folder.resolve(sha256);
    boolean isOpen = now != null && now.record().getSha256().equals(sha256);
    boolean isHashed = justHashed.remove(sha256);
    if (!isOpen && !(Files.exists(file) && (isHashed || sha256(file).equals(sha256)))) {
      copy(volume, record, file);
    }
    synchronized (this) {
      Open before = open.get(volume);
      if (before != null && before.record().getSha256().equals(sha256)) {
        open.put(volume, new Open(record, before.index()));
        return;
      }
      open.put(volume, new Open(record, ListingIndex.open(file)));
      if (before != null) {
        before.index().close();
      }
    }
  }

  private void copy(VolumeId volume, IndexRecord record, Path file) throws IOException {
    long room = Math.min(bytesFor(volume), Files.getFileStore(folder).getUsableSpace());
    if (record.getFileBytes() > room) {
      throw new IOException(
          "the index has %d bytes, the disk and limits.listingIndex leave %d for it"
              .formatted(record.getFileBytes(), room));
    }
    Path part = folder.resolve(record.getSha256() + ".part");
    List<Member> members = new ArrayList<>(cluster.view().members());
    Collections.shuffle(members); // Otherwise all nodes would ask the same member.
    for (Member member : members) {
      if (!member.isAlive() || member.isSelf()) {
        continue;
      }
      try (OutputStream target = Files.newOutputStream(SecretFile.recreate(part))) {
        client.copyIndex(member.address().control(), record.getSha256(), target, PART_DEADLINE);
      } catch (IOException e) {
        log.debug("{} did not send index {}: {}", member.id(), record.getSha256(), e.getMessage());
        continue;
      }
      if (sha256(part).equals(record.getSha256())) {
        Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
        return;
      }
      log.warn("{} sent another file than index {}", member.id(), record.getSha256());
    }
    Files.deleteIfExists(part);
    throw new IOException("no member that was asked sent index " + record.getSha256());
  }

  private static String sha256(Path file) throws IOException {
    MessageDigest sha256 = Digest.algorithm("SHA-256");
    try (InputStream in = new DigestInputStream(Files.newInputStream(file), sha256)) {
      in.transferTo(OutputStream.nullOutputStream());
    }
    return HexFormat.of().formatHex(sha256.digest());
  }

  @Override
  public void close() {
    open.values().forEach(index -> index.index().close());
  }
}
