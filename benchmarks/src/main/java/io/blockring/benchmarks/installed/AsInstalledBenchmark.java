package io.blockring.benchmarks.installed;

import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.Spread;
import io.blockring.benchmarks.restart.SparseStore;
import io.blockring.client.CacheClient;
import io.blockring.client.CacheClientSettings;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.demo.Await;
import io.blockring.demo.CountedWrites;
import io.blockring.demo.Programs;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** The rows of {@code benchmarks/as-installed.sh}. Each row has an installation of its own. */
public final class AsInstalledBenchmark {
  private static final long MIB = 1 << 20;
  private static final long GIB = 1 << 30;

  /** Each round reads 1 GiB, and the first is not counted. */
  private static final int ROUNDS = 4;

  private static final String LARGE_HOST = "-XX:ActiveProcessorCount=128 -XX:MaxRAM=2t";
  private static final Duration TRICKLE = Duration.ofSeconds(15);
  private static final int DISKS = 8;
  private static final String NGINX =
      """
      daemon off; user root; pid %1$s/nginx.pid; error_log stderr; events {}
      http { access_log off; sendfile on; server { listen 127.0.0.1:8080 sndbuf=256k; root %1$s; } }
      """;

  private final Path work;
  private final String launcher;
  private final DistantBucket bucket;

  private AsInstalledBenchmark(Path work, String launcher, DistantBucket bucket) {
    this.work = work;
    this.launcher = launcher;
    this.bucket = bucket;
  }

  /** Arguments: an empty folder, a release's launcher, and the rows. */
  public static void main(String[] arguments) throws Exception {
    try (DistantBucket bucket = new DistantBucket()) {
      var rows = new AsInstalledBenchmark(Path.of(arguments[0]), arguments[1], bucket);
      for (String row : List.of(arguments).subList(2, arguments.length)) {
        switch (row) {
          case "flight" -> rows.blocksInFlight();
          case "stop" -> rows.readersThatStop();
          case "cold" -> rows.coldStream();
          case "save" -> rows.save();
          case "tls" -> rows.warmClusterWithTls();
          case "ssd" -> rows.objectFromSsd();
          case "start" -> {
            rows.start("8 full disks of 7.68 TB", (int) (7.68e12 * 0.8 / (4 * MIB)), true);
            rows.start("30 million small blocks", 30_000_000 / DISKS, false);
          }
          default -> throw new IllegalArgumentException("there is no row '" + row + "'");
        }
      }
    }
  }

  private Installation init(String disks, String... members) throws IOException {
    return Installation.init(launcher, work, bucket, disks, members);
  }

  private void blocksInFlight() throws Exception {
    String get = bucket.put("flight/get", 4 * GIB);
    String file = bucket.put("flight/file", 5 * GIB);
    String warmed = bucket.put("flight/warmed", 4 * GIB);
    try (Installation lone = init(Installation.DISK)) {
      Server server = lone.first();
      lone.restart(LARGE_HOST);
      peak("one GET", server, 0, server.get(get) + " -o /dev/null");
      lone.restart(LARGE_HOST);
      Path path = server.mount(LARGE_HOST).directory().resolve(file);
      peak("a mount's reader after 1 GiB", server, GIB, "dd bs=1M of=/dev/null if=" + path);
      lone.restart(LARGE_HOST);
      peak("a warm-up", server, 0, server.cachectl("warmup /models/" + warmed + " --wait"));
    }
  }

  private void peak(String name, Server server, long trickleFrom, String command) throws Exception {
    Await.until(
        "no body trickles", TRICKLE, () -> bucket.tricklingBlocks() == 0 ? null : "one does");
    bucket.trickleFrom(trickleFrom);
    Process reader = server.start("reader", command);
    Await.until(
        name + " asks the bucket",
        Duration.ofMinutes(2),
        () -> bucket.tricklingBlocks() > 0 ? null : server.log("reader"));
    int peak = 0;
    for (long end = System.nanoTime() + TRICKLE.toNanos(); System.nanoTime() - end < 0; ) {
      peak = Math.max(peak, bucket.tricklingBlocks());
      Thread.sleep(100);
    }
    reader.destroyForcibly();
    bucket.trickleFrom(Long.MAX_VALUE);
    Goal.atLeast("blocks in flight for " + name, peak, 128);
  }

