// Usage: Client.java TOPIC STOP_FILE DIRECTORY...
//
// Produces and consumes with the client.properties of each directory, and logs every record to java.log there. It produces
// until the stop file exists, and consumes until it is killed.
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Client {
    interface Task { void run() throws Exception; }

    public static void main(String[] args) throws Exception {
        for (String name : List.of(args).subList(2, args.length)) {
            Path dir = Path.of(name);
            String id = "java-" + dir.getFileName();
            PrintStream log = new PrintStream(Files.newOutputStream(dir.resolve("java.log")), true);
            start(log, () -> produce(settings(dir), args[0], Path.of(args[1]), id, log));
            start(log, () -> consume(settings(dir), args[0], id, log));
        }
    }

    static void start(PrintStream log, Task task) {
        new Thread(() -> {
            try {
                task.run();
            } catch (Exception e) {
                log.println("failed " + e + ": " + e.getCause());
            }
        }).start();
    }

    static Properties settings(Path dir) throws Exception {
        Properties settings = new Properties();
        try (var file = Files.newBufferedReader(dir.resolve("client.properties"))) {
            settings.load(file);
        }
        return settings;
    }

    static void produce(Properties settings, String topic, Path stop, String id, PrintStream log) throws Exception {
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int n = 0; !Files.exists(stop); n++) {
                String value = id + "-" + n;
                producer.send(new ProducerRecord<>(topic, value, value), (record, e) -> log.println(e == null ? "acked " + value : "failed " + e));
                Thread.sleep(200);
            }
        }
        log.println("flushed " + id);
    }

    static void consume(Properties settings, String topic, String id, PrintStream log) {
        settings.put("group.id", id);
        settings.put("auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (true) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> log.println("consumed " + record.value()));
            }
        }
    }
}
