package io.blockring.node.metadata;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.metadata.Folder;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.ReadScope;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.wire.v1.FenceReply;
import io.blockring.wire.v1.Vote;
import io.blockring.wire.v1.VoteReply;
import io.blockring.wire.v1.VoteRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Proves, with the timed votes of a few witnesses, that no write can pass this node unseen. See
 * docs/design/writes.md. Safe for many threads.
 *
 * <ul>
 *   <li>An <i>owner</i> answers from its pages only while a majority has voted for it. What it
 *       learnt before its last lapse does not count.
 *   <li>A <i>writer</i> needs half of the votes. Then no majority has another {@link Roster}.
 *   <li>A writer that cannot reach an owner <i>fences</i> it: half of the witnesses withhold their
 *       votes until that owner has lapsed.
 * </ul>
 *
 * <p>A vote counts from the sending of its request. Only the rates of the clocks have to agree.
 */
public final class Quorum {
  private static final Duration PAUSE = Duration.ofSeconds(1);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(200);
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);

  /** A witness's clock may run a hundredth faster than this node's. */
  private static final long VOTE_MICROS = Witness.TERM * 99 / 100;

  /** A change of the roster or a restart causes a shorter lapse than this. */
  private static final long USUAL_LAPSE_MICROS = TimeUnit.SECONDS.toMicros(20);

  /** Each new roster holds up all writes for one term. */
  private static final long SPLITS_APART_MICROS = TimeUnit.MINUTES.toMicros(10);

  /**
   * The right to answer from pages.
   *
   * @param since evidence counts only if it is later than this
   * @param leftMicros no lease may last longer
   */
  record Right(long since, long leftMicros) {
    static final Right NONE = new Right(Long.MAX_VALUE, 0);

    boolean isHeld() {
      return leftMicros > 0;
    }
  }

  /** What the votes for one roster add up to. The last two are times since this node's start. */
  private record Tally(Roster roster, long since, long ownerUntil, long writerUntil) {}

  private final Cluster cluster;
  private final MemberClient control;
  private final VolumeTable volumes;
  private final OwnedPages pages;
  private final EvidenceClock clock;
  private final MetadataCounters counters;
  private final Witness witness;
  final PeriodicTask task =
      PeriodicTask.onVirtualThread("quorum", PAUSE, this::renew).gatheringWakeUps(RETRY_PAUSE);

  /** When each witness's last vote ends. An agreement is any vote that was not refused. */
  @GuardedBy("this")
  private final Map<String, Long> grants = new HashMap<>();

  @GuardedBy("this")
  private final Map<String, Long> agreements = new HashMap<>();

  private volatile Tally tally;
  private volatile long rosterSince;

  /** When this node last had a majority, or needed none. */
  private volatile long contentAt;

  /** These seeds may belong to a cluster that this node has never met. */
  private volatile Set<ControlAddress> unreachableSeeds;

  Quorum(
      Cluster cluster,
      MemberClient control,
      VolumeTable volumes,
      OwnedPages pages,
      EvidenceClock clock,
      MetadataCounters counters) {
    this.cluster = cluster;
    this.control = control;
    this.volumes = volumes;
    this.pages = pages;
    this.clock = clock;
    this.counters = counters;
    this.witness = new Witness(clock, cluster.view().members().size() > 1);
    this.tally = new Tally(currentRoster(), 0, 0, 0);
    this.unreachableSeeds = cluster.unreachableSeeds().keySet();
  }

  /** Asks for votes soon, because the roster may have changed. */
  void wake() {
    task.wake();
  }

  /**
   * Asks the witnesses for their votes, unless no volume is writable. It does not wait for them.
   */
  List<Thread> renew() {
    witness.expire();
    unreachableSeeds = cluster.unreachableSeeds().keySet();
    Roster roster = follow(currentRoster());
    boolean isNeeded = isNeeded();
    if (!isNeeded || right().isHeld()) {
      contentAt = clock.uptimeMicros();
    }
    return !isNeeded || !unreachableSeeds.isEmpty()
        ? List.of()
        : roster.witnesses.stream()
            .map(id -> Thread.startVirtualThread(() -> askForVote(roster, id)))
            .toList();
  }

  private boolean isNeeded() {
    return volumes.all().stream().anyMatch(volume -> volume.settings().writable());
  }

  /** Whether writes would lack votes if this member stopped, because others are away already. */
  public boolean needs(String member) {
    return isNeeded() && tally.roster().needs(member, cluster.view().members());
  }

  private Roster currentRoster() {
    boolean isAlone = cluster.view().members().size() == 1;
    return new Roster(pages.placement(), this::showsWrites, isAlone && cluster.hasLostMember());
  }

  /**
   * Whether a large folder may be split now. That changes the roster if its volume shows writes.
   */
  boolean maySplit(VolumeId volume) {
    return !showsWrites(volume) || clock.uptimeMicros() - rosterSince > SPLITS_APART_MICROS;
  }

  private boolean showsWrites(VolumeId id) {
    Volume volume = volumes.byId(id);
    return volume != null && volumes.showsWrites(volume);
  }

  private synchronized Roster follow(Roster roster) {
    Roster old = tally.roster();
    if (!roster.fingerprint.equals(old.fingerprint) || roster.majority() != old.majority()) {
      witness.noteNewRoster();
      grants.clear();
      agreements.clear();
      tally = new Tally(roster, 0, 0, 0);
      rosterSince = clock.uptimeMicros();
    }
    return tally.roster();
  }

  private void askForVote(Roster roster, String id) {
    VoteRequest request = request(cluster.view().selfId(), roster);
    long sent = clock.uptimeMicros();
    try {
      Member member = member(id);
      VoteReply reply =
          member.isSelf() ? vote(request) : control.vote(member.control(), request, CALL_TIMEOUT);
      if (reply.getVote() == Vote.GRANTED || reply.getVote() == Vote.FENCED) {
        count(roster, id, reply.getVote() == Vote.GRANTED, sent + VOTE_MICROS);
      }
    } catch (IOException e) {
      // The other witnesses may suffice, and the next round asks this one again.
    }
  }

  private static VoteRequest request(String member, Roster roster) {
    return VoteRequest.newBuilder().setMember(member).setRoster(roster.fingerprint).build();
  }

  private Member member(String id) throws IOException {
    return cluster.view().member(id).orElseThrow(() -> new IOException(id + " is no member"));
  }

  private synchronized void count(Roster roster, String id, boolean isGranted, long until) {
    Tally before = tally;
    if (!before.roster().equals(roster)) {
      return;
    }
    agreements.merge(id, until, Math::max);
    grants.merge(id, isGranted ? until : 0, Math::max);
    long ownerUntil = endOf(grants, roster.majority());
    long now = clock.uptimeMicros();
    boolean isRegained = before.ownerUntil() <= now && now < ownerUntil;
    if (isRegained) {
      pages.unsettle(); // In an outage only the other holders know what this node has missed.
    }
    long since = isRegained ? clock.now() : before.since();
    tally = new Tally(roster, since, ownerUntil, endOf(agreements, roster.half()));
  }

  /** Returns when fewer than the needed votes are left. */
  private static long endOf(Map<String, Long> votes, int needed) {
    return votes.values().stream()
        .sorted(Comparator.reverseOrder())
        .skip(needed - 1)
        .findFirst()
        .orElse(0L);
  }

  /** Answers a member that asks for this node's vote. */
  public VoteReply vote(VoteRequest request) {
    boolean isSame = request.getRoster().equals(tally.roster().fingerprint);
    if (!isSame) {
      cluster.mergeSoon();
    }
    Vote vote =
        isSame && unreachableSeeds.isEmpty()
            ? witness.vote(request.getMember(), request.getRoster())
            : Vote.REFUSED;
    return VoteReply.newBuilder().setVote(vote).build();
  }

  /** Answers a writer that asks this node to withhold its votes from a member. */
  public FenceReply withhold(VoteRequest request) {
    return FenceReply.newBuilder().setLeftMicros(witness.fence(request.getMember())).build();
  }

  /** Returns this node's right to answer for the names that it owns. */
  Right right() {
    return right(tally);
  }

  /** Returns this node's right to answer for one name. A node that only stands in has none. */
  Right right(Folder folder, String name) {
    Tally now = tally;
    return isOwner(now.roster(), folder, name) ? right(now) : Right.NONE;
  }

  private Right right(Tally now) {
    long left = now.ownerUntil() - clock.uptimeMicros();
    return left > 0 ? new Right(now.since(), left) : Right.NONE;
  }

  /** Whether this node owns a name by the roster that it asks votes for. */
  boolean isOwner(Folder folder, String name) {
    return isOwner(tally.roster(), folder, name);
  }

  private boolean isOwner(Roster roster, Folder folder, String name) {
    return roster.owners(folder, name).contains(cluster.view().selfId());
  }

  /** Has all names that show writes confirmed again, as after a lapse. */
  synchronized void distrustPages() {
    tally = new Tally(tally.roster(), clock.now(), tally.ownerUntil(), tally.writerUntil());
  }

  /**
   * Returns a roster at a moment when no owner answers by another one.
   *
   * @throws IOException when too few witnesses agree before the deadline
   */
  public Roster awaitRoster(ReadScope scope) throws IOException, InterruptedException {
    while (true) {
      Tally now = tally;
      if (clock.uptimeMicros() < now.writerUntil()) {
        return now.roster();
      }
      if (scope.isExpired()) {
        throw new IOException(lackOfVotes(true));
      }
      task.wake();
      clock.sleepUntil(clock.uptimeMicros() + TimeUnit.MICROSECONDS.convert(RETRY_PAUSE) / 4);
    }
  }

  /**
   * Makes sure that an owner has a lapse between the start and the end of this call. That takes one
   * term at most, and no time if the owner has no votes.
   *
   * @return false when too few witnesses answered in time
   */
  public boolean fence(Roster roster, String owner) throws InterruptedException {
    VoteRequest request = request(owner, roster);
    long sent = clock.uptimeMicros();
    BlockingQueue<OptionalLong> answers = new LinkedBlockingQueue<>();
    for (String id : roster.witnesses) {
      Thread.startVirtualThread(() -> answers.add(askToWithhold(id, request)));
    }
    long lapse = sent;
    int missing = roster.half();
    for (int open = roster.witnesses.size(); missing > 0 && missing <= open; open--) {
      OptionalLong end = answers.take();
      missing -= end.isPresent() ? 1 : 0;
      lapse = Math.max(lapse, end.orElse(0));
    }
    if (missing > 0) {
      return false;
    }
    clock.sleepUntil(lapse);
    counters.fences.increment();
    // At the moment of the lapse, the first witness must still have been withholding its vote.
    return lapse < sent + Witness.FENCE * 99 / 100;
  }

  /** Returns when the witness's last vote for the owner ends; nothing if it does not answer. */
  private OptionalLong askToWithhold(String id, VoteRequest request) {
    try {
      Member member = member(id);
      FenceReply reply =
          member.isSelf()
              ? withhold(request)
              : control.fence(member.control(), request, CALL_TIMEOUT);
      return OptionalLong.of(clock.uptimeMicros() + reply.getLeftMicros() * 101 / 100);
    } catch (IOException | RuntimeException e) {
      return OptionalLong.empty();
    }
  }

  /** Returns why this node has had no majority for long; null if it has one, or needs none. */
  public synchronized @Nullable String trouble() {
    return clock.uptimeMicros() - contentAt < USUAL_LAPSE_MICROS ? null : lackOfVotes(false);
  }

  private synchronized String lackOfVotes(boolean isForWriter) {
    Map<String, Long> votes = isForWriter ? agreements : grants;
    if (!unreachableSeeds.isEmpty()) {
      return "this node has never reached " + unreachableSeeds + " of cluster.join";
    }
    long now = clock.uptimeMicros();
    List<String> all = tally.roster().witnesses;
    List<String> missing = all.stream().filter(id -> votes.getOrDefault(id, 0L) <= now).toList();
    int has = all.size() - missing.size();
    int needed = isForWriter ? tally.roster().half() : tally.roster().majority();
    String absent = "it has none from " + String.join(", ", missing);
    String why = missing.isEmpty() ? "the other member is gone" : absent;
    return "this node has %d of the %d votes that it needs; %s".formatted(has, needed, why);
  }
}
