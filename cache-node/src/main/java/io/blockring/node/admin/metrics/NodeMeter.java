package io.blockring.node.admin.metrics;

import java.util.List;
import java.util.Locale;

/**
 * Every meter of a node. A meter's name is that of its constant in lower case, after {@code
 * blockring_} unless it describes the JVM or the process. Renaming a constant breaks dashboards.
 */
public enum NodeMeter {
  NODE(Type.GAUGE, "Always 1; its labels say who this node is.", "node", "zone", "version"),

  READS(Type.COUNTER, "Reads that ended well, by the deepest tier they needed.", "tier", "class"),
  READ_BYTES(Type.COUNTER, "Bytes of those reads.", "tier", "class"),
  READ_SECONDS(
      Type.HISTOGRAM,
      "How long whole reads took, first byte asked to last byte delivered.",
      "tier"),
  READ_FAILURES(
      Type.COUNTER,
      "Reads that ended with an error to their reader. The kind mount counts the errors that mounts reported.",
      "kind"),
  DELIVERED_BYTES(Type.COUNTER, "Bytes delivered to readers (classes read and read-ahead)."),
  READER_ORIGIN_BYTES(
      Type.COUNTER,
      "Bytes fetched from buckets because readers wanted them; warm-up, handoff and repair never"
          + " count. Hit rate = 1 - blockring_reader_origin_bytes_total /"
          + " blockring_delivered_bytes_total, over the whole cluster."),

  FILLS(
      Type.COUNTER,
      "Blocks brought in by this node as owner: completed, failed, changed (the bucket has another"
          + " version), shed (too much in flight).",
      "outcome"),
  FILLS_RUNNING(
      Type.GAUGE,
      "Fills that run now or wait for a buffer; sustained growth means that the bucket is slower"
          + " than readers."),
  FILL_FOLLOWERS(Type.COUNTER, "Readers that joined a running fill instead of starting one."),
  FILL_DETOURS(
      Type.COUNTER,
      "Blocks brought from the bucket although the cache may have had them: disk (this node's SSD has it, and did"
          + " not answer in time) or owner (another member is first in its line).",
      "past"),
  FILL_UNSTORED(Type.COUNTER, "Complete fills that the store did not keep."),
  FILL_MID_BLOCK(
      Type.COUNTER,
      "Fills that began in the middle of their block, where it was read: two requests each."),
  FILL_BYTES(Type.COUNTER, "Bytes brought in, by where they came from.", "tier", "class"),

  ORIGIN_REQUESTS(
      Type.COUNTER,
      "Requests to a volume's bucket (source: origin, or source-region for the bucket behind it) by"
          + " how they ended: ok, abandoned, not-found, no-bucket, changed, denied,"
          + " archived, throttled,"
          + " unavailable, broken.",
      "volume",
      "source",
      "outcome"),
  ORIGIN_BYTES(Type.COUNTER, "Body bytes read from a volume's bucket.", "volume", "source"),
  ORIGIN_RETRIES(Type.COUNTER, "Requests that asked a failed question again.", "volume", "source"),
  ORIGIN_NOT_RETRIED(
      Type.COUNTER,
      "Failures passed on at once because a tenth of the requests had been asked again already.",
      "volume",
      "source"),
  ORIGIN_SHED(
      Type.COUNTER,
      "Callers sent away without a request: queue full, or deadline reached while waiting.",
      "volume",
      "source"),
  ORIGIN_IN_FLIGHT(Type.GAUGE, "Requests running now.", "volume", "source"),
  ORIGIN_WAITING(Type.GAUGE, "Callers queued now.", "volume", "source"),
  ORIGIN_BUDGET_SPENT_BYTES(
      Type.GAUGE,
      "Bytes that this node took from the bucket today (UTC), as its budget counts them.",
      "volume"),
  ORIGIN_BUDGET_BYTES(
      Type.GAUGE, "This node's share of budget.bytesPerDay; 0: no limit.", "volume"),
  ORIGIN_BUDGET_REFUSED(
      Type.COUNTER, "Requests not made because the day's bytes are spent.", "volume"),
  ORIGIN_CONCURRENCY_LIMIT(
      Type.GAUGE,
      "Requests that may run at once now; falls while the bucket throttles.",
      "volume",
      "source"),

