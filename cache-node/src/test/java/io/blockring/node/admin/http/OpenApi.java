package io.blockring.node.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.InputFormat;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.yaml.snakeyaml.Yaml;

/** Reads {@code docs/reference/openapi.yaml}, and holds JSON against its schemas. */
public final class OpenApi {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final SchemaRegistry SCHEMAS =
      SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12);

  /** The file, with each {@code $ref} replaced by its target. A schema's name is its title. */
  static final JsonNode FILE = read();

  private OpenApi() {}

  /** One method of one path. */
  public record Operation(String method, String template, JsonNode definition) {
    /** Returns the example of the request's body; empty when it has no body. */
    public String exampleBody() {
      return body().path("example").toString();
    }

    JsonNode body() {
      return definition.at("/requestBody/content/application~1json");
    }

    /** Returns the parameters that are in the path, the query or a header. */
    List<JsonNode> parameters(String place) {
      return definition
          .path("parameters")
          .valueStream()
          .filter(parameter -> parameter.path("in").asText().equals(place))
          .toList();
    }

    @Override
    public String toString() {
      return method + " " + template;
    }
  }

  /** Returns the operations in the order of the file. */
  public static List<Operation> operations() {
    List<Operation> all = new ArrayList<>();
    for (var path : FILE.path("paths").properties()) {
      for (var method : path.getValue().properties()) {
        all.add(
            new Operation(
                method.getKey().toUpperCase(Locale.ROOT), path.getKey(), method.getValue()));
      }
    }
    return all;
  }

  /** Checks what a handler returned for a GET of this path. */
  public static void assertAnswer(String path, Object answer) throws IOException {
    JsonNode content = FILE.path("paths").path(path).at("/get/responses/200/content");
    JsonNode schema = content.required("application/json").required("schema");
    assertThat(violations(schema, JSON.readTree(Reply.json(200, answer).body())))
        .as("GET " + path)
        .isEmpty();
  }

  /** Returns a line for each place where the value does not fit, with the field's path. */
  static List<String> violations(JsonNode schema, JsonNode value) {
    // The file lets answers gain fields, for the sake of clients. Here it must name every field.
    JsonNode strict = schema.deepCopy();
    close(strict);
    // The validator has a Jackson of its own, so it gets texts.
    return SCHEMAS
        .getSchema(strict.toString(), InputFormat.JSON)
        .validate(value.toString(), InputFormat.JSON)
        .stream()
        .map(Object::toString)
        .toList();
  }

  private static void close(JsonNode schema) {
    if (schema instanceof ObjectNode object && object.has("properties")) {
      object.put("additionalProperties", false);
    }
    schema.forEach(OpenApi::close);
  }

  private static JsonNode read() {
    try {
      String text = Files.readString(Path.of("../docs/reference/openapi.yaml"));
      JsonNode file = JSON.valueToTree(new Yaml().load(text));
      for (var schema : file.at("/components/schemas").properties()) {
        ((ObjectNode) schema.getValue()).put("title", schema.getKey());
      }
      resolve(file, file);
      return file;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void resolve(JsonNode file, JsonNode part) {
    if (part instanceof ObjectNode object && object.has("$ref")) {
      JsonNode target = file.requiredAt(object.remove("$ref").asText().substring(1));
      target.properties().forEach(field -> object.putIfAbsent(field.getKey(), field.getValue()));
    }
    part.forEach(child -> resolve(file, child));
  }
}
