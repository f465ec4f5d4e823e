import static java.time.Duration.ofMillis;

import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.kstream.*;

/** Minimal cases, without workarounds, in which Go differs. See ../oracle_differences_test.go. */
final class Differences {
    static void record(Recorder r) {
        var onClose = EmitStrategy.onWindowClose();
        var tumbling = TimeWindows.ofSizeWithNoGrace(ofMillis(10));
        var sliding = SlidingWindows.ofTimeDifferenceAndGrace(ofMillis(10), ofMillis(5));
        var sessions = SessionWindows.ofInactivityGapWithNoGrace(ofMillis(5));
        var join = JoinWindows.ofTimeDifferenceWithNoGrace(ofMillis(10));

        r.pin("expired-final-window", "rocksdb",
            s -> Fn.windows(in(s).windowedBy(tumbling).emitStrategy(onClose).count()),
            "in a A 1", "in a B 100", "in a C 110");
        r.pin("expired-final-session", "rocksdb",
            s -> Fn.windows(in(s).windowedBy(sessions).emitStrategy(onClose).count()),
            "in a A 59990", "in a B 60010", "in a C 60030");
        r.pin("filtered-window", "rocksdb",
            s -> Fn.windows(s.stream("in").filter(Fn::keep).groupBy((k, v) -> k)
                .windowedBy(tumbling).emitStrategy(onClose).count()),
            "in a A 1", "in a C 10");
        r.pin("filtered-join", "rocksdb",
            s -> s.stream("l").filter(Fn::keep).leftJoin(s.stream("r"), Fn::pair, join),
            "l a A 1", "l a C 30");
        r.pin("hidden-open-session", "rocksdb",
            s -> Fn.windows(in(s).windowedBy(sessions).count()),
            "in a A 10", "in b B 15", "in a C 10");
        r.pin("session-headers", "rocksdb",
            s -> Fn.windows(in(s).windowedBy(sessions).count()),
            "in a A 1 trace");
        r.pin("regrouped-session", "rocksdb",
            s -> countWindows(in(s).windowedBy(sessions).reduce(Fn::concat)),
            "in a A 1", "in a B 1");
        r.pin("regrouped-sliding", "rocksdb",
            s -> countWindows(in(s).windowedBy(sliding).reduce(Fn::concat)),
            "in a A 20", "in a B 23", "in a C 34");
        r.pin("empty-foreign-value", "rocksdb",
            s -> s.table("l").leftJoin(s.table("r"), Fn::keyOf, Fn::pair).toStream(),
            "r ab \"\" 1", "l a A 2");
        r.pin("repartition-null-key", "rocksdb", s -> s.stream("in").repartition(), "in null A 1");
        r.pin("memory-join-store", "memory",
            s -> s.stream("l").join(s.stream("r"), Fn::pair, join),
            "l a A 10", "l b null 40", "r a C 20");
        r.pin("one-sided-join", "rocksdb",
            s -> s.stream("l").join(s.stream("r"), Fn::pair, join.before(ofMillis(0))),
            "l a A 10", "l b B 20", "r a C 20");
        r.pin("join-near-epoch", "rocksdb",
            s -> s.stream("l").join(s.stream("r"), Fn::pair, join.after(ofMillis(-5))),
            "r a A 0", "l a B 3");
        r.pin("stale-foreign-result", "rocksdb",
            s -> s.stream("l").flatMapValues(Fn::expand).toTable()
                .join(s.table("r"), Fn::keyOrNull, Fn::pair).toStream(),
            "r b H 1", "l a Q 2", "l a C 3");
    }

    private static KGroupedStream<String, String> in(Sources s) {
        return s.stream("in").groupByKey();
    }

    private static KStream<String, String> countWindows(KTable<Windowed<String>, String> windows) {
        return Fn.updates(windows.groupBy((k, v) -> KeyValue.pair(k.key(), v)).count());
    }
}
