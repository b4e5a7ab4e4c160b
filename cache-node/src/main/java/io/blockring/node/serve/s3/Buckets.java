package io.blockring.node.serve.s3;

import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.s3.BucketDetails;
import io.blockring.origin.s3.S3Origin;
import org.jspecify.annotations.Nullable;

/** Finds the S3 buckets behind volumes, for the requests that only a bucket can answer. */
@FunctionalInterface
public interface Buckets {
  /**
   * Returns null for a volume with another kind of origin. It does not block.
   *
   * @throws ReadException while the bucket is known to be down
   */
  @Nullable BucketDetails details(VolumeInfo volume) throws ReadException;

  /** See {@link VolumeTable#nameOf}. */
  default String volumeName(String bucket, ApiKey asker) {
    return bucket;
  }

  /** Returns the buckets of a node's volumes. */
  static Buckets of(VolumeTable volumes) {
    return new Buckets() {
      @Override
      public String volumeName(String bucket, ApiKey asker) {
        return volumes.nameOf(bucket, asker);
      }

      @Override
      public @Nullable BucketDetails details(VolumeInfo info) throws ReadException {
        var volume = volumes.require(info);
        S3Origin bucket = volume.origin().unwrap(S3Origin.class);
        OriginException outage = bucket == null ? null : volume.health().totalOutage();
        if (outage != null) {
          throw MetadataClient.refusal(info, "", outage);
        }
        return bucket == null ? null : new BucketDetails(bucket);
      }
    };
  }
}
