package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.Namespace.Intent;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.read.fill.FakeOrigin;
import io.blockring.node.read.fill.FakeStore;
import io.blockring.node.read.fill.FillCounters;
import io.blockring.node.read.fill.Fills;
import io.blockring.node.read.fill.FixedTiers;
import io.blockring.node.serve.control.FakeMember;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.node.warm.TwoMembers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Node a sends what it knows to node b. */
@Timeout(120)
class VersionHandoverTest {
  private static final int BLOCK = 16 * 4_096;
  private static final VolumeId VOLUME = VolumeId.of("s3://b/", "", BLOCK, "auto");

  @TempDir private Path folder;
  private final FakeOrigin origin = new FakeOrigin();
  private final Volume mounted = TestVolumes.of(origin, BLOCK, Resolver.IMMUTABLE);
  private final AtomicInteger refusals = new AtomicInteger();
  private final Resolver ofA = resolver();
  private final Resolver ofB = resolver();
  private TwoMembers members;
  private final VolumeTable volumes =
      new VolumeTable(
          List.of(
              TestVolumes.of(
                  new VolumeInfo("m", VOLUME, BLOCK, 2, Duration.ZERO),
                  origin,
                  Resolver.IMMUTABLE)));
  private VersionHandover atA;
  private VersionHandover atB;

  private static Resolver resolver() {
    Fills.Limits limits =
        new Fills.Limits(10, Duration.ofSeconds(1), Duration.ofSeconds(10), Duration.ofSeconds(1));
    return new Resolver(
        new KnownVersions(_ -> {}, System::nanoTime),
        _ -> null,
        new Fills(
                new ByteBudget(8L * BLOCK, BLOCK),
                new FakeStore(),
                new FixedTiers(List.of(), List.of()),
                limits,
                new FillCounters(),
                List.of())
            ::adopt,
        Duration.ofSeconds(5),
        name -> false,
        System::nanoTime);
  }

  @BeforeEach
  void start() throws Exception {
    FakeMember service =
        new FakeMember() {
          @Override
          protected void learn(String fromMember, byte[] versions) {
            if (refusals.getAndDecrement() > 0) {
              throw new IllegalArgumentException("who is " + fromMember + "?");
            }
            atB.take(fromMember, versions);
          }
        };
    members = new TwoMembers(folder, service);
    atB = new VersionHandover(ofB.versions(), volumes, members.control, members.b::view);
    atA = new VersionHandover(ofA.versions(), volumes, members.control, members.a::view);
  }

  @AfterEach
  void stop() {
    atA.close();
    atB.close();
    members.close();
  }

  @Test
  void who_comes_back_hears_what_was_resolved_in_its_place() throws Exception {
    Cluster a = members.a;

    ClusterView alone = a.view();
    members.meet();
    List<ObjectName> ofTheirs =
        IntStream.range(0, 100)
            .mapToObj(i -> new ObjectName(VOLUME, "k" + i))
            .filter(name -> !a.view().isOwner(name.placement().hash(0)))
            .toList();
    for (ObjectName name : ofTheirs) {
      origin.put(name.key(), "\"1\"", FakeOrigin.content(1, 10));
      resolve(ofA, name);
    }
    assertThat(origin.gets).hasValue(ofTheirs.size()).hasPositiveValue();

    refusals.set(2);
    atA.start();
    atA.follow(alone);
    atA.follow(a.view());
    while (ofB.versions().entries().count() < ofTheirs.size()) {
      Thread.sleep(5);
    }
    for (ObjectName name : ofTheirs) {
      resolve(ofB, name);
    }
    assertThat(origin.heads).as("the bytes are not asked for").hasValue(ofTheirs.size());
    assertThat(origin.gets).hasValue(ofTheirs.size());
  }

  @Test
  void the_second_candidate_gets_each_new_version() throws Exception {
    members.meet();
    atA.start();
    ObjectName name =
        IntStream.range(0, 100)
            .mapToObj(i -> new ObjectName(VOLUME, "k" + i))
            .filter(one -> members.a.view().isOwner(one.placement().hash(0)))
            .findFirst()
            .orElseThrow();
    origin.put(name.key(), "\"1\"", FakeOrigin.content(1, 10));
    ObjectMetadata version = resolve(ofA, name);
    while (ofB.versions().entries().noneMatch(entry -> version.equals(entry.metadata()))) {
      Thread.sleep(5);
    }
  }

  @Test
  void an_event_reaches_a_member_that_was_away_although_the_node_that_took_it_is_gone()
      throws Exception {
    ObjectName name = new ObjectName(VOLUME, "k");
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10));
    resolve(ofB, name);
    origin.put("k", "\"2\"", FakeOrigin.content(2, 20));
    KnownVersions gone = resolver().versions();
    gone.announceReplaced(name);
    ofA.versions().learn(KnownVersions.encode(gone.entries().iterator()));
    assertThat(resolve(ofB, name).size()).isEqualTo(10);

    members.meet();
    atA.start();
    atA.follow(members.a.view());
    while (resolve(ofB, name).size() != 20) {
      Thread.sleep(5);
    }
  }

  @Test
  void takes_nothing_from_strangers() {
    assertThatThrownBy(() -> atB.take("c", new byte[0]))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("'c'");
  }

  private ObjectMetadata resolve(Resolver resolver, ObjectName name) throws OriginException {
    return resolver.resolve(name, mounted, Intent.READ, false, null, ReadScope.forReader(20_000));
  }
}
