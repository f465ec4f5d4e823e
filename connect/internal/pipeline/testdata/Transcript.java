// Records the "java" lines of java.txt. With the jars of Kafka Connect and Debezium in CLASSPATH:
//
//     java Transcript.java java.txt
//
// The first line of java-2.7.txt names the older version that it needs.
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.*;
import java.util.*;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.*;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.*;
import org.apache.kafka.connect.transforms.Transformation;
import org.apache.kafka.connect.transforms.predicates.Predicate;

public class Transcript {
    public static void main(String[] args) throws Exception {
        var inputs = new HashMap<String, String>();
        var lines = new ArrayList<String>();
        String use = "";
        for (String line : Files.readAllLines(Path.of(args[0]))) {
            String[] words = line.split(" ", 2);
            if (!words[0].equals("java")) lines.add(line);
            switch (words[0]) {
                case "let" -> inputs.put(words[1].split(" ")[0], words[1].split(" ", 2)[1]);
                case "use" -> use = words[1];
                case "in" -> {
                    try {
                        lines.add("java " + run(use, expand(inputs, words[1])));
                    } catch (RuntimeException e) {
                        lines.add("java error");
                    }
                }
            }
        }
        Files.write(Path.of(args[0]), lines);
    }

    static String expand(Map<String, String> inputs, String input) {
        String[] words = input.split(" ", 2);
        String named = inputs.get(words[0]);
        return named == null ? input : named.replace("@", words[words.length - 1]);
    }

    @SuppressWarnings("unchecked")
    static String run(String use, String input) throws ReflectiveOperationException {
        String[] parts = use.split("; ");
        String name = parts[0];
        var settings = new HashMap<String, String>();
        for (int i = 1; i < parts.length; i++) {
            settings.put(parts[i].split("=")[0], parts[i].split("=", 2)[1]);
        }
        var format = new HashMap<>(Map.of("schemas.enable", "" + input.contains("\"payload\""),
            "replace.null.with.default", "false"));
        if (name.equals("JsonConverter")) format.putAll(settings);
        var json = new JsonConverter();
        json.configure(format, false);
        var value = json.toConnectData("", input.equals("nil") ? null : input.getBytes(UTF_8));
        boolean keyed = name.contains("Logical");
        var key = new SchemaAndValue(Schema.OPTIONAL_STRING_SCHEMA, "k");
        if (keyed) {
            var schema = SchemaBuilder.struct().field("k", Schema.INT32_SCHEMA).build();
            key = new SchemaAndValue(schema, new Struct(schema).put("k", 1));
        }
        ConnectRecord<?> r = name.equals("EventRouter") // a SinkRecord must have a partition
            ? new SourceRecord(null, null, "db.orders", 3, key.schema(), key.value(),
                value.schema(), value.value(), 1700000000123L)
            : new SinkRecord("db.orders", 3, key.schema(), key.value(), value.schema(),
                value.value(), 17, 1700000000123L, TimestampType.CREATE_TIME);
        r.headers().addString("h", "1");
        if (!name.endsWith("Converter")) {
            String prefix = name.equals("EventRouter") ? "io.debezium.transforms.outbox."
                : keyed || name.endsWith("State") ? "io.debezium.transforms."
                : "org.apache.kafka.connect.transforms.";
            Object step = Class.forName(prefix + name).getConstructor().newInstance();
            ((org.apache.kafka.common.Configurable) step).configure(settings);
            if (step instanceof Predicate) r = ((Predicate) step).test(r) ? null : r;
            else r = ((Transformation) step).apply(r);
        }
        if (r == null) return "dropped";
        Converter strings = new StringConverter(), out = name.equals("StringConverter") ? strings : json;
        var keys = keyed ? new JsonConverter() : strings;
        keys.configure(Map.of(), true);
        String result = r.topic() + " | " + text(keys.fromConnectData("", r.keySchema(), r.key()))
            + " | " + text(out.fromConnectData("", r.valueSchema(), r.value()));
        for (var h : r.headers()) {
            result += " | " + h.key() + "="
                + text(new SimpleHeaderConverter().fromConnectHeader("", "", h.schema(), h.value()));
        }
        if (name.equals("EventRouter")) {
            result += " | partition " + r.kafkaPartition() + " at " + r.timestamp();
        }
        return result;
    }

    static String text(byte[] bytes) {
        return bytes == null ? "nil" : new String(bytes, UTF_8);
    }
}