  private void readersThatStop() throws Exception {
    List<Long> stops = List.of(4096L, MIB, 5 * MIB, 16 * MIB, 64 * MIB, 256 * MIB);
    stops.forEach(bytes -> bucket.put("stop/mount-" + bytes, 4 * GIB));
    stops.forEach(bytes -> bucket.put("stop/client-" + bytes, 4 * GIB));
    try (Installation lone = init(Installation.DISK)) {
      lone.restart("");
      Path directory = lone.first().mount("").directory();
      excess("a mount", stops, bytes -> read(directory.resolve("stop/mount-" + bytes), bytes));
      CacheClientSettings settings =
          CacheClientSettings.of(ControlAddress.parse("127.0.0.1:7072"))
              .withCredentials(PeerCredentials.ofToken(lone.first().etc().resolve("reader.token")));
      try (CacheClient client = CacheClient.connect(settings)) {
        excess("the Java client", stops, bytes -> read(client, "stop/client-" + bytes, bytes));
      }
    }
  }

  @FunctionalInterface
  private interface Reader {
    void read(long bytes) throws Exception;
  }

  private void excess(String name, List<Long> stops, Reader reader) throws Exception {
    double most = Double.NEGATIVE_INFINITY;
    for (long bytes : stops) {
      long before = bucket.sentBytes();
      reader.read(bytes);
      for (long sent = -1; sent != bucket.sentBytes(); Thread.sleep(1_000)) {
        sent = bucket.sentBytes();
      }
      double fetched = (double) (bucket.sentBytes() - before) / MIB;
      System.out.printf(
          Locale.ROOT, "%s read %,d bytes and fetched %.1f MiB%n", name, bytes, fetched);
      most = Math.max(most, fetched - 2.0 * bytes / MIB);
    }
    Goal.atMost("MiB that " + name + " fetched beyond twice what it read", most, 16);
  }

  private void coldStream() throws Exception {
    List<String> keys = objects("cold");
    try (Installation lone = init(Installation.DISK)) {
      Map<String, String> peers = peers(lone.folder(), keys);
      Process node = lone.restart("").getFirst();
      Server.Mount ours = lone.first().mount("");
      Map<Server.Mount, List<Cost>> costs = new LinkedHashMap<>(Map.of(ours, new ArrayList<>()));
      for (Map.Entry<String, String> peer : peers.entrySet()) {
        costs.put(lone.first().mount(peer.getKey(), peer.getValue()), new ArrayList<>());
      }
      for (String key : keys) {
        for (Server.Mount mount : costs.keySet()) {
          List<Process> programs =
              mount.equals(ours) ? List.of(node, ours.process()) : List.of(mount.process());
          Path file = mount.directory().resolve(key);
          // JuiceFS's chunks have the right sizes, but each begins the bucket's content anew.
          Cost.Read read =
              mount.name().equals("juicefs") ? () -> checksum(file, GIB) : () -> read(file, GIB);
          costs.get(mount).add(Cost.of(programs, GIB, read));
        }
      }
      List<Cost> all = new ArrayList<>();
      costs.forEach((mount, rounds) -> all.add(Cost.afterFirst("cold, " + mount.name(), rounds)));
      Cost own = all.removeFirst();
      double fastest = all.stream().mapToDouble(Cost::gigabytesPerSecond).max().orElseThrow();
      double cheapest = all.stream().mapToDouble(Cost::cpuSecondsPerGigabyte).min().orElseThrow();
      String beside = " / the best of " + peers.keySet();
      Goal.atLeast("cold stream, speed" + beside, own.gigabytesPerSecond() / fastest, 1.5);
      Goal.atMost("cold stream, CPU" + beside, own.cpuSecondsPerGigabyte() / cheapest, 1.5);
    }
  }

