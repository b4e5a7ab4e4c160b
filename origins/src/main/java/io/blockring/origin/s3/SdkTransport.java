package io.blockring.origin.s3;

import io.blockring.origin.OriginLimits;
import io.blockring.origin.cloud.Element;
import io.blockring.origin.remote.HostNetwork;
import io.blockring.origin.remote.Http;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpHeaders;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.utils.AttributeMap;

/** Sends the requests of the AWS SDK through an origin's connections. */
public record SdkTransport(Http http) implements SdkHttpClient {
  /** Serves the clients that the SDK makes for itself, for web identities, roles and sign-on. */
  public static final class Service implements SdkHttpService, SdkHttpClient.Builder<Service> {
    @Override
    public Service createHttpClientBuilder() {
      return this;
    }

    @Override
    public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
      HostNetwork network = new HostNetwork(System.getenv(), List.of(S3Connection.caBundle("")));
      return new SdkTransport(new Http(network, OriginLimits.DEFAULT));
    }
  }

  @Override
  public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
    return new ExecutableHttpRequest() {
      @Override
      public HttpExecuteResponse call() throws IOException {
        SdkHttpRequest head = request.httpRequest();
        long length = head.firstMatchingHeader("Content-Length").map(Long::valueOf).orElse(0L);
        var content =
            request.contentStreamProvider().map(body -> new Http.Content(body.newStream(), length));
        var answer =
            http.send(head.method().name(), head.getUri(), headers(head), content.orElse(null));
        SdkHttpResponse.Builder response =
            SdkHttpResponse.builder().statusCode(answer.head().status());
        answer.head().headers().forEach(response::putHeader);
        InputStream body = new ByteArrayInputStream(answer.readAll(Element.MAX_BYTES));
        return HttpExecuteResponse.builder()
            .response(response.build())
            .responseBody(body.available() == 0 ? null : AbortableInputStream.create(body))
            .build();
      }

      @Override
      public void abort() {
        // A call ends when its thread is interrupted.
      }
    };
  }

  /** Returns the headers by lower-case names. */
  static Map<String, String> headers(SdkHttpHeaders message) {
    Map<String, String> headers = new HashMap<>();
    message.forEachHeader(
        (name, values) -> headers.put(name.toLowerCase(Locale.ROOT), String.join(",", values)));
    return headers;
  }

  @Override
  public void close() {
    http.close();
  }
}
