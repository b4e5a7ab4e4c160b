package io.blockring.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.ReadScope;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Eventually;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.wire.v1.FactData;
import io.blockring.wire.v1.ListRequest;
import io.blockring.wire.v1.MemberRecord;
import io.blockring.wire.v1.PageData;
import io.blockring.wire.v1.PageOffer;
import io.blockring.wire.v1.PageRequest;
import io.blockring.wire.v1.Record;
import io.blockring.wire.v1.RecordStamp;
import io.blockring.wire.v1.SentPart;
import io.blockring.wire.v1.SplitRecord;
import io.blockring.wire.v1.StateExchange;
import io.blockring.wire.v1.Topology;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.WarmSetRecord;
import io.blockring.wire.v1.WriteEnd;
import io.blockring.wire.v1.WritesGrpc;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A running node among peers that send bad records, too much, or nothing. */
class HostilePeersTest {
  private static final MemberRecord MEMBER =
      MemberRecord.newBuilder().setHost("127.0.0.1").setBlockPort(1).setControlPort(1).build();

  @TempDir Path folder;

  @AutoClose
  final MemberClient peer = new MemberClient(PeerCredentials.none(), ControlClient.SILENCE);

  @Test
  @Tag("long")
  void bad_records_and_a_flood_harm_nobody_before_or_after_a_restart() throws Exception {
    try (TestedNode node = new TestedNode(folder)) {
      List<Record> bad =
          List.of(
              record("member", "empty", 1, ByteString.EMPTY),
              record("member", "host", 1, MEMBER.toBuilder().setHost("a b").build().toByteString()),
              record(
                  "member",
                  "port",
                  1,
                  MEMBER.toBuilder().setBlockPort(70_000).build().toByteString()),
              record("member", "irreplaceable", 1L << 62, MEMBER.toByteString()),
              record("member", "two\nlines", 1, MEMBER.toByteString()),
              record("held", "x/0", 1, ByteString.copyFromUtf8("no bitmap")),
              record("warm-up", "no-paths", 1, ByteString.EMPTY),
              record(
                  "warm-up",
                  "rate",
                  1,
                  WarmSetRecord.newBuilder()
                      .setSet(
                          WarmSet.newBuilder().setName("rate").addPaths("/a").setBytesPerSecond(-1))
                      .build()
                      .toByteString()),
              record("listing-index", "x", 1, ByteString.copyFromUtf8("no import")),
              record(
                  "split",
                  "nowhere",
                  1,
                  SplitRecord.newBuilder()
                      .setVolumeId("0".repeat(32))
                      .setFolder("a/")
                      .setAfter("b")
                      .build()
                      .toByteString()));
      assertThat(send(node, bad)).containsExactly("gpu-01", "slot-bits");

      ByteString large = ByteString.copyFrom(new byte[StateRecord.MAX_BODY]);
      for (int first = 0; first < 2_000; first += 200) { // 131 MB
        send(
            node,
            IntStream.range(first, first + 200)
                .mapToObj(i -> record("note", "n" + i, 1, large))
                .toList());
      }
      send(
          node,
          IntStream.range(0, 1_000)
              .mapToObj(i -> record("note", "s" + i, 1, ByteString.EMPTY))
              .toList());

      assertThat(send(node, List.of(record("member", "newcomer", 1, MEMBER.toByteString()))))
          .contains("newcomer");
      assertThat(node.admin("status")).contains("gpu-01");
    }
    assertThat(Files.size(folder.resolve("state/cluster-state")))
        .isBetween(ClusterState.MAX_BYTES / 2L, (long) ClusterState.MAX_BYTES);
    try (TestedNode node = new TestedNode(folder)) {
      assertThat(node.admin("nodes")).contains("gpu-01", "newcomer");
    }
  }

  @Test
  void a_node_whose_seeds_never_answer_is_degraded_from_its_first_status_on() throws Exception {
    try (TestedNode node = new TestedNode(folder, "--cluster.join=127.0.0.1:1,127.0.0.2:1")) {
      assertThat(node.admin("status"))
          .contains("degraded", "peers_unreachable", "do not answer: 127.0.0.1:1, 127.0.0.2:1");
      assertThat(node.get(node.address.adminPort(), "/metrics"))
          .asString()
          .containsPattern("blockring_peers_unreachable\\S* 2");

      send(node, List.of(record("member", "first-seed", 1, MEMBER.toByteString())));
      Eventually.within(
          Duration.ofSeconds(60),
          () -> !status(node).contains("peers_unreachable"),
          () -> status(node));
    }
  }

