package io.blockring.demo;

import io.blockring.cachectl.Environment;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.command.Cachectl;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.read.TierName;
import io.blockring.client.units.Human;
import io.blockring.demo.CheckedReads.Pass;
import io.blockring.demo.CheckedReads.Reader;
import io.blockring.demo.DemoFiles.Entry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.StringJoiner;

/** The chapters of the demo. A chapter throws when what it would claim is not true. */
final class Story {
  private static final String ROW = "   %-27s %7s %12s %7s %12s  %s";
  private static final String EPOCH_ROW = "   %-27s %7s %19s %12s";
  private static final int LOADER_WORKERS = 8;
  private static final int CHECKPOINT_BYTES = 16 << 20;

  private final PrintStream out;
  private final DemoOrigin origin;
  private final LocalCluster cluster;
  private final CheckedReads reads;

  /** The largest file, which the story follows. */
  private final Entry file;

  private int chapters;

  Story(PrintStream out, DemoOrigin origin, LocalCluster cluster) {
    this.out = out;
    this.origin = origin;
    this.cluster = cluster;
    this.reads = new CheckedReads(out, origin);
    this.file = origin.files().entries().getFirst();
  }

  /** Leaves node-3 dead and the bucket away. */
  void tell(MountReader mount, boolean isFull) throws IOException, InterruptedException {
    List<Entry> unread = new ArrayList<>(origin.files().entries());
    unread.remove(file);
    if (!unread.isEmpty()) {
      warmUp(unread.removeFirst(), mount);
    }
    compareTiers(mount);
    if (origin.bucket() != null) {
      readTwoEpochs(origin.bucket(), origin.dataSet());
      unread.removeAll(origin.dataSet());
    }
    if (isFull && !unread.isEmpty()) {
      readTheRest(unread);
      unread.clear();
    }
    if (origin.bucket() != null) {
      long needed = DemoFiles.bytes(origin.files().entries()) - DemoFiles.bytes(unread);
      long sent = origin.sentBytes();
      require(sent == needed, "the bucket sent " + sent + " bytes instead of " + needed);
      say(
          "So far readers got %s. The bucket sent %s: each byte once."
              .formatted(Human.bytes(reads.checkedBytes()), Human.bytes(sent)));
      saveCheckpoint();
    }
    killNode();
    if (origin.bucket() != null) {
      takeAway(origin.bucket());
    }
    out.printf("%nChecked %s: every byte right.%n", Human.bytes(reads.checkedBytes()));
  }

  /** Also lets the new processes compile their read paths before any read is timed. */
  private void warmUp(Entry wanted, MountReader mount) throws InterruptedException {
    chapter("A file is in place before the job starts: cachectl warmup --wait");
    String path = "/" + Demo.VOLUME + "/" + wanted.key();
    String address = "--address=127.0.0.1:" + cluster.node(1).ports().admin();
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream text = new PrintStream(printed, true, StandardCharsets.UTF_8);
    Environment environment = new Environment(Map.of(), text, text, false, null, Thread::sleep);
    int status = Cachectl.run(environment, "warmup", "--wait", path, address);
    require(status == 0, "the warm-up failed: " + printed.toString(StandardCharsets.UTF_8));
    say(wanted.key() + ", " + Human.bytes(wanted.size()) + ", is on the SSDs.");
    List<Entry> files = List.of(wanted);
    for (int node : List.of(1, 2, 3, 1)) {
      requireCached(reads.read(s3(node), files));
    }
    if (mount.awaitMounted(file.key())) {
      requireCached(reads.read(mount, files));
    }
    say("A job on each node read it. No byte came from the bucket.");
  }

  private void compareTiers(MountReader mount) throws IOException, InterruptedException {
    boolean isMounted = mount.awaitMounted(file.key());
    chapter("One file, from far to near: " + file.key() + ", " + Human.bytes(file.size()));
    Pass cold = coldRow(List.of(file));
    row("from peers, at node-1", requireCached(read(s3(1))), cold, true);
    // A node writes its local copies in the background.
    Await.until(
        "node-1 has the whole file",
        Demo.TIMEOUT,
        () -> read(s3(1)).tiers().containsKey(TierName.PEER) ? "it still asks peers" : null);
    row("from its own SSD, at node-1", requireCached(read(s3(1))), cold, true);
    if (isMounted) {
      row("through a mount", requireCached(read(mount)), cold, false);
      row("again, from the page cache", requireCached(read(mount)), cold, false);
    } else {
      say("The mount is left out. %s".formatted(mount.lastMessage()));
    }
  }

