package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.Environment;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * What the last word of a command line can become. The label of an option or parameter says what
 * its values are: PATH, NODE, VOLUME, WARMUP, CONTEXT, FILE, DIR, or {@code a|b}.
 */
final class Candidates {
  private static final Set<String> CLUSTER_OPTIONS =
      Set.of("--address", "--context", "--token-file", "--ca-file", "--timeout");
  private static final String MAX_NAMES = "1000";

  private final Environment environment;
  private final CommandLine root;
  private final Map<String, String> clusterOptions = new HashMap<>(Map.of("--timeout", "1s"));
  private final String typed;

  /** The {@code --option=} before the value that is being typed; may be empty. */
  private final String lead;

  private CommandSpec command;
  private int position;

  /** The option whose value comes next. */
  private @Nullable OptionSpec option;

  /**
   * @param line its words, from the program's name to the word that is being typed
   */
  Candidates(Environment environment, List<String> line) {
    this.environment = environment;
    this.typed = line.getLast();
    this.lead = typed.startsWith("--") ? typed.substring(0, typed.indexOf('=') + 1) : "";
    List<String> before = line.stream().limit(line.size() - 1L).skip(1).toList();
    // Naming any command keeps picocli from looking at all of them.
    this.root =
        Cachectl.commandLine(
            environment,
            Stream.concat(before.stream(), Stream.of("status")).toArray(String[]::new));
    this.command = root.getCommandSpec();
    if (!before.isEmpty() && OtherPrograms.PARAMETERS.containsKey(before.getFirst())) {
      boolean hasOptions = line.stream().anyMatch(word -> word.startsWith("-"));
      command = OtherPrograms.describe(before.getFirst(), hasOptions, environment);
      before = before.subList(1, before.size());
    }
    before.forEach(this::take);
    if (!lead.isEmpty()) {
      option = command.findOption(lead.substring(0, lead.length() - 1));
    }
  }

  private void take(String word) {
    CommandLine below = command.subcommands().get(word);
    if (option != null) {
      // A mount's --token-file and --timeout are not for the admin port.
      String name = option.longestName();
      boolean isOtherProgram = command.userObject() == null;
      if (isOtherProgram ? name.equals("--context") : CLUSTER_OPTIONS.contains(name)) {
        clusterOptions.put(
            name, word.startsWith("~/") ? environment.variable("HOME") + word.substring(1) : word);
      }
      option = null;
    } else if (word.startsWith("-")) {
      String[] nameAndValue = word.split("=", 2);
      OptionSpec named = command.optionsMap().get(nameAndValue[0]);
      option = named != null && named.arity().min() > 0 ? named : null;
      if (option != null && nameAndValue.length == 2) {
        take(nameAndValue[1]);
      }
    } else if (below != null && position == 0) {
      command = below.getCommandSpec();
    } else {
      position++;
    }
  }

  private Optional<? extends ArgSpec> argument() {
    if (option != null || typed.startsWith("-")) {
      return Optional.ofNullable(option);
    }
    return command.positionalParameters().stream()
        .filter(one -> one.index().contains(position))
        .findFirst();
  }

  /** Whether the word names a local file, which the shell completes best. */
  boolean areFiles() {
    return argument().filter(one -> one.paramLabel().matches("FILE|DEST|DIR.*")).isPresent();
  }

  /** Whole words without quotes. A cluster that fails or is slow adds none. */
  List<String> words() {
    Set<String> words = new TreeSet<>();
    if (option == null && typed.startsWith("-")) {
      for (OptionSpec one : command.options()) {
        boolean needsEquals = command.name().equals("serve") && one.arity().min() > 0;
        if (!one.hidden()) {
          words.add(withTypedName(one.longestName()) + (needsEquals ? "=" : ""));
        }
      }
    } else if (option == null && position == 0) {
      words.addAll(command.subcommands().keySet());
      if (command.userObject() instanceof Cachectl) {
        words.addAll(Cachectl.COMMANDS.keySet());
        words.addAll(OtherPrograms.PARAMETERS.keySet());
      }
    }
    argument().map(this::values).orElse(List.of()).forEach(value -> words.add(lead + value));
    return words.stream().filter(word -> word.startsWith(typed)).toList();
  }

  /** After {@code --volumes.models.}, the setting {@code --volumes.NAME.replicas} has that name. */
  private String withTypedName(String flag) {
    String[] parts = typed.split("\\.", 3);
    return parts.length < 3 ? flag : flag.replace(".NAME.", "." + parts[1] + ".");
  }

  private List<String> values(ArgSpec argument) {
    if (argument.completionCandidates() != null) {
      return StreamSupport.stream(argument.completionCandidates().spliterator(), false).toList();
    }
    if (argument.paramLabel().contains("|")) {
      return List.of(argument.paramLabel().split("\\|"));
    }
    boolean isContext = option != null && option.longestName().equals("--context");
    String label = isContext ? "CONTEXT" : argument.paramLabel();
    Invocation invocation = root.<Cachectl>getCommand().invocation();
    FutureTask<List<String>> names = new FutureTask<>(() -> names(label, invocation));
    try {
      Stream<String> options =
          clusterOptions.entrySet().stream().map(one -> one.getKey() + "=" + one.getValue());
      root.parseArgs(Stream.concat(options, Stream.of("status")).toArray(String[]::new));
      // The client's timeout is for one address, and does not cover DNS.
      Thread.ofPlatform().daemon().start(names);
      return names.get(
          2 * Objects.requireNonNull(invocation.timeout()).toMillis(), TimeUnit.MILLISECONDS);
    } catch (ParameterException | ExecutionException | TimeoutException e) {
      return List.of();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return List.of();
    }
  }

  private List<String> names(String label, Invocation invocation) throws CommandFailure {
    String begun = typed.substring(lead.length());
    return switch (label) {
      case "CONTEXT" -> List.copyOf(invocation.contexts().names());
      case "NODE" -> all(invocation, "nodes", "id");
      case "WARMUP" -> warmups(invocation);
      case "VOLUME" -> volumes(invocation, begun.startsWith("/") ? "/%s" : "%s");
      case "PATH" ->
          begun.indexOf('/', 1) < 0 ? volumes(invocation, "/%s/") : paths(invocation, begun);
      default -> List.of();
    };
  }

  private static List<String> volumes(Invocation invocation, String format) throws CommandFailure {
    return all(invocation, "volumes", "name").stream().map(format::formatted).toList();
  }

  private static List<String> warmups(Invocation invocation) throws CommandFailure {
    List<Json> warmups = invocation.client().ask(Request.get("warmups")).objects("warmups");
    return CommandFailure.map(warmups, warmup -> warmup.object("set").text("name"));
  }

  private static List<String> paths(Invocation invocation, String begun) throws CommandFailure {
    Request list =
        Request.get("list")
            .with("path", begun)
            .with("delimiter", "/")
            .with("from", "index")
            .with("limit", MAX_NAMES);
    Json page = invocation.client().ask(list);
    List<String> paths = Json.textsOf(page.objects("entries"), "path");
    if (!page.text("nextStartAfter").isEmpty()) {
      // Otherwise the shell inserts a beginning that only this page's names share.
      paths.add(begun);
    }
    return paths;
  }

  private static List<String> all(Invocation invocation, String kind, String field)
      throws CommandFailure {
    return Json.textsOf(invocation.client().ask(Request.get(kind)).objects(kind), field);
  }
}
