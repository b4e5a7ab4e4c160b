package io.blockring.node.admin.http;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import io.blockring.node.admin.api.BucketEvents.ChangedObject;
import io.blockring.node.admin.api.ListingOperations;
import io.blockring.node.config.security.EventSecret;
import io.blockring.wire.v1.Import;
import io.blockring.wire.v1.RefusedKey;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The listing index of the reference page's examples; writes down what it was asked to do. */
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
            .setRefused(1)
            .addFirstRefused(
                RefusedKey.newBuilder().setKey("sd/long").setReason("it is longer than 4096 bytes"))
            .build());
  }

  @Override
  public Import cancelImport(String id) {
    asked.add("cancel " + id);
    return lastImports().getFirst();
  }

  @Override
  public @Nullable ListPage list(
      VolumeInfo volume, String prefix, String delimiter, String startAfter, int limit) {
    List<ListPage.Entry> entries =
        List.of(
            new ListPage.Entry("sd/text/a.json", false, 1_024, "\"1\"", NOW),
            new ListPage.Entry("sd/text/b.json", false, 1_024, "\"2\"", NOW),
            new ListPage.Entry("sd/unet.safetensors", false, 10_485_760, "\"9b2cf5\"", NOW));
    return isKnown
        ? new ListPage(
            entries.stream().filter(entry -> entry.name().startsWith(prefix)).toList(), "", AS_OF)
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
