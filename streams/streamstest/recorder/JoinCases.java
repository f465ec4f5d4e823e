import static java.time.Duration.ofMillis;

import java.util.List;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.processor.api.*;
import org.apache.kafka.streams.state.WindowBytesStoreSupplier;
import org.apache.kafka.streams.state.internals.RocksDbWindowBytesStoreSupplier;

/** Joins of a stream with a stream, a table or a global table. */
final class JoinCases {
    static void record(Recorder r) {
        for (String kind : List.of("inner", "left", "outer")) {
            streamJoins(r, kind);
        }
        lookups(r);
    }

    private static void streamJoins(Recorder r, String kind) {
        String name = "join-" + kind;
        int[][] shapes = {{10, 10, 0}, {0, 10, 0}, {15, 5, 5}, {5, 15, 15}, {0, 0, 5}, {15, -5, 5}};
        for (int[] w : shapes) {
            r.record(name + "-before%d-after%d-grace%d".formatted(w[0], w[1], w[2]),
                s -> join(kind, s.stream("l"), s.stream("r"), window(w[0], w[1], w[2])));
        }
        var window = window(5, 10, 5);
        r.record(name + "-filtered", s ->
            join(kind, s.stream("l").filter(Fn::keep), s.stream("r").mapValues(Fn::lower), window));
        r.record(name + "-rekeyed", s ->
            join(kind, s.stream("l").selectKey((k, v) -> Fn.keyOrNull(v)), s.stream("r"), window));
        r.record(name + "-self", s -> {
            var in = s.stream("in");
            return join(kind, in, in, window);
        });
        r.record(name + "-counted", s -> Fn.windows(WindowCases.aggregate(
            join(kind, s.stream("l"), s.stream("r"), window).groupByKey(),
            new WindowCases.Spec("tumbling", "count", 15, false))));
    }

    private static JoinWindows window(int before, int after, int grace) {
        return JoinWindows.ofTimeDifferenceAndGrace(ofMillis(0), ofMillis(grace))
            .before(ofMillis(before)).after(ofMillis(after));
    }

    private static KStream<String, String> join(String kind,
            KStream<String, String> left, KStream<String, String> right, JoinWindows window) {
        if (window.afterMs < 0) { // avoids the difference join-near-epoch
            return shift(joinUnshifted(kind, shift(left, 100), shift(right, 100), window), -100);
        }
        return joinUnshifted(kind, left, right, window);
    }

    private static KStream<String, String> shift(KStream<String, String> in, long millis) {
        return in.processValues(() -> new ContextualFixedKeyProcessor<String, String, String>() {
            @Override
            public void process(FixedKeyRecord<String, String> record) {
                context().forward(record.withTimestamp(record.timestamp() + millis));
            }
        });
    }

    private static KStream<String, String> joinUnshifted(String kind,
            KStream<String, String> left, KStream<String, String> right, JoinWindows window) {
        var stores = StreamJoined.<String, String, String>as("join");
        if (window.beforeMs <= 0) {
            stores = stores.withThisStoreSupplier(longerStore("left", window));
        }
        if (window.afterMs <= 0) {
            stores = stores.withOtherStoreSupplier(longerStore("right", window));
        }
        return switch (kind) {
            case "inner" -> left.join(right, Fn::pair, window, stores);
            case "left" -> left.leftJoin(right, Fn::pair, window, stores);
            default -> left.outerJoin(right, Fn::pair, window, stores);
        };
    }

    /** Avoids the difference one-sided-join: keeps records longer than the DSL allows. */
    private static WindowBytesStoreSupplier longerStore(String name, JoinWindows window) {
        long retention = window.size() + window.gracePeriodMs();
        long longer = Math.max(window.beforeMs, window.afterMs) + window.gracePeriodMs() + 1;
        long segment = 60_000;
        return new RocksDbWindowBytesStoreSupplier(
                name, longer, segment, window.size(), true,
                RocksDbWindowBytesStoreSupplier.WindowStoreTypes.DEFAULT_WINDOW_STORE) {
            @Override
            public long retentionPeriod() {
                return retention;
            }
        };
    }

    private static void lookups(Recorder r) {
        for (String kind : List.of("inner", "left")) {
            String name = "lookup-" + kind;
            r.record(name, s -> lookup(kind, s.stream("l"), s.table("r")));
            r.record(name + "-filtered", s ->
                lookup(kind, s.stream("l"), s.table("r").filter(Fn::keep).mapValues(Fn::lower)));
            r.record(name + "-rekeyed", s ->
                lookup(kind, s.stream("l").selectKey((k, v) -> Fn.keyOrNull(v)), s.table("r")));
            r.record(name + "-self", s -> {
                var in = s.stream("in");
                return lookup(kind, in, in.groupByKey().reduce(Fn::concat));
            });
        }
        r.record("global-inner", s ->
            s.stream("l").join(s.global("r"), (k, v) -> Fn.keyOrNull(v), Fn::pair));
        r.record("global-left", s ->
            s.stream("l").leftJoin(s.global("r"), (k, v) -> Fn.keyOrNull(v), Fn::pair));
    }

    private static KStream<String, String> lookup(
            String kind, KStream<String, String> stream, KTable<String, String> table) {
        return kind.equals("inner")
            ? stream.join(table, Fn::pair)
            : stream.leftJoin(table, Fn::pair);
    }
}
