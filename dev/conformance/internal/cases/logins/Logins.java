import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Runs the attempts that ../security_logins.go describes, with Kafka's Java clients. */
public class Logins {
    static final String SECURITY = "org.apache.kafka.common.security.";

    public static void main(String[] arguments) throws Exception {
        var lines = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = lines.readLine()) != null; ) {
            String[] f = line.split("\t");
            try {
                Properties settings = settings(f[0], f[1], f[2], f[3], f[4], f[5]);
                System.out.println("read " + exchange(settings, f[6], f[7]));
            } catch (Exception failure) {
                String causes = "";
                for (Throwable t = failure; t != null; t = t.getCause()) {
                    causes += " " + t;
                }
                System.out.println("failed" + causes.replace('\n', ' '));
            }
        }
    }

    static Properties settings(String address, String protocol, String mechanism, String authority,
            String certificate, String secret) throws Exception {
        var p = new Properties();
        p.put("bootstrap.servers", address);
        p.put("security.protocol", protocol);
        p.put("ssl.truststore.type", "PEM");
        p.put("ssl.truststore.location", authority);
        p.put("fetch.max.wait.ms", "10");
        if (protocol.equals("SSL")) {
            p.put("ssl.keystore.type", "PEM");
            p.put("ssl.keystore.location", certificate);
            return p;
        }
        p.put("sasl.mechanism", mechanism);
        if (mechanism.equals("OAUTHBEARER")) {
            Path file = Files.writeString(Path.of(certificate).resolveSibling("token"), secret);
            String url = file.toUri().toString();
            System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.urls", url);
            p.put("sasl.oauthbearer.token.endpoint.url", url);
            p.put("sasl.login.callback.handler.class",
                    SECURITY + "oauthbearer.OAuthBearerLoginCallbackHandler");
            p.put("sasl.jaas.config", SECURITY + "oauthbearer.OAuthBearerLoginModule required;");
        } else {
            String module = mechanism.equals("PLAIN") ? "plain.Plain" : "scram.Scram";
            p.put("sasl.jaas.config", SECURITY + module
                    + "LoginModule required username=\"admin\" password=\"" + secret + "\";");
        }
        return p;
    }

    static String exchange(Properties settings, String topic, String value) throws Exception {
        var out = new StringSerializer();
        try (var producer = new KafkaProducer<>(settings, out, out)) {
            producer.send(new ProducerRecord<>(topic, value)).get();
        }
        var in = new StringDeserializer();
        try (var consumer = new KafkaConsumer<>(settings, in, in)) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            consumer.seekToBeginning(consumer.assignment());
            return consumer.poll(Duration.ofMinutes(1)).iterator().next().value();
        }
    }
}
