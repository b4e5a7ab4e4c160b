package io.blockring.mount.tree;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeId;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One page of a directory's listing, packed into one array: about 60 bytes per entry plus its name.
 * Immutable.
 */
public final class Page {
  // An entry: size (-1 for a prefix), time, length of the name, name, ETag and, after a line break,
  // an identity that the ETag does not imply.
  private static final int TIME = 8;
  private static final int NAME_LENGTH = 16;
  private static final int NAME = 18;

  /**
   * Where a page begins.
   *
   * @param prefix the directory: empty, or ending with a slash
   * @param after the page has the keys after this one; empty for the first page
   */
  public record Start(VolumeId volume, String prefix, String after) {
    public static final Comparator<Start> ORDER =
        Comparator.comparing(Start::prefix)
            .thenComparing(
                Start::volume, (a, b) -> a.equals(b) ? 0 : a.toString().compareTo(b.toString()))
            .thenComparing(Start::after, KeyOrder.UTF_8);

    /** Returns the start after another key of the same directory. */
    public Start at(String key) {
      return new Start(volume, prefix, key);
    }
  }

  private final Start start;
  private final @Nullable Start next;
  private final long askedNanos;
  private final long asOfNanos;
  private final boolean isFromBucket;
  private final int[] offsets;
  private final ByteBuffer entries;

  /**
   * @param askedNanos when the request for the page began
   */
  public Page(Start start, ListPage listed, long askedNanos) {
    this.start = start;
    this.next = listed.isLast() ? null : start.at(listed.nextStartAfter());
    this.askedNanos = askedNanos;
    this.isFromBucket = listed.asOfEpochMillis() == 0;
    long ageMillis = isFromBucket ? 0 : System.currentTimeMillis() - listed.asOfEpochMillis();
    this.asOfNanos = askedNanos - TimeUnit.MILLISECONDS.toNanos(Math.max(0, ageMillis));
    this.offsets = new int[listed.entries().size() + 1];
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteBuffer head = ByteBuffer.allocate(NAME);
    int count = 0;
    for (ListPage.Entry entry : listed.entries()) {
      byte[] name = nameOf(entry.name());
      head.clear()
          .putLong(entry.isPrefix() ? -1 : entry.size())
          .putLong(entry.lastModifiedEpochMillis());
      out.writeBytes(head.putChar((char) name.length).array());
      out.writeBytes(name);
      String identity = entry.identityText();
      out.writeBytes((entry.etag() + (identity.isEmpty() ? "" : "\n" + identity)).getBytes(UTF_8));
      offsets[++count] = out.size();
    }
    this.entries = ByteBuffer.wrap(out.toByteArray());
  }

  public Start start() {
    return start;
  }

  /** Returns where the next page starts; null after the last page. */
  public @Nullable Start next() {
    return next;
  }

  public long askedNanos() {
    return askedNanos;
  }

  /**
   * Returns when the entries were current. For the listing index that is the time of its import.
   */
  public long asOfNanos() {
    return asOfNanos;
  }

  /** False for the listing index, which lacks the names that came after its import. */
  public boolean isFromBucket() {
    return isFromBucket;
  }

  public int size() {
    return offsets.length - 1;
  }

  /** An estimate of the page's memory. */
  public int bytes() {
    return 400 + entries.capacity() + Integer.BYTES * offsets.length;
  }

  /** Whether a key after the page's start would be on this page. */
  public boolean reaches(String key) {
    return next == null || (size() > 0 && compare(size() - 1, nameOf(key)) >= 0);
  }

  /** The position of a key, or of a prefix with its slash; -1 when the page lacks it. */
  public int indexOf(String key) {
    byte[] name = nameOf(key);
    int low = 0;
    int high = size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (compare(middle, name) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low < size() && compare(low, name) == 0 ? low : -1;
  }

  /** Returns a file's stamp; null when the page has no such file. */
  public @Nullable Stamp stampOf(String key) {
    int index = indexOf(key);
    return index < 0 ? null : Stamp.of(entry(index));
  }

  public ListPage.Entry entry(int index) {
    int at = offsets[index];
    int length = entries.getChar(at + NAME_LENGTH);
    int etag = at + NAME + length;
    long size = entries.getLong(at);
    String[] tags =
        new String(entries.array(), etag, offsets[index + 1] - etag, UTF_8).split("\n", 2);
    return new ListPage.Entry(
            start.prefix() + new String(entries.array(), at + NAME, length, UTF_8),
            size < 0,
            Math.max(0, size),
            tags[0],
            entries.getLong(at + TIME))
        .withIdentityText(tags.length == 1 ? "" : tags[1]);
  }

  /** The entries in a range of positions, which may exceed the page. */
  public List<ListPage.Entry> entries(int from, int to) {
    List<ListPage.Entry> range = new ArrayList<>();
    for (int index = from; index < Math.min(to, size()); index++) {
      range.add(entry(index));
    }
    return range;
  }

  private int compare(int index, byte[] name) {
    int from = offsets[index] + NAME;
    int to = from + entries.getChar(offsets[index] + NAME_LENGTH);
    return Arrays.compareUnsigned(entries.array(), from, to, name, 0, name.length);
  }

  private byte[] nameOf(String key) {
    return key.substring(start.prefix().length()).getBytes(UTF_8);
  }
}
