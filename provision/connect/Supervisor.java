// Managed by weir. Restarts the failed connectors and tasks of one Kafka Connect worker, and prints their states,
// the worker's metrics and the validity of its certificates as Prometheus metrics.
// Usage: Supervisor CONFIG_DIR WORK_DIR RELEASE HOST:PORT
import java.io.*;
import java.net.*;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.*;
import java.util.regex.*;
import javax.net.ssl.*;
import org.jose4j.json.JsonUtil;
import org.jose4j.lang.JoseException;

public final class Supervisor {
    // The first restart is immediate. The delay before each further one doubles.
    static final long FIRST_DELAY_SECONDS = 30, MAX_DELAY_SECONDS = 900;
    // A task counts as failed for this long after a restart, because it is RUNNING until it fails again.
    static final long PROBATION_SECONDS = 120;
    // The backoff is reset once a task has not needed a restart for this long.
    static final long FORGET_SECONDS = 2 * MAX_DELAY_SECONDS;
    static final int TIMEOUT_MILLIS = 10_000, MAX_RESPONSE_BYTES = 16 << 20;
    static final Pattern MIRROR = Pattern.compile("mirror\\.([^.]+)\\.topics");

    final String worker;
    final SSLSocketFactory sockets;
    final long now = System.currentTimeMillis() / 1000;
    // Maps the REST path of a connector or task to "RESTARTS TIME_OF_LAST_RESTART".
    final Properties restarts = new Properties();
    // The samples of a metric must be adjacent.
    final SortedSet<String> metrics = new TreeSet<>();

