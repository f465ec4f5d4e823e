import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.*;

/** Declares the input topics of a topology, and lists them for the input generator. */
final class Sources {
    final StreamsBuilder builder;
    final List<String> topics = new ArrayList<>();

    Sources(StreamsBuilder builder) {
        this.builder = builder;
    }

    KStream<String, String> stream(String topic) {
        topics.add(topic);
        return builder.stream(topic);
    }

    KTable<String, String> table(String topic) {
        topics.add(topic);
        return builder.table(topic, Materialized.as(topic));
    }

    GlobalKTable<String, String> global(String topic) {
        topics.add(topic);
        return builder.globalTable(topic, Materialized.as(topic));
    }
}
