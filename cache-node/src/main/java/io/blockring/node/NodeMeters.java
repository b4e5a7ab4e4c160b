package io.blockring.node;

import io.blockring.client.flow.Permits;
import io.blockring.client.peer.PeerCounters;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.admin.doctor.CertificateChecks;
import io.blockring.node.admin.metrics.Metrics;
import io.blockring.node.admin.stats.LocalStats;
import io.blockring.node.admin.stats.MountReports;
import io.blockring.node.admin.stats.UnsavedFiles;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.metadata.MetadataCounters;
import io.blockring.node.read.Outcomes;
import io.blockring.node.read.ReadCounters;
import io.blockring.node.read.fill.FillCounters;
import io.blockring.node.read.fill.TierCounts;
import io.blockring.node.serve.control.ControlServer;
import io.blockring.node.serve.http.PortCounters;
import io.blockring.node.serve.s3.S3Code;
import io.blockring.node.volumes.BucketHealth;
import io.blockring.node.volumes.Mirrors;
import io.blockring.node.volumes.Volume;
import io.blockring.node.warm.Warmups;
import io.blockring.origin.OriginBudget;
import io.blockring.origin.OriginCounters;
import io.blockring.store.SsdBlockStore;
import io.blockring.store.StoreCounters;
import io.blockring.store.StoreStatistics;
import io.blockring.warmup.WarmSets;
import io.blockring.wire.v1.UnsavedRecord;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.WarmupAmount;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Every meter of a node, with its meaning and its source. A test makes the reference page from
 * them. A new name breaks dashboards.
 */
final class NodeMeters {
  private NodeMeters() {}

  static Consumer<Duration> readTimes(Metrics page, TierName tier) {
    return page.with("tier", tier)
        .histogram(
            "read_seconds", "How long whole reads took, first byte asked to last byte delivered.");
  }

  static Consumer<Duration> writeTimes(Metrics page, String via) {
    return page.with("via", via)
        .histogram("write_seconds", "How long write requests took, with the wait for their turn.");
  }

  /** Shows all parts below the ports, except the volumes. */
  static void show(
      NodeParts node, MountReports mounts, UnsavedFiles unsaved, DoubleSupplier drift) {
    reads(node.metrics, node, mounts);
    fills(node.metrics, node);
    store(node.metrics, node.store);
    peers(node.metrics, node.peers.counters());
    names(node.metrics, node.metadata, node.metadataCounters);
    writes(node.metrics, node);
    mounts(node.metrics, mounts, unsaved);
    cluster(node.metrics, node, drift);
    warmups(node.metrics, node.warmups);
  }

  private static void reads(Metrics page, NodeParts node, MountReports mounts) {
    ReadCounters reads = node.readCounters;
    TierCounts fetched = node.fillCounters.fetched;
    for (TierName tier : TierName.values()) {
      for (TrafficClass traffic : TrafficClass.values()) {
        Metrics one = page.with("tier", tier).with("class", traffic);
        one.counter(
            "reads",
            "Reads that ended well, by the deepest tier they needed.",
            () -> reads.reads.sum(tier, traffic));
        one.counter(
            "read_bytes",
            "Bytes of the reads that ended well.",
            () -> reads.bytes.sum(tier, traffic));
        one.counter(
            "fill_bytes",
            "Bytes brought in, by where they came from.",
            () -> fetched.sum(tier, traffic));
      }
    }
    var failures = each(ReadException.Kind.values(), reads::failures);
    failures.put("mount", mounts::errors);
    page.counters(
        "read_failures",
        "Reads that ended with an error to their reader. The kind mount counts the errors that mounts reported.",
        "kind",
        failures);
    page.counter(
        "delivered_bytes",
        "Bytes delivered to readers (classes read and read-ahead).",
        () -> reads.bytes.forReaders(TierName.values()));
    page.counter(
        "reader_origin_bytes",
        "Bytes fetched from buckets because readers wanted them; warm-up, handoff and repair never count. Hit rate = 1 - blockring_reader_origin_bytes_total / blockring_delivered_bytes_total, over the whole cluster.",
        () -> reads.originBytesForReaders(fetched));
    page.gauge("memory_bytes", "Bytes kept in the memory tier.", node.memory::bytes);
    ByteBudget buffers = node.buffers;
    page.gauge("in_flight_budget_bytes", "The budget for replies and fills.", buffers::totalBytes);
    page.gauge("in_flight_bytes", "The used part of that budget.", buffers::bytesInFlight);
    page.counter(
        "in_flight_shed",
        "Requests for a part of that budget that were refused.",
        buffers::refusals);
  }

