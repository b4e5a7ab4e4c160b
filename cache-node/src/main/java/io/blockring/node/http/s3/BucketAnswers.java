package io.blockring.node.http.s3;

import io.blockring.client.Namespace;
import io.blockring.client.Namespace.Mount;
import io.blockring.client.ReadException;
import io.blockring.client.origin.ListPage;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.security.ApiKey;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * ListBuckets, HeadBucket, GetBucketLocation and ListObjects: documents of bounded size.
 *
 * @param deadline how long a listing may take
 */
record BucketAnswers(Namespace namespace, String region, Duration deadline) {

  /**
   * The mounts that the asker may see. They have no date of creation, tools want one: it is always
   * 1970.
   */
  byte[] listBuckets(S3Request request, ApiKey asker) {
    String prefix = request.parameterOr("prefix", "");
    Xml xml = Xml.ofS3("ListAllMyBucketsResult");
    xml.open("Owner").element("ID", "blockring").element("DisplayName", "blockring").close();
    xml.open("Buckets");
    for (Mount mount : namespace.mounts()) {
      if (mount.name().startsWith(prefix) && asker.maySee(mount.name())) {
        xml.open("Bucket")
            .element("Name", mount.name())
            .element("CreationDate", Instant.EPOCH)
            .element("BucketRegion", region)
            .close();
      }
    }
    return xml.toBytes();
  }

  void answer(Mount mount, S3Request request, S3Reply reply)
      throws S3Exception, ReadException, IOException {
    if (request.isHead()) {
      reply.begin(200).header("x-amz-bucket-region", region).end(new byte[0]);
    } else if (request.parameter("location") != null) {
      reply.begin(200).end(location());
    } else {
      ReadScope scope =
          new ReadScope(reply.traceId(), TrafficClass.READ, System.nanoTime() + deadline.toNanos());
      reply.begin(200).end(listObjects(mount, ListObjects.Query.parse(request), scope));
    }
  }

  private byte[] location() {
    Xml xml = Xml.ofS3("LocationConstraint");
    // Amazon's first region has no name here, and clients know.
    return xml.text(region.equals("us-east-1") ? "" : region).toBytes();
  }

  private byte[] listObjects(Mount mount, ListObjects.Query query, ReadScope scope)
      throws S3Exception, ReadException {
    ListPage page =
        query.maxKeys() == 0
            ? new ListPage(List.of(), "")
            : namespace.list(
                mount,
                query.prefix(),
                query.delimiter(),
                query.startAfter(),
                query.maxKeys(),
                scope);
    return ListObjects.of(mount.name(), query, page);
  }
}
