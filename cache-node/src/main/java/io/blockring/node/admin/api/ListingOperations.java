package io.blockring.node.admin.api;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.admin.api.BucketEvents.ChangedObject;
import io.blockring.node.metadata.Listings;
import io.blockring.node.volumes.OperationException;
import io.blockring.wire.v1.Import;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What the admin API asks of the metadata cache, of imports and of buckets' events. */
public interface ListingOperations {

  /** Starts to list a volume, or returns the import that runs already; does not wait. */
  Import startImport(VolumeInfo volume) throws OperationException;

  /** The last import of each volume, newest first. */
  List<Import> lastImports();

  /**
   * Stops an import; one that has ended stays as it is.
   *
   * @throws OperationException of kind NOT_FOUND when it is no volume's last import
   */
  Import cancelImport(String id) throws OperationException;

  /** Whether an import of the volume has ever ended well. */
  boolean isImported(VolumeInfo volume);

  /**
   * Returns a page of names of any age, and does not ask the bucket.
   *
   * @return null when a part of it was never listed
   */
  @Nullable ListPage listKnown(VolumeInfo volume, Listings.Query query, ReadScope scope)
      throws ReadException;

  /** Returns a page of names from the bucket. */
  ListPage listAnew(VolumeInfo volume, Listings.Query query, ReadScope scope) throws ReadException;

  /** Like {@link #listAnew}, but the metadata cache learns nothing from it. */
  ListPage listUnkept(VolumeInfo volume, Listings.Query query, ReadScope scope)
      throws ReadException;

  /** Returns the first keys with a prefix that the cluster has a version of, listed or not. */
  List<Version> knownVersions(VolumeInfo volume, Listings.Query query, ReadScope scope)
      throws ReadException;

  /** Lets the next question about these keys go to the bucket. */
  void question(Collection<ObjectName> names);

  /** Whether events need a signature, unless they come with a key. */
  boolean mustBeSigned();

  /** Whether this signature of a body was made with the secret of those who send events. */
  boolean isSigned(byte[] body, String signature);

  /**
   * Lets the cluster ask the buckets for these objects again, within seconds.
   *
   * @throws OperationException of kind NOT_FOUND when no volume is of one of the buckets; nothing
   *     is taken then
   */
  void changed(List<ChangedObject> objects) throws OperationException;
}
