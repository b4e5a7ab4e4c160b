package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.Environment;
import io.blockring.cachectl.ExitCode;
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
final class ServerDefaults {
  private static final List<String> FILES = List.of("cachectl.env", "jobs/cachectl.env");

  private ServerDefaults() {}

  /** Reads the first file that this user may read. Returns no variable when there is none. */
  static Properties read(Environment environment) throws CommandFailure {
    String etc = environment.variables().getOrDefault("CACHECTL_ETC", "/etc/blockring");
    Properties variables = new Properties();
    Path jobs = Path.of(etc, "jobs");
    if (Files.isDirectory(jobs) && !Files.isExecutable(jobs)) {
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
    return variables;
  }
}
