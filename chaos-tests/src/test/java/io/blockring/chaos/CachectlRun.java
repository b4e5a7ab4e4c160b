package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.cachectl.Environment;
import io.blockring.cachectl.command.Cachectl;
import io.blockring.demo.LocalNode;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * One run of {@code cachectl}, in this process.
 *
 * @param code the exit status
 * @param bytes the standard output
 */
record CachectlRun(int code, byte[] bytes, String err) {

  /** Runs a command against a node, with time for a busy machine. */
  static CachectlRun at(LocalNode node, String... command) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Environment environment =
        new Environment(
            Map.of("CACHECTL_ADDRESS", node.host().bound() + ":" + node.ports().admin()),
            new PrintStream(out, true, StandardCharsets.UTF_8),
            new PrintStream(err, true, StandardCharsets.UTF_8),
            false,
            null,
            Thread::sleep);
    List<String> patient = new ArrayList<>(List.of(command));
    patient.addAll(List.of("--timeout", "3m"));
    int code = Cachectl.run(environment, patient.toArray(String[]::new));
    return new CachectlRun(code, out.toByteArray(), err.toString(StandardCharsets.UTF_8));
  }

  String out() {
    return new String(bytes, StandardCharsets.UTF_8);
  }

  void assertSuccess() {
    assertThat(code).as("%s%s", out(), err).isZero();
  }
}
