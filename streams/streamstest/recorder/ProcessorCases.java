import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.processor.api.*;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.*;

/** The processor API. */
final class ProcessorCases {
    interface Step {
        void run(ProcessorContext<String, String> context, KeyValueStore<String, String> store,
            Record<String, String> record);
    }

    static void record(Recorder r) {
        r.record("process-context", s -> process(withStore(s).stream("in"), (c, store, in) -> {
            var source = c.recordMetadata().orElseThrow();
            var out = in.withTimestamp(in.timestamp() + 3)
                .withValue(source.topic() + ":" + source.offset() + "@" + c.currentStreamTimeMs());
            out.headers().add("h", Fn.zero(in.value()).getBytes(UTF_8));
            c.forward(out);
            c.forward(in);
        }));
        r.record("process-store", s -> process(withStore(s).stream("in"), ProcessorCases::swap));
        r.record("process-shared", s -> process(withStore(s).stream("l"), ProcessorCases::swap)
            .merge(process(s.stream("r"), ProcessorCases::scan)));
    }

    /** Stores a value and emits the previous one. */
    private static void swap(ProcessorContext<String, String> context,
            KeyValueStore<String, String> store, Record<String, String> in) {
        String previous = store.get(Fn.zero(in.key()));
        store.put(Fn.zero(in.key()), in.value());
        context.forward(in.withValue(previous));
    }

    /** Emits the whole store, a prefix and a range. */
    private static void scan(ProcessorContext<String, String> context,
            KeyValueStore<String, String> store, Record<String, String> in) {
        context.forward(in.withValue(list(store.all())
            + list(store.prefixScan("a", Serdes.String().serializer()))
            + list(store.range("ab", "c"))));
    }

    private static String list(KeyValueIterator<String, String> entries) {
        var text = new StringBuilder();
        try (entries) {
            entries.forEachRemaining(entry -> text.append(entry.key + ":" + entry.value + ","));
        }
        return text + "|";
    }

    private static Sources withStore(Sources s) {
        s.builder.addStateStore(Stores.keyValueStoreBuilder(
            Stores.persistentKeyValueStore("store"), Serdes.String(), Serdes.String()));
        return s;
    }

    private static KStream<String, String> process(KStream<String, String> in, Step step) {
        return in.process(() -> new ContextualProcessor<String, String, String, String>() {
            @Override
            public void process(Record<String, String> record) {
                step.run(context(), context().getStateStore("store"), record);
            }
        }, "store");
    }
}
