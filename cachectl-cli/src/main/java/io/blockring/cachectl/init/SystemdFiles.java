package io.blockring.cachectl.init;

import io.blockring.client.credentials.SecretFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What a server with systemd needs: {@code etc} for its node, its mounts and root, {@code jobs} for
 * all of its users, and the script that installs both.
 */
public final class SystemdFiles implements InitDirectory.Launch {
  private static final String JOBS = Installation.ETC + "/jobs";

  /** How many other nodes {@code cachectl} tries when its server's node is down. */
  private static final int FALLBACKS = 3;

  private static final String INSTALL =
      """
      #!/bin/sh
      # Installs this folder's files on this server, starts or restarts its node, and starts its mounts. Run it as root.
      set -eu
      umask 022
      cd "$(dirname "$0")"
      disks='%s'
      volumes='%s'
      # The start of this mount waits for more than half of the nodes, which may not be installed yet.
      late='%s'
      new=$(grep -m 1 '^  id: ' etc/node.yaml | cut -s -d "'" -f 2)
      old=$(head -n 1 /var/lib/blockring/node-id 2>/dev/null) || old=$new
      if [ "${new:-$old}" != "$old" ]; then
        echo "This folder is for node $new, but this server has been node $old. Nothing was changed." >&2
        echo "To replace that node, drain it if it is in a cluster, and run: systemctl stop 'blockring-mount@*' blockring && rm -r /var/lib/blockring/*" >&2
        exit 65
      fi
      install -m 0640 -g blockring etc/* /etc/blockring/
      [ ! -f etc/write.token ] || chmod 0600 /etc/blockring/write.token
      mkdir -p /etc/blockring/jobs
      install -m 0644 jobs/* /etc/blockring/jobs/
      if [ -f etc/ca.pem ]; then
        chmod 0644 /etc/blockring/ca.pem
        # A job that trusts this file still reaches all other sites.
        for pem in etc/ca.pem /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/ca-bundle.pem; do
          [ ! -f $pem ] || cat $pem
        done >/etc/blockring/jobs/ca-bundle.pem
      fi
      for disk in $disks; do
        [ -d "${disk%%/*}/" ] || { echo "${disk%%/*} does not exist: mount the disk first" >&2; exit 66; }
        install -d -m 0700 -o blockring -g blockring "$disk"
      done
      %sinstall -D -m 0644 /dev/stdin /etc/systemd/system/blockring.service.d/disks.conf <<END
      [Unit]
      RequiresMountsFor=$disks
      [Service]
      ReadWritePaths=$disks
      END
      systemctl daemon-reload
      systemctl enable blockring
      systemctl restart blockring || { journalctl -u blockring -n 20 --no-pager >&2; exit 69; }
      for volume in $volumes; do
        [ "$volume" = "$late" ] && start='--now --no-block' || start=--now
        systemctl enable $start "blockring-mount@$volume" || { journalctl -u "blockring-mount@$volume" -n 20 --no-pager >&2; exit 69; }
      done
      """;

  @Override
  public void write(InitDirectory directory, String server, Path folder) throws IOException {
    Installation installation = directory.installation();
    String job = directory.secretOf(installation.jobKey());
    List<String> disks = installation.disks().stream().map(Installation.Disk::path).toList();
    Map<String, String> files = new HashMap<>();
    files.put("etc/node.yaml", installation.settings(server));
    files.put("etc/mount.env", mountOptions(installation));
    files.put("etc/cachectl.env", cachectl(installation, server, directory.secretOf("operator")));
    files.put("jobs/cachectl.env", cachectl(installation, server, job));
    files.put("jobs/s3.env", s3Variables(installation, job));
    files.put("jobs/aws-config", awsProfile(installation, job));
    String makeStaging = "";
    if (!installation.writable().isEmpty()) {
      String staging = (disks.isEmpty() ? "/var/lib/blockring" : disks.getFirst()) + "-staging";
      makeStaging = "install -d -m 0700 " + staging + "\n";
      files.put("etc/write.token", directory.secretOf("mount") + "\n");
      files.put(
          "etc/mount-" + Installation.WRITABLE_VOLUME + ".env",
          "MOUNT_OPTIONS=--allow-other --writable --mode=0666 --write-token-file=%s/write.token --staging-dir=%s/%s\n"
              .formatted(Installation.ETC, staging, Installation.WRITABLE_VOLUME));
    }
    files.put(
        "install.sh",
        INSTALL.formatted(
            String.join(" ", disks),
            String.join(" ", installation.volumeNames()),
            server.equals(installation.servers().getLast()) ? "" : Installation.WRITABLE_VOLUME,
            makeStaging));
    for (var file : files.entrySet()) {
      SecretFile.create(folder.resolve(file.getKey()), file.getValue());
    }
  }

  private static String mountOptions(Installation installation) {
    String nodes =
        installation.members().isEmpty() ? "127.0.0.1" : String.join(",", installation.members());
    String credentials =
        installation.isEncrypted()
            ? "--mtls-ca=%1$s/ca.pem --mtls-certificate=%1$s/reader.pem --mtls-key=%1$s/reader-key.pem"
            : "--token-file=%1$s/reader.token";
    return "MOUNT_CONNECTION=--node=%s %s\nMOUNT_OPTIONS=--allow-other\n"
        .formatted(nodes, credentials.formatted(Installation.ETC));
  }

  /** Without TLS a token must not leave the host, so only the host's own node is named. */
  private static String cachectl(Installation installation, String server, String token) {
    if (!installation.isEncrypted()) {
      return "CACHECTL_ADDRESS=127.0.0.1\nCACHECTL_TOKEN=" + token + "\n";
    }
    List<String> hosts = new ArrayList<>(installation.members());
    Collections.rotate(hosts, -hosts.indexOf(server));
    hosts.set(0, "127.0.0.1");
    return "CACHECTL_ADDRESS=https://%s\nCACHECTL_TOKEN=%s\nCACHECTL_CA_FILE=%s/ca.pem\n"
        .formatted(
            String.join(",https://", hosts.subList(0, Math.min(hosts.size(), 1 + FALLBACKS))),
            token,
            Installation.ETC);
  }

  private static String s3Variables(Installation installation, String secret) {
    return """
    # Leads all S3 tools of a shell to this server's node. The profile in aws-config leaves your own credentials in place.
    unset AWS_PROFILE AWS_SESSION_TOKEN
    export AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s AWS_REGION=us-east-1
    export AWS_ENDPOINT_URL=%3$s AWS_ENDPOINT_URL_S3=%3$s
    """
            .formatted(installation.jobKey(), secret, s3Endpoint(installation))
        + (installation.isEncrypted()
            ? "export AWS_CA_BUNDLE=%1$s SSL_CERT_FILE=%1$s CURL_CA_BUNDLE=%1$s\n"
                .formatted(JOBS + "/ca-bundle.pem")
            : "");
  }

  private static String awsProfile(Installation installation, String secret) {
    return """

    [profile blockring]
    aws_access_key_id = %s
    aws_secret_access_key = %s
    region = us-east-1
    s3 =
      signature_version = s3v4
    endpoint_url = %s
    """
            .formatted(installation.jobKey(), secret, s3Endpoint(installation))
        + (installation.isEncrypted() ? "ca_bundle = " + Installation.ETC + "/ca.pem\n" : "");
  }

  private static String s3Endpoint(Installation installation) {
    return (installation.isEncrypted() ? "https" : "http") + "://127.0.0.1:7070";
  }
}
