package io.blockring.origin.azure;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.azure.core.http.HttpClient;
import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpHeaders;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.HttpResponse;
import com.azure.core.util.BinaryData;
import com.azure.core.util.Context;
import io.blockring.origin.Origin;
import io.blockring.origin.cloud.Element;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.Http;
import io.blockring.origin.remote.ResponseHead;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Sends the requests of Azure's libraries through an origin's connections, on the caller's thread.
 */
record AzureTransport(Http http) implements HttpClient {
  @Override
  public Mono<HttpResponse> send(HttpRequest request) {
    return Mono.fromCallable(() -> sendSync(request, Context.NONE));
  }

  @Override
  public Answer sendSync(HttpRequest request, Context context) {
    BinaryData body = request.getBodyAsBinaryData();
    Http.Content content = null;
    if (body != null) {
      Long length = body.getLength();
      content =
          length == null
              ? Http.Content.of(body.toBytes())
              : new Http.Content(body.toStream(), length);
    }
    try {
      URI uri = URI.create(request.getUrl().toString());
      String method = request.getHttpMethod().name();
      var headers = request.getHeaders().toMap();
      return new Answer(
          request,
          method.equals("PUT") || method.equals("DELETE")
              ? http.send(method, uri, headers, content, Origin.WRITE_TIMEOUT)
              : http.send(method, uri, headers, content));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * An answer for one thread. The libraries get its body in one piece; blobs are streamed from
   * {@link #download}.
   */
  static final class Answer extends HttpResponse {
    private final Download<ResponseHead> download;
    private final HttpHeaders headers = new HttpHeaders();
    private byte @Nullable [] body;

    private Answer(HttpRequest request, Download<ResponseHead> download) {
      super(request);
      this.download = download;
      download
          .head()
          .headers()
          .forEach((name, value) -> headers.set(HttpHeaderName.fromString(name), value));
    }

    Download<ResponseHead> download() {
      return download;
    }

    byte[] bytes() {
      try {
        if (body == null) {
          body = download.readAll(Element.MAX_BYTES);
        }
        return body;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public int getStatusCode() {
      return download.head().status();
    }

    @Override
    @Deprecated
    public @Nullable String getHeaderValue(String name) {
      return headers.getValue(HttpHeaderName.fromString(name));
    }

    @Override
    public HttpHeaders getHeaders() {
      return headers;
    }

    @Override
    public BinaryData getBodyAsBinaryData() {
      return BinaryData.fromBytes(bytes());
    }

    @Override
    public Flux<ByteBuffer> getBody() {
      return getBodyAsByteArray().map(ByteBuffer::wrap).flux();
    }

    @Override
    public Mono<byte[]> getBodyAsByteArray() {
      return Mono.fromCallable(this::bytes);
    }

    @Override
    public Mono<String> getBodyAsString() {
      return getBodyAsString(UTF_8);
    }

    @Override
    public Mono<String> getBodyAsString(Charset charset) {
      return getBodyAsByteArray().map(bytes -> new String(bytes, charset));
    }

    @Override
    public void close() {
      if (body == null) {
        download.close();
      }
    }
  }
}
