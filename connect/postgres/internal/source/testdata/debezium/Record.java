// Records Debezium's events for each entry of cases.json. See README.md.
import com.fasterxml.jackson.databind.*;
import com.fasterxml.jackson.databind.node.*;
import io.debezium.connector.postgresql.PostgresConnectorTask;
import java.io.*;
import java.lang.reflect.Proxy;
import java.nio.file.*;
import java.sql.DriverManager;
import java.util.*;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.source.*;
import org.apache.kafka.connect.storage.OffsetStorageReader;

public class Record {
  static final ObjectMapper json = new ObjectMapper();
  static final JsonConverter converter = new JsonConverter();
  static String port;

  public static void main(String[] args) throws Exception {
    port = args[0];
    TimeZone.setDefault(TimeZone.getTimeZone("UTC"));
    converter.configure(Map.of("replace.null.with.default", "false"), false);
    int status = 0;
    for (var c : json.readTree(new File("cases.json")).properties()) {
      try (var out = new PrintWriter(c.getKey() + ".jsonl", "UTF-8")) {
        record("case_" + c.getKey(), c.getValue(), out);
      } catch (Exception e) {
        e.printStackTrace();
        status = 1;
      }
    }
    System.exit(status);
  }

  static void record(String database, JsonNode settings, PrintWriter out) throws Exception {
    execute("postgres", "DROP DATABASE IF EXISTS " + database);
    execute("postgres", "CREATE DATABASE " + database);
    execute(database, Files.readString(Path.of("setup.sql")));
    var config = new HashMap<>(Map.of("name", database, "topic.prefix", "db",
        "connector.class", "io.debezium.connector.postgresql.PostgresConnector",
        "database.hostname", "127.0.0.1", "database.port", port, "database.user", "postgres",
        "database.dbname", database, "slot.name", database, "plugin.name", "pgoutput"));
    settings.properties().forEach(s -> config.put(s.getKey(), s.getValue().asText()));
    var task = new PostgresConnectorTask();
    var offsets = stub(OffsetStorageReader.class, Map.of("offsets", new HashMap<>()));
    task.initialize(
        stub(SourceTaskContext.class, Map.of("configs", config, "offsetStorageReader", offsets)));
    task.start(config);
    var schemas = new HashMap<String, JsonNode>();
    for (boolean done = false; !done; ) {
      for (var r : Objects.requireNonNullElse(task.poll(), List.<SourceRecord>of())) {
        var event = json.createObjectNode().put("topic", r.topic());
        put(event, "key", r.keySchema(), r.key(), schemas);
        put(event, "value", r.valueSchema(), r.value(), schemas);
        r.headers().forEach(h -> put(event, h.key(), h.schema(), h.value(), schemas));
        out.println(event);
        if (event.at("/value/source/snapshot").asText().equals("last")) {
          execute(database, Files.readString(Path.of("changes.sql")));
        }
        done |= settings.has("provide.transaction.metadata")
            ? event.at("/value/data_collections").toString().contains("done")
            : r.topic().endsWith("done");
      }
    }
    task.stop();
  }

  // Adds a key, value or header to the event, with its schema unless that repeats in the topic.
  static void put(ObjectNode event, String name, Schema schema, Object value,
      Map<String, JsonNode> schemas) {
    byte[] bytes = converter.fromConnectData("", schema, value);
    if (bytes == null) return;
    try {
      var tree = json.readTree(bytes);
      event.set(name, tree.get("payload"));
      if (!tree.get("schema").equals(schemas.put(event.get("topic") + name, tree.get("schema")))) {
        event.set(name + " schema", tree.get("schema"));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static <T> T stub(Class<T> type, Map<String, Object> results) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type},
        (self, method, arguments) -> results.get(method.getName())));
  }

  static void execute(String database, String sql) throws Exception {
    var url = "jdbc:postgresql://127.0.0.1:" + port + "/" + database + "?user=postgres";
    try (var connection = DriverManager.getConnection(url)) {
      connection.createStatement().execute(sql);
    }
  }
}