  private static void fills(Metrics page, NodeParts node) {
    FillCounters fills = node.fillCounters;
    page.counters(
        "fills",
        "Blocks brought in by this node, as owner or as a local copy: completed, failed, changed (the bucket has another version), shed (too much in flight).",
        "outcome",
        Map.of(
            "completed", fills.completed::sum,
            "failed", fills.failed::sum,
            "changed", fills.changed::sum,
            "shed", fills.shed::sum));
    page.gauge(
        "fills_running",
        "Fills that run now or wait for a buffer; sustained growth means that the bucket is slower than readers.",
        node.fills::inFlight);
    page.counter(
        "fill_followers",
        "Readers that joined a running fill instead of starting one.",
        fills.followed::sum);
    page.counters(
        "fill_detours",
        "Blocks brought from the bucket although the cache may have had them: disk (this node's SSD has it, and did not answer in time) or owner (another member is first in its line).",
        "past",
        Map.of("disk", fills.besideDisk::sum, "owner", fills.besideOwner::sum));
    page.counter(
        "fill_unstored", "Complete fills that the store did not keep.", fills.unstored::sum);
    page.gauge(
        "local_copies_pending",
        "Blocks that were read completely here and wait to be stored as local copies.",
        node.localCopies::pending);
    page.counter(
        "local_copies_skipped",
        "Local copies given up: 4,096 were waiting, or no buffer, room or owner was found in 10 s.",
        node.localCopies::skipped);
  }

  private static void store(Metrics page, SsdBlockStore store) {
    StoreCounters counts = store.counters();
    page.gauge("store_blocks", "Blocks on this node's disks.", () -> store.statistics().blocks());
    page.gauge("store_bytes", "Bytes of the stored blocks.", () -> store.statistics().bytes());
    page.gauge(
        "store_pinned_bytes",
        "Bytes that pinned blocks take on the disks.",
        () -> store.statistics().pinnedBytes());
    page.gauge(
        "store_capacity_bytes",
        "Room for blocks: the budget less the index and what the file systems cannot give.",
        () -> store.statistics().capacityBytes());
    page.gauge(
        "store_used_bytes",
        "Bytes that blocks take on the disks.",
        () -> store.statistics().usedBytes());
    page.gauge(
        "store_leases",
        "Blocks held in place by readers now.",
        () -> store.statistics().activeLeases());
    page.counter(
        "store_evicted_blocks", "Blocks forgotten to make room.", counts.evictedBlocks::sum);
    page.counter("store_evicted_bytes", "Bytes of evicted blocks.", counts.evictedBytes::sum);
    page.counter(
        "store_corrupt_blocks",
        "Blocks that failed their checksums and were dropped. Not 0: look at the disk.",
        counts.corruptBlocks::sum);
    page.counter(
        "store_refused_blocks",
        "Blocks that were not kept: no room could be taken, or the disk failed.",
        counts.refusedBlocks::sum);
    page.counter("store_written_bytes", "Bytes written to disks.", counts.writtenBytes::sum);
    for (int index : IntStream.range(0, store.statistics().disks().size()).toArray()) {
      Supplier<StoreStatistics.Disk> disk = () -> store.statistics().disks().get(index);
      Metrics one = page.with("disk", disk.get().path());
      one.gauge(
          "disk_healthy",
          "1 while the disk works, 0 while it is left alone.",
          () -> disk.get().isHealthy() ? 1 : 0);
      one.gauge("disk_bytes", "Bytes of blocks on the disk.", () -> disk.get().bytes());
      one.gauge(
          "disk_budget_bytes",
          "Bytes that blocks may take on the disk.",
          () -> disk.get().budgetBytes());
      one.gauge("disk_free_bytes", "Free bytes of its file system.", () -> disk.get().freeBytes());
      one.gauge(
          "disk_queue", "Reads and writes that wait for a thread.", () -> disk.get().queuedTasks());
      one.counter(
          "disk_shed",
          "Reads and writes not done: their queue was full, or they left the queue when nobody waited any more.",
          () -> disk.get().shedTasks());
    }
  }

