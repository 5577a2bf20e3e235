package weir.popularity;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;

/**
 * Identifies the topic that a state directory belongs to. It is written once, before counting begins.
 *
 * @param state the ID under which the totals are published; IDs of later states sort later as strings
 * @param first the first counted offset of each partition; partitions added later are counted from 0
 */
record Identity(String state, String clusterId, String topic, String topicId, SortedMap<Integer, Long> first) {
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss.SSS'Z'").withZone(ZoneOffset.UTC);
    private static final ObjectMapper JSON = new ObjectMapper();

    /** Reads and validates the identity in a file, or creates the file if it does not exist. */
    static Identity open(Path file, Configuration hadoop, Admin admin, String topic)
            throws IOException, ExecutionException, InterruptedException {
        FileSystem files = file.getFileSystem(hadoop);
        Identity now = describe(admin, topic);
        try (InputStream in = files.open(file)) {
            Identity before = JSON.readValue(in, Identity.class);
            before.check(now, file);
            return before;
        } catch (FileNotFoundException e) {
            // Write to a temporary file and rename it, so that a partial write is never read.
            Path part = file.suffix(".part");
            try (OutputStream out = files.create(part, true)) {
                JSON.writeValue(out, now);
            }
            if (!files.rename(part, file)) {
                throw new IOException("cannot rename " + part + " to " + file);
            }
            return now;
        }
    }

    private static Identity describe(Admin admin, String topic) throws ExecutionException, InterruptedException {
        TopicDescription description = Topics.describe(admin, topic);
        Map<TopicPartition, OffsetSpec> earliest = description.partitions().stream()
                .map(partition -> new TopicPartition(topic, partition.partition()))
                .collect(Collectors.toMap(Function.identity(), partition -> OffsetSpec.earliest()));
        SortedMap<Integer, Long> first = new TreeMap<>();
        admin.listOffsets(earliest).all().get().forEach((partition, offset) -> first.put(partition.partition(), offset.offset()));
        String state = TIME.format(Instant.now()) + "-" + Integer.toHexString(ThreadLocalRandom.current().nextInt());
        String cluster = admin.describeCluster().clusterId().get();
        return new Identity(state, cluster, topic, description.topicId().toString(), first);
    }

    private void check(Identity now, Path file) {
        if (!topic.equals(now.topic) || !clusterId.equals(now.clusterId) || !topicId.equals(now.topicId)) {
            throw new IllegalStateException(String.format(
                    "the state in %s belongs to topic %s (id %s, cluster %s), not topic %s (id %s, cluster %s); use a different --state-dir",
                    file.getParent(), topic, topicId, clusterId, now.topic, now.topicId, now.clusterId));
        }
    }

    /** Returns the first counted offset of a partition, which is 0 if the partition was added later. */
    long first(int partition) {
        return first.getOrDefault(partition, 0L);
    }
}
