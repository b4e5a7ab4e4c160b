package io.blockring.node.admin.why;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.ObjectName;
import io.blockring.client.read.Routes;
import io.blockring.node.read.BlockTiers;
import io.blockring.node.read.fill.Fills;
import io.blockring.node.serve.http.ReadTrace;
import io.blockring.node.serve.http.SendState;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.store.SsdBlockStore;
import io.blockring.wire.v1.ReadCause;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Asks the parts of this node what a sampled connection waits for at this moment. */
public record BlockWaits(
    String self,
    SsdBlockStore store,
    Fills fills,
    BlockTiers tiers,
    Routes routes,
    VolumeTable volumes) {
  /** Returns null when the connection waits for nothing. */
  @Nullable Wait of(ReadTrace.Sample sample) {
    if (sample.socket() == SendState.READER) {
      return Wait.READER;
    }
    if (sample.socket() == SendState.NETWORK || (sample.isWaiting() && sample.last().isQueued())) {
      return new Wait(ReadCause.SLOW_LINK, self, sample.reader().id());
    }
    if (!sample.isWaiting()) {
      return null;
    }
    Wait source = sourceOf(sample.last());
    return source == null ? Wait.forNode(self) : source;
  }

  /** Returns the member that this node asked for a step's block; empty when it asked none. */
  String peerOf(ReadTrace.Step step) {
    String peer = step.version == null ? null : tiers.askedFor(step.version.block(step.block));
    return peer == null ? "" : peer;
  }

  /** Returns null when this node has the bytes at hand. */
  private @Nullable Wait sourceOf(ReadTrace.Step step) {
    if (step.isOpen()) {
      return new Wait(ReadCause.SLOW_OPENS, owner(step.name.placement(), 0), "");
    }
    if (step.version == null || volumes.isBypassed(step.version)) {
      return Wait.BUCKET;
    }
    BlockKey key = step.version.block(step.block);
    String disk = store.awaitedDisk(key);
    if (disk != null) {
      return new Wait(ReadCause.SLOW_DISK, self, disk);
    }
    if (store.contains(key)) {
      return null;
    }
    String peer = tiers.askedFor(key);
    if (peer != null) {
      return Wait.forNode(peer);
    }
    if (!fills.isRunning(key)) {
      return null;
    }
    // A node fills the block of another owner only because that owner did not deliver.
    String owner = owner(step.version.placement(), step.block);
    return owner.equals(self) ? Wait.BUCKET : new Wait(ReadCause.SLOW_NODE, owner, Wait.DETOUR);
  }

  private String owner(ObjectName.Placement placement, int block) {
    List<Routes.Member> candidates = routes.candidates(placement.hash(block));
    return candidates.isEmpty() ? self : candidates.getFirst().id();
  }
}
