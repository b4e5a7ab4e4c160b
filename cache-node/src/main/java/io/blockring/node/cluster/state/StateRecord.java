package io.blockring.node.cluster.state;

import com.google.protobuf.ByteString;
import io.blockring.wire.v1.Record;
import io.blockring.wire.v1.RecordStamp;
import java.util.Comparator;

/**
 * One state of one record. The state with the higher (version, author) wins on every node, whatever
 * the order of arrival.
 *
 * @param version 1 for the first state, one more for each that replaces another
 * @param author who wrote this state: one process of one node, see {@link ClusterState#author}
 * @param isTombstone whether the record is removed; tombstones travel like any state
 * @param body the message of its kind, at most {@link #MAX_BODY} bytes
 */
public record StateRecord(
    RecordKey key, long version, String author, boolean isTombstone, ByteString body) {
  /** The largest body, in bytes. */
  public static final int MAX_BODY = 64 << 10;

  /** Versions are bounded, because a record with the largest long could never be replaced. */
  static final long MAX_VERSION = 1L << 62;

  private static final int MAX_AUTHOR = 128;

  /**
   * An author never writes one version twice, so version and author decide; the rest only makes the
   * order total should that promise be broken.
   */
  static final Comparator<StateRecord> STANDING =
      Comparator.comparingLong(StateRecord::version)
          .thenComparing(StateRecord::author)
          .thenComparing(StateRecord::isTombstone)
          .thenComparing(StateRecord::body, ByteString.unsignedLexicographicalComparator());

  public StateRecord {
    if (version < 1 || version > MAX_VERSION) {
      throw new IllegalArgumentException(
          "version of " + key + " is not between 1 and 2^62: " + version);
    }
    if (author.isEmpty() || author.length() > MAX_AUTHOR) {
      throw new IllegalArgumentException(
          "author of " + key + " has " + author.length() + " characters, not 1 to " + MAX_AUTHOR);
    }
    if (body.size() > MAX_BODY) {
      throw new IllegalArgumentException(
          "body of " + key + " has " + body.size() + " bytes, limit " + MAX_BODY);
    }
  }

  /** The id of the node that wrote this state. */
  public String writer() {
    int end = author.lastIndexOf('~');
    return end < 0 ? author : author.substring(0, end);
  }

  /**
   * Estimates how much heap this state takes. The stamp counts twice, so the digest of a full
   * cluster state fits one message.
   */
  int bytes() {
    return 256 + 2 * stamp().toWire().getSerializedSize() + body.size();
  }

  /** Whether this state wins over the other. */
  boolean supersedes(StateRecord other) {
    return STANDING.compare(this, other) > 0;
  }

  /** Returns this state with a stamp that every written state supersedes. */
  StateRecord belowAll() {
    return new StateRecord(key, 1, "!", isTombstone, body);
  }

  Stamp stamp() {
    return new Stamp(key, version, author);
  }

  Record toWire() {
    return Record.newBuilder()
        .setStamp(stamp().toWire())
        .setTombstone(isTombstone)
        .setBody(body)
        .build();
  }

  /**
   * @throws IllegalArgumentException when it breaks the {@link RecordRules}
   */
  static StateRecord ofWire(Record wire) {
    Stamp stamp = Stamp.ofWire(wire.getStamp());
    StateRecord record =
        new StateRecord(
            stamp.key(), stamp.version(), stamp.author(), wire.getTombstone(), wire.getBody());
    RecordRules.check(record);
    return record;
  }

  /** A record's entry in a digest. */
  record Stamp(RecordKey key, long version, String author) {

    RecordStamp toWire() {
      return RecordStamp.newBuilder()
          .setKind(key.kind())
          .setId(key.id())
          .setVersion(version)
          .setAuthor(author)
          .build();
    }

    static Stamp ofWire(RecordStamp wire) {
      return new Stamp(
          new RecordKey(wire.getKind(), wire.getId()), wire.getVersion(), wire.getAuthor());
    }

    boolean isOlderThan(StateRecord record) {
      int byVersion = Long.compare(version, record.version());
      return byVersion != 0 ? byVersion < 0 : author.compareTo(record.author()) < 0;
    }
  }
}
