package io.blockring.cachectl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EscapingStreamTest {
  @Test
  void a_name_cannot_command_the_terminal() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream terminal = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    Environment environment = new Environment(Map.of(), terminal, terminal, true, null, _ -> {});
    environment.out().println("é\033[2J\r");
    environment.err().printf("%s%n", "\2330m");
    assertThat(bytes.toString(StandardCharsets.UTF_8)).isEqualTo("é\\u001b[2J\\u000d\n\\u009b0m\n");
  }
}
