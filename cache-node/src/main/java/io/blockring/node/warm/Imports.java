package io.blockring.node.warm;

import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.names.Digest;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.node.metadata.Listings;
import io.blockring.node.metadata.OwnedPages;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.warmup.BoundedCalls;
import io.blockring.warmup.ParallelListing;
import io.blockring.wire.v1.Import;
import io.blockring.wire.v1.ImportRecord;
import io.blockring.wire.v1.PageChanges;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs imports, which list a whole volume into the metadata cache. One runs at a time for each
 * volume, on the node that took the order. The cluster state has the last one of each volume, so
 * every node can show and cancel it, and an import whose node was killed is started again. Safe for
 * many threads.
 */
public final class Imports implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Imports.class);
  private static final String KIND = "listing-index";
  private static final int MAX_RUNNING = 4;
  private static final Duration TICK = Duration.ofSeconds(2);
  private static final Duration GOSSIP_TIME = Duration.ofMillis(200);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  private final Listings listings;
  private final ClusterState clusterState;
  private final VolumeTable volumes;
  private final Cluster cluster;
  private final Map<VolumeId, Job> running = new ConcurrentHashMap<>();
  private final PeriodicTask ticks = PeriodicTask.onPlatformThread("imports", TICK, this::look);
  private volatile boolean isClosed;

  public Imports(
      Listings listings, VolumeTable volumes, Cluster cluster, ClusterState clusterState) {
    this.listings = listings;
    this.clusterState = clusterState;
    this.volumes = volumes;
    this.cluster = cluster;
  }

  /** Returns a volume's record in the cluster state; the default if nothing was imported. */
  public ImportRecord record(VolumeId volume) {
    return parsed(clusterState.get(new RecordKey(KIND, volume.toString())));
  }

  private static ImportRecord parsed(@Nullable StateRecord record) {
    return StateRecord.read(record, ImportRecord.parser(), ImportRecord.getDefaultInstance());
  }

  /**
   * Changes a volume's record in the cluster state.
   *
   * @param edit returns its argument if nothing is to change
   */
  void edit(VolumeId volume, UnaryOperator<ImportRecord> edit) {
    clusterState.edit(
        new RecordKey(KIND, volume.toString()),
        before -> {
          ImportRecord old = parsed(before);
          ImportRecord now = edit.apply(old);
          return now.equals(old) ? null : new ClusterState.Content(false, now.toByteString());
        });
  }

  /** An import that runs here. */
  private final class Job {
    private final VolumeInfo info;
    private final VolumeId volume;
    private final Import order;
    private final ParallelListing listing = new ParallelListing(this::page, "");
    private final AtomicReference<PageChanges> changes =
        new AtomicReference<>(PageChanges.getDefaultInstance());
    private final BoundedCalls calls = new BoundedCalls();
    private final Thread thread;

    Job(Volume open, Import order) {
      this.info = open.info();
      this.volume = open.id();
      this.order = order;
      this.thread = Thread.ofVirtual().name(order.getId()).unstarted(this::run);
    }

    private ListPage page(ListPage.Query query) throws ReadException, InterruptedException {
      try {
        Listings.Loaded loaded = calls.ask(1, scope -> listings.load(info, query, scope));
        changes.accumulateAndGet(loaded.changes(), OwnedPages::sum);
        return loaded.page();
      } catch (ReadException e) {
        String why =
            "the bucket refused the page after '" + query.startAfter() + "': " + e.getMessage();
        throw new ReadException(e.kind(), why, e.retryAfter(), e);
      }
    }

    /** Whether the cluster state still says that this node runs it. */
    private boolean isIn(ImportRecord record) {
      Import last = record.getLastImport();
      return last.getId().equals(order.getId()) && last.getNode().equals(order.getNode());
    }

    private Import now(Import.State state, String reason) {
      PageChanges changed = changes.get();
      return order.toBuilder()
          .setState(state)
          .setReason(reason)
          .setElapsedMillis(Math.max(0, System.currentTimeMillis() - order.getStartedEpochMillis()))
          .setListed(listing.names())
          .setBytes(listing.bytes())
          .setAdded(changed.getAdded())
          .setChanged(changed.getChanged())
          .setDeleted(changed.getDeleted())
          .build();
    }

    private void run() {
      Import end;
      try {
        listing.run();
        end = now(Import.State.DONE, "");
      } catch (ReadException | InterruptedException | RuntimeException e) {
        if (isClosed) {
          return; // The import starts again with the node.
        }
        end = now(Import.State.CANCELLED, "");
        if (record(volume).getLastImport().getState() != Import.State.CANCELLED) {
          log.warn("import {} of {} failed: {}", order.getId(), order.getPath(), e.toString());
          end = now(Import.State.FAILED, String.valueOf(e.getMessage()));
        }
      }
      report(end);
      running.remove(volume);
    }

    /** Records the progress, or stops the import if it was cancelled or another node runs it. */
    private void reportOrStop() {
      ImportRecord record = record(volume);
      if (!isIn(record) || record.getLastImport().getState() == Import.State.CANCELLED) {
        thread.interrupt();
      } else {
        report(now(Import.State.LISTING, ""));
      }
    }

    private void report(Import now) {
      edit(
          volume,
          record -> {
            boolean isImported = record.getIsImported() || now.getState() == Import.State.DONE;
            return isIn(record) && (isRunning(record.getLastImport()) || !isRunning(now))
                ? record.toBuilder().setLastImport(now).setIsImported(isImported).build()
                : record;
          });
    }
  }

  /** Begins to follow the cluster state: it starts the imports that were broken off. */
  public void start() {
    ticks.start();
  }

  /** Starts the imports that were broken off, and records the progress of running ones. */
  synchronized void look() {
    for (Volume open : volumes.all()) {
      VolumeId volume = open.id();
      Job job = running.get(volume);
      Import last = record(volume).getLastImport();
      if (job != null) {
        job.reportOrStop();
      } else if (isBrokenOff(volume, last)) {
        begin(open, last.getId(), last.getStartedEpochMillis());
      }
    }
  }

  private boolean isBrokenOff(VolumeId volume, Import last) {
    return isRunning(last)
        && (last.getNode().equals(cluster.view().selfId())
            || (!isAlive(last.getNode()) && isMine(volume)));
  }

  private static boolean isRunning(Import last) {
    return !last.getId().isEmpty() && last.getState() == Import.State.LISTING;
  }

  private boolean isAlive(String node) {
    return cluster.view().member(node).filter(Member::isAlive).isPresent();
  }

  /** Whether this node resumes the volume's import when its node is dead. */
  private boolean isMine(VolumeId volume) {
    return cluster.view().isOwner(Digest.of("import", volume.toString()).high());
  }

  /** Returns null when too many run already. */
  private synchronized @Nullable Job begin(Volume open, String id, long startedEpochMillis) {
    if (running.size() >= MAX_RUNNING) {
      return null;
    }
    Import order =
        Import.newBuilder()
            .setId(id)
            .setNode(cluster.view().selfId())
            .setPath("/" + open.name() + "/")
            .setStartedEpochMillis(startedEpochMillis)
            .setExpected(record(open.id()).getLastImport().getListed())
            .build();
    Job job = new Job(open, order);
    edit(job.volume, record -> record.toBuilder().setLastImport(order).build());
    running.put(job.volume, job);
    job.thread.start();
    return job;
  }

  /**
   * Starts to list a volume; returns at once.
   *
   * @return the new import, or the one that is running already
   */
  public synchronized Import start(VolumeInfo volume) throws OperationException {
    Import last = now(volume.id());
    if (isRunning(last) && (running.containsKey(volume.id()) || isAlive(last.getNode()))) {
      return last;
    }
    Volume open = Objects.requireNonNull(volumes.byId(volume.id()));
    Job job = begin(open, "i-" + ReadScope.newTraceId(), System.currentTimeMillis());
    if (job == null) {
      throw new OperationException(
          OperationException.Kind.BUSY,
          running.size() + " imports run on this node, limit " + MAX_RUNNING);
    }
    return job.order;
  }

  private Import now(VolumeId volume) {
    Job job = running.get(volume);
    return job == null ? record(volume).getLastImport() : job.now(Import.State.LISTING, "");
  }

  /** Returns the last import of each volume, the newest first. */
  public List<Import> all() {
    return volumes.all().stream()
        .map(volume -> now(volume.id()))
        .filter(last -> !last.getId().isEmpty())
        .sorted(Comparator.comparingLong(Import::getStartedEpochMillis).reversed())
        .toList();
  }

  /** Returns an import. It throws NOT_FOUND when that is no volume's last import. */
  public Import get(String id) throws OperationException {
    VolumeId volume = volumeOf(id);
    Import now = now(volume); // An import that another node has replaced may still run here.
    return now.getId().equals(id) ? now : record(volume).getLastImport();
  }

  private VolumeId volumeOf(String id) throws OperationException {
    for (Volume open : volumes.all()) {
      if (record(open.id()).getLastImport().getId().equals(id)) {
        return open.id();
      }
    }
    throw OperationException.notFound("no volume's last import is '" + id + "'");
  }

  /** Stops the import of {@link #get}, wherever it runs; one that has ended stays as it is. */
  public Import cancel(String id) throws OperationException {
    VolumeId volume = volumeOf(id);
    Import now;
    do {
      edit(
          volume,
          record -> {
            Import last = record.getLastImport();
            return last.getId().equals(id) && isRunning(last)
                ? record.toBuilder()
                    .setLastImport(last.toBuilder().setState(Import.State.CANCELLED))
                    .build()
                : record;
          });
      Job job = running.get(volume);
      if (job != null) {
        job.reportOrStop(); // Otherwise the next start would return this import.
      }
      try {
        // A progress report of the same moment may overwrite the cancellation, so we look again.
        Thread.sleep(GOSSIP_TIME);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new OperationException(
            OperationException.Kind.UNAVAILABLE, "interrupted while import " + id + " was stopped");
      }
      now = record(volume).getLastImport();
    } while (isRunning(now) && now.getId().equals(id));
    return now;
  }

  /** Breaks off the running imports. They start again with the node. */
  @Override
  public void close() {
    isClosed = true;
    ticks.close();
    running.values().forEach(job -> job.thread.interrupt());
    try {
      for (Job job : running.values()) {
        job.thread.join(CLOSE_TIMEOUT); // It writes pages until it has ended.
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
