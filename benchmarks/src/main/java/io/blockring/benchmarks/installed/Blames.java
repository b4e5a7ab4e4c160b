package io.blockring.benchmarks.installed;

import io.blockring.client.peer.PeerHealth;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedMethod;
import jdk.jfr.consumer.RecordingFile;

/**
 * Counts how often a reader tells its {@code PeerHealth} that a node is at fault. Neither a mount
 * nor the Java API shows that, so the Flight Recorder counts the calls.
 */
record Blames(Jvm reader) {
  private static final List<String> METHODS =
      List.of("failed", "silent", "silentElsewhere", "slow");

  static Blames start(Jvm reader) throws IOException {
    String filter =
        METHODS.stream()
            .map(method -> PeerHealth.class.getName() + "::" + method)
            .collect(Collectors.joining(";"));
    reader.command(
        "JFR.start name=blames settings=none +jdk.MethodTiming#enabled=true"
            + " +jdk.MethodTiming#period=endChunk +jdk.MethodTiming#filter="
            + filter);
    return new Blames(reader);
  }

  /**
   * Returns the calls by method. Fails if a method is gone, so that a new name cannot pass for no
   * blame.
   */
  Map<String, Long> stop(Path folder) throws IOException {
    Path file = folder.resolve(reader.process().pid() + ".jfr");
    reader.command("JFR.stop name=blames filename=" + file);
    Map<String, Long> calls = new TreeMap<>();
    for (RecordedEvent event : RecordingFile.readAllEvents(file)) {
      if (event.getEventType().getName().equals("jdk.MethodTiming")) {
        calls.merge(
            event.<RecordedMethod>getValue("method").getName(),
            event.getLong("invocations"),
            Math::max);
      }
    }
    if (!calls.keySet().containsAll(METHODS)) {
      throw new IOException("of " + METHODS + ", the recorder found only " + calls.keySet());
    }
    return calls;
  }
}
