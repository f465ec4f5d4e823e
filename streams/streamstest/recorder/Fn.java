import java.util.Collections;
import java.util.List;
import java.util.Locale;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.kstream.*;

/** The callbacks of the topologies. ../oracle_callbacks_test.go has the same ones in Go. */
final class Fn {
    /** Returns what a Go callback receives for a string: the zero value for null. */
    static String zero(String s) {
        return s == null ? "" : s;
    }

    static int sum(String s) {
        return zero(s).chars().sum();
    }

    static boolean keep(Object key, String value) {
        return sum(value) % 3 != 1;
    }

    /** Keeps null, for which Go does not call the function of a MapValues. */
    static String lower(String value) {
        return value == null ? null : value.toLowerCase(Locale.ROOT);
    }

    /** Keeps null, for which Go does not call the function of a FlatMapValues. */
    static List<String> expand(String value) {
        if (value == null) {
            return Collections.singletonList(null);
        }
        return List.of(value + "1", value + "2").subList(0, (sum(value) + 1) % 3);
    }

    static String keyOf(String value) {
        return List.of("a", "b", "ab").get(sum(value) % 3);
    }

    static String keyOrNull(String value) {
        return sum(value) % 5 == 1 ? null : keyOf(value);
    }

    static String orNull(String value) {
        return sum(value) % 4 == 1 ? null : value;
    }

    static String concat(String a, String b) {
        return zero(a) + zero(b);
    }

    /** Appends to an aggregate. The result shows which records it has, and in which order. */
    static String add(Object key, String value, String aggregate) {
        return aggregate + (zero(value).isEmpty() ? "_" : value);
    }

    /** Appends a change to an aggregate that shows its most recent changes. */
    static String change(String aggregate, String sign, String value) {
        String all = aggregate + sign + value;
        return all.substring(Math.max(0, all.length() - 10));
    }

    static String pair(String left, String right) {
        return (left == null ? "?" : left) + "+" + (right == null ? "?" : right);
    }

    static <V> KStream<String, String> updates(KTable<String, V> table) {
        return table.toStream().mapValues(v -> v == null ? null : v.toString());
    }

    static <V> KStream<String, String> windows(KTable<Windowed<String>, V> table) {
        return table.toStream().map((k, v) -> KeyValue.pair(
            k.key() + "@" + k.window().start() + "-" + k.window().end(),
            v == null ? null : v.toString()));
    }
}
