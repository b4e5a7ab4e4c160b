package io.blockring.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The supervisor and the fstab helper, with shell scripts in place of the daemon. */
class ScriptsTest {
  @TempDir private Path folder;

  @Test
  void a_daemon_that_never_starts_again_is_given_up() throws Exception {
    assertThat(supervise("touch state/resumable; exit 3")).isEqualTo(3);
    assertThat(calls()).hasSize(30);
    assertThat(folder.resolve("state")).doesNotExist();
  }

  @Test
  void a_daemon_that_has_served_is_restarted_until_the_unmount() throws Exception {
    assertThat(supervise("touch state/resumable state/serving; [ $(wc -l <calls) = 35 ]")).isZero();
    assertThat(calls()).hasSize(35);
  }

  @Test
  void no_daemon_follows_where_the_kernel_cannot_resend() throws Exception {
    assertThat(supervise("touch state/serving; kill -KILL $$")).isEqualTo(137);
    assertThat(calls()).hasSize(1);
  }

  @Test
  void the_daemon_serves_on_when_the_new_version_cannot_take_over() throws Exception {
    String daemon =
        """
        [ "$1" != --check-takeover ] || exit 65
        until grep -q 'serves on' output; do kill -USR1 $PPID || exit 1; /bin/sleep 0.1; done
        touch survived
        """;
    supervise(daemon);
    assertThat(folder.resolve("survived")).exists();
  }

  @Test
  void a_second_supervisor_waits_for_its_turn_and_only_the_last_one_ends_the_mount()
      throws Exception {
    String daemon =
        """
        trap 'echo unmounted >>calls; exit' TERM
        touch state/resumable "runs-$1"
        while :; do /bin/sleep 0.1; done
        """;
    prepareSupervisor();
    program("daemon", daemon);
    String script =
        """
        cd "$0"
        trap 'kill $old $new 2>/dev/null' EXIT
        await() { timeout 60 sh -c "until [ -e $1 ]; do /bin/sleep 0.1; done"; }
        sh "$0/state/supervisor.sh" /nowhere "$0/daemon" old & old=$!
        await runs-old
        sh "$0/state/supervisor.sh" /nowhere "$0/daemon" new & new=$!
        await state/holder.$new
        echo stopping >>calls
        kill $old; wait $old
        await runs-new
        kill $new; wait $new
        trap - EXIT
        """;
    assertThat(run("sh", "-ec", script, "" + folder)).isZero();
    assertThat(calls()).containsExactly("old", "stopping", "new", "unmounted");
    assertThat(folder.resolve("state")).doesNotExist();
  }

  @Test
  void fstab_options_become_options_of_the_command() throws Exception {
    program("cachectl", "");
    String helper =
        "" + Files.copy(Path.of("../packaging/bin/mount.fuse.blockring"), folder.resolve("helper"));
    String options = "rw,_netdev,x-systemd.after=a,allow_other,node=a,node=b:1,gid=7,mode=0440";
    assertThat(run("sh", helper, "blockring:/models", "/mnt", "-n", "-o", options)).isZero();
    assertThat(run("sh", helper, "blockring:/models", "/mnt", "-o", "noexec")).isEqualTo(1);
    String saving = "rw,writable,node=a,staging-dir=/ssd,write-token-file=/token";
    assertThat(run("sh", helper, "blockring:/out", "/mnt", "-o", saving)).isZero();
    assertThat(run("sh", helper, "blockring:/out", "/mnt", "-o", "ro,writable")).isEqualTo(1);
    assertThat(calls())
        .containsExactly(
            "mount --allow-other --node=a --node=b:1 --gid=7 --mode=0440 /models /mnt",
            "mount --writable --node=a --staging-dir=/ssd --write-token-file=/token /out /mnt");
    calls().forEach(call -> Mount.commandLine().parseArgs(call.split(" ")));
  }

  private int supervise(String daemon) throws Exception {
    return run("sh", "" + prepareSupervisor(), "/nowhere", "" + program("daemon", daemon));
  }

  private Path prepareSupervisor() throws IOException {
    assumeTrue(Files.isWritable(Path.of("/dev/fuse")), "the supervisor opens /dev/fuse");
    Path script = Files.createDirectory(folder.resolve("state")).resolve("supervisor.sh");
    Files.copy(Path.of("src/main/resources/io/blockring/mount/supervisor.sh"), script);
    executable("sleep", "");
    return script;
  }

  /** A program that notes each call. */
  private Path program(String name, String body) throws IOException {
    return executable(name, "cd '" + folder + "'; echo \"$*\" >>calls\n" + body);
  }

  private Path executable(String name, String body) throws IOException {
    Path file = Files.writeString(folder.resolve(name), "#!/bin/sh\n" + body);
    assertThat(file.toFile().setExecutable(true)).isTrue();
    return file;
  }

  private List<String> calls() throws IOException {
    return Files.readAllLines(folder.resolve("calls"));
  }

  private int run(String... command) throws Exception {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("PATH", folder + ":" + System.getenv("PATH"));
    Process process = builder.redirectOutput(folder.resolve("output").toFile()).start();
    try {
      assertThat(process.waitFor(Duration.ofMinutes(2))).as("has ended").isTrue();
      return process.exitValue();
    } finally {
      process.destroyForcibly();
    }
  }
}
