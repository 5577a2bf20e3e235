import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.kafka.common.utils.Utils;

/** Finds the other nodes. */
final class Peers {
  enum Port { OPEN, REFUSED, UNREACHABLE }

  static final int REQUEST_MS = 15_000;
  private static final int CONNECT_MS = 2000;
  private static String lastFailure = "";

  /** Connects to all host:port addresses concurrently. */
  static Map<String, Port> probe(List<String> addresses) throws InterruptedException {
    Map<String, Port> all = new ConcurrentHashMap<>();
    concurrently(addresses, at -> all.put(at, probe(Utils.getHost(at), Utils.getPort(at))));
    return all;
  }

  static <T> void concurrently(Collection<T> items, Consumer<T> action) throws InterruptedException {
    List<Thread> threads = new ArrayList<>();
    items.forEach(item -> threads.add(new Thread(() -> action.accept(item))));
    threads.forEach(Thread::start);
    for (Thread thread : threads) {
      thread.join();
    }
  }

  static Port probe(String host, int port) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(host, port), CONNECT_MS);
      return Port.OPEN;
    } catch (IOException e) {
      return e instanceof ConnectException && String.valueOf(e.getMessage()).contains("refused") ? Port.REFUSED : Port.UNREACHABLE;
    }
  }

  /** Returns the settings of an admin client, if another broker is listening. */
  static Optional<Properties> clientSettings(Options options) throws IOException, InterruptedException {
    Map<String, Port> ports = probe(options.peers());
    ports.values().removeIf(port -> port != Port.OPEN);
    if (ports.isEmpty()) {
      return Optional.empty();
    }
    Properties settings = options.login();
    settings.putAll(Map.of("bootstrap.servers", String.join(",", ports.keySet()), "client.id", "weir-start-check", "enable.metrics.push", "false",
        "request.timeout.ms", "" + REQUEST_MS, "default.api.timeout.ms", "" + REQUEST_MS));
    return Optional.of(settings);
  }

  /** Logs a failed request, which the next poll repeats. */
  static synchronized void logFailure(String action, Exception e) {
    String text = "cannot " + action + ": " + (e.getCause() == null ? e : e.getCause());
    if (!text.equals(lastFailure)) {
      System.out.println(text);
    }
    lastFailure = text;
  }
}
