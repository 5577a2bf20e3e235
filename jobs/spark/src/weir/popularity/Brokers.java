package weir.popularity;

import java.io.IOException;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;

/** The Kafka client settings for connecting and authenticating to the brokers. */
record Brokers(Map<String, String> settings) {
    /** The environment variable in which systemd passes a service's credentials directory. */
    private static final String CREDENTIALS = "CREDENTIALS_DIRECTORY";

    /** Returns the settings for the given bootstrap servers. In a secured cluster, they include the job's credentials. */
    static Brokers at(String addresses) throws IOException {
        Properties settings = new Properties();
        String secrets = System.getenv(CREDENTIALS);
        if (secrets != null && !Files.isReadable(Path.of(secrets))) {
            throw new IOException("systemd did not pass the job's credentials in " + secrets + "; check that /run is a shared mount");
        }
        Path login = secrets == null ? null : Path.of(secrets, "kafka.properties");
        if (login != null && Files.exists(login)) {
            try (Reader in = Files.newBufferedReader(login, StandardCharsets.UTF_8)) {
                settings.load(in);
            }
        }
        settings.setProperty("bootstrap.servers", addresses);
        Map<String, String> all = new HashMap<>();
        settings.stringPropertyNames().forEach(name -> all.put(name, settings.getProperty(name)));
        return new Brokers(Map.copyOf(all));
    }

    /** Returns the settings as Spark options, which Spark passes to the Kafka clients on its executors. */
    Map<String, String> options() {
        return settings.entrySet().stream().collect(Collectors.toMap(setting -> "kafka." + setting.getKey(), Map.Entry::getValue));
    }
}
