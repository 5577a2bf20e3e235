import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import java.util.stream.Collectors;

/** The KEY=VALUE arguments of the check, and the broker's settings. */
final class Options {
  /** An override also applies to a check that begins this much later, because ops sets it before it starts the unit. */
  private static final long OVERRIDE_MS = 60_000;

  private final Properties arguments = new Properties();
  private final long began = System.currentTimeMillis();
  final Properties server;
  /** A log directory has lost its checkpoint together with its replicas. */
  final boolean empty;
  /** The node needs a repair before it can start, so the check only hands its partitions over. */
  final boolean cannotStart;
  /** The declared wait, 0 for the default, or negative for no limit. */
  final long waitSeconds;

  Options(String[] args) throws IOException {
    for (String arg : args) {
      String[] pair = arg.split("=", 2);
      arguments.put(pair[0], pair[1]);
    }
    server = load(arguments.getProperty("config"));
    empty = Boolean.parseBoolean(arguments.getProperty("empty"));
    cannotStart = Boolean.parseBoolean(arguments.getProperty("cannotStart"));
    waitSeconds = Long.parseLong(arguments.getProperty("wait"));
  }

  int brokerId() {
    return Integer.parseInt(server.getProperty("node.id", server.getProperty("broker.id")).trim());
  }

  List<Path> logDirs() {
    return list(server, "log.dirs").stream().map(Path::of).collect(Collectors.toList());
  }

  /** Returns the host:port addresses of the other brokers. */
  List<String> peers() {
    return list(arguments, "peers");
  }

  /** Returns the host:port addresses of all controllers. */
  List<String> voters() {
    String key = list(server, "controller.quorum.voters").isEmpty() ? "controller.quorum.bootstrap.servers" : "controller.quorum.voters";
    return list(server, key).stream().map(voter -> voter.substring(voter.indexOf('@') + 1)).collect(Collectors.toList());
  }

  /** Returns the client settings with which the broker authenticates to the others. */
  Properties login() throws IOException {
    return arguments.containsKey("login") ? load(arguments.getProperty("login")) : new Properties();
  }

  boolean waitsForever() {
    return waitSeconds < 0 || cannotStart;
  }

  boolean overridden() {
    return new File(arguments.getProperty("override")).lastModified() > began - OVERRIDE_MS;
  }

  Path state(String name) {
    return Path.of(arguments.getProperty("state"), "start-check." + name);
  }

  private static List<String> list(Properties from, String key) {
    return Arrays.stream(from.getProperty(key, "").split(",")).map(String::trim).filter(s -> !s.isEmpty()).collect(Collectors.toList());
  }

  private static Properties load(String file) throws IOException {
    try (InputStream in = Files.newInputStream(Path.of(file))) {
      Properties all = new Properties();
      all.load(in);
      return all;
    }
  }
}
