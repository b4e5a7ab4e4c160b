package io.blockring.benchmarks.installed;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Sorts async-profiler's samples by kind of work. A list of hot methods looks flat where one habit
 * is spread over many methods.
 */
final class Profiler {
  private record Kind(String name, Pattern frames) {
    Kind(String name, String frames) {
      this(name, Pattern.compile(frames));
    }
  }

  /** A sample is of the first kind that its thread, or what our innermost frame called, matches. */
  private static final List<Kind> KINDS =
      List.of(
          new Kind("compilers", "CompilerThre|CompileBroker"),
          new Kind("collector", "GC Thread|G1 |VM Thread|VM_"),
          new Kind("profiler", "^\\[Attach"),
          new Kind("page faults and mappings", "page_fault|sys_(munmap|madvise|mmap)"),
          new Kind("sendfile", "sys_sendfile"),
          new Kind("FUSE", "fuse_dev_"),
          new Kind(
              "files", "ext4_|xfs_|filemap_|iomap_|sys_(f(data)?sync|unlink)|fallocate|fadvise"),
          new Kind("sockets", "tcp_|sock_|unix_stream"),
          new Kind(
              "waking and parking",
              "futex|epoll_(p?wait|ctl)|eventfd|Unsafe_(Unp|P)ark|schedule_|ForkJoinPool[^;]*$"),
          new Kind("digests", "MD5|md5|SHA2|sha256|DigestBase|MessageDigest"),
          new Kind("CRC", "CRC32|crc32"),
          new Kind("the JDK's TLS", "sun/security/ssl|com/sun/crypto"),
          new Kind("BoringSSL", "tcnative|OpenSsl|aes_gcm"),
          new Kind("copies", "(arraycopy|memcpy|memmove|copyMemory)[^;]*$"),
          new Kind("gRPC", "io/grpc|protobuf"),
          new Kind("the SDK and its client", "software/amazon|org/apache/h"),
          new Kind("Hazelcast", "hazelcast"),
          new Kind("MVStore", "org/h2"));

  private final Path library;
  private final Path folder;

  /**
   * @param folder gets the collapsed stacks of each process
   */
  Profiler(Path work, Path folder) throws IOException {
    this.library = work.resolve("libasyncProfiler.so");
    this.folder = Files.createDirectories(folder);
    String name =
        "/linux-%s/libasyncProfiler.so"
            .formatted("aarch64".equals(System.getProperty("os.arch")) ? "arm64" : "x64");
    try (InputStream packed = Profiler.class.getResourceAsStream(name)) {
      Files.copy(Objects.requireNonNull(packed, name), library);
    }
  }

  /** Runs a round if the side has JVMs. The agent stays in them, so time nothing there later. */
  void print(Side side, int round) throws IOException, InterruptedException {
    List<Jvm> jvms = Jvm.of(side.programs());
    if (jvms.isEmpty()) {
      return;
    }
    Cost.dropPageCache();
    for (Jvm jvm : jvms) {
      tell(jvm, "start,quiet,event=cpu,interval=1ms,threads");
    }
    Cost.touchFreeMemory(side.touchedBytes());
    side.work().run(round);
    Cost.awaitIdle(side.programs());
    Map<String, Path> files = new LinkedHashMap<>();
    for (Jvm jvm : jvms) {
      String name = (files.size() + 1) + " " + jvm.name();
      Path file = folder.resolve((side.name() + " " + name).replaceAll("\\W+", "-") + ".collapsed");
      tell(jvm, "stop,quiet,collapsed,threads,file=" + file);
      files.put(name, file);
    }
    System.out.println(side.name() + ": profile in CPU-s/GB, with the profiler's own cost");
    Map<String, Double> all = new HashMap<>();
    for (Map.Entry<String, Path> file : files.entrySet()) {
      Map<String, Double> kinds = new HashMap<>();
      for (String line : Files.readAllLines(file.getValue(), StandardCharsets.ISO_8859_1)) {
        int space = line.lastIndexOf(' ');
        double nanos = Long.parseLong(line.substring(space + 1)) * 1e6;
        kinds.merge(kindOf(line.substring(0, space)), nanos / side.bytes(), Double::sum);
      }
      printKinds(file.getKey(), kinds);
      kinds.forEach((kind, cpu) -> all.merge(kind, cpu, Double::sum));
    }
    if (files.size() > 1) {
      printKinds("all", all);
    }
  }

  private void tell(Jvm jvm, String options) throws IOException {
    String answer = jvm.command("JVMTI.agent_load %s \"%s\"".formatted(library, options));
    if (!answer.contains("return code: 0")) {
      throw new IOException(
          "the profiler in " + jvm.name() + " refused " + options + ": " + answer);
    }
  }

  private static String kindOf(String stack) {
    int ours = stack.lastIndexOf(";io/blockring/");
    String frames =
        ours < 0 ? stack : stack.substring(0, stack.indexOf(';')) + stack.substring(ours);
    return KINDS.stream()
        .filter(kind -> kind.frames.matcher(frames).find())
        .map(Kind::name)
        .findFirst()
        .orElse("our code, Netty and the JDK");
  }

  private static void printKinds(String name, Map<String, Double> kinds) {
    System.out.printf(
        Locale.ROOT,
        "  %-13s %5.2f%s%n",
        name,
        kinds.values().stream().mapToDouble(cpu -> cpu).sum(),
        kinds.entrySet().stream()
            .filter(kind -> kind.getValue() >= 0.005)
            .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
            .map(kind -> String.format(Locale.ROOT, "; %s %.2f", kind.getKey(), kind.getValue()))
            .collect(Collectors.joining()));
  }
}
