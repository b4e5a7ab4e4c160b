package io.blockring.node.admin.http;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.admin.api.BucketEvents.ChangedObject;
import io.blockring.node.admin.api.ListingOperations;
import io.blockring.node.config.security.EventSecret;
import io.blockring.node.metadata.Listings;
import io.blockring.wire.v1.Import;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The known names of the OpenAPI file's examples; writes down what it was asked to do. */
final class FakeListings implements ListingOperations {
  static final String SIGNATURE = "sha256=c0ffee";
  private static final long NOW = 1_795_000_000_000L;
  private static final long AS_OF = NOW - 3_600_000;
  private static final Import STARTED =
      Import.newBuilder()
          .setId("i-1")
          .setNode("gpu-01")
          .setPath("/models/")
          .setStartedEpochMillis(NOW)
          .build();

  final List<String> asked = new ArrayList<>();
  volatile boolean mustBeSigned;

  /** Whether anything was imported. */
  volatile boolean isKnown = true;

  private final Namespace bucket;

  FakeListings(Namespace bucket) {
    this.bucket = bucket;
  }

  @Override
  public Import startImport(VolumeInfo volume) {
    asked.add("import " + volume.name());
    return STARTED;
  }

  @Override
  public List<Import> lastImports() {
    return List.of(
        STARTED.toBuilder()
            .setElapsedMillis(4_000)
            .setListed(120_000)
            .setExpected(118_000)
            .setBytes(1_099_511_627_776L)
            .setAdded(2_000)
            .setChanged(3)
            .setDeleted(1)
            .build());
  }

  @Override
  public Import cancelImport(String id) {
    asked.add("cancel " + id);
    return lastImports().getFirst();
  }

  @Override
  public boolean isImported(VolumeInfo volume) {
    return isKnown;
  }

  @Override
  public ListPage listAnew(VolumeInfo volume, Listings.Query query, ReadScope scope)
      throws ReadException {
    return bucket.list(
        volume, query.prefix(), query.delimiter(), query.startAfter(), query.maxKeys(), scope);
  }

  @Override
  public ListPage listUnkept(VolumeInfo volume, Listings.Query query, ReadScope scope)
      throws ReadException {
    return listAnew(volume, query, scope);
  }

  @Override
  public List<Version> knownVersions(VolumeInfo volume, Listings.Query query, ReadScope scope) {
    return List.of();
  }

  @Override
  public void question(Collection<ObjectName> names) {}

  @Override
  public @Nullable ListPage listKnown(VolumeInfo volume, Listings.Query query, ReadScope scope) {
    List<ListPage.Entry> entries =
        List.of(
            new ListPage.Entry("sd/text/a.json", false, 1_024, "\"1\"", NOW),
            new ListPage.Entry("sd/text/b.json", false, 1_024, "\"2\"", NOW),
            new ListPage.Entry("sd/unet.safetensors", false, 10_485_760, "\"9b2cf5\"", NOW));
    return isKnown
        ? new ListPage(
            entries.stream().filter(entry -> entry.name().startsWith(query.prefix())).toList(),
            "",
            AS_OF)
        : null;
  }

  @Override
  public boolean mustBeSigned() {
    return mustBeSigned;
  }

  @Override
  public boolean isSigned(byte[] body, String signature) {
    return signature.equals(SIGNATURE) || signature.equals(EventSecret.PLAIN + "geheim");
  }

  @Override
  public void changed(List<ChangedObject> objects) {
    asked.add("changed " + objects);
  }
}