  METADATA_ORIGIN_WAITS(
      Type.COUNTER,
      "Questions about names for which a reader waited for the origin. A cold key's first GET is left out."),
  METADATA_ORIGIN_WAIT_SECONDS(Type.COUNTER, "How long those readers waited, in all."),
  METADATA_CHECKS(
      Type.COUNTER, "Requests that checked names in use before a reader had to wait for them."),
  METADATA_EVICTED_PAGES(
      Type.COUNTER, "Pages of names that were evicted, because limits.metadata was reached."),
  METADATA_FOLDERS_OVER_BUDGET(
      Type.GAUGE,
      "Folders whose names expired in the last minute because checksPerSecond did not suffice; 10 at most."),

  MOUNT_REPORTS(
      Type.COUNTER,
      "Reports that mounts sent to this node. A busy mount sends one each second, to one node."),
  MOUNT_WAIT_SECONDS(
      Type.COUNTER,
      "Time in which programs waited for those mounts: for names (look-ups, opens, directory reads) or for bytes.",
      "what"),
  MOUNT_ERRORS(Type.COUNTER, "Errors that those mounts gave to programs: EIO or EACCES.", "errno"),
  MOUNT_FAILED_COMMITS(
      Type.GAUGE,
      "Files in the journals of those mounts. A pending one is tried again. One that is set_aside waits for `cachectl journal`.",
      "state"),

  MIRROR_LAG_OBJECTS(
      Type.GAUGE,
      "Objects of the source region without a current copy in the volume's own bucket, as last compared."
          + " Every node shows the same: take the maximum.",
      "volume"),
  MIRROR_LAG_BYTES(Type.GAUGE, "Bytes of those objects.", "volume"),
  MIRROR_LAG_SECONDS(Type.GAUGE, "Age of the oldest of those objects.", "volume"),
  MIRROR_COPIED_OBJECTS(
      Type.COUNTER, "Objects that this node copied into the volume's own bucket.", "volume"),
  MIRROR_COPIED_BYTES(Type.COUNTER, "Bytes that it stored there.", "volume"),
  MIRROR_FAILED_COPIES(
      Type.COUNTER,
      "Objects that it could not copy; they are tried again with the next run.",
      "volume"),
  MIRROR_BUCKET_LEFT_ALONE(
      Type.GAUGE,
      "1 while this node leaves a bucket of a mirror alone because it failed, but for a probe now"
          + " and then.",
      "volume",
      "source"),
  ORIGIN_OUTAGE(
      Type.GAUGE,
      "1 while this node cannot use a volume's bucket: unreachable, credentials or throttling.",
      "volume",
      "cause"),
  STALE_ANSWERS(
      Type.COUNTER,
      "Opens and listings that got the last known answer, because the bucket gave none.",
      "volume"),

  MEMORY_BYTES(Type.GAUGE, "Bytes kept in the memory tier."),
  IN_FLIGHT_BYTES(Type.GAUGE, "Bytes of the process's budget for replies and fills in use."),
  IN_FLIGHT_BUDGET_BYTES(Type.GAUGE, "That budget."),
  IN_FLIGHT_SHED(Type.COUNTER, "Requests for a part of that budget that were refused."),

