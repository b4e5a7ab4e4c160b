package io.blockring.node.http.admin;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A notification as S3, and stores that speak its language, send it: which objects came, changed or
 * went. Sizes, ETags and sequencers in it are not used: the bucket is asked, so that neither late
 * nor repeated nor invented news do harm.
 *
 * @param ignored events of another kind, such as reads: asking the bucket causes those itself
 */
public record BucketEvents(List<ChangedObject> changed, int ignored) {

  private static final List<String> CHANGES =
      List.of("ObjectCreated:", "ObjectRemoved:", "LifecycleExpiration:");

  static BucketEvents parse(byte[] body) throws OperationException {
    JsonNode tree = Call.object("body", body);
    List<ChangedObject> changed = new ArrayList<>();
    int ignored = 0;
    // A test event, which is sent when notifications are set up, has none.
    for (JsonNode one : tree.path("Records")) {
      String name = one.path("eventName").asText();
      if (CHANGES.stream().anyMatch(name::contains)) {
        changed.add(object(one.path("s3")));
      } else {
        ignored++;
      }
    }
    return new BucketEvents(changed, ignored);
  }

  private static ChangedObject object(JsonNode s3) throws OperationException {
    String bucket = s3.path("bucket").path("name").asText();
    String key = s3.path("object").path("key").asText();
    if (bucket.isEmpty() || key.isEmpty()) {
      throw OperationException.badInput(
          "Records", s3.toString(), "with s3.bucket.name and s3.object.key in each");
    }
    try {
      return new ChangedObject(bucket, URLDecoder.decode(key, StandardCharsets.UTF_8));
    } catch (IllegalArgumentException e) {
      throw OperationException.badInput("s3.object.key", key, "url-encoded UTF-8");
    }
  }

  /**
   * An object that came, changed or went, by the names of the store.
   *
   * @param key in the bucket, not in a mount
   */
  public record ChangedObject(String bucket, String key) {}
}
