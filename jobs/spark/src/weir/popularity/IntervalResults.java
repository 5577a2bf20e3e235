package weir.popularity;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.SortedMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Prints and publishes the ranking every interval, even if no visits arrive, and periodically writes Parquet files. */
final class IntervalResults {
    private static final Logger LOG = LoggerFactory.getLogger(IntervalResults.class);
    private static final String RULE = "-".repeat(43);

    private final PageSums pages;
    private final SnapshotTopic snapshots;
    private final ParquetResults parquet;
    private final Arguments arguments;
    private final PrintStream out = new PrintStream(new FileOutputStream(FileDescriptor.out), false, StandardCharsets.UTF_8);
    private Instant lastWrite = Instant.now();
    private SortedMap<Integer, Long> written;

    IntervalResults(PageSums pages, SnapshotTopic snapshots, ParquetResults parquet, Arguments arguments) {
        this.pages = pages;
        this.snapshots = snapshots;
        this.parquet = parquet;
        this.arguments = arguments;
        this.written = pages.offsets();
    }

    void publish() throws JsonProcessingException {
        Instant now = Instant.now();
        PageSums.Top top = pages.top(arguments.top(), arguments.weights());
        print(top.pages(), now);
        snapshots.publish(top, arguments.weights(), now);
        if (!top.offsets().equals(written) && !now.isBefore(lastWrite.plus(arguments.resultsInterval()))) {
            lastWrite = now;
            try {
                parquet.write(pages, now);
                written = top.offsets();
            } catch (Exception e) { // nothing is lost, because the next write includes all totals
                LOG.warn("failed to write Parquet files, retrying in {}: {}", arguments.resultsInterval(), e.toString());
            }
        }
    }

    /** Prints the ranking in the format that Spark's DStream.print uses for the article's tuples. */
    private void print(List<PageSums.Ranked> top, Instant now) {
        out.println(RULE + "\nTime: " + now.toEpochMilli() + " ms\n" + RULE);
        top.forEach(page -> out.println("(" + page.page() + "," + Weights.format(page.popularity()) + ")"));
        out.println();
        out.flush();
    }
}