  STORE_BLOCKS(Type.GAUGE, "Blocks on this node's disks."),
  STORE_BYTES(Type.GAUGE, "Bytes of those blocks."),
  STORE_BUDGET_BYTES(Type.GAUGE, "Bytes that blocks may take."),
  STORE_EVICTED_BLOCKS(Type.COUNTER, "Blocks forgotten to make room."),
  STORE_EVICTED_BYTES(Type.COUNTER, "Bytes of those."),
  STORE_EXPIRED_BLOCKS(
      Type.COUNTER, "Blocks dropped because they were older than the ttl of their volume."),
  STORE_CORRUPT_BLOCKS(
      Type.COUNTER,
      "Blocks that failed their checksums and were dropped. Not 0: look at the disk."),
  STORE_REFUSED_BLOCKS(
      Type.COUNTER, "Blocks that were not kept: no room could be taken, or the disk failed."),
  STORE_WRITTEN_BYTES(Type.COUNTER, "Bytes written to disks."),
  STORE_PACKED_BYTES(Type.COUNTER, "Bytes written of compressed blocks."),
  STORE_PACKED_FROM_BYTES(Type.COUNTER, "Bytes of the same blocks before they were compressed."),
  STORE_SCRUBBED_BYTES(
      Type.COUNTER, "Bytes of blocks that were read and verified without a reader."),
  STORE_PINNED_BYTES(Type.GAUGE, "Bytes that pinned blocks take on the disks."),
  STORE_CAPACITY_BYTES(
      Type.GAUGE,
      "Room for blocks: the budget less the index and what the file systems cannot give."),
  STORE_USED_BYTES(Type.GAUGE, "Bytes that blocks take on the disks."),
  STORE_COPY_BYTES(Type.GAUGE, "Bytes that local copies take on the disks."),
  STORE_COPY_BLOCKS(Type.GAUGE, "Blocks that are local copies."),
  STORE_LEASES(Type.GAUGE, "Blocks held in place by readers now."),
  DISK_HEALTHY(Type.GAUGE, "1 while the disk works, 0 while it is left alone.", "disk"),
  DISK_BYTES(Type.GAUGE, "Bytes of blocks on the disk.", "disk"),
  DISK_BUDGET_BYTES(Type.GAUGE, "Bytes that blocks may take there.", "disk"),
  DISK_FREE_BYTES(Type.GAUGE, "Free bytes of its file system.", "disk"),
  DISK_QUEUE(Type.GAUGE, "Reads and writes that wait for a thread.", "disk"),
  DISK_SHED(
      Type.COUNTER,
      "Reads and writes not done: their queue was full, or they left the queue when nobody waited any"
          + " more.",
      "disk"),

  STATE_RECORDS(Type.GAUGE, "Records in the cluster state, tombstones included."),
  STATE_BYTES(
      Type.GAUGE, "Size of the cluster state. The limit is 14 MiB, and 16 MiB for member records."),
  STATE_EXCHANGES(Type.COUNTER, "Talks with peers about the cluster state: ok, failed.", "outcome"),
  STATE_REFUSED_RECORDS(Type.COUNTER, "Records that were not valid, or had no room."),
  STATE_FAILED_SAVES(Type.COUNTER, "Times the cluster state could not be written to disk."),
  DECLARED_DRIFT(
      Type.GAUGE,
      "Declared volumes that are not as their owner's document declared last: changed or removed by"
          + " hand."),
  RING_EPOCH(Type.GAUGE, "Rings this process has used; nodes count differently."),
  MEMBERS(Type.GAUGE, "Members by how this node sees them: alive, away, gone.", "state"),
  MEMBERS_HELD(
      Type.GAUGE,
      "Members that vanished with more than a tenth of the weight within a minute: nothing is done"
          + " about them by itself. Above 1: a person must look."),
  MEMBERS_REPORTED(
      Type.GAUGE,
      "Members that Hazelcast reports to this node, which calls each of the others. 0 without"
          + " Hazelcast or a second member."),
  PEERS_UNREACHABLE(
      Type.GAUGE,
      "Addresses of cluster.join that have never answered; 0 while the known members outnumber them."),
  WEIGHT(Type.GAUGE, "This node's own weight."),

