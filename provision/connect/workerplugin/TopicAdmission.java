// Managed by weir.
package org.apache.kafka.connect.mirror;

import java.time.Duration;
import java.util.*;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.connect.mirror.CopyRegistry.Copy;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.slf4j.*;

/**
 * Decides which of the selected topics a mirror may copy, and creates their copies. A topic is admitted while the
 * registry pairs its id with the id of its copy. A problem with one topic does not affect the others.
 */
final class TopicAdmission {
    private static final Logger log = LoggerFactory.getLogger(TopicAdmission.class);
    /** Limits the time that one refresh spends on new topics, so that the first tasks start early. */
    private static final Duration CLAIM_BUDGET = Duration.ofSeconds(20);

    private final Clusters clusters;
    private final CopyRegistry registry;
    private final CopySettings settings;
    private final MirrorLag lag;
    private final OffsetStorageReader offsets;
    private final TopicFilter selected;
    private final Set<String> declared;
    private final boolean merge;
    private Map<String, List<TopicPartition>> admitted = Map.of();

    /** One topic in both clusters. target is null if the topic does not exist there, and a Config is null if it is unknown. */
    private record Pair(String name, TopicDescription source, Config sourceConfig, TopicDescription target, Config targetConfig, boolean hasOffsets) {
    }

    TopicAdmission(Clusters clusters, CopySettings settings, MirrorLag lag, OffsetStorageReader offsets) {
        this.clusters = clusters;
        this.settings = settings;
        this.lag = lag;
        this.offsets = offsets;
        registry = clusters.registry;
        selected = clusters.config.topicFilter();
        Map<String, String> own = clusters.config.originalsStrings();
        declared = new HashSet<>(List.of(own.getOrDefault("weir.declared.topics", "").split(",")));
        merge = Boolean.parseBoolean(own.get("weir.merge"));
    }

    /** Returns the partitions to copy. */
    List<TopicPartition> refresh() throws InterruptedException, ExecutionException {
        Map<String, TopicDescription> sources = describeSource();
        Set<String> existing = new HashSet<>(clusters.target.listTopics().names().get());
        existing.retainAll(sources.keySet());
        Map<String, TopicDescription> targets = Clusters.describe(clusters.target, existing, false);
        Map<String, Config> sourceConfigs = Clusters.configs(clusters.source, sources.keySet()), targetConfigs = Clusters.configs(clusters.target, existing);
        Map<TopicPartition, Long> positions = positions(sources.values());
        registry.sync();
        long deadline = System.nanoTime() + CLAIM_BUDGET.toNanos();
        Map<String, Copy> copies = new TreeMap<>();
        Map<String, List<TopicPartition>> now = new TreeMap<>();
        for (TopicDescription source : sources.values()) {
            String name = source.name();
            Copy copy = registry.copy(name);
            List<TopicPartition> partitions = Clusters.partitions(source);
            if (!copy.claimed() && System.nanoTime() - deadline > 0) continue;
            Pair pair = new Pair(name, source, sourceConfigs.get(name), targets.get(name), targetConfigs.get(name), partitions.stream().anyMatch(positions::containsKey));
            if (admit(pair, copy)) now.put(name, partitions);
            else if (copy.problem.isEmpty() && admitted.containsKey(name)) now.put(name, admitted.get(name));
            else if (copy.claimed() && pair.target != null && copy.problem.equals(partitionProblem(pair))) now.put(name, Clusters.partitions(pair.target));
            copies.put(name, copy);
        }
        lag.measure(sources, copies, positions);
        copies.forEach(registry::put);
        registry.sync();
        admitted = now;
        return now.values().stream().flatMap(List::stream).toList();
    }

