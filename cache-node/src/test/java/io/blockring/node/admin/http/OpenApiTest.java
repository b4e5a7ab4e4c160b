package io.blockring.node.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.blockring.node.admin.http.OpenApi.Operation;
import io.blockring.node.cluster.membership.Eventually;
import io.blockring.node.config.KeysFileSettings.Key.RoleName;
import io.blockring.node.config.Secret;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.config.security.ApiKeys;
import io.blockring.node.serve.http.HostNames;
import io.blockring.node.serve.http.ReadHealth;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.VolumePath;
import io.blockring.warmup.WarmSets;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Holds {@code docs/reference/openapi.yaml} against a running node. */
@Timeout(120)
class OpenApiTest {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Each may do what those before it may. All but the first are also the tokens of keys. */
  private static final List<String> ROLES =
      List.of("none", "monitor", "reader", "writer", "operator");

  private static final String READER_WITH_PATHS = "reader-with-paths";

  @TempDir private Path folder;
  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** A test collects them, so that one run names all that the file needs. */
  private final List<String> differences = new ArrayList<>();

  private LoneNode node;
  private AdminServer server;
  private int port;

  @BeforeEach
  void start() throws Exception {
    ApiKeys keys =
        new ApiKeys(
            List.of(
                key("monitor", RoleName.MONITOR),
                key("reader", RoleName.READER),
                key("writer", RoleName.WRITER),
                key("operator", RoleName.OPERATOR),
                key(READER_WITH_PATHS, RoleName.READER, "/models")));
    AdminAccess access = new AdminAccess(() -> keys, new HostNames(List.of()));
    node = new LoneNode(folder);
    server = new AdminServer(null, access, node.routes, () -> "reads_total 42\n", _ -> {});
    port = server.start("127.0.0.1", 0, new ReadHealth(Runnable::run));
  }

  private static ApiKey key(String token, RoleName role, String... paths) {
    return new ApiKey(token, role, "", new Secret(""), new Secret(token), List.of(paths));
  }

  @AfterEach
  void stop() {
    server.close();
    node.close();
    client.close();
    assertThat(differences)
        .withFailMessage("openapi.yaml differs from the node:%n%s", String.join("\n", differences))
        .isEmpty();
  }

  @Test
  void the_file_has_every_route_and_parameter_and_no_other() {
    List<String> served = new ArrayList<>(List.of("GET /healthz")); // It comes before all routes.
    for (Route route : server.routes) {
      String name = route.method() + " " + route.template();
      if (!name.matches("GET (/|/ui|/ui/.*)")) { // The console's files are no API.
        served.add(name);
        route.parameters().forEach(parameter -> served.add(name + "?" + parameter));
      }
    }
    List<String> written = new ArrayList<>();
    for (Operation operation : OpenApi.operations()) {
      written.add(operation.toString());
      List<JsonNode> query = new ArrayList<>(operation.parameters("query"));
      for (JsonNode login : operation.definition().path("security")) {
        JsonNode scheme = OpenApi.FILE.at("/components/securitySchemes/" + names(login).getFirst());
        if (scheme.path("in").asText().equals("query")) {
          query.add(scheme);
        }
      }
      query.forEach(parameter -> written.add(operation + "?" + parameter.path("name").asText()));
    }
    compare("routes", written, served);
  }

  @Test
  void the_file_has_every_field_that_a_body_may_have() throws Exception {
    for (Operation operation : OpenApi.operations()) {
      JsonNode schema = operation.body().path("schema");
      if (schema.has("additionalProperties")) {
        // The refusal of an unknown field lists the known ones.
        HttpResponse<String> refusal = ask("operator", operation, "{\"?\": 0}");
        checkAnswer(operation, refusal);
        String limit = JSON.readTree(refusal.body()).at("/error/limit").asText();
        List<String> known =
            limit.startsWith("one of [")
                ? List.of(limit.substring(limit.indexOf('[') + 1, limit.length() - 1).split(", "))
                : List.of();
        compare(operation + " request", names(schema.path("properties")), known);
      }
    }
  }

