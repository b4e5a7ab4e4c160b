package io.blockring.node.admin.http;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.blockring.client.flow.Permits;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.VolumePath;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One request as a handler sees it; every getter checks what it gives.
 *
 * @param variables parts of the path, by their name in the route
 * @param query decoded, each name once
 * @param body empty when there is none
 * @param range the header, null when there is none
 * @param signature what a sender of events shows in place of a key; null when there is none
 * @param asker a key that may use the route; the handler checks the paths
 */
public record Call(
    Map<String, String> variables,
    Map<String, String> query,
    byte[] body,
    @Nullable String range,
    @Nullable String signature,
    String traceId,
    long deadlineNanos,
    ApiKey asker) {

  public String variable(String name) throws OperationException {
    String value = variables.get(name);
    if (value == null || value.isEmpty() || value.length() > 200) {
      throw OperationException.badInput(name, String.valueOf(value), "1 to 200 characters");
    }
    return value;
  }

  /** A parameter that must be there. */
  public String parameter(String name) throws OperationException {
    String value = query.get(name);
    if (value == null) {
      throw OperationException.badInput("parameter " + name, "", "given");
    }
    return value;
  }

  public String parameter(String name, String otherwise) {
    return query.getOrDefault(name, otherwise);
  }

  public int parameter(String name, int otherwise, int least, int most) throws OperationException {
    String value = query.get(name);
    return value == null ? otherwise : (int) number("parameter " + name, value, least, most);
  }

  /** A parameter with a whole number of at least 0; 0 when it is not given. */
  public long wholeNumber(String name) throws OperationException {
    return number("parameter " + name, query.getOrDefault(name, "0"), 0, Long.MAX_VALUE);
  }

  public static long number(String input, String value, long least, long most)
      throws OperationException {
    try {
      long number = Long.parseLong(value);
      if (number >= least && number <= most) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Refused below, like a number that is out of range.
    }
    throw OperationException.badInput(input, value, "a whole number from " + least + " to " + most);
  }

  /** Refuses a path that the asker may not read, before it is known whether it exists. */
  public void requireMayRead(String path) throws OperationException {
    String folder = path.indexOf('/', 1) < 0 ? path + "/" : path;
    if (!asker.mayRead(folder)) {
      throw OperationException.forbidden(
          "key " + asker.name() + " reads " + String.join(", ", asker.paths()) + ", not " + path);
    }
  }

  /**
   * Returns the path of a file or a folder, if the asker may read all of it. A key for a folder
   * gets that folder's path, and so learns nothing of a file with the folder's name.
   */
  public String readable(String path) throws OperationException {
    String allowed = asker.mayRead(path) || path.endsWith("/") ? path : path + "/";
    requireMayRead(allowed);
    return allowed;
  }

  public ReadScope scope() {
    return new ReadScope(traceId, TrafficClass.READ, deadlineNanos)
        .heldBy(new Permits.Holder(asker.name(), "the admin port"));
  }

  /**
   * The body: a JSON object with these fields and no others.
   *
   * @param known all that may be there
   */
  public Fields fields(String... known) throws OperationException {
    JsonNode tree = object("body", body);
    for (var field : tree.properties()) {
      onlyKnown("field", field.getKey(), List.of(known));
    }
    return new Fields(tree);
  }

  /** Parses an input that must be a JSON object. */
  public static JsonNode object(String input, byte[] json) throws OperationException {
    JsonNode tree;
    try {
      tree = MessageJson.MAPPER.readTree(json);
    } catch (IOException e) {
      String why =
          e instanceof JsonProcessingException bad ? bad.getOriginalMessage() : e.toString();
      throw OperationException.badInput(input, why, "a JSON object");
    }
    if (!tree.isObject()) {
      throw OperationException.badInput(input, tree.toString(), "a JSON object");
    }
    return tree;
  }

  /** Refuses a name that nobody reads: it is a mistake that must not pass in silence. */
  static void onlyKnown(String what, String name, Collection<String> known)
      throws OperationException {
    if (!known.contains(name)) {
      List<String> sorted = known.stream().sorted().toList();
      throw OperationException.badInput(
          what, name, sorted.isEmpty() ? "left out: none is known here" : "one of " + sorted);
    }
  }

  /** The fields of a body. */
  public record Fields(JsonNode tree) {

    public long wholeNumber(String name, long least, long most) throws OperationException {
      return number(name, shown(tree.path(name)), least, most);
    }

    /** A time of at most {@link AdminLimits#MAX_FOR}. */
    public Duration seconds(String name, int least) throws OperationException {
      return Duration.ofSeconds(wholeNumber(name, least, AdminLimits.MAX_FOR.toSeconds()));
    }

    public boolean flag(String name) throws OperationException {
      JsonNode value = tree.path(name);
      if (!value.isBoolean()) {
        throw OperationException.badInput(name, shown(value), "true or false");
      }
      return value.booleanValue();
    }

    public String text(String name) throws OperationException {
      JsonNode value = tree.path(name);
      if (!value.isTextual() || value.textValue().length() > VolumePath.MAX_BYTES) {
        throw OperationException.badInput(
            name, shown(value), "text of at most " + VolumePath.MAX_BYTES + " characters");
      }
      return value.textValue();
    }

    public String text(String name, String otherwise) throws OperationException {
      return tree.has(name) ? text(name) : otherwise;
    }

    public boolean flag(String name, boolean otherwise) throws OperationException {
      return tree.has(name) ? flag(name) : otherwise;
    }

    /** An object of values, as texts: 4 is "4". */
    public Map<String, String> settings(String name) throws OperationException {
      JsonNode value = tree.path(name);
      if (!value.isObject()) {
        throw OperationException.badInput(name, shown(value), "an object of keys and values");
      }
      Map<String, String> settings = new LinkedHashMap<>();
      for (var entry : value.properties()) {
        if (!entry.getValue().isValueNode() || entry.getValue().isNull()) {
          throw OperationException.badInput(
              name + "." + entry.getKey(), shown(entry.getValue()), "a text, number or boolean");
        }
        settings.put(entry.getKey(), entry.getValue().asText());
      }
      return settings;
    }

    private static String shown(JsonNode value) {
      return value.isMissingNode() ? "" : value.toString();
    }
  }
}
