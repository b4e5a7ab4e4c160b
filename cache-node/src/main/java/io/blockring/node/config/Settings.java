package io.blockring.node.config;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.deser.std.StdScalarDeserializer;
import com.fasterxml.jackson.databind.exc.InvalidFormatException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Throwables;
import io.blockring.client.units.ByteSize;
import io.blockring.client.units.Durations;
import io.blockring.node.config.VolumeSettings.Freshness;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.Origins;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;

/**
 * Reads settings: a YAML file, then the environment, then flags, over the defaults of {@code
 * settings.yaml}. Jackson makes the records of it, and their constructors say what is allowed.
 *
 * <p>A constructor refuses a value with an {@link IllegalArgumentException} whose message begins
 * with the key: {@code slotBits: 40 is not between 10 and 24}. The default then takes its place and
 * the records are made again, so one start finds every mistake.
 */
public final class Settings {
  private static final String CONFIG_FLAG = "--config=";

  /** The key, and what is wrong with it. */
  private static final Pattern PROBLEM = Pattern.compile("([^:']+): (.*)", Pattern.DOTALL);

  /** The line of {@code settings.yaml} that stands for a resource of every provider. */
  private static final Pattern PROVIDER_KEYS =
      Pattern.compile("( +)# The keys of every provider of origins: (\\S+)\\n\\n");