  @Test
  void each_example_request_gets_an_answer_that_fits_the_file() throws Exception {
    for (Operation operation : prepared()) {
      HttpResponse<String> response = askExample("operator", operation);
      if (response.statusCode() >= 300) {
        differences.add(operation + ": the example gets " + response.body());
      }
      checkAnswer(operation, response);
    }
    assertThat(node.questioned).containsExactly("prod/sd/new model.bin");
    assertThat(node.imports.all()).hasSize(1);
  }

  @Test
  void each_operation_needs_the_role_that_the_file_names() throws Exception {
    for (Operation operation : prepared()) {
      String role = operation.definition().path("x-role").asText();
      assertThat(role).as("x-role of " + operation).isIn(ROLES);
      List<String> written = new ArrayList<>(ROLES.subList(ROLES.indexOf(role), ROLES.size()));
      if (role.equals("none") || operation.definition().path("x-key-with-paths").asBoolean()) {
        written.add(READER_WITH_PATHS);
      }
      List<String> admitted = new ArrayList<>();
      // The operator is last, because it may delete what the others ask for.
      for (String key : Stream.concat(Stream.of(READER_WITH_PATHS), ROLES.stream()).toList()) {
        HttpResponse<String> response = askExample(key, operation);
        checkAnswer(operation, response);
        if (response.statusCode() != 401 && response.statusCode() != 403) {
          admitted.add(key);
        }
      }
      compare(operation + " x-role and x-key-with-paths", written, admitted);
    }
  }

  @Test
  void each_example_fits_its_schema() {
    for (Operation operation : OpenApi.operations()) {
      for (JsonNode place : operation.definition().findParents("example")) {
        check(operation + " example", place.required("schema"), place.path("example"));
      }
    }
  }

  /** The answers of this one node leave many lists empty, and show few values of each enum. */
  @Test
  void a_schema_with_the_name_of_a_message_has_all_its_fields_and_values() {
    for (Operation operation : OpenApi.operations()) {
      for (JsonNode schema : operation.definition().path("responses").findValues("schema")) {
        compareMessages(operation + " ", schema, null);
      }
    }
  }

  private void compareMessages(String at, JsonNode schema, @Nullable Descriptor enclosed) {
    Descriptor message = enclosed != null ? enclosed : message(schema.path("title").asText());
    if (message != null) {
      List<String> fields = message.getFields().stream().map(FieldDescriptor::getJsonName).toList();
      compare(at + " properties", names(schema.path("properties")), fields);
      compare(at + " required", texts(schema.path("required")), fields);
      for (FieldDescriptor field : message.getFields()) {
        JsonNode property = schema.path("properties").get(field.getJsonName());
        if (property != null && !field.isMapField()) {
          compareField(at + "/" + field.getJsonName(), item(property), field);
        }
      }
    } else {
      for (var property : schema.path("properties").properties()) {
        compareMessages(at + "/" + property.getKey(), item(property.getValue()), null);
      }
    }
  }

  private void compareField(String at, JsonNode schema, FieldDescriptor field) {
    String type =
        switch (field.getJavaType()) {
          case INT, LONG -> "integer";
          case FLOAT, DOUBLE -> "number";
          case BOOLEAN -> "boolean";
          case STRING, BYTE_STRING, ENUM -> "string";
          case MESSAGE -> "object";
        };
    List<String> written = texts(schema.path("type"));
    if (type.equals("object")) {
      compareMessages(at, schema, field.getMessageType());
    } else {
      compare(at + " type", written, field.hasPresence() ? List.of(type, "null") : List.of(type));
    }
    if (field.getJavaType() == FieldDescriptor.JavaType.ENUM) {
      List<String> values =
          field.getEnumType().getValues().stream()
              .map(value -> value.getName().toLowerCase(Locale.ROOT))
              .toList();
      compare(at + " enum", texts(schema.path("enum")), values);
    }
  }

  /** Returns the schema of a list's items, or of a value that may also be null. */
  private static JsonNode item(JsonNode schema) {
    return schema.has("items")
        ? schema.get("items")
        : schema.has("anyOf") ? schema.at("/anyOf/0") : schema;
  }

