// Managed by weir.
package org.apache.kafka.connect.mirror;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

/** The compacted topic in which all mirrors of a cluster record their copies. The Go package mirror documents its format. */
final class CopyRegistry implements AutoCloseable {
    private static final TopicPartition LOG = new TopicPartition("__weir_mirror_copies", 0);
    private static final ObjectMapper JSON = new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

    static final class Copy {
        public String sourceId = "", targetId = "", problem = "";
        public boolean managed;
        public Map<String, String> settings = new TreeMap<>();
        public Map<Integer, Long> passed = new TreeMap<>();

        boolean claimed() {
            return !targetId.isEmpty();
        }
    }

    record Gap(long from, long to, long copyEnd) {
    }

    private final MirrorSourceConfig config;
    private final String mirror;
    private final NavigableMap<String, String> entries = new TreeMap<>();
    private final List<Future<?>> unconfirmed = new ArrayList<>();
    // A task rarely needs the clients, so they are created on demand.
    private Consumer<String, String> consumer;
    private Producer<String, String> producer;
    private boolean closed;

    CopyRegistry(MirrorSourceConfig config) {
        this.config = config;
        mirror = config.sourceClusterAlias();
    }

    /** Waits until all writes are acknowledged, and then reads the topic to its end. */
    synchronized void sync() throws InterruptedException, ExecutionException {
        open();
        try {
            for (Future<?> write : unconfirmed) write.get();
        } finally {
            unconfirmed.clear();
        }
        long end = consumer.endOffsets(List.of(LOG), Clusters.TIMEOUT).get(LOG), progressed = System.nanoTime();
        while (consumer.position(LOG, Clusters.TIMEOUT) < end) {
            for (ConsumerRecord<String, String> r : consumer.poll(Duration.ofMillis(200))) {
                progressed = System.nanoTime();
                if (r.value() == null) entries.remove(r.key());
                else entries.put(r.key(), r.value());
            }
            if (System.nanoTime() - progressed > Clusters.TIMEOUT.toNanos()) throw new KafkaException("timed out reading " + LOG.topic());
        }
    }

    private void open() {
        if (closed) throw new KafkaException("the mirror is stopping");
        if (consumer == null) {
            Map<String, Object> settings = config.targetConsumerConfig("weir-registry-" + UUID.randomUUID());
            settings.putAll(Map.of("allow.auto.create.topics", false, "auto.offset.reset", "earliest", "fetch.max.wait.ms", 50, "fetch.min.bytes", 1));
            consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
            consumer.assign(List.of(LOG));
        }
        if (producer == null) {
            Map<String, Object> settings = config.targetProducerConfig("weir-registry-" + UUID.randomUUID());
            settings.putAll(Map.of("acks", "all", "max.block.ms", Clusters.TIMEOUT.toMillis()));
            producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        }
    }

    /** Returns this mirror's entry for a topic, or a new one. */
    Copy copy(String topic) {
        String text = entries.get("copy " + topic + " " + mirror);
        return text == null ? new Copy() : parse(text, Copy.class);
    }

    /** Stores an entry if it has changed. It is durable after the next sync. */
    void put(String topic, Copy copy) {
        write("copy " + topic + " " + mirror, copy);
    }

    /** Returns another mirror that has claimed the topic with the given id. */
    Optional<String> otherOwner(String topic, String targetId) {
        String prefix = "copy " + topic + " ";
        return entries.subMap(prefix, prefix + Character.MAX_VALUE).entrySet().stream()
            .filter(e -> parse(e.getValue(), Copy.class).targetId.equals(targetId))
            .map(e -> e.getKey().substring(prefix.length())).filter(name -> !name.equals(mirror)).findFirst();
    }

    Optional<Gap> gap(TopicPartition p) {
        return Optional.ofNullable(entries.get(gapKey(p))).map(text -> parse(text, Gap.class));
    }

    void put(TopicPartition p, Gap gap) {
        write(gapKey(p), gap);
    }

    private String gapKey(TopicPartition p) {
        return "gap " + p.topic() + " " + mirror + " " + p.partition();
    }

    private synchronized void write(String key, Object value) {
        String text = JSON.valueToTree(value).toString();
        if (!text.equals(entries.get(key))) unconfirmed.add(producer.send(new ProducerRecord<>(LOG.topic(), LOG.partition(), key, text)));
    }

    private static <T> T parse(String text, Class<T> type) {
        try {
            return JSON.readValue(text, type);
        } catch (JsonProcessingException e) {
            throw new KafkaException(LOG.topic() + " has an invalid record", e);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (producer != null) producer.close(Duration.ZERO);
        if (consumer != null) consumer.close();
    }
}
