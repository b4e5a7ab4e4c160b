package io.blockring.node.config;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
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
 * What a file, the environment and flags say, by key and with its place. A later source replaces
 * what an earlier one set for a key. Values stay the texts that were written: YAML's own types,
 * where 0123 is 83, never come into it. SnakeYAML reads the file, because Jackson's own YAML parser
 * takes an alias for a text.
 */
final class GivenSettings {
  private static final String PREFIX = "BLOCKRING_";

  /** Variables of the launch scripts, and the one that names the settings file. */
  private static final Set<String> NOT_SETTINGS = Set.of("CONFIG", "CONTEXT", "JAVA_OPTS");

  /** Variables that Kubernetes sets in every pod when a Service is called "blockring". */
  private static final Pattern KUBERNETES =
      Pattern.compile(
          "(.*_)?(SERVICE_HOST|SERVICE_PORT(_.*)?|PORT|PORT_\\d+_(TCP|UDP|SCTP)(_.*)?)");

  private static final List<String> NETWORK = List.of("security", "network");

  private static final Map<String, String> SHORT_FLAGS =
      Map.of(
          "--insecure", "--security.network=open",
          "--trusted-network", "--security.network=trusted",
          "--insecure=false", "--security.insecure=false",
          "--trusted-network=false", "--security.trustedNetwork=false");

  /** Finds the line number in a problem of a file. */
  private static final Pattern LINE = Pattern.compile("^\\S+:(\\d{1,7}): ");

  private static final int MAX_CHARACTERS = 1 << 20;

  /** What is declared under one name fits a record of the cluster state. */
  private static final int MAX_DECLARED_BYTES = 50_000;

  /** Stands in the defaults for any name of the user's own. */
  private static final String NAME = "NAME";

  /**
   * What stands at one place.
   *
   * @param text null for a section; lists have a text on each line
   */
  private record Given(@Nullable String text, String place) {}

  private final JsonNode defaults;

  /** The defaults, and beside them the warning of each retired key. */
  private final JsonNode known;

  private final Map<List<String>, Given> given = new LinkedHashMap<>();
  private final Set<List<String>> refused = new HashSet<>();
  private final List<String> problems = new ArrayList<>();
  private final Set<String> warnings = new TreeSet<>();

  /**
   * @param defaults sections of {@code settings.yaml}, which have every key
   */
  GivenSettings(JsonNode defaults, JsonNode known) {
    this.known = known;
    this.defaults = defaults;
  }

  /** The mistakes found so far, in the order of the file: place, key, value, what is allowed. */
  List<String> problems() {
    return problems.stream().sorted(Comparator.comparingInt(GivenSettings::line)).toList();
  }

  private static int line(String problem) {
    Matcher line = LINE.matcher(problem);
    return line.find() ? Integer.parseInt(line.group(1)) : Integer.MAX_VALUE;
  }

  /** Carries retired keys over, and returns their warnings. Call it after the last source. */
  Set<String> retire() {
    // A forgotten old key must not open what the new one closes.
    Given network = given.get(NETWORK);
    for (List<String> key : List.copyOf(given.keySet())) {
      if (at(defaults, key).isMissingNode() && takesValue(at(key))) {
        Given old = Objects.requireNonNull(given.get(key));
        warnings.add(lines(at(key)));
        if (old.text() == null || old.text().matches("|0s")) {
          continue;
        }
        if (RetiredSettings.REFUSED.contains(key.getLast())) {
          report(key, old.place(), ": " + lines(at(key)));
        }
        RetiredSettings.carryOver(key, old.text(), this);
      }
    }
    if (network != null) {
      given.put(NETWORK, network);
    }
    return warnings;
  }

  /** Changes the text of a key for a retired one. A list has a text on each line. */
  void edit(List<String> section, String name, UnaryOperator<String> change) {
    List<String> key = append(section, name);
    given.put(key, new Given(change.apply(lines(overDefaults(key))), placeOf(section)));
  }

  /** Returns all present keys that take a value, with dots. */
  Stream<String> keys() {
    return keys(List.of()).stream()
        .filter(key -> !at(defaults, key).isMissingNode())
        .map(GivenSettings::dotted);
  }