  PEER_REQUESTS(
      Type.COUNTER,
      "Block requests to peers by how they ended: complete, absent, changed, busy, origin-trouble,"
          + " failed.",
      "outcome"),
  PEER_BYTES(Type.COUNTER, "Verified bytes read from peers."),
  PEER_CONNECTIONS(Type.COUNTER, "Connections opened to peers: ok, failed.", "outcome"),
  PEER_CHECKSUM_MISMATCHES(
      Type.COUNTER, "Cells or frames from peers that did not match their checksum."),
  PEER_SILENCES(Type.COUNTER, "Peers given up for showing no keep-alive."),
  PEER_CROSS_ZONE_BYTES(Type.COUNTER, "Block bytes read from members in other zones."),
  LOCAL_COPIES_PENDING(
      Type.GAUGE, "Blocks that were read completely here and wait to be stored as local copies."),
  LOCAL_COPIES_SKIPPED(
      Type.COUNTER,
      "Local copies given up: 4,096 were waiting, or no buffer, room or owner was found in 10 s."),
  REPLICA_COPIES(
      Type.COUNTER,
      "Copies that other members were asked to make of blocks filled here, and those given up"
          + " (dropped), which readers make.",
      "outcome"),
  PEER_HEDGED_REQUESTS(
      Type.COUNTER,
      "Peers asked whether they have a block whose first byte was late elsewhere; at most one for"
          + " 25 reads."),
  PEER_LEFT(
      Type.COUNTER,
      "Reads that left a peer for another: late with the first byte of a block that the other has,"
          + " slow with bytes it has, queued while the other has a local copy.",
      "because"),
  PEER_PROBES(
      Type.COUNTER, "Requests to peers that are asked last, to learn whether they are well again."),
  PEERS_ASKED_LAST(Type.GAUGE, "Peers this node asks after all others now."),
  PEER_SHED(
      Type.COUNTER,
      "Reads that found all connections to their peer in use, or the peer left alone for a while."),

  BLOCK_PORT_BYTES(Type.COUNTER, "Block bytes handed to the kernel by the block port."),
  BLOCK_PORT_CONNECTIONS(Type.GAUGE, "Connections open on the block port."),
  BLOCK_PORT_IN_FLIGHT(Type.GAUGE, "Requests being answered on the block port."),
  BLOCK_PORT_QUEUED(
      Type.GAUGE,
      "Requests that wait because the block port sends as many whole blocks as it may."),
  BLOCK_PORT_SHED(
      Type.COUNTER, "Connections and requests refused there because a limit was reached."),
  BLOCK_PORT_BROKEN_OFF(Type.COUNTER, "Replies broken off after their head had left."),

  CONTROL_SHED(
      Type.COUNTER, "Calls and connections that the control port refused because it was full."),

  WRITE_REQUESTS(
      Type.COUNTER,
      "Write requests to the S3 endpoint: ok, refused (4xx or 501), failed (any other error of the node or the bucket).",
      "outcome"),
  WRITE_MARKED_KEYS(
      Type.GAUGE,
      "Names that this node owns, and that are being written or whose write has an unknown outcome."),
  WRITE_QUORUM(
      Type.GAUGE,
      "0 when a volume is writable and this node has had no majority of votes for 20 s; else 1."),
  WRITE_FENCES(
      Type.COUNTER, "Times that a write of this node fenced an owner that did not answer."),
  WRITE_LEASES_WAITED_OUT(
      Type.COUNTER, "Times that a write waited here for the end of a silent holder's lease."),
  WRITE_PENDING_BLOCKS(Type.GAUGE, "Blocks of unfinished writes that wait here for their commit."),
  AUDIT_LOST_LINES(
      Type.COUNTER, "Lines that the record of changes has lost to a full queue or a failing disk."),
  WRITE_UNCACHED(Type.COUNTER, "Written objects whose owners have not got all their blocks."),
  S3_REQUESTS(Type.COUNTER, "Requests read by the S3 endpoint."),
  S3_ERRORS(
      Type.COUNTER,
      "Requests there that ended with an S3 error, by its code and HTTP status.",
      "code",
      "status"),
  S3_CONNECTIONS(Type.GAUGE, "Connections open on the S3 endpoint."),
  S3_IN_FLIGHT(
      Type.GAUGE,
      "Requests being answered there, with hits and with those that wait for their turn."),

  S3_SHED(
      Type.COUNTER,
      "What was refused there because a limit was reached: request (waited too long, 503),"
          + " connection (closed).",
      "what"),
  S3_BROKEN_OFF(
      Type.COUNTER,
      "Responses there that did not reach their end: reset (could not be finished), stalled (the"
          + " reader took no bytes), disconnect (the reader left).",
      "reason"),

