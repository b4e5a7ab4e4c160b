package io.blockring.node.admin.api;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.Version;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadScope;
import io.blockring.warmup.WarmupCluster;
import io.blockring.warmup.WarmupResult;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.RoomReply;
import io.blockring.wire.v1.WarmSet;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A cluster in whose bucket there is nothing to warm up. */
public class EmptyCluster implements WarmupCluster {
  @Override
  public WarmupCluster withReplicas(int replicas) {
    return this;
  }

  @Override
  public WarmupCluster forGate() {
    return this;
  }

  @Override
  public boolean servesKnownNames(String path) {
    return false;
  }

  @Override
  public void originIsAway() {}

  @Override
  public List<String> excused() {
    return List.of();
  }

  @Override
  public WarmupResult checkHash(ListPage.Entry entry, boolean mayCompute, ReadScope scope) {
    return WarmupResult.OK;
  }

  @Override
  public boolean hasHashes(String path) {
    return false;
  }

  @Override
  public @Nullable String rejection(ListPage.Entry entry) {
    return null;
  }

  @Override
  public ListPage list(ListPage.Query query, ReadScope scope) {
    return new ListPage(List.of(), "");
  }

  @Override
  public ListPage listKnown(String prefix, String startAfter, ReadScope scope) {
    return new ListPage(List.of(), "");
  }

  @Override
  public OpenObject stat(String path, String listedEtag, ReadScope scope) {
    throw new AssertionError("nothing was listed");
  }

  @Override
  public WarmupResult compare(String path, ReadScope scope) {
    throw new AssertionError("nothing was listed");
  }

  @Override
  public String owner(Version version, int block) {
    throw new AssertionError("nothing was listed");
  }

  @Override
  public List<FillResult> fill(
      String member, Version version, List<Integer> blocks, ReadScope scope) {
    throw new AssertionError("nothing was listed");
  }

  @Override
  public BitSet residency(Version version, ReadScope scope) {
    throw new AssertionError("nothing was listed");
  }

  @Override
  public WarmupResult pin(Version version, ReadScope scope) {
    throw new AssertionError("nothing was listed");
  }

  @Override
  public List<String> unpin(Version version, ReadScope scope) {
    throw new AssertionError("nothing was listed");
  }

  @Override
  public Map<String, Long> needs(Version version) {
    throw new AssertionError("nothing was listed");
  }

  @Override
  public Map<String, Long> needsToPin(Version version, ReadScope scope) {
    throw new AssertionError("nothing was listed");
  }

  @Override
  public RoomReply room(String member, WarmSet set, long reservedBytes, ReadScope scope) {
    throw new AssertionError("nothing was listed");
  }

  @Override
  public Version listed(ListPage.Entry entry) {
    throw new AssertionError("nothing was listed");
  }

  @Override
  public BitSet held(String member, List<Version> versions, ReadScope scope) {
    throw new AssertionError("nothing was listed");
  }

  @Override
  public List<FillResult> fillObjects(String member, List<Version> listed, ReadScope scope) {
    throw new AssertionError("nothing was listed");
  }
}
