package io.blockring.node.admin.api;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import io.blockring.node.admin.api.BucketEvents.ChangedObject;
import io.blockring.node.volumes.OperationException;
import io.blockring.wire.v1.Import;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What the admin API asks of listing indexes and of buckets' events. */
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

  /**
   * A page of names as the last import listed them, see {@link io.blockring.origin.Origin#list}.
   *
   * @return null when this node has no index of the volume
   */
  @Nullable ListPage list(
      VolumeInfo volume, String prefix, String delimiter, String startAfter, int limit);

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
