import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;

/** The configuration of a broker or controller, read through its systemd unit. */
final class Node {
  final String unit;
  final String user;
  final String copies;
  private final Path staged;
  private final Properties properties = new Properties();

  private Node(String unit, Path staged, String copies) throws IOException {
    this.unit = unit;
    this.staged = staged;
    this.copies = copies;
    String text = Files.readString(resolve(unit));
    user = first("(?m)^User=(\\S+)", text);
    for (Matcher m = Pattern.compile("[ =]-D([^=\\s\"]+)=([^\\s\"]*)").matcher(text); m.find(); ) {
      if (!m.group(1).equals("java.io.tmpdir")) {
        System.setProperty(m.group(1), m.group(2).replace("%%", "%")); // such as javax.net.ssl.trustStore
      }
    }
    Path file = resolve(first("(?m)^ExecStart=.* (\\S+\\.properties)$", text));
    properties.load(new StringReader(Files.readString(file, StandardCharsets.ISO_8859_1)));
    properties.replaceAll((key, value) -> {
      String secrets = first("^\\$\\{weir:([^:}]+):", value.toString());
      return secrets.isEmpty() ? value : value.toString().replace(secrets, resolve(secrets).toString());
    });
  }

  /** Returns the nodes of the units that the machine has. Files under staged, which may be null, override the files on disk. */
  static List<Node> read(List<String> units, Path staged, String copies) throws IOException {
    List<Node> all = new ArrayList<>();
    for (String unit : units) {
      if (Files.exists(resolve(staged, unit))) {
        all.add(new Node(unit, staged, copies));
      }
    }
    return all;
  }

  /** Returns every store that is a copy, as a file to pass on unchanged. Plugins and OAuth have stores that no listener loads. */
  List<Store> allCopies() {
    List<Store> all = new ArrayList<>();
    for (String key : properties.stringPropertyNames()) {
      Store store = new Store(this, Map.of("ssl.keystore.location", get(key, ""), "ssl.truststore.location", get(key, "")), key.contains("keystore"));
      if (store.isCopy()) {
        all.add(store);
      }
    }
    return all;
  }

  /** Returns the TLS listeners that the node serves or connects to. */
  List<Listener> listeners() {
    AbstractConfig config = new AbstractConfig(new ConfigDef().withClientSslSupport(), properties, false);
    Map<String, String> protocols = pairs("listener.security.protocol.map", ":");
    Map<String, String> served = pairs("listeners", "://");
    Set<String> controllers = pairs("controller.listener.names", ":").keySet();
    Set<String> names = new TreeSet<>(served.keySet());
    names.addAll(controllers);
    List<Listener> all = new ArrayList<>();
    for (String name : names) {
      String protocol = protocols.getOrDefault(name, name).toUpperCase(Locale.ROOT);
      String prefix = "listener.name." + name.toLowerCase(Locale.ROOT) + ".";
      if (!protocol.equals("SSL") && !protocol.equals("SASL_SSL") || hasPlugin(prefix)) {
        continue;
      }
      Map<String, Object> settings = new HashMap<>(config.valuesWithPrefixOverride(prefix));
      String inherited = protocol.equals("SSL") ? get("ssl.client.auth", "none") : "none"; // KIP-684
      settings.put("ssl.client.auth", get(prefix + "ssl.client.auth", inherited).toLowerCase(Locale.ROOT));
      Listener.Role role = Listener.Role.CLIENTS;
      if (!served.containsKey(name)) {
        role = Listener.Role.OUTBOUND;
      } else if (controllers.contains(name) ? hasControllerPeers() : name.equalsIgnoreCase(get("inter.broker.listener.name", ""))) {
        role = Listener.Role.PEERS;
      }
      all.add(new Listener(this, name, role, host(name, controllers.contains(name)), settings));
    }
    return all;
  }

  /** Reports whether Raft clients connect to this listener of the node. */
  boolean servesRaft(String listener) {
    return pairs("listeners", "://").containsKey(listener) && pairs("controller.listener.names", ":").containsKey(listener);
  }

  /** A plugin may take its keys from anywhere, and its classes are not on this program's class path. */
  private boolean hasPlugin(String prefix) {
    String factory = get(prefix + "ssl.engine.factory.class", get("ssl.engine.factory.class", ""));
    return !factory.isEmpty() && !factory.endsWith(".DefaultSslEngineFactory") || !get("security.providers", "").isEmpty();
  }

  /** Only a single dedicated controller never connects to a controller listener. */
  private boolean hasControllerPeers() {
    return get("process.roles", "").contains("broker")
        || get("controller.quorum.voters", get("controller.quorum.bootstrap.servers", "")).contains(",");
  }

  /** Returns the host name under which others connect to a listener, or "" if it is unknown. */
  private String host(String name, boolean controller) {
    String address = pairs("advertised.listeners", "://").getOrDefault(name, pairs("listeners", "://").getOrDefault(name, ""));
    if (controller) {
      address = pairs("controller.quorum.voters", "@").getOrDefault(get("node.id", ""), address);
    }
    String host = address.replaceAll(":\\d+$|[\\[\\]]", "");
    return host.equals("0.0.0.0") || host.equals("::") ? "" : host;
  }

  /** Returns the staged version of a file if there is one, and otherwise the file. */
  Path resolve(String file) {
    return resolve(staged, file);
  }

  private static Path resolve(Path staged, String file) {
    return staged != null && Files.exists(Path.of(staged + file)) ? Path.of(staged + file) : Path.of(file);
  }

  private String get(String key, String fallback) {
    return properties.getProperty(key, fallback).trim();
  }

  /** Parses a list such as A:1,B:2. Keys are returned in upper case. */
  private Map<String, String> pairs(String key, String separator) {
    Map<String, String> all = new HashMap<>();
    for (String entry : get(key, "").split("\\s*,\\s*")) {
      String[] parts = entry.split(separator, 2);
      if (!entry.isEmpty()) {
        all.put(parts[0].toUpperCase(Locale.ROOT), parts[parts.length - 1]);
      }
    }
    return all;
  }

  private static String first(String pattern, String text) {
    Matcher m = Pattern.compile(pattern).matcher(text);
    return m.find() ? m.group(1) : "";
  }
}
