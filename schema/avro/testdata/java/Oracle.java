import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.*;
import java.nio.charset.StandardCharsets;
import java.util.*;
import org.apache.avro.*;
import org.apache.avro.generic.*;
import org.apache.avro.io.*;

/** Reads one case per line, and writes Apache Avro's results for it. See java_test.go. */
public class Oracle {
  public static void main(String[] args) throws IOException {
    ObjectMapper json = new ObjectMapper();
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    var out = new PrintStream(System.out, false, StandardCharsets.UTF_8);
    for (String line; (line = in.readLine()) != null; ) {
      JsonNode input = json.readTree(line);
      ObjectNode result = json.createObjectNode();
      Schema a = parse(input, "A", result), b = parse(input, "B", result);
      if (a != null && b != null) {
        result.put("AReadsB", verdict(a, b)).put("BReadsA", verdict(b, a));
      }
      if (a != null && input.has("Payload")) {
        result.put("Document", toJson(a, input.get("Payload").binaryValue()));
      }
      out.println(result);
    }
    out.flush();
  }

  /** Parses as a registry does: simple names are validated, but not namespaces or defaults. */
  static Schema parse(JsonNode input, String key, ObjectNode result) {
    if (!input.has(key)) return null;
    try {
      var parser = newParser();
      List<Schema> imports = new ArrayList<>();
      for (JsonNode text : input.path("Imports")) imports.add(parser.parse(text.textValue()));
      Schema schema = parser.parse(input.get(key).textValue());
      for (Schema type : parser.getTypes().values()) {
        List<String> names = new ArrayList<>(List.of(type.getName()));
        if (type.getType() == Schema.Type.ENUM) names.addAll(type.getEnumSymbols());
        if (type.getType() == Schema.Type.RECORD) type.getFields().forEach(f -> names.add(f.name()));
        for (String name : names) {
          if (!NameValidator.UTF_VALIDATOR.validate(name).isOK()) return null;
        }
      }
      // A registry must be able to parse the text that it stores.
      String printed = schema.toString(imports, false);
      parser = newParser();
      for (JsonNode text : input.path("Imports")) parser.parse(text.textValue());
      parser.parse(printed);
      result.put(key, printed);
      return schema;
    } catch (RuntimeException e) {
      return null;
    }
  }

  static Schema.Parser newParser() {
    return new Schema.Parser(NameValidator.NO_VALIDATION).setValidateDefaults(false);
  }

  static String verdict(Schema reader, Schema writer) {
    try {
      return SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getType().name();
    } catch (AvroRuntimeException e) {
      return "EXCEPTION";
    }
  }

  static String toJson(Schema schema, byte[] payload) throws IOException {
    var data = new GenericData().setFastReaderEnabled(false);
    var decoder = DecoderFactory.get().binaryDecoder(payload, null);
    var text = new ByteArrayOutputStream();
    try {
      Object value = new GenericDatumReader<>(schema, schema, data).read(null, decoder);
      var encoder = EncoderFactory.get().jsonEncoder(schema, text);
      new GenericDatumWriter<>(schema, data).write(value, encoder);
      encoder.flush();
    } catch (RuntimeException | StackOverflowError e) {
      return "";
    }
    return decoder.isEnd() ? text.toString(StandardCharsets.UTF_8) : "trailing bytes";
  }
}
