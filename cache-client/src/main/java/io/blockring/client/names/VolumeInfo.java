package io.blockring.client.names;

import java.time.Duration;

/**
 * What a reader knows of a volume, which is a name bound to an origin. Only nodes know the origin.
 *
 * @param name the first part of every path, without slashes; the S3 port shows it as a bucket
 * @param replicas how many members keep each of its blocks
 * @param freshness how long an answer of the origin counts; zero when every open must ask
 */
public record VolumeInfo(
    String name, VolumeId id, int blockBytes, int replicas, Duration freshness) {
  /**
   * Returns the view of a Hub's volume that also has its gated repositories. Only members read it.
   */
  public VolumeInfo restricted() {
    return new VolumeInfo(name, id.restricted(), blockBytes, replicas, freshness);
  }
}
