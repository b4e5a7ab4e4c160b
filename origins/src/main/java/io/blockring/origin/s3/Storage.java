package io.blockring.origin.s3;

import io.blockring.origin.OriginOptions;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/** How a volume wants its new objects stored. An empty value leaves the choice to the bucket. */
record Storage(String encryption, String kmsKey, String storageClass) {
  private static final String ENCRYPTION = "x-amz-server-side-encryption";
  private static final String KMS_KEY = ENCRYPTION + "-aws-kms-key-id";
  private static final String CLASS = "x-amz-storage-class";

  /** These headers of an object are set by its writer, and so belong to a copy too. */
  private static final Pattern KEPT =
      Pattern.compile(
          "cache-control|content-(disposition|encoding|language|type)|expires|x-amz-meta-.*"
              + "|x-amz-(storage-class|website-redirect-location)"
              + "|x-amz-server-side-encryption(-aws-kms-key-id|-bucket-key-enabled)?");

  /** Reads a volume's settings, and refuses wrong ones. */
  static Storage of(OriginOptions options) {
    String pattern = "AES256|aws:kms(:dsse)?(=[!-~]{1,2048})?";
    String expected = "AES256, aws:kms[=KEY] or aws:kms:dsse[=KEY]";
    String[] encryption = text(options, "encryption", pattern, expected).split("=", 2);
    return new Storage(
        encryption[0],
        encryption.length == 1 ? "" : encryption[1],
        text(
            options,
            "storageClass",
            "(?!(GLACIER|DEEP_ARCHIVE)$)[\\w-]{1,64}",
            "a class whose objects can be read at once, such as STANDARD_IA"));
  }

  private static String text(OriginOptions options, String key, String form, String wanted) {
    String value = options.text(key);
    if (!value.isEmpty() && !value.matches(form)) {
      throw new IllegalArgumentException(key + ": '" + value + "' is not " + wanted);
    }
    return value;
  }

  /** Returns a new object's headers, with the volume's choice wherever its writer has made none. */
  Map<String, String> addedTo(Map<String, String> given) {
    Map<String, String> headers = new HashMap<>(given);
    if (!encryption.isEmpty()) {
      headers.putIfAbsent(ENCRYPTION, encryption);
    }
    if (!kmsKey.isEmpty() && headers.getOrDefault(ENCRYPTION, "").startsWith("aws:kms")) {
      headers.putIfAbsent(KMS_KEY, kmsKey);
    }
    if (!storageClass.isEmpty()) {
      headers.putIfAbsent(CLASS, storageClass);
    }
    return headers;
  }

  /** Returns those headers of a HEAD's answer that the object's successor keeps. */
  Map<String, String> keptOf(Map<String, String> answered) {
    Map<String, String> headers = new HashMap<>(answered);
    headers.keySet().removeIf(KEPT.asMatchPredicate().negate());
    if (!encryption.isEmpty()) {
      // Amazon gives this to every object whose writer has asked for nothing.
      headers.remove(ENCRYPTION, "AES256");
    }
    if (!storageClass.isEmpty()) {
      headers.putIfAbsent(CLASS, "STANDARD"); // No answer names this class.
    }
    return headers;
  }
}
