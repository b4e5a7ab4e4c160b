package io.blockring.node.serve.hub;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.read.Outcomes;
import io.blockring.node.read.Outcomes.Outcome;
import io.blockring.node.serve.http.HttpConnection;
import io.blockring.node.serve.http.HttpReply;
import io.blockring.node.serve.http.RefusedException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;

/** A reply with the Hub's headers, whose documents and errors are JSON. */
final class HubReply extends HttpReply {
  static final ObjectMapper JSON = new ObjectMapper();

  private static final int CHUNK_BYTES = 64 * 1024;

  private final Outcomes outcomes;
  private final long beganNanos = System.nanoTime();

  /** A JSON document of any length, which leaves in chunks while it grows. */
  final class Chunks {
    private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
    final JsonGenerator json;

    Chunks() throws IOException {
      begin(200);
      json = JSON.createGenerator(buffer);
    }

    /** Adds one value to the array that is open. */
    void add(Object value) throws IOException {
      json.writePOJO(value);
      if (buffer.size() >= CHUNK_BYTES && sendChunk(buffer.toByteArray())) {
        buffer.reset();
      }
    }

    /** Closes what is open, and ends the reply. */
    void end() throws IOException {
      json.close();
      HubReply.this.end(buffer.toByteArray());
    }
  }

  HubReply(
      HubEndpoint port, HttpConnection connection, HttpHead.RequestLine line, Outcomes outcomes) {
    // Strangers reach this port. With an id of their own, they could have each read logged.
    super(port, connection, line, ReadScope.newTraceId());
    this.outcomes = outcomes;
  }

  void count(Outcome outcome) {
    outcomes.add(outcome, beganNanos);
  }

  @Override
  protected void brokeOff() {
    count(Outcome.FAILED);
  }

  /** Ends the reply with a small document. The reply has begun. */
  void endWithJson(Object document) throws IOException {
    end(JSON.writeValueAsBytes(document));
  }

  @Override
  protected void appendPortHeaders(StringBuilder head) {
    head.append("\r\nX-Request-Id: ").append(traceId());
  }

  @Override
  protected String documentType() {
    return "application/json";
  }

  /** Trouble is always 503, never 429, because only then a client turns to its own cache. */
  @Override
  protected void endWithError(Exception failure) throws IOException {
    String message = String.valueOf(failure.getMessage());
    HubException error =
        switch (failure) {
          case HubException refusal -> refusal;
          case ReadException read ->
              new HubException(read.kind() == ReadException.Kind.DENIED ? 403 : 503, message);
          case RefusedException refused -> new HubException(refused.refusal.status(), message);
          default -> new HubException(500, "internal error; trace " + traceId());
        };
    count(Outcome.ofError(error.status));
    if (isBegun()) {
      throw new IOException("a document broke off: " + message, failure);
    }
    String text = String.valueOf(error.getMessage());
    begin(error.status)
        .header("X-Error-Code", error.code)
        .header("X-Error-Message", text.replaceAll("[^ -~]", "?"))
        .header("X-Repo-Commit", error.commit);
    if (failure instanceof ReadException read && read.retryAfter().isPositive()) {
      header("Retry-After", Long.toString(read.retryAfter().toSeconds() + 1));
    }
    endWithJson(Map.of("error", text));
  }
}
