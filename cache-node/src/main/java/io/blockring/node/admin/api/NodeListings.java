package io.blockring.node.admin.api;

import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.admin.api.BucketEvents.ChangedObject;
import io.blockring.node.config.security.EventSecret;
import io.blockring.node.metadata.Listings;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.node.warm.Imports;
import io.blockring.wire.v1.Import;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What the admin API asks of this node's metadata cache and imports.
 *
 * @param secret that events are signed with
 */
public record NodeListings(
    MetadataCache metadata, Imports imports, VolumeTable volumes, EventSecret secret)
    implements ListingOperations {

  @Override
  public Import startImport(VolumeInfo volume) throws OperationException {
    return imports.start(volume);
  }

  @Override
  public List<Import> lastImports() {
    return imports.all();
  }

  @Override
  public Import cancelImport(String id) throws OperationException {
    return imports.cancel(id);
  }

  @Override
  public boolean isImported(VolumeInfo volume) {
    return imports.record(volume.id()).getIsImported();
  }

  @Override
  public @Nullable ListPage listKnown(VolumeInfo volume, Listings.Query query, ReadScope scope)
      throws ReadException {
    return metadata.listings.known(volume, query, scope);
  }

  @Override
  public ListPage listAnew(VolumeInfo volume, Listings.Query query, ReadScope scope)
      throws ReadException {
    return metadata.listings.load(volume, query, scope).page();
  }

  @Override
  public ListPage listUnkept(VolumeInfo volume, Listings.Query query, ReadScope scope)
      throws ReadException {
    try {
      return volumes
          .of(volume.name(), volume.id())
          .list(
              query.prefix(),
              query.delimiter(),
              query.startAfter(),
              query.maxKeys(),
              scope.deadlineNanos());
    } catch (OriginException e) {
      throw MetadataClient.refusal(volume, query.prefix(), e);
    }
  }

  @Override
  public List<Version> knownVersions(VolumeInfo volume, Listings.Query query, ReadScope scope)
      throws ReadException {
    return metadata.listings.knownVersions(volume, query, scope);
  }

  @Override
  public void question(Collection<ObjectName> names) {
    metadata.question(names);
  }

  @Override
  public boolean mustBeSigned() {
    return secret.isGiven();
  }

  @Override
  public boolean isSigned(byte[] body, String signature) {
    return secret.isSigned(body, signature);
  }

  @Override
  public void changed(List<ChangedObject> objects) throws OperationException {
    Set<ObjectName> names = new LinkedHashSet<>();
    for (ChangedObject object : objects) {
      names.addAll(names(object));
    }
    question(names);
  }

  /**
   * The names that an object of a bucket has in volumes; none when it is outside of their prefix.
   */
  private Set<ObjectName> names(ChangedObject object) throws OperationException {
    Set<ObjectName> names = new HashSet<>();
    Set<String> buckets = new TreeSet<>();
    for (Volume volume : volumes.all()) {
      String bucket = volume.location().bucket();
      String prefix = volume.location().prefix();
      if (!bucket.isEmpty()) {
        buckets.add(bucket);
        if (bucket.equals(object.bucket())
            && object.key().startsWith(prefix)
            && object.key().length() > prefix.length()) {
          names.add(new ObjectName(volume.id(), object.key().substring(prefix.length())));
        }
      }
    }
    if (!buckets.contains(object.bucket())) {
      throw new OperationException(
          OperationException.Kind.NOT_FOUND,
          "no volume is of bucket '" + object.bucket() + "'; there are volumes of " + buckets);
    }
    return names;
  }
}
