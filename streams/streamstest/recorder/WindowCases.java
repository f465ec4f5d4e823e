import static java.time.Duration.ofDays;
import static java.time.Duration.ofMillis;

import java.util.List;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.*;
import org.apache.kafka.streams.state.internals.RocksDbTimeOrderedSessionBytesStoreSupplier;

/** Windowed aggregations. */
final class WindowCases {
    record Spec(String kind, String fold, int grace, boolean onClose) {}

    static void record(Recorder r) {
        for (String kind : List.of("tumbling", "hopping", "sliding", "session")) {
            for (String fold : List.of("count", "reduce", "aggregate")) {
                for (int grace : List.of(0, 15)) {
                    for (boolean onClose : List.of(false, true)) {
                        var spec = new Spec(kind, fold, grace, onClose);
                        r.record(kind + "-" + fold + "-grace" + grace + (onClose ? "-close" : ""),
                            s -> Fn.windows(aggregate(s.stream("in").groupByKey(), spec)));
                    }
                }
            }
            // A filter here would show the difference filtered-window.
            r.record(kind + "-rekeyed", s -> Fn.windows(aggregate(
                s.stream("in").groupBy((k, v) -> Fn.keyOf(v)),
                new Spec(kind, "reduce", 5, true))));
            // The extra table avoids the differences regrouped-sliding and regrouped-session.
            var updating = new Spec(kind, "reduce", 5, false);
            r.record(kind + "-regrouped", s -> Fn.updates(
                Fn.windows(aggregate(s.stream("in").groupByKey(), updating)).toTable()
                    .groupBy((k, v) -> KeyValue.pair(k.split("@")[0], v)).count()));
        }
    }

    static KTable<Windowed<String>, ?> aggregate(KGroupedStream<String, String> in, Spec spec) {
        var grace = ofMillis(spec.grace());
        var emit = spec.onClose() ? EmitStrategy.onWindowClose() : EmitStrategy.onWindowUpdate();
        if (spec.kind().equals("session")) {
            var sessions = in.windowedBy(SessionWindows.ofInactivityGapAndGrace(ofMillis(5), grace))
                .emitStrategy(emit);
            return switch (spec.fold()) {
                case "count" -> sessions.count(sessionStore(spec));
                case "reduce" -> sessions.reduce(Fn::concat, sessionStore(spec));
                default -> sessions.aggregate(
                    () -> "^", Fn::add, (k, a, b) -> a + b, sessionStore(spec));
            };
        }
        var windows = (switch (spec.kind()) {
            case "tumbling" -> in.windowedBy(TimeWindows.ofSizeAndGrace(ofMillis(10), grace));
            case "hopping" -> in.windowedBy(
                TimeWindows.ofSizeAndGrace(ofMillis(15), grace).advanceBy(ofMillis(10)));
            default -> in.windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(ofMillis(10), grace));
        }).emitStrategy(emit);
        return switch (spec.fold()) {
            case "count" -> windows.count(windowStore());
            case "reduce" -> windows.reduce(Fn::concat, windowStore());
            default -> windows.aggregate(() -> "^", Fn::add, windowStore());
        };
    }

    /** The long retention avoids the difference expired-final-window. */
    private static <V> Materialized<String, V, WindowStore<Bytes, byte[]>> windowStore() {
        return Materialized.<String, V, WindowStore<Bytes, byte[]>>as("t").withRetention(ofDays(1));
    }

    /**
     * 1 ms more than the default retention avoids the difference hidden-open-session, and a single
     * segment avoids expired-final-session.
     */
    private static <V> Materialized<String, V, SessionStore<Bytes, byte[]>> sessionStore(Spec s) {
        long retention = 5 + s.grace() + 1;
        if (!s.onClose()) {
            return Materialized.<String, V, SessionStore<Bytes, byte[]>>as("t")
                .withRetention(ofMillis(retention));
        }
        var supplier = new RocksDbTimeOrderedSessionBytesStoreSupplier("t", retention, true) {
            @Override
            public long segmentIntervalMs() {
                return ofDays(1).toMillis();
            }
        };
        return Materialized.as(supplier);
    }
}
