package io.blockring.demo;

import io.blockring.demo.ClusterPlan.VolumePlan;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** The main job in one command: a real cluster serves real files, and every byte is checked. */
public final class Demo implements Callable<Integer> {
  static final Duration TIMEOUT = Duration.ofMinutes(3);
  static final String VOLUME = "models";
  static final String WRITABLE_VOLUME = "checkpoints";

  /** Loading classes is most of what the processes of a short demo do. */
  private static final String[] QUICK_START = {
    "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote", "-XX:MetaspaceSize=128m"
  };

  @Mixin private final DemoOptions options = new DemoOptions();

  private final PrintStream out;
  private final String[] jvmFlags;

  private Demo(PrintStream out, String[] jvmFlags) {
    this.out = out;
    this.jvmFlags = jvmFlags;
  }

  public static void main(String[] arguments) {
    System.setProperty("logback.configurationFile", "demo-logback.xml");
    System.exit(run(System.out, new String[0], arguments));
  }

  /**
   * Runs the demo with what was written after {@code cachectl demo}.
   *
   * @param jvmFlags more flags for the nodes and the mount
   * @return 0 when everything was right
   */
  public static int run(PrintStream out, String[] jvmFlags, String... arguments) {
    CommandLine line = new CommandLine(new Demo(out, jvmFlags)).setCommandName("cachectl demo");
    line.setExecutionExceptionHandler(Demo::explain);
    line.setParameterExceptionHandler(Demo::refuse);
    return line.execute(arguments);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    options.check(new CommandLine(this));
    WorkDirectory work = new WorkDirectory(options.work, options.diskBytes());
    try {
      out.println("Preparing " + options.what() + " ...");
      DemoOrigin origin = work.add(DemoOrigin.of(options, work.path));
      out.printf(
          "Starting three nodes with weights 1:2:3. Everything shares this machine's %s processors ...%n",
          Runtime.getRuntime().availableProcessors());
      ClusterPlan plan = plan(origin);
      LocalCluster cluster = work.add(LocalCluster.start(work.path, plan));
      cluster.awaitReady(TIMEOUT);
      ClusterStatus.awaitOneRing(cluster, TIMEOUT);
      MountReader mount = work.add(new MountReader(work.path, cluster.node(1), plan.jvmFlags()));
      new Story(out, origin, cluster).tell(mount, options.isFull);
      if (!options.isOnce) {
        stayUp(cluster, origin, work.path);
      }
      return CommandLine.ExitCode.OK;
    } catch (IllegalStateException e) {
      if (work.isClosed()) {
        return CommandLine.ExitCode.SOFTWARE; // Ctrl-C stopped the nodes: nothing to explain.
      }
      throw e;
    } finally {
      work.close();
    }
  }

  private ClusterPlan plan(DemoOrigin origin) {
    ClusterPlan plan =
        ClusterPlan.ofWeights(1, 2, 3)
            .withVolume(VOLUME, origin.volume())
            .withEnvironment(origin.environment())
            // A node that waits for a processor of this machine is neither slow nor dead.
            .withSetting("timeouts.peer", "10s")
            .withStoreBudget(options.storeMib() + "MiB")
            .withJvmFlags(jvmFlags);
    EmbeddedBucket bucket = origin.bucket();
    if (bucket != null) { // The demo never writes into the user's own data.
      String folder = "s3://" + bucket.name() + "/" + WRITABLE_VOLUME + "/";
      VolumePlan volume = VolumePlan.bucket(folder, bucket.endpoint()).with("writable", "true");
      plan = plan.withVolume(WRITABLE_VOLUME, volume.with("writable", "cached"));
    }
    return options.isFull ? plan : plan.shortLived().withJvmFlags(QUICK_START);
  }

  private void stayUp(LocalCluster cluster, DemoOrigin origin, Path work)
      throws IOException, InterruptedException {
    cluster.node(3).start();
    LocalNode first = cluster.node(1);
    out.printf(
        """

        The faults are over, and node-3 is starting again. Try these:
           %1$s/ui/
           ./cachectl --address 127.0.0.1:%2$s status
           ./cachectl --address 127.0.0.1:%2$s why /models
           ./cachectl --address 127.0.0.1:%2$s doctor
           aws --no-sign-request --endpoint-url %3$s s3 ls s3://models/
           curl -sD - -o /dev/null '%3$s/models/%4$s'
           ls %5$s/*
        """,
        first.adminEndpoint(),
        first.ports().admin(),
        first.s3Endpoint(),
        origin.files().entries().getLast().key(),
        work);
    EmbeddedBucket bucket = origin.bucket();
    if (bucket != null) {
      bucket.proxy().heal();
      out.printf(
          """
          The bucket itself:
             export AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s
             aws --endpoint-url %s s3 ls s3://%s/
          """,
          bucket.credentials().accessKey(),
          bucket.credentials().secretKey(),
          bucket.endpoint(),
          bucket.name());
    }
    out.printf("%nCtrl-C stops everything and removes it.%n");
    new CountDownLatch(1).await();
  }

  private static int refuse(CommandLine.ParameterException wrong, String[] arguments) {
    CommandLine line = wrong.getCommandLine();
    line.getErr().println("cachectl demo: " + wrong.getMessage());
    line.getErr().println("See ./cachectl demo --help");
    return line.getCommandSpec().exitCodeOnInvalidInput();
  }

  private static int explain(Exception failure, CommandLine line, CommandLine.ParseResult parsed)
      throws Exception {
    if (failure instanceof IOException || failure instanceof IllegalStateException) {
      line.getErr().println("cachectl demo: " + failure.getMessage());
      for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
        line.getErr().println("  because: " + cause);
      }
      return CommandLine.ExitCode.SOFTWARE;
    }
    throw failure;
  }
}
