package io.blockring.ring;

import io.blockring.ring.Matching.Assignment;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.RoaringBitmap;
import org.roaringbitmap.RoaringBitmapWriter;

/**
 * The table slot → owner for one set of member records, with the order of further members behind
 * every slot. The same parameters and members give the same ring in any process, in whatever order
 * the members come. Immutable and safe for use by many threads.
 *
 * <p>A ring takes 6 bytes per slot. Making one of 2^18 slots costs tens of milliseconds of one
 * thread, of 2^22 about half a second: keep rings, do not make them per request, and make the next
 * one with {@link #with}.
 */
public final class Ring {

  /** Part of the fingerprint: rings of different algorithms are different rings. */
  private static final String ALGORITHM = "blockring ring 1";

  private final RingParameters parameters;
  private final List<RingMember> members;
  private final Race race;
  private final @Nullable FirstChoices choices;
  private final Assignment assignment;
  private final char[] owners;

  /** The results of {@link #ownerOf}, by racer. An empty ring has one empty entry. */
  private final List<Optional<RingMember>> answers;

  private final int zoneCount;
  private final String fingerprint;

  private Ring(RingParameters parameters, List<RingMember> members, @Nullable FirstChoices before) {
    this.parameters = parameters;
    this.members = members;
    this.race = new Race(parameters, members);
    if (race.size() <= 1) { // Nobody races, and every entry of the table is 0.
      this.choices = null;
      int slots = parameters.slotCount();
      this.assignment = new Assignment(new char[slots], new int[] {slots}, new long[] {Race.NEVER});
      this.answers = List.of(race.members().stream().findAny());
    } else {
      int[] caps = Matching.caps(parameters.slotCount(), parameters.epsilonPpm(), race.weights());
      this.choices = before == null ? FirstChoices.of(race) : before.after(race);
      this.assignment = Matching.of(race, caps, choices);
      this.answers = race.members().stream().map(Optional::of).toList();
    }
    this.owners = assignment.owners();
    this.zoneCount = (int) race.members().stream().map(RingMember::zone).distinct().count();
    this.fingerprint = fingerprintOf(parameters, members);
  }

  private Ring(Ring other) {
    this.parameters = other.parameters;
    this.members = other.members;
    this.race = other.race;
    this.choices = null;
    this.assignment = other.assignment;
    this.answers = other.answers;
    this.owners = other.owners;
    this.zoneCount = other.zoneCount;
    this.fingerprint = other.fingerprint;
  }

  /** Returns this ring in 2 bytes per slot. Its {@link #with} costs as much as {@link #of}. */
  public Ring compact() {
    return new Ring(this);
  }

  /**
   * The ring of these members. Without any weight the ring is empty: its slots have no owner.
   *
   * @throws IllegalArgumentException when two members have one id, or there are more members with
   *     weight than slots (or than 65,535)
   */
  public static Ring of(RingParameters parameters, Collection<RingMember> members) {
    return new Ring(parameters, sortedById(members), null);
  }

  /**
   * The ring of other members under the same parameters: equal to {@link #of}, but when few members
   * changed it costs a tenth. A change of zones does not count as a change here.
   *
   * @throws IllegalArgumentException as {@link #of}
   */
  public Ring with(Collection<RingMember> members) {
    return new Ring(parameters, sortedById(members), choices);
  }

  private static List<RingMember> sortedById(Collection<RingMember> members) {
    List<RingMember> sorted =
        members.stream().sorted(Comparator.comparing(RingMember::id)).toList();
    for (int i = 1; i < sorted.size(); i++) {
      if (sorted.get(i).id().equals(sorted.get(i - 1).id())) {
        throw new IllegalArgumentException(
            "two members have one id: " + sorted.get(i - 1) + " and " + sorted.get(i));
      }
    }
    return sorted;
  }

  public RingParameters parameters() {
    return parameters;
  }

  /** All members by id, those without weight included. */
  public List<RingMember> members() {
    return members;
  }

  /** Whether no member has weight, so that no slot has an owner. */
  public boolean isEmpty() {
    return race.size() == 0;
  }

  /** The slot of a well-mixed 64-bit hash: its top bits. Other uses of the hash take others. */
  public int slotOf(long placementHash) {
    return (int) (placementHash >>> (Long.SIZE - parameters.slotBits()));
  }

