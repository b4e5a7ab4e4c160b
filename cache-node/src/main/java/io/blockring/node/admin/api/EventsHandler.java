package io.blockring.node.admin.api;

import io.blockring.client.names.ObjectName;
import io.blockring.node.admin.api.BucketEvents.ChangedObject;
import io.blockring.node.admin.http.AdminAccess;
import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.Route;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.config.security.EventSecret;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import java.net.URI;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Takes the notifications of buckets.
 *
 * @param question lets the next question about these keys go to the bucket
 */
public record EventsHandler(
    EventSecret secret, VolumeTable volumes, Consumer<Set<ObjectName>> question) {
  /** SNS waits 15 s for the answer to its message. */
  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(10);

  public Route route() {
    return Route.of("POST", "events", this::events, "token");
  }

  private Map<String, Integer> events(Call call) throws OperationException, InterruptedException {
    String signature = call.signature();
    if (signature != null && !secret.isSigned(call.body(), signature)) {
      throw OperationException.unauthorized(
          "the signature, password or token does not match security.eventsSecretFile");
    }
    if (signature == null && call.asker().equals(ApiKey.ANYONE) && secret.isGiven()) {
      throw OperationException.unauthorized(
          "send "
              + AdminAccess.SIGNATURE_HEADER
              + ": sha256=HMAC of the body in hex, or the secret as the password or as ?token=");
    }
    BucketEvents events = BucketEvents.parse(call.body());
    URI confirmation = events.confirmation();
    if (confirmation != null) {
      BucketEvents.confirm(confirmation, CONFIRMATION_TIMEOUT);
    }
    Set<ObjectName> names = new HashSet<>();
    for (ChangedObject object : events.changed()) {
      names.addAll(names(object));
    }
    question.accept(names);
    return Map.of("taken", events.changed().size(), "ignored", events.ignored());
  }

  /**
   * The names that an object of a bucket has in volumes; none when it is outside of their prefix.
   */
  private Set<ObjectName> names(ChangedObject object) throws OperationException {
    Set<ObjectName> names = new HashSet<>();
    Set<String> buckets = new TreeSet<>();
    for (Volume volume : volumes.all()) {
      String bucket = volume.location().bucket();
      String prefix = volume.location().prefix();
      if (!bucket.isEmpty()) {
        buckets.add(bucket);
        if (bucket.equals(object.bucket())
            && object.key().startsWith(prefix)
            && object.key().length() > prefix.length()) {
          names.add(new ObjectName(volume.id(), object.key().substring(prefix.length())));
        }
      }
    }
    if (!buckets.contains(object.bucket())) {
      throw OperationException.notFound(
          "no volume is of bucket '" + object.bucket() + "'; there are volumes of " + buckets);
    }
    return names;
  }
}
