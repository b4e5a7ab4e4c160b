package io.blockring.demo;

import io.blockring.client.flow.TokenBucket;
import io.blockring.client.names.KeyOrder;
import io.blockring.demo.OriginRequest.Operation;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A bucket whose objects are computed as they are read, so that hundreds of thousands cost no
 * upload and no disk, and serving one costs a small part of what reading it does. Answers
 * ListObjectsV2, HEAD, and GET with a range and {@code If-Match}; believes every signature. Counts
 * what it is asked. It takes no writes unless it is given a {@link Writer}. It is for this machine
 * only, and safe for many threads.
 */
public final class GeneratedBucket implements CountedBucket {
  private static final int MAX_KEYS = 1000;
  private static final int PIECE_BYTES = 16 * 1024;
  private static final String MODIFIED = "2026-01-02T03:04:05.000Z";
  private static final String MODIFIED_HTTP = "Fri, 02 Jan 2026 03:04:05 GMT";

  /** The objects of a bucket. */
  @FunctionalInterface
  public interface Contents {
    /** Returns the objects whose keys are not before this one, in key order. */
    Iterator<SampleFile> from(String key);
  }

  /** Sends the bodies of objects. It is called on many threads. */
  @FunctionalInterface
  public interface Bodies {
    /** Writes the bytes from {@code first} up to, not including, {@code end}. */
    void write(SampleFile file, long first, long end, OutputStream out) throws IOException;
  }

  /** Decides when an answer leaves. */
  @FunctionalInterface
  public interface Hold {
    /**
     * Runs after the bucket has looked at its objects, and before it answers.
     *
     * @throws IOException to close the connection instead
     */
    void await() throws IOException, InterruptedException;
  }

  /**
   * A PUT, POST or DELETE, or the GET that lists the open uploads.
   *
   * @param key empty for the bucket itself
   * @param query the parameters that have a value
   * @param metadata the lines of the user metadata
   * @param header returns null for a header that the request does not have
   */
  public record Write(
      String method,
      String key,
      Map<String, String> query,
      List<String> metadata,
      Function<String, @Nullable String> header,
      ByteBuffer body) {}

  /**
   * The answer to a write.
   *
   * @param status like {@code 200 OK}
   * @param etag empty for none
   * @param document empty for none
   */
  public record Reply(String status, String etag, String document) {}

  /** Carries writes out. It is called on many threads. */
  @FunctionalInterface
  public interface Writer {
    /**
     * @throws IOException to close the connection without an answer
     */
    Reply write(Write write) throws IOException, InterruptedException;
  }

  /** Reads the body of a write from its connection, and answers it. */
  @FunctionalInterface
  interface Receiver {
    void receive(String key, HttpHead head, HttpInput in, OutputStream out)
        throws IOException, InterruptedException;
  }

  private final String name;

  private final NavigableMap<String, SampleFile> files =
      new ConcurrentSkipListMap<>(KeyOrder.UTF_8);
  private final TrafficCounter traffic = new TrafficCounter();
  private final InetAddress address = InetAddress.getLoopbackAddress();
  private final LoopbackServer server;
  private volatile Bodies bodies = this::body;
  private volatile Contents contents = key -> files.tailMap(key, true).values().iterator();
  private volatile Function<SampleFile, List<String>> metadata = _ -> List.of();
  private volatile Receiver receiver = this::write;
  private volatile Hold hold = () -> {};
  private volatile Writer writer = _ -> new Reply("501 Not Implemented", "", "");

  /** The limit that all bodies share, or null for none. */
  private volatile @Nullable TokenBucket link;

  private GeneratedBucket(String name, Collection<SampleFile> files) throws IOException {
    this.name = name;
    files.forEach(this::put);
    this.server =
        LoopbackServer.start(
            address, 0, reader -> serve(reader.getInputStream(), reader.getOutputStream()));
  }

  /**
   * Listens on a free port.
   *
   * @param files whose paths are keys
   */
  public static GeneratedBucket start(String name, Collection<SampleFile> files)
      throws IOException {
    return new GeneratedBucket(name, files);
  }

