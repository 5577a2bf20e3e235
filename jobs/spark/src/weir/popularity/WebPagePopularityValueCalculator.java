package weir.popularity;

import static org.apache.spark.sql.functions.expr;

import java.util.Map;
import java.util.OptionalLong;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Uuid;
import org.apache.spark.SparkConf;
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.Trigger;

/**
 * The article's calculator. It computes the popularity of each page over all visits and reports
 * the most popular pages at a fixed interval.
 *
 * <p>Each visit is counted exactly once, even if a process is killed. Spark's checkpoint holds the
 * offsets and totals of each batch, and an interrupted batch is replayed with the same records.
 */
public final class WebPagePopularityValueCalculator {
    private WebPagePopularityValueCalculator() {}

    public static void main(String[] args) throws Exception {
        Arguments arguments;
        try {
            arguments = Arguments.parse(args);
        } catch (IllegalArgumentException e) {
            System.err.println("weir-popularity-spark: " + e.getMessage());
            System.exit(2);
            return;
        }
        // Each state partition adds a task to every batch. The partition count cannot be changed later.
        SparkConf settings = new SparkConf().setIfMissing("spark.sql.shuffle.partitions", "3");
        run(SparkSession.builder().config(settings).getOrCreate(), arguments);
    }

    /** Runs the streaming query until it fails. */
    private static void run(SparkSession spark, Arguments arguments) throws Exception {
        Visits.register(spark);
        Path directory = new Path(arguments.stateDirectory());
        Configuration hadoop = spark.sparkContext().hadoopConfiguration();
        Identity identity;
        Uuid snapshotTopicId;
        Brokers brokers = Brokers.at(arguments.brokers());
        try (Admin admin = Admin.create(Map.<String, Object>copyOf(brokers.settings()))) {
            // Check that the output topics exist; otherwise they would be auto-created with the wrong settings.
            snapshotTopicId = Topics.describe(admin, arguments.snapshotTopic()).topicId();
            Topics.describe(admin, arguments.deadLetterTopic());
            identity = Identity.open(new Path(directory, "identity.json"), hadoop, admin, arguments.topic());
        }
        Checkpoint checkpoint = new Checkpoint(new Path(directory, "checkpoint"), hadoop, arguments.topic());
        Grammar grammar = Grammar.open(new Path(directory, "grammar.json"), hadoop, checkpoint, arguments.topic());
        PageSums pages = new PageSums();
        OptionalLong last = checkpoint.lastBatch();
        if (last.isPresent()) {
            pages.update(checkpoint.sums(spark), checkpoint.offsets(last.getAsLong()));
        }
        try (SnapshotTopic snapshots = new SnapshotTopic(brokers, arguments.snapshotTopic(), identity, grammar);
                PostgresStore store = arguments.store().isEmpty() ? null : new PostgresStore(arguments.store(), identity, arguments.weights())) {
            // Republish all pages if the snapshot topic was deleted and recreated.
            Path published = new Path(directory, "published-to-" + snapshotTopicId);
            FileSystem files = published.getFileSystem(hadoop);
            if (!files.exists(published)) {
                snapshots.publishAll(pages);
                files.createNewFile(published);
            }
            BatchResults results = new BatchResults(checkpoint, identity, pages, new DeadLetters(spark, brokers, arguments, grammar), snapshots, store);
            StreamingQuery query = sums(visits(spark, brokers, arguments, identity, grammar))
                    .writeStream()
                    .outputMode("update")
                    .option("checkpointLocation", checkpoint.location())
                    .trigger(Trigger.ProcessingTime(arguments.interval().toMillis()))
                    .foreachBatch((VoidFunction2<Dataset<Row>, Long>) results::publish)
                    .start();
            IntervalResults interval = new IntervalResults(pages, snapshots, new ParquetResults(spark, new Path(directory, "results"), arguments.weights()), arguments);
            while (!query.awaitTermination(arguments.interval().toMillis())) {
                interval.publish();
            }
        }
    }

    private static Dataset<Row> visits(SparkSession spark, Brokers brokers, Arguments arguments, Identity identity, Grammar grammar) {
        return Visits.of(spark.readStream()
                .format("kafka")
                .options(brokers.options())
                .option("kafka.isolation.level", "read_committed")
                .option("subscribe", arguments.topic())
                .option("startingOffsets", Offsets.format(arguments.topic(), identity.first()))
                .option("maxOffsetsPerTrigger", arguments.maxOffsetsPerTrigger())
                .load(), grammar);
    }

    /** Returns the running totals as {@link PageSum} rows. A row with a null page counts a partition's invalid records. */
    private static Dataset<Row> sums(Dataset<Row> visits) {
        return visits.selectExpr(
                        "partition",
                        "if(reason is null, page, null) as page",
                        "if(reason is null, clicks, 0) as clicks",
                        "cast(if(reason is null, stay, 0) as decimal(19, 0)) as stay",
                        "if(reason is null, likes, 0) as likes")
                .groupBy("partition", "page")
                .agg(expr("count(*)"), expr("sum(clicks)"), expr("sum(stay)"), expr("sum(likes)"));
    }
}
