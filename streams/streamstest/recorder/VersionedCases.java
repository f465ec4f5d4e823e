import static java.time.Duration.ofMillis;

import java.util.List;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;

/** Versioned tables. Their stores are in RocksDB, whatever -Dstores is. */
final class VersionedCases {
    static void record(Recorder r) {
        r.record("versioned-source", s -> table(s, "in", 15).toStream());
        r.record("versioned-filter", s -> table(s, "in", 15).filter(Fn::keep).toStream());
        r.record("versioned-regroup", s ->
            TableCases.changes(table(s, "in", 15).filter(Fn::keep)).toStream());
        for (String kind : List.of("inner", "left")) {
            lookups(r, kind);
            r.record("versioned-foreign-" + kind, s ->
                TableCases.foreign(kind, table(s, "l", 15), table(s, "r", 15)).toStream());
        }
        for (String kind : List.of("inner", "left", "outer")) {
            r.record("versioned-tablejoin-" + kind, s -> TableCases.join(
                kind, table(s, "l", 15), table(s, "r", 15).filter(Fn::keep)).toStream());
        }
        r.record("versioned-tablejoin-mixed", s ->
            TableCases.join("outer", table(s, "l", 15), s.table("r")).toStream());
    }

    private static void lookups(Recorder r, String kind) {
        String name = "versioned-lookup-" + kind;
        for (int retention : new int[] {0, 15, 100}) {
            r.record(name + "-retention" + retention,
                s -> lookup(kind, s.stream("l"), table(s, "r", retention)));
        }
        r.record(name + "-filtered", s ->
            lookup(kind, s.stream("l"), table(s, "r", 30).filter(Fn::keep).mapValues(Fn::lower)));
        r.record(name + "-materialized", s -> lookup(kind, s.stream("l"),
            s.stream("r").toTable(store("r", 30)).filter(Fn::keep, store("t", 15))));
    }

    private static KStream<String, String> lookup(
            String kind, KStream<String, String> left, KTable<String, String> right) {
        return kind.equals("inner") ? left.join(right, Fn::pair) : left.leftJoin(right, Fn::pair);
    }

    private static KTable<String, String> table(Sources s, String topic, int retention) {
        s.topics.add(topic);
        return s.builder.table(topic, store(topic, retention));
    }

    private static Materialized<String, String, KeyValueStore<Bytes, byte[]>> store(
            String name, int retention) {
        return Materialized.as(Stores.persistentVersionedKeyValueStore(name, ofMillis(retention)));
    }
}
