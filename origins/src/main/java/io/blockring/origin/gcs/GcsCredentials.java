package io.blockring.origin.gcs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.api.client.http.HttpResponseException;
import com.google.api.client.http.HttpTransport;
import com.google.api.client.http.LowLevelHttpRequest;
import com.google.api.client.http.LowLevelHttpResponse;
import com.google.api.client.testing.http.MockLowLevelHttpResponse;
import com.google.auth.oauth2.GoogleCredentials;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.remote.CredentialsFailure;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.HostNetwork;
import io.blockring.origin.remote.Http;
import io.blockring.origin.remote.KeyFile;
import io.blockring.origin.remote.ResponseHead;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Gets tokens from Google's library: for the key file, or else for the Application Default
 * Credentials. Those know workload identity, the instance's account, federation and the sign-in of
 * gcloud. Safe for many threads.
 */
final class GcsCredentials {
  private static final String SCOPE = "https://www.googleapis.com/auth/devstorage.read_write";
  private static final int MAX_ANSWER_BYTES = 1 << 20;

  private final HttpTransport transport = new Transport();
  private final HostNetwork network;
  private final String file;
  private final @Nullable KeyFile<GoogleCredentials> keyFile;
  private final AtomicBoolean isRefused = new AtomicBoolean();

  @GuardedBy("this")
  private @Nullable GoogleCredentials usual;

  /**
   * @param file empty for the Application Default Credentials
   */
  GcsCredentials(String file, HostNetwork network) {
    this.network = network;
    this.file = file;
    this.keyFile =
        file.isEmpty() ? null : new KeyFile<>(Path.of(file), this::parse, System::nanoTime);
  }

  /** Names where the credentials come from, for messages. */
  String source() {
    return file.isEmpty()
        ? HostNetwork.firstVariable(
            List.of("GOOGLE_APPLICATION_CREDENTIALS"), "gcloud's sign-in or the metadata server")
        : "key file " + file;
  }

  /** Returns the headers that authorize a request. It waits if the token has to be renewed. */
  Map<String, String> headers(URI uri) {
    GoogleCredentials credentials = keyFile == null ? usual() : keyFile.get();
    try {
      if (isRefused.getAndSet(false)) {
        credentials.refresh();
      }
      Map<String, String> headers = new HashMap<>();
      credentials
          .getRequestMetadata(uri)
          .forEach((name, values) -> headers.put(name, String.join(",", values)));
      return headers;
    } catch (IOException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      if (cause instanceof HttpResponseException answer) {
        int status = answer.getStatusCode();
        String text = Objects.toString(answer.getContent(), "").replaceAll("\\s+", " ");
        throw new CredentialsFailure("the token service answers " + status + " " + text, status, e);
      }
      throw new CredentialsFailure(HostNetwork.whyNoAnswer(e), false, e);
    }
  }

  /** Notes that the store has refused the token, so the next request gets a new one. */
  void refused() {
    isRefused.set(true);
  }

  private synchronized GoogleCredentials usual() {
    try {
      if (usual == null) {
        usual = GoogleCredentials.getApplicationDefault(() -> transport).createScoped(SCOPE);
      }
      return usual;
    } catch (IOException e) {
      throw new CredentialsFailure(String.valueOf(e.getMessage()), true, e);
    }
  }

  private GoogleCredentials parse(String json) throws IOException {
    try {
      return GoogleCredentials.fromStream(
              new ByteArrayInputStream(json.getBytes(UTF_8)), () -> transport)
          .createScoped(SCOPE);
    } catch (IOException | RuntimeException _) {
      // The parser's own message could quote the key.
      throw new IOException(
          "is not the JSON of a service account, a federation or a user of Google");
    }
  }

  /** The library keeps its transport for ever, and asks once an hour. So no connection is kept. */
  private final class Transport extends HttpTransport {
    @Override
    protected LowLevelHttpRequest buildRequest(String method, String url) {
      Map<String, String> headers = new HashMap<>();
      return new LowLevelHttpRequest() {
        @Override
        public void addHeader(String name, String value) {
          headers.put(name, value);
        }

        @Override
        public LowLevelHttpResponse execute() throws IOException {
          Http.Content content = null;
          if (getStreamingContent() != null) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            getStreamingContent().writeTo(bytes);
            content = Http.Content.of(bytes.toByteArray());
            headers.put("Content-Type", getContentType());
          }
          try (Http http = new Http(network, OriginLimits.DEFAULT)) {
            return inMemory(http.send(method, URI.create(url), headers, content));
          }
        }
      };
    }
  }

  /** In spite of its name, the library's class only holds the values of an answer. */
  private static LowLevelHttpResponse inMemory(Download<ResponseHead> answer) throws IOException {
    Map<String, String> headers = answer.head().headers();
    var response = new MockLowLevelHttpResponse().setStatusCode(answer.head().status());
    headers.forEach(response::addHeader);
    return response
        .setContentType(headers.get("content-type"))
        .setContentEncoding(headers.get("content-encoding"))
        .setContent(answer.readAll(MAX_ANSWER_BYTES));
  }
}
