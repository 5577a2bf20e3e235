import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Runs a producer and a consumer group, both with Kafka's default settings, until it is killed.
 *
 * <p>Arguments: BOOTSTRAP TOPIC RECORDS_PER_SECOND. For each record it prints "acked" and "read", followed by the record's
 * number, its partition, the Unix time at which it was due and the delay since then, both in microseconds. The producer keeps
 * its rate during a pause, so that every record that an application would have had to hold counts. It writes to all
 * partitions at once, because a request for every record would keep three brokers busy on two cores.
 */
public class Clients {
    private static final int RECORD_BYTES = 100;

    public static void main(String[] args) {
        Thread.setDefaultUncaughtExceptionHandler((thread, e) -> fail(e));
        new Thread(() -> consume(args[0], args[1])).start();
        produce(args[0], args[1], Integer.parseInt(args[2]));
    }

    private static void produce(String bootstrap, String topic, int rate) {
        var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", bootstrap),
                new ByteArraySerializer(), new ByteArraySerializer());
        int partitions = producer.partitionsFor(topic).size();
        long start = now();
        for (long number = 0; ; number++) {
            long due = start + (number - number % partitions) * 1_000_000 / rate;
            while (now() < due) {
                LockSupport.parkNanos((due - now()) * 1000);
            }
            byte[] value = ByteBuffer.allocate(RECORD_BYTES).putLong(number).putLong(due).array();
            producer.send(new ProducerRecord<>(topic, (int) (number % partitions), null, value), (written, e) -> {
                if (e != null) {
                    fail(e);
                }
                report("acked", written.partition(), value);
            });
        }
    }

    private static void consume(String bootstrap, String topic) {
        var consumer = new KafkaConsumer<>(
                Map.<String, Object>of("bootstrap.servers", bootstrap, "group.id", topic, "auto.offset.reset", "earliest"),
                new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.subscribe(List.of(topic));
        while (true) {
            consumer.poll(Duration.ofSeconds(1)).forEach(r -> report("read", r.partition(), r.value()));
        }
    }

    private static void report(String what, int partition, byte[] value) {
        ByteBuffer fields = ByteBuffer.wrap(value);
        long number = fields.getLong(), due = fields.getLong();
        System.out.println(what + " " + number + " " + partition + " " + due + " " + (now() - due));
    }

    private static long now() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    }

    private static void fail(Throwable e) {
        e.printStackTrace();
        Runtime.getRuntime().halt(1);
    }
}
