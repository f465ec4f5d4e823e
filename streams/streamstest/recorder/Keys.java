import java.util.HexFormat;
import java.util.Random;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.kstream.internals.*;
import org.apache.kafka.streams.processor.StreamPartitioner;
import org.apache.kafka.streams.processor.internals.DefaultStreamPartitioner;

/** Lists keys, one per line: codec, key, encoding in hexadecimal, partition of 12 and of 101. */
final class Keys {
    private static final int[] ALPHABET = {'a', 'b', 'Z', '7', 0xe9, 0x65e5, 0x1f600};

    static String generate(int count) {
        var random = new Random(1);
        var text = new StringBuilder();
        var strings = new StringSerializer();
        for (int i = 0; i < count; i++) {
            var builder = new StringBuilder();
            random.ints(i % 11, 0, ALPHABET.length)
                .forEach(letter -> builder.appendCodePoint(ALPHABET[letter]));
            String word = builder.toString();
            long number = random.nextLong() >> random.nextInt(64);
            long start = random.nextLong() >>> (22 + random.nextInt(42));
            text.append(plain("string", word, strings))
                .append(plain("int64", number, new LongSerializer()))
                .append(plain("int32", (int) number, new IntegerSerializer()))
                .append(plain("decimal", Long.toString(number), strings))
                .append(windowed("time", word, new TimeWindow(start, start + 10),
                    new TimeWindowedSerializer<>(strings)))
                .append(windowed("session", word, new SessionWindow(start, start + i),
                    new SessionWindowedSerializer<>(strings)));
        }
        return text.toString();
    }

    private static <K> String plain(String codec, K key, Serializer<K> serializer) {
        return line(codec + " " + key, key, serializer, new DefaultStreamPartitioner<>(serializer));
    }

    private static String windowed(
            String codec, String key, Window window, WindowedSerializer<String> serializer) {
        return line(codec + " " + key + "@" + window.start() + "-" + window.end(),
            new Windowed<>(key, window), serializer, new WindowedStreamPartitioner<>(serializer));
    }

    private static <K> String line(
            String label, K key, Serializer<K> serializer, StreamPartitioner<K, Void> partitioner) {
        String line = label + " " + HexFormat.of().formatHex(serializer.serialize("out", key));
        for (int count : new int[] {12, 101}) {
            line += " " + partitioner.partitions("out", key, null, count).get().iterator().next();
        }
        return line + "\n";
    }
}
