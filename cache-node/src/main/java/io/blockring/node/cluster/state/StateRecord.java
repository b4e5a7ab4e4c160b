package io.blockring.node.cluster.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.blockring.wire.v1.Record;
import io.blockring.wire.v1.RecordStamp;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One state of one record. The state with the higher (version, author) wins on every node, whatever
 * the order of arrival.
 *
 * @param version 1 for the first state, one more for each that replaces another
 * @param author who wrote this state: one process of one node
 * @param isTombstone whether the record is removed; tombstones travel like any state
 * @param body the message of its kind, at most {@link #MAX_BODY} bytes
 */
public record StateRecord(
    RecordKey key, long version, String author, boolean isTombstone, ByteString body) {
  /** The largest body, in bytes. */
  public static final int MAX_BODY = 64 << 10;

  /**
   * An author never writes one version twice, so version and author decide; the rest only makes the
   * order total should that promise be broken.
   */
  static final Comparator<StateRecord> STANDING =
      Comparator.comparingLong(StateRecord::version)
          .thenComparing(StateRecord::author)
          .thenComparing(StateRecord::isTombstone)
          .thenComparing(StateRecord::body, ByteString.unsignedLexicographicalComparator());

  /**
   * Estimates how much heap this state takes. The stamp counts twice, so the digest of a full
   * cluster state fits one message.
   */
  int bytes() {
    return 256 + 2 * stamp().getSerializedSize() + body.size();
  }

  /**
   * Reads the body, also that of a tombstone. It cannot be damaged, because the {@link RecordRules}
   * have checked it.
   */
  public <M> M read(Parser<M> parser) {
    try {
      return parser.parseFrom(body);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("record " + key + " was not checked", e);
    }
  }

  /** Reads a record's body. Returns {@code absent} if there is no record, or it was removed. */
  public static <M> M read(@Nullable StateRecord record, Parser<M> parser, M absent) {
    return record == null || record.isTombstone ? absent : record.read(parser);
  }

  /** Returns the random part of the author, which names no node. */
  public String process() {
    return author.substring(author.lastIndexOf('~') + 1);
  }

  /** Whether this state wins over the other. */
  boolean supersedes(StateRecord other) {
    return STANDING.compare(this, other) > 0;
  }

  /** Returns this state with a stamp that every written state supersedes. */
  StateRecord belowAll() {
    return new StateRecord(key, 1, "!", isTombstone, body);
  }

  /** Returns this state's entry in a digest. */
  RecordStamp stamp() {
    return RecordStamp.newBuilder()
        .setKind(key.kind())
        .setId(key.id())
        .setVersion(version)
        .setAuthor(author)
        .build();
  }

  /** Returns above 0 if this state is later than the stamped one, and 0 if it is that state. */
  int compareWith(RecordStamp other) {
    int byVersion = Long.compare(version, other.getVersion());
    return byVersion != 0 ? byVersion : author.compareTo(other.getAuthor());
  }

  Record toWire() {
    return Record.newBuilder().setStamp(stamp()).setTombstone(isTombstone).setBody(body).build();
  }

  /** Leaves out the records that break the {@link RecordRules}, and tells {@code onBad} why. */
  static List<StateRecord> ofWire(List<Record> all, Consumer<String> onBad) {
    List<StateRecord> records = new ArrayList<>();
    for (Record wire : all) {
      try {
        RecordStamp stamp = wire.getStamp();
        RecordKey key = new RecordKey(stamp.getKind(), stamp.getId());
        StateRecord record =
            new StateRecord(
                key, stamp.getVersion(), stamp.getAuthor(), wire.getTombstone(), wire.getBody());
        RecordRules.check(record);
        records.add(record);
      } catch (IllegalArgumentException e) {
        onBad.accept(String.valueOf(e.getMessage()));
      }
    }
    return records;
  }
}