  private static @Nullable Descriptor message(String name) {
    try {
      Class<?> type = Class.forName("io.blockring.wire.v1." + name);
      return (Descriptor) type.getMethod("getDescriptor").invoke(null);
    } catch (ReflectiveOperationException e) {
      return null; // A record or a map makes this answer.
    }
  }

  @Test
  void the_file_has_every_error_with_its_status() {
    List<String> codes = new ArrayList<>();
    for (OperationException.Kind kind : OperationException.Kind.values()) {
      codes.add(kind.code());
      String response = Reply.status(kind) < 500 ? "Refusal" : "Failure";
      assertThat(OpenApi.FILE.at("/components/responses/" + response + "/description").asText())
          .contains("| " + Reply.status(kind) + " | `" + kind.code() + "` |");
    }
    JsonNode code = OpenApi.FILE.at("/components/schemas/Error/properties/error/properties/code");
    compare("error codes", texts(code.path("enum")), codes);
  }

  @Test
  void the_file_states_the_limits_that_are_kept() {
    assertThat(OpenApi.FILE.at("/info/description").asText())
        .contains(
            "| body of a request | " + AdminLimits.MAX_BODY_BYTES + " bytes |",
            "| request line; headers | " + AdminLimits.MAX_HEADER_BYTES + " bytes each |",
            "| a path | " + VolumePath.MAX_BYTES + " bytes |",
            "| connections to one node | " + AdminLimits.MAX_CONNECTIONS + " |",
            "| requests under way | " + RequestKind.REQUESTS.limit + " |",
            "| objects being read | " + RequestKind.OBJECTS.limit + " |",
            "| requests of gates under way | " + RequestKind.GATES.limit + " |",
            "| requests for metrics under way | " + RequestKind.PROBES.limit + " |");
    assertThat(OpenApi.FILE.at("/paths/~1api~1v1~1object/get/description").asText())
        .contains(
            (ObjectStream.WINDOW_BYTES >> 20)
                + " MiB in "
                + AdminLimits.MAX_STALL.toSeconds()
                + " s");
    checkLimit(AdminExchange.DEADLINE_HEADER, "maximum", AdminLimits.MAX_DEADLINE.toMillis());
    checkLimit(AdminExchange.DEADLINE_HEADER, "default", AdminLimits.DEFAULT_DEADLINE.toMillis());
    checkLimit("limit", "maximum", AdminLimits.MAX_LIST_ENTRIES);
    checkLimit("limit", "default", AdminLimits.DEFAULT_LIST_ENTRIES);
    checkLimit("depth", "maximum", AdminLimits.MAX_DEPTH);
    checkLimit("seconds", "maximum", AdminLimits.MAX_HISTORY.toSeconds());
    checkLimit("weight", "maximum", AdminLimits.MAX_WEIGHT);
    checkLimit("forSeconds", "maximum", AdminLimits.MAX_FOR.toSeconds());
    checkLimit("paths", "maxItems", WarmSets.MAX_PATHS);
    checkLimit("warmups", "maxItems", AdminLimits.MAX_WARMUPS_SHOWN);
  }

  /** Checks a keyword wherever a field or a parameter of this name has it. */
  private void checkLimit(String name, String keyword, long kept) {
    JsonNode paths = OpenApi.FILE.path("paths");
    Stream<JsonNode> parameters =
        paths.findParents("in").stream()
            .filter(parameter -> parameter.path("name").asText().equals(name))
            .map(parameter -> parameter.path("schema"));
    List<String> written =
        Stream.concat(paths.findValues(name).stream(), parameters)
            .filter(schema -> schema.has(keyword))
            .map(schema -> schema.get(keyword).asText())
            .toList();
    compare(keyword + " of " + name, written, List.of(Long.toString(kept)));
  }

  /** Makes what the examples name, and returns the operations with those that remove it last. */
  private List<Operation> prepared() throws Exception {
    String volume = "{\"settings\": {\"origin.url\": \"s3://acme-models/prod\"}}";
    send("operator", "PUT", "/api/v1/volumes/models", volume);
    send("operator", "POST", "/api/v1/warmups", "{\"name\": \"w-1\", \"paths\": [\"/models/sd\"]}");
    List<Operation> operations = OpenApi.operations();
    operations.sort(Comparator.comparing(one -> one.toString().matches("DELETE .*|.*/remove")));
    return operations;
  }

