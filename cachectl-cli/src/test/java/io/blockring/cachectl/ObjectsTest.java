package io.blockring.cachectl;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.cachectl.FakeNode.Reply;
import io.blockring.cachectl.command.Cachectl;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code cat}: all bytes or an error, never a part that looks whole. */
@Timeout(120)
class ObjectsTest {
  private static final String OBJECT = "GET /api/v1/object";
  private static final String PATH = "/models/sd/unet.safetensors";

  private final Cli cli = new Cli();
  private final byte[] bytes = new byte[1_234_567];
  private FakeNode node;

  @BeforeEach
  void start() throws IOException {
    new SplittableRandom(7).nextBytes(bytes);
    node = new FakeNode();
    cli.variables.put("CACHECTL_ADDRESS", node.address());
    node.script(OBJECT, Reply.of(200, bytes));
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void cat_writes_exactly_the_objects_bytes() {
    Cli.Run run = cli.run("cat", PATH);
    assertThat(run.code()).isZero();
    assertThat(run.bytes()).isEqualTo(bytes);
    assertThat(node.requests)
        .containsExactly("GET /api/v1/object?path=%2Fmodels%2Fsd%2Funet.safetensors");
  }

  @Test
  void cat_of_a_broken_answer_ends_with_74_and_says_where() {
    node.script(OBJECT, new Reply(200, bytes, bytes.length + 1));
    Cli.Run run = cli.run("cat", PATH);
    assertThat(run.code()).isEqualTo(74);
    assertThat(run.err()).contains(PATH + " broke off").contains("after 1234567 of 1234568 bytes");
  }

  @Test
  void cat_of_an_empty_object_writes_nothing() {
    node.script(OBJECT, Reply.of(200, new byte[0]));
    Cli.Run run = cli.run("cat", PATH);
    assertThat(run.code()).isZero();
    assertThat(run.bytes()).isEmpty();
  }

  @Test
  void cat_to_a_full_disk_ends_with_73() throws IOException {
    try (PrintStream full = new PrintStream("/dev/full", StandardCharsets.UTF_8)) {
      Environment environment =
          new Environment(cli.variables, full, System.err, false, null, _ -> {});
      assertThat(Cachectl.run(environment, "cat", PATH)).isEqualTo(73);
    }
  }

  @Test
  void an_object_that_changes_or_is_not_there_has_its_own_exit_code() {
    node.script(OBJECT, Reply.error(409, "changed"), Reply.error(404, "not_found"));
    assertThat(cli.run("cat", PATH).code()).isEqualTo(5);
    assertThat(cli.run("cat", PATH).code()).isEqualTo(66);
  }
}
