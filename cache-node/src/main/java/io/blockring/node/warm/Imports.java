package io.blockring.node.warm;

import io.blockring.client.names.Digest;
import io.blockring.client.names.MountId;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadScope;
import io.blockring.node.admin.http.OperationException;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.config.MountSettings;
import io.blockring.node.metadata.ListingIndexes;
import io.blockring.node.volumes.MountTable;
import io.blockring.warmup.CronSchedule;
import io.blockring.warmup.listing.ListingImport;
import io.blockring.wire.v1.Import;
import io.blockring.wire.v1.IndexRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Imports of mounts: one at a time for each mount, on the node that took the order. The cluster
 * state has the last one of each mount, so every node can show and cancel it, and an import whose
 * node was killed is started again. Safe for many threads.
 */
public final class Imports implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Imports.class);
  private static final int MOST_RUNNING = 4;
  private static final Duration LOOKS_APART = Duration.ofSeconds(2);
  private static final Duration UNTIL_OTHERS_KNOW = Duration.ofMillis(200);
  private static final Duration CLOSE_PATIENCE = Duration.ofSeconds(2);

  private final ListingIndexes indexes;
  private final MountTable mounts;
  private final Cluster cluster;
  private final Function<String, @Nullable MountSettings> settingsOf;
  private final Map<MountId, Job> running = new ConcurrentHashMap<>();
  private final Map<Import.State, LongAdder> ended = new ConcurrentHashMap<>();
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("imports").daemon().factory());
  private volatile boolean isClosed;

  /**
   * @param settingsOf a mount, for its schedule; null when it has none
   */
  public Imports(
      ListingIndexes indexes,
      MountTable mounts,
      Cluster cluster,
      Function<String, @Nullable MountSettings> settingsOf) {
    this.indexes = indexes;
    this.mounts = mounts;
    this.cluster = cluster;
    this.settingsOf = settingsOf;
  }

  /** An import that runs here. */
  private final class Job {
    private final MountId mount;
    private final Import order;
    private final Path file;
    private final @Nullable Path indexHere;
    private final ListingImport listing;
    private final Thread thread;

    Job(MountTable.Bound bound, Import order) {
      this.mount = bound.mount().id();
      this.order = order;
      this.file = indexes.newFile(order.getId());
      this.indexHere = indexes.file(mount);
      this.listing = new ListingImport(bound.origin(), file, indexes.bytesFor(mount), indexHere);
      this.thread = Thread.ofVirtual().name(order.getId()).unstarted(this::run);
    }

    /** Whether the cluster state still says that this node runs it. */
    private boolean isIn(IndexRecord record) {
      Import last = record.getLastImport();
      return last.getId().equals(order.getId()) && last.getNode().equals(order.getNode());
    }

    private Import now(Import.State state, String reason) {
      Import.Builder now =
          order.toBuilder()
              .setState(state)
              .setReason(reason)
              .setElapsedMillis(
                  Math.max(0, System.currentTimeMillis() - order.getStartedEpochMillis()));
      listing.countInto(now);
      return now.build();
    }

    private void run() {
      Import end;
      try {
        end = list();
      } catch (IOException | InterruptedException | RuntimeException e) {
        if (isClosed) {
          return; // The import starts again with the node.
        }
        boolean isCancelled =
            indexes.record(mount).getLastImport().getState() == Import.State.CANCELLED;
        if (!isCancelled) {
          log.warn("import {} of {} failed: {}", order.getId(), order.getPath(), e.toString());
        }
        end =
            isCancelled
                ? now(Import.State.CANCELLED, "")
                : now(Import.State.FAILED, String.valueOf(e.getMessage()));
      }
      report(end);
      running.remove(mount);
      ended.computeIfAbsent(end.getState(), _ -> new LongAdder()).increment();
    }

    private Import list() throws IOException, InterruptedException {
      try {
        Files.deleteIfExists(file); // The import was begun before this node was killed.
        long asOf = System.currentTimeMillis();
        boolean isNew = listing.run();
        Import end = now(Import.State.DONE, "");
        publish(end, asOf, isNew);
        return end;
      } finally {
        Files.deleteIfExists(file); // What filled the disk must not keep it full.
      }
    }

    private void publish(Import end, long asOf, boolean isNew) throws IOException {
      IndexRecord record =
          indexes.record(mount).toBuilder()
              .setAsOfEpochMillis(asOf)
              .setIsComplete(end.getRefused() == 0)
              .setLastImport(end)
              .build();
      // This node may not have had the last index yet: then it compared with an older one.
      boolean isLast = indexHere != null && indexHere.endsWith(record.getSha256());
      IndexRecord now = isNew || !isLast ? indexes.keep(file, record) : record;
      indexes.edit(mount, before -> isIn(before) ? now : before);
      indexes.use(mount, indexes.record(mount));
    }

    /** Says how far the import is; stops it when it was cancelled, or another node runs it. */
    private void reportOrStop() {
      IndexRecord record = indexes.record(mount);
      if (!isIn(record) || record.getLastImport().getState() == Import.State.CANCELLED) {
        thread.interrupt();
      } else {
        report(now(Import.State.LISTING, ""));
      }
    }

    private void report(Import now) {
      indexes.edit(
          mount,
          record ->
              isIn(record) && (isRunning(record.getLastImport()) || !isRunning(now))
                  ? record.toBuilder().setLastImport(now).build()
                  : record);
    }
  }

  /** Begins to follow the cluster state: copies indexes, and starts imports that are due. */
  public void start() {
    thread.scheduleWithFixedDelay(
        () -> {
          try {
            indexes.copyMissing();
            look(System.currentTimeMillis());
          } catch (IOException | RuntimeException e) {
            log.warn("listing indexes could not be looked after: {}", e.toString());
          }
        },
        LOOKS_APART.toSeconds(),
        LOOKS_APART.toSeconds(),
        TimeUnit.SECONDS);
  }

  /** Starts what is due or was broken off, and reports how far the others are. */
  synchronized void look(long nowEpochMillis) {
    for (MountTable.Bound bound : mounts.all()) {
      MountId mount = bound.mount().id();
      Job job = running.get(mount);
      Import last = indexes.record(mount).getLastImport();
      if (job != null) {
        job.reportOrStop();
      } else if (isBrokenOff(mount, last)) {
        begin(bound, last.getId(), last.getStartedEpochMillis());
      } else if (isDue(bound.mount(), last, nowEpochMillis)) {
        begin(bound, newId(), nowEpochMillis);
      }
    }
  }

  private boolean isBrokenOff(MountId mount, Import last) {
    return isRunning(last)
        && (last.getNode().equals(cluster.view().selfId())
            || (!isAlive(last.getNode()) && isMine(mount)));
  }

  private static boolean isRunning(Import last) {
    return !last.getId().isEmpty() && last.getState() == Import.State.LISTING;
  }

  private boolean isAlive(String node) {
    return cluster.view().member(node).filter(Member::isAlive).isPresent();
  }

  /** One node looks after the imports that nobody has asked for. */
  private boolean isMine(MountId mount) {
    return cluster.view().isOwner(Digest.of("import", mount.toString()).high());
  }

  /** What was missed is made up for at once; what failed is tried again at the next time. */
  private boolean isDue(Namespace.Mount mount, Import last, long nowEpochMillis) {
    MountSettings settings = settingsOf.apply(mount.name());
    if (settings == null
        || settings.importSchedule().isEmpty()
        || isRunning(last)
        || !isMine(mount.id())) {
      return false;
    }
    Instant started = Instant.ofEpochMilli(last.getStartedEpochMillis());
    CronSchedule schedule = CronSchedule.parse(settings.importSchedule());
    return schedule.nextAfter(started).toEpochMilli() <= nowEpochMillis;
  }

  private static String newId() {
    return "i-" + ReadScope.newTraceId();
  }

  /** Returns null when too many run already. */
  private synchronized @Nullable Job begin(
      MountTable.Bound bound, String id, long startedEpochMillis) {
    if (running.size() >= MOST_RUNNING) {
      return null;
    }
    Import order =
        Import.newBuilder()
            .setId(id)
            .setNode(cluster.view().selfId())
            .setPath("/" + bound.mount().name() + "/")
            .setStartedEpochMillis(startedEpochMillis)
            .setExpected(indexes.record(bound.mount().id()).getLastImport().getListed())
            .build();
    Job job = new Job(bound, order);
    indexes.edit(job.mount, record -> record.toBuilder().setLastImport(order).build());
    running.put(job.mount, job);
    job.thread.start();
    return job;
  }

  /**
   * Starts to list a mount; returns at once.
   *
   * @return the import that runs already, where one does
   */
  public synchronized Import start(Namespace.Mount mount) throws OperationException {
    Import last = now(mount.id());
    if (isRunning(last) && (running.containsKey(mount.id()) || isAlive(last.getNode()))) {
      return last;
    }
    MountTable.Bound bound = Objects.requireNonNull(mounts.byId(mount.id()));
    Job job = begin(bound, newId(), System.currentTimeMillis());
    if (job == null) {
      throw new OperationException(
          OperationException.Kind.BUSY,
          running.size() + " imports run on this node, limit " + MOST_RUNNING);
    }
    return job.order;
  }

  private Import now(MountId mount) {
    Job job = running.get(mount);
    return job == null ? indexes.record(mount).getLastImport() : job.now(Import.State.LISTING, "");
  }

  /** The last import of each mount, newest first. */
  public List<Import> all() {
    List<Import> all = new ArrayList<>();
    for (MountTable.Bound bound : mounts.all()) {
      Import last = now(bound.mount().id());
      if (!last.getId().isEmpty()) {
        all.add(last);
      }
    }
    all.sort(Comparator.comparingLong(Import::getStartedEpochMillis).reversed());
    return all;
  }

  /**
   * Stops an import, wherever it runs; one that has ended stays as it is.
   *
   * @throws OperationException of kind NOT_FOUND when it is no mount's last import
   */
  public Import cancel(String id) throws OperationException {
    for (MountTable.Bound bound : mounts.all()) {
      MountId mount = bound.mount().id();
      if (indexes.record(mount).getLastImport().getId().equals(id)) {
        return cancel(mount, id);
      }
    }
    throw new OperationException(
        OperationException.Kind.NOT_FOUND, "no mount's last import is '" + id + "'");
  }

  private Import cancel(MountId mount, String id) throws OperationException {
    Import now;
    do {
      indexes.edit(
          mount,
          record -> {
            Import last = record.getLastImport();
            return last.getId().equals(id) && isRunning(last)
                ? record.toBuilder()
                    .setLastImport(last.toBuilder().setState(Import.State.CANCELLED))
                    .build()
                : record;
          });
      Job job = running.get(mount);
      if (job != null) {
        job.reportOrStop(); // So that the next order does not get this import.
      }
      try {
        // Of two changes at the same moment one is lost, and the import's node reports how far it
        // is.
        Thread.sleep(UNTIL_OTHERS_KNOW);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new OperationException(
            OperationException.Kind.UNAVAILABLE, "interrupted while import " + id + " was stopped");
      }
      now = indexes.record(mount).getLastImport();
    } while (isRunning(now) && now.getId().equals(id));
    return now;
  }

  /** Imports that ended so here since the process started. */
  public long ended(Import.State state) {
    LongAdder count = ended.get(state);
    return count == null ? 0 : count.sum();
  }

  /** Breaks off what runs; it is started again with the node. */
  @Override
  public void close() {
    isClosed = true;
    thread.shutdownNow();
    running.values().forEach(job -> job.thread.interrupt());
    try {
      for (Job job : running.values()) {
        job.thread.join(CLOSE_PATIENCE); // It writes to the state directory until it has ended.
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
