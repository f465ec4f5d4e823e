import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;

/**
 * Groups orders by the last digit of their IDs, through a repartition topic, and aggregates each
 * group to a list of IDs. Its argument is the processing.guarantee. The cache and the commit
 * interval have their defaults, and main is that of Kafka's tutorial, except that it exits after
 * an error.
 */
public class Batches {
    public static void main(String[] args) {
        Properties props = new Properties();
        props.put(StreamsConfig.APPLICATION_ID_CONFIG, "batches");
        props.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, System.getenv("ODRADEK_BOOTSTRAP"));
        props.put(StreamsConfig.STATE_DIR_CONFIG, System.getenv("ODRADEK_SIM_DIR"));
        props.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, args[0]);
        props.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.String().getClass());
        props.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.String().getClass());

        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream("orders")
            .mapValues(order -> order.replaceAll(".*\"id\":\"(\\w+)\".*", "$1"))
            .groupBy((key, id) -> id.substring(id.length() - 1))
            .reduce((ids, id) -> ids + " " + id)
            .toStream()
            .to("batches");

        KafkaStreams streams = new KafkaStreams(builder.build(), props);
        CountDownLatch latch = new CountDownLatch(1);
        streams.setStateListener((state, previous) -> {
            if (state == KafkaStreams.State.ERROR) {
                latch.countDown();
            }
        });
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            streams.close();
            latch.countDown();
        }));
        try {
            streams.start();
            latch.await();
        } catch (Throwable e) {
            System.exit(1);
        }
        System.exit(0);
    }
}
