package io.blockring.demo;

import java.io.PrintStream;
import java.net.URI;

/** What to try while the demo stays up. */
record DemoDirections(PrintStream out, LocalCluster cluster, DemoOrigin origin) {

  void print() {
    out.println();
    for (LocalNode node : cluster.nodes()) {
      URI admin = node.adminEndpoint();
      out.printf(
          "%s  S3 %s  admin %s  metrics %s/metrics  log %s%n",
          node.name(), node.s3Endpoint(), admin, admin, node.logFile());
    }
    LocalNode first = cluster.node(1);
    out.printf(
        """

        Try:
          aws --no-sign-request --endpoint-url %1$s s3 ls s3://models/
          curl -sD - -o /dev/null %1$s/models/%2$s
          ./cachectl --address 127.0.0.1:%3$d status
        """,
        first.s3Endpoint(), origin.files().entries().getFirst().key(), first.ports().admin());
    if (origin.bucket() != null) {
      BucketCredentials credentials = origin.bucket().credentials();
      out.printf(
          """
          The bucket itself, with credentials that are good for this run:
            AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s aws --endpoint-url %s s3 ls s3://%s/
          """,
          credentials.accessKey(),
          credentials.secretKey(),
          origin.bucket().endpoint(),
          origin.bucket().name());
    }
    out.printf("%nCtrl-C stops everything and removes it.%n");
    out.flush();
  }
}