  private static void peers(Metrics page, PeerCounters peers) {
    page.counters(
        "peer_requests",
        "Block requests to peers by how they ended: complete, absent, changed, busy, origin-trouble, failed.",
        "outcome",
        Map.of(
            "complete", peers.complete::sum,
            "absent", peers.absent::sum,
            "changed", peers.changed::sum,
            "busy", peers.busy::sum,
            "origin-trouble", peers.originTrouble::sum,
            "failed", peers.failed::sum));
    page.counter("peer_bytes", "Verified bytes read from peers.", peers.bytes::sum);
    page.counters(
        "peer_connections",
        "Connections opened to peers: ok, failed.",
        "outcome",
        Map.of("ok", peers.connections::sum, "failed", peers.failedConnections::sum));
    page.counter(
        "peer_checksum_mismatches",
        "Cells or frames from peers that did not match their checksum.",
        peers.checksumMismatches::sum);
    page.counter(
        "peer_cross_zone_bytes",
        "Block bytes read from members in other zones.",
        peers.crossZoneBytes::sum);
    page.counter("peer_silences", "Peers given up for showing no keep-alive.", peers.silences::sum);
    page.counters(
        "peer_left",
        "Reads that left a peer for another: late with the first byte of a block that the other has, slow with bytes it has, queued while the other has a local copy.",
        "because",
        Map.of(
            "late", peers.leftLate::sum,
            "slow", peers.leftSlow::sum,
            "queued", peers.leftQueued::sum));
    page.counter(
        "peer_probes",
        "Requests to peers that are asked last, to learn whether they are well again.",
        peers.probes::sum);
    page.counter(
        "peer_shed",
        "Reads that found all connections to their peer in use, or the peer left alone for a while.",
        () -> peers.shed.sum() + peers.paused.sum());
  }

  private static void names(Metrics page, MetadataCache cache, MetadataCounters names) {
    page.counter(
        "metadata_origin_waits",
        "Questions about names for which a reader waited for the origin. A cold key's first GET is left out.",
        names.originWaits::sum);
    page.counter(
        "metadata_origin_wait_seconds",
        "How long readers waited for the origin to answer about names.",
        () -> names.originWaitNanos.sum() / 1e9);
    page.counter(
        "metadata_checks",
        "Requests that checked names in use before a reader had to wait for them.",
        names.checks::sum);
    page.counter(
        "metadata_evicted_pages",
        "Pages of names that were evicted, because limits.metadata was reached.",
        names.evictedPages::sum);
    page.gauge(
        "metadata_folders_over_budget",
        "Folders whose names expired in the last minute because checksPerSecond did not suffice; 10 at most.",
        () -> names.overBudget().size());
    page.gauge(
        "metadata_bytes",
        "Bytes of this node's pages of the metadata cache, which limits.metadata bounds.",
        cache.store::bytes);
    page.gauge(
        "metadata_pages_unsent",
        "Changed pages that this node has yet to send to their other owners.",
        cache.store::unsentRanges);
    page.gauge(
        "write_marked_keys",
        "Names that this node owns, and that are being written or whose write has an unknown outcome.",
        cache.marked::count);
    page.gauge(
        "write_quorum",
        "0 when a volume is writable and this node has had no majority of votes for 20 s; else 1.",
        () -> cache.quorum.trouble() == null ? 1 : 0);
    page.counter(
        "write_fences",
        "Times that a write of this node fenced an owner that did not answer.",
        names.fences::sum);
    page.counter(
        "write_leases_waited_out",
        "Times that a write waited here for the end of a silent holder's lease.",
        names.leasesWaitedOut::sum);
  }

