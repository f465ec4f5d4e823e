import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Properties;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;

/** The topologies of queries.go. Arguments: query, store, broker address, state directory. */
public class Queries {
    static final String INPUT = "input", OUTPUT = "java-output";
    static final Duration WINDOW = Duration.ofSeconds(10), HOP = Duration.ofSeconds(2);
    static final Duration GRACE = Duration.ofSeconds(10);
    static final Set<String> STATES = Set.of("OR", "ID", "CA");

    record Bid(long auction, long bidder, long price, String extra) {}

    record Entity(long id, long category, String name, String city, String state, String extra) {
        boolean isPerson() { return category == 0; }
    }

    record HotItem(long auction, long bids) {}

    static final Serde<Long> LONG = Serdes.Long();
    static final Serde<String> STRING = Serdes.String();
    static final Serde<Bid> BID = serde(
        b -> {
            byte[] extra = b.extra.getBytes(UTF_8);
            return ByteBuffer.allocate(25 + extra.length).putLong(b.auction).putLong(b.bidder)
                .putLong(b.price).put((byte) extra.length).put(extra);
        },
        in -> new Bid(in.getLong(), in.getLong(), in.getLong(), text(in)));
    static final Serde<Entity> ENTITY = serde(
        e -> { throw new UnsupportedOperationException("no query writes entities"); },
        in -> new Entity(in.getLong(), in.getLong(), text(in), text(in), text(in), text(in)));
    static final Serde<HotItem> HOT_ITEM = serde(
        h -> ByteBuffer.allocate(16).putLong(h.auction).putLong(h.bids),
        in -> new HotItem(in.getLong(), in.getLong()));

    static <T> Serde<T> serde(Function<T, ByteBuffer> encode, Function<ByteBuffer, T> decode) {
        return Serdes.serdeFrom(
            (topic, value) -> value == null ? null : encode.apply(value).array(),
            (topic, data) -> data == null ? null : decode.apply(ByteBuffer.wrap(data)));
    }

    static String text(ByteBuffer in) {
        int length = in.get() & 0xff, start = in.position();
        in.position(start + length);
        return new String(in.array(), start, length, UTF_8);
    }

    static void wordCount(StreamsBuilder b) {
        b.stream(INPUT, Consumed.with(STRING, STRING))
            .flatMapValues(line -> Arrays.asList(line.split(" ")))
            .map((key, word) -> KeyValue.pair(word, ""))
            .groupByKey(Grouped.with("words", STRING, STRING))
            .count(Materialized.as("counts"))
            .toStream().to(OUTPUT, Produced.with(STRING, LONG));
    }

    static void currencyConversion(StreamsBuilder b) {
        b.stream(INPUT, Consumed.with(LONG, BID))
            .mapValues(bid -> new Bid(bid.auction, bid.bidder, bid.price * 908 / 1000, bid.extra))
            .to(OUTPUT, Produced.with(LONG, BID));
    }

    static void localItems(StreamsBuilder b) {
        var entities = b.stream(INPUT, Consumed.with(LONG, ENTITY));
        var sellers = entities.filter((id, e) -> e.isPerson() && STATES.contains(e.state))
            .mapValues(e -> e.name + "," + e.city + "," + e.state)
            .toTable(Materialized.with(LONG, STRING));
        entities.filter((id, e) -> e.category == 10)
            .join(sellers, (auction, seller) -> seller + "," + auction.id)
            .to(OUTPUT, Produced.with(LONG, STRING));
    }

    static void hotItems(StreamsBuilder b) {
        b.stream(INPUT, Consumed.with(LONG, BID))
            .groupByKey()
            .windowedBy(TimeWindows.ofSizeAndGrace(WINDOW, GRACE).advanceBy(HOP))
            .count(Materialized.as("bids"))
            .toStream()
            .map((w, bids) -> KeyValue.pair(w.window().start(), new HotItem(w.key(), bids)))
            .groupByKey(Grouped.with("windows", LONG, HOT_ITEM))
            .reduce((x, y) -> y.bids > x.bids || y.bids == x.bids && y.auction < x.auction ? y : x)
            .toStream().to(OUTPUT, Produced.with(LONG, HOT_ITEM));
    }

    static void newUsers(StreamsBuilder b) {
        var entities = b.stream(INPUT, Consumed.with(LONG, ENTITY));
        var names = entities.filter((id, e) -> e.isPerson()).mapValues(e -> e.name);
        var auctions = entities.filter((id, e) -> !e.isPerson()).mapValues(e -> e.id);
        names.join(auctions, (name, auction) -> name + "," + auction,
                JoinWindows.ofTimeDifferenceAndGrace(WINDOW, GRACE),
                StreamJoined.with(LONG, STRING, LONG))
            .to(OUTPUT, Produced.with(LONG, STRING));
    }

    static void userSessions(StreamsBuilder b) {
        b.stream(INPUT, Consumed.with(LONG, BID))
            .map((auction, bid) -> KeyValue.pair(bid.bidder, ""))
            .groupByKey(Grouped.with("bidders", LONG, STRING))
            .windowedBy(SessionWindows.ofInactivityGapAndGrace(WINDOW, GRACE))
            .count(Materialized.as("sessions"))
            .toStream()
            .to(OUTPUT, Produced.with(new WindowedSerdes.SessionWindowedSerde<>(LONG), LONG));
    }

    public static void main(String[] args) throws Exception {
        var p = new Properties();
        p.put("application.id", "java");
        p.put("bootstrap.servers", args[2]);
        p.put("state.dir", args[3]);
        p.put("processing.guarantee", "exactly_once_v2");
        p.put("commit.interval.ms", 100);
        p.put("producer.batch.size", 256 << 10);
        if (args[1].equals("memory")) {
            p.put("dsl.store.suppliers.class",
                BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers.class);
        }
        var builder = new StreamsBuilder(new TopologyConfig(new StreamsConfig(p)));
        switch (args[0]) {
            case "wordcount" -> wordCount(builder);
            case "q1" -> currencyConversion(builder);
            case "q3" -> localItems(builder);
            case "q5" -> hotItems(builder);
            case "q8" -> newUsers(builder);
            case "q11" -> userSessions(builder);
            default -> throw new IllegalArgumentException("unknown query " + args[0]);
        }
        var streams = new KafkaStreams(builder.build(), p);
        streams.setUncaughtExceptionHandler(e -> {
            e.printStackTrace();
            Runtime.getRuntime().halt(1);
            return null;
        });
        streams.start();
        System.in.read(); // until the benchmark closes the pipe
        Runtime.getRuntime().halt(0);
    }
}
