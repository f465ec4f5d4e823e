import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Consumes numbered jobs in a share group and prints "JOB DELIVERY_COUNT" for each delivery.
 *
 * <p>Arguments: BOOTSTRAP GROUP TOPIC MODE DELIVERIES. Mode "implicit" accepts every job.
 * "explicit" acknowledges like jobAcknowledgement in share_queue.go. "renew" holds the last
 * job for longer than the lock duration before it accepts it. Holding an earlier one would let the
 * locks of prefetched jobs expire.
 */
public class ShareWorker {
    public static void main(String[] args) throws InterruptedException {
        String mode = args[3];
        int remaining = Integer.parseInt(args[4]);
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", args[0],
            "group.id", args[1],
            "share.acknowledgement.mode", mode.equals("implicit") ? "implicit" : "explicit",
            "enable.metrics.push", false);
        var text = new StringDeserializer();
        try (var consumer = new KafkaShareConsumer<>(settings, text, text)) {
            consumer.subscribe(List.of(args[2]));
            int renewals = mode.equals("renew") ? 6 : 0;
            while (remaining > 0) {
                var records = consumer.poll(Duration.ofMillis(200));
                for (var partition : records.partitions()) {
                    for (var record : records.records(partition)) {
                        int job = Integer.parseInt(record.value());
                        int count = record.deliveryCount().orElseThrow();
                        if (remaining == 1 && renewals-- > 0) {
                            Thread.sleep(consumer.acquisitionLockTimeoutMs().orElseThrow() / 5);
                            consumer.acknowledge(record, AcknowledgeType.RENEW);
                            continue;
                        }
                        if (mode.equals("explicit")) {
                            consumer.acknowledge(record, acknowledgement(job, count));
                        } else if (mode.equals("renew")) {
                            consumer.acknowledge(record, AcknowledgeType.ACCEPT);
                        }
                        System.out.println(job + " " + count);
                        remaining--;
                    }
                    // If one commitSync reaches several brokers, Kafka 4.4's client loses a renewal
                    // unless its response arrives last, and then poll returns no more records.
                    if (mode.equals("renew")) {
                        commit(consumer);
                    }
                }
                commit(consumer);
            }
        }
    }

    private static void commit(KafkaShareConsumer<?, ?> consumer) {
        for (var error : consumer.commitSync().values()) {
            if (error.isPresent()) {
                throw error.get();
            }
        }
    }

    private static AcknowledgeType acknowledgement(int job, int count) {
        if (job == 0 || job % 10 == 1 && count == 1) {
            return AcknowledgeType.RELEASE;
        }
        return job % 10 == 2 ? AcknowledgeType.REJECT : AcknowledgeType.ACCEPT;
    }
}