  /** Returns the commands of the other mounts, which read the bucket and keep what they read. */
  private Map<String, String> peers(Path folder, List<String> keys) throws IOException {
    String url = bucket.endpoint() + "/" + DistantBucket.NAME;
    Map<String, String> peers = new LinkedHashMap<>();
    peers.put(
        "s3fs",
        "s3fs %s DIRECTORY -f -o ro,url=%s,use_path_request_style,public_bucket=1"
                .formatted(DistantBucket.NAME, bucket.endpoint())
            + ",use_cache=CACHE,kernel_cache,parallel_count=8");
    if (!hasJuicefs()) {
      return peers;
    }
    String load =
        """
        cd "$0"; mkdir source; (cd source; truncate -s 1G "$@")
        export jfs=sqlite3://$0/juicefs.db
        juicefs format --storage file --bucket "$0/chunks/" --access-key any --secret-key any $jfs jfs >log 2>&1
        juicefs sync --no-agent --inplace source/ jfs://jfs/ >log 2>&1
        find chunks -type f -printf '%P %s\\n'; rm -r chunks
        """;
    List<String> command = new ArrayList<>(List.of("sh", "-ec", load, "" + folder));
    command.addAll(keys);
    for (String chunk : Programs.run(command.toArray(String[]::new)).lines().toList()) {
      bucket.put(chunk.split(" ", 2)[0], Long.parseLong(chunk.split(" ", 2)[1]));
    }
    peers.put(
        "juicefs",
        "juicefs mount --read-only --no-usage-report --no-agent --no-syslog --storage minio"
            + " --bucket %s --cache-dir CACHE sqlite3://%s/juicefs.db DIRECTORY"
                .formatted(url, folder));
    return peers;
  }

  private static boolean hasJuicefs() throws IOException {
    boolean isInstalled = !Programs.run("sh", "-c", "command -v juicefs || true").isBlank();
    if (!isInstalled) {
      System.out.println("juicefs is not installed and is left out");
    }
    return isInstalled;
  }

  private void save() throws Exception {
    try (Installation lone = init(Installation.DISK)) {
      Server server = lone.first();
      server.allowWrites();
      Process node = lone.restart("").getFirst();
      Server.Mount ours = server.mountWritable();
      Map<String, String> peers = savingPeers(lone.folder());
      Map<Server.Mount, List<Cost>> costs = new LinkedHashMap<>(Map.of(ours, new ArrayList<>()));
      for (Map.Entry<String, String> peer : peers.entrySet()) {
        costs.put(server.mount(peer.getKey(), peer.getValue()), new ArrayList<>());
      }
      List<Double> untilStored = new ArrayList<>();
      for (int round = 0; round < ROUNDS; round++) {
        for (Server.Mount mount : costs.keySet()) {
          Path file = mount.directory().resolve("saved-" + mount.name() + "-" + round);
          costs
              .get(mount)
              .add(
                  mount.equals(ours)
                      ? Cost.of(
                          List.of(node, ours.process()), GIB, () -> untilStored.add(write(file)))
                      : Cost.of(List.of(mount.process()), GIB, () -> write(file)));
        }
      }
      List<Double> speeds = new ArrayList<>();
      costs.forEach(
          (mount, rounds) ->
              speeds.add(Cost.afterFirst("save, " + mount.name(), rounds).gigabytesPerSecond()));
      double own = speeds.removeFirst();
      double fastest = Collections.max(speeds);
      Spread stored = new Spread(untilStored.subList(1, ROUNDS));
      System.out.println(
          "save, blockring, until the bucket has the object and before it is cached: "
              + stored.format("%.2f")
              + " GB/s");
      String beside = " / the best of " + peers.keySet();
      Goal.atLeast("save, speed until close returns" + beside, own / fastest, 1);
      Goal.atLeast("save, speed until the bucket has it" + beside, stored.median() / fastest, 1);
    }
  }

  /** Returns the commands of the other mounts, whose close also waits for the bucket. */
  private Map<String, String> savingPeers(Path folder) throws IOException {
    Map<String, String> peers = new LinkedHashMap<>();
    // Without a key, s3fs is spared the hash of each body.
    peers.put(
        "s3fs",
        "s3fs %s DIRECTORY -f -o url=%s,use_path_request_style,public_bucket=1"
                .formatted(DistantBucket.NAME, bucket.endpoint())
            + ",use_cache=CACHE,parallel_count=16,multipart_size=16");
    if (hasJuicefs()) {
      String format =
          "juicefs format --storage file --bucket $0/chunks/ --access-key any --secret-key any"
              + " sqlite3://$0/juicefs.db saved 2>&1";
      Programs.run("sh", "-c", format, "" + folder);
      peers.put(
          "juicefs",
          "juicefs mount --no-usage-report --no-agent --no-syslog --backup-meta 0 --storage minio"
              + " --bucket %s/%s --cache-dir CACHE sqlite3://%s/juicefs.db DIRECTORY"
                  .formatted(bucket.endpoint(), DistantBucket.NAME, folder));
    }
    return peers;
  }

