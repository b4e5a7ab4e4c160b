package io.blockring.node.serve.s3;

import io.blockring.client.credentials.Role;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadException;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.config.security.ApiKeys;
import io.blockring.node.read.ServedObjects;
import io.blockring.node.serve.http.ConnectionLimit;
import io.blockring.node.serve.http.FailedLogins;
import io.blockring.node.serve.http.HostNames;
import io.blockring.node.serve.http.HttpConnection;
import io.blockring.node.write.Writes;
import io.blockring.origin.OwnCluster;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Finds out who asks and whether they may, and gives the request to its handler. */
final class S3Service {
  /** The subresources of S3 that this endpoint does not implement. */
  private static final Set<String> UNSUPPORTED =
      Set.of(
          "accelerate",
          "acl",
          "analytics",
          "cors",
          "encryption",
          "intelligent-tiering",
          "inventory",
          "legal-hold",
          "lifecycle",
          "logging",
          "metrics",
          "notification",
          "object-lock",
          "ownershipControls",
          "policy",
          "policyStatus",
          "publicAccessBlock",
          "replication",
          "requestPayment",
          "restore",
          "retention",
          "select",
          "session",
          "torrent",
          "uploadId",
          "uploads",
          "website");

  private final Supplier<ApiKeys> keys;
  private final SigV4 signatures = new SigV4(InstantSource.system());
  private final FailedLogins failedLogins = new FailedLogins("S3", System::nanoTime);
  private final HostNames hostNames;
  private final Predicate<String> isOwnMark;
  private final ConnectionLimit connections;
  private final Namespace namespace;
  private final Buckets origins;
  private final DetailHandler detailHandler;
  private final BucketHandler buckets;
  private final ObjectHandler objects;
  private final WriteHandler writes;

  S3Service(
      S3Settings settings,
      ServedObjects namespace,
      Buckets buckets,
      ConnectionLimit connections,
      @Nullable Writes writes) {
    Details details = new Details(namespace, buckets);
    this.writes = new WriteHandler(writes);
    this.hostNames = settings.hostNames();
    this.isOwnMark = settings.isOwnMark();
    this.connections = connections;
    this.keys = settings.keys();
    this.namespace = namespace;
    this.origins = buckets;
    this.detailHandler = new DetailHandler(namespace, details);
    this.buckets = new BucketHandler(namespace, details, settings.region());
    this.objects = new ObjectHandler(namespace, details);
  }

  /**
   * Begins the answer, on the event loop. The loop tries a plain read itself; a thread does the
   * rest. Whether the bytes are here or in the bucket makes no difference to who may have them.
   */
  void answer(S3Request sent, S3Reply reply) throws S3Exception, IOException {
    ApiKey asker = admit(sent, reply.connection());
    S3Request request = sent.inVolume(origins.volumeName(sent.bucket(), asker));
    reply.askedBy(asker.name());
    if (!request.isPlainRead()) {
      if (writes.takes(request, asker)) {
        reply.continueWithoutPermit(() -> writes.answer(request, asker, reply));
      } else {
        reply.continueOnThread(() -> answerOnThread(request, asker, reply));
      }
      return;
    }
    VolumeInfo volume = allowedVolume(request, asker);
    if (!objects.answerNonBlocking(volume, request, reply)) {
      reply.continueOnThread(() -> objects.answer(volume, request, reply));
    }
  }

  List<Permits> writePools() {
    return writes.pools();
  }

  private void answerOnThread(S3Request request, ApiKey asker, S3Reply reply)
      throws S3Exception, IOException {
    if (request.bucket().isEmpty()) {
      reply.begin(200).end(buckets.listBuckets(request, asker));
      return;
    }
    VolumeInfo volume = allowedVolume(request, asker);
    requireSupported(request);
    try {
      if (DetailHandler.takes(request)) {
        detailHandler.answer(volume, request, reply);
      } else if (request.key().isEmpty()) {
        buckets.answer(volume, request, reply);
      } else {
        objects.answer(volume, request, reply);
      }
    } catch (ReadException e) {
      throw S3Exception.of(e, request);
    }
  }

  /** Returns who asks, and gives the connection a place within the port's limit. */
  private ApiKey admit(S3Request request, HttpConnection connection) throws S3Exception {
    String mark = request.header(OwnCluster.HEADER);
    if (mark != null && isOwnMark.test(mark)) {
      throw new S3Exception(S3Code.OWN_CLUSTER, OwnCluster.RULE)
          .header("X-Error-Code", OwnCluster.CODE);
    }
    ApiKeys known = keys.get();
    ApiKey asker = known.isEmpty() ? anyone(request) : login(connection, request, known);
    if (!connection.admit(Role.READER, asker.name())) {
      throw S3Exception.slowDown(connections.refusal());
    }
    return asker;
  }

  @SuppressWarnings("ReferenceEquality") // ANYONE is a marker, not a value.
  private VolumeInfo allowedVolume(S3Request request, ApiKey asker) throws S3Exception {
    if (asker != ApiKey.ANYONE) {
      requireAllowed(request, asker);
    }
    VolumeInfo volume = namespace.volume(request.bucket());
    if (volume == null) {
      throw new S3Exception(
              S3Code.NO_SUCH_BUCKET,
              "The specified bucket does not exist: no volume is called '" + request.bucket() + "'")
          .detail("BucketName", request.bucket());
    }
    return volume;
  }

  private static void requireSupported(S3Request request) throws S3Exception {
    for (S3Request.Parameter parameter : request.parameters()) {
      if (UNSUPPORTED.contains(parameter.name())
          || (request.key().isEmpty() && parameter.name().equals("tagging"))) {
        throw new S3Exception(
            S3Code.NOT_IMPLEMENTED,
            "A header or query you provided implies functionality that is not implemented: ?"
                + parameter.name());
      }
    }
  }

  private ApiKey anyone(S3Request request) throws S3Exception {
    String refusal = hostNames.refusal(request.header("host"));
    if (refusal != null) {
      throw new S3Exception(
          S3Code.ACCESS_DENIED,
          "Access Denied: "
              + refusal
              + ". Addresses such as BUCKET.DOMAIN need the entry *.DOMAIN");
    }
    return ApiKey.ANYONE;
  }

  /** An address that keeps failing is no longer told whether a key id exists. */
  private ApiKey login(HttpConnection connection, S3Request request, ApiKeys known)
      throws S3Exception {
    try {
      return signatures.check(request, known);
    } catch (S3Exception e) {
      String address = connection.address();
      throw failedLogins.add(address).isZero()
          ? e
          : new S3Exception(
              S3Code.ACCESS_DENIED,
              "Access Denied: too many requests from " + address + " had no good signature");
    }
  }

  /** Runs first: a caller without access must not learn whether a volume or key exists. */
  private static void requireAllowed(S3Request request, ApiKey asker) throws S3Exception {
    boolean isOfBucket = request.key().isEmpty();
    boolean isListing =
        isOfBucket
            && !request.isHead()
            && request.parameter("location") == null
            && !DetailHandler.takes(request);
    String name = isListing ? request.parameterOr("prefix", "") : request.key();
    String path = "/" + request.bucket() + "/" + name;
    boolean isAllowed =
        (isOfBucket && !isListing) ? asker.maySee(request.bucket()) : asker.mayRead(path);
    if (!isAllowed) {
      throw new S3Exception(
          S3Code.ACCESS_DENIED,
          "Access Denied: key %s reads %s, not %s"
              .formatted(asker.name(), String.join(", ", asker.paths()), path));
    }
  }
}
