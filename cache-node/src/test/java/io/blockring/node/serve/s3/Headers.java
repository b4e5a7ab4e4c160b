package io.blockring.node.serve.s3;

import io.blockring.client.peer.HttpHead;
import java.nio.charset.StandardCharsets;

/** Builds the head of a request. */
final class Headers {
  private final StringBuilder text = new StringBuilder("GET / HTTP/1.1\r\n");

  /** The same request with one more header. */
  static S3Request with(S3Request request, String name, String value) {
    Headers all = new Headers().add(name, value);
    request.headers().names().forEach(old -> all.add(old, String.valueOf(request.header(old))));
    return new S3Request(
        request.method(),
        request.path(),
        request.parameters(),
        all.head(),
        request.bucket(),
        request.key());
  }

  Headers add(String name, String value) {
    text.append(name).append(": ").append(value).append("\r\n");
    return this;
  }

  HttpHead head() {
    byte[] bytes = (text + "\r\n").getBytes(StandardCharsets.ISO_8859_1);
    try {
      return HttpHead.parse(bytes, bytes.length, true);
    } catch (HttpHead.MalformedHeadException e) {
      throw new IllegalArgumentException(e);
    }
  }
}
