package io.blockring.client.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.PeerAddress;
import io.blockring.client.peer.PeerHealth;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class OpensTest {
  private static final Duration SILENCE = Duration.ofMillis(300);
  private static final VolumeInfo VOLUME =
      new VolumeInfo(
          "models", VolumeId.of("s3://models", "", 1 << 20, "auto"), 1 << 20, 1, Duration.ZERO);
  private static final ObjectMetadata METADATA = new ObjectMetadata(null, 5, 0, "", "");

  /** Takes connections and never says anything. */
  private final ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());

  private final PeerHealth blockPorts = new PeerHealth(PeerSettings.defaults(), System::nanoTime);

  OpensTest() throws IOException {}

  @Test
  void a_member_that_hangs_is_asked_after_the_others_from_then_on() throws Exception {
    Routes.Member hangs =
        new Routes.Member("hangs", "127.0.0.1", 1, silent.getLocalPort(), false, true);
    Routes.Member self = new Routes.Member("self", "127.0.0.1", 1, 1, true, true);
    try (silent;
        ControlClient control = new ControlClient(PeerCredentials.none(), SILENCE, SILENCE)) {
      Opens opens =
          new Opens(
              routes(List.of(hangs, self)),
              control,
              (name, intent, isFresh, last, scope) -> METADATA,
              blockPorts);
      assertThat(nanosOfOpen(opens)).isGreaterThanOrEqualTo(SILENCE.toNanos());
      assertThat(blockPorts.mayAsk(new PeerAddress("127.0.0.1", 1)))
          .as("the read that opened does not wait for it again")
          .isFalse();
      assertThat(nanosOfOpen(opens)).isGreaterThanOrEqualTo(SILENCE.toNanos());
      assertThat(nanosOfOpen(opens)).as("after two silences").isLessThan(SILENCE.toNanos());
    }
  }

  @Test
  void a_reader_that_leaves_says_nothing_about_the_member_and_asks_no_other() throws Exception {
    Routes.Member slow =
        new Routes.Member("slow", "127.0.0.1", 1, silent.getLocalPort(), false, true);
    Routes.Member self = new Routes.Member("self", "127.0.0.1", 1, 1, true, true);
    Duration timeout = Duration.ofSeconds(60);
    AtomicBoolean isSelfAsked = new AtomicBoolean();
    AtomicReference<Throwable> end = new AtomicReference<>();
    try (silent;
        ControlClient control = new ControlClient(PeerCredentials.none(), timeout, timeout)) {
      Opens opens =
          new Opens(
              routes(List.of(slow, self)),
              control,
              (name, intent, isFresh, last, scope) -> {
                isSelfAsked.set(true);
                return METADATA;
              },
              blockPorts);
      Thread reader =
          Thread.ofVirtual()
              .start(
                  () -> {
                    try {
                      nanosOfOpen(opens);
                    } catch (Exception e) {
                      end.set(e);
                    }
                  });
      Socket connection = silent.accept();
      reader.interrupt();
      reader.join();
      connection.close();
      assertThat(end.get()).isInstanceOf(ReadException.class);
      assertThat(isSelfAsked).isFalse();
      assertThat(blockPorts.mayAsk(new PeerAddress("127.0.0.1", 1))).isTrue();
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
    try (ControlClient control = new ControlClient(PeerCredentials.none())) {
      Opens opens =
          new Opens(
              routes(line), control, (name, intent, isFresh, last, scope) -> METADATA, blockPorts);
      OpenObject object =
          opens.open(VOLUME, "key", Namespace.Intent.READ, false, ReadScope.forReader(20_000));
      assertThat(object.size()).isEqualTo(METADATA.size());
    }
  }

  @Test
  void a_read_that_meets_a_replaced_version_makes_the_resolver_ask_the_bucket() throws Exception {
    CompletableFuture<Boolean> asked = new CompletableFuture<>();
    Opens.Self resolver =
        (name, intent, isFresh, last, scope) -> {
          asked.complete(isFresh);
          return METADATA;
        };
    try (silent;
        ControlClient control = new ControlClient(PeerCredentials.none())) {
      Routes self = routes(List.of(new Routes.Member("self", "127.0.0.1", 1, 1, true, true)));
      new Opens(self, control, resolver, blockPorts)
          .readFailed(
              OpenObject.of(VOLUME, new ObjectName(VOLUME.id(), "key"), METADATA),
              new ReadException(ReadException.Kind.CHANGED, "412"),
              ReadScope.forReader(20_000));
      assertThat(asked.get(60, TimeUnit.SECONDS)).isTrue();
    }
  }

  private static long nanosOfOpen(Opens opens) throws Exception {
    long start = System.nanoTime();
    opens.open(VOLUME, "key", Namespace.Intent.READ, false, ReadScope.forReader(20_000));
    return System.nanoTime() - start;
  }

  private static Routes routes(List<Routes.Member> line) {
    return new Routes() {
      @Override
      public List<Member> candidates(long placementHash, int replicas) {
        return line;
      }

      @Override
      public List<Member> previousOwners(long placementHash) {
        return List.of();
      }

      @Override
      public String fingerprint() {
        return "";
      }
    };
  }
}
