// Managed by weir.
package org.apache.kafka.connect.mirror;

import java.time.Duration;
import java.util.*;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** The clients for both ends of a mirror. */
final class Clusters implements AutoCloseable {
    /** Limits each request, well below the minute that MirrorMaker waits for its first refresh. */
    static final Duration TIMEOUT = Duration.ofSeconds(15);

    final MirrorSourceConfig config;
    final Admin source, target;
    final CopyRegistry registry;

    Clusters(MirrorSourceConfig config) {
        this.config = config;
        source = admin(config.sourceAdminConfig("weir-source-admin"));
        target = admin(config.targetAdminConfig("weir-target-admin"));
        registry = new CopyRegistry(config);
    }

    private Admin admin(Map<String, Object> settings) {
        settings.putIfAbsent("request.timeout.ms", (int) TIMEOUT.toMillis());
        settings.putIfAbsent("default.api.timeout.ms", settings.get("request.timeout.ms"));
        return config.forwardingAdmin(settings);
    }

    /** Returns the results of the requests that succeeded, and passes the others' errors to failed. */
    static <K, V> Map<K, V> results(Map<K, KafkaFuture<V>> futures, Map<K, Throwable> failed) throws InterruptedException {
        Map<K, V> all = new HashMap<>();
        for (var entry : futures.entrySet()) {
            try {
                all.put(entry.getKey(), entry.getValue().get());
            } catch (ExecutionException e) {
                failed.put(entry.getKey(), e.getCause());
            }
        }
        return all;
    }

    /** Describes topics, and omits the ones that have been deleted since they were listed. */
    static Map<String, TopicDescription> describe(Admin admin, Collection<String> topics, boolean withOperations) throws InterruptedException, ExecutionException {
        Map<String, Throwable> failed = new HashMap<>();
        var all = results(admin.describeTopics(topics, new DescribeTopicsOptions().includeAuthorizedOperations(withOperations)).topicNameValues(), failed);
        for (Throwable cause : failed.values()) {
            if (!(cause instanceof UnknownTopicOrPartitionException)) throw new ExecutionException(cause);
        }
        return all;
    }

    /** Returns the offsets of the partitions whose leaders responded. */
    static Map<TopicPartition, Long> offsets(Admin admin, Collection<TopicPartition> partitions, OffsetSpec which, IsolationLevel isolation)
            throws InterruptedException {
        Map<TopicPartition, OffsetSpec> request = new HashMap<>();
        partitions.forEach(p -> request.put(p, which));
        ListOffsetsResult response = admin.listOffsets(request, new ListOffsetsOptions(isolation));
        Map<TopicPartition, KafkaFuture<Long>> futures = new HashMap<>();
        partitions.forEach(p -> futures.put(p, response.partitionResult(p).thenApply(info -> info.offset())));
        return results(futures, new HashMap<>());
    }

    static Map<TopicPartition, Long> starts(Admin admin, Collection<TopicPartition> partitions) throws InterruptedException {
        return offsets(admin, partitions, OffsetSpec.earliest(), IsolationLevel.READ_UNCOMMITTED);
    }

    static Map<TopicPartition, Long> ends(Admin admin, Collection<TopicPartition> partitions) throws InterruptedException {
        return offsets(admin, partitions, OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED);
    }

    /** Returns the settings of the topics for which the request succeeded. */
    static Map<String, Config> configs(Admin admin, Collection<String> topics) throws InterruptedException {
        Map<String, Config> all = new HashMap<>();
        results(admin.describeConfigs(topics.stream().map(Clusters::resource).toList()).values(), new HashMap<>()).forEach((r, c) -> all.put(r.name(), c));
        return all;
    }

    static ConfigResource resource(String topic) {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }

    static List<TopicPartition> partitions(TopicDescription topic) {
        return topic.partitions().stream().map(p -> new TopicPartition(topic.name(), p.partition())).toList();
    }

    @Override
    public void close() {
        source.close(Duration.ZERO);
        target.close(Duration.ZERO);
        registry.close();
    }
}
