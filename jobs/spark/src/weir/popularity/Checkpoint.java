package weir.popularity;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;

/** Read-only access to the checkpoint that Spark writes for the streaming query. */
final class Checkpoint {
    private final Path directory;
    private final FileSystem files;
    private final String topic;

    Checkpoint(Path directory, Configuration hadoop, String topic) throws IOException {
        this.directory = directory;
        this.files = directory.getFileSystem(hadoop);
        this.topic = topic;
    }

    String location() {
        return directory.toString();
    }

    /** Returns the ID of the last committed batch, whose totals and results are complete. */
    OptionalLong lastBatch() throws IOException {
        return lastIn("commits");
    }

    /** Returns the end offsets of the last planned batch, which Spark replays unless it is committed. */
    SortedMap<Integer, Long> plannedOffsets() throws IOException {
        OptionalLong batch = lastIn("offsets");
        return batch.isPresent() ? offsets(batch.getAsLong()) : new TreeMap<>();
    }

    private OptionalLong lastIn(String log) throws IOException {
        try {
            FileStatus[] batches = files.listStatus(new Path(directory, log));
            return Arrays.stream(batches)
                    .map(batch -> batch.getPath().getName())
                    .filter(name -> name.matches("[0-9]+"))
                    .mapToLong(Long::parseLong)
                    .max();
        } catch (FileNotFoundException e) {
            return OptionalLong.empty();
        }
    }

    /** Returns a batch's exclusive end offset for each partition. Spark writes them before it runs the batch. */
    SortedMap<Integer, Long> offsets(long batch) throws IOException {
        try (FSDataInputStream in = files.open(new Path(directory, "offsets/" + batch))) {
            List<String> lines = new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
            return Offsets.parse(topic, lines.get(lines.size() - 1)); // the preceding lines hold the format version and the query settings
        }
    }

    /** Reads the totals as of the last batch from the query's state store. */
    List<PageSum> sums(SparkSession spark) {
        return spark.read()
                .format("statestore")
                .load(directory.toString())
                .select("key", "value")
                .collectAsList()
                .stream()
                .map(PageSum::ofState)
                .toList();
    }
}
