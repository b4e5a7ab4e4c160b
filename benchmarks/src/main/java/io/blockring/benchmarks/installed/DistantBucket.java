package io.blockring.benchmarks.installed;

import io.blockring.client.credentials.CertificateAuthority;
import io.blockring.client.credentials.Role;
import io.blockring.demo.CountedWrites;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.LoopbackServer;
import io.blockring.demo.SampleFile;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * A bucket that speaks HTTPS, answers after 40 ms and sends or takes 90 MB/s a stream, as Amazon's
 * S3 does. All objects repeat one array of random bytes, so that the bucket leaves the processors
 * to its readers. Only those of {@link #putFiles} have bytes of their own.
 */
final class DistantBucket implements AutoCloseable {
  static final String NAME = "bucket";
  static final String ADDRESS = "10.0.0.1";

  private static final Duration DELAY = Duration.ofMillis(40);
  private static final long BYTES_PER_SECOND = 90_000_000;
  private static final int BACKLOG = 1024;
  private static final int STEP_BYTES = 512 << 10;
  private static final int TRICKLE_BYTES = 1 << 10;
  private static final Duration TRICKLE_PAUSE = Duration.ofMillis(200);
  private static final int BLOCK_BYTES = 4 << 20;

  /** This is no multiple of a block, so a block in the wrong place has other bytes. */
  private static final int PERIOD_BYTES = (8 << 20) + 1;

  private record Block(String key, long index) {}

  private final GeneratedBucket bucket;
  private final Path ca;
  private final LoopbackServer server;
  private final CountedWrites writes;
  private final byte[] content = new byte[PERIOD_BYTES];
  private final ByteBuffer twice = ByteBuffer.allocateDirect(2 * PERIOD_BYTES);
  private final LongAdder sent = new LongAdder();
  private final Map<Thread, Block> trickling = new ConcurrentHashMap<>();
  private final Map<String, MemorySegment> files = new ConcurrentHashMap<>();
  private Arena fileMemory = Arena.ofShared();
  private volatile long trickleFrom = Long.MAX_VALUE;

  /** Makes an authority and its own certificate in a folder. */
  DistantBucket(Path folder) throws IOException {
    new SplittableRandom(1).nextBytes(content);
    twice.put(content).put(content);
    bucket = GeneratedBucket.start(NAME, List.of());
    bucket.answerAfter(DELAY);
    bucket.sendBodies(this::send);
    writes = new CountedWrites(bucket, DELAY, BYTES_PER_SECOND);
    CertificateAuthority authority = new CertificateAuthority(folder);
    ca = authority.init(Instant.now().plus(Duration.ofDays(3)));
    Path own =
        authority.issue(
            Role.MEMBER, NAME, List.of(ADDRESS), Instant.now().plus(Duration.ofDays(2)));
    SslContext tls =
        SslContextBuilder.forServer(own.toFile(), authority.key(NAME).toFile())
            .sslProvider(SslProvider.OPENSSL)
            .build();
    server =
        LoopbackServer.start(
            ServerSocketChannel.open().bind(new InetSocketAddress(ADDRESS, 0), BACKLOG).socket(),
            socket -> {
              try (TlsStreams streams = new TlsStreams(tls, socket)) {
                bucket.serve(streams.input(), streams.output());
              }
            });
  }

  URI endpoint() {
    return URI.create("https://" + ADDRESS + ":" + server.port());
  }

  /** The certificate that its clients must trust. */
  Path ca() {
    return ca;
  }

  /** Adds an object, and returns its key. */
  String put(String key, long bytes) {
    bucket.put(SampleFile.ofBytes(key, bytes, 1));
    return key;
  }

  /** Adds objects whose keys end with their numbers, and returns the keys. */
  List<String> put(String prefix, int count, long bytes) {
    return IntStream.range(0, count).mapToObj(i -> put(prefix + i, bytes)).toList();
  }

  /** Adds a folder's files under each prefix. They stay in memory, so the bucket uses no disk. */
  void putFiles(Path folder, String... prefixes) throws IOException {
    try (Stream<Path> all = Files.walk(folder)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        try (FileChannel in = FileChannel.open(file);
            Arena mapping = Arena.ofConfined()) {
          MemorySegment bytes =
              fileMemory
                  .allocate(in.size())
                  .copyFrom(in.map(FileChannel.MapMode.READ_ONLY, 0, in.size(), mapping));
          for (String prefix : prefixes) {
            files.put(put(prefix + folder.relativize(file), in.size()), bytes);
          }
        }
      }
    }
  }

  /** Deletes the objects of {@link #putFiles}, and frees their memory. */
  @SuppressWarnings("MustBeClosedChecker") // The next call closes the new arena.
  void forgetFiles() {
    files.keySet().forEach(bucket::delete);
    files.clear();
    fileMemory.close();
    fileMemory = Arena.ofShared();
  }

  /** Returns the CRC32C of the first bytes of any object. */
  long checksum(long bytes) {
    CRC32C crc = new CRC32C();
    for (long at = 0; at < bytes; at += PERIOD_BYTES) {
      crc.update(content, 0, (int) Math.min(PERIOD_BYTES, bytes - at));
    }
    return crc.getValue();
  }

  /** Returns the bytes that all objects repeat, twice in a row. */
  ByteBuffer contentTwice() {
    return twice.duplicate().clear();
  }

  /** Whether a block of a file has the bytes that all objects repeat. It reads the whole file. */
  boolean hasGeneratedBlock(Path file) throws IOException {
    boolean isFound = false;
    byte[] block = new byte[BLOCK_BYTES];
    try (InputStream in = Files.newInputStream(file)) {
      long at = 0;
      for (int count; (count = in.readNBytes(block, 0, BLOCK_BYTES)) > 0; at += count) {
        isFound |=
            contentTwice()
                .slice((int) (at % PERIOD_BYTES), count)
                .equals(ByteBuffer.wrap(block, 0, count));
      }
    }
    return isFound;
  }

  /** The bytes of all bodies so far. */
  long sentBytes() {
    return sent.sum();
  }

  /** The requests of every kind so far. */
  long requests() {
    return bucket.traffic().allRequests();
  }

  long storedBytes() {
    return writes.storedBytes();
  }

  /** Lets bodies trickle if they begin at this offset or later, so that their requests pile up. */
  void trickleFrom(long offset) {
    trickleFrom = offset;
  }

  /** The number of different blocks that trickle now. */
  int tricklingBlocks() {
    return Set.copyOf(trickling.values()).size();
  }

  private void send(SampleFile file, long first, long end, OutputStream out) throws IOException {
    long at = trickle(file, first, end, out);
    long start = System.nanoTime();
    for (long from = at; at < end; ) {
      int step = (int) Math.min(STEP_BYTES, end - at);
      long due = start + (at + step - from) * 1_000_000_000 / BYTES_PER_SECOND;
      pause(Duration.ofNanos(due - System.nanoTime()));
      at += write(file, at, step, out);
    }
  }

  /** Returns the offset at which the body goes on. */
  private long trickle(SampleFile file, long first, long end, OutputStream out) throws IOException {
    long at = first;
    try {
      while (first >= trickleFrom && at + TRICKLE_BYTES < end) {
        trickling.put(Thread.currentThread(), new Block(file.path(), at / BLOCK_BYTES));
        at += write(file, at, TRICKLE_BYTES, out);
        out.flush();
        pause(TRICKLE_PAUSE);
      }
      return at;
    } finally {
      trickling.remove(Thread.currentThread());
    }
  }

  private int write(SampleFile file, long at, int maxBytes, OutputStream out) throws IOException {
    int from = (int) (at % PERIOD_BYTES);
    int count = Math.min(maxBytes, PERIOD_BYTES - from);
    MemorySegment own = files.get(file.path());
    if (own == null) {
      out.write(content, from, count);
    } else {
      out.write(own.asSlice(at, count).toArray(ValueLayout.JAVA_BYTE));
    }
    sent.add(count);
    return count;
  }

  private static void pause(Duration time) throws IOException {
    try {
      Thread.sleep(time);
    } catch (InterruptedException e) {
      throw new IOException("interrupted", e);
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
    bucket.close();
  }
}
