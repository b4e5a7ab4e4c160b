package io.blockring.cachectl.command;

import io.blockring.cachectl.Environment;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "completion",
    description = {
      "Prints a script that lets a shell complete commands, options, nodes and paths.",
      "Names come from the cluster that the line means. A node has 1s to answer, or the line's --timeout."
    },
    footer = {
      "  source <(cachectl completion bash)",
      "  cachectl completion zsh > ~/.zsh/cachectl.zsh    # then source it in ~/.zshrc"
    })
final class CompletionCommand extends Subcommand {
  enum Shell {
    bash,
    zsh
  }

  @Parameters(index = "0", paramLabel = "bash|zsh", description = "The shell.")
  private Shell shell = Shell.bash;

  @Override
  public Integer call() throws IOException {
    try (InputStream script = CompletionCommand.class.getResourceAsStream("completion." + shell)) {
      Objects.requireNonNull(script).transferTo(invocation.out());
    }
    return 0;
  }

  /**
   * Answers a script's {@code cachectl __complete SHELL}: the line {@code files}, or the line
   * {@code words} and one candidate a line. CACHECTL_LINE is the line up to the cursor.
   * CACHECTL_WORD is the end of that line, which bash will replace.
   */
  static void answer(Environment environment, boolean isBash) {
    String line = environment.variable("CACHECTL_LINE");
    Candidates candidates = new Candidates(environment, ShellLine.parse(line).words());
    if (candidates.areFiles()) {
      environment.out().println("files");
      return;
    }
    Stream<String> words = candidates.words().stream().filter(ShellLine::isPrintable);
    if (isBash) {
      int keptLength = Math.max(0, line.length() - environment.variable("CACHECTL_WORD").length());
      ShellLine kept = ShellLine.parse(line.substring(0, keptLength));
      words = words.flatMap(word -> kept.quotedRest(word).stream());
    }
    environment.out().println("words");
    words.forEach(environment.out()::println);
  }
}
