package io.blockring.cachectl.command;

import java.util.concurrent.Callable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A command, which returns its exit status, or a group of commands. */
abstract class Subcommand implements Callable<Integer> {
  /** {@link Cachectl} sets it before the command runs. */
  @SuppressWarnings("NullAway.Init")
  Invocation invocation;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws Exception {
    throw refused("name one of: " + String.join(", ", spec.subcommands().keySet()));
  }

  ParameterException refused(String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
