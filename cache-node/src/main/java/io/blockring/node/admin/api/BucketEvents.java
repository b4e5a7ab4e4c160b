package io.blockring.node.admin.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.blockring.node.admin.http.Call;
import io.blockring.node.volumes.OperationException;
import java.io.IOException;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A bucket's notification: which objects were created, changed or deleted. It comes as S3 and MinIO
 * write it, or from SNS, EventBridge or Google Pub/Sub; any other body is refused. Sizes, ETags and
 * sequencers are not used: the bucket is asked, so late, repeated or forged events do no harm.
 *
 * @param ignored events that change no object, such as reads and tests
 * @param confirmation the address that confirms a new SNS subscription; else null
 */
public record BucketEvents(List<ChangedObject> changed, int ignored, @Nullable URI confirmation) {
  private static final BucketEvents NO_CHANGE = new BucketEvents(List.of(), 1, null);

  /** Stores invent names for changes, so every other event about an object counts as a change. */
  private static final Pattern HARMLESS =
      Pattern.compile("Object(Accessed|Tagging|Acl)|Object (Tags|ACL) ");

  /** Strict about the region: it becomes part of a host name, and buckets have such names too. */
  private static final Pattern TOPIC =
      Pattern.compile("arn:aws(-cn|-us-gov)?:sns:([a-z]{2}(?:-gov)?-[a-z]+-\\d):\\d{12}:[\\w-]+");

  /**
   * An object that was created, changed or deleted.
   *
   * @param key in the bucket, not in a volume
   */
  public record ChangedObject(String bucket, String key) {}

  static BucketEvents parse(byte[] body) throws OperationException {
    JsonNode tree = Call.object("body", body);
    return switch (tree.path("Type").asText()) { // The envelope of SNS.
      case "SubscriptionConfirmation" -> new BucketEvents(List.of(), 0, confirmation(tree));
      case "UnsubscribeConfirmation" -> NO_CHANGE;
      case "Notification" -> of(Call.object("Message", text(tree, "/Message").getBytes(UTF_8)));
      default -> of(tree);
    };
  }

  private static BucketEvents of(JsonNode event) throws OperationException {
    if (event.path("Records").isArray()) {
      return ofRecords(event.path("Records"));
    }
    if (event.path("source").asText().equals("aws.s3")) {
      return ofEventBridge(event);
    }
    if (event.path("message").isObject()) { // Pub/Sub
      String bucket = text(event, "/message/attributes/bucketId");
      String key = text(event, "/message/attributes/objectId");
      return new BucketEvents(List.of(new ChangedObject(bucket, key)), 0, null);
    }
    if (event.path("Event").asText().equals("s3:TestEvent")) {
      return NO_CHANGE;
    }
    throw OperationException.badInput(
        "body", event.toString(), "a bucket's notification from S3, SNS, EventBridge or Pub/Sub");
  }

  private static BucketEvents ofRecords(JsonNode records) throws OperationException {
    List<ChangedObject> changed = new ArrayList<>();
    for (JsonNode one : records) {
      if (!HARMLESS.matcher(text(one, "/eventName")).find()) {
        String key = text(one, "/s3/object/key");
        changed.add(new ChangedObject(text(one, "/s3/bucket/name"), decoded(key)));
      }
    }
    return new BucketEvents(changed, records.size() - changed.size(), null);
  }

  private static BucketEvents ofEventBridge(JsonNode event) throws OperationException {
    if (HARMLESS.matcher(text(event, "/detail-type")).find()) {
      return NO_CHANGE;
    }
    String bucket = text(event, "/detail/bucket/name");
    String key = text(event, "/detail/object/key");
    // The event does not say whether its key is URL-encoded. Forgetting both costs one request.
    Stream<String> keys = Stream.of(key, decoded(key)).distinct();
    return new BucketEvents(keys.map(one -> new ChangedObject(bucket, one)).toList(), 0, null);
  }

  private static String decoded(String key) {
    try {
      return URLDecoder.decode(key, UTF_8);
    } catch (IllegalArgumentException e) {
      return key; // It has a bare %, so it is not encoded.
    }
  }

  private static String text(JsonNode event, String pointer) throws OperationException {
    String text = event.at(pointer).textValue();
    if (text == null || text.isEmpty()) {
      throw OperationException.badInput("event", event.toString(), "one with a text at " + pointer);
    }
    return text;
  }

  /** The message's own SubscribeURL is never used: a sender must not choose what a node calls. */
  private static URI confirmation(JsonNode message) throws OperationException {
    String arn = text(message, "/TopicArn");
    Matcher topic = TOPIC.matcher(arn);
    if (!topic.matches()) {
      throw OperationException.badInput("TopicArn", arn, "arn:aws:sns:REGION:ACCOUNT:NAME");
    }
    String domain = "-cn".equals(topic.group(1)) ? "amazonaws.com.cn" : "amazonaws.com";
    String token = URLEncoder.encode(text(message, "/Token"), UTF_8);
    return URI.create(
        "https://sns.%s.%s/?Action=ConfirmSubscription&TopicArn=%s&Token=%s"
            .formatted(topic.group(2), domain, arn, token));
  }

  /** Confirms a subscription, and follows no redirect. */
  static void confirm(URI address, Duration timeout)
      throws OperationException, InterruptedException {
    String why;
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpRequest request = HttpRequest.newBuilder(address).timeout(timeout).build();
      int status = http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
      if (status == 200) {
        return;
      }
      why = "status " + status;
    } catch (IOException e) {
      why = e.toString();
    }
    throw new OperationException(
        OperationException.Kind.UNAVAILABLE,
        address.getHost() + " did not confirm the subscription: " + why);
  }
}