  HUB_REQUESTS(
      Type.COUNTER,
      "Requests at the Hub endpoint: answered, refused (4xx, as for a missing file), failed (5xx).",
      "outcome"),
  POOL_IN_USE(Type.GAUGE, "What the callers of a port hold of one of its pools.", "pool"),
  POOL_LIMIT(Type.GAUGE, "The size of that pool. One holder gets 7/8 of it at most.", "pool"),
  POOL_WAITING(Type.GAUGE, "Callers that wait for their turn there.", "pool"),
  POOL_REFUSED(Type.COUNTER, "Callers whose wait there ended before their turn.", "pool"),
  POOL_EVICTED(
      Type.COUNTER,
      "Stalled callers that lost their connection there, because another holder waited.",
      "pool"),

  WARMUPS_RUNNING(Type.GAUGE, "Warm sets that run here."),
  WARM_SETS_INCOMPLETE(
      Type.GAUGE,
      "Kept and scheduled warm sets of the cluster that lacked something at their last check."),
  WARMUPS(
      Type.COUNTER,
      "Runs of warm sets that ended here: complete, fits, incomplete, does-not-fit, not-found, cancelled,"
          + " verified, different, no-checksum.",
      "outcome"),
  WARMUP_RUNNING_BYTES(
      Type.GAUGE,
      "Bytes of the warm-ups that run now: total (known so far), resident, failed.",
      "part"),

  METADATA_BYTES(
      Type.GAUGE,
      "Bytes of this node's pages of the metadata cache, which limits.metadata bounds."),
  METADATA_PAGES_UNSENT(
      Type.GAUGE, "Changed pages that this node has yet to send to their other owners."),
  IMPORTS(Type.COUNTER, "Imports that ended here: done, failed, cancelled.", "outcome"),

  JVM_HEAP_USED_BYTES(Type.GAUGE, "Java heap in use."),
  JVM_HEAP_MAX_BYTES(Type.GAUGE, "Largest Java heap allowed."),
  JVM_NON_HEAP_USED_BYTES(Type.GAUGE, "Code, classes and the like."),
  JVM_DIRECT_USED_BYTES(Type.GAUGE, "Buffers of blocks, and direct buffers that the JVM counts."),
  JVM_THREADS(Type.GAUGE, "Platform threads."),
  JVM_GC_SECONDS(Type.COUNTER, "Time spent in garbage collections."),
  PROCESS_CPU_SECONDS(Type.COUNTER, "Processor time used."),
  HANDOFF_GIVEN_BYTES(
      Type.COUNTER,
      "Bytes of blocks that other members took over from this node; never bytes of a bucket."),
  HANDOFF_TAKEN_BYTES(Type.COUNTER, "Bytes of blocks that this node took over from other members."),
  HANDOFF_OFFERS(
      Type.COUNTER,
      "Blocks offered to other members, by what became of it: given, had (they had it), refused (no"
          + " room there), failed (offered again).",
      "outcome"),
  HANDOFF_MOVING(Type.GAUGE, "1 while this node gives blocks away or waits to try again, else 0."),
  HANDOFF_LEFT_BYTES(
      Type.GAUGE,
      "Bytes that others should have and that could not be given to them when they were offered"
          + " last."),
  PROCESS_UPTIME_SECONDS(Type.GAUGE, "Since the process started."),
  PROCESS_OPEN_FILES(Type.GAUGE, "File descriptors in use."),
  PROCESS_MAX_FILES(Type.GAUGE, "File descriptors allowed.");

  /** How a meter behaves. */
  public enum Type {
    /** A count that only grows while the process lives. */
    COUNTER,
    GAUGE,
    /** Durations, counted in buckets of seconds. */
    HISTOGRAM
  }

  private final Type type;
  private final String help;
  private final List<String> labels;

  NodeMeter(Type type, String help, String... labels) {
    this.type = type;
    this.help = help;
    this.labels = List.of(labels);
  }

  public Type type() {
    return type;
  }

  /** Returns the name that Micrometer registers. */
  String baseName() {
    String name = name().toLowerCase(Locale.ROOT);
    return name.startsWith("jvm_") || name.startsWith("process_") ? name : "blockring_" + name;
  }

  /** Returns the name that the endpoint shows. */
  public String exposedName() {
    return type == Type.COUNTER ? baseName() + "_total" : baseName();
  }

  public String help() {
    return help;
  }

  /** Returns the names of the labels, in the order in which values are given. */
  public List<String> labels() {
    return labels;
  }
}