  /** Writes 1 GiB in order, 1 MiB at a time. Returns the GB/s until the bucket had all of it. */
  private double write(Path file) throws IOException {
    byte[] random = new byte[(int) MIB];
    new SplittableRandom(1).nextBytes(random);
    ByteBuffer piece = ByteBuffer.allocateDirect(random.length).put(random);
    long before = bucket.stored().bytes();
    long start = System.nanoTime();
    try (FileChannel out =
        FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      for (long at = 0; at < GIB; ) {
        at += out.write(piece.clear().position((int) (at % MIB)));
      }
    }
    CountedWrites.Stored stored = bucket.stored();
    if (stored.bytes() - before < GIB) {
      throw new IOException(
          file
              + " is closed, but the bucket has only "
              + (stored.bytes() - before)
              + " bytes of it");
    }
    return (double) GIB / (stored.lastNanos() - start);
  }

  private void warmClusterWithTls() throws Exception {
    List<String> files = objects("tls/mount");
    List<String> objects = objects("tls/s3");
    try (Installation fleet = init(Installation.DISK, "10.0.0.11", "10.0.0.12", "10.0.0.13")) {
      Server server = fleet.first();
      fleet.restart("");
      server.run(server.cachectl("warmup /models/tls --wait"));
      long sent = bucket.sentBytes();

      List<Process> programs = new ArrayList<>(fleet.restart(""));
      Server.Mount mount = server.mount("");
      programs.add(mount.process());
      List<Cost> throughMount = new ArrayList<>();
      for (String key : files) {
        throughMount.add(Cost.of(programs, GIB, () -> read(mount.directory().resolve(key), GIB)));
      }
      tlsGoals("mount", throughMount, 2.5);

      List<Process> nodes = fleet.restart("");
      List<Cost> throughS3 = new ArrayList<>();
      for (String key : objects) {
        throughS3.add(Cost.of(nodes, GIB, () -> download(server, server.get(key))));
      }
      check(server, server.get(objects.getLast()));
      tlsGoals("S3", throughS3, 3);
      Goal.atMost(
          "TLS, bytes from the bucket for these reads", (double) (bucket.sentBytes() - sent), 0);
    }
  }

  private static void tlsGoals(String port, List<Cost> rounds, double limit) {
    String name = "TLS, warm cluster, " + port;
    Goal.atMost(name + ", CPU-s/GB", Cost.afterFirst(name, rounds).cpuSecondsPerGigabyte(), limit);
    Goal.atMost(
        name + ", CPU-s/GB of the first GiB after a start",
        rounds.getFirst().cpuSecondsPerGigabyte(),
        6);
  }

  private void objectFromSsd() throws Exception {
    String key = bucket.put("ssd", GIB);
    try (Installation lone = init(Installation.DISK)) {
      Server server = lone.first();
      List<Process> node = lone.restart("");
      server.run(server.get(key) + " -o " + lone.folder().resolve(key));
      Path settings =
          Files.writeString(lone.folder().resolve("nginx.conf"), NGINX.formatted(lone.folder()));
      List<Process> nginx = List.of(server.start("nginx", "nginx -c " + settings));
      List<Cost> ours = new ArrayList<>();
      List<Cost> theirs = new ArrayList<>();
      for (int round = 0; round < ROUNDS; round++) {
        ours.add(Cost.of(node, GIB, () -> download(server, server.get(key))));
        theirs.add(Cost.of(nginx, GIB, () -> download(server, "curl -sSf 127.0.0.1:8080/" + key)));
      }
      check(server, server.get(key));
      Goal.atMost(
          "an object from the SSD, CPU / nginx",
          Cost.afterFirst("from the SSD, blockring", ours).cpuSecondsPerGigabyte()
              / Cost.afterFirst("from the SSD, nginx", theirs).cpuSecondsPerGigabyte(),
          2.5);
    }
  }