  private HttpResponse<String> askExample(String key, Operation operation) throws Exception {
    if (operation.template().matches(".*/(remove|purge)")) {
      node.cluster.edit(
          "gpu-01",
          its ->
              its.setWeight(1024)
                  .setWeightIsPinned(true)); // An earlier example left it without weight.
      node.cluster.edit(
          "gpu-03",
          its -> its.setWeight(0).setWeightIsPinned(true)); // A purge asks the owners of names.
      node.awaitAbsence();
      Eventually.within(
          Duration.ofMinutes(1), () -> node.cluster.view().shareOfSelf() == 1, node.cluster::view);
    }
    return ask(key, operation, operation.exampleBody());
  }

  /** Sends each parameter that has an example. */
  private HttpResponse<String> ask(String key, Operation operation, String body) throws Exception {
    String path = operation.template();
    if (path.endsWith("/imports/{id}")) {
      path = path.replace("{id}", node.imports.all().getFirst().getId());
    }
    for (JsonNode parameter : operation.parameters("path")) {
      path = path.replace("{" + parameter.path("name").asText() + "}", example(parameter));
    }
    StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
    for (JsonNode parameter : operation.parameters("query")) {
      if (parameter.has("example")) {
        String value = URLEncoder.encode(example(parameter), StandardCharsets.UTF_8);
        query.add(parameter.path("name").asText() + "=" + value);
      }
    }
    List<String> headers = new ArrayList<>();
    for (JsonNode parameter : operation.parameters("header")) {
      if (parameter.has("example")) {
        headers.addAll(List.of(parameter.path("name").asText(), example(parameter)));
      }
    }
    return send(key, operation.method(), path + query, body, headers.toArray(String[]::new));
  }

  private static String example(JsonNode parameter) {
    return String.join(",", texts(parameter.path("example")));
  }

  private HttpResponse<String> send(
      String key, String method, String target, String body, String... headers) throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + target))
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    if (!body.isEmpty()) {
      request.header("content-type", "application/json");
    }
    if (!key.equals("none")) {
      request.header("authorization", "Bearer " + key);
    }
    if (headers.length > 0) {
      request.headers(headers);
    }
    return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private void checkAnswer(Operation operation, HttpResponse<String> response) throws Exception {
    String status = Integer.toString(response.statusCode());
    String type = response.headers().firstValue("content-type").orElse("").replaceFirst(";.*", "");
    JsonNode responses = operation.definition().path("responses");
    JsonNode content =
        responses.path(responses.has(status) ? status : status.charAt(0) + "XX").path("content");
    if (!content.has(type) && !content.has("*/*")) {
      differences.add(operation + ": the file lacks the answer " + status + " " + type);
    } else if (type.equals("application/json")) {
      JsonNode schema = content.path(type).required("schema");
      check(operation + " answer " + status, schema, JSON.readTree(response.body()));
    }
  }

  private void check(String what, JsonNode schema, JsonNode value) {
    OpenApi.violations(schema, value).stream()
        .map(violation -> what + " " + violation)
        .filter(line -> !differences.contains(line))
        .forEach(differences::add);
  }

  private void compare(String what, List<String> inFile, List<String> inNode) {
    inNode.stream()
        .filter(one -> !inFile.contains(one))
        .forEach(one -> differences.add(what + ": only the node has " + one));
    inFile.stream()
        .filter(one -> !inNode.contains(one))
        .forEach(one -> differences.add(what + ": only the file has " + one));
  }

  private static List<String> names(JsonNode object) {
    return object.propertyStream().map(Map.Entry::getKey).toList();
  }

  /** Returns the items of a list, or the one value. */
  private static List<String> texts(JsonNode value) {
    return value.isValueNode()
        ? List.of(value.asText())
        : value.valueStream().map(JsonNode::asText).toList();
  }
}
