import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Field;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;

/**
 * Prints the layout of Kafka's own requests and responses in all versions, each with a sample encoded by Kafka. To
 * regenerate kafkaSchemas.json, first run any spec with Kafka 3.9.1, which downloads Kafka's jars. Then run:
 *
 *   JARS=$(dirname "$(find .cluster/jars -name kafka-clients-3.9.1.jar | head -1)")
 *   java -cp "$JARS/*" spec/support/testing/KafkaSchemas.java > spec/fixtures/testing/kafkaSchemas.json
 *
 * Given arguments of the form API=VERSION, the program prints only those APIs, each from that version on. A second
 * fixture covers the versions that 3.9.1 lacks or that contain nullable structs. Create it with JARS set to the jars
 * of Kafka 4.4.0:
 *
 *   java -cp "$JARS/*" spec/support/testing/KafkaSchemas.java OFFSET_COMMIT=10 DESCRIBE_CONFIGS=1 \
 *     CONSUMER_GROUP_HEARTBEAT=0 CONSUMER_GROUP_DESCRIBE=1 > spec/fixtures/testing/kafka4Schemas.json
 */
public class KafkaSchemas {
  private static final ApiMessageType[] APIS = {
    ApiMessageType.PRODUCE, ApiMessageType.FETCH, ApiMessageType.LIST_OFFSETS, ApiMessageType.METADATA,
    ApiMessageType.OFFSET_COMMIT, ApiMessageType.OFFSET_FETCH, ApiMessageType.FIND_COORDINATOR,
    ApiMessageType.JOIN_GROUP, ApiMessageType.HEARTBEAT, ApiMessageType.LEAVE_GROUP, ApiMessageType.SYNC_GROUP,
    ApiMessageType.DESCRIBE_GROUPS, ApiMessageType.LIST_GROUPS, ApiMessageType.API_VERSIONS,
    ApiMessageType.INIT_PRODUCER_ID, ApiMessageType.DELETE_GROUPS, ApiMessageType.OFFSET_FOR_LEADER_EPOCH,
    ApiMessageType.SASL_HANDSHAKE, ApiMessageType.SASL_AUTHENTICATE, ApiMessageType.CONSUMER_GROUP_DESCRIBE,
    ApiMessageType.OFFSET_DELETE,
  };

  /** The values in a sample are derived from this counter, so that each field gets a different value. */
  private static int count;

  public static void main(String[] args) {
    StringJoiner apis = new StringJoiner(",\n", "[\n", "\n]");
    if (args.length == 0) for (ApiMessageType api : APIS) apis.add(schema(api, 0));
    for (String arg : args) {
      String[] parts = arg.split("=");
      apis.add(schema(ApiMessageType.valueOf(parts[0]), Integer.parseInt(parts[1])));
    }
    System.out.println(apis);
  }

  private static String schema(ApiMessageType api, int oldest) {
    return "{\"key\": " + api.apiKey() + ", \"name\": \"" + api.name + "\",\n\"requestHeaders\": \""
        + headers(api, true) + "\", \"responseHeaders\": \"" + headers(api, false) + "\",\n\"request\": "
        + layouts(api.requestSchemas(), oldest) + ",\n\"response\": " + layouts(api.responseSchemas(), oldest) + "}";
  }

  /** Returns one digit for each version of the API: the header version that its request or response uses. */
  private static String headers(ApiMessageType api, boolean isRequest) {
    StringBuilder digits = new StringBuilder();
    for (short version = 0; version < api.requestSchemas().length; version++) {
      digits.append(isRequest ? api.requestHeaderVersion(version) : api.responseHeaderVersion(version));
    }
    return digits.toString();
  }

  /** Returns the layouts of all versions as JSON. Consecutive versions with the same layout share an entry. */
  private static String layouts(Schema[] schemas, int oldest) {
    StringJoiner all = new StringJoiner(",\n", "[\n", "\n]");
    for (int first = oldest, next; first < schemas.length; first = next) {
      String fields = fields(schemas[first]);
      for (next = first + 1; next < schemas.length && fields(schemas[next]).equals(fields); next++) {}
      all.add("{\"first\": " + first + ", \"last\": " + (next - 1) + ", \"fields\": \"" + fields
          + "\",\n  \"sample\": \"" + sample(schemas[first]) + "\"}");
    }
    return all.toString();
  }

