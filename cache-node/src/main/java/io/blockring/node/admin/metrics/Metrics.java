package io.blockring.node.admin.metrics;

import com.sun.management.UnixOperatingSystemMXBean;
import io.blockring.store.disk.DiskFile;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.lang.management.RuntimeMXBean;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.stream.DoubleStream;

/**
 * The page of a node's meters. A name gets the prefix {@code blockring_}, unless it describes the
 * JVM or the process. Safe for many threads.
 *
 * @param sources Micrometer holds what it reads by weak references only, and warns of a second
 *     source
 */
public record Metrics(
    PrometheusMeterRegistry registry, Tags tags, Map<String, DoubleSupplier> sources)
    implements AutoCloseable {
  /** The upper bounds of a histogram's buckets: 50 microseconds to 30 seconds. */
  private static final Duration[] BOUNDS =
      DoubleStream.of(
              0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000,
              30_000)
          .mapToObj(millis -> Duration.ofNanos(Math.round(millis * 1e6)))
          .toArray(Duration[]::new);

  /** Begins with the meters of the process. */
  public Metrics() {
    this(
        new PrometheusMeterRegistry(PrometheusConfig.DEFAULT),
        Tags.empty(),
        new ConcurrentHashMap<>());
    registry.throwExceptionOnRegistrationFailure();
    MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
    gauge("jvm_heap_used_bytes", "Java heap in use.", () -> memory.getHeapMemoryUsage().getUsed());
    gauge(
        "jvm_heap_max_bytes",
        "Largest Java heap allowed.",
        () -> memory.getHeapMemoryUsage().getMax());
    gauge(
        "jvm_non_heap_used_bytes",
        "Code, classes and the like.",
        () -> memory.getNonHeapMemoryUsage().getUsed());
    List<BufferPoolMXBean> pools = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class);
    var direct = pools.stream().filter(pool -> pool.getName().equals("direct")).toList();
    String help = "Buffers of blocks, and direct buffers that the JVM counts.";
    gauge(
        "jvm_direct_used_bytes",
        help,
        () -> {
          long counted = direct.stream().mapToLong(BufferPoolMXBean::getTotalCapacity).sum();
          return DiskFile.blockBufferBytes() + counted;
        });
    gauge(
        "jvm_threads",
        "Platform threads.",
        () -> ManagementFactory.getThreadMXBean().getThreadCount());
    List<GarbageCollectorMXBean> collectors = ManagementFactory.getGarbageCollectorMXBeans();
    counter(
        "jvm_gc_seconds",
        "Time spent in garbage collections.",
        () -> {
          var millis = collectors.stream().mapToLong(one -> Math.max(0, one.getCollectionTime()));
          return millis.sum() / 1e3;
        });
    RuntimeMXBean runtime = ManagementFactory.getRuntimeMXBean();
    gauge("process_uptime_seconds", "Since the process started.", () -> runtime.getUptime() / 1e3);
    UnixOperatingSystemMXBean system =
        ManagementFactory.getPlatformMXBean(UnixOperatingSystemMXBean.class);
    counter("process_cpu_seconds", "Processor time used.", () -> system.getProcessCpuTime() / 1e9);
    gauge("process_open_files", "File descriptors in use.", system::getOpenFileDescriptorCount);
    gauge("process_max_files", "File descriptors allowed.", system::getMaxFileDescriptorCount);
  }

  /**
   * Returns a view whose meters have one more label. The constant A_B has the value {@code a-b}.
   */
  public Metrics with(String label, Object value) {
    String text =
        value instanceof Enum<?> constant
            ? constant.name().toLowerCase(Locale.ROOT).replace('_', '-')
            : value.toString();
    return new Metrics(registry, tags.and(label, text), sources);
  }

  /** Shows a count that somebody else keeps. The first source of a series stays. */
  public void counter(String name, String help, DoubleSupplier count) {
    if (sources.putIfAbsent(name + tags, count) == null) {
      FunctionCounter.builder(prefixed(name), count, DoubleSupplier::getAsDouble)
          .tags(tags)
          .description(help)
          .register(registry);
    }
  }

  /** Shows one count for each value of a label. */
  public void counters(String name, String help, String label, Map<?, DoubleSupplier> counts) {
    counts.forEach((value, count) -> with(label, value).counter(name, help, count));
  }

  /** Shows a value that can rise and fall. The first source of a series stays. */
  public void gauge(String name, String help, DoubleSupplier value) {
    if (sources.putIfAbsent(name + tags, value) == null) {
      Gauge.builder(prefixed(name), value, DoubleSupplier::getAsDouble)
          .tags(tags)
          .description(help)
          .register(registry);
    }
  }

  /** Shows one gauge for each value of a label. */
  public void gauges(String name, String help, String label, Map<?, DoubleSupplier> gauges) {
    gauges.forEach((value, gauge) -> with(label, value).gauge(name, help, gauge));
  }

  /** Makes a histogram, and returns the function that records a duration in it. */
  public Consumer<Duration> histogram(String name, String help) {
    Timer.Builder timer = Timer.builder(prefixed(name)).tags(tags).description(help);
    return timer.serviceLevelObjectives(BOUNDS).register(registry)::record;
  }

  private static String prefixed(String name) {
    return name.startsWith("jvm_") || name.startsWith("process_") ? name : "blockring_" + name;
  }

  /** Returns all meters in Prometheus's text format. */
  public String scrape() {
    return registry.scrape();
  }

  @Override
  public void close() {
    registry.close();
  }
}
