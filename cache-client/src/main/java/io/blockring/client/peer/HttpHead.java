package io.blockring.client.peer;

import io.netty.handler.codec.DateFormatter;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The start line and the fields of one HTTP/1.1 message, read strictly: CRLF only, no folding, no
 * blanks around names, no control characters, ASCII only. What two readers could take differently
 * is refused, so nothing can be smuggled past one of them.
 *
 * <p>A view of the given bytes: take the values out before these change. Not safe for many threads.
 */
public final class HttpHead {
  /** The maximum number of fields in a head. */
  public static final int MAX_FIELDS = 256;

  private static final int OFFSETS = 5;
  private static final int MAX_DIGITS = 18;
  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final long LOWEST_BITS = 0x0101010101010101L;
  private static final long HIGHEST_BITS = LOWEST_BITS << 7;
  private static final long LINE_FEEDS = LOWEST_BITS * '\n';
  private static final long BLANKS = LOWEST_BITS * ' ';

  /** Maps each byte that a name may contain to its lower case, and all others to 0. */
  private static final byte[] NAME_BYTES = nameBytes();

  private final byte[] bytes;
  private final int startLineEnd;
  // Per field: where its name starts and ends, where its value starts and ends, the name's hash.
  private int[] offsets = new int[16 * OFFSETS];
  private int fields;

  // One bit for each name, by its hash: names that stand here, and names that may stand twice.
  private long seen;
  private long repeated;

  private HttpHead(byte[] bytes, int startLineEnd) {
    this.bytes = bytes;
    this.startLineEnd = startLineEnd;
  }

  /**
   * Looks for the end of a head that starts at index 0.
   *
   * @param from up to where an earlier call has looked
   * @param to how many bytes there are
   * @return the index behind the empty line, or -1 when it has not come yet
   * @throws MalformedHeadException on a line that ends in LF alone, or an empty first line
   */
  public static int end(byte[] bytes, int from, int to) throws MalformedHeadException {
    for (int i = lineFeed(bytes, from, to); i >= 0; i = lineFeed(bytes, i + 1, to)) {
      if (i == 0 || bytes[i - 1] != '\r') {
        throw new MalformedHeadException("a line ends in LF without CR");
      }
      if (i == 1) {
        throw new MalformedHeadException("an empty line stands before the start line");
      }
      if (i >= 3 && bytes[i - 2] == '\n') {
        return i + 1;
      }
    }
    return -1;
  }

  /**
   * Returns the index of the first LF, or -1. It reads eight bytes at a time, because every hit
   * scans a head.
   */
  private static int lineFeed(byte[] bytes, int from, int to) {
    int i = from;
    for (; i + Long.BYTES <= to; i += Long.BYTES) {
      // A byte that is LF is 0 here, and only zeros (and what is above one) borrow their top bit.
      long differences = (long) LONGS.get(bytes, i) ^ LINE_FEEDS;
      long zeros = differences - LOWEST_BITS & ~differences & HIGHEST_BITS;
      if (zeros != 0) {
        return i + Long.numberOfTrailingZeros(zeros) / Byte.SIZE;
      }
    }
    while (i < to && bytes[i] != '\n') {
      i++;
    }
    return i < to ? i : -1;
  }

  /**
   * Reads a head.
   *
   * @param end as {@link #end} returned it
   */
  public static HttpHead parse(byte[] bytes, int end) throws MalformedHeadException {
    return parse(bytes, end, false);
  }

  /**
   * Like {@link #parse(byte[], int)}.
   *
   * @param isLatin1 whether bytes beyond ASCII pass: S3 clients send them in keys and metadata
   */
  public static HttpHead parse(byte[] bytes, int end, boolean isLatin1)
      throws MalformedHeadException {
    int lineEnd = lineEnd(bytes, 0, isLatin1);
    HttpHead head = new HttpHead(bytes, lineEnd);
    for (int start = lineEnd + 2; start < end - 2; start = lineEnd + 2) {
      lineEnd = lineEnd(bytes, start, isLatin1);
      head.addField(start, lineEnd);
    }
    return head;
  }

  /** The first line without its CRLF. */
  public String startLine() {
    return text(0, startLineEnd);
  }