  /**
   * Lists a schema's fields in order. In flexible versions, the tagged fields and their tags follow in angle brackets.
   */
  private static String fields(Schema schema) {
    StringJoiner all = new StringJoiner(" ", "{", "}");
    for (BoundField bound : schema.fields()) {
      Type type = bound.def.type;
      all.add(type instanceof TaggedFields ? tagged((TaggedFields) type) : camelCase(bound.def.name) + ":" + name(type));
    }
    return all.toString();
  }

  private static String tagged(TaggedFields section) {
    StringJoiner all = new StringJoiner(" ", "<", ">");
    fieldsOf(section).forEach((tag, field) -> all.add(tag + "=" + camelCase(field.name) + ":" + name(field.type)));
    return all.toString();
  }

  private static String name(Type type) {
    if (type instanceof Schema) return fields((Schema) type) + (type.isNullable() ? "?" : "");
    if (!type.isArray()) return type.toString();
    return "[" + name(type.arrayElementType().get()) + "]" + (type.isNullable() ? "?" : "");
  }

  private static String camelCase(String name) {
    StringBuilder result = new StringBuilder();
    for (String word : name.split("_")) {
      result.append(result.length() == 0 ? word : Character.toUpperCase(word.charAt(0)) + word.substring(1));
    }
    return result.toString();
  }

  private static String sample(Schema schema) {
    count = 0;
    Struct struct = filled(schema);
    ByteBuffer bytes = ByteBuffer.allocate(schema.sizeOf(struct));
    schema.write(bytes, struct);
    return Base64.getEncoder().encodeToString(bytes.array());
  }

  private static Struct filled(Schema schema) {
    Struct struct = new Struct(schema);
    for (BoundField bound : schema.fields()) struct.set(bound, value(bound.def.type));
    return struct;
  }

  private static Object value(Type type) {
    count++;
    if (type instanceof Schema) return filled((Schema) type);
    if (type instanceof TaggedFields) {
      Map<Integer, Object> values = new TreeMap<>();
      fieldsOf((TaggedFields) type).forEach((tag, field) -> values.put(tag, value(field.type)));
      return values;
    }
    // Make about every fifth nullable value null, so that the samples cover nulls too.
    if (type.isNullable() && count % 5 == 0) return null;
    if (type.isArray()) {
      Type element = type.arrayElementType().get();
      return new Object[] {value(element), value(element)};
    }
    switch (type.toString()) {
      case "BOOLEAN": return true;
      case "INT8": return (byte) -count;
      case "INT16": return (short) (count - 300);
      case "INT32": return count << 20;
      case "INT64": return (1L << 40) - count;
      case "UUID": return new Uuid(count, -count);
      case "STRING": case "COMPACT_STRING": case "NULLABLE_STRING": case "COMPACT_NULLABLE_STRING":
        return "ü" + count;
      case "BYTES": case "COMPACT_BYTES":
        return ByteBuffer.wrap(new byte[] {1, (byte) count});
      case "RECORDS": case "COMPACT_RECORDS":
        return type.read(ByteBuffer.wrap(type == Type.RECORDS
            ? new byte[] {0, 0, 0, 3, 2, (byte) count, 3} : new byte[] {4, 2, (byte) count, 3}));
      default: throw new IllegalArgumentException(type.toString());
    }
  }

  /** Gets the tagged fields by reflection, because Kafka's API reveals only how many there are. */
  @SuppressWarnings("unchecked")
  private static Map<Integer, Field> fieldsOf(TaggedFields section) {
    try {
      java.lang.reflect.Field fields = TaggedFields.class.getDeclaredField("fields");
      fields.setAccessible(true);
      return new TreeMap<>((Map<Integer, Field>) fields.get(section));
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException(error);
    }
  }
}
