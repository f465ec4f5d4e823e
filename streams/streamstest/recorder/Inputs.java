import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/** Generates the input records of a run. It knows only the name and topics of the topology. */
final class Inputs {
    record Input(String topic, String key, String value, long time, String header) {}

    private static final int RECORDS = 40;
    /** Includes an empty key and a key that is a prefix of another, to test store layouts. */
    private static final String[] KEYS = {"a", "b", "a", "ab", "b", "a", "ab", ""};
    /** Sizes, gaps and grace periods are multiples of this many milliseconds. */
    private static final int GRID = 5;

    private final Random random;
    private final int pace;
    private long latest;

    private Inputs(String topology, int run) {
        random = new Random(topology.hashCode() * 1_000_003L + run);
        pace = 2 + random.nextInt(9);
        // Windows near time 0 are special cases. RocksDB stores start a segment every minute.
        latest = run % 4 == 0 ? 59_950 : 0;
    }

    static List<Input> generate(String topology, List<String> topics, int run) {
        var generator = new Inputs(topology, run);
        var inputs = new ArrayList<Input>();
        while (inputs.size() < RECORDS) {
            inputs.add(generator.next(topics, inputs, run % 3 == 0));
        }
        // Closes every window, so that all pending results appear.
        for (String topic : topics) {
            inputs.add(new Input(topic, "z", "Z", generator.latest + 100, null));
        }
        return inputs;
    }

    static Input parse(String line) {
        String[] f = line.replace("\"\"", "").split(" ");
        Arrays.asList(f).replaceAll(field -> field.equals("null") ? null : field);
        return new Input(f[0], f[1], f[2], Long.parseLong(f[3]), f.length > 4 ? f[4] : null);
    }

    private Input next(List<String> topics, List<Input> earlier, boolean headers) {
        if (!earlier.isEmpty() && random.nextInt(25) == 0) {
            return earlier.get(earlier.size() - 1);
        }
        String topic = topics.get(random.nextInt(topics.size()));
        String key = random.nextInt(14) == 0 ? null : KEYS[random.nextInt(KEYS.length)];
        String value = switch (random.nextInt(32)) {
            case 0, 1, 2, 3 -> null;
            case 4 -> "";
            default -> Character.toString('A' + random.nextInt(26));
        };
        long time = Math.max(0, nextTime(earlier));
        latest = Math.max(latest, time);
        return new Input(topic, key, value, time, headers ? "" + earlier.size() : null);
    }

    private long nextTime(List<Input> earlier) {
        if (earlier.isEmpty()) {
            return latest + random.nextInt(3);
        }
        int back = 1 + random.nextInt(Math.min(4, earlier.size()));
        long recent = earlier.get(earlier.size() - back).time();
        int offByOne = random.nextInt(3) - 1;
        return switch (random.nextInt(20)) {
            case 0, 1 -> recent;
            case 2, 3, 4 -> latest - random.nextInt(10); // out of order
            case 5, 6 -> latest - 10 - random.nextInt(30); // usually late
            case 7, 8 -> (latest / GRID + random.nextInt(4) - 1) * GRID + offByOne; // window edge
            case 9, 10 -> recent + (random.nextInt(7) - 3) * GRID + offByOne; // gap or join edge
            case 11, 12 -> latest - (1 + random.nextInt(5)) * GRID + offByOne; // edge of grace
            case 13 -> latest + 10 + random.nextInt(25);
            default -> latest + random.nextInt(pace);
        };
    }
}
