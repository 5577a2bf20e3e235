import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.internals.Exit;
import org.apache.kafka.streams.*;

/**
 * Runs Kafka's clients and tools in one JVM. Each line of stdin is a command, whose output ends with a line "END":
 *
 * <pre>
 * start TYPE GROUP CLIENT TOPIC,...
 * pause CLIENT      stops consuming; a consumer also stops polling
 * stop CLIENT
 * offsets GROUP     prints the offsets of a streams group, from the admin client
 * tool CLASS ARGUMENT...
 * </pre>
 */
public class GroupClients {
    static final Map<String, String> orders = new ConcurrentHashMap<>();
    static final Map<String, Thread> threads = new HashMap<>();
    static final Duration POLL = Duration.ofMillis(300);

    public static void main(String[] args) throws Exception {
        Exit.setExitProcedure((code, message) -> {});
        var in = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = in.readLine()) != null; System.out.println("\nEND")) {
            String[] w = line.split(" ");
            switch (w[0]) {
                case "start" -> {
                    orders.put(w[3], "run");
                    threads.put(w[3], new Thread(() -> run(args[0], args[1], w[1], w[2], w[3], List.of(w[4].split(",")))));
                    threads.get(w[3]).start();
                }
                case "pause" -> {
                    orders.put(w[1], "pause");
                    while (orders.get(w[1]).equals("pause") && threads.get(w[1]).isAlive()) sleep();
                }
                case "stop" -> {
                    orders.put(w[1], "stop");
                    threads.get(w[1]).join();
                }
                case "offsets" -> printOffsets(args[0], w[1]);
                default -> Class.forName("org.apache.kafka.tools." + w[1]).getMethod("main", String[].class)
                    .invoke(null, (Object) Arrays.copyOfRange(w, 2, w.length));
            }
        }
        Runtime.getRuntime().halt(0);
    }

    static void printOffsets(String broker, String group) throws Exception {
        try (var admin = Admin.create(Map.of("bootstrap.servers", broker))) {
            System.out.println("GROUP TOPIC PARTITION CURRENT-OFFSET LAG");
            var offsets = admin.listStreamsGroupOffsets(Map.of(group, new ListStreamsGroupOffsetsSpec())).partitionsToOffsetAndMetadata(group).get();
            for (var p : offsets.keySet()) {
                long committed = offsets.get(p).offset(), end = admin.listOffsets(Map.of(p, OffsetSpec.latest())).partitionResult(p).get().offset();
                System.out.println(group + " " + p.topic() + " " + p.partition() + " " + committed + " " + (end - committed));
            }
        }
    }

    static void run(String broker, String stateDir, String type, String group, String client, List<String> topics) {
        var p = new Properties();
        p.putAll(Map.of("bootstrap.servers", broker, "client.id", client));
        var bytes = Serdes.ByteArray().deserializer();
        switch (type) {
            case "share" -> {
                p.put("group.id", group);
                try (var c = new KafkaShareConsumer<>(p, bytes, bytes)) {
                    c.subscribe(topics);
                    follow(client, () -> { c.poll(POLL); c.commitSync(); }, () -> {});
                }
            }
            case "streams" -> {
                p.putAll(Map.of("application.id", group, "group.protocol", type, "commit.interval.ms", "200", "state.dir", stateDir + "/" + client,
                    "default.key.serde", Serdes.ByteArraySerde.class, "default.value.serde", Serdes.ByteArraySerde.class));
                var builder = new StreamsBuilder();
                builder.stream(topics).repartition().foreach((key, value) -> {});
                var streams = new KafkaStreams(builder.build(), p);
                streams.start();
                follow(client, GroupClients::sleep, streams::pause);
                streams.close(org.apache.kafka.streams.CloseOptions.groupMembershipOperation(
                    org.apache.kafka.streams.CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
            }
            default -> {
                p.putAll(Map.of("group.id", group, "group.protocol", type, "auto.offset.reset", "earliest", "enable.auto.commit", "false"));
                try (var c = new KafkaConsumer<>(p, bytes, bytes)) {
                    c.subscribe(topics);
                    follow(client, () -> {
                        try {
                            c.poll(POLL);
                            c.commitSync();
                        } catch (CommitFailedException | org.apache.kafka.common.errors.RebalanceInProgressException e) {
                            // the next poll completes the rebalance
                        }
                    }, () -> {});
                }
            }
        }
    }

    static void follow(String client, Runnable poll, Runnable pause) {
        while (orders.get(client).equals("run")) poll.run();
        pause.run();
        orders.replace(client, "pause", "paused");
        while (!orders.get(client).equals("stop")) sleep();
    }

    static void sleep() {
        java.util.concurrent.locks.LockSupport.parkNanos(POLL.toNanos());
    }
}