  private static void writes(Metrics page, NodeParts node) {
    writeRequests(page.with("via", "mount"), node.writes.progress().ofMounts);
    writeRequests(page.with("via", "s3"), node.writes.progress().ofS3);
    page.gauge(
        "write_pending_blocks",
        "Blocks of unfinished writes that wait here for their commit.",
        node.pendingBlocks::count);
    page.counter(
        "write_uncached",
        "Written objects whose owners have not got all their blocks.",
        node.writes.cache()::failures);
    page.counter(
        "audit_lost_lines",
        "Lines that the record of changes has lost to a full queue or a failing disk.",
        node.audit::lostLines);
  }

  private static void writeRequests(Metrics page, Outcomes requests) {
    page.counters(
        "write_requests",
        "Write requests via a mount or s3: ok, refused (rights, conditions, checksums), failed (any other error). Each part, deletion and repetition is a request.",
        "outcome",
        each(Outcomes.Outcome.values(), requests::count));
    page.counter("write_bytes", "Bytes that writes brought into buckets.", requests.bytes::sum);
  }

  private static void mounts(Metrics page, MountReports mounts, UnsavedFiles unsaved) {
    page.counters(
        "mount_wait_seconds",
        "Time in which programs waited for the reporting mounts: for names (look-ups, opens, directory reads), bytes or saves (all changes). staging is the time in which their staging disks worked.",
        "what",
        Map.of(
            "names", () -> mounts.namesMicros.sum() / 1e6,
            "bytes", () -> mounts.bytesMicros.sum() / 1e6,
            "saves", () -> mounts.savesMicros.sum() / 1e6,
            "staging", () -> mounts.stagingMicros.sum() / 1e6));
    var errors =
        Map.of("EIO", mounts.ioErrors, "EACCES", mounts.accessErrors, "any", mounts.writeErrors);
    errors.forEach((errno, count) ->
        page.with("errno", errno)
            .with("operation", errno.equals("any") ? "write" : "read")
            .counter(
                "mount_errors",
                "Errors that the reporting mounts gave to programs: EIO or EACCES for a read, and any for a write, where a full staging disk and a lost race count too.",
                count::sum));
    page.gauges(
        "mount_failed_commits",
        "Files in the journals of all mounts, also of those that have gone. Every node shows the same: take the maximum. A pending one is tried again. One that is set_aside waits for `cachectl journal`.",
        "state",
        Map.of(
            "pending", () -> unsaved.sum(UnsavedRecord::getPending),
            "set_aside", () -> unsaved.sum(UnsavedRecord::getSetAside)));
  }

