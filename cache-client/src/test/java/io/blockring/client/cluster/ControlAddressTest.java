package io.blockring.client.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ControlAddressTest {
  @ParameterizedTest
  @CsvSource({"' gpu-1 ', gpu-1, 7072", "gpu-1:9, gpu-1, 9", "[::1], ::1, 7072", "[::1]:9, ::1, 9"})
  void the_port_is_optional(String text, String host, int port) {
    assertThat(ControlAddress.parse(text)).isEqualTo(new ControlAddress(host, port));
  }

  @ParameterizedTest
  @ValueSource(strings = {"gpu-1:x", "gpu-1:70000", "fd00::1", "[::1"})
  void an_error_names_the_text(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ControlAddress.parse(text))
        .withMessageContaining(text);
  }
}
