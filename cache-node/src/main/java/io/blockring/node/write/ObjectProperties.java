package io.blockring.node.write;

import io.blockring.client.names.FolderOwner;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.origin.OriginWriter;
import io.blockring.wire.v1.Change;
import java.net.URLConnection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Chooses the headers of an object that a mount writes. */
final class ObjectProperties {
  private static final String TYPE = "content-type";

  /** S3 reports this type for an object that was given none. */
  private static final String NO_TYPE = "binary/octet-stream";

  /** The JDK does not know these endings. */
  private static final Map<String, String> TYPES =
      Map.of(
          ".jsonl", "application/jsonl",
          ".log", "text/plain",
          ".parquet", "application/vnd.apache.parquet",
          ".yaml", "application/yaml",
          ".yml", "application/yaml");

  /** S3 takes 2 KB of user metadata. The rest is for the write id and the receipts' name. */
  private static final int MAX_METADATA_BYTES = 1900;

  private ObjectProperties() {}

  /**
   * Returns the headers for a change's object.
   *
   * @param kept the properties of the object that it continues; none for a new file
   */
  static Map<String, String> of(Change change, Map<String, String> kept) {
    Map<String, String> headers = new HashMap<>(kept);
    String key = change.getKey();
    String ending = key.substring(Math.max(0, key.lastIndexOf('.'))).toLowerCase(Locale.ROOT);
    if (headers.getOrDefault(TYPE, NO_TYPE).equals(NO_TYPE) && ending.matches("\\.\\w+")) {
      String type = TYPES.getOrDefault(ending, URLConnection.guessContentTypeFromName(ending));
      if (type != null) {
        headers.put(TYPE, type);
      }
    }
    if (change.getMadeEpochMillis() != 0) {
      headers.putIfAbsent(ObjectMetadata.MADE, "" + change.getMadeEpochMillis());
    }
    // Only the node's check of this field gives a folder its owner, so none is taken over.
    headers.remove(FolderOwner.METADATA);
    if (!change.getFolderOwner().isEmpty()) {
      headers.put(FolderOwner.METADATA, change.getFolderOwner());
    }
    headers.remove(OriginWriter.RECEIPTS);
    if (!change.getReceipt().isEmpty()) {
      addReceipts(headers, change.getReceipt(), kept.getOrDefault(OriginWriter.RECEIPTS, ""));
    }
    if (!change.getWriteId().isEmpty()) {
      headers.put(OriginWriter.WRITE_ID, change.getWriteId());
    }
    return headers;
  }

  /** Adds the last receipt of each mount, the newest first, as many as fit. */
  private static void addReceipts(Map<String, String> headers, String newest, String earlier) {
    int used =
        headers.entrySet().stream()
            .filter(header -> header.getKey().startsWith("x-amz-meta-"))
            .mapToInt(header -> header.getKey().length() + header.getValue().length())
            .sum();
    Set<String> mounts = new HashSet<>(Set.of(""));
    for (String receipt : (newest + "," + earlier).split(",", -1)) {
      if (mounts.add(receipt.split(":", 2)[0]) && used + receipt.length() < MAX_METADATA_BYTES) {
        used += receipt.length() + 1;
        headers.merge(OriginWriter.RECEIPTS, receipt, (newer, next) -> newer + "," + next);
      }
    }
  }
}
