// Managed by weir.
package org.apache.kafka.connect.mirror;

import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.slf4j.*;

/** A MirrorSourceTask that limits its batches by bytes, and records a gap before it copies the records after it. */
public class WeirSourceTask extends MirrorSourceTask {
    private static final Logger log = LoggerFactory.getLogger(WeirSourceTask.class);
    // Each batch is one transaction, so large batches amortize the commits. The consumer limits only compressed bytes.
    private static final int MAX_BATCH_BYTES = 4 << 20, MAX_BATCH_RECORDS = 20_000;
    /** MirrorSourceTask logs a failed poll and returns at once, so an empty poll takes at least this long. */
    private static final long MIN_EMPTY_POLL_MILLIS = 1000;

    private MirrorSourceTaskConfig config;
    private Clusters clusters;
    private int maxPollRecords;
    /** The offset after the last record that was polled from each partition. */
    private Map<TopicPartition, Long> next;
    /** The polled records that have not been returned, and the offset ranges that they skip. */
    private List<SourceRecord> batch = new ArrayList<>();
    private final Map<TopicPartition, List<Skip>> skips = new HashMap<>();

    private record Skip(long from, long to) {
    }

    @Override
    public void start(Map<String, String> props) {
        config = new MirrorSourceTaskConfig(props);
        maxPollRecords = Integer.parseInt(config.sourceConsumerConfig("").getOrDefault("max.poll.records", 500).toString().trim());
        next = positions(context.offsetStorageReader(), config, config.taskTopicPartitions());
        super.start(props);
    }

    /** Returns the next offset to copy in each partition that has a committed offset. */
    static Map<TopicPartition, Long> positions(OffsetStorageReader reader, MirrorSourceConfig config, Collection<TopicPartition> partitions) {
        Map<TopicPartition, Long> all = new HashMap<>();
        reader.offsets(partitions.stream().map(p -> MirrorUtils.wrapPartition(p, config.sourceClusterAlias())).toList()).forEach((p, offset) -> {
            if (MirrorUtils.unwrapOffset(offset) >= 0) all.put(MirrorUtils.unwrapPartition(p), MirrorUtils.unwrapOffset(offset) + 1);
        });
        return all;
    }

    @Override
    public List<SourceRecord> poll() {
        long began = System.nanoTime();
        try {
            if (batch.isEmpty()) fill();
            if (!batch.isEmpty() && recordGaps()) {
                List<SourceRecord> full = batch;
                batch = new ArrayList<>();
                return full;
            }
            Thread.sleep(Math.max(0, MIN_EMPTY_POLL_MILLIS - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began)));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return null;
    }

    /** Polls until the batch is full, or the consumer has no more records buffered. */
    private void fill() {
        long bytes = 0;
        for (List<SourceRecord> polled = super.poll(); polled != null; polled = super.poll()) {
            for (SourceRecord r : polled) {
                TopicPartition p = new TopicPartition(r.topic(), r.kafkaPartition());
                long offset = MirrorUtils.unwrapOffset(r.sourceOffset()), expected = Objects.requireNonNullElse(next.put(p, offset + 1), 0L);
                if (offset > expected) skips.computeIfAbsent(p, unused -> new ArrayList<>()).add(new Skip(expected, offset));
                bytes += size(r.key()) + size(r.value());
                for (Header header : r.headers()) bytes += header.key().length() + size(header.value());
            }
            batch.addAll(polled);
            if (polled.size() < maxPollRecords || bytes >= MAX_BATCH_BYTES || batch.size() >= MAX_BATCH_RECORDS) return;
        }
    }

    private static int size(Object value) {
        return value instanceof byte[] bytes ? bytes.length : 0;
    }

    /**
     * Records the skipped offsets that are before the start of the source's log, and returns false if it must be
     * called again. Compaction, transaction markers and aborted records cause the other skips.
     */
    private boolean recordGaps() throws InterruptedException {
        if (skips.isEmpty()) return true;
        try {
            if (clusters == null) clusters = new Clusters(config);
            Map<TopicPartition, Long> starts = Clusters.starts(clusters.source, skips.keySet());
            for (var start : starts.entrySet()) {
                if (recordGap(start.getKey(), start.getValue())) skips.remove(start.getKey());
            }
        } catch (ExecutionException | KafkaException e) {
            log.warn("Cannot record a gap, so the records after it are not copied yet: {}", e.toString());
        }
        return skips.isEmpty();
    }

    private boolean recordGap(TopicPartition p, long start) throws InterruptedException, ExecutionException {
        Optional<Skip> last = skips.get(p).stream().filter(skip -> skip.from < start).reduce((earlier, later) -> later);
        if (last.isEmpty()) return true;
        clusters.registry.sync();
        long from = Math.max(last.get().from, clusters.registry.copy(p.topic()).passed.getOrDefault(p.partition(), 0L)), to = Math.min(last.get().to, start);
        if (from < to && !MirrorLag.recordGap(clusters, p, from, to)) return false;
        clusters.registry.sync();
        return true;
    }

    @Override
    public void stop() {
        super.stop();
        Utils.closeQuietly(clusters, "mirror clients");
    }
}
