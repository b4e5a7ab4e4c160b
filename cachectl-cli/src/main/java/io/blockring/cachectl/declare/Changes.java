package io.blockring.cachectl.declare;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.cachectl.declare.Declared.Kind;
import io.blockring.cachectl.screen.Table;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;

/**
 * The changes that a file's documents make in a cluster, or would make. A node is asked about each
 * declaration.
 */
public record Changes(List<Json> answers) {
  /**
   * Applies a file. Nothing is changed when any declaration is wrong. After an interruption, a
   * second run does the rest.
   *
   * @param file {@code -} for standard input
   * @param isDryRun only checks the file, and returns what it would change
   * @param isPruning also removes what the owners declared earlier and the file no longer has
   */
  public static Changes of(AdminClient client, String file, boolean isDryRun, boolean isPruning)
      throws CommandFailure {
    List<Document> documents = Document.read(file);
    if (!isDryRun) {
      ask(client, documents, true);
    }
    Changes changes = ask(client, documents, isDryRun);
    if (isPruning) {
      for (Document document : documents) {
        changes.prune(client, document, isDryRun);
      }
    }
    return changes;
  }

  private static Changes ask(AdminClient client, List<Document> documents, boolean isDryRun)
      throws CommandFailure {
    List<Json> answers = new ArrayList<>();
    List<String> problems = new ArrayList<>();
    boolean isInvalid = false;
    for (Document document : documents) {
      for (Declared thing : document.things()) {
        try {
          answers.add(client.ask(thing.put(document.owner(), isDryRun)));
        } catch (CommandFailure e) {
          if (e.exitCode() != ExitCode.USAGE && e.exitCode() != ExitCode.CONFLICT) {
            throw e;
          }
          isInvalid |= e.exitCode() == ExitCode.USAGE;
          String.valueOf(e.getMessage())
              .lines()
              .forEach(problem -> problems.add(thing.located(document.file(), problem)));
        }
      }
    }
    if (!problems.isEmpty()) {
      throw new CommandFailure(
          isInvalid ? ExitCode.USAGE : ExitCode.CONFLICT,
          (isDryRun ? "nothing is changed:\n  " : "not all is done:\n  ")
              + String.join("\n  ", problems));
    }
    return new Changes(answers);
  }

  private void prune(AdminClient client, Document document, boolean isDryRun)
      throws CommandFailure {
    for (Json object : client.ask(Request.get("declared")).objects("objects")) {
      for (Kind kind : Kind.values()) {
        String name = object.text("name");
        if (object.text("kind").equals(kind.label)
            && object.text("owner").equals(document.owner())
            && !document.has(kind, name)) {
          Request request = Request.delete(kind.path(name)).with("owner", document.owner());
          answers.add(client.ask(isDryRun ? request.with("dry-run", "true") : request));
        }
      }
    }
  }

  /** Whether the cluster already matches the documents. */
  public boolean isNone() throws CommandFailure {
    return Json.textsOf(answers, "change").stream().allMatch("unchanged"::equals);
  }

  /** Prints each declaration with its changed keys. */
  public void show(PrintStream out, boolean isJson) throws CommandFailure {
    if (isJson) {
      out.println(Json.object("changes", answers));
      return;
    }
    Table table = new Table("KIND", "NAME", "OWNER", "CHANGE", "KEY", "BEFORE", "AFTER");
    for (Json change : answers) {
      String[] thing = {
        change.text("kind"), change.text("name"), change.text("owner"), change.text("change")
      };
      List<Json> differences = change.objects("differences");
      if (differences.isEmpty()) {
        table.add(thing[0], thing[1], thing[2], thing[3], "", "", "");
      }
      for (Json one : differences) {
        String before = shown(one.text("before"));
        String after = shown(one.text("after"));
        table.add(thing[0], thing[1], thing[2], thing[3], one.text("key"), before, after);
        thing = new String[] {"", "", "", ""};
      }
    }
    table.print(out);
  }

  private static String shown(String value) {
    return value.isEmpty() ? "-" : value.replace("\n", " ");
  }
}
