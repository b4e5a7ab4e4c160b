package io.blockring.node.listing;

import io.blockring.client.Namespace;
import io.blockring.client.origin.ListPage;
import io.blockring.node.http.admin.BucketEvents.ChangedObject;
import io.blockring.node.http.admin.ListingOperations;
import io.blockring.node.http.admin.OperationException;
import io.blockring.node.security.EventSecret;
import io.blockring.wire.v1.Import;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the admin API asks of this node's listing indexes, imports and changed keys.
 *
 * @param secret that events are signed with
 */
public record NodeListings(
    ListingIndexes indexes, Imports imports, ChangedKeys changedKeys, EventSecret secret)
    implements ListingOperations {

  @Override
  public Import startImport(Namespace.Mount mount) throws OperationException {
    return imports.start(mount);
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
  public @Nullable ListPage list(
      Namespace.Mount mount, String prefix, String delimiter, String startAfter, int limit) {
    return indexes.known(mount.id(), prefix, delimiter, startAfter, limit);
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
    changedKeys.add(objects);
  }
}