  @Test
  void no_number_or_size_from_the_wire_decides_what_a_node_spends_or_stores() throws Exception {
    Path bucket = Files.createDirectory(folder.resolve("bucket"));
    Duration minute = Duration.ofMinutes(1);
    try (TestedNode node = new TestedNode(folder, "--volumes.a.origin.url=" + bucket.toUri())) {
      ControlAddress at = node.control();
      VolumeId volume =
          VolumeId.parse(
              peer.topology(at, Topology.getDefaultInstance(), minute).getVolumes(0).getId());
      ObjectName name = new ObjectName(volume, "key");
      Identity identity = new Identity(Identity.Kind.ETAG, "e");
      ReadScope scope = ReadScope.forReader(120_000);

      Version endless = new Version(name, identity, 1L << 52, 4 << 20);
      assertThatThrownBy(() -> peer.residency(at, endless, minute)).hasMessageContaining("limit");
      Version cutOtherwise = new Version(name, identity, 8 << 20, 4096);
      assertThatThrownBy(() -> peer.fill(at, cutOtherwise, List.of(1), false, scope, _ -> {}))
          .hasMessageContaining("blocks of 4194304 bytes, not 4096");

      SentPart part = SentPart.newBuilder().setDigest("ab".repeat(16)).setLength(1L << 52).build();
      WriteEnd end =
          WriteEnd.newBuilder()
              .setBlockBytes(4096)
              .setVersion(ControlWire.wire(cutOtherwise))
              .build();
      ManagedChannel channel =
          ManagedChannelBuilder.forAddress(at.host(), at.port())
              .usePlaintext()
              .proxyDetector(_ -> null)
              .build();
      for (WriteEnd.Builder odd :
          List.of(
              end.toBuilder().addDropped(part),
              end.toBuilder().setBlockBytes(0),
              end.toBuilder().setSource(ControlWire.wire(endless)))) {
        assertThatThrownBy(() ->
                WritesGrpc.newBlockingStub(channel).withDeadlineAfter(minute).endWrite(odd.build()))
            .hasMessageContainingAll("INVALID_ARGUMENT", "a write");
      }
      channel.shutdownNow();
      ListRequest.Builder list =
          ListRequest.newBuilder().setVolumeId(volume.toString()).setMaxKeys(1);
      assertThatThrownBy(
              () -> peer.list(at, list.setStartAfter("a".repeat(1 << 20)).build(), scope))
          .hasMessageContaining("more than 32768 bytes");
      assertRefused(() -> peer.list(at, list.setStartAfter("a".repeat(5_000)).build(), scope));
      assertThat(
              ControlWire.page(peer.list(at, list.setStartAfter("a".repeat(1024)).build(), scope))
                  .entries())
          .isEmpty();
    }
  }

  @Test
  void malformed_questions_and_pages_are_refused_and_change_nothing() throws Exception {
    Path bucket = Files.createDirectory(folder.resolve("bucket"));
    Files.writeString(Files.createDirectory(bucket.resolve("d")).resolve("key"), "true");
    try (TestedNode node =
        new TestedNode(folder, "--volumes.models.origin.url=" + bucket.toUri())) {
      ControlAddress at = node.control();
      String volume =
          peer.topology(at, Topology.getDefaultInstance(), Duration.ofMinutes(1))
              .getVolumes(0)
              .getId();
      ReadScope scope = ReadScope.forReader(120_000);
      PageRequest good =
          PageRequest.newBuilder()
              .setVolumeId(volume)
              .setFolder("d/")
              .setName("d/key")
              .setNeed(PageRequest.Need.STAT)
              .build();
      for (PageRequest.Builder bad :
          List.of(
              good.toBuilder().setVolumeId("no id"),
              good.toBuilder().setFolder("d"),
              good.toBuilder().setName("elsewhere/key"),
              good.toBuilder().setName("d/" + "a".repeat(5_000)),
              good.toBuilder().setNeedValue(99))) {
        assertRefused(() -> peer.pages(at, bad.build(), scope));
      }

      long now = System.currentTimeMillis() * 1_000;
      PageData empty =
          PageData.newBuilder()
              .setVolumeId(volume)
              .setFolder("d/")
              .setSent(now)
              .setAnswered(now)
              .setLatest(now)
              .build();
      FactData fact = FactData.newBuilder().setName("key").build();
      for (PageData.Builder bad :
          List.of(
              empty.toBuilder().setVolumeId("no id"),
              empty.toBuilder().setFolder("d"),
              empty.toBuilder().setAfter("d/z").setThrough("d/a"),
              empty.toBuilder().addFacts(ByteString.copyFromUtf8("no fact")),
              empty.toBuilder().addFacts(fact.toByteString()).addFacts(fact.toByteString()),
              empty.toBuilder()
                  .addFacts(fact.toBuilder().setName("deeper/key").build().toByteString()),
              empty.toBuilder().addFacts(fact.toBuilder().setTrust(99).build().toByteString()),
              empty.toBuilder().addFacts(fact.toBuilder().setHeaders(99).build().toByteString()))) {
        for (boolean isCopy : List.of(false, true)) {
          PageOffer offer =
              PageOffer.newBuilder().addPages(bad).setNow(now).setIsCopy(isCopy).build();
          assertRefused(() -> peer.offerPages(at, offer, scope));
        }
      }
      assertThat(node.get(node.address.s3Port(), "/models/d/key")).asString().isEqualTo("true");
    }
  }

  private static void assertRefused(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            ControlException.class,
            e -> assertThat(e.kind()).as(e.getMessage()).isEqualTo(ControlException.Kind.REFUSED));
  }

  private static String status(TestedNode node) {
    try {
      return node.admin("status");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the ids of the records that the node has afterwards. */
  private List<String> send(TestedNode node, List<Record> records) throws Exception {
    StateExchange message =
        StateExchange.newBuilder()
            .setCluster("blockring")
            .setStateFingerprint("other")
            .addAllRecords(records)
            .build();
    return peer.exchange(node.control(), message, Duration.ofSeconds(60)).getDigestList().stream()
        .map(RecordStamp::getId)
        .toList();
  }

  private static Record record(String kind, String id, long version, ByteString body) {
    return Record.newBuilder()
        .setStamp(
            RecordStamp.newBuilder().setKind(kind).setId(id).setVersion(version).setAuthor("evil"))
        .setBody(body)
        .build();
  }
}