  /** The three parts of a request's first line. */
  public record RequestLine(String method, String target, String version) {}

  /** Splits the first line of a request. The caller checks the version. */
  public RequestLine requestLine() throws MalformedHeadException {
    String line = startLine();
    int first = line.indexOf(' ');
    int second = line.indexOf(' ', first + 1);
    if (first < 1 || second < first + 2 || line.indexOf(' ', second + 1) >= 0) {
      throw new MalformedHeadException("the request line is not a method, a path and HTTP/1.1");
    }
    return new RequestLine(
        line.substring(0, first), line.substring(first + 1, second), line.substring(second + 1));
  }

  /** Whether this message is the last one on its connection. */
  public boolean asksToClose() throws MalformedHeadException {
    String connection = value("connection");
    return connection != null && connection.toLowerCase(Locale.ROOT).contains("close");
  }

  /** The names of all fields, in lower case and in the order they were sent. */
  public Set<String> names() {
    Set<String> names = new LinkedHashSet<>();
    for (int at = 0; at < fields * OFFSETS; at += OFFSETS) {
      names.add(text(offsets[at], offsets[at + 1]).toLowerCase(Locale.ROOT));
    }
    return names;
  }

  /** The values of all fields with this name, which may be in any case. */
  public List<String> getAll(String name) {
    String lower = name.toLowerCase(Locale.ROOT);
    List<String> values = new ArrayList<>(0);
    for (int field = next(0, lower); field >= 0; field = next(field + 1, lower)) {
      values.add(text(offsets[field * OFFSETS + 2], offsets[field * OFFSETS + 3]));
    }
    return values;
  }

  /** Returns all values of a field as one, as RFC 9110 joins them; null when there is none. */
  public @Nullable String joined(String name) {
    List<String> all = getAll(name);
    return all.isEmpty() ? null : all.size() == 1 ? all.getFirst() : String.join(",", all);
  }

  /**
   * A field's value, without blanks around it.
   *
   * @param name in lower case
   * @return null when there is no such field
   * @throws MalformedHeadException when it stands there twice
   */
  public @Nullable String value(String name) throws MalformedHeadException {
    int field = next(0, name);
    if (field >= 0 && next(field + 1, name) >= 0) {
      throw new MalformedHeadException("two fields are called " + name);
    }
    return field < 0 ? null : text(offsets[field * OFFSETS + 2], offsets[field * OFFSETS + 3]);
  }

  /**
   * A field that is a number of at most 18 decimal digits.
   *
   * @return -1 when there is no such field
   */
  public long number(String name) throws MalformedHeadException {
    String text = value(name);
    if (text != null && !isDigits(text)) {
      throw new MalformedHeadException(name + " is not a number from 0 to 10^18: '" + text + "'");
    }
    return text == null ? -1 : Long.parseLong(text);
  }

  /** Whether this can be the name of a field. */
  public static boolean isName(String text) {
    return !text.isEmpty()
        && text.chars().allMatch(c -> c < NAME_BYTES.length && NAME_BYTES[c] != 0);
  }

  /** Whether this is 1 to 18 decimal digits and nothing else. */
  public static boolean isDigits(String text) {
    boolean isDigits = !text.isEmpty() && text.length() <= MAX_DIGITS;
    for (int i = 0; i < text.length() && isDigits; i++) {
      isDigits = text.charAt(i) >= '0' && text.charAt(i) <= '9';
    }
    return isDigits;
  }

  private void addField(int start, int lineEnd) throws MalformedHeadException {
    if (fields == MAX_FIELDS) {
      throw new MalformedHeadException("more than " + MAX_FIELDS + " fields");
    }
    int nameEnd = start;
    int hash = 0;
    for (int b = nameByte(start); nameEnd < lineEnd && b != 0; b = nameByte(nameEnd)) {
      hash = 31 * hash + b;
      nameEnd++;
    }
    if (nameEnd == start || nameEnd == lineEnd || bytes[nameEnd] != ':') {
      throw new MalformedHeadException("field " + (fields + 1) + " is not a name and a colon");
    }
    int valueStart = nameEnd + 1;
    while (valueStart < lineEnd && isBlank(bytes[valueStart])) {
      valueStart++;
    }
    int valueEnd = lineEnd;
    while (valueEnd > valueStart && isBlank(bytes[valueEnd - 1])) {
      valueEnd--;
    }
    if (fields * OFFSETS == offsets.length) {
      offsets = Arrays.copyOf(offsets, offsets.length * 2);
    }
    int at = fields++ * OFFSETS;
    offsets[at] = start;
    offsets[at + 1] = nameEnd;
    offsets[at + 2] = valueStart;
    offsets[at + 3] = valueEnd;
    offsets[at + 4] = hash;
    repeated |= seen & bit(hash);
    seen |= bit(hash);
  }

