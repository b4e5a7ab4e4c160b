package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.init.BucketCheck;
import io.blockring.cachectl.init.ChartFiles;
import io.blockring.cachectl.init.InitDirectory;
import io.blockring.cachectl.init.Installation;
import io.blockring.cachectl.init.SystemdFiles;
import io.blockring.client.credentials.PemFile;
import io.blockring.client.credentials.SecretFile;
import io.blockring.client.units.Human;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "init",
    description = {
      "Writes the settings and credentials of a new cluster.",
      "Tries the bucket first, and prints what to copy where. Without --bucket it asks questions. A second run with more --members adds their folders and changes no other file."
    },
    footer = {
      "  cachectl init",
      "  cachectl init --bucket s3://acme-models --disks /nvme --members gpu-01,gpu-02,gpu-03",
      "  cachectl init --bucket s3://acme-models --writable s3://acme-models/checkpoints",
      "  cachectl init --hub 'sentence-transformers/*,Qwen/*' --disks /nvme"
    })
final class InitCommand extends Subcommand {
  private static final String CLOUD_URL = "(s3|az|gs)://.*";

  /** The check of the bucket sees these variables of the shell, and a service does not. */
  private static final String NODES_VARIABLE =
      "(?i)(https?|all|no)_proxy|AWS_(CA_BUNDLE|ENDPOINT_URL.*)|AZURE_.*|GOOGLE_APPLICATION_CREDENTIALS|STORAGE_EMULATOR_HOST|HADOOP_.*|KRB5.*";

  @Option(
      names = "--bucket",
      paramLabel = "URL",
      description =
          "s3://BUCKET, az://ACCOUNT/CONTAINER or gs://BUCKET, with an optional /PREFIX; hdfs://NAMESERVICE/DIRECTORY; file:///DIRECTORY.")
  private String bucket = "";

  @Option(
      names = "--bucket-key",
      paramLabel = "FILE",
      description =
          "S3: access key id and secret on two lines. Azure: a key, SAS or connection string. Google: its JSON file. Default: each server's own identity.")
  private String keyFile = "";

  @Option(
      names = "--bucket-ca",
      paramLabel = "FILE",
      description = "PEM file of the private authority of the store or its proxy.")
  private String caFile = "";

  @Option(
      names = "--endpoint",
      paramLabel = "URL",
      description = "The address of a store that is not the vendor's usual one.")
  private String endpoint = "";

  @Option(names = "--region", paramLabel = "NAME", description = "The bucket's region.")
  private String region = "";

  @Option(names = "--path-style", description = "Bucket in the path, not in the host name.")
  private boolean isPathStyle;

  @Option(
      names = "--volume",
      paramLabel = "NAME",
      description = "Readers see the bucket as /NAME. Default: models.")
  private String volume = "models";

  @Option(
      names = "--hub",
      paramLabel = "REPOSITORY,...",
      description =
          "Also serve these repositories of the Hugging Face Hub, as org/model, org/* or *. With it, --bucket may be left out.")
  private String hub = "";

  @Option(
      names = "--writable",
      paramLabel = "URL",
      description =
          "Let all users of the servers save to this bucket or folder, as /checkpoints. It is in the store of --bucket, and has its key.")
  private String writable = "";

  @Option(
      names = "--disks",
      paramLabel = "DIR[:BUDGET],...",
      description =
          "Each server's SSDs. Blocks go to DIR/blockring, up to BUDGET (80%%). Default: 10GiB in /var/lib/blockring.")
  private String disks = "";

  @Option(
      names = "--members",
      paramLabel = "HOST,...",
      description = "The servers, as they reach each other. Default: one machine, on loopback.")
  private String members = "";

  @Option(
      names = "--kubernetes",
      paramLabel = "NAMESPACE",
      description = "Write values and Secrets for the Helm chart. Not with --members.")
  private String namespace = "";

  @Option(
      names = "--trusted-network",
      description = "Use tokens without TLS. Reads cost less CPU, and nothing is encrypted.")
  private boolean isNetworkTrusted;

