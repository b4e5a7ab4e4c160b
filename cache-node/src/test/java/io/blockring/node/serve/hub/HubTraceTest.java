package io.blockring.node.serve.hub;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.node.read.Outcomes;
import io.blockring.node.serve.http.TestSettings;
import java.io.IOException;
import java.net.Socket;
import org.junit.jupiter.api.Test;

class HubTraceTest {
  @Test
  @SuppressWarnings("NullAway") // A request for an unknown host reaches no repository.
  void a_stranger_cannot_choose_the_id_that_has_his_reads_logged() throws IOException {
    try (var port =
            new HubEndpoint(
                TestSettings.OBJECTS, null, _ -> false, null, null, new Outcomes(_ -> {}));
        var socket = new Socket("127.0.0.1", port.listen("127.0.0.1", 0))) {
      socket.setSoTimeout(60_000);
      String request = "GET / HTTP/1.0\r\nHost: example.org\r\nx-blockring-trace: debug-1\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(US_ASCII));

      assertThat(new String(socket.getInputStream().readAllBytes(), US_ASCII))
          .contains(" 421 ", "x-blockring-trace: ")
          .doesNotContain("debug-1");
    }
  }
}
