package io.blockring.cachectl.command;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.cachectl.command.BenchStream.Piece;
import io.blockring.cachectl.command.BenchStream.Work;
import io.blockring.client.host.Mounted;
import io.blockring.client.units.Human;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "bench",
    description = {
      "Measures reads and saves through this host's mount, and names what limits them.",
      "Takes about a minute at full load. Uses only free room of the cache, and deletes what it saves."
    },
    footer = {"  cachectl bench /mnt/models/sd", "  cachectl bench /mnt/checkpoints -o json"})
final class BenchCommand extends Subcommand {
  /** The nodes judge readers by windows of this length. */
  private static final Duration WINDOW = Duration.ofSeconds(10);

  private static final int CPUS = Runtime.getRuntime().availableProcessors();
  private static final int MIB = 1 << 20;
  private static final long PIECE_BYTES = 64 * MIB;

  /**
   * The smallest block may need a new extent of 4 MiB, and each of 8 disks may lack a whole one.
   */
  private static final long UNUSABLE_BYTES = 32 * MIB;

  private static final String PREFIX = ".cachectl-bench-";
  private static final String FULL = "a node would have to evict blocks";

  @Parameters(paramLabel = "PATH", description = "A directory in a mount of this host.")
  private String path = "";

  @Option(names = "--streams", paramLabel = "N", description = "Default: half the CPUs, 4 to 64.")
  private int streams = Math.clamp(CPUS / 2, 4, 64);

  @Option(names = "--time", paramLabel = "TIME", description = "Length of each row. Default: 10s.")
  private Duration time = WINDOW;

  private final List<Map<String, Object>> rows = new ArrayList<>();
  private final Map<String, String> skipped = new TreeMap<>();

  /** Completes at Ctrl-C or at the first failure, and ends all streams. */
  private final CompletableFuture<String> stop = new CompletableFuture<>();

