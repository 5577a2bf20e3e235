import java.nio.file.*;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;

/** Counts equal values, with a repartition topic, a changelog and transactions. The arguments are a team's name and a group protocol. */
public class Counter {
    public static void main(String[] args) throws Exception {
        var settings = new Properties();
        settings.load(Files.newBufferedReader(Path.of("client-" + args[0], "client.properties")));
        settings.put("application.id", args[0] + ".counter");
        settings.put("group.protocol", args[1]);
        settings.put("processing.guarantee", "exactly_once_v2");
        settings.put("transaction.timeout.ms", "60000");
        settings.put("repartition.purge.interval.ms", "100");
        settings.put("state.dir", "state");
        settings.put("default.key.serde", Serdes.StringSerde.class);
        settings.put("default.value.serde", Serdes.StringSerde.class);

        var builder = new StreamsBuilder();
        builder.<String, String>stream(args[0] + ".orders")
            .groupBy((key, value) -> value, org.apache.kafka.streams.kstream.Grouped.as("values"))
            .count().toStream().mapValues((key, count) -> key + "=" + count).to(args[0] + ".totals");
        var streams = new KafkaStreams(builder.build(), settings);
        streams.setUncaughtExceptionHandler(e -> {
            e.printStackTrace();
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
    }
}