  private static final ObjectMapper RECORDS =
      JsonMapper.builder()
          .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
          .enable(DeserializationFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
          .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
          // A variable without a value is a mistake: Jackson would take it for 0, or for false.
          .withCoercionConfigDefaults(
              empty -> empty.setCoercion(CoercionInputShape.EmptyString, CoercionAction.Fail))
          .addModule(
              new SimpleModule()
                  .addDeserializer(Amount.class, from(Amount::parse))
                  .addDeserializer(ByteSize.class, from(ByteSize::parse))
                  .addDeserializer(Duration.class, from(Durations::parse))
                  .addDeserializer(Freshness.class, from(Freshness::parse))
                  .addDeserializer(JoinEntry.class, from(JoinEntry::parse))
                  .addDeserializer(Path.class, from(Path::of))
                  .addDeserializer(IdentityMode.class, from(IdentityMode::of))
                  .addDeserializer(Secret.class, from(Secret::new)))
          .build();

  private static final ObjectNode DEFAULTS = tree(yaml());
  private static final ObjectNode KNOWN =
      merged(DEFAULTS.deepCopy(), tree(resource("retired.yaml")));

  /** The warnings that declarations have caused. Each is logged once. */
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

  private Settings() {}

  private static <T> StdScalarDeserializer<T> from(Function<String, T> parser) {
    return new StdScalarDeserializer<>(Object.class) {
      @Override
      public T deserialize(JsonParser value, DeserializationContext context) throws IOException {
        return parser.apply(value.getText());
      }
    };
  }

  private static ObjectNode tree(String yaml) {
    return RECORDS.valueToTree(new Yaml(new SafeConstructor(new LoaderOptions())).load(yaml));
  }

  private static ObjectNode merged(ObjectNode into, JsonNode more) {
    more.forEachEntry((name, value) ->
        into.set(name, value.isObject() ? merged(into.withObjectProperty(name), value) : value));
    return into;
  }

  private static String resource(String name) {
    try (InputStream in = Settings.class.getResourceAsStream(name)) {
      return new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns {@code settings.yaml} with the keys of the providers of origins in their places. */
  static String yaml() {
    return PROVIDER_KEYS
        .matcher(resource("settings.yaml"))
        .replaceAll(line ->
            Matcher.quoteReplacement(
                Origins.yaml(line.group(2)).replaceAll("(?m)^(?=.)", line.group(1))));
  }

  /**
   * The settings of a node.
   *
   * @param arguments flags; {@code --config=FILE} (or {@code --config FILE}, a first argument
   *     {@code FILE}, or the variable {@code BLOCKRING_CONFIG}) names the YAML file, without it
   *     there is none
   * @param warnings gets one sentence for each retired key
   * @throws SettingsException naming every mistake
   */
  public static NodeSettings read(
      List<String> arguments, Map<String, String> environment, Consumer<String> warnings)
      throws SettingsException {
    GivenSettings given = nothing(NodeSettings.class);
    List<String> flags = new ArrayList<>(arguments);
    if (!flags.isEmpty() && !flags.getFirst().startsWith("-") && !flags.getFirst().contains("=")) {
      flags.addFirst("--config");
    }
    String file = environment.get("BLOCKRING_CONFIG");
    for (int i = 0; i < flags.size(); i++) {
      if (flags.get(i).equals("--config") && i + 1 < flags.size()) {
        flags.remove(i);
        file = flags.remove(i--);
      } else if (flags.get(i).startsWith(CONFIG_FLAG)) {
        file = flags.remove(i--).substring(CONFIG_FLAG.length());
      }
    }
    if (file != null) {
      try {
        given.readYaml(file, Files.readString(Path.of(file)));
      } catch (IOException e) {
        given.problem(file + ": cannot be read: " + e);
      }
    }
    given.readEnvironment(environment);
    given.readFlags(flags);
    given.retire().forEach(warnings);
    return bind(given, NodeSettings.class);
  }

  /**
   * The keys file.
   *
   * @param file for messages, which never have a secret in them
   * @throws SettingsException naming every mistake
   */
  public static KeysFileSettings readKeys(String file, String text) throws SettingsException {
    GivenSettings given = nothing(KeysFileSettings.class);
    given.readYaml(file, text);
    return bind(given, KeysFileSettings.class);
  }

  /** The flag of each setting, such as {@code --volumes.NAME.replicas=VALUE}, for completion. */
  public static List<String> flags() {
    String ofFile = ".*(File|Dir|\\.(file|path|certificate|key|ca))";
    return nothing(NodeSettings.class)
        .keys()
        .map(key -> "--" + key.replace("disks.NAME", "disks.0"))
        .map(flag -> flag + (flag.matches(ofFile) ? "=FILE" : "=VALUE"))
        .toList();
  }

  /** Returns the default of a key of every volume, such as {@code origin.url}. */
  static JsonNode defaultOfVolume(String key) {
    return DEFAULTS.path("volumes").path("NAME").at("/" + key.replace('.', '/'));
  }

  /** Returns empty settings for a record whose components are sections. */
  private static GivenSettings nothing(Class<? extends Record> type) {
    List<String> sections =
        Arrays.stream(type.getRecordComponents()).map(RecordComponent::getName).toList();
    ObjectNode known = KNOWN.deepCopy();
    known
        .properties()
        .removeIf(one -> DEFAULTS.has(one.getKey()) && !sections.contains(one.getKey()));
    return new GivenSettings(DEFAULTS.deepCopy().retain(sections), known);
  }

  /**
   * Reads what a document declares under one name.
   *
   * @param type has one component, which is a section with names
   * @param texts by keys below the name, such as {@code origin.url}; a list has a text on each line
   * @param problems what the caller has found wrong
   */
  public static <T extends Record> T readDeclared(
      Class<T> type, String name, Map<String, String> texts, List<String> problems)
      throws SettingsException {
    GivenSettings given = nothing(type);
    given.readDeclared(List.of(type.getRecordComponents()[0].getName(), name), texts);
    problems.forEach(given::problem);
    given.retire().stream()
        .filter(WARNED::add)
        .forEach(warning ->
            LoggerFactory.getLogger(Settings.class).warn("declaration {}: {}", name, warning));
    return bind(given, type);
  }

  /** Makes the record, or reports every mistake. */
  private static <T extends Record> T bind(GivenSettings given, Class<T> type)
      throws SettingsException {
    while (true) {
      try {
        T settings = RECORDS.treeToValue(given.overDefaults(List.of()), type);
        if (given.problems().isEmpty()) {
          return settings;
        }
        throw new SettingsException(given.problems());
      } catch (JsonProcessingException e) {
        boolean isAnyLeft = e instanceof JsonMappingException refused && refuse(refused, given);
        if (!isAnyLeft) {
          throw new SettingsException(given.problems());
        }
      }
    }
  }

  private static boolean refuse(JsonMappingException e, GivenSettings given) {
    List<String> key = new ArrayList<>();
    for (JsonMappingException.Reference part : e.getPath()) {
      if (part.getFieldName() != null) {
        key.add(part.getFieldName());
      } else if (part.getIndex() < given.names(key).size()) {
        key.add(given.names(key).get(part.getIndex()));
      }
    }
    Matcher problem = PROBLEM.matcher(problem(e));
    if (!problem.matches()) {
      return given.refuse(key, problem(e));
    }
    if (key.isEmpty() || !key.getLast().equals(problem.group(1))) {
      key.addAll(List.of(problem.group(1).split("\\.")));
    }
    return given.refuse(key, problem.group(2));
  }

  private static String problem(JsonMappingException e) {
    if (e instanceof InvalidFormatException wrong) {
      Class<?> type = wrong.getTargetType();
      String allowed =
          type.isEnum()
              ? "one of " + Arrays.toString(type.getEnumConstants()).toLowerCase(Locale.ROOT)
              : "a whole number, or is too large";
      return "'" + wrong.getValue() + "' is not " + allowed;
    }
    return Throwables.getCausalChain(e).stream()
        .filter(IllegalArgumentException.class::isInstance)
        .map(refusal -> String.valueOf(refusal.getMessage()))
        .findFirst()
        .orElseThrow(() -> new IllegalStateException(e));
  }

  /** Refuses a section that has one key without the other. */
  static void checkBoth(String key, boolean isSet, String other, boolean isOtherSet) {
    if (isSet != isOtherSet) {
      throw new IllegalArgumentException(
          "%s: is not set, but %s is".formatted(isSet ? other : key, isSet ? key : other));
    }
  }

  /**
   * Refuses a value, in the form that the constructors of settings keep to.
   *
   * @param allowed as in {@code between 10 and 24}
   */
  static void check(boolean isAllowed, String key, Object value, String allowed) {
    if (!isAllowed) {
      throw new IllegalArgumentException(key + ": " + value + " is not " + allowed);
    }
  }
}