  private void start(String name, int blocksPerDisk, boolean areLarge) throws Exception {
    Path stores = Files.createTempDirectory(work, "stores");
    StringJoiner disks = new StringJoiner(",");
    for (int disk = 0; disk < DISKS; disk++) {
      long budget = SparseStore.write(stores.resolve(disk + "/blockring"), blocksPerDisk, areLarge);
      disks.add("%s/%d:%dGiB".formatted(stores, disk, Math.ceilDiv(budget, GIB)));
    }
    try (Installation lone = init(disks.toString())) {
      Server server = lone.first();
      long start = System.nanoTime();
      Process node = server.startNode("");
      if (!server.awaitReady(node)) {
        System.out.println(
            name + ": the node ended: " + server.log("node").strip().lines().toList().getLast());
        Goal.atLeast(name + ", share of the blocks that the node has", 0, 0.999);
        return;
      }
      System.out.printf(
          Locale.ROOT, "%s: ready after %.1f s%n", name, (System.nanoTime() - start) / 1e9);
      double share = server.metric("blockring_store_blocks", "") / DISKS / blocksPerDisk;
      // The blocks have no bytes, so the scrub drops a few of them each second.
      Goal.atLeast(name + ", share of the blocks that the node has", share, 0.999);
      try (Stream<Path> open = Files.list(Path.of("/proc/" + node.pid() + "/fd"))) {
        Goal.atMost(name + ", open files", (double) open.count(), 19_999);
      }
    } finally {
      Programs.run("rm", "-rf", "" + stores);
    }
  }

  private List<String> objects(String prefix) {
    return IntStream.range(0, ROUNDS).mapToObj(i -> bucket.put(prefix + "-" + i, GIB)).toList();
  }

  /** Runs curl for an object of 1 GiB, whose bytes it throws away. */
  private static void download(Server server, String curl) throws IOException {
    String size = server.run(curl + " -o /dev/null -w '%{size_download}'");
    if (!size.equals("" + GIB)) {
      throw new IOException(curl + " got " + size + " bytes");
    }
  }

  /** Runs curl for an object of 1 GiB, and checks its bytes. */
  private void check(Server server, String curl) throws IOException {
    try (var in =
        Channels.newChannel(new ProcessBuilder(server.inside(curl)).start().getInputStream())) {
      expect(checksum(in, GIB), GIB);
    }
  }

  private void read(Path file, long bytes) throws IOException {
    expect(checksum(file, bytes), bytes);
  }

  private void read(CacheClient client, String key, long bytes) throws ReadException, IOException {
    OpenObject object = client.open("/models/" + key, ReadScope.forReader(30_000));
    ByteBuffer piece = ByteBuffer.allocateDirect((int) Math.min(MIB, bytes));
    CRC32C crc = new CRC32C();
    for (long at = 0; at < bytes; crc.update(piece.flip())) {
      at += client.read(object, at, piece.clear(), ReadScope.forReader(30_000));
    }
    expect(crc.getValue(), bytes);
  }

  private static long checksum(Path file, long bytes) throws IOException {
    try (FileChannel in = FileChannel.open(file)) {
      return checksum(in, bytes);
    }
  }

  /** Reads in order, 1 MiB at a time. */
  private static long checksum(ReadableByteChannel in, long bytes) throws IOException {
    ByteBuffer piece = ByteBuffer.allocateDirect((int) MIB);
    CRC32C crc = new CRC32C();
    for (long at = 0; at < bytes; at += piece.position()) {
      if (in.read(piece.clear().limit((int) Math.min(MIB, bytes - at))) < 0) {
        throw new EOFException("the object ended at byte " + at + " of " + bytes);
      }
      crc.update(piece.flip());
    }
    return crc.getValue();
  }

  private void expect(long checksum, long bytes) throws IOException {
    if (checksum != bucket.checksum(bytes)) {
      throw new IOException("the " + bytes + " bytes that were read are not the bucket's");
    }
  }
}
