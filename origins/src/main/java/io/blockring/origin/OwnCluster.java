package io.blockring.origin;

import java.net.ConnectException;

/**
 * A request for an origin has come to the cluster that sent it, and so has reached no origin. The
 * ports know such a request by its mark, and refuse it. Asking again does not help.
 */
public final class OwnCluster extends ConnectException {
  /** The header of a request that holds {@link OriginSettings#clusterMark}. */
  public static final String HEADER = "blockring-via";

  /** The status of the refusal: Loop Detected. */
  public static final int STATUS = 508;

  /** The refusal's {@code X-Error-Code}, because other servers use its status too. */
  public static final String CODE = "OwnCluster";

  public static final String RULE = "a cluster cannot be its own origin";

  private static final long serialVersionUID = 1L;

  /**
   * @param source the setting or the variable that names the endpoint
   */
  public OwnCluster(String endpoint, String source) {
    super("%s, from %s, leads to this cluster: %s".formatted(endpoint, source, RULE));
  }
}
