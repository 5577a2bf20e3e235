package weir.popularity;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Command-line flags, given as {@code --name value} or {@code --name=value}. The names match the Go calculator's. */
record Arguments(
        String brokers,
        String topic,
        String snapshotTopic,
        String deadLetterTopic,
        String stateDirectory,
        String store,
        Duration interval,
        Duration resultsInterval,
        int top,
        long maxOffsetsPerTrigger,
        Weights weights) {

    private static final Pattern DURATION_PART = Pattern.compile("([0-9]+[.]?[0-9]*|[.][0-9]+)(ms|s|m|h)");
    private static final Map<String, Integer> MILLIS = Map.of("ms", 1, "s", 1000, "m", 60_000, "h", 3_600_000);

    /** Parses and validates the flags. Throws an IllegalArgumentException if one is invalid. */
    static Arguments parse(String[] args) {
        Map<String, String> values = new TreeMap<>(Map.ofEntries(
                Map.entry("bootstrap-server", "127.0.0.1:9092"),
                Map.entry("topic", "user-behavior-topic"),
                Map.entry("snapshot-topic", ""),
                Map.entry("dead-letter-topic", ""),
                Map.entry("state-dir", "popularity-state"),
                Map.entry("store", ""),
                Map.entry("interval", "2s"),
                Map.entry("results-interval", "1m"),
                Map.entry("top", "10"),
                Map.entry("max-offsets-per-trigger", "100000"),
                Map.entry("weights", "0.8,0.8,1")));
        read(args, values);
        String topic = values.get("topic");
        Arguments arguments = new Arguments(
                values.get("bootstrap-server"),
                topic,
                values.get("snapshot-topic").isEmpty() ? topic + ".spark.popularity" : values.get("snapshot-topic"),
                values.get("dead-letter-topic").isEmpty() ? topic + ".spark.dead-letter" : values.get("dead-letter-topic"),
                values.get("state-dir"),
                values.get("store"),
                convert(values, "interval", Arguments::duration),
                convert(values, "results-interval", Arguments::duration),
                convert(values, "top", text -> number(text, 1, 400)), // the ranking must fit in one snapshot message
                convert(values, "max-offsets-per-trigger", text -> number(text, 1, Integer.MAX_VALUE)),
                convert(values, "weights", Weights::parse));
        arguments.check();
        return arguments;
    }

    private static void read(String[] args, Map<String, String> values) {
        for (int i = 0; i < args.length; i++) {
            String[] pair = args[i].replaceFirst("^--?", "").split("=", 2);
            if (!args[i].startsWith("-") || !values.containsKey(pair[0])) {
                throw new IllegalArgumentException("unexpected argument \"" + args[i] + "\"; supported flags: --" + String.join(", --", values.keySet()));
            }
            if (pair.length == 1 && ++i == args.length) {
                throw new IllegalArgumentException("--" + pair[0] + " requires a value");
            }
            values.put(pair[0], pair.length == 2 ? pair[1] : args[i]);
        }
    }

    private static <T> T convert(Map<String, String> values, String name, Function<String, T> conversion) {
        try {
            return conversion.apply(values.get(name));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("invalid --" + name + " " + values.get(name) + ": " + e.getMessage(), e);
        }
    }

    private static int number(String text, int least, int most) {
        if (text.matches("0*[0-9]{1,10}")) {
            long number = Long.parseLong(text);
            if (least <= number && number <= most) {
                return (int) number;
            }
        }
        throw new IllegalArgumentException("must be an integer between " + least + " and " + most);
    }

    /** Parses a duration in Go syntax, such as 2s, 500ms or 1m30s. */
    private static Duration duration(String text) {
        Matcher part = DURATION_PART.matcher(text);
        double millis = 0;
        int end = 0;
        while (part.find() && part.start() == end) {
            millis += Double.parseDouble(part.group(1)) * MILLIS.get(part.group(2));
            end = part.end();
        }
        if (end != text.length() || millis < 10) {
            throw new IllegalArgumentException("must be a duration of at least 10ms, such as 2s or 1m");
        }
        return Duration.ofMillis((long) millis);
    }

    private void check() {
        if (!brokers.matches("[^,]+:[0-9]+(,[^,]+:[0-9]+)*")) {
            throw new IllegalArgumentException("invalid --bootstrap-server " + brokers + ": expected a comma-separated list of host:port");
        }
        if (topic.isEmpty() || stateDirectory.isEmpty()) {
            throw new IllegalArgumentException("--topic and --state-dir must not be empty");
        }
        if (topic.equals(snapshotTopic) || topic.equals(deadLetterTopic) || snapshotTopic.equals(deadLetterTopic)) {
            throw new IllegalArgumentException("--topic, --snapshot-topic and --dead-letter-topic must all be different");
        }
        if (!store.isEmpty() && !store.matches("postgres(ql)?://.*")) {
            throw new IllegalArgumentException("invalid --store: expected postgres://user@host/database");
        }
    }
}
