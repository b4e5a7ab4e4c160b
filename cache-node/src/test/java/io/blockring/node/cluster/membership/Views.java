package io.blockring.node.cluster.membership;

import io.blockring.ring.Ring;
import io.blockring.ring.RingMember;
import io.blockring.ring.RingParameters;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/** Makes views for the tests of other packages. */
public final class Views {
  private Views() {}

  /** Returns members n0, n1 and so on of equal weight, as n0 sees them. The last ones are away. */
  public static ClusterView of(int count, int away) {
    List<Member> members = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      Member.Liveness liveness = i < count - away ? Member.Liveness.ALIVE : Member.Liveness.AWAY;
      members.add(member("n" + i, liveness, i == 0));
    }
    Ring ring =
        Ring.of(
            new RingParameters(12, 20_000, 0),
            members.stream().map(member -> new RingMember(member.id(), 1, "")).toList());
    return new ClusterView("n0", ring, 1, List.of(), Map.of(), byId(members), Map.of());
  }

  /** Returns a member of weight 1, whose host has its id as the name. */
  public static Member member(String id, Member.Liveness liveness, boolean isSelf) {
    MemberAddress address = new MemberAddress(id, 1, 2, 3, 4, 0);
    return new Member(id, 1, false, false, 0, false, "", "", address, 0, liveness, false, isSelf);
  }

  static SequencedMap<String, Member> byId(List<Member> members) {
    SequencedMap<String, Member> byId = new LinkedHashMap<>();
    members.forEach(member -> byId.put(member.id(), member));
    return byId;
  }
}
