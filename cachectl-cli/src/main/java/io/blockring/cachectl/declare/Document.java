package io.blockring.cachectl.declare;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.declare.Declared.Kind;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * What one owner declares: one YAML document of a file, which may have several. Values are taken as
 * they are written; the nodes decide which keys and values are allowed.
 */
record Document(String file, String owner, List<Declared> things) {
  /**
   * Reads all documents of a file.
   *
   * @param file {@code -} for standard input
   */
  static List<Document> read(String file) throws CommandFailure {
    String shown = file.equals("-") ? "standard input" : file;
    List<Document> documents = new ArrayList<>();
    try {
      String text =
          file.equals("-")
              ? new String(System.in.readAllBytes(), StandardCharsets.UTF_8)
              : Files.readString(Path.of(file));
      Yaml yaml = new Yaml(new SafeConstructor(new LoaderOptions()));
      for (Node node : yaml.composeAll(new StringReader(text))) {
        if (!node.getTag().equals(Tag.NULL)) { // Templates often end with a separator.
          documents.add(new Reader(shown).document(node).apartFrom(documents));
        }
      }
    } catch (IOException e) {
      throw CommandFailure.usage(shown + " cannot be read: " + e);
    } catch (MarkedYAMLException e) {
      int line = e.getProblemMark() == null ? 0 : e.getProblemMark().getLine() + 1;
      throw CommandFailure.usage(shown + ":" + line + ": not YAML: " + e.getProblem());
    } catch (YAMLException e) {
      throw CommandFailure.usage(shown + " is not YAML: " + e.getMessage());
    }
    if (documents.isEmpty()) {
      throw CommandFailure.usage(shown + " is empty: it must have an owner");
    }
    return documents;
  }

  /** Returns this document if no earlier one has its owner, or any of its declarations. */
  private Document apartFrom(List<Document> earlier) throws CommandFailure {
    for (Document other : earlier) {
      if (other.owner.equals(owner)) {
        throw CommandFailure.usage(file + ": owner " + owner + " has two documents: make them one");
      }
      for (Declared thing : things) {
        if (other.has(thing.kind(), thing.name())) {
          String twice = "%s is declared by %s and by %s: take it out of one document";
          throw CommandFailure.usage(
              thing.located(file, twice.formatted(thing.name(), other.owner, owner)));
        }
      }
    }
    return this;
  }

  boolean has(Kind kind, String name) {
    return things.stream().anyMatch(one -> one.kind() == kind && one.name().equals(name));
  }

  private record Reader(String file) {

    Document document(Node root) throws CommandFailure {
      String owner = "";
      List<Declared> things = new ArrayList<>();
      for (var entry : entries(root, "the document").entrySet()) {
        Node value = entry.getValue();
        if (entry.getKey().equals("owner")) {
          owner = text(value, "owner");
          continue;
        }
        Kind kind = kind(entry.getKey(), value);
        for (var thing : entries(value, entry.getKey()).entrySet()) {
          Map<String, String> settings = new LinkedHashMap<>();
          Map<String, Integer> lines = new LinkedHashMap<>();
          lines.put("", line(thing.getValue()));
          flatten("", thing.getValue(), settings, lines);
          things.add(new Declared(kind, thing.getKey(), settings, lines));
        }
      }
      if (owner.isEmpty()) {
        throw wrong(
            root, "owner is not set: say whose these declarations are, as in owner: platform");
      }
      return new Document(file, owner, things);
    }

    private Kind kind(String section, Node at) throws CommandFailure {
      List<String> known = new ArrayList<>(List.of("owner"));
      for (Kind kind : Kind.values()) {
        if (kind.section.equals(section)) {
          return kind;
        }
        known.add(kind.section);
      }
      throw wrong(
          at, "nothing is declared by '" + section + "'; there is " + String.join(", ", known));
    }

    private void flatten(
        String prefix, Node node, Map<String, String> settings, Map<String, Integer> lines)
        throws CommandFailure {
      for (var entry : entries(node, prefix.isEmpty() ? "it" : prefix).entrySet()) {
        String key = prefix.isEmpty() ? entry.getKey() : prefix + "." + entry.getKey();
        Node value = entry.getValue();
        lines.put(key, line(value));
        if (value instanceof MappingNode) {
          flatten(key, value, settings, lines);
        } else if (!value.getTag().equals(Tag.NULL)) {
          settings.put(key, text(value, key));
        }
      }
    }

    private Map<String, Node> entries(Node node, String what) throws CommandFailure {
      Map<String, Node> entries = new LinkedHashMap<>();
      if (node.getTag().equals(Tag.NULL)) {
        return entries;
      }
      if (!(node instanceof MappingNode mapping)) {
        throw wrong(node, what + " takes keys and values");
      }
      for (NodeTuple tuple : mapping.getValue()) {
        String key = text(tuple.getKeyNode(), "a key");
        if (entries.put(key, tuple.getValueNode()) != null) {
          throw wrong(tuple.getKeyNode(), key + " is given twice");
        }
      }
      return entries;
    }

    /** Returns a value as text. A list becomes one line for each element. */
    private String text(Node node, String what) throws CommandFailure {
      List<String> texts = new ArrayList<>();
      for (Node one : node instanceof SequenceNode list ? list.getValue() : List.of(node)) {
        if (!(one instanceof ScalarNode scalar)) {
          throw wrong(
              one, what + (one.equals(node) ? " takes one value" : " takes a list of values"));
        }
        texts.add(scalar.getValue());
      }
      return String.join("\n", texts);
    }

    private static int line(Node node) {
      return node.getStartMark().getLine() + 1;
    }

    private CommandFailure wrong(Node at, String problem) {
      return CommandFailure.usage(file + ":" + line(at) + ": " + problem);
    }
  }
}