  /** Lets these send, pace and count each later body. */
  public void sendBodies(Bodies next) {
    bodies = next;
  }

  /** Has an object from now on, or another version of it. */
  public void put(SampleFile file) {
    files.put(file.path(), file);
  }

  /** Removes an object that was put. */
  public void delete(String key) {
    files.remove(key);
  }

  /** Has these objects from now on, and none of those that were put. They need no memory. */
  public void generate(Contents generated) {
    contents = generated;
  }

  /** Waits this long before each later answer, as a distant bucket does. */
  public void answerAfter(Duration time) {
    holdAnswers(() -> Thread.sleep(time));
  }

  /** Lets the answer to each later read wait for this. */
  public void holdAnswers(Hold next) {
    hold = next;
  }

  /**
   * Passes each later write to a writer.
   *
   * @param metadataOf returns the lines of an object's user metadata
   */
  public void takeWrites(Writer next, Function<SampleFile, List<String>> metadataOf) {
    metadata = metadataOf;
    writer = next;
  }

  /** Like {@link #takeWrites}, for bodies that must not be held in memory. */
  void receiveWrites(Receiver next, Function<SampleFile, List<String>> metadataOf) {
    metadata = metadataOf;
    receiver = next;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public URI endpoint() {
    return URI.create("http://" + address.getHostAddress() + ":" + server.port());
  }

  @Override
  public Map<String, String> environment() {
    return Map.of("AWS_ACCESS_KEY_ID", "any", "AWS_SECRET_ACCESS_KEY", "any");
  }

  @Override
  public OriginTraffic traffic() {
    return traffic.now();
  }

  /** What all answers share from now on: bytes of bodies a second. */
  public void limitLink(long bytesPerSecond) {
    link = new TokenBucket(() -> bytesPerSecond, Duration.ofMillis(5), System::nanoTime);
  }

  @Override
  public void close() throws IOException {
    server.close();
  }

  /** Answers the requests of one connection, which another server may have accepted. */
  public void serve(InputStream requests, OutputStream answers) throws IOException {
    HttpInput in = new HttpInput(requests);
    OutputStream out = new BufferedOutputStream(answers, 2 * PIECE_BYTES);
    for (HttpHead head = in.head(); head != null; head = in.head()) {
      try {
        answer(head, in, out);
      } catch (InterruptedException e) {
        throw new IOException("interrupted", e);
      }

      out.flush();
      if (head.isClose()) {
        return;
      }
    }
  }

  private void answer(HttpHead head, HttpInput in, OutputStream out)
      throws IOException, InterruptedException {
    OriginRequest request = OriginRequest.of(head);
    traffic.request(request.operation());
    String path = URLDecoder.decode(request.target().split("\\?", 2)[0], StandardCharsets.UTF_8);
    String key = path.substring(Math.min(path.length(), name.length() + 2));
    if (request.operation() == Operation.LIST && request.target().matches(".*[?&]uploads\\b.*")) {
      write(key, head, in, out);
      return;
    }
    switch (request.operation()) {
      case GET, HEAD, PROBE -> {
        SampleFile file = find(key);
        hold.await();
        object(request, head, file, out);
      }
      case LIST -> {
        byte[] page = page(query(request.target())).getBytes(StandardCharsets.UTF_8);
        hold.await();
        head(out, "200 OK", page.length, "Content-Type: application/xml\r\n");
        out.write(page);
      }
      case PUT, OTHER -> {
        switch (request.method()) {
          case "HEAD" -> head(out, "200 OK", 0, "");
          // s3fs begins with a GET of the bucket itself, and reads only its status.
          // AIStore asks whether it keeps versions, and an empty answer says no.
          case "GET" -> {
            boolean isKnown = request.target().matches("[^?]*(\\?versioning=?)?");
            head(out, isKnown ? "200 OK" : "501 Not Implemented", 0, "");
          }
          default -> receiver.receive(key, head, in, out);
        }
      }
    }
  }

  private void write(String key, HttpHead head, HttpInput in, OutputStream out)
      throws IOException, InterruptedException {
    if (head.header("expect") != null) {
      out.write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(StandardCharsets.ISO_8859_1));
      out.flush();
    }
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    in.body(Math.max(0, head.contentLength()), body::write);
    if (String.valueOf(head.header("x-amz-content-sha256")).startsWith("STREAMING-")) {
      HttpInput chunks = new HttpInput(new ByteArrayInputStream(body.toByteArray()));
      body.reset();
      chunks.chunkedBody(OutputStream.nullOutputStream(), body::write);
    }
    ByteBuffer bytes = ByteBuffer.wrap(body.toByteArray());
    List<String> lines =
        head.headers().stream()
            .filter(line -> line.toLowerCase(Locale.ROOT).startsWith("x-amz-meta-"))
            .toList();
    Reply reply =
        writer.write(new Write(head.word(0), key, query(head.word(1)), lines, head::header, bytes));
    byte[] document = reply.document().getBytes(StandardCharsets.UTF_8);
    String etag = reply.etag().isEmpty() ? "" : "ETag: " + reply.etag() + "\r\n";
    head(out, reply.status(), document.length, etag);
    out.write(document);
  }

