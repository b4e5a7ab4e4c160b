package io.blockring.origin.s3;

import io.blockring.origin.remote.ResponseHead;
import java.io.IOException;

/** An answer that is no success. {@link S3Errors} says what it means. */
final class S3Refusal extends IOException {
  private static final long serialVersionUID = 1L;

  final transient ResponseHead head;

  /** The code in the error document; empty if there is no such document. */
  final String code;

  S3Refusal(ResponseHead head, String code, String message) {
    super(message);
    this.head = head;
    this.code = code;
  }

  static S3Refusal of(ResponseHead head, Element document) {
    Element error = document.text("Code").isEmpty() ? document.first("Error") : document;
    return new S3Refusal(head, error.text("Code"), error.text("Message"));
  }

  int status() {
    return head.status();
  }

  /** Returns whether this would say something about a key, but may be a proxy's answer. */
  boolean isDoubtful() {
    boolean isMarked = S3Answers.hasRequestId(head) && !S3Answers.isHtml(head);
    return status() < 500 && status() != 429 && code.isEmpty() && !isMarked;
  }
}
