package io.blockring.origin.s3;

import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.remote.NameSource;
import io.blockring.origin.remote.OriginCalls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import software.amazon.awssdk.utils.DateUtils;

/** Lists a bucket with ListObjectsV2. */
record S3Listing(String bucket, String volumePrefix, OriginCalls calls, S3Answers answers)
    implements NameSource {
  // No key sorts after a prefix followed by this but those that contain it themselves.
  private static final String LAST_CHARACTER = Character.toString(Character.MAX_CODE_POINT);

  /**
   * Buckets of S3 Express have no order, no start-after, and only prefixes that end with a slash.
   */
  static boolean isDirectoryBucket(String bucket) {
    return bucket.endsWith("--x-s3");
  }

  @Override
  public String what(Query query) {
    return "LIST s3://" + bucket + "/" + volumePrefix + query.prefix();
  }

  @Override
  public Batch batch(Query query, String cursor, int maxKeys, long deadlineNanos)
      throws OriginException {
    return calls.ask(
        new OriginCalls.Question(what(query), false),
        deadlineNanos,
        () -> batch(query, cursor, maxKeys));
  }

  private Batch batch(Query query, String cursor, int maxKeys) throws IOException, OriginException {
    String prefix = query.prefix();
    String start = query.startAfter();
    Map<String, String> more = new HashMap<>(Map.of("list-type", "2"));
    if (!cursor.isEmpty()) {
      more.put("continuation-token", cursor);
    } else if (!start.isEmpty() && KeyOrder.UTF_8.compare(start, prefix) >= 0) {
      // Older versions of MinIO list nothing after a name that sorts before the prefix.
      more.put("start-after", volumePrefix + start + (query.isStartFolded() ? LAST_CHARACTER : ""));
    }
    String asked =
        volumePrefix
            + (isDirectoryBucket(bucket)
                ? prefix.substring(0, prefix.lastIndexOf('/') + 1)
                : prefix);
    String delimiter = query.delimiter().equals(ListPage.ANY_NAME) ? "" : query.delimiter();
    S3Answers.Page page = answers.list(asked, delimiter, maxKeys, more);
    List<ListPage.Entry> entries = new ArrayList<>();
    for (Element object : page.root().all("Contents")) {
      String storageClass = object.text("StorageClass");
      entries.add(
          entry(
              relative(page.name(object, "Key"), asked),
              object,
              storageClass.equals("STANDARD") ? "" : storageClass));
    }
    for (Element folded : page.root().all("CommonPrefixes")) {
      entries.add(new ListPage.Entry(relative(page.name(folded, "Prefix"), asked), true, 0, "", 0));
    }
    // The empty name is the object that marks the volume's own prefix as a folder.
    entries.removeIf(entry -> entry.name().isEmpty() || !entry.name().startsWith(prefix));
    return new Batch(
        entries, page.isTruncated() ? page.root().text("NextContinuationToken") : null);
  }

  /** Returns a listed key without the volume's prefix. */
  String relative(String key, String asked) throws OriginException {
    if (!key.startsWith(asked)) {
      throw new OriginException(
          Kind.BROKEN, "LIST s3://%s: '%s' does not start with '%s'".formatted(bucket, key, asked));
    }
    return key.substring(volumePrefix.length());
  }

  static ListPage.Entry entry(String name, Element object, String storageClass) {
    String size = object.text("Size");
    String time = object.text("LastModified");
    return new ListPage.Entry(
        name,
        false,
        size.isEmpty() ? 0 : Long.parseLong(size),
        S3Identities.quoted(object.text("ETag")),
        time.isEmpty() ? 0 : DateUtils.parseIso8601Date(time).toEpochMilli(),
        storageClass);
  }
}
