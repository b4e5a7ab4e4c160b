package io.blockring.origin;

/**
 * Where the bytes of a volume are.
 *
 * @param url the same text for every spelling of one place, because a volume's id is made of it
 * @param bucket as the store's events name it; empty for a kind of origin that has no buckets
 * @param prefix what the bucket's keys have before the volume's keys: empty, or ending with a slash
 */
public record OriginLocation(String url, String bucket, String prefix) {
  /** Reads a URL of any scheme that has a provider. */
  public static OriginLocation parse(String url) {
    return Origins.providerOf(url).locate(url);
  }

  public OriginProvider provider() {
    return Origins.providerOf(url);
  }

  /** Returns whether both are in buckets of one kind and name, and one lies within the other. */
  public boolean overlaps(OriginLocation other) {
    return !bucket.isEmpty() && (url.startsWith(other.url) || other.url.startsWith(url));
  }

  @Override
  public String toString() {
    return url;
  }
}
