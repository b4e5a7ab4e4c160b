package io.blockring.origin.remote;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.origin.OriginLimits;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Where a redirect may lead. */
class FenceTest {
  private final Fence fence =
      new Fence(URI.create("https://hub.test/hf"), "store.test, 10.2.0.0/16, 127.0.0.1:9000");

  @Test
  void one_internal_address_of_a_name_is_enough_to_refuse_it() {
    for (String address :
        "127.0.0.1 0.0.0.0 169.254.169.254 10.3.0.1 172.31.0.1 192.168.0.1 100.100.100.200 :: ::1 ::ffff:10.0.0.1 fe80::1%1 fd00:ec2::254"
            .split(" ")) {
      assertThatThrownBy(() -> check("https://cdn.test", "8.8.8.8", address), "%s", address)
          .isInstanceOf(Fence.Closed.class);
    }
    assertThatThrownBy(() -> check("http://hub.test:7073", "127.0.0.1"))
        .isInstanceOf(Fence.Closed.class);
  }

  @Test
  void public_and_named_hosts_pass() throws IOException {
    check("https://cdn.test", "8.8.8.8", "2600:9000::1", "10.2.3.4");
    check("https://hub.test:443", "127.0.0.1");
    check("https://hub.test:8443", "10.9.0.1");
    check("https://eu.store.test", "192.168.0.1");
    check("http://localhost:9000", "127.0.0.1");
  }

  @Test
  void a_proxy_is_no_way_around_the_fence() {
    var network = new HostNetwork(Map.of("all_proxy", "http://127.0.0.1:1"), List.of());
    try (Http http = new Http(network, OriginLimits.DEFAULT, fence)) {
      Map.of(
              "https://10.3.0.1",
              "internal address",
              "http://cdn.test",
              "without TLS",
              "https://8.8.8.8",
              "nothing listens")
          .forEach((uri, why) ->
              assertThatThrownBy(() -> http.send("GET", URI.create(uri), Map.of(), null))
                  .hasMessageContaining(why));
    }
  }

  private void check(String server, String... addresses) throws IOException {
    fence.check(URI.create(server), Stream.of(addresses).map(InetAddress::ofLiteral).toList());
  }
}
