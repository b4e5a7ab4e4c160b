package io.blockring.node.admin.api;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.node.admin.http.Call;
import io.blockring.node.config.AllowedOrigins;
import io.blockring.node.config.DeclaredVolume;
import io.blockring.node.config.SettingsException;
import io.blockring.node.config.VolumeOrigin;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginProvider;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import io.blockring.wire.v1.OriginFindings;
import io.blockring.wire.v1.OriginFindings.Finding;
import io.blockring.wire.v1.OriginFindings.Verdict;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Lists a page of a location and reads a range of one object there, as a volume does, with this
 * node's own credentials.
 */
public final class OriginProbe {
  private static final int NAMES = 1000;
  private static final int RANGE_BYTES = 64 * 1024;

  private OriginProbe() {}

  static OriginFindings answer(
      Call call, VolumeTable volumes, AllowedOrigins allowed, Supplier<String> clusterMark)
      throws OperationException {
    Call.Fields fields = call.fields(Set.of("url", "endpoint", "region", "pathStyle"));
    String url = fields.text("url");
    Volume volume = url.startsWith("/") ? volumes.byName(url.replaceAll("^/|/$", "")) : null;
    if (volume != null) {
      return probe(url, volume.origin(), call.deadlineNanos());
    }
    try {
      var _ = Origins.providerOf(url);
    } catch (IllegalArgumentException e) {
      List<String> forms = Origins.PROVIDERS.stream().map(OriginProvider::urlForm).toList();
      throw OperationException.badInput("url", url, String.join(" or ", forms) + " or /VOLUME");
    }
    VolumeOrigin place = requireAllowed(url, fields.text("endpoint", ""), allowed);
    try {
      OriginSettings settings =
          place
              .plainSettings()
              .withClusterMark(clusterMark)
              .withOption("region", fields.text("region", ""))
              .withOption("pathStyle", fields.flag("pathStyle", false));
      return probe(url, settings, call.deadlineNanos());
    } catch (IllegalArgumentException e) {
      throw new OperationException(
          OperationException.Kind.CONFLICT, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Returns a finding for each step, up to the first that fails.
   *
   * @throws IllegalArgumentException when the location cannot be opened with these settings
   */
  public static OriginFindings probe(String url, OriginSettings settings, long deadlineNanos) {
    return probe(url, settings, new OriginCounters(), deadlineNanos);
  }

  /** Probes as the other method does, and counts the requests and their outcomes. */
  public static OriginFindings probe(
      String url, OriginSettings settings, OriginCounters counters, long deadlineNanos) {
    try (Origin origin = Origins.open(settings, counters)) {
      return probe(url, origin, deadlineNanos);
    }
  }

  private static OriginFindings probe(String url, Origin origin, long deadlineNanos) {
    OriginFindings.Builder findings = OriginFindings.newBuilder().setUrl(url);
    String check = "list";
    try {
      ListPage page = origin.list("", ListPage.ANY_NAME, null, NAMES, deadlineNanos);
      findings.addFindings(
          finding(check, Verdict.PASS, page.entries().size() + " names on the first page"));
      check = "read";
      for (ListPage.Entry entry : page.entries()) {
        if (entry.size() > 0) {
          findings.addFindings(finding(check, Verdict.PASS, read(origin, entry, deadlineNanos)));
          break;
        }
      }
    } catch (OriginException e) {
      findings.addFindings(finding(check, Verdict.FAIL, String.valueOf(e.getMessage())));
    }
    return findings.build();
  }

  /** A probe may read what a declared volume with the default credentials may read. */
  private static VolumeOrigin requireAllowed(String url, String endpoint, AllowedOrigins allowed)
      throws OperationException {
    try {
      Map<String, String> volume = Map.of("origin.url", url, "origin.endpoint", endpoint);
      VolumeOrigin place = DeclaredVolume.read("probe", volume).origin();
      String refusal = allowed.refusal(place);
      if (refusal != null) {
        throw new OperationException(OperationException.Kind.FORBIDDEN, refusal);
      }
      return place;
    } catch (SettingsException e) {
      throw new OperationException(
          OperationException.Kind.INVALID, String.join("; ", e.problems()));
    }
  }

  private static Finding finding(String check, Verdict verdict, String message) {
    return Finding.newBuilder().setCheck(check).setVerdict(verdict).setMessage(message).build();
  }

  private static String read(Origin origin, ListPage.Entry entry, long deadlineNanos)
      throws OriginException {
    ObjectMetadata object = origin.head(entry.name(), deadlineNanos);
    Identity identity = object.identity();
    if (identity == null) {
      return "'%s' can be read. It has no ETag, so it is not cached while it is new (docs/operate/origins.md)"
          .formatted(entry.name());
    }
    int length = (int) Math.min(RANGE_BYTES, object.size());
    ByteBuffer bytes = ByteBuffer.allocate(length);
    try (Origin.Body body =
        origin.getRange(entry.name(), identity, object.size(), 0, length, deadlineNanos)) {
      while (bytes.hasRemaining() && body.read(bytes) >= 0) {
        // The reads fill the buffer.
      }
    }
    return "%d of %d bytes of '%s'".formatted(bytes.position(), object.size(), entry.name());
  }
}
