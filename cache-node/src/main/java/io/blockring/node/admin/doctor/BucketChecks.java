package io.blockring.node.admin.doctor;

import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.VolumeOrigin;
import io.blockring.node.config.VolumeSettings;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.wire.v1.Finding;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Lists and reads the buckets of each volume with the volume's credentials, and compares the
 * clocks.
 */
public record BucketChecks(VolumeTable volumes, NodeSettings node, Supplier<String> clusterMark)
    implements Callable<List<Finding>> {
  private static final int MAX_CONCURRENT = 16;
  private static final int SAMPLE_NAMES = 1000;

  /** A Date header has whole seconds. */
  private static final long DATE_STEP_MILLIS = 1_000;

  @Override
  public List<Finding> call() throws InterruptedException {
    long deadlineNanos = System.nanoTime() + LocalChecks.NETWORK_TIME.toNanos();
    List<Finding> findings = new ArrayList<>();
    List<Supplier<List<Finding>>> probes = new ArrayList<>();
    for (Volume open : volumes.all()) {
      String name = "/" + open.name();
      VolumeSettings volume = open.settings();
      for (VolumeOrigin place : volume.places()) {
        String subject = name + " (" + place.url() + ")";
        probes.add(() -> probe(subject, place.settings(node, volume), deadlineNanos));
      }
      // A directory's listing confirms no identity either, but a stat costs next to nothing.
      if (!volume.authoritativeOrigin().location().url().startsWith("file:")) {
        probes.add(() -> bulkChecks(name, open.origin(), deadlineNanos));
      }
      if (volume.writable()
          || (volume.isMirror() && volume.origin().isGiven() && volume.mirror().replicate())) {
        String message = name + " writes to its bucket, and the doctor tries no write";
        findings.add(Diagnosis.BUCKET_WRITE_UNTRIED.of(name, message));
      }
    }
    BoundedThreads.map(MAX_CONCURRENT, probes, Supplier::get).forEach(findings::addAll);
    return findings;
  }

  private List<Finding> probe(String subject, OriginSettings place, long deadlineNanos) {
    if (System.nanoTime() - deadlineNanos >= 0) {
      return List.of(
          Diagnosis.CHECK_INCOMPLETE.of(
              "buckets", "the time ran out before all buckets were tried"));
    }
    OriginCounters counters = new OriginCounters();
    long beginMillis = System.currentTimeMillis();
    OriginProbe.Step last;
    try {
      OriginSettings marked = place.withClusterMark(clusterMark);
      last = OriginProbe.probe(marked, counters, deadlineNanos).getLast();
    } catch (IllegalArgumentException e) {
      return List.of(Diagnosis.BUCKET_UNUSABLE.of(subject, subject + ": " + e.getMessage()));
    }
    List<Finding> findings = new ArrayList<>();
    // A registry lists no names by itself.
    boolean isRegistry = place.location().provider().isRegistry();
    if (!last.works()) {
      String step = last.name() + " " + subject;
      findings.add(diagnosis(counters).of(step, "cannot " + step + ": " + last.message()));
    } else if (last.name().equals("list") && !isRegistry) {
      String message = subject + " has no object to read among its first names";
      findings.add(Diagnosis.BUCKET_READ_UNTRIED.of(subject, message));
    }
    long bucketMillis = counters.lastListingEpochMillis.get();
    if (bucketMillis > 0) {
      new ClockOffset(
              beginMillis - bucketMillis - DATE_STEP_MILLIS,
              System.currentTimeMillis() - bucketMillis)
          .finding(Diagnosis.CLOCK_DIFFERS_FROM_BUCKET, store(place))
          .ifPresent(findings::add);
    }
    return List.copyOf(findings);
  }

  /**
   * Says when listings cannot check the names of a volume. Asks the volume's open origin, because
   * that may have seen disorder beyond the first page.
   */
  static List<Finding> bulkChecks(String volume, Origin origin, long deadlineNanos) {
    String reason;
    try {
      ListPage page =
          origin.list(new ListPage.Query("", ListPage.ANY_NAME, "", SAMPLE_NAMES), deadlineNanos);
      if (page.isSortedHere()) {
        reason = "is not in key order";
      } else if (page.entries().stream().anyMatch(BucketChecks::lacksIdentity)) {
        reason = "has objects without a strong ETag";
      } else {
        return List.of();
      }
    } catch (OriginException e) {
      if (e.kind() != Kind.DENIED || e.isOfCredentials()) {
        return List.of(); // The probe of the bucket reports this failure.
      }
      reason = "is denied";
    }
    String message = "the listing of %s %s, so its names are checked singly";
    return List.of(Diagnosis.NAMES_CHECKED_SINGLY.of(volume, message.formatted(volume, reason)));
  }

  /** The marker of a folder needs no identity. */
  private static boolean lacksIdentity(ListPage.Entry entry) {
    return entry.identity() == null && !entry.name().endsWith("/");
  }

  private static String store(OriginSettings place) {
    return place.endpoint().isEmpty()
        ? place.location().provider().storeName()
        : "the store at " + place.endpoint();
  }

  private static Diagnosis diagnosis(OriginCounters counters) {
    Predicate<Kind> hasFailed = kind -> counters.failed(kind).sum() > 0;
    if (hasFailed.test(Kind.DENIED)) {
      return Diagnosis.BUCKET_DENIED;
    }
    boolean isAboutOneObject =
        counters.succeeded.sum() > 0
            && Stream.of(Kind.ARCHIVED, Kind.CHANGED, Kind.NOT_FOUND).anyMatch(hasFailed);
    return isAboutOneObject ? Diagnosis.BUCKET_READ_UNTRIED : Diagnosis.BUCKET_UNUSABLE;
  }
}
