package io.blockring.cachectl.command;

import static java.lang.Long.parseLong;

import io.blockring.client.host.NetworkLink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;

/** The kernel's counters of processors, disks and links, by the first word of their lines. */
record HostLoad(Path root, Map<String, String[]> lines) {
  static HostLoad read(Path root) throws IOException {
    Map<String, String[]> lines = new HashMap<>();
    for (String table : new String[] {"proc/stat", "proc/vmstat", "proc/net/dev"}) {
      for (String line : Files.readAllLines(root.resolve(table))) {
        String[] words = line.strip().split(" +", -1);
        lines.put(words[0], words);
      }
    }
    return new HostLoad(root, lines);
  }

  /** Adds what all programs of this host have used since these counters were read. */
  void addTo(Map<String, Object> row, long millis) throws IOException {
    HostLoad now = read(root);
    long busy = growth(now, "cpu", 1, 2, 3, 6, 7, 8);
    row.put("cpuPercent", 100 * busy / Math.max(1, busy + growth(now, "cpu", 4, 5)));
    row.put("diskBytes", 1024 * (growth(now, "pgpgin", 1) + growth(now, "pgpgout", 1)));
    String link = "lo";
    long most = 0;
    for (String name : lines.keySet()) {
      boolean isLink = name.endsWith(":") && !name.equals("lo:");
      long bytes = isLink ? Math.max(growth(now, name, 1), growth(now, name, 9)) : 0;
      link = bytes > most ? name.replace(":", "") : link;
      most = Math.max(most, bytes);
    }
    row.putAll(Map.of("link", link, "linkBytes", most));
    long megabits = new NetworkLink(root.resolve("sys/class/net/" + link)).megabits();
    if (megabits > 0) {
      row.put("linkPercent", 100 * 8 * most / (megabits * 1_000 * millis));
    }
  }

  private long growth(HostLoad now, String name, int... columns) {
    String[] from = lines.get(name);
    String[] to = now.lines.get(name);
    return from != null && to != null
        ? IntStream.of(columns).mapToLong(at -> parseLong(to[at]) - parseLong(from[at])).sum()
        : 0;
  }
}
