package io.blockring.node.serve.s3;

import io.blockring.origin.ObjectChecksum;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The requests that a writable volume passes on, and which of their parts. The bucket sees the
 * node's credentials, so only the parameters and headers named here reach it.
 */
enum WriteOperation {
  /** This includes CopyObject. */
  PUT_OBJECT("PUT", List.of()),
  DELETE_OBJECT("DELETE", List.of(), "versionId"),
  DELETE_OBJECTS("POST", List.of("delete")),
  PUT_TAGS("PUT", List.of("tagging"), "versionId"),
  DELETE_TAGS("DELETE", List.of("tagging"), "versionId"),
  CREATE_UPLOAD("POST", List.of("uploads")),
  /** This includes UploadPartCopy. */
  UPLOAD_PART("PUT", List.of("uploadId", "partNumber")),
  COMPLETE_UPLOAD("POST", List.of("uploadId")),
  ABORT_UPLOAD("DELETE", List.of("uploadId")),
  LIST_PARTS("GET", List.of("uploadId"), "max-parts", "part-number-marker"),
  LIST_UPLOADS(
      "GET",
      List.of("uploads"),
      "prefix",
      "delimiter",
      "key-marker",
      "upload-id-marker",
      "max-uploads");

  private static final Pattern PASSED =
      Pattern.compile(
          "content-(type|encoding|language|disposition|md5)|cache-control|expires|if-(none-)?match"
              + "|x-amz-(meta-[\\w!#$%&'*+.^`|~-]+|(checksum|if-match|copy-source-if)-[\\w-]+"
              + "|copy-source(-range)?|sdk-checksum-algorithm|metadata-directive|tagging(-directive)?"
              + "|storage-class|mp-object-size|(source-)?expected-bucket-owner|object-annotation-directive"
              + "|server-side-encryption(-aws-kms-key-id|-context|-bucket-key-enabled)?)");

  /** These concern only the way from the client to this node. */
  private static final Pattern DROPPED =
      Pattern.compile(
          "x-amz-(date|content-sha256|security-token|decoded-content-length|trailer|user-agent|te"
              + "|api-version|request-payer|algorithm|credential|expires|signedheaders|signature)");

  /** A write would do something else without these, so those that are not passed are refused. */
  private static final Pattern ESSENTIAL =
      Pattern.compile("x-amz-.*|content-range|if-unmodified-since|x-goog-(if|copy|encryption)-.*");

  /** The last three are a signature of version 2, which a node without keys ignores. */
  private static final Pattern IGNORED_PARAMETER =
      Pattern.compile("(?i)x-amz-.*|x-id|encoding-type|AWSAccessKeyId|Expires|Signature");

  private static final Set<String> OWNER_ACLS =
      Set.of("", "private", "bucket-owner-read", "bucket-owner-full-control");

  /** This header makes a store unpack an archive into keys that nobody has checked or marked. */
  private static final String UNPACK = "x-amz-meta-snowball-auto-extract";

  private final String method;
  private final List<String> required;
  private final List<String> allowed;

  WriteOperation(String method, List<String> required, String... optional) {
    this.method = method;
    this.required = required;
    this.allowed = Stream.concat(required.stream(), Stream.of(optional)).toList();
  }

  static WriteOperation of(S3Request request) throws S3Exception {
    Set<String> names = query(request).keySet();
    for (WriteOperation one : values()) {
      if (one.method.equals(request.method())
          && one.isOfBucket() == request.key().isEmpty()
          && names.containsAll(one.required)
          && one.allowed.containsAll(names)) {
        return one;
      }
    }
    if (request.method().equals("PUT") && request.key().isEmpty() && names.isEmpty()) {
      // Tools such as rclone create the bucket before they write, and go on after this answer.
      throw new S3Exception(
          S3Code.BUCKET_ALREADY_OWNED_BY_YOU, "Volume " + request.bucket() + " exists already");
    }
    throw notPassedOn(request.method() + " " + request.path() + " with the parameters " + names);
  }

  boolean isOfBucket() {
    return this == DELETE_OBJECTS || this == LIST_UPLOADS;
  }

  /** The parameters for the bucket. */
  static Map<String, String> query(S3Request request) throws S3Exception {
    Map<String, String> query = new TreeMap<>();
    for (S3Request.Parameter parameter : request.parameters()) {
      if (!IGNORED_PARAMETER.matcher(parameter.name()).matches()) {
        query.putIfAbsent(parameter.name(), parameter.value());
      }
    }
    for (String name : UPLOAD_PART.required) {
      if (query.getOrDefault(name, "absent").isBlank()) { // A bucket might write the key itself.
        throw S3Exception.argument(name, "", name + " is empty");
      }
    }
    return query;
  }

  /** The headers for the bucket, by lower-case names. A presigned URL has some in its query. */
  static Map<String, String> headers(S3Request request) throws S3Exception {
    Map<String, String> headers = new TreeMap<>();
    for (S3Request.Parameter parameter : request.parameters()) {
      if (parameter.name().matches("(?i)x-amz-(?!sdk-checksum-).*")
          && !isPlaceholder(parameter, request)) {
        add(parameter.name(), S3Request.asHeader(parameter.value()), headers);
      }
    }
    for (String name : request.headers().names()) {
      add(name, Objects.requireNonNull(request.header(name)), headers);
    }
    headers.computeIfPresent(
        "content-encoding",
        (_, all) -> {
          String own = all.replaceAll(", *aws-chunked", "").replaceFirst("^aws-chunked,? *", "");
          return own.isEmpty() ? null : own;
        });
    return headers;
  }

  /**
   * Whether an SDK has added this checksum by itself. The JavaScript SDK presigns that of an empty
   * body for every upload, and then also names the algorithm.
   */
  private static boolean isPlaceholder(S3Request.Parameter parameter, S3Request request) {
    return request.parameter("x-amz-sdk-checksum-algorithm") != null
        && Stream.of(ObjectChecksum.Algorithm.values())
            .anyMatch(algorithm ->
                algorithm.header().equalsIgnoreCase(parameter.name())
                    && algorithm.begin().value().equals(parameter.value()));
  }

  private static void add(String given, String value, Map<String, String> headers)
      throws S3Exception {
    String name = given.toLowerCase(Locale.ROOT);
    if (name.equals("x-amz-acl")
        ? OWNER_ACLS.contains(value)
        : PASSED.matcher(name).matches() && !name.equals(UNPACK)) {
      if (!value.matches("[\\t\\x20-\\x7E\\x80-\\xFF]*")) {
        throw S3Exception.argument(
            name,
            value,
            name + " has a character that a header cannot carry; encode it as in RFC 2047");
      }
      headers.put(name, value);
    } else if (ESSENTIAL.matcher(name).matches() && !DROPPED.matcher(name).matches()) {
      throw notPassedOn("This " + name + " header");
    }
  }

  private static S3Exception notPassedOn(String what) {
    return new S3Exception(
        S3Code.NOT_IMPLEMENTED,
        what + " is not passed on. Send the request to the bucket behind the volume.");
  }
}
