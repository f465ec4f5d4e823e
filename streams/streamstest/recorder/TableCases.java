import java.util.function.Function;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.kstream.*;

/** Tables, aggregations without windows, and joins between tables. */
final class TableCases {
    static void record(Recorder r) {
        steps(r);
        aggregations(r);
        regroupings(r);
        joins(r);
        foreignKeyJoins(r);
    }

    private static void table(Recorder r, String name, Function<Sources, KTable<String, ?>> build) {
        r.record(name, s -> Fn.updates(build.apply(s)));
    }

    private static void steps(Recorder r) {
        table(r, "table-source", s -> s.table("in"));
        table(r, "table-filter", s -> s.table("in").filter(Fn::keep));
        table(r, "table-mapvalues", s -> s.table("in").mapValues(Fn::lower));
        table(r, "table-mapvalues-null", s -> s.table("in").mapValues(Fn::orNull));
        table(r, "table-materialized", s ->
            changes(s.table("in").mapValues(Fn::orNull, Materialized.as("t"))));
        table(r, "table-from-stream", s -> s.stream("in").toTable(Materialized.as("t")));
        table(r, "table-from-rekeyed", s -> s.stream("in").selectKey((k, v) -> Fn.keyOf(v))
            .toTable(Materialized.as("t")));
    }

    private static void aggregations(Recorder r) {
        table(r, "group-count", s -> s.stream("in").groupByKey().count());
        table(r, "group-reduce", s -> s.stream("in").groupByKey().reduce(Fn::concat));
        table(r, "group-aggregate", s -> s.stream("in").groupByKey().aggregate(() -> "^", Fn::add));
        table(r, "group-aggregate-null", s -> s.stream("in").groupByKey()
            .aggregate(() -> "^", (k, v, a) -> Fn.orNull(Fn.add(k, v, a))));
        table(r, "group-reduce-null", s -> s.stream("in").groupByKey()
            .reduce((a, v) -> Fn.orNull(a + v)));
        table(r, "group-reduce-filter", s -> s.stream("in").groupByKey().reduce(Fn::concat)
            .filter(Fn::keep));
        table(r, "group-wordcount", s -> s.stream("in").flatMapValues(Fn::expand)
            .groupBy((k, v) -> Fn.keyOf(v)).count());
        table(r, "group-by-null", s -> s.stream("in").groupBy((k, v) -> Fn.keyOrNull(v)).count());
    }

    private static void regroupings(Recorder r) {
        table(r, "regroup-count", s -> regroup(s.table("in")).count());
        table(r, "regroup-reduce", s -> regroup(s.table("in"))
            .reduce((a, v) -> Fn.change(a, "+", v), (a, v) -> Fn.change(a, "-", v)));
        table(r, "regroup-aggregate", s -> changes(s.table("in")));
        table(r, "regroup-null", s -> s.table("in")
            .groupBy((k, v) -> KeyValue.pair(Fn.keyOrNull(v), Fn.orNull(v))).count());
        table(r, "regroup-after-filter", s ->
            changes(s.table("in").filter(Fn::keep).mapValues(Fn::lower)));
        table(r, "regroup-after-reduce", s ->
            regroup(s.stream("in").groupByKey().reduce(Fn::concat)).count());
        table(r, "regroup-after-inner", s -> changes(s.table("l").join(s.table("r"), Fn::pair)));
        table(r, "regroup-after-left", s -> changes(s.table("l").leftJoin(s.table("r"), Fn::pair)));
        table(r, "regroup-after-outer", s ->
            changes(s.table("l").outerJoin(s.table("r"), Fn::pair)));
        table(r, "regroup-after-foreign", s ->
            changes(foreign("inner", s.table("l"), s.table("r"))));
    }

    private static KGroupedTable<String, String> regroup(KTable<String, String> table) {
        return table.groupBy((k, v) -> KeyValue.pair(Fn.keyOf(v), v));
    }

    static KTable<String, String> changes(KTable<String, String> table) {
        return regroup(table).aggregate(
            () -> "^", (k, v, a) -> Fn.change(a, "+", v), (k, v, a) -> Fn.change(a, "-", v));
    }

    private static void joins(Recorder r) {
        for (String kind : new String[] {"inner", "left", "outer"}) {
            String name = "tablejoin-" + kind;
            table(r, name, s -> join(kind, s.table("l"), s.table("r")));
            table(r, name + "-filtered", s -> join(kind,
                s.table("l").filter(Fn::keep), s.table("r").mapValues(Fn::lower).filter(Fn::keep)));
            table(r, name + "-three", s ->
                join(kind, join(kind, s.table("l"), s.table("r")), s.table("x")));
            table(r, name + "-self", s -> {
                var in = s.table("in");
                return join(kind, in, in.filter(Fn::keep));
            });
        }
    }

    static KTable<String, String> join(
            String kind, KTable<String, String> left, KTable<String, String> right) {
        return switch (kind) {
            case "inner" -> left.join(right, Fn::pair);
            case "left" -> left.leftJoin(right, Fn::pair);
            default -> left.outerJoin(right, Fn::pair);
        };
    }

    private static void foreignKeyJoins(Recorder r) {
        for (String kind : new String[] {"inner", "left"}) {
            String name = "foreign-" + kind;
            table(r, name, s -> foreign(kind, s.table("l"), s.table("r")));
            table(r, name + "-filtered", s -> foreign(kind,
                s.table("l").filter(Fn::keep), s.table("r").mapValues(Fn::lower).filter(Fn::keep)));
            table(r, name + "-self", s -> {
                var in = s.table("in");
                return foreign(kind, in, in);
            });
            // Two updates of a row per input record: the response to the first one is stale.
            table(r, name + "-stale", s -> foreign(kind,
                s.stream("l").flatMapValues(Fn::expand).toTable(Materialized.as("t")),
                s.table("r")));
        }
    }

    static KTable<String, String> foreign(
            String kind, KTable<String, String> left, KTable<String, String> right) {
        Function<String, String> key = Fn::keyOrNull;
        // The prefix avoids the difference empty-foreign-value.
        var padded = right.mapValues(v -> "=" + v);
        ValueJoiner<String, String, String> pair = (l, r) -> Fn.pair(l, r).replace("=", "");
        return kind.equals("inner")
            ? left.join(padded, key, pair, Materialized.as("joined"))
            : left.leftJoin(padded, key, pair, Materialized.as("joined"));
    }
}
