package io.blockring.node.admin.http;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.StdSerializer;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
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

  /** Writes only ASCII, because some tools end a line at other characters. */
  public static final ObjectMapper MAPPER =
      JsonMapper.builder()
          .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
          .addModule(new SimpleModule().addSerializer(new MessageJson()))
          .build();

  private MessageJson() {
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
      } else if (message.getField(field) instanceof EnumValueDescriptor name) {
        json.writeString(name.getName().toLowerCase(Locale.ROOT));
      } else {
        provider.defaultSerializeValue(message.getField(field), json);
      }
    }
    json.writeEndObject();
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
    String name = field.getJsonName();
    Call.Fields one = new Call.Fields(MAPPER.createObjectNode().set(name, value));
    return switch (field.getJavaType()) {
      case STRING -> one.text(name);
      case BOOLEAN -> one.flag(name);
      case INT -> (int) one.wholeNumber(name, 0, Integer.MAX_VALUE);
      case LONG -> one.wholeNumber(name, 0, Long.MAX_VALUE);
      default -> throw new IllegalArgumentException(name + " cannot be sent to this API");
    };
  }
}