  private static String lines(JsonNode value) {
    return value.isArray()
        ? value.valueStream().map(JsonNode::asText).collect(joining("\n"))
        : value.asText();
  }

  /** Replaces the old name of a section at the beginning of a key. */
  private String current(String written) {
    String current = written.replaceFirst("^mounts\\b", "volumes");
    if (!current.equals(written)) {
      warnings.add("mounts is now volumes");
    }
    return current;
  }

  void problem(String problem) {
    problems.add(problem);
  }

  void readYaml(String file, String text) {
    LoaderOptions options = new LoaderOptions();
    options.setCodePointLimit(MAX_CHARACTERS);
    try {
      Node root = new Yaml(new SafeConstructor(options)).compose(new StringReader(text));
      if (root != null) {
        readYaml(file, root, List.of(), file + ":1");
      }
    } catch (MarkedYAMLException e) {
      // Its own message quotes the file, which may hold secrets.
      int line = e.getProblemMark() == null ? 0 : e.getProblemMark().getLine() + 1;
      problems.add(file + ":" + line + ": not YAML: " + e.getProblem());
    } catch (YAMLException e) {
      problems.add(file + ": not YAML: " + e.getMessage());
    }
  }

  /** Follows the known keys, since aliases may form a circle. */
  private void readYaml(String file, Node node, List<String> key, String place) {
    JsonNode at = at(key);
    if (node instanceof MappingNode section && at.isObject()) {
      given.put(key, new Given(null, place));
      readSection(file, section, key);
    } else if (node instanceof SequenceNode list && takesSections(at)) {
      for (int i = 0; i < list.getValue().size(); i++) {
        Node element = list.getValue().get(i);
        readYaml(file, element, append(key, Integer.toString(i)), place(file, element));
      }
    } else if (node instanceof SequenceNode list && at.isArray()) {
      String lines = list.getValue().stream().map(GivenSettings::text).collect(joining("\n"));
      put(key, lines, "\n", place);
    } else if (node.getTag().equals(Tag.NULL) && !at.isMissingNode()) {
      given.put(key, new Given(null, place));
    } else if (node instanceof ScalarNode && takesValue(at)) {
      put(key, text(node), ",", place);
    } else {
      refuseKey(key, place);
    }
  }

  private void readSection(String file, MappingNode section, List<String> key) {
    Set<String> names = new HashSet<>();
    for (NodeTuple entry : section.getValue()) {
      String name = text(entry.getKeyNode());
      List<String> below = append(key, key.isEmpty() ? current(name) : name);
      String place = place(file, entry.getKeyNode());
      if (names.add(below.getLast())) {
        readYaml(file, entry.getValueNode(), below, place);
      } else {
        report(below, place, " is given twice");
      }
    }
  }

  /** YAML allows sections as keys and in lists. They become "?", which is refused later. */
  private static String text(Node node) {
    return node instanceof ScalarNode scalar ? scalar.getValue() : "?";
  }

  private static String place(String file, Node node) {
    return file + ":" + (node.getStartMark().getLine() + 1);
  }

  void readEnvironment(Map<String, String> environment) {
    for (Map.Entry<String, String> variable : new TreeMap<>(environment).entrySet()) {
      String name = variable.getKey().replaceFirst("^" + PREFIX, "");
      if (variable.getKey().startsWith(PREFIX) && !NOT_SETTINGS.contains(name)) {
        String written = name.toLowerCase(Locale.ROOT).replace('_', '-');
        List<String> key = find(current(written), "-", GivenSettings::dashed);
        String place = "environment " + variable.getKey();
        if (key != null) {
          put(key, variable.getValue(), ",", place);
        } else if (!KUBERNETES.matcher(name).matches()) {
          refuseKey(List.of(written.split("-")), place);
        }
      }
    }
  }

  /** Reads {@code --section.key=value}. A flag without a value means true. */
  void readFlags(List<String> flags) {
    for (String flag : flags) {
      String[] parts =
          SHORT_FLAGS
              .getOrDefault(flag.replaceFirst("=true$", ""), flag)
              .replaceFirst("^--", "")
              .split("=", 2);
      String name = current(parts[0]);
      List<String> key = find(name, ".", UnaryOperator.identity());
      if (!flag.startsWith("--")) {
        problems.add("argument '" + flag + "': flags are written --section.key=value");
      } else if (key == null) {
        refuseKey(List.of(name.split("\\.")), "flag --" + parts[0]);
      } else {
        put(key, parts.length == 1 ? "true" : parts[1], ",", "flag --" + parts[0]);
      }
    }
  }