  @Nullable SampleFile find(String key) {
    Iterator<SampleFile> following = contents.from(key);
    SampleFile first = following.hasNext() ? following.next() : null;
    return first != null && first.path().equals(key) ? first : null;
  }

  private static void error(OriginRequest request, String status, String code, OutputStream out)
      throws IOException {
    String document =
        request.method().equals("GET") ? "<Error><Code>" + code + "</Code></Error>" : "";
    head(out, status, document.length(), "Content-Type: application/xml\r\n");
    out.write(document.getBytes(StandardCharsets.UTF_8));
  }

  private void object(
      OriginRequest request, HttpHead head, @Nullable SampleFile file, OutputStream out)
      throws IOException {
    if (file == null) {
      error(request, "404 Not Found", "NoSuchKey", out);
      return;
    }
    String etag = etag(file);
    String wanted = head.header("if-match");
    if (wanted != null && !wanted.equals(etag)) {
      error(request, "412 Precondition Failed", "PreconditionFailed", out);
      return;
    }
    long first = 0;
    long end = file.size();
    String range = request.range();
    if (range != null) {
      String[] ends = range.substring("bytes=".length()).split("-", 2);
      first = Long.parseLong(ends[0]);
      end = ends[1].isEmpty() ? end : Math.min(end, Long.parseLong(ends[1]) + 1);
    }
    if (first >= end && range != null) {
      error(request, "416 Range Not Satisfiable", "InvalidRange", out);
      return;
    }
    String described =
        "ETag: %s\r\nLast-Modified: %s\r\nAccept-Ranges: bytes\r\nContent-Type: binary/octet-stream\r\n"
            .formatted(etag, MODIFIED_HTTP);
    for (String line : metadata.apply(file)) {
      described += line + "\r\n";
    }
    if (range == null) {
      head(out, "200 OK", end, described);
    } else {
      String part = "Content-Range: bytes " + first + "-" + (end - 1) + "/" + file.size() + "\r\n";
      head(out, "206 Partial Content", end - first, described + part);
    }
    if (request.operation() == Operation.GET) {
      bodies.write(file, first, end, out);
    }
  }

  private void body(SampleFile file, long first, long end, OutputStream out) throws IOException {
    ByteBuffer piece = ByteBuffer.allocate((int) Math.min(PIECE_BYTES, end - first));
    TokenBucket limit = link;
    for (long at = first; at < end; at += piece.limit()) {
      file.read(at, piece.clear().limit((int) Math.min(piece.capacity(), end - at)));
      await(limit, piece.limit());
      // Before they leave: who has got them finds them counted.
      traffic.bytes(Operation.GET, piece.limit());
      out.write(piece.array(), 0, piece.limit());
    }
  }

  private static void await(@Nullable TokenBucket limit, int bytes) throws IOException {
    try {
      if (limit != null) {
        limit.await(bytes);
      }
    } catch (InterruptedException e) {
      throw new IOException("interrupted", e);
    }
  }

