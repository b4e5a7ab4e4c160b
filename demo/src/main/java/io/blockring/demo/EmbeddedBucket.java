package io.blockring.demo;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;
import org.gaul.s3proxy.S3Proxy;
import org.gaul.s3proxy.auth.AuthenticationType;
import org.gaul.s3proxy.blobstore.BlobStore;
import org.gaul.s3proxy.blobstore.ForwardingBlobStore;
import org.gaul.s3proxy.blobstore.domain.MultipartUpload;
import org.gaul.s3proxy.nio2blob.FilesystemNio2BlobStore;
import software.amazon.awssdk.services.s3.model.CopyObjectRequest;
import software.amazon.awssdk.services.s3.model.CopyObjectResponse;
import software.amazon.awssdk.services.s3.model.CreateMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * A bucket that speaks S3, in this process, with its objects in a directory and credentials of its
 * own for each run. Readers go through a {@link CountingProxy}; uploads here do not, and are not
 * counted.
 */
public final class EmbeddedBucket implements CountedBucket {
  private static final int UPLOADS = 4;

  private final String name;
  private final BlobStore objects;
  private final S3Proxy server;
  private final CountingProxy proxy;
  private final BucketCredentials credentials;

  private EmbeddedBucket(
      String name, BlobStore objects, S3Proxy server, BucketCredentials credentials)
      throws IOException {
    this.name = name;
    this.objects = objects;
    this.server = server;
    this.proxy =
        CountingProxy.start(
            new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), server.getPort()));
    this.credentials = credentials;
  }

  /**
   * Starts an empty bucket of this name on a free port of loopback.
   *
   * @param directory kept by the caller, on a file system with extended attributes (ETags live
   *     there)
   */
  public static EmbeddedBucket start(Path directory, String name) throws IOException {
    Files.createDirectories(directory);
    BlobStore objects =
        new FinishedObjects(new FilesystemNio2BlobStore(directory.toAbsolutePath().toString()));
    objects.createContainer(name);
    BucketCredentials credentials = BucketCredentials.random();
    S3Proxy server =
        S3Proxy.builder()
            .blobStore(objects)
            .endpoint(URI.create("http://127.0.0.1:0"))
            .awsAuthentication(
                AuthenticationType.AWS_V4, credentials.accessKey(), credentials.secretKey())
            .build();
    try {
      server.start();
    } catch (Exception e) {
      throw new IOException("the bucket '" + name + "' did not start in " + directory, e);
    }
    return new EmbeddedBucket(name, objects, server, credentials);
  }

  @Override
  public String name() {
    return name;
  }

  /** The counting proxy. */
  @Override
  public URI endpoint() {
    return proxy.endpoint();
  }

  /** Counters and faults. */
  public CountingProxy proxy() {
    return proxy;
  }

  public BucketCredentials credentials() {
    return credentials;
  }

  @Override
  public Map<String, String> environment() {
    return credentials.environment();
  }

  @Override
  public OriginTraffic traffic() {
    return proxy.traffic();
  }

  /**
   * Stores one object, or overwrites it in one step.
   *
   * @return its ETag, with quotes
   */
  public String put(String key, SampleFile file) throws IOException {
    PutObjectRequest request =
        PutObjectRequest.builder().bucket(name).key(key).contentLength(file.size()).build();
    try (InputStream content = file.open()) {
      String etag = objects.putBlob(request, content).eTag();
      if (etag == null || objects.blobMetadata(name, key).eTag() == null) {
        throw new IOException(
            "the bucket's directory has no extended attributes, so " + key + " has no ETag");
      }
      return etag;
    }
  }

  /** Stores files under {@code prefix + path}, several at a time. */
  public void putAll(String prefix, Collection<SampleFile> files, LongConsumer onBytes)
      throws IOException, InterruptedException {
    try (ExecutorService uploads = Executors.newFixedThreadPool(UPLOADS)) {
      List<Callable<String>> pending = new ArrayList<>();
      for (SampleFile file : files) {
        pending.add(() -> {
          String etag = put(prefix + file.path(), file);
          onBytes.accept(file.size());
          return etag;
        });
      }
      for (Future<String> upload : uploads.invokeAll(pending)) {
        upload.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("not all samples could be stored in bucket " + name, e);
    }
  }

  /** Returns the number of uploads that are neither complete nor aborted. */
  public int openUploads() {
    return objects.listMultipartUploads(name).size();
  }

  public void delete(String key) {
    objects.removeBlob(name, key);
  }

  /** Stops serving. The directory stays. */
  @Override
  public void close() throws IOException {
    proxy.close();
    try {
      server.stop();
    } catch (Exception e) {
      throw new IOException("the bucket '" + name + "' did not stop", e);
    }
  }

  /**
   * S3Proxy writes an object to {@code KEY-UUID} first, and lists that file. S3 lists no such
   * thing.
   */
  private static final class FinishedObjects extends ForwardingBlobStore {
    private static final Pattern TEMPORARY =
        Pattern.compile("-\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}$");

    /** The keys that clients have written, as far as they look like temporary files. */
    private final Set<String> real = ConcurrentHashMap.newKeySet();

    FinishedObjects(BlobStore all) {
      super(all);
    }

    private boolean isTemporary(String key) {
      return TEMPORARY.matcher(key).find() && !real.contains(key);
    }

    private void noteWritten(String key) {
      if (isTemporary(key)) {
        real.add(key);
      }
    }

    @Override
    public PutObjectResponse putBlob(PutObjectRequest request, InputStream content) {
      noteWritten(request.key());
      return super.putBlob(request, content);
    }

    @Override
    public CopyObjectResponse copyBlob(CopyObjectRequest request) {
      noteWritten(request.destinationKey());
      return super.copyBlob(request);
    }

    @Override
    public MultipartUpload initiateMultipartUpload(CreateMultipartUploadRequest request) {
      noteWritten(request.key());
      return super.initiateMultipartUpload(request);
    }

    @Override
    public ListObjectsV2Response list(ListObjectsV2Request request) {
      ListObjectsV2Response page = super.list(request);
      List<S3Object> finished =
          page.contents().stream().filter(one -> !isTemporary(one.key())).toList();
      return page.toBuilder()
          .contents(finished)
          .keyCount(finished.size() + page.commonPrefixes().size())
          .build();
    }
  }
}