    private Map<String, TopicDescription> describeSource() throws InterruptedException, ExecutionException {
        ReplicationPolicy policy = clusters.config.replicationPolicy();
        List<String> names = clusters.source.listTopics().names().get().stream().filter(n -> selected.shouldReplicateTopic(n) && !policy.isInternalTopic(n)).toList();
        try {
            return Clusters.describe(clusters.source, names, true);
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof UnsupportedVersionException)) throw e;
            return Clusters.describe(clusters.source, names, false); // before Kafka 2.3
        }
    }

    /** Returns the next offset to copy in each partition that has a committed offset. */
    private Map<TopicPartition, Long> positions(Collection<TopicDescription> topics) {
        return WeirSourceTask.positions(offsets, clusters.config, topics.stream().flatMap(t -> Clusters.partitions(t).stream()).toList());
    }

    /** Reports whether all partitions may be copied. After a temporary failure, it returns false without setting a problem. */
    private boolean admit(Pair p, Copy copy) throws InterruptedException {
        String before = copy.problem;
        try {
            Set<AclOperation> allowed = p.source.authorizedOperations();
            if (allowed != null && !allowed.contains(AclOperation.READ)) copy.problem = "the mirror may not read it in the source";
            else copy.problem = copy.claimed() ? maintain(p, copy) : claim(p, copy);
        } catch (ExecutionException e) {
            copy.problem = e.getCause().toString();
            if (e.getCause() instanceof RetriableException) {
                log.info("Topic {} is checked again at the next refresh: {}", p.name, copy.problem);
                copy.problem = before;
                return false;
            }
        }
        if (!copy.problem.isEmpty() && !copy.problem.equals(before)) log.warn("Topic {} is not copied: {}", p.name, copy.problem);
        return copy.problem.isEmpty();
    }

    /** Checks a claimed topic, and applies the source's changes to its copy. It returns the problem, or "". */
    private String maintain(Pair p, Copy copy) throws InterruptedException, ExecutionException {
        if (copy.sourceId.isEmpty()) copy.sourceId = id(p.source); // topics get ids with Kafka 2.8
        if (!copy.sourceId.equals(id(p.source))) return "it was recreated in the source";
        if (p.target == null) return "its copy was deleted";
        if (!copy.targetId.equals(id(p.target))) return "its copy was recreated";
        copy.managed &= !declared.contains(p.name);
        int wanted = p.source.partitions().size(), found = p.target.partitions().size();
        if (found < wanted && !copy.managed) return partitionProblem(p);
        if (found < wanted) clusters.target.createPartitions(Map.of(p.name, NewPartitions.increaseTo(wanted))).all().get();
        if (p.targetConfig == null) return "";
        boolean changed = copy.managed && p.sourceConfig != null && settings.update(clusters.target, p.name, copy, p.sourceConfig, p.targetConfig);
        return changed ? "" : settings.problem(p.targetConfig);
    }

    private static String partitionProblem(Pair p) {
        return "it has " + p.source.partitions().size() + " partitions in the source and " + p.target.partitions().size() + " in this cluster";
    }

    /** Pairs a topic with a new or existing topic in the target. It returns the problem, or "". */
    private String claim(Pair p, Copy copy) throws InterruptedException, ExecutionException {
        if (p.target == null && p.hasOffsets) return "its copy was deleted";
        if (p.target == null && declared.contains(p.name)) return "it is declared, but does not exist in this cluster";
        if (p.sourceConfig == null && !p.hasOffsets) return "its settings in the source cannot be read";
        if (p.target != null && p.targetConfig == null) throw new ExecutionException(new TimeoutException("its settings in this cluster are unknown"));
        if (p.hasOffsets) return adopt(p, copy);
        if (p.target != null && !merge && hasRecords(p.target)) return "this cluster has a topic with that name and other records";
        if (p.target != null && p.target.partitions().size() != p.source.partitions().size()) return partitionProblem(p);
        Clusters.starts(clusters.source, Clusters.partitions(p.source)).forEach((partition, start) -> copy.passed.put(partition.partition(), start));
        String targetId = p.target == null ? create(p, copy) : id(p.target);
        Optional<String> other = record(p, copy, targetId);
        if (other.isPresent()) return "the mirror " + other.get() + " writes to it";
        return p.target == null ? "" : maintain(p, copy);
    }

    /** Registers a copy that was made before the registry existed, without shortening its retention. */
    private String adopt(Pair p, Copy copy) throws InterruptedException, ExecutionException {
        copy.sourceId = id(p.source);
        copy.targetId = id(p.target);
        copy.managed = !merge && p.sourceConfig != null;
        if (copy.managed) copy.settings = settings.destructive(p.sourceConfig, p.targetConfig);
        return maintain(p, copy);
    }

    /** Claims a topic unless another mirror has. Each mirror reads after it writes, so two cannot both succeed. */
    private Optional<String> record(Pair p, Copy copy, String targetId) throws InterruptedException, ExecutionException {
        Optional<String> other = merge ? Optional.empty() : registry.otherOwner(p.name, targetId);
        if (other.isPresent()) return other;
        copy.sourceId = id(p.source);
        copy.targetId = targetId;
        registry.put(p.name, copy);
        registry.sync();
        other = merge ? Optional.empty() : registry.otherOwner(p.name, targetId);
        if (other.isPresent()) copy.targetId = "";
        return other;
    }

    private boolean hasRecords(TopicDescription topic) throws InterruptedException, ExecutionException {
        List<TopicPartition> partitions = Clusters.partitions(topic);
        Map<TopicPartition, Long> starts = Clusters.starts(clusters.target, partitions), ends = Clusters.ends(clusters.target, partitions);
        if (starts.size() + ends.size() < 2 * partitions.size()) throw new ExecutionException(new TimeoutException("a partition has no leader"));
        return !starts.equals(ends);
    }

    /** Creates the copy without the settings that the target rejects, and returns its id. */
    private String create(Pair p, Copy copy) throws InterruptedException, ExecutionException {
        Map<String, String> desired = settings.desired(p.sourceConfig);
        Uuid id;
        try {
            id = create(p, desired, false).topicId(p.name).get();
        } catch (ExecutionException e) {
            if (!CopySettings.rejected(e)) throw e;
            id = create(p, CopySettings.accepted(p.name, desired, some -> create(p, some, true).all()), false).topicId(p.name).get();
        }
        // A broker with ZooKeeper may respond before it knows the id.
        if (Uuid.ZERO_UUID.equals(id)) id = clusters.target.describeTopics(List.of(p.name)).allTopicNames().get().get(p.name).topicId();
        copy.managed = true;
        copy.settings = desired;
        return id.toString();
    }

    private CreateTopicsResult create(Pair p, Map<String, String> configs, boolean validateOnly) {
        NewTopic topic = new NewTopic(p.name, p.source.partitions().size(), (short) clusters.config.replicationFactor()).configs(new TreeMap<>(configs));
        return clusters.target.createTopics(List.of(topic), new CreateTopicsOptions().validateOnly(validateOnly));
    }

    private static String id(TopicDescription topic) {
        return topic.topicId() == null || Uuid.ZERO_UUID.equals(topic.topicId()) ? "" : topic.topicId().toString();
    }
}
