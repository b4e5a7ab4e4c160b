package io.blockring.client.peer;

import com.google.common.base.CharMatcher;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Blocks;

/**
 * The words and the arithmetic of the block port, shared by both sides. The layout of requests and
 * replies is in {@code docs/design/block-port.md}.
 */
public final class BlockWire {
  /**
   * The path of blocks. The volume id, the block index and the key follow, separated by slashes.
   */
  public static final String PATH = "/v1/blocks/";

  /**
   * The path of blocks whose name is not known. The digest and the block index follow, separated by
   * a slash. {@link #SIZE} is then the block's length, and only the store answers.
   */
  public static final String HELD_PATH = "/v1/held/";

  /** The first line of a write. {@link #SIZE} is then the length of its {@code WriteRequest}. */
  public static final String WRITE_LINE = "POST /v1/writes HTTP/1.1";

  /** The token of a writer's key, escaped as {@link WireText#escapeValue}. */
  public static final String WRITE_TOKEN = "x-blockring-write-token";

  /** A {@code WriteReply} in Base64. */
  public static final String WRITE_REPLY = "x-blockring-write-reply";

  /** The version's identity, escaped as {@link WireText#escapeValue}. */
  public static final String IDENTITY = "x-blockring-identity";

  /** The size of the whole object in bytes. */
  public static final String SIZE = "x-blockring-size";

  /** The request's {@link Kind#label}. The default is read. */
  public static final String KIND = "x-blockring-kind";

  /**
   * The form of the body. A request has {@link #VERIFIED} or no such header. A reply has {@link
   * #RESIDENT} or {@link #FILLING}. A keep-alive has {@link #RESIDENT} when the block is stored and
   * the peer waits for its disk.
   */
  public static final String FORM = "x-blockring-form";

  public static final String VERIFIED = "verified";

  /** The body has the checksums of the covered cells, and then the bytes. */
  public static final String RESIDENT = "resident";

  /** The body has frames, each with a length, a checksum and bytes. */
  public static final String FILLING = "filling";

  /** A keep-alive of a queued request may name a {@link #MEMBER} that probably has a local copy. */
  public static final String COPY = "x-blockring-copy";

  /** The total number of empty frames in a filling reply. */
  public static final String HEARTBEATS = "x-blockring-heartbeats";

  public static final String TRACE = "x-blockring-trace";
  public static final String TRAFFIC_CLASS = "x-blockring-class";

  /** The number of milliseconds that the reader will still wait. */
  public static final String DEADLINE = "x-blockring-deadline";

  /** The fingerprint of the ring the sender believes in. */
  public static final String RING = "x-blockring-ring";

  /** The id of the node that asks, escaped as {@link WireText#escapeValue}. Clients send none. */
  public static final String MEMBER = "x-blockring-member";

  /** {@code 1} when bytes of this block failed their checksums at the reader before. */
  public static final String SUSPECT = "x-blockring-suspect";

  /**
   * The version's digest, a slash and the block's index: the reply says itself whose bytes it
   * carries.
   */
  public static final String BLOCK = "x-blockring-block";

  /** The {@link Refusal#label} of a reply that has no bytes. */
  public static final String REASON = "x-blockring-reason";

  /** The kind of an {@link Refusal#ORIGIN_TROUBLE}, as the name of its enum constant. */
  public static final String ORIGIN = "x-blockring-origin";

  /** The time to wait in milliseconds. The standard header beside it has only seconds. */
  public static final String RETRY_AFTER = "x-blockring-retry-after";

  /** The tier the bytes come from. */
  public static final String CACHE = "x-cache";

  /**
   * The status of a hint, which is a HEAD of kind read, when the owner has no room for the fill.
   */
  public static final int HINT_REFUSED = 429;

  /**
   * A hint repeats this field with the index of each further block. Its reply repeats it with their
   * statuses, up to the first refusal.
   */
  public static final String FURTHER = "x-blockring-further";

  public static final int HINT_TAKEN = 202;

  /** The status of a hint for a block that is stored already. */
  public static final int HINT_NEEDLESS = 200;

  /** The maximum length of a head: its first line and its headers. */
  public static final int MAX_HEAD_BYTES = 16 * 1024;

  /** The maximum length of a key in UTF-8, as in S3. */
  public static final int MAX_KEY_BYTES = 1024;

