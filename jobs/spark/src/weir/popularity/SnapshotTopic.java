package weir.popularity;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.StringSerializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Publishes results to the compacted snapshot topic, in the format defined by {@link Snapshot}. */
final class SnapshotTopic implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotTopic.class);
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Producer<String, String> producer;
    private final String topic;
    private final int partitions;
    private final Identity identity;
    private final Grammar grammar;

    SnapshotTopic(Brokers brokers, String topic, Identity identity, Grammar grammar) {
        Properties properties = new Properties();
        properties.putAll(brokers.settings());
        properties.put(ProducerConfig.CLIENT_ID_CONFIG, "weir-popularity-spark");
        properties.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, "lz4");
        this.producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
        this.topic = topic;
        this.partitions = producer.partitionsFor(topic).size();
        this.identity = identity;
        this.grammar = grammar;
    }

    /**
     * Publishes a batch's changes and waits for the brokers to acknowledge them. A batch that is
     * replayed after a crash publishes duplicates, which readers ignore.
     *
     * @param from the batch's start offset for each partition
     */
    void publish(PageSums pages, List<PageSums.Change> changes, SortedMap<Integer, Long> from) throws Exception {
        SortedMap<Integer, Long> next = pages.offsets();
        Map<Integer, List<PageSums.Change>> byPartition = changes.stream().collect(Collectors.groupingBy(PageSums.Change::partition));
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (int partition : next.keySet()) {
            boolean known = from.get(partition) > identity.first(partition);
            if (!known || from.get(partition) < next.get(partition)) {
                publish(sent, partition, pages, byPartition.getOrDefault(partition, List.of()), from.get(partition), next.get(partition));
            }
        }
        producer.flush();
        for (Future<RecordMetadata> one : sent) {
            one.get();
        }
    }

    /** Publishes all pages to a new snapshot topic. The added amounts are unknown and therefore omitted. */
    void publishAll(PageSums pages) throws Exception {
        SortedMap<Integer, Long> unknown = new TreeMap<>();
        pages.offsets().keySet().forEach(partition -> unknown.put(partition, -1L));
        publish(pages, pages.all().stream().map(page -> new PageSums.Change(page.partition(), page.page(), page.sums(), null)).toList(), unknown);
    }

    private void publish(
            List<Future<RecordMetadata>> sent, int partition, PageSums pages, List<PageSums.Change> changes, long from, long next)
            throws JsonProcessingException {
        for (PageSums.Change change : changes) {
            sent.add(producer.send(message(partition, partition + "/" + change.page(),
                    new Snapshot.Page(identity.state(), 1, from, next, change.sums(), change.added()))));
        }
        sent.add(producer.send(message(partition, Integer.toString(partition), new Snapshot.Marker(
                identity.clusterId(), identity.topic(), identity.topicId(), identity.state(), 1, partition, identity.first(partition),
                next, from, changes.size(), pages.size(partition), pages.total(partition), Grammar.VERSION, grammar.from(partition), -1))));
    }

    /** Publishes the ranking without waiting for an acknowledgement, because the next ranking soon replaces it. */
    void publish(PageSums.Top top, Weights weights, Instant now) throws JsonProcessingException {
        List<Snapshot.Ranked> ranked = top.pages().stream()
                .map(page -> new Snapshot.Ranked(page.page(), Weights.format(page.popularity()), Weights.format(weights.clicks(page.sums())),
                        Weights.format(weights.stay(page.sums())), Weights.format(weights.likes(page.sums()))))
                .toList();
        Snapshot.Top message = new Snapshot.Top(
                identity.topic(), identity.state(), now.toEpochMilli(), top.offsets(), weights.toString(), 0, ranked);
        producer.send(message(0, Snapshot.TOP_KEY, message), (metadata, error) -> {
            if (error != null) {
                LOG.warn("failed to publish the ranking to topic {}", topic, error);
            }
        });
    }

    /** Builds a record. All messages for an input partition go to the same partition, which keeps them in order. */
    private ProducerRecord<String, String> message(int about, String key, Object value) throws JsonProcessingException {
        return new ProducerRecord<>(topic, about % partitions, key, JSON.writeValueAsString(value));
    }

    @Override
    public void close() {
        producer.close();
    }
}