  @Override
  public Integer call() throws Exception {
    if (streams < 1 || streams > 128) {
      throw CommandFailure.mustBe("--streams", streams, "from 1 to 128");
    }
    if (time.isZero()) {
      throw CommandFailure.mustBe("--time", "0s", "1ms or more");
    }
    Path folder = isMounted(Path.of(path)) ? Path.of(path) : inAMount();
    path = invocation.path(folder.toRealPath() + "/");
    String version = invocation.client().ask(Request.get("status")).text("version");
    Path own = folder.resolve(PREFIX + UUID.randomUUID());
    CompletableFuture<Boolean> cleaned = new CompletableFuture<>();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> interrupt(cleaned)));
    try {
      long staging = Files.isWritable(folder) ? attribute(folder, "room") : -1;
      // Each stream gets some pieces of the saved file to read. Jobs need staging room too.
      long bytes = Math.min(Math.min(room(), staging / 3), Math.max(16, streams) * PIECE_BYTES);
      List<Piece> saved = bytes >= 16 * MIB ? List.of(new Piece(own, 0, bytes)) : List.of();
      String lack = bytes < staging / 3 ? FULL : "the staging disk has little room";
      String refusal = "it needs a writable mount of 0.4 or later, and a folder that you may write";
      measure("save", Work.SAVE, saved, 1, staging < 0 ? refusal : lack);
      evict(own);
      List<Piece> large = readCold("large", own, 16 * MIB, Long.MAX_VALUE, streams);
      List<Piece> small = readCold("small", own, 1, MIB - 1, 4 * streams);
      measure("warm, one stream", Work.WARM, large, 1, "it has no warm large file to read");
      measure("warm, large", Work.WARM, large, streams, "it has no warm large file to read");
      measure("warm, small", Work.WARM, small, 4 * streams, "it has no warm small file to read");
    } catch (CommandFailure e) {
      stop.complete(e.getMessage());
      invocation.err().println("cachectl: " + e.getMessage());
    } finally {
      evict(own);
      if (!own.toFile().delete() && !Files.notExists(own)) {
        invocation.err().println("cachectl: " + own + " could not be deleted: remove it with rm");
        stop.complete("a file is left");
      }
      String all = Json.object("version", version, "cpus", CPUS, "rows", rows, "skipped", skipped);
      invocation.print(Json.parse(all), this::print);
      invocation.out().flush();
      cleaned.complete(true); // After Ctrl-C, the JVM halts here.
    }
    return (stop.isDone() ? ExitCode.INCOMPLETE : ExitCode.OK).code();
  }

  /** Returns where this host shows a path of the cluster. */
  private Path inAMount() throws CommandFailure, IOException {
    Path wanted = Path.of("/", invocation.path(path));
    List<Mounted> mounts = Mounted.read(Mounted.TABLE).stream().filter(Mounted::isOurs).toList();
    for (Mounted mount : mounts) {
      Path folder = Path.of(mount.target()).resolve(mount.path().relativize(wanted));
      if (Path.of(invocation.path("" + folder)).equals(wanted) && isMounted(folder)) {
        return folder;
      }
    }
    String some = mounts.stream().map(Mounted::target).limit(10).collect(joining(", "));
    String help = some.isEmpty() ? "`cachectl mount` makes one" : "this host has " + some;
    throw new CommandFailure(
        ExitCode.NOT_FOUND, path + " is no directory in a mount that this user can reach: " + help);
  }

  private static boolean isMounted(Path folder) throws IOException {
    return Files.isDirectory(folder) && Files.getFileStore(folder).type().equals(Mounted.TYPE);
  }

  private void interrupt(CompletableFuture<Boolean> cleaned) {
    if (!cleaned.isDone() && stop.complete("the command was interrupted")) {
      invocation.err().println("cachectl: the command ends when its reads and its save have ended");
    }
    cleaned.completeOnTimeout(false, 5, TimeUnit.MINUTES).join();
  }

  private void evict(Path own) {
    try {
      String body = Json.object("path", path + own.getFileName());
      invocation.client().ask(Request.post(body, "blocks", "evict"));
    } catch (CommandFailure e) {
      // Only an operator may evict. The blocks of a deleted file also go when their room is needed.
    }
  }

  private long room() throws CommandFailure {
    return room(invocation.client().ask(Request.get("nodes")));
  }

  /** Any owner might get all new blocks. The rest of its room is for read-ahead and for jobs. */
  static long room(Json cluster) throws CommandFailure {
    List<Long> free = new ArrayList<>();
    for (Json node : cluster.objects("nodes")) {
      if (node.has("stats") && node.number("weight") > 0) {
        Json stats = node.object("stats");
        free.add(stats.number("storeCapacityBytes") - stats.number("storeUsedBytes"));
      }
    }
    return free.isEmpty() ? 0 : Math.max(0, Collections.min(free) - UNUSABLE_BYTES) / 3;
  }

  /** Measures files of which no byte is cached, and returns all pieces that are warm afterwards. */
  private List<Piece> readCold(String kind, Path own, long least, long most, int count)
      throws Exception {
    List<Piece> cold = new ArrayList<>();
    List<Piece> warm = new ArrayList<>();
    String lack = "a short search found no such file";
    long room = room();
    for (Json stat : stats(least, most)) {
      Path file = Path.of("" + own.getParent(), stat.text("path").substring(path.length()));
      long size = stat.number("sizeBytes");
      long cached = stat.number("residentBytes");
      boolean isOfOtherRun = file.toString().contains(PREFIX) && !file.equals(own);
      // A busy node may leave out blocks of the save. The first pass of a warm row fills them.
      boolean isColdOrWarm = cached == 0 || cached == size || file.equals(own);
      boolean isUsable = isColdOrWarm && !isOfOtherRun && Files.isReadable(file);
      for (long at = 0; at < size && isUsable; at += PIECE_BYTES) {
        Piece piece = new Piece(file, at, Math.min(PIECE_BYTES, size - at));
        room -= cached == 0 ? piece.bytes() : 0;
        if (cached > 0 || room >= 0) {
          (cached > 0 ? warm : cold).add(piece);
        }
      }
      lack = room < 0 ? FULL : "no file is wholly cold; `cachectl evict FILE` makes one so";
    }
    List<Piece> probed = warm.isEmpty() ? cold : warm; // An open may fetch the first block.
    if (!probed.isEmpty() && attribute(probed.getLast().file(), "local") >= 0) {
      return measure("cold, " + kind, Work.COLD, List.of(), 0, "the mount has a file cache");
    }
    warm.addAll(measure("cold, " + kind, Work.COLD, cold, count, lack));
    return warm;
  }

  private List<Json> stats(long least, long most) throws CommandFailure, InterruptedException {
    var client = invocation.client();
    Request list = Request.get("list").with("path", path).with("limit", "1000");
    List<Callable<Json>> calls = new ArrayList<>();
    for (Json file : client.ask(list).objects("entries")) {
      if (file.number("sizeBytes") >= least && file.number("sizeBytes") <= most && !stop.isDone()) {
        calls.add(() -> client.ask(Request.get("stat").with("path", file.text("path"))));
      }
    }
    try (var threads = Executors.newFixedThreadPool(8)) {
      var all = threads.invokeAll(calls, 5, TimeUnit.SECONDS).stream();
      return all.filter(one -> one.state() == Future.State.SUCCESS).map(Future::resultNow).toList();
    }
  }

  /** Returns a number that the mount tells in an extended attribute, or else -1. */
  private static long attribute(Path file, String name) {
    try {
      byte[] digits = (byte[]) Files.getAttribute(file, "user:blockring." + name);
      return Long.parseLong(new String(digits, StandardCharsets.US_ASCII));
    } catch (IOException e) {
      return -1;
    }
  }

  /** Adds a row, or the reason why there is none. Returns the pieces that it has made warm. */
  private List<Piece> measure(String name, Work work, List<Piece> pieces, int most, String lack)
      throws Exception {
    int count = stop.isDone() ? 0 : Math.min(most, pieces.size());
    if (name.endsWith("small")) {
      Collections.shuffle(pieces); // The mount would fetch ahead of a reader that keeps the order.
    }
    invocation.err().println((count > 0 ? "measuring: " : "skipping: ") + name);
    HostLoad host = HostLoad.read(Path.of("/"));
    List<BenchStream> all = new ArrayList<>();
    for (int i = 0, size = pieces.size(); i < count; i++) {
      // Two streams at one place would share a fetch, and count its bytes twice.
      List<Piece> share = pieces.subList(i * size / count, (i + 1) * size / count);
      all.add(new BenchStream(work, share, time, stop));
    }
    long start = System.nanoTime();
    for (Thread thread : all.stream().map(Thread.ofPlatform().name("bench")::start).toList()) {
      thread.join(); // The mount's timeout bounds each call.
    }
    long millis = Math.ceilDiv(System.nanoTime() - start, 1_000_000);
    if (count == 0 || stop.isDone()) {
      skipped.put(name, stop.getNow(lack));
      return List.of();
    }
    long bytes = all.stream().mapToLong(one -> one.bytes).sum();
    Map<String, Object> row = new TreeMap<>(Map.of("name", name, "streams", count));
    row.putAll(Map.of("bytes", bytes, "millis", millis));
    row.put("dataBytes", Math.min(bytes, pieces.stream().mapToLong(Piece::bytes).sum()));
    if (name.endsWith("small")) {
      row.put("filesPerSecond", all.stream().mapToLong(one -> one.done).sum() * 1_000 / millis);
    }
    host.addTo(row, millis);
    // The window of a short warm row would also hold the cold ones.
    Json seen = work == Work.WARM && time.compareTo(WINDOW) < 0 ? null : samples(work);
    row.put("limit", limit(row, seen == null ? List.of() : seen.objects("shares")));
    if (work != Work.WARM || seen == null || seen.number("bucketBytes") <= bytes / 100) {
      skipped.remove(name);
      rows.add(row);
    } else if (skipped.put(name, "bytes came from the bucket in both of its tries") == null) {
      // The first pass reads ahead of the places where a cold row has stopped.
      return measure(name, work, pieces, most, lack);
    }
    return all.stream().flatMap(one -> one.warmed.stream()).toList();
  }

  /** Returns what {@code cachectl why} says of this host. */
  private @Nullable Json samples(Work work) throws CommandFailure, IOException {
    Json report = invocation.client().ask(Request.get("reads").with("path", path));
    for (Json host : work == Work.SAVE ? WhyCommand.writers(report) : report.objects("readers")) {
      if (NetworkInterface.getByInetAddress(InetAddress.ofLiteral(host.text("client"))) != null) {
        return host;
      }
    }
    return null;
  }

  /** Names a full link or full processors, or else the longest wait. Adds the waits to the row. */
  static String limit(Map<String, Object> row, List<Json> shares) throws CommandFailure {
    Map<String, Double> waits = new TreeMap<>();
    row.put("waitPercent", waits);
    for (Json share : shares) {
      String what = share.text("cause").replace("not_warm", "bucket").replaceFirst(".*_", "");
      waits.merge(what, requireNonNull(share.decimal("percent")), Double::sum);
    }
    waits.replaceAll((_, percent) -> Math.round(10 * percent) / 10.0);
    for (String kind : List.of("link", "cpu")) {
      if (row.get(kind + "Percent") instanceof Long percent && percent >= 85) {
        return kind;
      }
    }
    var longest = waits.entrySet().stream().max(Map.Entry.comparingByValue());
    return longest.map(Map.Entry::getKey).orElse("unknown: the nodes have no samples of this row");
  }

  private void print(Json report) throws CommandFailure {
    new Columns()
        .add("ROW", row -> row.text("name"))
        .add(">STREAMS", row -> row.number("streams"))
        .add(">DATA", row -> Human.bytes(row.number("dataBytes")))
        .add(">SPEED", row -> Human.speed(row.number("bytes"), row.number("millis")))
        .add(">FILES/S", row -> row.has("filesPerSecond") ? row.number("filesPerSecond") : "-")
        .add(">CPU", row -> row.number("cpuPercent") + " %")
        .add(">DISKS", row -> Human.speed(row.number("diskBytes"), row.number("millis")))
        .add(">LINK", row -> Human.speed(row.number("linkBytes"), row.number("millis")))
        .add(">FULL", row -> row.has("linkPercent") ? row.number("linkPercent") + " %" : "unrated")
        .add("LIMIT", row -> row.text("limit"))
        .printSection(invocation.out(), report.objects("rows"), rows.size());
    skipped.forEach((row, why) -> invocation.out().println("No row '" + row + "': " + why + "."));
  }
}
