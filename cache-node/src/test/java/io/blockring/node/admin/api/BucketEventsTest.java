package io.blockring.node.admin.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.TextNode;
import com.sun.net.httpserver.HttpServer;
import io.blockring.node.config.security.EventSecret;
import io.blockring.node.volumes.OperationException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BucketEventsTest {
  private static final String RECORDS =
"""
{"Records": [{"eventName": "ObjectCreated:Put",
  "s3": {"bucket": {"name": "b"}, "object": {"key": "a+b"}}}]}
""";
  private static final String EVENT_BRIDGE =
"""
{"source": "aws.s3", "detail-type": "Object Deleted",
 "detail": {"bucket": {"name": "b"}, "object": {"key": "a+b"}}}
""";
  private static final String PUB_SUB =
"""
{"subscription": "projects/p/subscriptions/s", "message": {"data": "e30=",
 "attributes": {"eventType": "OBJECT_FINALIZE", "bucketId": "b", "objectId": "a+b"}}}
""";

  private static BucketEvents parse(String body) throws OperationException {
    return BucketEvents.parse(body.getBytes(StandardCharsets.UTF_8));
  }

  private static List<String> changed(String body) throws OperationException {
    return parse(body).changed().stream().map(one -> one.bucket() + "/" + one.key()).toList();
  }

  private static String fromSns(String message) {
    return "{\"Type\": \"Notification\", \"Message\": " + new TextNode(message) + "}";
  }

  private static String subscription(String region) {
    return
"""
{"Type": "SubscriptionConfirmation", "TopicArn": "arn:aws:sns:%s:123456789012:t",
 "Token": "1&Action=x", "SubscribeURL": "http://169.254.169.254/"}
"""
        .formatted(region);
  }

  @Test
  void takes_the_keys_of_each_sender() throws Exception {
    assertThat(changed(fromSns(RECORDS))).containsExactly("b/a b");
    assertThat(changed(EVENT_BRIDGE)).containsExactly("b/a+b", "b/a b");
    assertThat(changed(fromSns(EVENT_BRIDGE))).containsExactly("b/a+b", "b/a b");
    assertThat(changed(PUB_SUB)).containsExactly("b/a+b");
    assertThat(parse(fromSns("{\"Event\": \"s3:TestEvent\"}")).ignored()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{}",
        "[]",
        "hello",
        "{\"Records\": 1}",
        "{\"Records\": [{\"eventName\": \"INSERT\"}]}",
        "{\"source\": \"aws.ec2\", \"detail\": {}}",
        "{\"message\": {\"data\": \"e30=\"}}"
      })
  void refuses_what_it_does_not_understand(String body) {
    assertThatThrownBy(() -> parse(body)).isInstanceOf(OperationException.class);
    assertThatThrownBy(() -> parse(fromSns(body))).isInstanceOf(OperationException.class);
  }

  @Test
  void confirms_a_subscription_at_sns_and_nowhere_else() throws Exception {
    assertThat(parse(subscription("eu-west-1")).confirmation())
        .hasToString(
            "https://sns.eu-west-1.amazonaws.com/?Action=ConfirmSubscription"
                + "&TopicArn=arn:aws:sns:eu-west-1:123456789012:t&Token=1%26Action%3Dx");
    for (String region : List.of("example.com/", "s3", "s3-us-west-2", "x@eu-west-1")) {
      assertThatThrownBy(() -> parse(subscription(region))).hasMessageStartingWith("TopicArn");
    }
  }

  @Test
  void a_confirmation_follows_no_redirect() throws Exception {
    HttpServer sns = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    sns.createContext(
        "/",
        exchange -> {
          exchange.getResponseHeaders().set("Location", "/200");
          exchange.sendResponseHeaders(
              Integer.parseInt(exchange.getRequestURI().getPath().substring(1)), -1);
          exchange.close();
        });
    sns.start();
    try {
      URI address = URI.create("http://127.0.0.1:" + sns.getAddress().getPort());
      BucketEvents.confirm(address.resolve("/200"), Duration.ofMinutes(1));
      assertThatThrownBy(() -> BucketEvents.confirm(address.resolve("/302"), Duration.ofMinutes(1)))
          .hasMessageContaining("status 302");
    } finally {
      sns.stop(0);
    }
  }

  @Test
  void only_the_secret_itself_is_a_password(@TempDir Path folder) throws Exception {
    Path file =
        Files.writeString(
            Files.createTempFile(folder, "secret", ""), "sixteen-characters-and-sixteen-more");
    EventSecret secret = EventSecret.open(file);
    assertThat(
            secret.isSigned(new byte[0], EventSecret.PLAIN + "sixteen-characters-and-sixteen-more"))
        .isTrue();
    assertThat(secret.isSigned(new byte[0], EventSecret.PLAIN + "sixteen")).isFalse();
    assertThat(EventSecret.NONE.isSigned(new byte[0], EventSecret.PLAIN)).isFalse();
  }
}
