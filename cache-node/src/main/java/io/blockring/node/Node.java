package io.blockring.node;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.node.admin.stats.LocalStats;
import io.blockring.node.config.LimitSettings;
import io.blockring.node.config.LimitSettings.Pool;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.Settings;
import io.blockring.node.config.SettingsException;
import io.blockring.node.config.StartException;
import io.blockring.node.warm.Background;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cache node as a process. Exits with status 0 after SIGTERM, with 78 when the settings are
 * wrong and with 69 when something the node needs is not to be had; both say what to change on
 * standard error.
 */
public final class Node {
  private static final int STOPPED = 0;
  private static final int BAD_SETTINGS = 78;
  private static final int CANNOT_START = 69;
  private static final Duration SHRINK_INTERVAL = Duration.ofSeconds(20);

  private static final String HELP =
      """
      Starts a node of a Blockring cluster.

        cachectl serve [FILE] [--SECTION.KEY=VALUE]...
        cachectl serve --help | --version | --list-flags

      FILE holds the settings in YAML; --config FILE and BLOCKRING_CONFIG name it too.
      Flags override variables, and variables override the file.

      Without settings it listens on this host only, on ports 7070 to 7073, and has no volume.
      This node serves a bucket as /models:

        cachectl serve --volumes.models.origin.url=s3://acme-models

      --check starts nothing: it checks the settings, keys and certificates, and reads each bucket.
      docs/reference/settings.md describes every setting, with its default and its variable.
      """;

  private Node() {}

  /**
   * @param arguments the settings file and {@code --section.key=value}, see
   *     docs/reference/settings.md
   */
  public static void main(String[] arguments) throws InterruptedException {
    if (List.of(arguments).contains("--help") || List.of(arguments).contains("-h")) {
      System.out.print(HELP);
      return;
    }
    if (List.of(arguments).contains("--version")) {
      System.out.println("blockring " + LocalStats.version());
      return;
    }
    if (List.of(arguments).contains("--list-flags")) {
      System.out.println(
          "--check\n--config=FILE\n--help\n--insecure\n--trusted-network\n--version");
      Settings.flags().forEach(System.out::println);
      return;
    }
    setIfUnset("logback.configurationFile", "blockring-logback.xml");
    Logger log = LoggerFactory.getLogger(Node.class);
    try {
      List<String> given = new ArrayList<>(List.of(arguments));
      boolean isCheck = given.remove("--check");
      NodeSettings settings = Settings.read(given, System.getenv(), log::warn);
      if (isCheck) {
        System.exit(StartCheck.passes(settings, System.out::println) ? STOPPED : CANNOT_START);
      }
      boundSharedPools(settings.limits());
      // Netty would follow every 128th buffer, and compile each hit for two kinds of buffers.
      setIfUnset("io.netty.leakDetection.level", "disabled");
      // Hazelcast logs its first lines before it reads its configuration.
      setIfUnset("hazelcast.logging.type", "slf4j");
      settings.checkOpenFiles();
      RunningNode node = new RunningNode(settings);
      Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(node, log), "shutdown"));
      log.info("{}", node.greeting());
      notifySystemd(log);
      PeriodicTask.onPlatformThread("heap-shrinker", SHRINK_INTERVAL, Node::shrinkHeap).start();
      Background.includeHelpers();
      Thread.currentThread().join(); // Only a signal ends a node.
    } catch (StartException e) {
      log.debug("start failed", e);
      System.err.println("blockring node: " + e.getMessage());
      System.exit(e instanceof SettingsException ? BAD_SETTINGS : CANNOT_START);
    }
  }

  /** Ends {@code systemctl start}. Java has no Unix datagram sockets, so a program sends it. */
  private static void notifySystemd(Logger log) {
    if (System.getenv("NOTIFY_SOCKET") == null) {
      return;
    }
    try {
      new ProcessBuilder("systemd-notify", "--ready").inheritIO().start();
    } catch (IOException e) {
      log.warn("systemd does not know that the node is ready: {}", e.getMessage());
    }
  }

  /**
   * Gives the host back the heap that a burst of work has made grow. G1 shrinks it only in a
   * marking cycle, and a nearly empty heap causes none. So this asks for one, unless it would stop
   * all threads.
   */
  private static void shrinkHeap() {
    var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    long initialBytes = Long.parseLong(jvm.getVMOption("InitialHeapSize").getValue());
    if (Runtime.getRuntime().totalMemory() > initialBytes + initialBytes / 4
        && Boolean.parseBoolean(jvm.getVMOption("UseG1GC").getValue())
        && Boolean.parseBoolean(jvm.getVMOption("ExplicitGCInvokesConcurrent").getValue())) {
      System.gc();
    }
  }

  /** Sets properties that the JVM and Netty read at their first use, which comes later. */
  private static void boundSharedPools(LimitSettings limits) {
    setIfUnset("jdk.virtualThreadScheduler.parallelism", limits.threads(Pool.REQUESTS));
    setIfUnset("java.util.concurrent.ForkJoinPool.common.parallelism", limits.threads(Pool.COMMON));
    // gRPC's loops; and how many arenas Netty's allocator has.
    setIfUnset("io.netty.eventLoopThreads", limits.threads(Pool.CONTROL_LOOPS));
    setIfUnset("io.netty.availableProcessors", limits.processors());
  }

  private static void setIfUnset(String property, Object value) {
    System.getProperties().putIfAbsent(property, value.toString());
  }

  /** Left to itself the JVM would exit with 143, as if the signal had broken something off. */
  private static void stop(RunningNode node, Logger log) {
    log.info("stopping; slots and blocks stay this node's");
    node.close();
    log.info("stopped");
    Runtime.getRuntime().halt(STOPPED);
  }
}