  @Option(
      names = "--valid-for",
      paramLabel = "TIME",
      description = "How long certificates and mounts' tokens last. Default: 365d.")
  private Duration validity = Duration.ofDays(365);

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "Where to write. Default: blockring-config.")
  private Path root = Path.of("blockring-config");

  @Option(names = "--no-check", description = "Do not try the bucket from this machine.")
  private boolean isCheckSkipped;

  @Override
  public Integer call() throws CommandFailure, InterruptedException {
    if (!namespace.isEmpty() && !members.isEmpty()) {
      throw CommandFailure.usage(
          "--kubernetes and --members exclude each other: the chart selects its servers by label");
    }
    if (!namespace.isEmpty() && !writable.isEmpty()) {
      throw CommandFailure.usage(
          "--kubernetes and --writable exclude each other: docs/operate/kubernetes.md says how to let pods write");
    }
    try {
      if (!namespace.isEmpty()) {
        members = new ChartFiles(namespace).service();
      }
      if (bucket.isEmpty() && hub.isEmpty()) {
        askQuestions();
      }
      Installation.Bucket store =
          bucket.isEmpty() && !hub.isEmpty()
              ? null
              : new Installation.Bucket(
                  volume, bucket, endpoint, region, isPathStyle, readKey(), readAuthority());
      var allDisks = split(disks).stream().map(Installation.Disk::parse).toList();
      Installation installation =
          new Installation(store, hub, writable, allDisks, split(members), isNetworkTrusted);
      write(new InitDirectory(root, installation), CredentialsCommand.expiryAfter(validity));
      return ExitCode.OK.code();
    } catch (IllegalArgumentException e) {
      throw CommandFailure.usage(String.valueOf(e.getMessage()));
    } catch (IOException e) {
      throw new CommandFailure(ExitCode.CANNOT_WRITE, "cannot write " + root + ": " + e);
    }
  }

  private void askQuestions() throws IOException {
    bucket = ask(bucket, "Bucket, as s3://NAME, gs://NAME or az://ACCOUNT/CONTAINER:");
    if (bucket.startsWith("s3://")) {
      endpoint = ask(endpoint, "Endpoint URL [Amazon S3]:");
      if (!endpoint.isEmpty() && !isPathStyle) {
        isPathStyle = !ask("", "Path-style requests? [Y/n]").matches("[nN].*");
      }
      region = ask(region, "Region [from the AWS environment]:");
      keyFile = ask(keyFile, "File with access key id and secret on two lines [instance role]:");
    } else if (bucket.matches(CLOUD_URL)) {
      keyFile = ask(keyFile, "File with the key [each server's own identity]:");
    }
    if (bucket.matches(CLOUD_URL) && namespace.isEmpty()) {
      writable = ask(writable, "URL of a bucket or folder to which all users may save [none]:");
    }
    disks = ask(disks, "Directories of the SSDs, with commas [10GiB in /var/lib/blockring]:");
    members = ask(members, "Servers, with commas [only this machine]:");
  }

  private String ask(String given, String question) throws IOException {
    return given.isEmpty()
        ? Objects.requireNonNullElse(invocation.environment().ask(question), "")
        : given;
  }

  private static List<String> split(String list) {
    return Arrays.stream(list.split("[,\\s]+")).filter(item -> !item.isEmpty()).toList();
  }

  private String readKey() throws CommandFailure {
    if (keyFile.isEmpty()) {
      return "";
    }
    try {
      String key = SecretFile.read(Path.of(keyFile));
      if (bucket.startsWith("s3://") && key.strip().lines().count() != 2) {
        throw new IOException(keyFile + " must have two lines: access key id and secret");
      }
      return key;
    } catch (IOException e) {
      throw new CommandFailure(ExitCode.CONFIG, "--bucket-key: " + e.getMessage());
    }
  }

  private String readAuthority() throws CommandFailure {
    if (caFile.isEmpty()) {
      return "";
    }
    try {
      PemFile.certificates(Path.of(caFile));
      String pem = SecretFile.readPublic(Path.of(caFile));
      if (!pem.contains("BEGIN CERTIFICATE")) {
        throw new IOException(caFile + " has no certificate in PEM form");
      }
      return pem;
    } catch (IOException e) {
      throw new CommandFailure(ExitCode.CONFIG, "--bucket-ca: " + e.getMessage());
    }
  }

  private void write(InitDirectory directory, Instant expiry)
      throws CommandFailure, IOException, InterruptedException {
    List<String> servers = directory.newServers();
    if (directory.hasOtherAuthority()) {
      throw new CommandFailure(
          ExitCode.CONFLICT,
          root
              + " has the other kind of credentials, and a cluster cannot mix tokens and TLS. Add or remove --trusted-network, or choose another --dir");
    }
    if (servers.isEmpty()) {
      throw new CommandFailure(
          ExitCode.CONFLICT,
          root.resolve("servers")
              + " has every server already. A folder that is written again loses your edits."
              + " Move a server's folder away, run init again, and compare the two");
    }
    if (!isCheckSkipped) {
      BucketCheck.run(directory.installation(), invocation.environment());
    }
    PrintStream err = invocation.err();
    if (keyFile.isEmpty() && bucket.matches(CLOUD_URL)) {
      err.println("No --bucket-key: each server needs its own access, such as an instance role.");
    }
    List<String> variables =
        invocation.environment().variables().keySet().stream()
            .filter(name -> name.matches(NODES_VARIABLE))
            .sorted()
            .toList();
    if (!variables.isEmpty()) {
      err.printf(
          "Nodes do not inherit %s from this shell. Where they need them, set them in %s.%n",
          String.join(", ", variables),
          namespace.isEmpty() ? "/etc/blockring/node.env" : "the chart's node.env");
    }
    for (String server : servers) {
      directory.write(
          server, expiry, namespace.isEmpty() ? new SystemdFiles() : new ChartFiles(namespace));
    }
    String json =
        Json.object("directory", root.toString(), "servers", servers, "expires", expiry.toString());
    invocation.print(Json.parse(json), _ -> printNextSteps(directory, servers, expiry));
  }

  private void printNextSteps(InitDirectory directory, List<String> servers, Instant expiry) {
    Installation installation = directory.installation();
    PrintStream out = invocation.out();
    out.printf("Wrote %s. Keep it secret, and renew its credentials before %s.%n", root, expiry);
    if (servers.size() < installation.servers().size()) {
      out.println("That date is for the new servers. The others keep their own dates.");
    }
    if (!namespace.isEmpty()) {
      String folder = Human.shellWord(directory.folder(members).toString());
      out.print(new ChartFiles(namespace).nextSteps(folder));
      return;
    }
    if (!installation.members().isEmpty()) {
      out.println("Open the TCP ports 5701, 7071 and 7072 between the servers.");
    }
    out.println("\nStart the nodes and their mounts, where the package is installed:");
    for (String server : servers) {
      String folder = Human.shellWord(directory.folder(server).toString());
      if (installation.members().isEmpty()) {
        out.printf("  sudo sh %s/install.sh%n", folder);
      } else {
        out.printf(
            "  tar -cC %s . | ssh %s 'd=$(mktemp -d) && tar -xC $d && sudo sh $d/install.sh && rm -r $d'%n",
            folder, server);
      }
    }
    out.printf(
        "%nEvery user of a server can then run, as docs/jobs.md shows:%n  cachectl status%n");
    for (String name : installation.volumeNames()) {
      boolean isWritable = !writable.isEmpty() && name.equals(Installation.WRITABLE_VOLUME);
      out.printf("  ls /mnt/%s%s%n", name, isWritable ? "  # and save there" : "");
    }
    out.println("With sudo, cachectl is an operator there.");
    if (installation.isEncrypted()) {
      out.printf(
          "%nBe an operator on this machine:%n  cachectl context set blockring https://%s --ca-file %s --token-file %s%n",
          String.join(" https://", installation.members()),
          Human.shellWord(root.resolve("ca.pem").toAbsolutePath().toString()),
          Human.shellWord(root.resolve("operator.token").toAbsolutePath().toString()));
    }
    if (installation.members().size() > 1) {
      out.println(
          "\nMounts go on when their server's node dies. S3 tools do so behind a proxy: docs/operate/upgrade.md#a-proxy-for-s3-readers");
    }
  }
}
