import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Validates the key stores and trust stores of the Kafka nodes on this machine with Kafka's own TLS code.
 *
 * <p>Usage: StoreCheck MODE WORK-DIR COPIES-DIR RUNNING UNIT-FILE...
 *
 * <ul>
 *   <li>plan: reports why the files under WORK-DIR/staged must not replace those on disk.
 *   <li>verify: reports why a node could not restart now, and why renewed files are rejected.
 *   <li>refresh: writes the renewed files that may replace their copies to WORK-DIR/accepted, and reports the others.
 * </ul>
 *
 * <p>Each finding is a line, "installed" or "new", a tab and the cause. The exit code is 0 with or without findings.
 */
public final class StoreCheck {
  private final Path work;
  private final String copies;
  private final boolean running;
  private final List<String> units;
  /** Empty for a plan, because ops up restarts the nodes whose Raft clients are outdated. */
  private final List<RaftClient> raftClients = new ArrayList<>();

  private StoreCheck(String[] args) {
    work = Path.of(args[1]);
    copies = args[2];
    running = Boolean.parseBoolean(args[3]);
    units = Arrays.asList(args).subList(4, args.length);
    if (!args[0].equals("plan")) {
      units.forEach(unit -> raftClients.add(new RaftClient(work, unit)));
    }
  }

  public static void main(String[] args) throws Exception {
    StoreCheck check = new StoreCheck(args);
    switch (args[0]) {
      case "plan": check.plan(); break;
      case "verify": check.verify(); break;
      case "refresh": check.refresh(); break;
      default: throw new IllegalArgumentException("unknown mode " + args[0]);
    }
  }

  private void plan() throws Exception {
    List<Node> nodes = Node.read(units, work.resolve("staged"), copies);
    List<Listener> next = listeners(nodes);
    Set<String> causes = new TreeSet<>();
    next = using(next, candidates(nodes, next, causes));
    if (causes.isEmpty()) {
      causes.addAll(fatal(next));
    }
    if (causes.isEmpty() && running) {
      causes.addAll(regressions(installedIfReadable(), next));
    }
    report("new", causes);
  }

  private void verify() throws Exception {
    List<Node> nodes = Node.read(units, null, copies);
    List<Listener> installed = listeners(nodes);
    Set<String> rejected = new TreeSet<>();
    Map<String, Path> renewed = candidates(nodes, installed, rejected);
    installed = using(installed, takeFirstCopies(renewed));
    report("installed", fatal(installed));
    if (!renewed.isEmpty()) {
      rejected.addAll(regressions(installed, using(installed, renewed)));
    }
    report("new", rejected);
  }

  /**
   * Accepts all renewed files together or, failing that, one of them. So if a new CA arrives at the same time as a certificate
   * that it signed, this run takes the trust store and the first run after the nodes' restart the key store.
   */
  private void refresh() throws Exception {
    List<Node> nodes = Node.read(units, null, copies);
    List<Listener> installed = listeners(nodes);
    Set<String> rejected = new TreeSet<>();
    Map<String, Path> renewed = candidates(nodes, installed, rejected);
    Map<String, Path> accepted = takeFirstCopies(renewed);
    installed = using(installed, accepted);
    Set<String> causes = renewed.isEmpty() ? Set.of() : regressions(installed, using(installed, renewed));
    rejected.addAll(causes);
    for (Map.Entry<String, Path> one : renewed.entrySet()) {
      if (causes.isEmpty()) {
        accepted.put(one.getKey(), one.getValue());
      } else if (renewed.size() > 1 && regressions(installed, using(installed, Map.ofEntries(one))).isEmpty()) {
        accepted.put(one.getKey(), one.getValue());
        break;
      }
    }
    for (Map.Entry<String, Path> one : accepted.entrySet()) {
      Path target = Path.of(work + "/accepted" + one.getKey());
      Files.createDirectories(target.getParent());
      Files.move(one.getValue(), target);
    }
    report("new", rejected);
  }

