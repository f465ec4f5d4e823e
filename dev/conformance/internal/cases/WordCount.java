import java.io.FileReader;
import java.io.Reader;
import java.util.Arrays;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.Repartitioned;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.KeyValueStore;

/**
 * Counts the words of a topic's lines with Kafka Streams, and writes every count of every word.
 *
 * <p>Arguments: PROPERTIES-FILE LINES-TOPIC COUNTS-TOPIC PARTITIONS
 */
public final class WordCount {
    public static void main(String[] arguments) throws Exception {
        Properties properties = new Properties();
        try (Reader file = new FileReader(arguments[0])) {
            properties.load(file);
        }
        // Disable the cache to emit every count. Short segments let the broker compact the
        // changelog, from which the store is restored after each kill.
        Materialized<String, Long, KeyValueStore<Bytes, byte[]>> store =
            Materialized.<String, Long, KeyValueStore<Bytes, byte[]>>as("counts")
                .withCachingDisabled()
                .withLoggingEnabled(Map.of("segment.ms", "30000"));

        StreamsBuilder builder = new StreamsBuilder();
        builder.stream(arguments[1], Consumed.with(Serdes.String(), Serdes.String()))
            .flatMapValues(line -> Arrays.asList(line.split("[^a-z]+")))
            .filter((key, word) -> !word.isEmpty())
            .selectKey((key, word) -> word)
            .repartition(Repartitioned.with(Serdes.String(), Serdes.String())
                .withName("words")
                .withNumberOfPartitions(Integer.parseInt(arguments[3])))
            .groupByKey()
            .count(store)
            .toStream()
            .process(Stamp::new)
            .to(arguments[2], Produced.with(Serdes.String(), Serdes.String()));

        KafkaStreams streams = new KafkaStreams(builder.build(), properties);
        streams.setStateListener((now, before) -> {
            if (now == KafkaStreams.State.ERROR) {
                Runtime.getRuntime().halt(1);
            }
        });
        streams.start();
    }

    /** Stamps a count with the current time, which identifies the process that wrote it. */
    private static final class Stamp extends ContextualProcessor<String, Long, String, String> {
        @Override
        public void process(Record<String, Long> count) {
            context().forward(
                new Record<>(count.key(), count.value().toString(), System.currentTimeMillis()));
        }
    }
}
