package io.blockring.origin.azure;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.azure.core.http.HttpClient;
import com.azure.core.http.HttpHeaders;
import com.azure.core.http.HttpPipelineBuilder;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.HttpResponse;
import com.azure.core.http.policy.AddDatePolicy;
import com.azure.core.http.policy.HttpPipelinePolicy;
import com.azure.core.util.BinaryData;
import com.azure.core.util.Context;
import io.blockring.origin.cloud.Element;
import io.blockring.origin.remote.Http;
import io.blockring.origin.remote.ResponseHead;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Sends the requests of Azure's library of identities through an origin's connections, on the
 * caller's thread.
 */
record AzureTransport(Http http) implements HttpClient {
  @Override
  public Mono<HttpResponse> send(HttpRequest request) {
    return Mono.fromCallable(() -> sendSync(request, Context.NONE));
  }

  @Override
  public HttpResponse sendSync(HttpRequest request, Context context) {
    BinaryData body = request.getBodyAsBinaryData();
    Http.Content content = body == null ? null : Http.Content.of(body.toBytes());
    URI uri = URI.create(request.getUrl().toString());
    try {
      var answer =
          http.send(request.getHttpMethod().name(), uri, request.getHeaders().toMap(), content);
      return new Answer(request, answer.head(), answer.readAll(Element.MAX_BYTES));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Dates and signs a request in place. The pipeline of the signer sends nothing. */
  static void sign(HttpRequest request, HttpPipelinePolicy signer) {
    HttpClient nowhere =
        _ -> Mono.just(new Answer(request, new ResponseHead(200, Map.of()), new byte[0]));
    var pipeline =
        new HttpPipelineBuilder().httpClient(nowhere).policies(new AddDatePolicy(), signer);
    pipeline.build().sendSync(request, Context.NONE).close();
  }

  private static final class Answer extends HttpResponse {
    private final ResponseHead head;
    private final byte[] body;

    Answer(HttpRequest request, ResponseHead head, byte[] body) {
      super(request);
      this.head = head;
      this.body = body;
    }

    @Override
    public int getStatusCode() {
      return head.status();
    }

    @Override
    @Deprecated
    public @Nullable String getHeaderValue(String name) {
      return head.headers().get(name.toLowerCase(Locale.ROOT));
    }

    @Override
    public HttpHeaders getHeaders() {
      return new HttpHeaders(head.headers());
    }

    @Override
    public BinaryData getBodyAsBinaryData() {
      return BinaryData.fromBytes(body);
    }

    @Override
    public Flux<ByteBuffer> getBody() {
      return getBodyAsByteArray().map(ByteBuffer::wrap).flux();
    }

    @Override
    public Mono<byte[]> getBodyAsByteArray() {
      return Mono.just(body);
    }

    @Override
    public Mono<String> getBodyAsString() {
      return getBodyAsString(UTF_8);
    }

    @Override
    public Mono<String> getBodyAsString(Charset charset) {
      return getBodyAsByteArray().map(bytes -> new String(bytes, charset));
    }
  }
}
