import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.github.erosb.jsonsKema.JsonParser;
import com.github.erosb.jsonsKema.PrepopulatedSchemaClient;
import com.github.erosb.jsonsKema.SchemaLoaderConfig;
import com.github.erosb.jsonsKema.Validator;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.Predicate;
import org.json.JSONObject;
import org.json.JSONTokener;

/** Reports what the libraries of Confluent's registry make of the examples of java_test.go. */
public class Oracle {
  public static void main(String[] arguments) throws Exception {
    var json = JsonMapper.builder()
        .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
        .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
        .nodeFactory(new JsonNodeFactory(true))
        .build();
    var results = json.createArrayNode();
    for (JsonNode example : json.readTree(System.in)) {
      var result = results.addObject();
      Predicate<String> validator;
      try {
        JsonNode schema = json.readTree(example.get("Schema").asText());
        String text = json.writeValueAsString(schema);
        boolean modern = schema.path("$schema").asText().contains("/draft/20");
        validator = modern ? skema(text) : everit(text);
        result.put("Text", text);
      } catch (Exception | Error rejected) {
        result.put("Error", rejected.toString());
        continue;
      }
      var verdicts = result.putArray("Valid");
      for (JsonNode document : example.get("Documents")) {
        try {
          verdicts.add(validator.test(document.asText()));
        } catch (Exception | Error invalid) {
          verdicts.add(false);
        }
      }
    }
    System.out.write(json.writeValueAsString(results).getBytes(StandardCharsets.UTF_8));
    System.out.flush();
  }

  static InputStream download(Object url) {
    throw new IllegalArgumentException("nothing is downloaded: " + url);
  }

  static Predicate<String> everit(String text) {
    var schema = org.everit.json.schema.loader.SchemaLoader.builder()
        .draftV7Support()
        .useDefaults(true)
        .schemaClient(Oracle::download)
        .schemaJson(new JSONObject(text))
        .build().load().build();
    return document -> {
      schema.validate(new JSONTokener(document).nextValue());
      return true;
    };
  }

  static Predicate<String> skema(String text) {
    var metaschemas = new PrepopulatedSchemaClient(Oracle::download, Map.of());
    var config = new SchemaLoaderConfig(metaschemas, URI.create("mem://input"));
    var loader = new com.github.erosb.jsonsKema.SchemaLoader(new JsonParser(text).parse(), config);
    var schema = loader.load();
    return document ->
        Validator.forSchema(schema).validate(new JsonParser(document).parse()) == null;
  }
}
