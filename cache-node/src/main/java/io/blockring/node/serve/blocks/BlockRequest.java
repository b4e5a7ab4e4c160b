package io.blockring.node.serve.blocks;

import io.blockring.client.flow.Permits;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Blocks;
import io.blockring.client.names.Version;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.BlockWire.Kind;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.peer.HttpHead.MalformedHeadException;
import io.blockring.client.peer.Refusal;
import io.blockring.client.read.ReadAhead;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.serve.http.ByteRange;
import io.blockring.node.serve.http.RefusedException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A request for a part of a block, as its head says. */
final class BlockRequest {
  /** The deadline of a request that names none. */
  private static final long DEFAULT_DEADLINE_MILLIS = 30_000;

  final boolean isHead;
  final NamedVersion named;
  final Kind kind;
  final boolean isVerified;
  final ReadScope scope;
  private final int blockIndex;

  /** The indexes of the other blocks of a hint. */
  private final List<Integer> further;

  /** As the header has it; null for the whole block. */
  final @Nullable String range;

  /** The fingerprint of the reader's ring; empty when it names none. */
  final String ring;

  /** The id of the node that asks, escaped; null for a client. */
  final @Nullable String member;

  /** Whether bytes of this block failed their checksums at the reader. */
  final boolean isSuspect;

  /** The most data bytes in a frame of the reply. */
  final int frameBytes;

  @Override
  public String toString() {
    return "%s of block %d of %s for %s"
        .formatted(kind.label(), blockIndex, named, member == null ? "a client" : member);
  }

  /**
   * @param previous what the connection's last request named, null for the first
   */
  BlockRequest(HttpHead head, @Nullable NamedVersion previous, Permits.Holder holder)
      throws RefusedException, MalformedHeadException {
    HttpHead.RequestLine line = head.requestLine();
    requireFraming(head, line.version());
    String target = line.target();
    boolean isHeld = target.startsWith(BlockWire.HELD_PATH);
    String path = isHeld ? BlockWire.HELD_PATH : BlockWire.PATH;
    int idEnd = target.indexOf('/', path.length());
    int indexEnd = isHeld ? target.length() : target.indexOf('/', idEnd + 1);
    if (!target.startsWith(path) || idEnd < 0 || indexEnd < 0 || indexEnd == target.length() - 1) {
      String rest = isHeld ? "<digest>/<block>" : "<volume>/<block>/<key>";
      throw new RefusedException(Refusal.UNKNOWN_PATH, "the path is not " + path + rest);
    }
    String id = target.substring(path.length(), idEnd);
    blockIndex = blockIndex(target.substring(idEnd + 1, indexEnd));
    try {
      named =
          isHeld
              ? NamedVersion.held(id, blockIndex, size(head))
              : NamedVersion.of(
                  previous, id, target.substring(indexEnd + 1), identity(head), size(head));
      scope = scope(head).heldBy(holder);
    } catch (IllegalArgumentException e) {
      throw malformed(String.valueOf(e.getMessage()));
    }
    kind = isHeld ? Kind.PEEK : kind(head);
    isHead = isHead(line.method());
    further = isHead ? further(head) : List.of();
    isVerified = isVerified(head);
    range = head.value("range");
    ring = token(head, BlockWire.RING);
    member = member(head);
    isSuspect = "1".equals(head.value(BlockWire.SUSPECT));
    boolean isLarge = "1".equals(head.value(BlockWire.LARGE_FRAMES));
    frameBytes = isLarge ? BlockWire.LARGE_FRAME_BYTES : BlockWire.FRAME_BYTES;
  }

  /** Whether the role reader may send this request. All other requests need the role member. */
  boolean isForReaders() {
    return kind != Kind.FILL && member == null && !named.isHeld();
  }

  /** Returns the version and the range that the request asks for. */
  BlockRange resolve(int blockBytes) throws RefusedException {
    Version version;
    try {
      version = named.version(blockBytes);
    } catch (IllegalArgumentException e) {
      throw malformed(String.valueOf(e.getMessage()));
    }
    requireBlock(version, blockIndex);
    BlockRange resolved =
        range == null ? BlockRange.whole(version, blockIndex) : part(version, range);
    if (isVerified && resolved.wholeCells().length() != resolved.length()) {
      int end = resolved.offset() + resolved.length();
      throw new RefusedException(
          Refusal.MISALIGNED,
          "verified range from %d to %d: both must be multiples of %d, or the end %d of the block"
              .formatted(resolved.offset(), end, Blocks.CELL_BYTES, resolved.blockLength()));
    }
    return resolved;
  }

  /** Returns all blocks of a hint. */
  List<BlockRange> hinted(BlockRange first) throws RefusedException {
    List<BlockRange> blocks = new ArrayList<>();
    blocks.add(first);
    for (int index : further) {
      requireBlock(first.version(), index);
      blocks.add(BlockRange.whole(first.version(), index));
    }
    return blocks;
  }

  private static void requireBlock(Version version, int index) throws RefusedException {
    if (index >= version.blockCount()) {
      throw new RefusedException(
          Refusal.OUT_OF_RANGE,
          "block " + index + " of an object with " + version.blockCount() + " blocks");
    }
  }

