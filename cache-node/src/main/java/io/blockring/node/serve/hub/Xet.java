package io.blockring.node.serve.hub;

import io.blockring.client.names.Digest;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.node.read.ServedObjects;
import io.blockring.node.serve.http.ByteRange;
import io.blockring.node.serve.http.ObjectResponse;
import io.blockring.origin.remote.Http;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Serves the files that the Hub's clients refuse to fetch by plain HTTP: those above 50 GB. It
 * makes up the answers of the Xet protocol from plain bytes. A <i>xorb</i> is a range of the file
 * in uncompressed chunks, each behind a header, and the file's SHA-256 stands in for its Xet hash.
 * The format is that of huggingface.co/docs/xet.
 */
record Xet(ServedObjects objects, boolean isEncrypted) {
  /** A Xet client always sends a token. This one stands for none. */
  static final String NO_TOKEN = "anonymous";

  /** Tests lower this limit, together with that of their clients. */
  private static final long MAX_PLAIN_BYTES =
      Long.getLong("blockring.hub.maxPlainBytes", 50_000_000_000L);

  private static final int CHUNK_BYTES = 128 << 10;
  private static final int HEADER_BYTES = 8;
  private static final int XORB_BYTES = 32 << 20;
  private static final Duration TOKEN_FOR = Duration.ofMinutes(30);
  private static final Pattern RECONSTRUCTION =
      Pattern.compile("v([12])/reconstructions/(\\w{64})");

  static boolean isNeeded(long fileBytes) {
    return fileBytes > MAX_PLAIN_BYTES;
  }

  /** Adds the headers that send a client this way, if the file needs it. */
  void announce(Snapshot snapshot, OpenObject file, HubRequest request, HubReply reply) {
    if (isNeeded(file.size())) {
      String route = request.api(isEncrypted) + "/xet-read-token/" + snapshot.commit();
      reply
          .header("X-Xet-Hash", HubEndpoint.hash(file.etag()))
          .header("Link", "<" + route + ">; rel=\"xet-auth\"");
    }
  }

  /** The client gets its own token back, so each later request passes the same check. */
  void token(Snapshot snapshot, HubRequest request, HubReply reply) throws IOException {
    String server = request.api(isEncrypted) + "/xet/" + snapshot.commit();
    String token = request.token().isEmpty() ? NO_TOKEN : request.token();
    long expiry = Instant.now().plus(TOKEN_FOR).getEpochSecond();
    reply
        .begin(200)
        .header("Cache-Control", "no-store")
        .header("X-Xet-Cas-Url", server)
        .header("X-Xet-Access-Token", token)
        .header("X-Xet-Token-Expiration", Long.toString(expiry));
    reply.endWithJson(Map.of("casUrl", server, "accessToken", token, "exp", expiry));
  }

  /** Names the xorbs of a range of a file. The hash counts only within the commit. */
  void reconstruction(Snapshot snapshot, HubRequest request, HubReply reply)
      throws HubException, ReadException, IOException {
    Matcher asked = RECONSTRUCTION.matcher(request.path());
    TreeMap<String, ListPage.Entry> files = new TreeMap<>();
    if (asked.matches()) {
      snapshot.list(
          "",
          true,
          reply::newScope,
          (path, file) -> {
            if (HubEndpoint.hash(file.etag()).equals(asked.group(2))) {
              files.put(path, file);
            }
          });
    }
    Map.Entry<String, ListPage.Entry> found = files.firstEntry();
    if (found == null) {
      throw HubException.noEntry(snapshot, request.path());
    }
    OpenObject file = snapshot.open(found.getValue());
    ObjectResponse range =
        ObjectResponse.of(file, ByteRange.of(request.headers().joined("range"), file.size()));
    if (range.status() == 416) {
      reply.begin(416).end();
      return;
    }
    // The client sends no token to these addresses.
    String ticket =
        snapshot.view().isPublic() ? "" : HubAccess.ticket(snapshot.repository(), request.token());
    String address =
        "%s/xorb/%s/%s?ticket=%s&index="
            .formatted(
                request.api(isEncrypted), snapshot.commit(), Http.encode(found.getKey()), ticket);
    reply.begin(200);
    reply.endWithJson(terms(range, address, asked.group(1).equals("1")));
  }