  private static void cluster(Metrics page, NodeParts node, DoubleSupplier drift) {
    Cluster cluster = node.cluster;
    ClusterState state = node.clusterState;
    Supplier<Stream<Member>> members = () -> cluster.view().members().stream();
    page.with("node", node.nodeId)
        .with("zone", node.settings.node().zone())
        .with("version", LocalStats.version())
        .gauge("node", "Always 1; its labels say who this node is.", () -> 1);
    page.gauge("state_records", "Records in the cluster state, tombstones included.", state::size);
    page.gauge(
        "state_bytes",
        "Size of the cluster state. The limit is 14 MiB, and 16 MiB for member records.",
        state::bytes);
    page.counters(
        "state_exchanges",
        "Talks with peers about the cluster state: ok, failed.",
        "outcome",
        Map.of("ok", cluster.exchanger.exchanges::sum, "failed", cluster.exchanger.failures::sum));
    page.counter(
        "state_refused_records",
        "Records that were not valid, or had no room.",
        state.refusedRecords::sum);
    page.counter(
        "state_failed_saves",
        "Times the cluster state could not be written to disk.",
        state.failedSaves::sum);
    page.gauge(
        "certificates_due",
        "Certificates of this node that expire soon, or are not valid now.",
        () -> CertificateChecks.dueForRenewal(node.security, Instant.now()).size());
    page.gauge(
        "declared_drift",
        "Declared volumes that are not as their owner's document declared last: changed or removed by hand.",
        drift);
    page.gauge(
        "ring_epoch",
        "Rings this process has used; nodes count differently.",
        () -> cluster.view().epoch());
    page.gauges(
        "members",
        "Members by how this node sees them: alive, away, gone.",
        "state",
        each(
            Member.Liveness.values(), is -> members.get().filter(m -> m.liveness() == is).count()));
    page.gauge(
        "members_held",
        "Members that vanished with more than a tenth of the weight within a minute: nothing is done about them by itself. Above 1: a person must look.",
        () -> members.get().filter(Member::isHeld).count());
    page.gauge(
        "members_reported",
        "Members that Hazelcast reports to this node, which calls each of the others. 0 without Hazelcast or a second member.",
        () -> cluster.membership.present().size());
    page.gauge(
        "peers_unreachable",
        "Addresses of cluster.join that have never answered; 0 while the known members outnumber them.",
        () -> cluster.unreachableSeeds().size());
    page.gauge(
        "weight",
        "This node's own weight.",
        () -> cluster.view().self().map(Member::weight).orElse(0));
    page.counter(
        "handoff_taken_bytes",
        "Bytes of blocks that this node took over from other members.",
        node.handoff.takenBytes::sum);
  }

  private static void warmups(Metrics page, Warmups warmups) {
    page.gauge("warmups_running", "Warm sets that run here.", () -> warmups.runningHere().size());
    page.gauge(
        "warm_sets_incomplete",
        "Kept, scheduled and pinned warm sets of the cluster that lacked something at their last check.",
        () -> warmups.problems().size());
    for (Warmup.State state : Warmup.State.values()) {
      if (WarmSets.isEnd(state) && state != Warmup.State.PARTIAL) {
        page.with("outcome", state)
            .counter(
                "warmups",
                "Runs of warm sets that ended here: complete, fits, incomplete, does-not-fit, not-found, cancelled, verified, different, no-checksum.",
                () -> warmups.ended(state));
      }
    }
    Supplier<Stream<WarmupAmount>> bytes =
        () -> warmups.runningHere().stream().map(Warmup::getBytes);
    page.gauges(
        "warmup_running_bytes",
        "Bytes of the warm-ups that run now: total (known so far), resident, failed.",
        "part",
        Map.of(
            "total", () -> bytes.get().mapToLong(WarmupAmount::getTotal).sum(),
            "resident", () -> bytes.get().mapToLong(WarmupAmount::getResident).sum(),
            "failed", () -> bytes.get().mapToLong(WarmupAmount::getFailed).sum()));
    pool(page, warmups.gatePool());
  }

