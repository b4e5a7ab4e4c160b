package io.blockring.node.admin.http;

import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.node.serve.http.ByteRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a handler wants sent. */
public sealed interface Reply {

  /** One header of an answer. */
  record Header(String name, String value) {}

  /** A message or record, as JSON. */
  record Json(int status, Object body, List<Header> headers) implements Reply {}

  /** Text as it is. */
  record Text(int status, String contentType, String text, List<Header> headers) implements Reply {}

  /**
   * An object, as it is read.
   *
   * @param part null for all of it
   */
  record Bytes(Namespace namespace, OpenObject object, ByteRange.@Nullable Part part)
      implements Reply {}

  static Json ok(Object body) {
    return new Json(200, body, List.of());
  }
}
