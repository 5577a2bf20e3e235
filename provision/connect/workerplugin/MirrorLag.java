// Managed by weir.
package org.apache.kafka.connect.mirror;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.*;
import javax.management.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.connect.mirror.CopyRegistry.*;
import org.slf4j.*;

/** Compares a mirror's committed offsets with the source's logs. */
public final class MirrorLag implements MirrorLagMBean, AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(MirrorLag.class);
    /** Limits the samples of a partition. A full history loses its newest sample, which can only overstate the lag. */
    private static final int MAX_SAMPLES = 32;
    private static final Duration PEEK_TIMEOUT = Duration.ofSeconds(5);

    /** A partition's last stable offset at some time. */
    private record Sample(long nanos, long end) {
    }

    private final Clusters clusters;
    private final ObjectName name;
    private final Map<TopicPartition, Deque<Sample>> uncopied = new HashMap<>();
    private volatile long lagRecords, lagSeconds, blockedTopics, measured = System.nanoTime();

    MirrorLag(Clusters clusters) {
        this.clusters = clusters;
        try {
            name = new ObjectName("weir.mirror:type=mirror,name=" + clusters.config.sourceClusterAlias());
            close(); // an instance that failed to stop may still be registered
            ManagementFactory.getPlatformMBeanServer().registerMBean(this, name);
        } catch (JMException e) {
            throw new KafkaException(e);
        }
    }

    /** Measures the lag, advances the copies' passed offsets, and records the gaps that it finds. */
    void measure(Map<String, TopicDescription> topics, Map<String, Copy> copies, Map<TopicPartition, Long> positions) throws InterruptedException {
        List<TopicPartition> all = copies.keySet().stream().flatMap(topic -> Clusters.partitions(topics.get(topic)).stream()).toList();
        Map<TopicPartition, Long> starts = Clusters.starts(clusters.source, all), idle = new HashMap<>();
        Map<TopicPartition, Long> ends = Clusters.offsets(clusters.source, all, OffsetSpec.latest(), IsolationLevel.READ_COMMITTED);
        List<TopicPartition> known = all.stream().filter(p -> starts.containsKey(p) && ends.containsKey(p)).toList();
        for (TopicPartition p : known) {
            Copy copy = copies.get(p.topic());
            if (!copy.claimed() || !copy.problem.isEmpty()) continue;
            long before = copy.passed.getOrDefault(p.partition(), 0L), passed = Math.max(before, positions.getOrDefault(p, 0L));
            if (starts.get(p) > passed && !recordGap(clusters, p, passed, starts.get(p))) continue;
            copy.passed.put(p.partition(), passed = Math.max(passed, starts.get(p)));
            if (passed == before && passed < ends.get(p)) idle.put(p, passed);
        }
        skipMarkers(idle, ends).forEach((p, offset) -> copies.get(p.topic()).passed.put(p.partition(), offset));
        // The passed offsets of a blocked topic do not advance.
        Map<TopicPartition, Long> next = new HashMap<>(starts);
        for (TopicPartition p : known) {
            next.merge(p, Math.max(positions.getOrDefault(p, 0L), copies.get(p.topic()).passed.getOrDefault(p.partition(), 0L)), Math::max);
        }
        uncopied.keySet().removeIf(p -> !copies.containsKey(p.topic()));
        publish(known, next, ends);
        blockedTopics = blocked(all, copies);
        if (known.size() == all.size()) measured = System.nanoTime();
    }

    /** Records that the source deleted offsets before they were copied. It returns false if the copy's end is unknown. */
    static boolean recordGap(Clusters clusters, TopicPartition p, long from, long to) throws InterruptedException {
        Long copyEnd = Clusters.ends(clusters.target, List.of(p)).get(p);
        if (copyEnd == null) return false;
        log.warn("The source deleted the offsets {} to {} of {} before they were copied", from, to - 1, p);
        clusters.registry.put(p, new Gap(from, to, copyEnd));
        return true;
    }

    /** Returns the end of each given partition in which only transaction markers and aborted records remain. */
    private Map<TopicPartition, Long> skipMarkers(Map<TopicPartition, Long> from, Map<TopicPartition, Long> ends) {
        Map<TopicPartition, Long> finished = new HashMap<>();
        if (from.isEmpty()) return finished;
        Map<String, Object> settings = clusters.config.sourceConsumerConfig("weir-lag");
        settings.putAll(Map.of("max.poll.records", 1, "max.partition.fetch.bytes", 16 << 10, "fetch.min.bytes", 1, "fetch.max.wait.ms", 50, "auto.offset.reset", "none"));
        try (Consumer<byte[], byte[]> consumer = MirrorUtils.newConsumer(settings)) {
            Set<TopicPartition> open = new HashSet<>(from.keySet());
            consumer.assign(open);
            from.forEach(consumer::seek);
            for (long deadline = System.nanoTime() + PEEK_TIMEOUT.toNanos(); !open.isEmpty() && System.nanoTime() - deadline < 0; ) {
                Set<TopicPartition> done = new HashSet<>(consumer.poll(Duration.ofMillis(100)).partitions());
                for (TopicPartition p : open) {
                    if (!done.contains(p) && consumer.position(p, PEEK_TIMEOUT) >= ends.get(p)) finished.put(p, ends.get(p));
                }
                done.addAll(finished.keySet());
                consumer.pause(done);
                open.removeAll(done);
            }
        } catch (KafkaException e) {
            log.info("Cannot read the source's remaining offsets, so they count as lag: {}", e.toString());
        }
        return finished;
    }

    private void publish(List<TopicPartition> partitions, Map<TopicPartition, Long> next, Map<TopicPartition, Long> ends) {
        long now = System.nanoTime(), records = 0, oldest = now;
        for (TopicPartition p : partitions) {
            long passed = next.get(p), end = ends.get(p);
            Deque<Sample> samples = uncopied.computeIfAbsent(p, unused -> new ArrayDeque<>());
            long since = samples.size() == MAX_SAMPLES ? samples.removeLast().nanos : now;
            if (samples.isEmpty() || samples.getLast().end < end) samples.add(new Sample(since, end));
            samples.removeIf(sample -> sample.end <= passed);
            records += Math.max(0, end - passed);
            if (!samples.isEmpty() && samples.getFirst().nanos - oldest < 0) oldest = samples.getFirst().nanos;
        }
        lagRecords = records;
        lagSeconds = Duration.ofNanos(now - oldest).toSeconds();
    }

    /** A gap no longer counts once the copy's records before it have expired. */
    private long blocked(List<TopicPartition> partitions, Map<String, Copy> copies) throws InterruptedException {
        Set<String> blocked = new HashSet<>(copies.keySet());
        blocked.removeIf(topic -> copies.get(topic).problem.isEmpty());
        List<TopicPartition> gaps = partitions.stream().filter(p -> !blocked.contains(p.topic()) && clusters.registry.gap(p).isPresent()).toList();
        Clusters.starts(clusters.target, gaps).forEach((p, start) -> {
            if (start < clusters.registry.gap(p).get().copyEnd()) blocked.add(p.topic());
        });
        return blocked.size();
    }

    @Override
    public long getLagRecords() {
        return lagRecords;
    }

    @Override
    public long getLagSeconds() {
        return lagSeconds;
    }

    @Override
    public long getBlockedTopics() {
        return blockedTopics;
    }

    @Override
    public long getCheckAgeSeconds() {
        return Duration.ofNanos(System.nanoTime() - measured).toSeconds();
    }

    @Override
    public void close() throws JMException {
        MBeanServer server = ManagementFactory.getPlatformMBeanServer();
        if (server.isRegistered(name)) server.unregisterMBean(name);
    }
}
