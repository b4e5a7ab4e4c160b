package io.blockring.cachectl.admin;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import java.io.IOException;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A JSON object that was read. Getters check the type. A missing field is reported as a node of
 * another version.
 *
 * <p>It uses only jackson-core: databind would double the time that cachectl needs to start.
 *
 * @param source the text exactly as the node sent it, for {@code --output json}
 */
public record Json(Map<String, @Nullable Object> fields, String source) {
  private static final JsonFactory FACTORY = new JsonFactory();

  /** Reads an object. */
  public static Json parse(String text) throws CommandFailure {
    try (JsonParser parser = FACTORY.createParser(text.toCharArray())) {
      if (parser.nextToken() == JsonToken.START_OBJECT) {
        return readObject(parser, text);
      }
    } catch (IOException e) {
      // Reported below with the beginning of what came.
    }
    String shown = text.length() <= 80 ? text : text.substring(0, 80) + "…";
    throw new CommandFailure(
        ExitCode.PROTOCOL, "the answer is not a JSON object: '" + shown.strip() + "'");
  }

  private static Json readObject(JsonParser parser, String text) throws IOException {
    int begin = (int) parser.currentTokenLocation().getCharOffset();
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    while (parser.nextToken() != JsonToken.END_OBJECT) {
      String name = parser.currentName();
      parser.nextToken();
      fields.put(name, readValue(parser, text));
    }
    return new Json(fields, text.substring(begin, (int) parser.currentLocation().getCharOffset()));
  }

  private static @Nullable Object readValue(JsonParser parser, String text) throws IOException {
    return switch (parser.currentToken()) {
      case START_OBJECT -> readObject(parser, text);
      case START_ARRAY -> {
        List<@Nullable Object> items = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          items.add(readValue(parser, text));
        }
        yield items;
      }
      case VALUE_STRING -> parser.getText();
      case VALUE_NUMBER_INT -> parser.getLongValue();
      case VALUE_NUMBER_FLOAT -> parser.getDoubleValue();
      case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
      case VALUE_NULL -> null;
      default -> throw new IOException("unexpected " + parser.currentToken());
    };
  }

  /**
   * Writes an object.
   *
   * @param namesAndValues alternating; values are texts, whole numbers, booleans, objects, or lists
   *     or maps of these
   */
  public static String object(Object... namesAndValues) {
    Map<Object, Object> fields = new LinkedHashMap<>();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      fields.put(namesAndValues[i], namesAndValues[i + 1]);
    }
    StringWriter text = new StringWriter();
    try (JsonGenerator generator = FACTORY.createGenerator(text)) {
      writeValue(generator, fields);
    } catch (IOException e) {
      throw new IllegalStateException("writing to memory cannot fail", e);
    }
    return text.toString();
  }

  private static void writeValue(JsonGenerator generator, Object value) throws IOException {
    switch (value) {
      case Map<?, ?> fields -> {
        generator.writeStartObject();
        for (var entry : fields.entrySet()) {
          generator.writeFieldName((String) entry.getKey());
          writeValue(generator, entry.getValue());
        }
        generator.writeEndObject();
      }
      case List<?> items -> {
        generator.writeStartArray();
        for (Object item : items) {
          writeValue(generator, item);
        }
        generator.writeEndArray();
      }
      case Json object -> generator.writeRawValue(object.source);
      default -> generator.writeObject(value);
    }
  }

  /** Whether the field is there and not null. */
  public boolean has(String name) {
    return fields.get(name) != null;
  }

  public String text(String name) throws CommandFailure {
    return required(name, String.class);
  }

  public long number(String name) throws CommandFailure {
    return required(name, Long.class);
  }

  public boolean flag(String name) throws CommandFailure {
    return required(name, Boolean.class);
  }

  /** Returns a decimal number; null when the field is null or missing. */
  public @Nullable Double decimal(String name) throws CommandFailure {
    return has(name) ? (Double) required(name, Number.class).doubleValue() : null;
  }

  public Json object(String name) throws CommandFailure {
    return required(name, Json.class);
  }

  public List<Json> objects(String name) throws CommandFailure {
    return items(name, Json.class);
  }

  public List<String> texts(String name) throws CommandFailure {
    return items(name, String.class);
  }

  /** Adds one field of all objects up. */
  public static long sum(List<Json> objects, String name) throws CommandFailure {
    long sum = 0;
    for (Json object : objects) {
      sum += object.number(name);
    }
    return sum;
  }

  /** Returns one text field of each object. */
  public static List<String> textsOf(List<Json> objects, String name) throws CommandFailure {
    return CommandFailure.map(objects, object -> object.text(name));
  }

  private <T> List<T> items(String name, Class<T> type) throws CommandFailure {
    return CommandFailure.map((List<?>) required(name, List.class), item -> as(name, item, type));
  }

  /** Returns the names of all fields, in the order in which they came. */
  public List<String> names() {
    return List.copyOf(fields.keySet());
  }

  private <T> T required(String name, Class<T> type) throws CommandFailure {
    return as(name, fields.get(name), type);
  }

  private static <T> T as(String name, @Nullable Object value, Class<T> type)
      throws CommandFailure {
    if (!type.isInstance(value)) {
      throw new CommandFailure(
          ExitCode.PROTOCOL,
          "the node's answer has '%s': %s, expected %s; is it of another version than this cachectl?"
              .formatted(name, value, type.getSimpleName()));
    }
    return type.cast(value);
  }
}
