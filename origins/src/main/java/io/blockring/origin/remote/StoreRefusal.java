package io.blockring.origin.remote;

import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import java.io.IOException;

/** An answer of any store that is no success. It is unchecked, so that it can leave a lambda. */
public class StoreRefusal extends RuntimeException {
  public static final int RANGE_NOT_SATISFIABLE = 416;
  public static final String FOREIGN =
      " (this is not the store's own answer: check the endpoint, and any proxy on the way)";

  private static final long serialVersionUID = 1L;
  private static final int MAX_TEXT_LENGTH = 300;

  public final transient ResponseHead head;
  private final Kind kind;
  private final boolean isOfCredentials;

  protected StoreRefusal(ResponseHead head, String text, Kind kind, boolean isOfCredentials) {
    super((head.status() + " " + shortened(text)).strip());
    this.head = head;
    this.kind = kind;
    this.isOfCredentials = isOfCredentials;
  }

  /** Creates a refusal that means something else than its status. */
  public StoreRefusal(ResponseHead head, String text, Kind kind) {
    this(head, text, kind, false);
  }

  /** Returns the store's own refusal, which means what its status usually means. */
  public static StoreRefusal of(ResponseHead head, String text) {
    return new StoreRefusal(head, text, usualKind(head), head.status() == 401);
  }

  protected static Kind usualKind(ResponseHead head) {
    return switch (head.status()) {
      case 401, 403 -> Kind.DENIED;
      case 404 -> Kind.NOT_FOUND;
      case 408 -> Kind.UNAVAILABLE;
      case 412, RANGE_NOT_SATISFIABLE -> Kind.CHANGED;
      case 429, 503 -> Kind.THROTTLED;
      default -> head.status() >= 500 ? Kind.UNAVAILABLE : Kind.BROKEN;
    };
  }

  /** Returns the refusal of credentials that are wrong or have expired. */
  public static StoreRefusal ofCredentials(ResponseHead head, String text) {
    return new StoreRefusal(head, text, Kind.DENIED, true);
  }

  /** Returns an answer that is not the store's own. It says nothing about a key. */
  public static StoreRefusal foreign(ResponseHead head) {
    Kind kind = head.status() == 429 ? Kind.THROTTLED : Kind.UNAVAILABLE;
    return new StoreRefusal(head, FOREIGN.strip(), kind);
  }

  public Kind kind() {
    return kind;
  }

  public int status() {
    return head.status();
  }

  protected Kind meaning(OriginCalls.Question question) {
    return question.meaning(kind);
  }

  /** Returns what the user can do about it, if the message does not say that yet. */
  protected String hint(OriginCalls.Question question) {
    return "";
  }

  /** Turns what a request to a store throws into what a caller can act on. */
  public static OriginException translate(OriginCalls.Question question, Throwable thrown) {
    StoreRefusal refusal = OriginException.find(StoreRefusal.class, thrown);
    if (refusal != null) {
      String message = question.what() + ": " + refusal.getMessage() + refusal.hint(question);
      return refusal.isOfCredentials
          ? OriginException.ofCredentials(message, refusal)
          : new OriginException(
              refusal.meaning(question), message, refusal.head.retryAfter(), refusal);
    }
    CredentialsFailure credentials = OriginException.find(CredentialsFailure.class, thrown);
    if (credentials != null) {
      String message = question.what() + ": no credentials: " + credentials.getMessage();
      return credentials.isOutage
          ? new OriginException(Kind.UNAVAILABLE, message, credentials)
          : OriginException.ofCredentials(message, credentials);
    }
    // A writer learns from the cause whether its request can have arrived.
    IOException network = OriginException.find(IOException.class, thrown);
    String message = question.what() + ": no answer: " + shortened(HostNetwork.whyNoAnswer(thrown));
    return new OriginException(Kind.UNAVAILABLE, message, network == null ? thrown : network);
  }

  public static String shortened(String text) {
    return text.length() <= MAX_TEXT_LENGTH ? text : text.substring(0, MAX_TEXT_LENGTH) + "…";
  }
}
