package io.blockring.node.metadata;

import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.Shard;
import io.blockring.client.names.Digest;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.VolumeId;
import io.blockring.node.cluster.handoff.Targets;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.ring.Ring;
import io.blockring.wire.v1.SplitRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * Says which members keep which pages at one moment. It follows from the ring and from the splits
 * of large folders, which are records of the cluster state. It is immutable.
 */
record Placement(ClusterView view, Map<Folder, NavigableSet<String>> splits) {
  static final String SPLIT = "split";

  static Map<Folder, NavigableSet<String>> splitsIn(ClusterState state) {
    Map<Folder, NavigableSet<String>> splits = new HashMap<>();
    for (StateRecord record : state.living(SPLIT)) {
      SplitRecord split = record.read(SplitRecord.parser());
      Folder folder = new Folder(VolumeId.parse(split.getVolumeId()), split.getFolder());
      splits.computeIfAbsent(folder, _ -> new TreeSet<>(KeyOrder.UTF_8)).add(split.getAfter());
    }
    return splits;
  }

  /** Has the names of a folder after a bound placed separately from now on. */
  static void split(ClusterState state, Folder folder, String after) {
    String volume = folder.volume().toString();
    state.put(
        new RecordKey(SPLIT, Digest.of(volume, folder.prefix(), after).toString()),
        SplitRecord.newBuilder()
            .setVolumeId(volume)
            .setFolder(folder.prefix())
            .setAfter(after)
            .build()
            .toByteString());
  }

  NavigableSet<String> splitsOf(Folder folder) {
    return splits.getOrDefault(folder, Shard.NO_SPLITS);
  }

  Shard shardOf(Folder folder, String name) {
    return Shard.of(folder, splitsOf(folder), name);
  }

  /** Returns the shard in which a page begins. */
  Shard shardOf(Page page) {
    return shardOf(page.folder(), Folder.justAfter(page.after()));
  }

  /** Returns the parts of a page that say anything, each within one shard. */
  List<Page> cut(Page page) {
    List<Page> parts = new ArrayList<>();
    for (String after = page.after(); Folder.isBefore(after, page.through()); ) {
      String through = shardOf(page.folder(), Folder.justAfter(after)).through();
      parts.add(page.slice(after, through));
      after = through;
    }
    parts.removeIf(Page::isUnknown);
    return parts;
  }

  /** Returns the members that the ring names for a shard, even those that are away. */
  Set<String> owners(Shard shard) {
    Ring ring = view.ring();
    return new HashSet<>(Targets.owners(ring, ring.slotOf(shard.placementHash()), Shard.OWNERS));
  }

  /** Returns the {@link #owners}, and the members that stand in for those that are away. */
  Set<String> holders(Shard shard) {
    Set<String> holders = owners(shard);
    view.owners(shard.placementHash(), Shard.OWNERS).forEach(member -> holders.add(member.id()));
    return holders;
  }

  /** Whether this node keeps a shard. A node without any other candidate keeps all. */
  boolean isHeldHere(Shard shard) {
    return holders(shard).contains(view.selfId())
        || view.candidates(shard.placementHash()).isEmpty();
  }

  Set<String> otherHolders(Shard shard) {
    Set<String> others = holders(shard);
    others.remove(view.selfId());
    return others;
  }

  /** Names the ring and the splits. */
  String fingerprint() {
    return view.ring().fingerprint() + " " + splits.values().stream().mapToInt(Set::size).sum();
  }
}
