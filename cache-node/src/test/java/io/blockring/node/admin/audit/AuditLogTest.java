package io.blockring.node.admin.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.wire.v1.AuditEntry;
import io.blockring.wire.v1.AuditQuery;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditLogTest {
  private static final int FILE_BYTES = 64 << 10;
  private Path folder;
  private AuditLog log;

  @BeforeEach
  void open(@TempDir Path state) {
    folder = state.resolve("audit");
    log = new AuditLog(folder, "gpu-01", FILE_BYTES);
  }

  @AfterEach
  void close() {
    log.close();
  }

  private static AuditEntry.Builder done(String action, String path) {
    return AuditEntry.newBuilder().setAction(action).setPath(path).setOutcome("done");
  }

  private static AuditQuery.Builder below(String path) {
    return AuditQuery.newBuilder().setPath(path).setLimit(10);
  }

  private List<String> paths(AuditQuery.Builder query) {
    return log.search(query.build()).getEntriesList().stream().map(AuditEntry::getPath).toList();
  }

  @Test
  void a_search_finds_a_folder_a_link_and_both_names_of_a_rename() {
    log.add(done("write", "/v/run/a"));
    log.add(done("delete", "/v/run-2/a").setOutcome("refused"));
    log.add(done("rename", "/v/tmp").setTo("/v/run/b"));
    log.add(done("delete", "/v/latest.rclonelink"));

    assertThat(paths(below("/v/run"))).containsExactlyInAnyOrder("/v/run/a", "/v/tmp");
    assertThat(paths(below("/v/latest"))).hasSize(1);
    assertThat(paths(below("/").setAction("delete").setOutcome("done")))
        .containsExactly("/v/latest.rclonelink");
    assertThat(paths(below("/").setBefore("2000-01-01"))).isEmpty();
    assertThat(paths(below("/").setBefore("2999-01-01").setLimit(3)))
        .isEqualTo(paths(below("/")).subList(1, 4));
  }

  @Test
  void a_name_forges_neither_a_line_nor_a_field() throws Exception {
    String name = "/v/ü\"}\r\n\u2028{\"path\":\"/v/forged\"}\\";
    log.add(done("write", name));

    assertThat(paths(below(name))).containsExactly(name);
    assertThat(paths(below("/v/forged"))).isEmpty();
    Path file = folder.resolve("writes.jsonl");
    assertThat(Files.readString(file)).matches("[ -~]+\n");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
  }

  @Test
  void floods_stay_bounded_and_leave_the_record_of_a_deletion() {
    log.add(done("delete", "/v/best.pt").setUser(1002));
    for (int i = 0; i < 2_000; i++) {
      log.add(done("append", "/v/log").setUser(1002));
      log.add(done("delete", "/v/own").setUser(1002));
      log.add(done("delete", "/v/other").setUser(1002).setOutcome("refused"));
    }

    assertThat(paths(below("/v/best.pt"))).hasSize(1);
    assertThat(folder.toFile().listFiles())
        .hasSize(1 + 3 * AuditLog.FILES)
        .extracting(File::length)
        .allMatch(bytes -> bytes <= FILE_BYTES);
  }

  @Test
  void a_line_that_the_disk_refuses_is_counted() throws Exception {
    Files.createFile(folder);
    log.add(done("delete", "/v/a"));
    log.close();

    assertThat(log.lostLines()).isOne();
  }

  @Test
  void a_torn_line_does_not_spoil_the_next() throws Exception {
    Files.writeString(Files.createDirectory(folder).resolve("changes.jsonl"), "{\"time\":\"20");
    log.add(done("delete", "/v/a"));

    assertThat(paths(below("/"))).containsExactly("/v/a");
  }

  @Test
  void the_attempts_of_one_failed_save_give_one_line() {
    for (int i = 0; i < 3; i++) {
      log.add(done("write", "/v/failed").setOutcome("failed"));
      log.add(done("write", "/v/saved").setSize(i));
    }

    assertThat(paths(below("/v/failed"))).hasSize(1);
    assertThat(paths(below("/v/saved"))).hasSize(3);
  }

  @Test
  void an_address_is_spelled_as_in_top() {
    log.add(done("write", "/v/a").setAddress("fe80:0:0:0:0:0:0:1%2"));

    assertThat(log.search(below("/").build()).getEntries(0).getAddress()).isEqualTo("fe80::1");
  }
}
