package io.blockring.node.cluster.membership;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.node.config.JoinEntry;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the control addresses that {@code cluster.join} names. It looks them up periodically on a
 * thread of its own, because a lookup may hang. An entry that cannot be looked up keeps the
 * addresses it had.
 */
public final class JoinList implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(JoinList.class);
  private static final Duration INTERVAL = Duration.ofSeconds(5);
  private static final int MAX_ADDRESSES = 4096;

  private final List<JoinEntry> entries;
  private final int defaultPort;
  private final Map<JoinEntry, Set<ControlAddress>> found = new ConcurrentHashMap<>();
  private final Map<JoinEntry, String> troubles = new ConcurrentHashMap<>();
  private final PeriodicTask task =
      PeriodicTask.onVirtualThread("join-list", INTERVAL, this::refresh);

  /**
   * @param defaultPort the control port where an entry names none
   */
  public JoinList(List<JoinEntry> entries, int defaultPort) {
    this.entries = List.copyOf(entries);
    this.defaultPort = defaultPort;
    for (JoinEntry entry : entries) {
      if (entry.kind() != JoinEntry.Kind.FILE) {
        // A name stands for itself until it is looked up, so status shows a name that is unknown.
        found.put(entry, Set.of(address(entry, entry.name())));
      }
    }
  }

  /** Starts the periodic lookups. */
  public void start() {
    task.startNow();
  }

  /** Returns the addresses that were found last. Never blocks. */
  public List<ControlAddress> seeds() {
    Set<ControlAddress> all = new LinkedHashSet<>();
    entries.forEach(entry -> all.addAll(found.getOrDefault(entry, Set.of())));
    return all.stream().limit(MAX_ADDRESSES).toList();
  }

  /** Looks every entry up once. */
  void refresh() {
    for (JoinEntry entry : entries) {
      try {
        found.put(entry, resolve(entry));
        troubles.remove(entry);
      } catch (IOException | IllegalArgumentException e) {
        if (!e.toString().equals(troubles.put(entry, e.toString()))) {
          LOG.warn("cluster.join {} cannot be looked up: {}", entry, e.toString());
        }
      }
    }
  }

  private Set<ControlAddress> resolve(JoinEntry entry) throws IOException {
    return switch (entry.kind()) {
      case DNS ->
          Stream.of(InetAddress.getAllByName(entry.name()))
              .map(one -> address(entry, one.getHostAddress()))
              .collect(Collectors.toSet());
      case HOST -> Set.of(address(entry, entry.name()));
      case FILE -> {
        Set<ControlAddress> all = new LinkedHashSet<>();
        for (String line : lines(Path.of(entry.name()))) {
          JoinEntry inner = JoinEntry.parse(line);
          if (inner.kind() == JoinEntry.Kind.FILE) {
            throw new IllegalArgumentException("a file of members names another file: " + line);
          }
          all.addAll(resolve(inner));
        }
        yield all;
      }
    };
  }

  private static List<String> lines(Path file) throws IOException {
    return Files.readAllLines(file).stream()
        .map(line -> line.replaceFirst("#.*", "").strip())
        .filter(line -> !line.isEmpty())
        .toList();
  }

  private ControlAddress address(JoinEntry entry, String host) {
    return new ControlAddress(host, entry.port() == 0 ? defaultPort : entry.port());
  }

  @Override
  public void close() {
    task.close();
  }
}
