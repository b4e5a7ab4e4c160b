package io.blockring.benchmarks.installed;

import com.sun.tools.attach.AttachNotSupportedException;
import com.sun.tools.attach.VirtualMachine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Another Java process, which is looked at from outside, so that it runs with its own flags. */
record Jvm(ProcessHandle process) {
  private static final Pattern THREAD = Pattern.compile(" allocated=(\\d+)([BKMG]) .* nid=(\\w+)");

  /** Returns those of some programs and their children that run Java. */
  static List<Jvm> of(List<Process> programs) {
    return Cost.processes(programs).stream()
        .filter(one -> one.info().command().orElse("").endsWith("/java"))
        .map(Jvm::new)
        .toList();
  }

  /** The name of its jar, like {@code cache-node}. */
  String name() {
    List<String> words = List.of(process.info().arguments().orElse(new String[0]));
    int option = words.indexOf("-jar");
    return option < 0 ? "java" : words.get(option + 1).replaceAll(".*/|\\.jar$", "");
  }

  /** The bytes of heap that each living thread has allocated, to three digits or more. */
  Map<String, Long> allocatedBytes() throws IOException {
    Map<String, Long> bytes = new HashMap<>();
    for (Matcher line = THREAD.matcher(command("Thread.print -e")); line.find(); ) {
      bytes.put(
          line.group(3), Long.parseLong(line.group(1)) << (10 * "BKMG".indexOf(line.group(2))));
    }
    if (bytes.isEmpty()) {
      throw new IOException("the threads of " + name() + " do not say what they have allocated");
    }
    return bytes;
  }

  /** Does what {@code jcmd} does, without the start of a JVM for each command. */
  String command(String line) throws IOException {
    try {
      VirtualMachine machine = VirtualMachine.attach("" + process.pid());
      try (var answer =
          (InputStream)
              machine.getClass().getMethod("executeJCmd", String.class).invoke(machine, line)) {
        // This stream overruns an array that it reads into at an offset, as readAllBytes does.
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        answer.transferTo(text);
        return text.toString(StandardCharsets.UTF_8);
      } finally {
        machine.detach();
      }
    } catch (AttachNotSupportedException | ReflectiveOperationException e) {
      throw new IOException(name() + " did not take '" + line + "'", e);
    }
  }
}
