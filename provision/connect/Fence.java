// Managed by weir. Exits with 10 if this machine's Kafka Connect worker is outdated: other workers are healthy, and each of
// them has other plugins, or runs a connector whose secrets are missing here.
// Usage: Fence CONFIG_DIR WORK_DIR RELEASE PEER...
import java.io.IOException;
import java.nio.file.*;
import java.util.*;
import java.util.regex.*;
import org.jose4j.json.JsonUtil;
import org.jose4j.lang.JoseException;

public final class Fence {
    static final int OUTDATED = 10;
    // The release's directory, followed by the plugins that the worker loaded from it.
    static final String RECORD = "loaded-plugins";
    static final Pattern SECRETS_FILE = Pattern.compile("\\$\\{file:/etc/weir/connectors/([\\w.-]+\\.[0-9a-f]{12}\\.properties):.*");

    public static void main(String[] args) throws Exception {
        Path config = Path.of(args[0]);
        SortedSet<String> own = recorded(Path.of(args[1]), Path.of(args[2]));
        // The peers are queried concurrently, because each one that is down takes a timeout.
        List<Optional<String>> differences = Collections.synchronizedList(new ArrayList<>());
        List<Thread> queries = new ArrayList<>();
        for (String peer : Arrays.copyOfRange(args, 3, args.length)) {
            queries.add(new Thread(() -> {
                try {
                    differences.add(difference(new Supervisor(config, peer), own, config.resolveSibling("connectors")));
                } catch (Exception e) {
                    System.err.println("cannot compare this worker with " + peer + ": " + e);
                }
            }));
        }
        queries.forEach(Thread::start);
        for (Thread query : queries) query.join();
        if (differences.isEmpty() || differences.contains(Optional.empty())) return;
        System.err.println("the worker is not started until ops up has updated it: " + differences.get(0).get());
        System.exit(OUTDATED);
    }

    static Optional<String> difference(Supervisor peer, SortedSet<String> own, Path secrets) throws IOException, JoseException {
        peer.request("GET", "/health");
        if (!own.isEmpty() && !own.equals(plugins(peer))) return Optional.of("worker " + peer.worker + " has other plugins");
        for (Object one : JsonUtil.parseJson(peer.request("GET", "/connectors?expand=status&expand=info")).values()) {
            Map<?, ?> expanded = (Map<?, ?>) one;
            if (!(expanded.get("status") instanceof Map<?, ?> status) || !(expanded.get("info") instanceof Map<?, ?> info)) continue;
            // A connector that failed may lack its secrets on all workers.
            if ("FAILED".equals(((Map<?, ?>) status.get("connector")).get("state"))) continue;
            for (Object value : ((Map<?, ?>) info.get("config")).values()) {
                Matcher file = SECRETS_FILE.matcher(String.valueOf(value));
                if (file.matches() && !Files.exists(secrets.resolve(file.group(1)))) return Optional.of(secrets.resolve(file.group(1)) + " is missing");
            }
        }
        return Optional.empty();
    }

    static SortedSet<String> plugins(Supervisor worker) throws IOException, JoseException {
        SortedSet<String> all = new TreeSet<>();
        String response = worker.request("GET", "/connector-plugins?connectorsOnly=false");
        for (Object one : (List<?>) JsonUtil.parseJson("{\"plugins\":" + response + "}").get("plugins")) {
            Map<?, ?> plugin = (Map<?, ?>) one;
            all.add((plugin.get("class") + " " + plugin.get("version")).replaceAll("\\R", " "));
        }
        return all;
    }

    // Saves the plugins of the running worker, which cannot be listed before it starts.
    static void save(Supervisor worker, Path work, Path release) throws IOException, JoseException {
        SortedSet<String> loaded = plugins(worker);
        if (loaded.equals(recorded(work, release))) return;
        Path next = work.resolve(RECORD + ".new");
        String text = release.toRealPath() + "\n" + String.join("\n", loaded) + "\n";
        Files.writeString(next, text, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.SYNC);
        Files.move(next, work.resolve(RECORD), StandardCopyOption.ATOMIC_MOVE);
    }

    // Returns no plugins if the worker has not run with this release.
    static SortedSet<String> recorded(Path work, Path release) throws IOException {
        Path file = work.resolve(RECORD);
        List<String> lines = Files.exists(file) ? Files.readAllLines(file) : List.of();
        if (lines.isEmpty() || !lines.get(0).equals(release.toRealPath().toString())) return new TreeSet<>();
        return new TreeSet<>(lines.subList(1, lines.size()));
    }
}
