package io.blockring.node.serve.s3;

import io.blockring.client.peer.HttpHead;
import io.blockring.client.read.ReadException;
import io.blockring.node.serve.http.HttpConnection;
import io.blockring.node.serve.http.HttpReply;
import io.blockring.node.serve.http.RefusedException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** A reply with S3's headers, whose documents and errors are XML. */
final class S3Reply extends HttpReply {
  private static final HexFormat REQUEST_IDS = HexFormat.of().withUpperCase();

  private final String requestId = REQUEST_IDS.toHexDigits(ThreadLocalRandom.current().nextLong());

  /** Null until the request is parsed. */
  @Nullable S3Request request;

  /** Any web page could then load an object as its script. With keys it needs a signed address. */
  boolean isWithoutKeys;

  S3Reply(S3Endpoint port, HttpConnection connection, HttpHead.RequestLine line, String traceId) {
    super(port, connection, line, traceId);
  }

  @Override
  protected void appendPortHeaders(StringBuilder head) {
    head.append("\r\nx-amz-request-id: ").append(requestId);
    head.append(isWithoutKeys ? "\r\nCross-Origin-Resource-Policy: same-origin" : "");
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
          case ReadException read when request != null -> S3Exception.of(read, request);
          case RefusedException refusal -> S3Exception.of(refusal);
          default ->
              new S3Exception(
                  S3Code.INTERNAL_ERROR,
                  "We encountered an internal error. Please try again. Trace " + traceId());
        };
    counters.errors(error.code).increment();
    begin(error.code.status());
    error.headers.forEach(this::header);
    Xml xml =
        new Xml()
            .open("Error")
            .element("Code", error.code.text())
            .element("Message", String.valueOf(error.getMessage()));
    error.details.forEach(xml::element);
    xml.element("Resource", resource());
    xml.element("RequestId", requestId).element("TraceId", traceId());
    end(isHead() ? new byte[0] : xml.toBytes());
  }
}
