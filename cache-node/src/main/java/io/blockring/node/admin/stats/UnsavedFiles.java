package io.blockring.node.admin.stats;

import com.google.common.primitives.UnsignedLongs;
import io.blockring.client.flow.TokenBucket;
import io.blockring.client.names.Digest;
import io.blockring.node.cluster.membership.Problems;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.config.security.ApiKeys;
import io.blockring.node.volumes.OperationException;
import io.blockring.wire.v1.MountReport;
import io.blockring.wire.v1.Problem;
import io.blockring.wire.v1.UnsavedRecord;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The journals of mounts that have failed commits. They lie in the cluster state, because a host
 * often takes its mount and its node away together. A record ends when its journal is reported
 * empty, or when an operator forgets it. Safe for many threads.
 */
public final class UnsavedFiles {
  static final int MAX_OF_HOST = 16;

  /** Keys are used again, so invented journals and addresses leave few tombstones. */
  static final int MAX_KEYS = 2_048;

  private static final String KIND = "unsaved";

  private final ClusterState state;

  /** Each change goes to the disks of all nodes. A mount repeats what finds no token. */
  private final TokenBucket changes;

  private volatile Map<RecordKey, UnsavedRecord> journals = Map.of();

  public UnsavedFiles(ClusterState state, LongSupplier nanoTime) {
    this.state = state;
    this.changes = new TokenBucket(2, MAX_OF_HOST, nanoTime);
    state.onChange(KIND, this::load);
    load();
  }

  private synchronized void load() {
    Map<RecordKey, UnsavedRecord> all = new TreeMap<>();
    state.living(KIND).forEach(one -> all.put(one.key(), one.read(UnsavedRecord.parser())));
    journals = all;
  }

  /**
   * Turns the unsaved files of a caller that may not write into a passing error. Any reader could
   * make them up, but a mount whose token was revoked must still be heard.
   */
  public static MountReport believed(MountReport report, ApiKeys keys) {
    if (keys.isEmpty() || (report.getPendingCommits() == 0 && report.getSetAsideCommits() == 0)) {
      return report;
    }
    ApiKey key = keys.ofToken(report.getWriteToken());
    if (key != null && key.mayWrite()) {
      return report;
    }
    String why = "it names unsaved files, but no valid write token: ";
    var without = report.toBuilder().clearJournalId().clearPendingCommits().clearSetAsideCommits();
    without.setLastError(why + report.getOldestFailedCommit());
    return without.clearLastErrorAgeMicros().build();
  }

  /** Takes the journal of a report, which any writer may have made up. */
  public synchronized void add(String client, MountReport report) {
    // A mount of version 0.3 names no journal. Its successor takes its record over.
    long unnamed = Digest.of(client, report.getPath()).high();
    long id =
        report.getJournalId().isEmpty() ? unnamed : Digest.of(KIND, report.getJournalId()).high();
    List<RecordKey> own = keys(one -> one.getJournal() == id || one.getJournal() == unnamed);
    long pending = UnsignedLongs.min(report.getPendingCommits(), MountReports.MAX_ERRORS);
    long setAside = UnsignedLongs.min(report.getSetAsideCommits(), MountReports.MAX_ERRORS);
    if (pending + setAside == 0) {
      if (id != unnamed) {
        own.forEach(state::remove);
      }
      return;
    }
    RecordKey key = own.isEmpty() ? freeKey(client) : own.getFirst();
    if (key == null) {
      return;
    }
    own.stream().skip(1).forEach(state::remove); // Two nodes have each made a record.
    UnsavedRecord known = journals.getOrDefault(key, UnsavedRecord.getDefaultInstance());
    if ((known.getPending() != pending || known.getSetAside() != setAside)
        && changes.tryTake(1) == 0) {
      int max = MountReports.MAX_MESSAGE_CHARS;
      UnsavedRecord record =
          UnsavedRecord.newBuilder()
              .setJournal(id)
              .setClient(client)
              .setPath(MountReports.printable(report.getPath(), max))
              .setPending(pending)
              .setSetAside(setAside)
              .setOldest(MountReports.printable(report.getOldestFailedCommit(), max))
              .build();
      state.edit(key, _ -> new ClusterState.Content(false, record.toByteString()));
    }
  }

  private @Nullable RecordKey freeKey(String client) {
    return IntStream.range(0, journals.size() < MountReports.MAX_MOUNTS ? MAX_OF_HOST : 0)
        .map(place -> Math.floorMod(Digest.of(KIND, client).high() + place, MAX_KEYS))
        .mapToObj(number -> new RecordKey(KIND, "" + number))
        .filter(key -> !journals.containsKey(key))
        .findFirst()
        .orElse(null);
  }

  private List<RecordKey> keys(Predicate<UnsavedRecord> isWanted) {
    return journals.entrySet().stream()
        .filter(one -> isWanted.test(one.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Forgets the journals of a host, and returns how many files they had. */
  public synchronized long forget(String host) throws OperationException {
    long files =
        sum(one -> one.getClient().equals(host) ? one.getPending() + one.getSetAside() : 0);
    if (files == 0) {
      throw OperationException.badInput(
          "host", host, "an address whose unsaved files cachectl status names");
    }
    keys(one -> one.getClient().equals(host)).forEach(state::remove);
    return files;
  }

  /** Adds a count up over the whole cluster. */
  public long sum(ToLongFunction<UnsavedRecord> count) {
    return journals.values().stream().mapToLong(count).sum();
  }

  /** Returns a problem for each journal, because an operator has to visit each. */
  public List<Problem> problems() {
    return journals.values().stream().map(UnsavedFiles::problem).toList();
  }

  private static Problem problem(UnsavedRecord one) {
    String host = one.getClient();
    String text =
        "its mount of %s has files that are not in the bucket: %d are tried again, and %d wait for cachectl journal. If the host is lost, run cachectl forget-unsaved %s. The oldest is %s"
            .formatted(one.getPath(), one.getPending(), one.getSetAside(), host, one.getOldest());
    return Problems.affectingReaders("mount_commits_failed", host, text);
  }
}