  private static List<Integer> further(HttpHead head) throws MalformedHeadException {
    List<Integer> indexes = new ArrayList<>();
    for (String digits : head.getAll(BlockWire.FURTHER)) {
      indexes.add(blockIndex(digits));
    }
    if (indexes.size() >= ReadAhead.MAX_BURST) {
      throw new MalformedHeadException(
          "a hint of " + (indexes.size() + 1) + " blocks, at most " + ReadAhead.MAX_BURST);
    }
    return indexes;
  }

  private BlockRange part(Version version, String asked) throws RefusedException {
    int length = version.blockLength(blockIndex);
    return switch (ByteRange.of(asked, length)) {
      case ByteRange.Part(long offset, long bytes) ->
          new BlockRange(version, blockIndex, (int) offset, (int) bytes);
      case ByteRange.Whole _ ->
          throw malformed("range '" + asked + "' is not one range such as bytes=0-4095");
      case ByteRange.Unsatisfiable _ ->
          throw new RefusedException(
              Refusal.OUT_OF_RANGE,
              "range '" + asked + "' of block " + blockIndex + ", which has " + length + " bytes");
    };
  }

  /** Refuses a request whose end is in doubt. */
  private static void requireFraming(HttpHead head, String version)
      throws RefusedException, MalformedHeadException {
    if (!version.equals("HTTP/1.1")) {
      throw version.startsWith("HTTP/")
          ? new RefusedException(Refusal.HTTP_VERSION, "only HTTP/1.1 is spoken here")
          : malformed("the request line does not end in HTTP/1.1");
    }
    if (head.joined("transfer-encoding") != null) {
      throw malformed("a request here has no body, and no transfer-encoding");
    }
    if (head.number("content-length") > 0) {
      throw malformed(
          "a request here has no body, and no content-length of " + head.number("content-length"));
    }
    if (head.getAll("host").size() != 1) {
      throw malformed("there must be one host, not " + head.getAll("host").size());
    }
  }

  private static boolean isHead(String method) throws RefusedException {
    if (!method.equals("GET") && !method.equals("HEAD")) {
      throw new RefusedException(Refusal.METHOD, "only GET and HEAD are allowed here");
    }
    return method.equals("HEAD");
  }

  private static int blockIndex(String digits) throws MalformedHeadException {
    if (!HttpHead.isDigits(digits) || Long.parseLong(digits) > Integer.MAX_VALUE) {
      throw new MalformedHeadException("'" + digits + "' is not the index of a block");
    }
    return Integer.parseInt(digits);
  }

  private static String identity(HttpHead head) throws MalformedHeadException {
    String escaped = head.value(BlockWire.IDENTITY);
    if (escaped == null) {
      throw new MalformedHeadException("no " + BlockWire.IDENTITY);
    }
    return escaped;
  }

  private static @Nullable String member(HttpHead head) throws MalformedHeadException {
    String id = head.value(BlockWire.MEMBER);
    if (id != null && id.length() > BlockWire.MAX_KEY_BYTES) {
      throw new MalformedHeadException(
          "a member id of " + id.length() + " bytes, at most " + BlockWire.MAX_KEY_BYTES);
    }
    return id;
  }

  private static long size(HttpHead head) throws MalformedHeadException {
    long size = head.number(BlockWire.SIZE);
    if (size < 0) {
      throw new MalformedHeadException("no " + BlockWire.SIZE);
    }
    return size;
  }

  private static Kind kind(HttpHead head) throws MalformedHeadException {
    String label = head.value(BlockWire.KIND);
    if (label == null) {
      return Kind.READ;
    }
    for (Kind kind : Kind.values()) {
      if (kind.label().equals(label)) {
        return kind;
      }
    }
    throw new MalformedHeadException(
        BlockWire.KIND + " '" + label + "' is none of read, copy, fill and peek");
  }

  private static boolean isVerified(HttpHead head) throws MalformedHeadException {
    String form = head.value(BlockWire.FORM);
    if (form != null && !form.equals(BlockWire.VERIFIED)) {
      throw new MalformedHeadException(
          BlockWire.FORM + " '" + form + "' is not " + BlockWire.VERIFIED);
    }
    return form != null;
  }

  private static ReadScope scope(HttpHead head) throws MalformedHeadException {
    long given = head.number(BlockWire.DEADLINE);
    long millis =
        Math.min(given < 0 ? DEFAULT_DEADLINE_MILLIS : given, BlockWire.MAX_DEADLINE_MILLIS);
    String trace = token(head, BlockWire.TRACE);
    String label = head.value(BlockWire.TRAFFIC_CLASS);
    return new ReadScope(
        trace.isEmpty() ? ReadScope.newTraceId() : trace,
        label == null ? TrafficClass.READ : TrafficClass.of(label),
        System.nanoTime() + millis * 1_000_000);
  }

  private static String token(HttpHead head, String name) throws MalformedHeadException {
    String token = head.value(name);
    if (token == null) {
      return "";
    }
    if (!BlockWire.isToken(token)) {
      throw new MalformedHeadException(
          name + " is not 1 to " + BlockWire.MAX_TOKEN_CHARS + " characters of [A-Za-z0-9._-]");
    }
    return token;
  }

  private static RefusedException malformed(String message) {
    return new RefusedException(Refusal.MALFORMED, message);
  }
}
