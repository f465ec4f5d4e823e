import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.processor.TimestampExtractor;

/** Stateless steps. */
final class StreamCases {
    static void record(Recorder r) {
        r.record("stream-filter", s -> s.stream("in").filter(Fn::keep));
        r.record("stream-mapvalues", s -> s.stream("in").mapValues(Fn::lower));
        r.record("stream-mapvalues-null", s -> s.stream("in").mapValues(Fn::orNull));
        r.record("stream-selectkey", s -> s.stream("in").selectKey((k, v) -> Fn.keyOf(v)));
        r.record("stream-map", s -> s.stream("in")
            .map((k, v) -> KeyValue.pair(Fn.zero(v), Fn.zero(k))));
        r.record("stream-flatmapvalues", s -> s.stream("in").flatMapValues(Fn::expand));
        r.record("stream-flatmap", s -> s.stream("in").flatMap((k, v) ->
            Fn.expand(Fn.zero(v)).stream().map(part -> KeyValue.pair(part, Fn.zero(k))).toList()));
        r.record("stream-merge", s -> s.stream("l").merge(s.stream("r").mapValues(Fn::lower)));
        r.record("stream-repartition", s -> s.stream("in").repartition());
        r.record("stream-eventtime", s -> {
            s.topics.add("in");
            return s.builder.stream("in", Consumed.with((TimestampExtractor) (in, partitionTime) ->
                in.value() == null ? in.timestamp() : Fn.sum((String) in.value())));
        });
        r.record("stream-fanout", s -> {
            var in = s.stream("in");
            var first = in.mapValues(Fn::lower);
            return in.filter(Fn::keep).merge(first);
        });
        r.record("stream-branch", s -> {
            var branches = s.stream("in").split(Named.as("b"))
                .branch((k, v) -> "a".equals(k)).branch(Fn::keep).noDefaultBranch();
            return branches.get("b1").merge(branches.get("b2").mapValues(Fn::lower));
        });
    }
}
