package io.blockring.origin.hdfs;

import io.blockring.origin.IdentityMode;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLocation;
import io.blockring.origin.OriginProvider;
import io.blockring.origin.OriginSettings;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Provides {@code hdfs://}. It has no settings of its own: only the node's environment says where
 * the client is, because an admin key must not be able to choose code for a node.
 */
public final class HdfsProvider implements OriginProvider {
  private static final String URL = "(hdfs://(?:[\\w.-]+(?::\\d{1,5})?)?)(?:/(.*?)/?)?";

  private @Nullable Hadoop hadoop;

  @Override
  public String urlForm() {
    return "hdfs://namenode/dir";
  }

  /** The location's prefix is the directory without its first slash. */
  @Override
  public OriginLocation locate(String url) {
    Matcher parts = Pattern.compile(URL).matcher(url);
    String path = !parts.matches() || parts.group(2) == null ? "" : parts.group(2);
    if (!parts.matches() || !(path.isEmpty() || HdfsOrigin.isPath(path))) {
      throw new IllegalArgumentException(
          "url: '" + url + "' is not hdfs://[NAMESERVICE or HOST[:PORT]]/DIRECTORY");
    }
    String prefix = path.isEmpty() ? "" : path + "/";
    return new OriginLocation(parts.group(1) + "/" + prefix, "", prefix);
  }

  @Override
  public Origin open(OriginSettings settings, OriginCounters counters) {
    return new HdfsOrigin(settings, counters, new HdfsSession(settings, this::hadoop));
  }

  @Override
  public void check(OriginSettings settings) {
    IdentityMode mode = settings.identityMode();
    settings.requireUnset("endpoint", settings.endpoint().isEmpty());
    settings.requireUnset("identity", mode == IdentityMode.AUTO || mode == IdentityMode.NONE);
  }

  @Override
  public void requirePresent(OriginLocation location) {
    var _ = hadoop();
  }

  @Override
  public String storeName() {
    return "HDFS";
  }

  private synchronized Hadoop hadoop() {
    return hadoop != null ? hadoop : use(System.getenv());
  }

  /** Makes all volumes share the client that an environment names. */
  synchronized Hadoop use(Map<String, String> environment) {
    hadoop = Hadoop.find(environment);
    return hadoop;
  }
}