  private static List<Listener> listeners(List<Node> nodes) {
    List<Listener> all = new ArrayList<>();
    nodes.forEach(node -> all.addAll(node.listeners()));
    return all;
  }

  private List<Listener> installedIfReadable() {
    try {
      return listeners(Node.read(units, null, copies));
    } catch (IOException | RuntimeException e) {
      return List.of(); // the plan is about to rewrite the damaged configuration
    }
  }

  /** Converts the source files of each copy, and returns the results that differ from the copy, by the path of the copy. */
  private Map<String, Path> candidates(List<Node> nodes, List<Listener> listeners, Set<String> rejected) throws IOException {
    Map<String, Store> stores = new TreeMap<>();
    nodes.forEach(node -> node.allCopies().forEach(store -> stores.put(store.location, store)));
    listeners.forEach(l -> stores.put(l.trust.location, l.trust));
    listeners.forEach(l -> stores.put(l.key.location, l.key)); // a file that is both is converted as a key store
    Map<String, Path> changed = new TreeMap<>();
    for (Store store : stores.values()) {
      if (!store.isCopy()) {
        continue;
      }
      byte[] content;
      try {
        content = store.fromSources();
      } catch (Exception e) {
        rejected.add(store + ": " + Listener.rootCause(e));
        continue;
      }
      Path copy = Path.of(store.location);
      if (!Files.exists(copy) || !Arrays.equals(content, Files.readAllBytes(copy))) {
        changed.put(store.location, Files.write(Files.createTempFile(work, "store", ""), content));
      }
    }
    return changed;
  }

  /** Removes and returns the candidates that have no copy yet, as after a reboot: they replace nothing. */
  private static Map<String, Path> takeFirstCopies(Map<String, Path> candidates) {
    Map<String, Path> first = new HashMap<>(candidates);
    first.keySet().removeIf(copy -> Files.exists(Path.of(copy)));
    candidates.keySet().removeAll(first.keySet());
    return first;
  }

  private static List<Listener> using(List<Listener> listeners, Map<String, Path> files) {
    List<Listener> all = new ArrayList<>();
    listeners.forEach(l -> all.add(l.using(files)));
    return all;
  }

  /** Returns the faults with which a node would not start, or could not talk to the other nodes. */
  private static Set<String> fatal(List<Listener> listeners) {
    Findings findings = new Findings();
    for (Listener l : listeners) {
      l.faults().entrySet().stream().filter(f -> l.isFatal(f.getKey())).findFirst().ifPresent(f -> findings.add(l, f.getValue()));
    }
    return findings.lines();
  }

  /**
   * Returns the faults that the new stores have and the old ones do not. A fault that both have, such as a host name that
   * clients do not verify, must not hold up a renewal.
   */
  private Set<String> regressions(List<Listener> before, List<Listener> after) {
    Findings findings = new Findings();
    for (Listener next : after) {
      before.stream().filter(next::sameAs).findFirst().flatMap(old -> regression(old, next)).ifPresent(f -> findings.add(next, f));
    }
    return findings.lines();
  }

  private Optional<String> regression(Listener old, Listener next) {
    return next.regression(old, running).or(() -> raftClients.stream().flatMap(client -> next.regression(old, client).stream()).findFirst());
  }

  private static void report(String kind, Set<String> causes) {
    causes.forEach(cause -> System.out.println(kind + "\t" + cause.replaceAll("\\s+", " ")));
  }
}

/** Reports a fault once, even if several listeners share the store. */
final class Findings {
  private final Map<String, Set<String>> listeners = new TreeMap<>();

  void add(Listener listener, String fault) {
    listeners.computeIfAbsent(fault, f -> new TreeSet<>()).add(listener.name);
  }

  Set<String> lines() {
    Set<String> lines = new TreeSet<>();
    listeners.forEach((fault, names) -> lines.add(fault + " (listener " + String.join(", ", names) + ")"));
    return lines;
  }
}
