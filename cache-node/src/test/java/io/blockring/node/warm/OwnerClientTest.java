package io.blockring.node.warm;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.TestMetadata;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.read.fill.FakeOrigin;
import io.blockring.node.serve.control.FakeMember;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.store.StoreStatistics;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.roaringbitmap.RoaringBitmap;

/**
 * Node a, which has everything, and b, which does what {@link FakeMember} says: of each object it
 * lacks block 1, of small ones it has the last that it is asked for.
 */
@Timeout(120)
class OwnerClientTest {
  private static final int BLOCK = 4 << 20;

  /** Two members keep each of its blocks. */
  private static final VolumeInfo MODELS =
      new VolumeInfo("models", FakeMember.VOLUME.id(), BLOCK, 2, Duration.ZERO);

  private static final Namespace NAMESPACE =
      proxy(
          Namespace.class,
          method ->
              switch (method) {
                case "volumes" -> List.of(MODELS);
                case "volume" -> MODELS;
                case "open" -> object("\"1\"");
                case "openAnew" -> object("\"2\"");
                default -> throw new AssertionError(method);
              });

  private static final class HasAll extends FakeMember {
    @Override
    protected RoaringBitmap residency(Version version) {
      return RoaringBitmap.bitmapOfRange(0, 3);
    }

    @Override
    protected RoaringBitmap held(List<Version> versions) {
      return RoaringBitmap.bitmapOfRange(0, 3);
    }
  }

  @TempDir private Path folder;
  private final ReadScope scope =
      new ReadScope(
          "test", TrafficClass.WARM_UP, System.nanoTime() + Duration.ofSeconds(50).toNanos());
  private TwoMembers members;
  private MetadataCache metadata;
  private OwnerClient calls;

  private interface Answers {
    Object to(String method);
  }

  private static <T> T proxy(Class<T> type, Answers answers) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) ->
                method.getName().equals("openListed")
                    ? InvocationHandler.invokeDefault(self, method, arguments)
                    : answers.to(method.getName())));
  }

  private static OpenObject object(String etag) {
    Identity identity = new Identity(Identity.Kind.ETAG, etag);
    return OpenObject.of(
        MODELS, new ObjectName(MODELS.id(), "a"), new ObjectMetadata(identity, 10, 0, etag, ""));
  }

  @BeforeEach
  void start() throws Exception {
    members = new TwoMembers(folder, new FakeMember());
    members.meet();
    members.control.answerSelf(new HasAll().blocks());

    VolumeTable volumes =
        TestVolumes.table(List.of(TestVolumes.of(MODELS, new FakeOrigin(), Duration.ZERO)));
    ClusterState state = ClusterState.open(folder.resolve("splits"), "a");
    metadata =
        new TestMetadata(members.a, state, members.control)
            .open(folder.resolve("metadata"), volumes);
    calls =
        new OwnerClient(
            members.a,
            members.control,
            NAMESPACE,
            metadata.listings,
            volumes,
            new HashChecks(
                NAMESPACE, volumes, metadata.notes, state, members.a::view, members.control),
            1,
            null);
  }

  @AfterEach
  void stop() {
    metadata.close();
    members.close();
  }

  /** Objects so named that a is the first of a block's two owners. */
  private List<Version> ownedFirstByA(int block, long size) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i ->
            new Version(
                new ObjectName(MODELS.id(), "sd/" + i),
                new Identity(Identity.Kind.ETAG, "\"1\""),
                size,
                BLOCK))
        .filter(version -> calls.owner(version, block).equals("a"))
        .limit(2)
        .toList();
  }

  @Test
  void a_block_is_there_when_as_many_members_have_it_as_its_volume_wants() throws Exception {
    Version version = ownedFirstByA(1, 3L * BLOCK).getFirst();
    assertThat(calls.residency(version, scope)).isEqualTo(BitSet.valueOf(new long[] {0b101}));
  }

  @Test
  void so_is_a_small_object() throws Exception {
    List<Version> versions = ownedFirstByA(0, 10);
    assertThat(calls.held("a", versions, scope)).isEqualTo(BitSet.valueOf(new long[] {0b10}));
  }

  @Test
  void the_bucket_is_asked_when_it_has_listed_another_version_than_is_known() throws Exception {
    assertThat(calls.stat("/models/a", "\"1\"", scope).etag()).isEqualTo("\"1\"");
    assertThat(calls.stat("/models/a", "\"2\"", scope).etag()).isEqualTo("\"2\"");
  }

  @Test
  void small_objects_are_still_brought_in_many_at_a_time() {
    ListPage.Entry entry = new ListPage.Entry("/models/sd/a", false, 10, "\"1\"", 0);
    assertThat(calls.listed(entry)).isNotNull();
  }

  @Test
  void every_copy_needs_its_room_on_the_disk_of_its_owner() {
    long room = StoreStatistics.roomOf(BLOCK) + StoreStatistics.roomOf(10);
    assertThat(room).isGreaterThan(BLOCK + 10);
    assertThat(calls.needs(ownedFirstByA(0, BLOCK + 10).getFirst()))
        .isEqualTo(Map.of("a", room, "b", room));
  }
}
