package io.blockring.client.credentials;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.YAMLException;

/**
 * The contexts of one file: {@code current} and {@code contexts}, each with {@code addresses} and
 * perhaps {@code tokenFile}, {@code caFile} and {@code readerTokenFile}. No secrets belong in it. A
 * missing file has no contexts; a file with an error is refused as a whole. Methods throw {@link
 * ContextException}. Needs SnakeYAML, which the command line and the mount bring along.
 */
public final class ContextFile {
  private static final Set<String> KEYS =
      Set.of("addresses", "tokenFile", "caFile", "readerTokenFile");

  /**
   * One cluster.
   *
   * @param addresses the addresses of the admin API, as {@code [http[s]://]HOST[:PORT]}
   * @param tokenFile holds the token of a key; empty for none
   * @param caFile PEM of the nodes' certificate authority; empty for none
   * @param readerTokenFile the token for mounts; empty for none
   */
  public record Context(
      List<String> addresses, String tokenFile, String caFile, String readerTokenFile) {
    /** The addresses without scheme and port; IPv6 in brackets. */
    public List<String> hosts() {
      return addresses.stream().map(one -> one.replaceAll("^https?://|(:\\d+)?/?$", "")).toList();
    }
  }

  private final Path path;
  private final Map<String, Context> contexts = new TreeMap<>();
  private String current;

  /**
   * Where the file is: {@code $XDG_CONFIG_HOME} or {@code ~/.config}, {@code
   * blockring/config.yaml}.
   */
  public static Path pathIn(Map<String, String> environment) {
    String xdg = environment.getOrDefault("XDG_CONFIG_HOME", "");
    Path base =
        xdg.isEmpty() ? Path.of(environment.getOrDefault("HOME", "."), ".config") : Path.of(xdg);
    return base.resolve("blockring").resolve("config.yaml");
  }

  public static ContextFile read(Path path) {
    try {
      String text = Files.readString(path);
      Object tree = new Yaml(new SafeConstructor(new LoaderOptions())).load(text);
      return new ContextFile(path, tree == null ? Map.of() : tree);
    } catch (NoSuchFileException e) {
      return new ContextFile(path, Map.of());
    } catch (IOException e) {
      throw wrong(path, "cannot be read: " + e.getMessage());
    } catch (YAMLException e) {
      throw wrong(path, "is not YAML: " + e.getMessage());
    }
  }

  private ContextFile(Path path, Object tree) {
    this.path = path;
    Map<String, Object> top = map(path, "the file", tree, Set.of("current", "contexts"));
    Object all = top.getOrDefault("contexts", Map.of());
    for (var entry : map(path, "contexts", all, Set.of()).entrySet()) {
      String name = entry.getKey();
      Map<String, Object> context = map(path, name, entry.getValue(), KEYS);
      List<String> addresses = texts(path, name, context.get("addresses"));
      String token = String.valueOf(context.getOrDefault("tokenFile", ""));
      String ca = String.valueOf(context.getOrDefault("caFile", ""));
      String readerToken = String.valueOf(context.getOrDefault("readerTokenFile", ""));
      contexts.put(name, new Context(addresses, token, ca, readerToken));
    }
    current = String.valueOf(top.getOrDefault("current", ""));
    if (!current.isEmpty() && !contexts.containsKey(current)) {
      throw wrong(path, "current is '" + current + "', which is not one of " + contexts.keySet());
    }
  }

  /**
   * @param known the allowed keys; empty to allow any
   */
  private static Map<String, Object> map(Path path, String what, Object tree, Set<String> known) {
    if (!(tree instanceof Map<?, ?> map)) {
      throw wrong(path, what + " must be a map, but is: " + tree);
    }
    Map<String, Object> checked = new LinkedHashMap<>();
    for (var entry : map.entrySet()) {
      String name = String.valueOf(entry.getKey());
      if (entry.getValue() == null || !(known.isEmpty() || known.contains(name))) {
        throw wrong(path, what + " has '" + name + "': " + entry.getValue() + "; known: " + known);
      }
      checked.put(name, entry.getValue());
    }
    return checked;
  }

  private static List<String> texts(Path path, String name, @Nullable Object value) {
    if (!(value instanceof List<?> items) || items.isEmpty()) {
      throw wrong(path, name + " must have addresses: a list of at least one, but has: " + value);
    }
    return items.stream().map(item -> String.valueOf(item)).toList();
  }

  private static ContextException wrong(Path path, String message) {
    return new ContextException(ContextException.Kind.INVALID, path + " " + message);
  }

  /** The names of the contexts, sorted. */
  public List<String> names() {
    return List.copyOf(contexts.keySet());
  }

  /** The name of the current context; empty when none is chosen. */
  public String current() {
    return current;
  }

  public Context context(String name) {
    Context found = contexts.get(name);
    if (found == null) {
      throw new ContextException(
          ContextException.Kind.NOT_FOUND,
          "no context is called '" + name + "' in " + path + "; there is: " + names());
    }
    return found;
  }

  /** Adds or replaces a context. The first context becomes the current one. */
  public void set(String name, Context context) {
    contexts.put(name, context);
    current = current.isEmpty() ? name : current;
  }

  public void use(String name) {
    context(name);
    current = name;
  }

  public void remove(String name) {
    context(name);
    contexts.remove(name);
    current = current.equals(name) ? "" : current;
  }

  /** Replaces the file atomically; comments in it are lost. */
  public void write() {
    Map<String, Object> top = new LinkedHashMap<>();
    if (!current.isEmpty()) {
      top.put("current", current);
    }
    Map<String, Object> all = new LinkedHashMap<>();
    contexts.forEach((name, context) -> all.put(name, tree(context)));
    top.put("contexts", all);
    DumperOptions block = new DumperOptions();
    block.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
    try {
      Path directory = path.toAbsolutePath().getParent();
      Files.createDirectories(directory);
      Path temporary = Files.createTempFile(directory, "config", ".tmp");
      Files.writeString(temporary, new Yaml(block).dump(top));
      Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new ContextException(
          ContextException.Kind.CANNOT_WRITE, path + " cannot be written: " + e.getMessage());
    }
  }

  private static Map<String, Object> tree(Context context) {
    Map<String, Object> tree = new LinkedHashMap<>();
    tree.put("addresses", context.addresses);
    tree.put("tokenFile", context.tokenFile);
    tree.put("caFile", context.caFile);
    tree.put("readerTokenFile", context.readerTokenFile);
    tree.values().removeIf(""::equals);
    return tree;
  }
}