  /** The slot's first owner; empty in an empty ring. No allocation. */
  public Optional<RingMember> ownerOf(int slot) {
    return answers.get(owners[slot]);
  }

  /**
   * The members that own slots, in an order of this ring only: an index into it tells the owner of
   * a slot to callers who keep something per member, say a connection, in an array.
   */
  public List<RingMember> owningMembers() {
    return race.members();
  }

  /**
   * Index of the slot's first owner in {@link #owningMembers}, -1 in an empty ring. One array load.
   */
  public int ownerIndex(int slot) {
    return isEmpty() ? -1 : owners[slot];
  }

  /**
   * The members that keep the slot: its owner, then in race order one member of every further zone,
   * then, once all zones have one, any others. Distinct; all members with weight if they are fewer
   * than asked for. Scans the members when replicas is above 1 (some 10 ns each).
   *
   * @param replicas how many members, at least 1
   */
  public List<RingMember> owners(int slot, int replicas) {
    if (replicas < 1) {
      throw new IllegalArgumentException("replicas is " + replicas + ", must be at least 1");
    }
    List<RingMember> chosen = new ArrayList<>();
    ownerOf(slot).ifPresent(chosen::add);
    // Members at their cap are not skipped: the cap bounds first owners only, and skipping here
    // would change lists far beyond the members that changed.
    choose(slot, Math.min(replicas, zoneCount), RingMember::zone, chosen);
    choose(slot, Math.min(replicas, race.size()), RingMember::id, chosen);
    return List.copyOf(chosen);
  }

  /** Adds members in race order whose label no chosen member has, until there are this many. */
  private void choose(
      int slot, int count, Function<RingMember, String> label, List<RingMember> chosen) {
    for (RaceOrder order = raceOrder(slot); chosen.size() < count; ) {
      RingMember next = race.member(Race.racerOf(order.nextLong()));
      if (chosen.stream().map(label).noneMatch(label.apply(next)::equals)) {
        chosen.add(next);
      }
    }
  }

  /**
   * Whom to try, in order, while earlier ones are away: the owner, then in race order those who
   * would take the slot if the owner left, then those whose cap would make them refuse. So a reader
   * that moves on warms the member that will own the slot if the owner never returns. Every member
   * with weight comes once. Lazy: costs nothing before the second is asked for, then a scan of the
   * members.
   */
  public Iterable<RingMember> failoverWalk(int slot) {
    return () -> new FailoverWalk(this, slot);
  }

  /** Returns a new bitmap of the slots that the member owns first; empty for an unknown id. */
  public RoaringBitmap slotsOf(String memberId) {
    int load = loadOf(memberId);
    if (load == 0 || load == owners.length) {
      return RoaringBitmap.bitmapOfRange(0, load);
    }
    RoaringBitmapWriter<RoaringBitmap> slots = RoaringBitmapWriter.writer().get();
    int racer = race.indexOf(memberId);
    for (int slot = 0; slot < owners.length; slot++) {
      if (owners[slot] == racer) {
        slots.add(slot);
      }
    }
    return slots.get();
  }

  /** Returns how many slots a member is the first owner of; 0 for an unknown id. */
  public int loadOf(String id) {
    int racer = race.indexOf(id);
    return racer < 0 ? 0 : assignment.counts()[racer];
  }

  /**
   * 64 hex digits that differ when anything differs that this ring is made of: algorithm,
   * parameters, members with id, weight and zone.
   */
  public String fingerprint() {
    return fingerprint;
  }

  private static String fingerprintOf(RingParameters parameters, List<RingMember> members) {
    var hash = new Sha256().add(ALGORITHM);
    hash.add(parameters.slotBits()).add(parameters.epsilonPpm()).add(parameters.seed());
    for (RingMember member : members) {
      hash.add(member.id()).add(member.weight()).add(member.zone());
    }
    return hash.hex();
  }

  Race race() {
    return race;
  }

  /** The arrivals at a slot, earliest first. */
  RaceOrder raceOrder(int slot) {
    return new RaceOrder(race, slot, -1);
  }

  boolean wouldRefuse(long arrival) {
    return Race.timeOf(arrival) > assignment.refusesAfter()[Race.racerOf(arrival)];
  }

  @Override
  public String toString() {
    return "ring %.8s of %s members with weight, %s slots"
        .formatted(fingerprint, race.size(), owners.length);
  }
}