  private String page(Map<String, String> query) {
    String prefix = query.getOrDefault("prefix", "");
    String after = query.getOrDefault("continuation-token", query.getOrDefault("start-after", ""));
    int most = Math.min(MAX_KEYS, Integer.parseInt(query.getOrDefault("max-keys", "1000")));
    boolean isEncoded = "url".equals(query.get("encoding-type"));
    List<Listed> found = names(prefix, query.getOrDefault("delimiter", ""), after, most + 1);
    boolean isMore = found.size() > most;
    StringBuilder entries = new StringBuilder(found.size() * 256);
    for (Listed listed : found.subList(0, Math.min(most, found.size()))) {
      String key = listed.name();
      SampleFile file = listed.file();
      String shown = isEncoded ? URLEncoder.encode(key, StandardCharsets.UTF_8) : key;
      if (file == null) {
        entries
            .append("<CommonPrefixes><Prefix>")
            .append(shown)
            .append("</Prefix></CommonPrefixes>");
        continue;
      }
      entries
          .append("<Contents><Key>")
          .append(shown)
          .append("</Key><LastModified>" + MODIFIED + "</LastModified><ETag>")
          .append(etag(file).replace("\"", "&quot;"))
          .append("</ETag><Size>")
          .append(file.size())
          .append("</Size><StorageClass>STANDARD</StorageClass></Contents>");
    }
    return """
    <?xml version="1.0" encoding="UTF-8"?>
    <ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">\
    <Name>%s</Name><Prefix>%s</Prefix><MaxKeys>%d</MaxKeys>%s<IsTruncated>%s</IsTruncated>%s%s</ListBucketResult>\
    """
        .formatted(
            name,
            isEncoded ? URLEncoder.encode(prefix, StandardCharsets.UTF_8) : prefix,
            most,
            isEncoded ? "<EncodingType>url</EncodingType>" : "",
            isMore,
            isMore
                ? "<NextContinuationToken>"
                    + found.get(most - 1).name()
                    + "</NextContinuationToken>"
                : "",
            entries);
  }

  /** A key with its object, or a common prefix without one. */
  private record Listed(String name, @Nullable SampleFile file) {}

  private List<Listed> names(String prefix, String delimiter, String after, int most) {
    List<Listed> names = new ArrayList<>();
    Iterator<SampleFile> following =
        contents.from(KeyOrder.UTF_8.compare(after, prefix) > 0 ? after : prefix);
    while (following.hasNext() && names.size() < most) {
      SampleFile file = following.next();
      String key = file.path();
      if (!key.startsWith(prefix)) {
        break;
      }
      int end = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
      String name = end < 0 ? key : key.substring(0, end + delimiter.length());
      if (!name.equals(after)) {
        names.add(new Listed(name, end < 0 ? file : null));
      }
      if (end >= 0) {
        following = contents.from(name + Character.toString(Character.MAX_CODE_POINT));
      }
    }
    return names;
  }

  /**
   * As of an object that came in parts: no MD5 of the bytes, which begin with what names them. The
   * size counts too, so an append changes it.
   */
  public static String etag(SampleFile file) {
    ByteBuffer first = ByteBuffer.allocate(16).limit((int) Math.min(16, file.size()));
    file.read(0, first);
    first.clear().putLong(8, first.getLong(8) ^ file.size());
    return "\"" + HexFormat.of().formatHex(first.array()) + "-1\"";
  }

  static void head(OutputStream out, String status, long length, String headers)
      throws IOException {
    String head = "HTTP/1.1 " + status + "\r\nContent-Length: " + length + "\r\n" + headers;
    out.write((head + "x-amz-request-id: GENERATED\r\n\r\n").getBytes(StandardCharsets.ISO_8859_1));
  }

  /** The parameters of a request's target that have a value. */
  static Map<String, String> query(String target) {
    Map<String, String> query = new HashMap<>();
    for (String one : target.substring(target.indexOf('?') + 1).split("&", -1)) {
      String[] pair = one.split("=", 2);
      if (pair.length == 2 && !pair[1].isEmpty()) {
        query.put(pair[0], URLDecoder.decode(pair[1], StandardCharsets.UTF_8));
      }
    }
    return query;
  }
}
