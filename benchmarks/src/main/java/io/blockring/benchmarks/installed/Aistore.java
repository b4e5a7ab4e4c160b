package io.blockring.benchmarks.installed;

import io.blockring.client.credentials.CertificateAuthority;
import io.blockring.client.credentials.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** NVIDIA's AIStore in front of the bucket: a proxy and a target on each server, all with TLS. */
record Aistore(List<Process> programs, Path ca) {
  /** The flags {@code Streaming-Cold-GET} and {@code S3-Use-Path-Style}. */
  private static final int FEATURES = (1 << 12) | (1 << 14);

  /** The other values are those of its {@code deploy/dev/local/aisnode_config.sh}. */
  private static final String CLUSTER =
      """
      {"backend": {"aws": {}}, "features": "%d",
       "proxy": {"primary_url": "https://%2$s:9080", "original_url": "https://%2$s:9080"},
       "timeout": {"cplane_operation": "2s", "max_keepalive": "5s", "max_host_busy": "20s",
         "startup_time": "1m", "join_startup_time": "3m", "send_file_time": "5m"},
       "space": {"cleanupwm": 96, "lowwm": 97, "highwm": 98, "out_of_space": 99},
       "memsys": {"min_free": "2gb", "default_buf": "32kb", "to_gc": "4gb", "hk_time": "3m"},
       "versioning": {"enabled": true, "validate_warm_get": false},
       "net": {"l4": {"proto": "tcp"}, "http": {"use_https": true, "server_crt": "%3$s", "server_key": "%4$s",
         "idle_conn_time": "6s", "idle_conns_per_host": 32, "idle_conns": 256, "chunked_transfer": true}}}
      """;

  private static final String NODE =
      """
      {"confdir": "%1$s", "log_dir": "%1$s/log", "fspaths": {"%1$s/disk": "ssd"},
       "host_net": {"hostname": "%2$s", "hostname_intra_control": "%2$s", "hostname_intra_data": "%2$s",
         "port": "808%3$d", "port_intra_control": "908%3$d", "port_intra_data": "1008%3$d"}}
      """;
  private static final List<String> ROLES = List.of("proxy -ntargets=3", "target");

  /** Returns when it serves the bucket. It ends with the installation's programs. */
  static Aistore start(DistantBucket bucket, Installation fleet)
      throws IOException, InterruptedException {
    List<String> hosts = fleet.servers().stream().map(Server::host).toList();
    CertificateAuthority authority = new CertificateAuthority(bucket.ca().resolveSibling(""));
    String name = "" + fleet.folder().getFileName();
    Path certificate =
        authority.issue(Role.MEMBER, name, hosts, Instant.now().plus(Duration.ofDays(1)));
    Aistore aistore = new Aistore(new ArrayList<>(), bucket.ca());
    for (Server server : fleet.servers()) {
      for (int role = 0; role < ROLES.size(); role++) {
        Path home = Files.createTempDirectory(fleet.folder(), "aistore");
        Files.createDirectory(home.resolve("disk"));
        Path cluster =
            Files.writeString(
                home.resolve("ais.json"),
                CLUSTER.formatted(FEATURES, hosts.getFirst(), certificate, authority.key(name)));
        Path node =
            Files.writeString(
                home.resolve("local.json"), NODE.formatted(home, server.host(), role));
        aistore.programs.add(
            server.start(
                "aistore" + role,
                "env AWS_ACCESS_KEY_ID=any AWS_SECRET_ACCESS_KEY=any AWS_REGION=us-east-1"
                    + " S3_ENDPOINT=%s SSL_CERT_FILE=%s aisnode -config=%s -local_config=%s -role=%s"
                        .formatted(
                            bucket.endpoint(), bucket.ca(), cluster, node, ROLES.get(role))));
      }
    }
    for (Server server : fleet.servers()) {
      // The S3 port knows a bucket only after AIStore's own API has looked it up.
      String lookUp = aistore.curl(server, "v1/buckets/" + DistantBucket.NAME + "?provider=aws");
      try {
        server.run(lookUp + " -I -m 10 --retry 60 --retry-delay 1 --retry-all-errors");
      } catch (IOException e) {
        throw new IOException(
            "AIStore did not start: " + server.log("aistore0") + server.log("aistore1"), e);
      }
    }
    return aistore;
  }

  /** Returns the command that GETs an object from a server's proxy, which redirects to a target. */
  String get(Server server, String key) {
    return curl(server, "s3/" + DistantBucket.NAME + "/" + key);
  }

  private String curl(Server server, String path) {
    return "curl -sSfL --cacert %s 'https://%s:8080/%s'".formatted(ca, server.host(), path);
  }
}