  /** Shows a volume each time that it is opened. Its meters stay when it is removed. */
  static void volume(NodeParts node, Volume volume) {
    String name = volume.name();
    Metrics page = node.metrics.with("volume", name);
    OriginBudget budget = node.budgets.of(name);
    page.gauge(
        "origin_budget_spent_bytes",
        "Bytes that this node took from the bucket today (UTC), as its budget counts them.",
        () -> budget.spent().bytes());
    page.gauge(
        "origin_budget_bytes",
        "This node's share of budget.bytesPerDay; 0: no limit.",
        budget::bytesPerDay);
    Supplier<Stream<BucketHealth>> health =
        () -> Stream.ofNullable(node.volumes.byName(name)).map(Volume::health);
    Supplier<Stream<BucketHealth.Cause>> causes =
        () ->
            health.get().map(BucketHealth::outage).filter(Objects::nonNull).map(now -> now.cause());
    page.gauges(
        "origin_outage",
        "1 while this node cannot use a volume's bucket: unreachable, credentials or throttling.",
        "cause",
        each(BucketHealth.Cause.values(), cause -> causes.get().filter(cause::equals).count()));
    page.counter(
        "stale_answers",
        "Opens and listings that got the last known answer, because the bucket gave none.",
        () -> health.get().mapToLong(BucketHealth::staleAnswers).sum());
    origin(page.with("source", volume.tier()), node.budgets.counters(name, volume.tier()));
    if (volume.localBucket() != null) {
      Metrics own = page.with("source", TierName.ORIGIN);
      origin(own, node.budgets.counters(name, TierName.ORIGIN));
      own.gauge(
          "mirror_bucket_left_alone",
          "1 while this node leaves a bucket of a mirror alone because it failed, but for a probe now and then.",
          () -> node.mirrors.isLocalBucketAvoided(name) ? 1 : 0);
    }
    if (volume.settings().isMirror()) {
      mirror(page, node.mirrors, name);
    }
  }

  private static void origin(Metrics page, OriginCounters origin) {
    var outcomes = each(OriginException.Kind.values(), kind -> origin.failed(kind).sum());
    outcomes.put("ok", origin.succeeded::sum);
    outcomes.put("abandoned", origin.abandoned::sum);
    page.counters(
        "origin_requests",
        "Requests to a volume's bucket (source: origin, or source-region for the bucket behind it) by how they ended: ok, abandoned, not-found, no-bucket, changed, denied, archived, throttled, unavailable, broken.",
        "outcome",
        outcomes);
    page.counter("origin_bytes", "Body bytes read from a volume's bucket.", origin.bytes::sum);
    page.counter(
        "origin_retries", "Requests that asked a failed question again.", origin.retries::sum);
    page.counter(
        "origin_shed",
        "Callers sent away without a request: queue full, or deadline reached while waiting.",
        origin.shed::sum);
    page.gauge("origin_in_flight", "Requests running now.", origin.inFlight::sum);
    page.gauge("origin_waiting", "Callers queued now.", origin.waiting::sum);
    page.gauge(
        "origin_concurrency_limit",
        "Requests that may run at once now; falls while the bucket throttles.",
        origin.concurrencyLimit::get);
  }

  private static void mirror(Metrics page, Mirrors mirrors, String name) {
    page.gauge(
        "mirror_lag_bytes",
        "Bytes of the source region without a current copy in the volume's own bucket. Every node shows the same: take the maximum.",
        () -> mirrors.report(name).getLag().getBytes());
    page.gauge(
        "mirror_lag_seconds",
        "Age of the oldest object without such a copy.",
        () -> {
          long oldest = mirrors.report(name).getLag().getOldestEpochMillis();
          return oldest == 0 ? 0 : Math.max(0, System.currentTimeMillis() - oldest) / 1e3;
        });
    // Counters show this node's own work only, so that their sum over the cluster is right.
    page.counter(
        "mirror_copied_objects",
        "Objects that this node copied into the volume's own bucket.",
        () -> mirrors.localReport(name).getCopied().getObjects());
    page.counter(
        "mirror_copied_bytes",
        "Bytes that this node copied into the volume's own bucket.",
        () -> mirrors.localReport(name).getCopied().getBytes());
    page.counter(
        "mirror_failed_copies",
        "Objects that this node could not copy; they are tried again with the next run.",
        () -> mirrors.localReport(name).getFailedCopies());
  }