  private void readTwoEpochs(EmbeddedBucket bucket, List<Entry> files) throws InterruptedException {
    chapter(
        "A data set of %s small files, %s, is shuffled for each epoch"
            .formatted(files.size(), Human.bytes(DemoFiles.bytes(files))));
    out.println(EPOCH_ROW.formatted("READ", "TIME", "REQUESTS TO BUCKET", "FROM BUCKET"));
    for (int epoch = 1; epoch <= 2; epoch++) {
      List<Entry> shuffled = new ArrayList<>(files);
      Collections.shuffle(shuffled, new Random(epoch));
      OriginTraffic before = bucket.traffic();
      Reader node = s3(epoch);
      long start = System.nanoTime();
      BoundedThreads.forEach(LOADER_WORKERS, shuffled, one -> reads.read(node, List.of(one)));
      OriginTraffic caused = bucket.traffic().since(before);
      out.println(
          EPOCH_ROW.formatted(
              "epoch " + epoch + ", at node-" + epoch,
              time(System.nanoTime() - start),
              caused.allRequests(),
              Human.bytes(caused.objectBytes())));
    }
  }

  private void saveCheckpoint() throws IOException {
    chapter("A job at node-1 saves a checkpoint, and a job at node-2 loads it");
    SampleFile saved = SampleFile.ofBytes("run-7/step-9000.pt", CHECKPOINT_BYTES, 1);
    long sentBefore = origin.sentBytes();
    long start = System.nanoTime();
    put(
        cluster.node(1).s3Endpoint().resolve("/" + Demo.WRITABLE_VOLUME + "/" + saved.path()),
        saved);
    say(
        "%s, %s, was in the bucket after %s."
            .formatted(saved.path(), Human.bytes(saved.size()), time(System.nanoTime() - start)));
    awaitCached();
    S3Reader other = new S3Reader(cluster.node(2).s3Endpoint());
    Pass pass =
        reads.read(
            (key, offset, length) -> other.read(Demo.WRITABLE_VOLUME, key, offset, length),
            List.of(new Entry(saved.path(), saved.size())),
            (_, offset, bytes) ->
                saved.firstDifference(offset, bytes) < 0 ? null : saved + " came back changed");
    say(
        "The other job read the same %s in %s. The bucket sent %s of them."
            .formatted(
                Human.bytes(pass.bytes()),
                time(pass.nanos()),
                Human.bytes(origin.sentBytes() - sentBefore)));
  }

