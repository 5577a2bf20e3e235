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

/** How Kafka's clients reach the brokers and log in: their settings. */
record Brokers(Map<String, String> settings) {
    /** systemd's variable for the directory with a service's secrets. */
    private static final String CREDENTIALS = "CREDENTIALS_DIRECTORY";

    /** Returns the settings for the brokers at these addresses. A service in a closed cluster has a file to log in by. */
    static Brokers at(String addresses) throws IOException {
        Properties settings = new Properties();
        String secrets = System.getenv(CREDENTIALS);
        if (secrets != null && !Files.isReadable(Path.of(secrets))) {
            throw new IOException("systemd did not pass the job's credentials in " + secrets + ": /run must be a shared mount");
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

    /** Returns the settings in the form in which Spark hands them to the clients of its executors. */
    Map<String, String> options() {
        return settings.entrySet().stream().collect(Collectors.toMap(setting -> "kafka." + setting.getKey(), Map.Entry::getValue));
    }
}
