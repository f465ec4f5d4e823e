import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Properties;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers.*;
import org.apache.kafka.streams.test.TestRecord;

/** Writes a transcript of each topology. ../oracle_transcript_test.go describes the format. */
public final class Recorder {
    interface Case {
        /** Builds a topology and returns its output. */
        KStream<String, String> build(Sources sources);
    }

    private static final int RUNS = Integer.getInteger("runs", 4);
    private static final String ONLY = System.getProperty("only", ".*");
    private static final String STORES = System.getProperty("stores", "rocksdb");

    private final Path directory;

    private Recorder(Path directory) {
        this.directory = directory;
    }

    public static void main(String[] args) {
        var recorder = new Recorder(Path.of(args[0]));
        StreamCases.record(recorder);
        TableCases.record(recorder);
        WindowCases.record(recorder);
        JoinCases.record(recorder);
        VersionedCases.record(recorder);
        ProcessorCases.record(recorder);
        Differences.record(recorder);
        recorder.write("keys.list", Keys.generate(10 * RUNS));
    }

    /** Records generated inputs. */
    void record(String name, Case topology) {
        if (!name.matches(ONLY)) {
            return;
        }
        var text = new StringBuilder();
        for (int run = 1; run <= RUNS; run++) {
            text.append(run == 1 ? "" : "\n").append("run ").append(run).append('\n');
            int seed = run;
            drive(topology, settings(STORES), topics -> Inputs.generate(name, topics, seed), text);
        }
        write(name + ".txt", text);
    }

    /** Records fixed inputs of the form "topic key value time [header]". */
    void pin(String name, String stores, Case topology, String... inputs) {
        if (name.matches(ONLY)) {
            var text = new StringBuilder("run 1\n");
            var parsed = Stream.of(inputs).map(Inputs::parse).toList();
            drive(topology, settings(stores), topics -> parsed, text);
            write("differences/" + name + ".txt", text);
        }
    }

    private void write(String name, CharSequence text) {
        try {
            Files.createDirectories(directory.resolve(name).getParent());
            Files.writeString(directory.resolve(name), text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void drive(Case topology, Properties settings,
            Function<List<String>, List<Inputs.Input>> inputs, StringBuilder text) {
        var builder = new StreamsBuilder(new TopologyConfig(new StreamsConfig(settings)));
        var sources = new Sources(builder);
        topology.build(sources).to("out");
        var strings = new StringSerializer();
        try (var driver = new TopologyTestDriver(builder.build(), settings)) {
            var output = driver.createOutputTopic(
                "out", new StringDeserializer(), new StringDeserializer());
            for (var input : inputs.apply(sources.topics)) {
                var record = new TestRecord<>(
                    input.key(), input.value(), Instant.ofEpochMilli(input.time()));
                if (input.header() != null) {
                    record.headers().add("h", input.header().getBytes(UTF_8));
                }
                print(text, input.topic(), record);
                driver.createInputTopic(input.topic(), strings, strings).pipeInput(record);
                output.readRecordsToList().forEach(result -> print(text, " >", result));
            }
        }
    }

    private static Properties settings(String stores) {
        var settings = new Properties();
        settings.put("application.id", "oracle");
        settings.put("bootstrap.servers", "unused.invalid:1");
        settings.put("default.key.serde", Serdes.StringSerde.class);
        settings.put("default.value.serde", Serdes.StringSerde.class);
        settings.put("statestore.cache.max.bytes", 0);
        settings.put("__emit.interval.ms.kstreams.outer.join.spurious.results.fix__", 0L);
        settings.put("__emit.interval.ms.kstreams.windowed.aggregation__", 0L);
        settings.put("dsl.store.suppliers.class", switch (stores) {
            case "memory" -> InMemoryDslStoreSuppliers.class;
            case "rocksdb" -> RocksDBDslStoreSuppliers.class;
            default -> throw new IllegalArgumentException("-Dstores must be memory or rocksdb");
        });
        return settings;
    }

    private static void print(StringBuilder text, String prefix, TestRecord<String, String> r) {
        text.append(String.join(" ", prefix, token(r.key()), token(r.value()), "" + r.timestamp()));
        for (var header : r.headers()) {
            text.append(' ').append(header.key() + "=" + new String(header.value(), UTF_8));
        }
        text.append('\n');
    }

    private static String token(String text) {
        return text == null ? "null" : text.isEmpty() ? "\"\"" : text;
    }
}