  /** See {@link Settings#readDeclared}. */
  void readDeclared(List<String> name, Map<String, String> texts) {
    given.put(name, new Given(null, "declared"));
    int bytes = texts.toString().getBytes(StandardCharsets.UTF_8).length;
    if (bytes > MAX_DECLARED_BYTES) {
      report(name, "declared", " has " + bytes + " bytes, must have at most " + MAX_DECLARED_BYTES);
    }
    texts.forEach((below, text) -> {
      List<String> key = append(name, below.split("\\."));
      if (takesValue(at(key))) {
        put(key, text, "\n", "declared");
      } else {
        refuseKey(key, "declared");
      }
    });
  }

  /**
   * @param separator of texts, where the key takes a list
   */
  private void put(List<String> key, String text, String separator, String place) {
    String value = at(key).isBoolean() ? text.strip().toLowerCase(Locale.ROOT) : text;
    if (at(key).isBoolean() && !value.matches("true|false")) {
      report(key, place, ": '" + text + "' is not true or false");
    } else {
      given.put(key, new Given(at(key).isArray() ? text.replace(separator, "\n") : value, place));
    }
  }

  /** {@code block-bytes} for {@code blockBytes}: a variable shows neither capitals nor dots. */
  private static String dashed(String part) {
    return part.replaceAll("([a-z0-9])([A-Z])", "$1-$2")
        .replaceAll("[._]", "-")
        .toLowerCase(Locale.ROOT);
  }

  /**
   * The key that a flag or a variable means; null when there is none. A name of the user's own may
   * contain the separator, so keys are compared as a whole, those with names that are given first.
   *
   * @param form how a part of a key is written there
   */
  private @Nullable List<String> find(
      String written, String separator, UnaryOperator<String> form) {
    for (List<String> key : keys(List.of())) {
      String pattern =
          key.stream()
              .map(part -> part.equals(NAME) ? "(.+?)" : Pattern.quote(form.apply(part)))
              .collect(joining(Pattern.quote(separator)));
      Matcher matcher = Pattern.compile(pattern).matcher(written);
      if (matcher.matches()) {
        return key.stream().map(part -> part.equals(NAME) ? matcher.group(1) : part).toList();
      }
    }
    return null;
  }

  /** All keys that take a value, also with {@link #NAME} for names that are not given yet. */
  private List<List<String>> keys(List<String> section) {
    JsonNode at = at(section);
    if (takesValue(at)) {
      return List.of(section);
    }
    Set<String> names = new LinkedHashSet<>(names(section));
    at.fieldNames().forEachRemaining(names::add);
    if (takesSections(at)) {
      names.add(NAME);
    }
    return names.stream().flatMap(name -> keys(append(section, name)).stream()).toList();
  }

  /** Says why a key cannot have what was given: there is none, or it takes something else. */
  private void refuseKey(List<String> key, String place) {
    int parts = 0;
    while (parts < key.size() && !at(key.subList(0, parts + 1)).isMissingNode()) {
      parts++;
    }
    List<String> section = key.subList(0, parts);
    if (parts == key.size()) {
      JsonNode at = takesSections(at(key)) ? at(key).path(0) : at(defaults, key);
      String names = String.join(", ", (Iterable<String>) at::fieldNames);
      String what = names.isEmpty() ? "one value" : "keys and values (" + names + ")";
      report(key, place, " takes " + what);
    } else {
      // A variable does not show where a name like bytesInFlight ends.
      String unknown =
          parts == 0 ? key.getFirst() : String.join("", key.subList(parts, key.size()));
      report(key, place, " is not a setting" + nearest(section, unknown));
    }
  }

  private String nearest(List<String> section, String unknown) {
    // At the top, any two names would share the section.
    int most = section.isEmpty() ? unknown.length() / 3 : Integer.MAX_VALUE;
    return names(section).stream()
        .filter(name -> edits(unknown, name) <= most)
        .min(Comparator.comparingInt(name -> edits(unknown, name)))
        .map(name -> "; the nearest is " + dotted(append(section, name)))
        .orElse("");
  }

