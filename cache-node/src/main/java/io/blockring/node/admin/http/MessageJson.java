package io.blockring.node.admin.http;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.ser.std.StdSerializer;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.MapEntry;
import com.google.protobuf.Message;
import io.blockring.node.volumes.OperationException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;

/**
 * Messages between nodes as JSON, both ways, so that one schema serves both. Field names are in
 * camel case, every field is written, numbers are numbers (64-bit ones too, unlike in protobuf's
 * own JSON), values of enums are in lower case, and an optional field without a value is null.
 */
public final class MessageJson extends StdSerializer<Message> {
  private static final long serialVersionUID = 1L;

  public MessageJson() {
    super(Message.class);
  }

  @Override
  public void serialize(Message message, JsonGenerator json, SerializerProvider provider)
      throws IOException {
    json.writeStartObject();
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      json.writeFieldName(field.getJsonName());
      if (field.hasPresence() && !message.hasField(field)) {
        json.writeNull();
      } else if (field.isMapField()) {
        json.writeStartObject();
        for (Object entry : (Collection<?>) message.getField(field)) {
          MapEntry<?, ?> one = (MapEntry<?, ?>) entry;
          json.writeObjectField(String.valueOf(one.getKey()), one.getValue());
        }
        json.writeEndObject();
      } else if (field.isRepeated()) {
        json.writeStartArray();
        for (Object item : (Collection<?>) message.getField(field)) {
          write(item, json, provider);
        }
        json.writeEndArray();
      } else {
        write(message.getField(field), json, provider);
      }
    }
    json.writeEndObject();
  }

  private void write(Object value, JsonGenerator json, SerializerProvider provider)
      throws IOException {
    switch (value) {
      case Message nested -> serialize(nested, json, provider);
      case com.google.protobuf.Descriptors.EnumValueDescriptor name ->
          json.writeString(name.getName().toLowerCase(Locale.ROOT));
      default -> json.writeObject(value);
    }
  }

  /**
   * Sets the fields of a message that a JSON object names. What the object leaves out stays as it
   * is.
   *
   * @throws OperationException when a field is not known, or its value is not of the field's type
   */
  public static void read(JsonNode object, Message.Builder message) throws OperationException {
    List<FieldDescriptor> fields = message.getDescriptorForType().getFields();
    for (var entry : object.properties()) {
      String name = entry.getKey();
      Call.onlyKnown("field", name, fields.stream().map(FieldDescriptor::getJsonName).toList());
      FieldDescriptor field =
          fields.stream().filter(one -> one.getJsonName().equals(name)).findFirst().orElseThrow();
      message.setField(
          field,
          field.isRepeated() ? list(field, entry.getValue()) : value(field, entry.getValue()));
    }
  }

  private static List<Object> list(FieldDescriptor field, JsonNode array)
      throws OperationException {
    if (!array.isArray()) {
      throw OperationException.badInput(field.getJsonName(), array.toString(), "a list");
    }
    List<Object> items = new ArrayList<>(array.size());
    for (JsonNode item : array) {
      items.add(value(field, item));
    }
    return items;
  }

  private static Object value(FieldDescriptor field, JsonNode value) throws OperationException {
    boolean isCount =
        value.isIntegralNumber() && value.canConvertToLong() && value.longValue() >= 0;
    switch (field.getJavaType()) {
      case STRING -> {
        if (value.isTextual() && value.textValue().length() <= AdminLimits.MAX_PATH_BYTES) {
          return value.textValue();
        }
        throw wrong(field, value, "text of at most " + AdminLimits.MAX_PATH_BYTES + " characters");
      }
      case BOOLEAN -> {
        if (value.isBoolean()) {
          return value.booleanValue();
        }
        throw wrong(field, value, "true or false");
      }
      case INT -> {
        if (isCount && value.canConvertToInt()) {
          return value.intValue();
        }
        throw wrong(field, value, "a whole number from 0 to " + Integer.MAX_VALUE);
      }
      case LONG -> {
        if (isCount) {
          return value.longValue();
        }
        throw wrong(field, value, "a whole number from 0 to " + Long.MAX_VALUE);
      }
      default ->
          throw new IllegalArgumentException(field.getFullName() + " cannot be sent to this API");
    }
  }

  private static OperationException wrong(FieldDescriptor field, JsonNode value, String limit) {
    return OperationException.badInput(field.getJsonName(), value.toString(), limit);
  }
}
