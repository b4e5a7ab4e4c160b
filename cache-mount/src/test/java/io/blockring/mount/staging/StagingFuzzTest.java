package io.blockring.mount.staging;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.mount.Fuzzer;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.staging.FakeBucket.Fault;
import io.blockring.mount.staging.FakeBucket.Stored;
import io.blockring.mount.staging.Host.Handle;
import io.blockring.mount.staging.Host.Mode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StagingFuzzTest {
  private static final String KEY = "run/file";
  private static final String OLD = "old line\n".repeat(500);
  private static final String NEW = "new line\n".repeat(1_000);

  @TempDir Path folder;

  @Test
  void a_damaged_state_is_named_or_does_no_harm() {
    Fuzzer.run(40, odd -> retryAfterDamage(odd, ".state"));
  }

  @Test
  void damaged_bytes_or_sums_never_give_the_bucket_a_wrong_object() {
    Fuzzer.run(40, odd -> retryAfterDamage(odd, odd.oneIn(3) ? ".sums" : ".data"));
  }

  private void retryAfterDamage(Fuzzer odd, String ending) throws Exception {
    ListedBucket bucket = new ListedBucket();
    bucket.put(KEY, OLD);
    Mode mode = odd.pick(List.of(Mode.TRUNCATE, Mode.APPEND, Mode.IN_PLACE));
    try (Host host = new Host(Files.createTempDirectory(folder, ""), bucket)) {
      Handle handle = host.open(1, KEY, mode).write(NEW);
      bucket.fault = odd.oneIn(2) ? Fault.AWAY : Fault.DENIED;
      assertThat(handle.close()).isNotZero();
      bucket.fault = Fault.NONE;
      Path damaged = handle.file().path().resolveSibling(handle.file().name + ending);
      Files.write(damaged, odd.bytes(Files.readAllBytes(damaged)));

      try {
        host.restart(odd.oneIn(2));
        host.journal
            .unsaved("/")
            .forEach(one -> assertThat(Journal.Entry.parse(one.line())).isEqualTo(one));
        host.journal.retry(0, "/", "");
      } catch (IOException e) {
        assertThat(e).hasMessageContaining(damaged.getFileName() + " is damaged");
      } catch (ErrnoException e) {
        assertThat(host.states()).hasSize(1);
      }
    }

    assertThat(bucket.objects.keySet()).containsExactly(KEY);
    String text = bucket.text(KEY);
    // A log that has lost its end is still worth saving.
    boolean isRight =
        mode == Mode.APPEND
            ? text.startsWith(OLD) && (OLD + NEW).startsWith(text)
            : text.equals(OLD) || text.equals(mode == Mode.TRUNCATE ? NEW : OLD + NEW);
    assertThat(isRight).as("%s has left %d bytes", mode, text.length()).isTrue();
  }

  @Test
  void an_append_arrives_once_whatever_odd_receipts_the_object_has() throws IOException {
    ListedBucket bucket = new ListedBucket();
    try (Host host = new Host(folder, bucket)) {
      Fuzzer.run(
          40,
          odd -> {
            bucket.put(KEY, "first\n");
            Handle handle = host.open(1, KEY, Mode.APPEND).write("own\n");
            String receipts = odd.text("a:" + handle.file().name + ":6,b:0123456789ab:10");
            bucket.objects.put(
                KEY, new Stored("first\nother\n", "\"other\"", odd.text("id"), receipts));

            assertThat(handle.close()).isZero();
            host.journal.publishLogs();
            assertThat(bucket.text(KEY)).as(receipts).isEqualTo("first\nother\nown\n");
          });
    }
  }
}
