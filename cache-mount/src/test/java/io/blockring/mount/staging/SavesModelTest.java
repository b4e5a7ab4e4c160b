package io.blockring.mount.staging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.staging.FakeBucket.Fault;
import io.blockring.mount.staging.Host.Mode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Four processes on two mounts save, delete and append at random, while the bucket fails and
 * daemons and mounts are killed. A small model says what each call returns and what the bucket has.
 */
class SavesModelTest extends TwoHosts {
  private static final String LOG = "logs/all";

  /** A checkpoint that is open, or whose close has failed. */
  private record Save(int user, String key, String text, String base, Host.Handle handle) {}

  private final Map<String, String> objects = new HashMap<>();
  private final Map<Integer, Save> open = new HashMap<>();
  private final Map<Integer, Host.Handle> openLogs = new HashMap<>();
  private final Map<Save, Fault> failed = new HashMap<>();
  private final List<String> lines = new ArrayList<>();

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void the_bucket_follows_the_model(long seed) throws Exception {
    Random random = new Random(seed);
    for (int step = 0; step < 400; step++) {
      int user = random.nextInt(4);
      // Each user shares its names with one user of the other mount.
      String key =
          List.of("a/", "a/deep/", "b/").get(random.nextInt(3))
              + user / 2
              + "-"
              + random.nextInt(2);
      switch (random.nextInt(12)) {
        case 0, 1, 2, 3 -> openOrClose(user, key, "\0" + step);
        case 4 -> unlink(user, key);
        case 5, 6, 7 -> append(user, "" + step, random.nextBoolean());
        case 8 ->
            bucket.fault =
                List.of(Fault.NONE, Fault.NONE, Fault.AWAY, Fault.DENIED).get(random.nextInt(4));
        case 9 -> retry(user);
        case 10 -> host(user).journal.publishLogs();
        default -> restart(user, random.nextInt(3) > 0);
      }
      Map<String, String> found = new HashMap<>();
      bucket.objects.forEach((name, object) -> found.put(name, object.text()));
      found.remove(LOG);
      assertThat(found).as("after step %d", step).isEqualTo(objects);
    }
    bucket.fault = Fault.NONE;
    for (Host host : List.of(here, there)) {
      host.restart(false);
      host.journal.retry(0, "/runs/logs/", "");
    }
    assertThat(bucket.text(LOG).lines()).containsExactlyInAnyOrderElementsOf(lines);
  }

  private Host host(int user) {
    return user % 2 == 0 ? here : there;
  }

  private void openOrClose(int user, String key, String text) throws ErrnoException {
    Save save = open.remove(user);
    if (save != null) {
      close(save);
    } else if (isHeldBack(user, key, key.replaceAll("[^/]*$", "") + "[^/]*")) {
      assertThatThrownBy(() -> host(user).open(user, key, Mode.TRUNCATE))
          .hasMessageContaining("held back");
    } else {
      Host.Handle handle = host(user).open(user, key, Mode.TRUNCATE).write(text);
      save = new Save(user, key, text, objects.getOrDefault(key, ""), handle);
      open.put(user, save);
      if (hasFailed(user, key)) { // The second attempt comes when the bucket is well.
        bucket.fault = Fault.NONE;
        openOrClose(user, key, text);
      }
    }
  }

  private void close(Save save) throws ErrnoException {
    assertThat(save.handle.close() == 0).as("%s", save).isEqualTo(bucket.fault == Fault.NONE);
    if (bucket.fault == Fault.NONE) {
      objects.put(save.key, save.text);
      failed.keySet().removeIf(old -> old.user == save.user && old.key.equals(save.key));
    } else {
      failed.put(save, bucket.fault);
    }
  }

  private boolean hasFailed(int user, String key) {
    return failed.keySet().stream().anyMatch(save -> save.user == user && save.key.matches(key));
  }

  private boolean isHeldBack(int user, String key, String near) {
    return !hasFailed(user, key) && hasFailed(user, near);
  }

  private void unlink(int user, String key) throws ErrnoException {
    if (isHeldBack(user, key, key.charAt(0) + "/.*")) {
      assertThatThrownBy(() -> host(user).unlink(user, key)).hasMessageContaining("held back");
    } else if (!open.containsKey(user) && !hasFailed(user, key)) {
      host(user).unlink(user, key);
      objects.remove(key);
    }
  }

  private void append(int user, String line, boolean staysOpen) throws ErrnoException {
    Host.Handle log =
        openLogs.containsKey(user)
            ? openLogs.remove(user)
            : host(user).open(user, LOG, Mode.APPEND);
    log.write(line + "\n");
    lines.add(line);
    if (staysOpen) {
      openLogs.put(user, log);
    } else {
      assertThat(log.close() == 0 || bucket.fault != Fault.NONE).isTrue();
    }
  }

  private void retry(int user) throws InterruptedException {
    bucket.fault = Fault.NONE;
    host(user).journal.retryPending();
    for (Save save : List.copyOf(failed.keySet())) {
      if (save.user % 2 == user % 2
          && failed.remove(save, Fault.AWAY)
          && save.base.equals(objects.getOrDefault(save.key, ""))) {
        objects.put(save.key, save.text);
      }
    }
  }

  private void restart(int user, boolean isTakeover) throws IOException {
    host(user).restart(isTakeover);
    if (!isTakeover) {
      open.keySet().removeIf(other -> other % 2 == user % 2);
      openLogs.keySet().removeIf(other -> other % 2 == user % 2);
    }
  }
}
