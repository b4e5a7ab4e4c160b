package io.blockring.cachectl.command;

import io.blockring.cachectl.Environment;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * The commands that the launcher gives to other programs. Their options are read from their own
 * help, so no list here can get out of date.
 */
final class OtherPrograms {
  /** The labels of each command's parameters. */
  static final Map<String, List<String>> PARAMETERS =
      Map.of(
          "serve", List.of("FILE"),
          "mount", List.of("PATH", "DIR"),
          "umount", List.of("DIR"),
          "journal", List.of("DIR"),
          "csi", List.of("DIR"));

  private static final Pattern OPTION =
      Pattern.compile("^ {0,6}(?:-\\w, )?(--[\\w.-]+)(?:=(\\S+))?", Pattern.MULTILINE);
  private static final long DEADLINE_SECONDS = 10;

  private OtherPrograms() {}

  /**
   * @param withOptions starts the program to ask for them
   */
  static CommandSpec describe(String command, boolean withOptions, Environment environment) {
    CommandSpec spec = CommandSpec.create().name(command);
    for (String label : PARAMETERS.getOrDefault(command, List.of())) {
      String index = Integer.toString(spec.positionalParameters().size());
      spec.addPositional(PositionalParamSpec.builder().index(index).paramLabel(label).build());
    }
    Matcher option = OPTION.matcher(withOptions ? help(command, environment) : "");
    while (option.find()) {
      OptionSpec.Builder found = OptionSpec.builder(option.group(1));
      if (option.group(2) != null) {
        found.type(String.class).arity("1").paramLabel(option.group(2));
      }
      if (spec.findOption(option.group(1)) == null) {
        spec.addOption(found.build());
      }
    }
    return spec;
  }

  private static String help(String command, Environment environment) {
    // A source tree's own launcher might begin a build.
    String tree = environment.variable("CACHECTL_TREE");
    String launcher =
        tree.isEmpty()
            ? environment.variable("CACHECTL_LAUNCHER")
            : tree + "/packaging/bin/cachectl";
    try {
      Process program =
          new ProcessBuilder(launcher, command, command.equals("serve") ? "--list-flags" : "--help")
              .redirectError(Redirect.DISCARD)
              .start();
      CompletableFuture.delayedExecutor(DEADLINE_SECONDS, TimeUnit.SECONDS)
          .execute(program::destroyForcibly);
      return new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      return ""; // The program is not installed, so it has no options.
    }
  }
}