    Supervisor(Path config, String worker) throws Exception {
        this.worker = worker;
        Properties settings = load(config.resolve("worker.properties"), new Properties());
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        KeyStore own = store(settings, "keystore");
        addValidity("rest", (X509Certificate) own.getCertificate(own.aliases().nextElement()));
        addClientValidity(config.resolve("client.properties"));
        keys.init(own, settings.getProperty("listeners.https.ssl.keystore.password").toCharArray());
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store(settings, "truststore"));
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        sockets = context.getSocketFactory();
    }

    public static void main(String[] args) throws Exception {
        Supervisor s = new Supervisor(Path.of(args[0]), args[3]);
        Path work = Path.of(args[1]), state = work.resolve("restarts.properties");
        if (Files.exists(state)) load(state, s.restarts);
        s.restarts.values().removeIf(entry -> !entry.toString().matches("\\d{1,9} \\d{1,18}")
            || s.now - Long.parseLong(entry.toString().split(" ")[1]) > FORGET_SECONDS);
        boolean up = false;
        try {
            s.request("GET", "/health");
            for (Map.Entry<String, Object> c : JsonUtil.parseJson(s.request("GET", "/connectors?expand=status&expand=info")).entrySet()) {
                s.checkConnector(c.getKey(), (Map<?, ?>) c.getValue());
            }
            up = true;
            s.copyMetrics();
            Fence.save(s, work, Path.of(args[2]));
        } catch (IOException e) {
            System.err.println("the worker is unavailable: " + e);
        }
        if (!up) s.addStoppedMirrors(Path.of(args[0]).resolveSibling("connectors"));
        try (OutputStream out = Files.newOutputStream(state)) {
            s.restarts.store(out, null);
        }
        s.metrics.add("weir_connect_worker_up " + (up ? 1 : 0));
        s.metrics.add("weir_connect_check_timestamp_seconds " + s.now);
        System.out.write((String.join("\n", s.metrics) + "\n").getBytes(StandardCharsets.UTF_8));
        System.out.flush();
    }

    // Each worker handles only what it runs, so that two supervisors never restart the same task.
    void checkConnector(String name, Map<?, ?> expanded) {
        if (!(expanded.get("status") instanceof Map<?, ?> status) || !(expanded.get("info") instanceof Map<?, ?> info)) return;
        String path = "/connectors/" + URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
        String label = label("connector", name);
        Map<?, ?> connector = (Map<?, ?>) status.get("connector"), config = (Map<?, ?>) info.get("config");
        List<?> tasks = (List<?>) status.get("tasks");
        // Every worker reports a mirror, so that one whose worker is gone is noticed.
        Matcher mirror = MIRROR.matcher(name);
        if (mirror.matches()) {
            boolean running = "RUNNING".equals(connector.get("state")) && !tasks.isEmpty();
            metrics.add("weir_connect_mirror_running{" + label("mirror", mirror.group(1)) + "} " + (running ? 1 : 0));
        }
        if (worker.equals(connector.get("worker_id"))) {
            check(path, label + ",task=\"connector\"", connector);
            metrics.add("weir_connect_connector_tasks{" + label + "} " + tasks.size());
            if ("RUNNING".equals(connector.get("state")) && config.get("source.cluster.bootstrap.servers") instanceof String servers) {
                metrics.add("weir_connect_mirror_source_up{" + label + "} " + (reachable(servers) ? 1 : 0));
            }
        }
        for (Object one : tasks) {
            Map<?, ?> task = (Map<?, ?>) one;
            if (worker.equals(task.get("worker_id"))) {
                check(path + "/tasks/" + task.get("id"), label + ",task=\"" + task.get("id") + "\"", task);
            }
        }
    }

    void check(String path, String labels, Map<?, ?> status) {
        String[] entry = restarts.getProperty(path, "0 0").split(" ");
        int count = Integer.parseInt(entry[0]);
        long elapsed = now - Long.parseLong(entry[1]);
        boolean failed = "FAILED".equals(status.get("state"));
        metrics.add("weir_connect_task_failed{" + labels + "} " + (failed || elapsed < PROBATION_SECONDS ? 1 : 0));
        if (!failed || count > 0 && elapsed < Math.min(MAX_DELAY_SECONDS, FIRST_DELAY_SECONDS << Math.min(count - 1, 16))) return;
        try {
            request("POST", path + "/restart");
            restarts.setProperty(path, (count + 1) + " " + now);
            System.err.println("restarted " + path + " (attempt " + (count + 1) + ")");
        } catch (IOException e) {
            System.err.println("cannot restart " + path + ": " + e);
        }
    }

    // Reports the mirrors in the sets' records, so that they do not vanish from the metrics when all workers are down.
    void addStoppedMirrors(Path records) {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(records, "*.json")) {
            for (Path file : files) {
                if (!(JsonUtil.parseJson(Files.readString(file)).get("mirrors") instanceof List<?> mirrors)) continue;
                for (Object mirror : mirrors) {
                    metrics.add("weir_connect_mirror_running{" + label("mirror", ((Map<?, ?>) mirror).get("name")) + "} 0");
                }
            }
        } catch (IOException | JoseException e) {
            System.err.println("cannot read the declared mirrors: " + e);
        }
    }

    // Adds the samples of the worker's MetricsEndpoint.
    void copyMetrics() throws Exception {
        for (Object one : (List<?>) JsonUtil.parseJson(request("GET", "/weir/metrics")).get("samples")) {
            Map<?, ?> sample = (Map<?, ?>) one;
            SortedSet<String> labels = new TreeSet<>();
            ((Map<?, ?>) sample.get("labels")).forEach((name, value) -> labels.add(label(name, value)));
            metrics.add(sample.get("name") + "{" + String.join(",", labels) + "} " + sample.get("value"));
        }
    }

    void addClientValidity(Path file) {
        try {
            String chain = load(file, new Properties()).getProperty("ssl.keystore.certificate.chain");
            if (chain == null) return;
            InputStream pem = new ByteArrayInputStream(chain.getBytes(StandardCharsets.UTF_8));
            addValidity("client", (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(pem));
        } catch (IOException | CertificateException e) {
            System.err.println("cannot read the certificate in " + file + ": " + e.getClass().getName());
        }
    }

    void addValidity(String purpose, X509Certificate certificate) {
        String labels = "{" + label("certificate", purpose) + "} ";
        metrics.add("weir_connect_certificate_start_timestamp_seconds" + labels + certificate.getNotBefore().getTime() / 1000);
        metrics.add("weir_connect_certificate_end_timestamp_seconds" + labels + certificate.getNotAfter().getTime() / 1000);
    }

    static String label(Object name, Object value) {
        return name + "=\"" + value.toString().replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + "\"";
    }

    // A mirror's tasks stay RUNNING while its source is down.
    static boolean reachable(String servers) {
        for (String server : Arrays.stream(servers.split(",")).limit(3).toList()) {
            int colon = server.lastIndexOf(':');
            try (Socket socket = new Socket()) {
                socket.connect(new InetSocketAddress(server.substring(0, colon).trim(), Integer.parseInt(server.substring(colon + 1).trim())), 2000);
                return true;
            } catch (IOException | RuntimeException e) {
                System.err.println("mirror source " + server + " is unreachable: " + e);
            }
        }
        return false;
    }

    String request(String method, String path) throws IOException {
        HttpsURLConnection c = (HttpsURLConnection) URI.create("https://" + worker + path).toURL().openConnection(Proxy.NO_PROXY);
        c.setSSLSocketFactory(sockets);
        c.setConnectTimeout(TIMEOUT_MILLIS);
        c.setReadTimeout(TIMEOUT_MILLIS);
        c.setRequestMethod(method);
        c.setRequestProperty("Accept", "application/json");
        c.setRequestProperty("Content-Type", "application/json");
        try (InputStream in = c.getInputStream()) {
            return new String(in.readNBytes(MAX_RESPONSE_BYTES), StandardCharsets.UTF_8);
        }
    }

    static KeyStore store(Properties settings, String kind) throws Exception {
        String prefix = "listeners.https.ssl." + kind;
        return KeyStore.getInstance(new File(settings.getProperty(prefix + ".location")), settings.getProperty(prefix + ".password").toCharArray());
    }

    static Properties load(Path file, Properties into) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            into.load(in);
        }
        return into;
    }
}
