package io.blockring.node.metadata;

import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.Shard;
import io.blockring.client.names.Digest;
import io.blockring.client.names.VolumeId;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Says who owns the names that show writes, and who votes on that. It follows from the records of
 * the cluster state, and not from who looks alive. It is immutable.
 */
public final class Roster {
  /** Any three witnesses may be away. Each member sends each witness one call a second. */
  static final int MAX_WITNESSES = 7;

  private final Placement placement;
  final List<String> witnesses;

  /** The number of votes that can exist. */
  private final int seats;

  final String fingerprint;

  /**
   * @param hasLostMember whether a member was removed only because it was silent. The last of two
   *     members cannot tell whether the other has done the same, so it keeps a seat for it
   */
  Roster(Placement placement, Predicate<VolumeId> showsWrites, boolean hasLostMember) {
    this.placement = placement;
    this.witnesses = witnesses(placement.view().members());
    this.seats = Math.max(witnesses.size(), hasLostMember ? 2 : 1);
    long splits = 0;
    for (var ofFolder : placement.splits().entrySet()) {
      Folder folder = ofFolder.getKey();
      if (showsWrites.test(folder.volume())) {
        for (String after : ofFolder.getValue()) {
          splits += new Shard(folder, after, Folder.END).placementHash();
        }
      }
    }
    String ring = placement.view().ring().fingerprint();
    this.fingerprint = Digest.of(ring, witnesses.toString(), Long.toString(splits)).toString();
  }

  /** Takes the members from the zones in turn, so that a dark zone has few of the votes. */
  private static List<String> witnesses(List<Member> members) {
    record Candidate(String id, String zone, long hash) {}
    List<Candidate> all =
        members.stream()
            .map(one -> new Candidate(one.id(), one.zone(), Digest.of("witness", one.id()).high()))
            .sorted(Comparator.comparingLong(Candidate::hash))
            .toList();
    Map<String, Integer> inZone = new HashMap<>();
    Map<String, Integer> turns = new HashMap<>();
    all.forEach(one -> turns.put(one.id(), inZone.merge(one.zone(), 1, Integer::sum)));
    return all.stream()
        .map(Candidate::id)
        .sorted(Comparator.comparing(turns::get))
        .limit(MAX_WITNESSES)
        .toList();
  }

  /** An owner needs this many votes. */
  int majority() {
    return seats / 2 + 1;
  }

  /** A writer needs this many votes, because they overlap with every majority. */
  int half() {
    return seats - majority() + 1;
  }

  boolean needs(String member, List<Member> members) {
    Stream<String> alive = members.stream().filter(Member::isAlive).map(Member::id);
    long others = alive.filter(id -> witnesses.contains(id) && !id.equals(member)).count();
    return witnesses.contains(member) && others < Math.min(half(), witnesses.size() - 1);
  }

  /** Returns the ids of the members that own a name, even those that are away. */
  public Set<String> owners(Folder folder, String name) {
    return placement.owners(placement.shardOf(folder, name));
  }

  /** Returns the member of a view that would answer for a name after its owners. */
  public Optional<Member> standIn(Folder folder, String name, ClusterView view) {
    Shard shard = placement.shardOf(folder, name);
    Set<String> owners = placement.owners(shard);
    return view.candidates(shard.placementHash()).stream()
        .filter(member -> !owners.contains(member.id()))
        .findFirst();
  }
}