  /** The maximum length of a trace id or a ring fingerprint. */
  public static final int MAX_TOKEN_CHARS = 64;

  /** The maximum length of the text that explains a refusal. */
  public static final int MAX_REASON_BYTES = 1024;

  /** A longer deadline is shortened to this one. */
  public static final int MAX_DEADLINE_MILLIS = 600_000;

  /** The number of data bytes in a usual frame. A reply's length is counted in such frames. */
  public static final int FRAME_BYTES = 64 * 1024;

  /** The most data bytes in a frame, for a reader that has asked for {@link #LARGE_FRAMES}. */
  public static final int LARGE_FRAME_BYTES = 4 * FRAME_BYTES;

  /** {@code 1} when the reader prefers few frames to early bytes. A node may ignore it. */
  public static final String LARGE_FRAMES = "x-blockring-large-frames";

  /** Each frame begins with its length and the CRC32C of its bytes, both big-endian. */
  public static final int FRAME_HEAD_BYTES = 8;

  /** This bit in a frame's length marks the frame that says why no more bytes will come. */
  public static final int TROUBLE_FLAG = 0x8000_0000;

  /**
   * A waiting verified reader sees a keep-alive after this long, then every {@link
   * #KEEP_ALIVE_MILLIS}.
   */
  public static final int FIRST_KEEP_ALIVE_MILLIS = 50;

  public static final int KEEP_ALIVE_MILLIS = 200;

  private static final CharMatcher TOKEN =
      CharMatcher.anyOf("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-")
          .precomputed();

  private BlockWire() {}

  /** What a request may cause. A request of one kind causes only requests of the later kinds. */
  public enum Kind {
    /** A client sends it to any owner, which may have another member fill the block. */
    READ("read"),

    /** A mount sends it to its own host's node, which makes a local copy or refuses at once. */
    COPY("copy"),
    /**
     * A member sends it to the member that should fill the block, which does not pass the fill on.
     */
    FILL("fill"),
    /** Any member answers it at once, with stored bytes or with a refusal. */
    PEEK("peek");

    private final String label;

    Kind(String label) {
      this.label = label;
    }

    public String label() {
      return label;
    }
  }

  /** Returns the Content-Length of a resident reply for a range of whole cells. */
  public static long residentBytes(int length) {
    return (long) Integer.BYTES * Blocks.cells(length) + length;
  }

  /** Returns the Content-Length of a filling reply. */
  public static long fillingBytes(int length, int heartbeats) {
    return length + (long) FRAME_HEAD_BYTES * (frames(length) + heartbeats);
  }

  /** Returns the number of data frames if all but the last are full. */
  public static int frames(int length) {
    return (int) (((long) length + FRAME_BYTES - 1) / FRAME_BYTES);
  }

  /**
   * Returns 1 if a frame takes the place of an empty one, else 0. A short frame can make more data
   * frames than {@link #frames} counts. One empty frame is then left out, so that the reply keeps
   * its announced length. A large frame leaves places free, so its result is negative.
   *
   * @param left the bytes that remain at the frame's start
   */
  public static int framesOver(int left, int frame) {
    return 1 - (frames(left) - frames(left - frame));
  }

  /**
   * Returns how many empty frames keep a reader waiting for this long. They are counted in advance,
   * because a reply announces its length.
   */
  public static int heartbeats(long remainingMillis) {
    return (int) (Math.min(remainingMillis, MAX_DEADLINE_MILLIS) / KEEP_ALIVE_MILLIS) + 2;
  }

  /** Returns the Range header for a part of a block. */
  public static String rangeHeader(BlockRange range) {
    return "bytes=" + range.offset() + "-" + (range.offset() + range.length() - 1);
  }

  /** Returns the Content-Range header for a part of a block. */
  public static String contentRange(int offset, int length, int blockLength) {
    return "bytes " + offset + "-" + (offset + length - 1) + "/" + blockLength;
  }

  /** Whether this is a trace id or fingerprint: 1 to 64 characters of {@code [A-Za-z0-9._-]}. */
  public static boolean isToken(String text) {
    return !text.isEmpty() && text.length() <= MAX_TOKEN_CHARS && TOKEN.matchesAllOf(text);
  }
}
