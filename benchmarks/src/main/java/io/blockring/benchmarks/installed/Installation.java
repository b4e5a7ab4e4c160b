package io.blockring.benchmarks.installed;

import io.blockring.client.credentials.SecretFile;
import io.blockring.demo.Await;
import io.blockring.demo.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The servers for which {@code cachectl init} wrote settings. Closing removes all their files. */
record Installation(Path folder, List<Server> servers) implements AutoCloseable {
  /** A disk with room for all that a row reads. */
  static final String DISK = "/var/lib/blockring/nvme:20GiB";

  /**
   * Runs {@code cachectl init}, and starts nothing.
   *
   * @param members none for one machine, which speaks no TLS
   */
  static Installation init(
      String launcher, Path work, DistantBucket bucket, String disks, String... members)
      throws IOException {
    Path folder = Files.createTempDirectory(work, "installation");
    Path key = folder.resolve("bucket.key");
    SecretFile.create(key, "any\nany\n");
    Path config = folder.resolve("config");
    Programs.run(
        ("%s init --no-check --dir=%s --bucket=s3://%s --endpoint=%s --path-style --region=us-east-1"
                + " --bucket-ca=%s --bucket-key=%s --disks=%s %s")
            .formatted(
                launcher,
                config,
                DistantBucket.NAME,
                bucket.endpoint(),
                bucket.ca(),
                key,
                disks,
                members.length == 0 ? "" : "--members=" + String.join(",", members))
            .split(" "));
    List<Server> servers = new ArrayList<>();
    for (String host : members.length == 0 ? List.of(Server.LOCALHOST) : List.of(members)) {
      servers.add(new Server(launcher, config, host));
    }
    return new Installation(folder, servers);
  }

  /** The server on which the readers run. */
  Server first() {
    return servers.getFirst();
  }

  /** Brings a folder or a file into the running nodes, and prints the CPU of the command itself. */
  void warm(String prefix) throws IOException {
    String printed =
        first().run(first().cachectl("warmup /models/" + prefix + " --wait") + " && times");
    System.out.println(
        "warm-up of "
            + prefix
            + ", cachectl's own CPU (user, system): "
            + printed.lines().toList().getLast());
  }

  /** Stops all programs, and starts the nodes. Returns them when each sees all the others. */
  List<Process> restart(String javaOptions) throws IOException, InterruptedException {
    List<Process> nodes = new ArrayList<>();
    for (Server server : servers) {
      server.stopPrograms();
    }
    for (Server server : servers) {
      nodes.add(server.startNode(javaOptions));
    }
    for (int i = 0; i < servers.size(); i++) {
      Server server = servers.get(i);
      if (!server.awaitReady(nodes.get(i))) {
        throw new IOException("a node ended: " + server.log("node"));
      }
      Await.until(
          "a node sees all others",
          Duration.ofMinutes(2),
          () ->
              server.metric("blockring_members", "alive") == servers.size() ? null : "it does not");
    }
    return nodes;
  }

  @Override
  public void close() throws IOException, InterruptedException {
    for (Server server : servers) {
      server.close();
    }
    Programs.run("rm", "-rf", "" + folder);
  }
}
