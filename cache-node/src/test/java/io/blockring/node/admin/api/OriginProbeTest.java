package io.blockring.node.admin.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.blockring.node.admin.http.Call;
import io.blockring.node.config.AllowedOrigins;
import io.blockring.node.config.Settings;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.wire.v1.OriginFindings.Finding;
import io.blockring.wire.v1.OriginFindings.Verdict;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OriginProbeTest {
  @TempDir Path directory;

  private static List<Finding> probe(Path path) throws Exception {
    long deadline = System.nanoTime() + 60_000_000_000L;
    byte[] body = "{\"url\": \"file://%s\"}".formatted(path).getBytes(StandardCharsets.UTF_8);
    Call call = new Call(Map.of(), Map.of(), body, null, null, "", deadline, ApiKey.ANYONE);
    var own = Settings.read(List.of("--security.declaredOrigins=file://" + path), Map.of());
    return OriginProbe.answer(call, new VolumeTable(List.of()), new AllowedOrigins(own), () -> "")
        .getFindingsList();
  }

  @Test
  void a_location_is_listed_and_a_range_of_its_first_object_with_bytes_is_read() throws Exception {
    Files.createFile(directory.resolve("a"));
    Files.write(directory.resolve("b"), new byte[100_000]);
    assertThat(probe(directory))
        .extracting(Finding::getCheck, Finding::getVerdict, Finding::getMessage)
        .containsExactly(
            tuple("list", Verdict.PASS, "2 names on the first page"),
            tuple("read", Verdict.PASS, "65536 of 100000 bytes of 'b'"));
  }

  @Test
  void what_fails_is_told_in_the_origins_own_words() throws Exception {
    assertThat(probe(directory.resolve("absent")))
        .singleElement()
        .satisfies(
            finding -> {
              assertThat(finding.getVerdict()).isEqualTo(Verdict.FAIL);
              assertThat(finding.getMessage()).contains("absent");
            });
  }
}
