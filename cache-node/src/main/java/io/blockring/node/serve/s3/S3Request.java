package io.blockring.node.serve.s3;

import io.blockring.client.peer.HttpHead;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What a client asks for: the line and the headers of its request.
 *
 * @param path decoded, as sent: what the signature covers
 * @param parameters the query, decoded, in the order they were sent
 * @param bucket a volume's name; empty when the whole service is meant
 * @param key empty when the bucket itself is meant
 */
record S3Request(
    String method,
    String path,
    List<Parameter> parameters,
    HttpHead headers,
    String bucket,
    String key) {

  /** Amazon's limit for a key, in bytes of UTF-8. */
  static final int MAX_KEY_BYTES = 1024;

  /** A part of the query; {@code ?acl} has an empty value. */
  record Parameter(String name, String value) {}

  /**
   * @param target origin form or absolute form
   * @param domain where {@code <bucket>.<domain>} is a virtual host; empty for path style only
   */
  static S3Request parse(String method, String target, HttpHead headers, String domain)
      throws S3Exception {
    String uri = target.startsWith("/") ? target : withoutAuthority(target);
    int question = uri.indexOf('?');
    String path = decoded(question < 0 ? uri : uri.substring(0, question));
    List<Parameter> parameters = question < 0 ? List.of() : parseQuery(uri.substring(question + 1));
    String bucket = domain.isEmpty() ? "" : virtualHost(headers, domain);
    String key = path.substring(1);
    if (bucket.isEmpty()) {
      int slash = path.indexOf('/', 1);
      bucket = slash < 0 ? key : path.substring(1, slash);
      key = slash < 0 ? "" : path.substring(slash + 1);
    }
    if (bucket.isEmpty() && !key.isEmpty()) {
      throw new S3Exception(S3Code.INVALID_URI, "the path names no bucket: '" + path + "'");
    }
    requireUsable(key);
    return new S3Request(method, path, parameters, headers, bucket, key);
  }

  private static String withoutAuthority(String target) throws S3Exception {
    int scheme = target.indexOf("://");
    if (scheme < 0) {
      throw new S3Exception(
          S3Code.INVALID_URI, "the request's target is not a path: '" + target + "'");
    }
    int path = target.indexOf('/', scheme + 3);
    return path < 0 ? "/" : target.substring(path);
  }

  /** Most paths are plain ASCII, which means itself. */
  private static String decoded(String path) throws S3Exception {
    for (int i = 0; i < path.length(); i++) {
      if (path.charAt(i) == '%' || path.charAt(i) > 0x7F) {
        return PercentCoding.decodePath(path);
      }
    }
    return path;
  }

  private static List<Parameter> parseQuery(String query) throws S3Exception {
    List<Parameter> parameters = new ArrayList<>();
    for (String pair : query.split("&")) {
      if (!pair.isEmpty()) {
        int equals = pair.indexOf('=');
        String name = equals < 0 ? pair : pair.substring(0, equals);
        String value = equals < 0 ? "" : pair.substring(equals + 1);
        parameters.add(
            new Parameter(PercentCoding.decodeQuery(name), PercentCoding.decodeQuery(value)));
      }
    }
    return parameters;
  }

  private static String virtualHost(HttpHead headers, String domain) {
    String host = String.join(",", headers.getAll("host"));
    int colon = host.lastIndexOf(':');
    String name = (colon < 0 ? host : host.substring(0, colon)).toLowerCase(Locale.ROOT);
    String suffix = "." + domain.toLowerCase(Locale.ROOT);
    return name.endsWith(suffix) ? name.substring(0, name.length() - suffix.length()) : "";
  }

  private static void requireUsable(String key) throws S3Exception {
    int bytes = key.getBytes(StandardCharsets.UTF_8).length;
    if (bytes > MAX_KEY_BYTES) {
      throw new S3Exception(
              S3Code.KEY_TOO_LONG,
              "Your key is too long: " + bytes + " bytes of UTF-8, at most " + MAX_KEY_BYTES)
          .detail("Size", Integer.toString(bytes))
          .detail("MaxSizeAllowed", Integer.toString(MAX_KEY_BYTES));
    }
    if (key.indexOf('\0') >= 0) {
      throw new S3Exception(
          S3Code.INVALID_URI, "the key has a NUL at character " + key.indexOf('\0'));
    }
  }

  /** Returns this request for the volume that its bucket stands for. */
  S3Request inVolume(String volume) {
    return volume.equals(bucket)
        ? this
        : new S3Request(method, path, parameters, headers, volume, key);
  }

  /** Whether the body has an object's bytes. Any other body is small and is read whole. */
  boolean isUpload() {
    String source = "x-amz-copy-source";
    return method.equals("PUT")
        && header(source) == null
        && parameters.stream().noneMatch(parameter -> parameter.name.equalsIgnoreCase(source));
  }

  /** Whether this is GetObject or HeadObject, with at most a signature or an SDK's tag as query. */
  boolean isPlainRead() {
    for (Parameter parameter : parameters) {
      if (!parameter.name.equals("x-id") && !parameter.name.startsWith("X-Amz-")) {
        return false;
      }
    }
    return !key.isEmpty() && (method.equals("GET") || isHead());
  }

  boolean isHead() {
    return method.equals("HEAD");
  }

  /** Returns a parameter's value as a header has it: one character for each byte of its UTF-8. */
  static String asHeader(String value) {
    return new String(value.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }

  /** See {@link HttpHead#joined}. */
  @Nullable String header(String name) {
    return headers.joined(name);
  }

  String requiredHeader(String name) throws S3Exception {
    String value = header(name);
    if (value == null) {
      throw new S3Exception(
          S3Code.INVALID_REQUEST, "Missing required header for this request: " + name);
    }
    return value;
  }

  /** The first parameter of that name, null when there is none. */
  @Nullable String parameter(String name) {
    for (Parameter parameter : parameters) {
      if (parameter.name.equals(name)) {
        return parameter.value;
      }
    }
    return null;
  }

  String parameterOr(String name, String otherwise) {
    String value = parameter(name);
    return value == null ? otherwise : value;
  }
}