  /** A save does not wait for the cache, which may lag on a busy machine. */
  private void awaitCached() throws IOException {
    try {
      for (LocalNode node : List.of(cluster.node(1), cluster.node(2), cluster.node(3))) {
        Await.until(
            node.name() + " has cached the save",
            Demo.TIMEOUT,
            () -> {
              var connection = node.adminEndpoint().resolve("/metrics").toURL().openConnection();
              connection.setReadTimeout(Math.toIntExact(Demo.TIMEOUT.toMillis()));
              try (InputStream metrics = connection.getInputStream()) {
                return new String(metrics.readAllBytes(), StandardCharsets.UTF_8)
                        .contains("\nblockring_write_pending_blocks 0")
                    ? null
                    : "blocks wait for their commit";
              }
            });
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  private static void put(URI target, SampleFile content) throws IOException {
    HttpURLConnection connection = (HttpURLConnection) target.toURL().openConnection();
    connection.setRequestMethod("PUT");
    connection.setRequestProperty("content-type", "application/octet-stream");
    connection.setDoOutput(true);
    connection.setFixedLengthStreamingMode(content.size());
    connection.setReadTimeout(Math.toIntExact(Demo.TIMEOUT.toMillis()));
    try (InputStream bytes = content.open();
        OutputStream body = connection.getOutputStream()) {
      bytes.transferTo(body);
    }
    int status = connection.getResponseCode();
    require(status == HttpURLConnection.HTTP_OK, "the save of " + target + " got " + status);
  }

  private void readTheRest(List<Entry> files) throws IOException {
    chapter("The other " + files.size() + " files, " + Human.bytes(DemoFiles.bytes(files)));
    Pass cold = coldRow(files);
    for (String round : List.of("at node-", "again at node-")) {
      for (int node = 1; node <= 3; node++) {
        row(round + node, requireCached(reads.read(s3(node), files)), cold, true);
      }
    }
    try (ClientReader client = new ClientReader(cluster)) {
      row("in the Java client", requireCached(reads.read(client, files)), cold, true);
    }
  }

  private void killNode() {
    chapter("A node dies while a job at node-2 reads the large file");
    LocalNode victim = cluster.node(3);
    Pass pass =
        read((key, offset, length) -> {
          if (offset + length > file.size() / 2 && victim.isRunning()) {
            victim.close();
            say(
                "After %s: kill -9 node-3, which owns half of all blocks."
                    .formatted(Human.bytes(offset)));
          }
          return s3(2).read(key, offset, length);
        });
    say(
        "The job read to the end without an error. Its longest wait was %s."
            .formatted(time(pass.longestNanos())));
    if (pass.bucketBytes() > 0) {
      say(
          "The other nodes fetched the missing %s from the bucket."
              .formatted(Human.bytes(pass.bucketBytes())));
    }
  }

  private void takeAway(EmbeddedBucket bucket) throws InterruptedException {
    chapter("The bucket fails too: it answers every request with an error");
    bucket.proxy().breakWith(_ -> new OriginFault.Refuse(500, "InternalError"));
    Await.until(
        "node-1 reports the outage",
        Demo.TIMEOUT,
        () -> {
          List<String> problems = new ArrayList<>();
          for (Json problem : ClusterStatus.status(cluster.node(1)).objects("problems")) {
            problems.add(problem.text("code") + " (" + problem.text("subject") + ")");
          }
          if (!problems.contains("bucket_unreachable (" + Demo.VOLUME + ")")) {
            return "it reports " + problems;
          }
          say("cachectl status reports " + String.join(", ", problems) + ".");
          return null;
        });
    Pass pass = requireCached(read(s3(1)));
    say("A job at node-1 still read the whole file, in %s.".formatted(time(pass.nanos())));
  }

  private Reader s3(int node) {
    S3Reader reader = new S3Reader(cluster.node(node).s3Endpoint());
    return (key, offset, length) -> reader.read(Demo.VOLUME, key, offset, length);
  }

  private Pass read(Reader reader) {
    return reads.read(reader, List.of(file));
  }

  private Pass coldRow(List<Entry> files) {
    out.println(ROW.formatted("READ", "TIME", "SPEED", "FACTOR", "FROM BUCKET", "BLOCKS"));
    Pass cold = reads.read(s3(3), files);
    row("cold, at node-3", cold, cold, false);
    return cold;
  }

  private void row(String name, Pass pass, Pass cold, boolean hasTiers) {
    StringJoiner tiers = new StringJoiner(", ");
    pass.tiers().forEach((tier, count) -> tiers.add(count + " " + tier.label()));
    String speed = Human.bytes((long) (pass.bytes() * 1e9 / pass.nanos())) + "/s";
    String factor = String.format(Locale.ROOT, "%.1f x", (double) cold.nanos() / pass.nanos());
    String sent = origin.bucket() == null ? "-" : Human.bytes(pass.bucketBytes());
    out.println(
        ROW.formatted(name, time(pass.nanos()), speed, factor, sent, hasTiers ? tiers : "")
            .stripTrailing());
  }

  private void chapter(String title) {
    out.printf("%n%s. %s%n", ++chapters, title);
  }

  private void say(String line) {
    out.println("   " + line);
  }

  private static String time(long nanos) {
    return String.format(Locale.ROOT, "%.2f s", nanos / 1e9);
  }

  private static Pass requireCached(Pass pass) {
    require(
        pass.bucketBytes() == 0 && !pass.tiers().containsKey(TierName.ORIGIN),
        "cached files came from the bucket: " + pass);
    return pass;
  }

  private static void require(boolean isTrue, String otherwise) {
    if (!isTrue) {
      throw new IllegalStateException(otherwise);
    }
  }
}
