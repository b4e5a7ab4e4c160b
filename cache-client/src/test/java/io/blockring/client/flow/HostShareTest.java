package io.blockring.client.flow;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostShareTest {
  @ParameterizedTest
  @CsvSource({
    "1, 1, 1, 256, 64",
    "2, 24, 2, 256, 64",
    "32, 256, 8, 1024, 256",
    "128, 2048, 32, 4096, 1024",
    "128, 2, 8, 256, 64",
    "384, 8192, 96, 4096, 1024"
  })
  void the_share_follows_processors_and_memory(
      int hostProcessors, long hostGib, int processors, long bufferMib, int requests) {
    HostShare share = new HostShare(hostProcessors, hostGib << 30);
    assertThat(share.processors()).isEqualTo(processors);
    assertThat(share.bufferBytes()).isEqualTo(bufferMib << 20);
    assertThat(HostShare.requests(share.bufferBytes())).isEqualTo(requests);
  }

  @ParameterizedTest
  @CsvSource({"1, 64", "8, 64", "12, 96", "32, 256"})
  void a_limit_grows_beyond_8_processors_and_never_shrinks(int processors, int limit) {
    assertThat(HostShare.scale(64, processors)).isEqualTo(limit);
  }
}
