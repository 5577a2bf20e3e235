package weir.popularity;

import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;

/** Publishes the changes from each micro-batch. An error terminates the query, and the batch is replayed on restart. */
final class BatchResults {
    private final Checkpoint checkpoint;
    private final Identity identity;
    private final PageSums pages;
    private final DeadLetters deadLetters;
    private final SnapshotTopic snapshots;
    private final PostgresStore store; // null if --store is not set

    BatchResults(Checkpoint checkpoint, Identity identity, PageSums pages, DeadLetters deadLetters, SnapshotTopic snapshots, PostgresStore store) {
        this.checkpoint = checkpoint;
        this.identity = identity;
        this.pages = pages;
        this.deadLetters = deadLetters;
        this.snapshots = snapshots;
        this.store = store;
    }

    void publish(Dataset<Row> batch, long id) throws Exception {
        SortedMap<Integer, Long> next = checkpoint.offsets(id);
        SortedMap<Integer, Long> from = new TreeMap<>();
        next.keySet().forEach(partition -> from.put(partition, pages.offsets().getOrDefault(partition, identity.first(partition))));

        List<PageSum> changed = batch.collectAsList().stream().map(PageSum::of).toList(); // collect once, because every action recomputes the batch
        Set<Integer> withBadRecords = changed.stream().filter(PageSum::isBad).map(PageSum::partition).collect(Collectors.toSet());
        if (!withBadRecords.isEmpty()) {
            deadLetters.send(withBadRecords, from, next);
        }
        List<PageSums.Change> changes = pages.update(changed, next);
        if (store != null) {
            store.write(pages, changed, from);
        }
        snapshots.publish(pages, changes, from);
    }
}
