package io.blockring.node.serve.s3;

import io.blockring.client.credentials.Role;
import io.blockring.client.credentials.TlsIdentity;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadException;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.config.security.ApiKeys;
import io.blockring.node.read.ServedObjects;
import io.blockring.node.serve.http.FailedLogins;
import io.blockring.node.serve.http.HttpConnection;
import io.blockring.node.serve.http.ObjectPort;
import io.blockring.node.serve.http.RefusedException;
import io.blockring.node.write.Writes;
import io.blockring.origin.OwnCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves the volumes of a namespace as S3 buckets. It finds out who asks and whether they may, and
 * gives the request to its handler.
 */
public final class S3Endpoint extends ObjectPort<S3Reply> {
  /** The subresources of S3 that this endpoint does not implement. */
  private static final Set<String> UNSUPPORTED =
      Set.of(
          """
          accelerate acl analytics annotation cors encryption intelligent-tiering inventory
          legal-hold lifecycle logging metrics notification object-lock ownershipControls policy
          policyStatus publicAccessBlock replication requestPayment restore retention select
          session torrent uploadId uploads website
          """
              .split("\\s+"));

  private final S3Settings s3;
  private final SigV4 signatures = new SigV4(InstantSource.system());
  private final FailedLogins failedLogins = new FailedLogins("S3", System::nanoTime);
  private final Namespace namespace;
  private final Buckets origins;
  private final DetailHandler detailHandler;
  private final BucketHandler buckets;
  private final ObjectHandler objects;
  private final WriteHandler writes;

  /**
   * @param tls null for plain HTTP
   * @param writes null refuses all writes
   */
  public S3Endpoint(
      S3Settings settings,
      @Nullable TlsIdentity tls,
      ServedObjects namespace,
      Buckets buckets,
      @Nullable Writes writes) {
    super("S3", settings.port(), tls);
    Details details = new Details(namespace, buckets);
    this.writes = new WriteHandler(writes, namespace);
    this.s3 = settings;
    this.namespace = namespace;
    this.origins = buckets;
    this.detailHandler = new DetailHandler(namespace, details);
    this.buckets = new BucketHandler(namespace, details, settings.region());
    this.objects = new ObjectHandler(namespace, details);
  }

  /** Refuses to serve beyond loopback without credentials. */
  @Override
  public int listen(String host, int port) throws IOException {
    InetAddress address = InetAddress.getByName(host);
    if (s3.keys().get().isEmpty() && !s3.isInsecure() && !address.isLoopbackAddress()) {
      throw new IOException(
          "the S3 endpoint does not listen on "
              + host
              + " without keys: set security.keysFile, listen on 127.0.0.1, or say --insecure");
    }
    return super.listen(address.getHostAddress(), port);
  }

  @Override
  protected S3Reply newReply(HttpConnection connection, HttpHead.RequestLine line, String traceId) {
    return new S3Reply(this, connection, line, traceId);
  }

  /**
   * The loop tries a plain read itself; a thread does the rest. Whether the bytes are here or in
   * the bucket makes no difference to who may have them.
   */
  @Override
  protected void answer(HttpHead.RequestLine line, HttpHead head, S3Reply reply)
      throws S3Exception, RefusedException, ReadException, IOException {
    S3Request sent = S3Request.parse(line.method(), line.target(), head, s3.domain());
    ApiKey asker = admit(sent, reply.connection());
    S3Request request = sent.inVolume(origins.volumeName(sent.bucket(), asker));
    reply.request = request;
    reply.isWithoutKeys = asker.equals(ApiKey.ANYONE);
    reply.askedBy(asker.name());
    if (!request.isPlainRead()) {
      if (writes.takes(request, asker)) {
        reply.continueWithoutPermit(() -> writes.answer(request, asker, reply));
      } else {
        reply.continueOnThread(() -> answerOnThread(request, asker, reply));
      }
      return;
    }
    objects.answerOnLoop(allowedVolume(request, asker), request, reply);
  }

  @Override
  public List<Permits> pools() {
    return Stream.concat(Stream.of(pool), writes.pools().stream()).toList();
  }

  private void answerOnThread(S3Request request, ApiKey asker, S3Reply reply)
      throws S3Exception, ReadException, IOException {
    if (request.bucket().isEmpty()) {
      reply.begin(200).end(buckets.listBuckets(request, asker));
      return;
    }
    VolumeInfo volume = allowedVolume(request, asker);
    requireSupported(request);
    if (DetailHandler.takes(request)) {
      detailHandler.answer(volume, request, reply);
    } else if (request.key().isEmpty()) {
      buckets.answer(volume, request, reply);
    } else {
      objects.answer(volume, request, reply);
    }
  }

  /** Returns who asks, and gives the connection a place within the port's limit. */
  private ApiKey admit(S3Request request, HttpConnection connection)
      throws S3Exception, RefusedException {
    String mark = request.header(OwnCluster.HEADER);
    if (mark != null && s3.isOwnMark().test(mark)) {
      throw new S3Exception(S3Code.OWN_CLUSTER, OwnCluster.RULE)
          .header("X-Error-Code", OwnCluster.CODE);
    }
    ApiKeys known = s3.keys().get();
    if (known.isEmpty()) {
      connection.requireKnownHost(request.headers());
    }
    ApiKey asker = known.isEmpty() ? ApiKey.ANYONE : login(connection, request, known);
    connection.admit(Role.READER, asker.name());
    return asker;
  }

  @SuppressWarnings("ReferenceEquality") // ANYONE is a marker, not a value.
  private VolumeInfo allowedVolume(S3Request request, ApiKey asker) throws S3Exception {
    if (asker != ApiKey.ANYONE) {
      requireAllowed(request, asker);
    }
    VolumeInfo volume = namespace.volume(request.bucket());
    if (volume == null) {
      throw S3Exception.noSuchBucket(request.bucket());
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

  /** An address that keeps failing is no longer told whether a key id exists. */
  private ApiKey login(HttpConnection connection, S3Request request, ApiKeys known)
      throws S3Exception {
    try {
      return signatures.check(request, known);
    } catch (S3Exception e) {
      String address = connection.address();
      throw failedLogins.add(address).isZero()
          ? e
          : S3Exception.denied("too many requests from " + address + " had no good signature");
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
    if (!isAllowed && request.isHead() && asker.mayRead(path + "/")) {
      // pyarrow asks for a file of this name before it lists a folder, and gives up after a 403.
      throw new S3Exception(S3Code.NO_SUCH_KEY, path + " is a folder to this key");
    }
    if (!isAllowed) {
      throw S3Exception.denied(
          "key %s reads %s, not %s"
              .formatted(asker.name(), String.join(", ", asker.paths()), path));
    }
  }
}