  private static Map<String, Object> terms(
      ObjectResponse range, String address, boolean isFirstVersion) {
    OpenObject file = range.object();
    List<Object> terms = new ArrayList<>();
    Map<String, Object> xorbs = new HashMap<>();
    long end = range.offset() + range.length();
    for (long index = range.offset() / XORB_BYTES; index * XORB_BYTES < end; index++) {
      long length = Math.min(XORB_BYTES, file.size() - index * XORB_BYTES);
      String hash = Digest.of(file.etag()).toString() + "%032x".formatted(index);
      Map<String, Long> chunks = Map.of("start", 0L, "end", Math.ceilDiv(length, CHUNK_BYTES));
      Map<String, Long> bytes = Map.of("start", 0L, "end", withHeaders(length) - 1);
      terms.add(Map.of("hash", hash, "unpacked_length", length, "range", chunks));
      String url = address + index;
      Map<String, Object> fetch =
          isFirstVersion
              ? Map.of("url", url, "range", chunks, "url_range", bytes)
              : Map.of("url", url, "ranges", List.of(Map.of("chunks", chunks, "bytes", bytes)));
      xorbs.put(hash, List.of(fetch));
    }
    long skipped = range.offset() % XORB_BYTES;
    String nameOfXorbs = isFirstVersion ? "fetch_info" : "xorbs";
    return Map.of("offset_into_first_range", skipped, "terms", terms, nameOfXorbs, xorbs);
  }

  private static long withHeaders(long length) {
    return length + HEADER_BYTES * Math.ceilDiv(length, CHUNK_BYTES);
  }

  /** Sends one whole xorb, which is the only range that {@link #reconstruction} names. */
  void xorb(OpenObject file, HubRequest request, HubReply reply)
      throws HubException, ReadException, IOException {
    String index = request.parameter("index");
    long offset = index.matches("\\d{1,9}") ? Long.parseLong(index) * XORB_BYTES : file.size();
    long length = Math.min(XORB_BYTES, file.size() - offset);
    String whole = "0-" + (withHeaders(length) - 1);
    String range = request.headers().joined("range");
    if (length <= 0 || (range != null && !range.equals("bytes=" + whole))) {
      throw new HubException(416, "xorb '" + index + "' has no range " + range);
    }
    reply.begin(range == null ? 200 : 206).header("Content-Type", "application/octet-stream");
    reply.header(
        "Content-Range", range == null ? "" : "bytes " + whole + "/" + withHeaders(length));
    reply.body(withHeaders(length));
    if (reply.isHead()) {
      reply.end();
    } else {
      new ObjectResponse(file, 206, offset, length).stream(objects, new Chunks(reply, length));
    }
  }

  /** Passes bytes on to a reply, with a header before each chunk. */
  private static final class Chunks implements ObjectResponse.Transport {
    private final HubReply reply;
    private final long length;
    private long committed;

    /** The room that the caller fills. The header cannot leave before its bytes have come. */
    private final ByteBuffer room =
        ByteBuffer.allocate(HEADER_BYTES + CHUNK_BYTES).order(ByteOrder.LITTLE_ENDIAN);

    Chunks(HubReply reply, long length) {
      this.reply = reply;
      this.length = length;
    }

    @Override
    public ByteBuffer claim(int maxBytes) {
      return room.clear().slice(HEADER_BYTES, Math.min(maxBytes, leftOfChunk()));
    }

    private int leftOfChunk() {
      return (int) Math.min(CHUNK_BYTES - committed % CHUNK_BYTES, length - committed);
    }

    /** A header has a version, the stored length, a compression and the plain length. */
    @Override
    public void commit(int bytes, TierName tier) throws IOException {
      boolean beginsChunk = bytes > 0 && committed % CHUNK_BYTES == 0;
      room.putInt(0, leftOfChunk() << Byte.SIZE).putInt(Integer.BYTES, leftOfChunk() << Byte.SIZE);
      committed += bytes;
      reply.write(room.limit(HEADER_BYTES + bytes).position(beginsChunk ? 0 : HEADER_BYTES), tier);
    }

    @Override
    public long promised() {
      return length - committed;
    }

    @Override
    public long committed() {
      return committed;
    }

    @Override
    public ReadScope newScope() {
      return reply.newScope();
    }

    @Override
    public void finish() throws IOException {
      reply.finish();
    }
  }
}
