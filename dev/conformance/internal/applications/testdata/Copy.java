import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Copies orders to invoices exactly once. Its argument is the group protocol.
 *
 * <p>Any error ends the process. The next one aborts the open transaction.
 */
public class Copy {
    public static void main(String[] args) {
        String bootstrap = System.getenv("ODRADEK_BOOTSTRAP");
        Map<String, Object> producing = Map.of(
            "bootstrap.servers", bootstrap,
            "transactional.id", "copy-" + System.getenv("ODRADEK_SIM_INSTANCE"));
        Map<String, Object> consuming = Map.of(
            "bootstrap.servers", bootstrap,
            "group.id", "copy",
            "group.protocol", args[0],
            "auto.offset.reset", "earliest",
            "enable.auto.commit", false,
            "isolation.level", "read_committed");
        var serializer = new StringSerializer();
        var deserializer = new StringDeserializer();
        var producer = new KafkaProducer<>(producing, serializer, serializer);
        var consumer = new KafkaConsumer<>(consuming, deserializer, deserializer);
        producer.initTransactions();
        consumer.subscribe(List.of("orders"));
        while (true) {
            var records = consumer.poll(Duration.ofSeconds(1));
            if (records.isEmpty()) {
                continue;
            }
            var membership = consumer.groupMetadata();
            producer.beginTransaction();
            for (var record : records) {
                producer.send(new ProducerRecord<>("invoices", record.key(), record.value()));
            }
            producer.sendOffsetsToTransaction(records.nextOffsets(), membership);
            producer.commitTransaction();
        }
    }
}
