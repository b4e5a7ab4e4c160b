package io.blockring.node.admin.metrics;

import com.sun.management.UnixOperatingSystemMXBean;
import io.blockring.store.disk.DiskFile;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Tag;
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
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.stream.DoubleStream;

/** A node's meters and the page that shows them. Safe for many threads. */
public final class Metrics implements AutoCloseable {
  /** The upper bounds of a histogram's buckets: 50 microseconds to 30 seconds. */
  private static final Duration[] BOUNDS =
      DoubleStream.of(
              0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000,
              30_000)
          .mapToObj(millis -> Duration.ofNanos(Math.round(millis * 1e6)))
          .toArray(Duration[]::new);

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

  /** Micrometer holds what it reads by weak references only. */
  private final List<DoubleSupplier> sources = Collections.synchronizedList(new ArrayList<>());

  /** Begins with the meters of the process. The {@code *Meters} classes add all others. */
  public Metrics() {
    registry.throwExceptionOnRegistrationFailure();
    showProcess();
  }

  private void showProcess() {
    MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
    gauge(NodeMeter.JVM_HEAP_USED_BYTES, () -> memory.getHeapMemoryUsage().getUsed());
    gauge(NodeMeter.JVM_HEAP_MAX_BYTES, () -> memory.getHeapMemoryUsage().getMax());
    gauge(NodeMeter.JVM_NON_HEAP_USED_BYTES, () -> memory.getNonHeapMemoryUsage().getUsed());
    List<BufferPoolMXBean> pools = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class);
    gauge(
        NodeMeter.JVM_DIRECT_USED_BYTES,
        () ->
            DiskFile.blockBufferBytes()
                + pools.stream()
                    .filter(pool -> pool.getName().equals("direct"))
                    .mapToLong(BufferPoolMXBean::getTotalCapacity)
                    .sum());
    gauge(NodeMeter.JVM_THREADS, () -> ManagementFactory.getThreadMXBean().getThreadCount());
    List<GarbageCollectorMXBean> collectors = ManagementFactory.getGarbageCollectorMXBeans();
    counter(
        NodeMeter.JVM_GC_SECONDS,
        () ->
            collectors.stream()
                    .mapToLong(collector -> Math.max(0, collector.getCollectionTime()))
                    .sum()
                / 1e3);
    RuntimeMXBean runtime = ManagementFactory.getRuntimeMXBean();
    gauge(NodeMeter.PROCESS_UPTIME_SECONDS, () -> runtime.getUptime() / 1e3);
    UnixOperatingSystemMXBean system =
        ManagementFactory.getPlatformMXBean(UnixOperatingSystemMXBean.class);
    counter(NodeMeter.PROCESS_CPU_SECONDS, () -> system.getProcessCpuTime() / 1e9);
    gauge(NodeMeter.PROCESS_OPEN_FILES, system::getOpenFileDescriptorCount);
    gauge(NodeMeter.PROCESS_MAX_FILES, system::getMaxFileDescriptorCount);
  }

  /**
   * Shows a count that somebody else keeps.
   *
   * @param labels one value for each label of the meter
   */
  public void counter(NodeMeter meter, DoubleSupplier count, String... labels) {
    Tags tags = tags(meter, NodeMeter.Type.COUNTER, labels);
    sources.add(count);
    FunctionCounter.builder(meter.baseName(), count, DoubleSupplier::getAsDouble)
        .tags(tags)
        .description(meter.help())
        .register(registry);
  }

  /** Shows a value that can rise and fall. */
  public void gauge(NodeMeter meter, DoubleSupplier value, String... labels) {
    Tags tags = tags(meter, NodeMeter.Type.GAUGE, labels);
    sources.add(value);
    Gauge.builder(meter.baseName(), value, DoubleSupplier::getAsDouble)
        .tags(tags)
        .description(meter.help())
        .register(registry);
  }

  /** Makes a histogram, and returns the function that records a duration in it. */
  public Consumer<Duration> histogram(NodeMeter meter, String... labels) {
    Timer timer =
        Timer.builder(meter.baseName())
            .tags(tags(meter, NodeMeter.Type.HISTOGRAM, labels))
            .description(meter.help())
            .serviceLevelObjectives(BOUNDS)
            .register(registry);
    return timer::record;
  }

  private static Tags tags(NodeMeter meter, NodeMeter.Type type, String... values) {
    if (meter.type() != type || meter.labels().size() != values.length) {
      throw new IllegalArgumentException(
          "%s is a %s with labels %s, not a %s with %s"
              .formatted(meter, meter.type(), meter.labels(), type, values.length));
    }
    List<Tag> tags = new ArrayList<>();
    for (int i = 0; i < values.length; i++) {
      tags.add(Tag.of(meter.labels().get(i), values[i]));
    }
    return Tags.of(tags);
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
