package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.Environment;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Address;
import io.blockring.cachectl.admin.Login;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;

/**
 * The variables {@code CACHECTL_…} that {@code cachectl init} has written for this server. Root can
 * read the file with an operator's token, and every user the one with the jobs' token.
 */
record ServerDefaults(List<Address> nodes, Login login) {
  private static final List<String> FILES = List.of("cachectl.env", "jobs/cachectl.env");

  /** Reads the first file that this user may read. Without one, the node is on loopback. */
  static ServerDefaults read(Environment environment, boolean isNeeded) throws CommandFailure {
    String etc = environment.variables().getOrDefault("CACHECTL_ETC", "/etc/blockring");
    Properties variables = new Properties();
    Path jobs = Path.of(etc, "jobs");
    if (isNeeded && Files.isDirectory(jobs) && !Files.isExecutable(jobs)) {
      throw new CommandFailure(
          ExitCode.DENIED,
          jobs
              + " is closed to this user: ask to join its group, or name a cluster with --address");
    }
    for (String name : FILES) {
      Path file = Path.of(etc, name);
      if (Files.isReadable(file)) {
        try {
          variables.load(new StringReader(Files.readString(file)));
          break;
        } catch (IOException e) {
          throw new CommandFailure(ExitCode.CONFIG, file + " cannot be read: " + e.getMessage());
        }
      }
    }
    return new ServerDefaults(
        Address.parseAll(variables.getProperty("CACHECTL_ADDRESS", "127.0.0.1")),
        new Login(
            variables.getProperty("CACHECTL_TOKEN", "").strip(),
            variables.getProperty("CACHECTL_CA_FILE", "")));
  }

  /** Parses addresses. Those with the cluster's port and without a scheme get the cluster's. */
  List<Address> completed(String named) throws CommandFailure {
    Address own = nodes.getFirst();
    List<Address> all = Address.parseAll(named);
    if (own.isTls() && !named.contains("http://")) {
      all.replaceAll(
          one -> one.port() == own.port() ? new Address(one.host(), one.port(), true) : one);
    }
    return all;
  }

  /** No other cluster may get the token. With TLS, the cluster's authority vouches for a node. */
  boolean isOwnCluster(List<Address> named, String caFile) {
    boolean isOwnAuthority = !caFile.isEmpty() && caFile.equals(login.caFile());
    return named.stream().allMatch(one -> one.isTls() ? isOwnAuthority : isOwnNode(one));
  }

  private boolean isOwnNode(Address plain) {
    return nodes.contains(
        plain.host().equals("localhost")
            ? new Address("127.0.0.1", plain.port(), /* isTls= */ false)
            : plain);
  }
}
