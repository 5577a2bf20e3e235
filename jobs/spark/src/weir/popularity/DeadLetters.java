package weir.popularity;

import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;

/**
 * Sends invalid records to the dead-letter topic, in the same format as the Go calculator.
 *
 * <p>A batch with invalid records is read a second time to extract them. They are rare, and this
 * keeps them out of the aggregation state.
 */
final class DeadLetters {
    /** Values are truncated to this size, so that a dead letter and its headers fit in one message (1 MB by default). */
    private static final int MOST_BYTES = 512 << 10;

    private final SparkSession spark;
    private final Brokers brokers;
    private final Arguments arguments;
    private final Grammar grammar;

    DeadLetters(SparkSession spark, Brokers brokers, Arguments arguments, Grammar grammar) {
        this.spark = spark;
        this.brokers = brokers;
        this.arguments = arguments;
        this.grammar = grammar;
    }

    /** Sends the invalid records in the given partitions and offset range. A replayed batch resends them with the same keys. */
    void send(Set<Integer> partitions, Map<Integer, Long> from, Map<Integer, Long> next) {
        Dataset<Row> records = spark.read()
                .format("kafka")
                .options(brokers.options())
                .option("kafka.isolation.level", "read_committed")
                .option("assign", "{\"" + arguments.topic() + "\":" + partitions + "}")
                .option("startingOffsets", Offsets.format(arguments.topic(), only(partitions, from)))
                .option("endingOffsets", Offsets.format(arguments.topic(), only(partitions, next)))
                .load();
        Visits.of(records, grammar)
                .where("reason is not null")
                .selectExpr(
                        "concat(partition, '/', offset) as key",
                        "substring(value, 1, " + MOST_BYTES + ") as value",
                        "filter(array("
                                + header("weir-reason", "reason") + ","
                                + header("weir-topic", "topic") + ","
                                + header("weir-partition", "partition") + ","
                                + header("weir-offset", "offset") + ","
                                + header("weir-timestamp", "unix_millis(timestamp)") + ","
                                + header("weir-cut-from-bytes", "if(length(value) > " + MOST_BYTES + ", length(value), null)")
                                + "), header -> header.value is not null) as headers")
                .write()
                .format("kafka")
                .options(brokers.options())
                .option("topic", arguments.deadLetterTopic())
                .save();
    }

    private static SortedMap<Integer, Long> only(Set<Integer> partitions, Map<Integer, Long> offsets) {
        SortedMap<Integer, Long> some = new TreeMap<>(offsets);
        some.keySet().retainAll(partitions);
        return some;
    }

    private static String header(String name, String value) {
        return "struct('" + name + "' as key, cast(cast(" + value + " as string) as binary) as value)";
    }
}