  static void controlPort(Metrics page, ControlServer server) {
    page.counter(
        "control_shed",
        "Calls and connections that the control port refused because it was full.",
        server::shedCalls);
  }

  static void blockPort(Metrics page, PortCounters port) {
    page.gauge(
        "block_port_queued",
        "Requests that wait because the block port sends as many whole blocks as it may.",
        port.queued::sum);
    page.counter(
        "block_port_bytes", "Block bytes handed to the kernel by the block port.", port.bytes::sum);
    page.gauge(
        "block_port_connections", "Connections open on the block port.", port.openConnections::sum);
    page.gauge(
        "block_port_in_flight", "Requests being answered on the block port.", port.active::sum);
    page.counter(
        "block_port_shed",
        "Connections and requests refused there because a limit was reached.",
        () -> port.shedConnections.sum() + port.shedRequests.sum());
    page.counter(
        "block_port_broken_off", "Replies broken off after their head had left.", port.resets::sum);
  }

  static void s3Port(Metrics page, PortCounters port) {
    page.counter("s3_requests", "Requests read by the S3 endpoint.", port.requests::sum);
    for (S3Code code : S3Code.values()) {
      page.with("code", code.text())
          .with("status", code.status())
          .counter(
              "s3_errors",
              "Requests that ended with an S3 error, by its code and HTTP status.",
              port.errors(code)::sum);
    }
    page.gauge("s3_connections", "Connections open on the S3 endpoint.", port.openConnections::sum);
    page.gauge(
        "s3_in_flight",
        "Requests being answered at the S3 port, with hits and with those that wait for their turn.",
        port.active::sum);
    page.counters(
        "s3_shed",
        "What the S3 port refused because a limit was reached: request (waited too long, 503), connection (closed).",
        "what",
        Map.of("request", port.shedRequests::sum, "connection", port.shedConnections::sum));
    page.counters(
        "s3_broken_off",
        "S3 responses that did not reach their end: reset (could not be finished), stalled (the reader took no bytes), disconnect (the reader left).",
        "reason",
        Map.of(
            "reset", port.resets::sum,
            "stalled", port.stalledReaders::sum,
            "disconnect", port.disconnects::sum));
  }

  static Outcomes newHubRequests(Metrics page) {
    Outcomes requests =
        new Outcomes(
            page.histogram(
                "hub_seconds",
                "How long requests at the Hub endpoint took, until their last byte."));
    var outcomes = each(Outcomes.Outcome.values(), requests::count);
    outcomes.put("answered", Objects.requireNonNull(outcomes.remove(Outcomes.Outcome.OK)));
    page.counters(
        "hub_requests",
        "Requests at the Hub endpoint: answered, refused (4xx, as for a missing file), failed (5xx, or broken off).",
        "outcome",
        outcomes);
    return requests;
  }

  static void pool(Metrics all, Permits pool) {
    Metrics page = all.with("pool", pool.name());
    page.gauge(
        "pool_in_use",
        "What the callers of a port hold of one of its pools.",
        () -> pool.stats().inUse());
    page.gauge(
        "pool_limit", "The size of that pool. One holder gets 7/8 of it at most.", pool::limit);
    page.gauge(
        "pool_waiting", "Callers that wait for their turn there.", () -> pool.stats().waiting());
    page.counter(
        "pool_refused",
        "Callers whose wait there ended before their turn.",
        () -> pool.stats().refused());
    page.counter(
        "pool_evicted",
        "Stalled callers that lost their connection, because another holder waited for the pool.",
        () -> pool.stats().evicted());
  }

  private static <T> Map<Object, DoubleSupplier> each(T[] values, ToLongFunction<T> count) {
    Map<Object, DoubleSupplier> counts = new HashMap<>();
    for (T value : values) {
      counts.put(value, () -> count.applyAsLong(value));
    }
    return counts;
  }
}
