package io.blockring.node.serve.s3;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.config.security.ApiKey;
import io.blockring.origin.s3.BucketDetails.ListedVersion;
import io.blockring.origin.s3.BucketDetails.Marker;
import io.blockring.origin.s3.BucketDetails.Owner;
import io.blockring.origin.s3.BucketDetails.VersionPage;
import java.io.IOException;
import java.time.Instant;
import java.util.List;

/** Answers ListBuckets, HeadBucket, GetBucketLocation, ListObjects and ListObjectVersions. */
record BucketHandler(Namespace namespace, Details details, String region) {

  /** Lists the volumes that the asker may see. Tools need a creation date, so it is always 1970. */
  byte[] listBuckets(S3Request request, ApiKey asker) {
    String prefix = request.parameterOr("prefix", "");
    Xml xml = Xml.ofS3("ListAllMyBucketsResult");
    ListObjects.writeOwner(xml, Details.BLOCKRING);
    xml.open("Buckets");
    for (VolumeInfo volume : namespace.volumes()) {
      if (volume.name().startsWith(prefix) && asker.maySee(volume.name())) {
        xml.open("Bucket")
            .element("Name", volume.name())
            .element("CreationDate", Instant.EPOCH)
            .element("BucketRegion", region)
            .close();
      }
    }
    return xml.toBytes();
  }

  void answer(VolumeInfo volume, S3Request request, S3Reply reply)
      throws S3Exception, ReadException, IOException {
    if (request.isHead()) {
      reply.begin(200).header("x-amz-bucket-region", region).end(new byte[0]);
    } else if (request.parameter("location") != null) {
      reply.begin(200).end(location());
    } else {
      ReadScope scope = reply.newScope();
      ListObjects query = new ListObjects(request);
      byte[] page =
          query.wantsVersions
              ? listVersions(volume, query, scope)
              : listObjects(volume, query, scope);
      reply.begin(200).end(page);
    }
  }

  private byte[] location() {
    Xml xml = Xml.ofS3("LocationConstraint");
    // Amazon's first region has no name here, and clients know.
    return xml.text(region.equals("us-east-1") ? "" : region).toBytes();
  }

  private byte[] listObjects(VolumeInfo volume, ListObjects query, ReadScope scope)
      throws S3Exception, ReadException {
    ListPage page = page(volume, query, query.startAfter, scope);
    boolean wantsOwner =
        !query.isV2 || "true".equalsIgnoreCase(query.request.parameter("fetch-owner"));
    Owner owner =
        page.entries().stream()
            .filter(entry -> wantsOwner && !entry.isPrefix())
            .findFirst()
            .map(entry -> details.owner(volume, entry.name()))
            .orElse(Owner.UNKNOWN);
    return query.write(page, owner);
  }

  private byte[] listVersions(VolumeInfo volume, ListObjects query, ReadScope scope)
      throws S3Exception, ReadException {
    Marker after =
        new Marker(
            query.request.parameterOr("key-marker", ""),
            query.request.parameterOr("version-id-marker", ""));
    VersionPage page;
    if (details.hasBucket(volume) && query.maxKeys > 0) {
      page =
          details.ask(
              volume,
              query.prefix,
              bucket ->
                  bucket.versions(
                      query.prefix, query.delimiter, after, query.maxKeys, scope.deadlineNanos()));
    } else {
      ListPage files = page(volume, query, after.key(), scope);
      var versions =
          files.entries().stream()
              .map(file -> new ListedVersion(file, "null", true, false, Details.BLOCKRING));
      page = new VersionPage(versions.toList(), new Marker(files.nextStartAfter(), "null"));
    }
    return query.writeVersions(after, page);
  }

  private ListPage page(VolumeInfo volume, ListObjects query, String startAfter, ReadScope scope)
      throws ReadException {
    if (query.maxKeys == 0) {
      return new ListPage(List.of(), "");
    }
    var asked = new ListPage.Query(query.prefix, query.delimiter, startAfter, query.maxKeys);
    ListPage page = namespace.list(volume, asked, scope);
    return new ListPage(
        page.entries().stream().map(entry -> withEtag(volume, entry)).toList(),
        page.nextStartAfter());
  }

  private ListPage.Entry withEtag(VolumeInfo volume, ListPage.Entry entry) {
    if (entry.isPrefix()) {
      return entry;
    }
    long modified = entry.lastModifiedEpochMillis();
    String etag = details.etag(volume, entry.etag(), entry.size(), modified);
    return new ListPage.Entry(
        entry.name(), false, entry.size(), etag, modified, entry.storageClass());
  }
}
