package io.blockring.node.serve.s3;

import io.blockring.client.peer.HttpHead;
import io.blockring.node.serve.http.HttpConnection;
import io.blockring.node.serve.http.HttpReply;
import io.blockring.node.serve.http.RequestBody;
import io.blockring.node.serve.http.RequestRunner;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** A reply with S3's headers, whose documents and errors are XML. */
final class S3Reply extends HttpReply {
  private static final HexFormat REQUEST_IDS = HexFormat.of().withUpperCase();

  private final S3Counters counters;
  private final String requestId = REQUEST_IDS.toHexDigits(ThreadLocalRandom.current().nextLong());

  S3Reply(
      HttpConnection connection,
      RequestRunner runner,
      S3Counters counters,
      HttpHead.RequestLine line,
      @Nullable String trace,
      @Nullable RequestBody requestBody,
      boolean isLast) {
    super(connection, runner, line, trace, requestBody, isLast);
    this.counters = counters;
  }

  @Override
  protected void appendRequestId(StringBuilder head) {
    head.append("\r\nx-amz-request-id: ").append(requestId);
  }

  /** User metadata may be empty, and a writer chose its names. */
  @Override
  protected boolean isHeader(String name, String value) {
    return name.startsWith("x-amz-meta-") ? HttpHead.isName(name) : !value.isEmpty();
  }

  @Override
  protected String documentType() {
    return "application/xml";
  }

  /**
   * Sends the head and a blank, as S3 does while it works. Parsers take blanks only after the XML
   * declaration, so that leaves first. A document or an error must follow.
   */
  void keepAlive() {
    try {
      sendChunk((isBegun() ? " " : Xml.DECLARATION).getBytes(StandardCharsets.US_ASCII));
    } catch (IOException e) {
      // The client has left. The end of the reply says so, after the write's outcome is noted.
    }
  }

  @Override
  public void end(byte[] document) throws IOException {
    super.end(
        isBegun()
            ? Arrays.copyOfRange(document, Xml.DECLARATION.length(), document.length)
            : document);
  }

  @Override
  protected void endWithError(Exception failure) throws IOException {
    S3Exception error =
        switch (failure) {
          case S3Exception refusal -> refusal;
          case TimeoutException busy -> S3Exception.slowDown(String.valueOf(busy.getMessage()));
          default ->
              new S3Exception(
                  S3Code.INTERNAL_ERROR,
                  "We encountered an internal error. Please try again. Trace " + traceId());
        };
    counters.add(error.code());
    begin(error.code().status());
    error.headers().forEach(this::header);
    Xml xml =
        new Xml()
            .open("Error")
            .element("Code", error.code().text())
            .element("Message", String.valueOf(error.getMessage()));
    error.details().forEach(xml::element);
    xml.element("Resource", resource());
    xml.element("RequestId", requestId).element("TraceId", traceId());
    end(isHead() ? new byte[0] : xml.toBytes());
  }
}