  /** Levenshtein's distance, one row at a time. */
  private static int edits(String from, String to) {
    int[] row = IntStream.rangeClosed(0, to.length()).toArray();
    for (int line = 1; line <= from.length(); line++) {
      int diagonal = row[0];
      row[0] = line;
      for (int column = 1; column <= to.length(); column++) {
        int replaced = diagonal + (from.charAt(line - 1) == to.charAt(column - 1) ? 0 : 1);
        diagonal = row[column];
        row[column] = Math.min(replaced, Math.min(row[column], row[column - 1]) + 1);
      }
    }
    return row[to.length()];
  }

  /** The default of a key, which says what it takes; a missing node when there is no such key. */
  private JsonNode at(List<String> key) {
    return at(known, key);
  }

  private static JsonNode at(JsonNode root, List<String> key) {
    JsonNode at = root;
    for (String part : key) {
      at = at.isArray() ? at.path(0) : at.path(at.has(NAME) ? NAME : part);
    }
    return at;
  }

  private static boolean takesSections(JsonNode at) {
    return at.path(0).isObject();
  }

  private static boolean takesValue(JsonNode at) {
    return at.isValueNode() || (at.isArray() && !takesSections(at));
  }

  private static List<String> append(List<String> key, String... parts) {
    return Stream.concat(key.stream(), Stream.of(parts)).toList();
  }

  private static String dotted(List<String> key) {
    return key.isEmpty() ? "the file" : String.join(".", key);
  }

  /** The keys of a section; where names are the user's own, those that are given. */
  List<String> names(List<String> section) {
    JsonNode at = at(defaults, section);
    if (at.isObject() && !at.has(NAME)) {
      return at.properties().stream().map(Map.Entry::getKey).toList();
    }
    return given.keySet().stream()
        .filter(key -> key.size() > section.size() && isWithin(key, section))
        .map(key -> key.get(section.size()))
        .distinct()
        .sorted(Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()))
        .toList();
  }

  private static boolean isWithin(List<String> key, List<String> section) {
    return key.size() >= section.size() && key.subList(0, section.size()).equals(section);
  }

  /** The defaults of a section, and in their places what is given. */
  JsonNode overDefaults(List<String> key) {
    JsonNode at = at(key);
    Given here = given.get(key);
    if (takesValue(at)) {
      return here == null || here.text() == null ? at : value(here.text(), at.isArray());
    }
    ArrayNode list = JsonNodeFactory.instance.arrayNode();
    ObjectNode section = JsonNodeFactory.instance.objectNode();
    for (String name : names(key)) {
      JsonNode value = overDefaults(append(key, name));
      list.add(value);
      section.set(name, value);
    }
    return at.isArray() ? list : section;
  }

  private static JsonNode value(String text, boolean isList) {
    ArrayNode list = JsonNodeFactory.instance.arrayNode();
    text.lines().map(String::strip).filter(line -> !line.isEmpty()).forEach(list::add);
    return isList ? list : new TextNode(text);
  }

  private void report(List<String> key, String place, String problem) {
    problems.add((place.isEmpty() ? "" : place + ": ") + dotted(key) + problem);
    refused.add(key);
  }

  /**
   * Reports what is wrong with a key, and takes back what was given for it or for the section
   * around it, so that the rest can be checked.
   *
   * @return whether there was anything to take back
   */
  boolean refuse(List<String> key, String problem) {
    List<String> at = key;
    while (!at.isEmpty() && placeOf(at).isEmpty()) {
      at = at.subList(0, at.size() - 1);
    }
    // What was taken back is missing now, which is no second mistake.
    if (refused.stream().noneMatch(earlier -> isWithin(key, earlier))) {
      report(key, placeOf(at), ": " + problem);
    }
    List<String> taken = at;
    return given.keySet().removeIf(one -> isWithin(one, taken));
  }

  private String placeOf(List<String> section) {
    return given.entrySet().stream()
        .filter(one -> isWithin(one.getKey(), section))
        .map(one -> one.getValue().place())
        .findFirst()
        .orElse("");
  }
}
