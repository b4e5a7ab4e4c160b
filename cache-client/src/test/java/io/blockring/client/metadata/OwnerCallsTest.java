package io.blockring.client.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.PeerAddress;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.wire.v1.FactData;
import io.blockring.wire.v1.Headers;
import io.blockring.wire.v1.PageData;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.PageRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class OwnerCallsTest {
  private static final Duration SILENCE = Duration.ofMillis(300);
  private static final VolumeInfo VOLUME =
      new VolumeInfo(
          "models", VolumeId.of("s3://models", "", 1 << 20, "auto"), 1 << 20, 1, Duration.ZERO);
  private static final ObjectMetadata METADATA =
      new ObjectMetadata(Identity.parse("v:7"), 5, 0, "", "");

  /** Takes connections and never says anything. */
  private final ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());

  private final List<PeerAddress> silentNodes = new CopyOnWriteArrayList<>();

  private final List<PageRequest> askedOfSelf = new CopyOnWriteArrayList<>();

  private final List<String> asked = new CopyOnWriteArrayList<>();

  OwnerCallsTest() throws IOException {}

  @Test
  void a_member_that_hangs_is_asked_after_the_others_from_then_on() throws Exception {
    Routes.Member hangs =
        new Routes.Member("hangs", "127.0.0.1", 1, silent.getLocalPort(), false, true);
    Routes.Member self = new Routes.Member("self", "127.0.0.1", 1, 1, true, true);
    try (silent;
        ControlClient control = new ControlClient(PeerCredentials.none(), SILENCE, SILENCE)) {
      MetadataClient client = client(List.of(hangs, self), control);
      open(client);
      assertThat(silentNodes)
          .as("the read that opened does not wait for it again")
          .containsExactly(new PeerAddress("127.0.0.1", 1));
      open(client);
      open(client);
      assertThat(asked).containsExactly("hangs", "self", "hangs", "self", "self");
    }
  }

  @Test
  void a_reader_that_leaves_says_nothing_about_the_member_and_asks_no_other() throws Exception {
    Routes.Member slow =
        new Routes.Member("slow", "127.0.0.1", 1, silent.getLocalPort(), false, true);
    Routes.Member self = new Routes.Member("self", "127.0.0.1", 1, 1, true, true);
    Duration timeout = Duration.ofSeconds(60);

    AtomicReference<Throwable> end = new AtomicReference<>();
    try (silent;
        ControlClient control = new ControlClient(PeerCredentials.none(), timeout, timeout)) {
      MetadataClient client = client(List.of(slow, self), control);
      Thread reader =
          Thread.ofVirtual()
              .start(() -> {
                try {
                  open(client);
                } catch (Exception e) {
                  end.set(e);
                }
              });
      Socket connection = silent.accept();
      reader.interrupt();
      reader.join();
      connection.close();
      assertThat(end.get()).isInstanceOf(ReadException.class);
      assertThat(askedOfSelf).isEmpty();
      assertThat(silentNodes).isEmpty();
    }
  }

  @Test
  void dead_members_are_passed_over_until_one_answers() throws Exception {
    silent.close(); // Its port refuses from now on.
    List<Routes.Member> line = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      line.add(new Routes.Member("dead-" + i, "127.0.0.1", 1, silent.getLocalPort(), false, true));
    }
    line.add(new Routes.Member("self", "127.0.0.1", 1, 1, true, true));
    try (ControlClient control = new ControlClient(PeerCredentials.none(), ControlClient.SILENCE)) {
      MetadataClient client = client(line, control);
      OpenObject object =
          client.open(VOLUME, "key", Namespace.Intent.READ, ReadScope.forReader(20_000));
      assertThat(object.size()).isEqualTo(METADATA.size());
    }
  }

  @Test
  void a_read_that_meets_a_replaced_version_tells_the_owner_which_one_is_gone() throws Exception {
    try (silent;
        ControlClient control = new ControlClient(PeerCredentials.none(), ControlClient.SILENCE)) {
      client(List.of(new Routes.Member("self", "127.0.0.1", 1, 1, true, true)), control)
          .readFailed(
              OpenObject.of(VOLUME, new ObjectName(VOLUME.id(), "key"), METADATA),
              new ReadException(ReadException.Kind.CHANGED, "412"),
              ReadScope.forReader(20_000));
      assertThat(askedOfSelf).extracting(PageRequest::getGoneIdentity).containsExactly("v:7");
    }
  }

  private MetadataClient client(List<Routes.Member> line, ControlClient control) {
    return new MetadataClient(
        new OwnerCalls(routes(line), silentNodes::add, () -> 0),
        (member, request, scope) -> {
          asked.add(member.id());
          return member.isSelf()
              ? answer(request)
              : control.pages(ControlAddress.of(member), request, scope);
        },
        control::awaitRevocations,
        System::nanoTime);
  }

  /** The answer holds only for its question, so every open asks again. */
  private PageReply answer(PageRequest request) {
    askedOfSelf.add(request);
    FactData fact =
        FactData.newBuilder()
            .setName("key")
            .setSize(METADATA.size())
            .setHeaders(1)
            .setSent(1)
            .build();
    PageData.Builder page =
        PageData.newBuilder()
            .setVolumeId(request.getVolumeId())
            .addFacts(fact.toByteString())
            .addHeaders(Headers.getDefaultInstance());
    return PageReply.newBuilder().addPages(page).setIsDirect(true).build();
  }

  private static void open(MetadataClient client) throws Exception {
    client.open(VOLUME, "key", Namespace.Intent.READ, ReadScope.forReader(20_000));
  }

  static Routes routes(List<Routes.Member> line) {
    return new Routes() {
      @Override
      public List<Member> candidates(long placementHash, int replicas) {
        return line;
      }

      @Override
      public String fingerprint() {
        return "";
      }
    };
  }
}