  private static long bit(int hash) {
    return 1L << ((hash * 0x9E37_79B9) >>> 26);
  }

  /**
   * Returns the next field with this name, or -1. Names are hashed as strings are.
   *
   * @param from 0, or the index after a field with this name
   */
  private int next(int from, String name) {
    int hash = name.hashCode();
    if (((from == 0 ? seen : repeated) & bit(hash)) == 0) {
      return -1;
    }
    for (int field = from; field < fields; field++) {
      if (offsets[field * OFFSETS + 4] == hash && isNamed(field, name)) {
        return field;
      }
    }
    return -1;
  }

  private boolean isNamed(int field, String name) {
    int start = offsets[field * OFFSETS];
    if (offsets[field * OFFSETS + 1] - start != name.length()) {
      return false;
    }
    for (int i = 0; i < name.length(); i++) {
      if (nameByte(start + i) != name.charAt(i)) {
        return false;
      }
    }
    return true;
  }

  /** The index of the CR that ends this line; every byte before it is printable or a tab. */
  private static int lineEnd(byte[] bytes, int start, boolean isLatin1)
      throws MalformedHeadException {
    int i = firstUnprintable(bytes, start);
    while ((bytes[i] >= ' ' && bytes[i] != 0x7f)
        || bytes[i] == '\t'
        || (isLatin1 && bytes[i] < 0)) {
      i++;
    }
    if (bytes[i] != '\r' || bytes[i + 1] != '\n') {
      throw new MalformedHeadException("byte " + (bytes[i] & 0xff) + " cannot stand in a head");
    }
    return i;
  }

  /** Skips printable ASCII, eight bytes at a time. May stop early near the array's end. */
  private static int firstUnprintable(byte[] bytes, int from) {
    int i = from;
    for (; i + Long.BYTES <= bytes.length; i += Long.BYTES) {
      // Bytes below a blank borrow their top bit; bytes from 0x7f on get it or have it.
      long word = (long) LONGS.get(bytes, i);
      long found = (word - BLANKS | word + LOWEST_BITS | word) & HIGHEST_BITS;
      if (found != 0) {
        return i + Long.numberOfTrailingZeros(found) / Byte.SIZE;
      }
    }
    return i;
  }

  private int nameByte(int index) {
    byte b = bytes[index];
    return b < 0 ? 0 : NAME_BYTES[b];
  }

  private static byte[] nameBytes() {
    byte[] nameBytes = new byte[128];
    for (int c = ' ' + 1; c < 0x7f; c++) {
      if ("\"(),/:;<=>?@[\\]{}".indexOf(c) < 0) {
        nameBytes[c] = (byte) (c >= 'A' && c <= 'Z' ? c + 32 : c);
      }
    }
    return nameBytes;
  }

  private static boolean isBlank(byte b) {
    return b == ' ' || b == '\t';
  }

  private String text(int start, int end) {
    return new String(bytes, start, end - start, StandardCharsets.ISO_8859_1);
  }

  /** Bytes that are not the head of an HTTP/1.1 message as this port reads it. */
  public static final class MalformedHeadException extends Exception {
    private static final long serialVersionUID = 1L;

    /**
     * @param message what was found and what is asked, without untrusted bytes longer than a word
     */
    public MalformedHeadException(String message) {
      super(message, null, false, false);
    }
  }

  /** Reads a date in any of HTTP's forms; null when it is none of them. */
  public static @Nullable Instant parseDate(@Nullable String header) {
    // Netty throws beyond 64 characters.
    Date date = header == null || header.length() > 64 ? null : DateFormatter.parseHttpDate(header);
    return date == null ? null : date.toInstant();
  }
}
