import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * Compares a broker's logs with its high-watermark checkpoint. It exits once the broker can neither lead with an
 * incomplete replica, nor truncate the only copy of a committed record to follow a running leader.
 */
final class StartCheck {
  static final long POLL_MS = 2000;
  /** The exit code with which the script runs the check again. */
  static final int FILES_CHANGED = 75;

  private final Options options;
  private final LogDirs logs;
  private final Metadata metadata;
  private final Wait wait;
  /** The replicas of an empty log directory are unknown until the cluster has listed them. */
  private boolean unlisted;
  private final Status status = new Status();

  public static void main(String[] args) throws Exception {
    Options options = new Options(args);
    LogDirs logs = new LogDirs(options.logDirs());
    if (options.empty || !logs.incomplete().isEmpty()) {
      logs.forceRecovery();
      new StartCheck(options, logs).run();
    }
    if (!options.cannotStart) {
      new Rescue(options, logs).run();
      logs.truncateFollowersAtHoles();
    }
    CommittedOffsets.record(options.state("committed"), logs, !options.cannotStart);
    System.exit(0); // the clients' threads are still running
  }

  private StartCheck(Options options, LogDirs logs) {
    this.options = options;
    this.logs = logs;
    metadata = new Metadata(options);
    wait = new Wait(options, logs, metadata.turn());
    unlisted = options.empty;
  }

  private void run() throws Exception {
    logs.incomplete().forEach(System.out::println);
    metadata.local().ifPresent(states -> update(states, false));
    while (!mayStart()) {
      boolean lastChance = wait.elapsed();
      boolean responded = poll(lastChance);
      if (mayStart()) {
        break;
      }
      boolean lostReplicas = unlisted || blocking().stream().anyMatch(r -> r.missing);
      boolean bounded = !lostReplicas && !options.waitsForever();
      wait.advance(lostReplicas, metadata.situation(responded, new Waiter(blocking(), bounded, logs.missingRecords())));
      boolean timedOut = lastChance && wait.elapsed();
      if (timedOut || options.overridden()) {
        System.out.println("the wait has ended; the broker starts, and may lead with incomplete replicas");
        break;
      }
      report(bounded);
      if (!wait.elapsed()) {
        Thread.sleep(POLL_MS);
      }
      if (logs.haveChanged()) {
        System.exit(FILES_CHANGED);
      }
    }
    if (!options.cannotStart) {
      status.set("comparing the logs with their leaders");
    }
  }

  /** Reports whether the broker would lead only where it has the best copy. Without a limit, it accepts no loss. */
  private boolean mayStart() {
    return !unlisted && blocking().stream().allMatch(r -> r.isBestCopy && !options.waitsForever());
  }

  /** Returns the incomplete replicas that the broker could still lead, although they have other copies. */
  private List<Replica> blocking() {
    return logs.incomplete().stream().filter(Replica::blocks).collect(Collectors.toList());
  }

  /** Reads the partitions, and elects other leaders where it can. It reports whether the cluster has responded. */
  private boolean poll(boolean lastChance) throws Exception {
    Set<String> topics = options.empty ? null : Replica.topics(logs.incomplete());
    Optional<Map<TopicPartition, PartitionState>> states = metadata.current(topics);
    if (states.isEmpty()) {
      return false;
    }
    unlisted = false;
    update(states.get(), true);
    Election.run(options, blocking(), lastChance);
    return true;
  }

  /** Applies the partitions' states. Only the assignments are reliable in states that are not current. */
  private void update(Map<TopicPartition, PartitionState> states, boolean current) {
    if (options.empty) {
      states.forEach((partition, state) -> {
        if (state.replicas.contains(options.brokerId())) {
          logs.expect(partition);
        }
      });
    }
    for (Replica replica : logs.incomplete()) {
      replica.outlook = outlook(replica, states.get(replica.partition), current);
    }
  }

  private Replica.Outlook outlook(Replica replica, PartitionState state, boolean current) {
    int self = options.brokerId();
    if (state == null && !current) { // the metadata log may be damaged too
      return Replica.Outlook.UNDECIDED;
    }
    if (state == null || !replica.identify(state) || !state.replicas.contains(self)) {
      return Replica.Outlook.OBSOLETE;
    }
    if (state.replicas.size() == 1) {
      return Replica.Outlook.LEADS;
    }
    if (!current) {
      return Replica.Outlook.UNDECIDED;
    }
    if (state.isr.equals(List.of(self))) {
      return Replica.Outlook.LEADS;
    }
    boolean keepsOffline = options.cannotStart && state.offline && state.eligible.contains(self); // until it registers
    return state.mayElect(self) || keepsOffline ? Replica.Outlook.UNDECIDED : Replica.Outlook.FOLLOWS;
  }

  /** Publishes the reason for the wait as the unit's status, and the details for ops. */
  private void report(boolean bounded) throws InterruptedException {
    if (options.cannotStart) {
      return;
    }
    List<Replica> blocking = blocking();
    boolean stuck = wait.isOverdue() || blocking.stream().anyMatch(r -> r.hasNoCompleteCopy);
    StringBuilder details = new StringBuilder(bounded ? "bounded\n" : stuck ? "stuck\n" : "unbounded\n");
    for (Replica replica : blocking) {
      String name = replica.partition.topic() + " " + replica.partition.partition();
      replica.missingRanges().forEach((first, next) -> details.append(name + " " + first + " " + next + "\n"));
    }
    StateFile.write(options.state("waiting"), details.toString());
    String cause = options.empty ? "a log directory is empty (log.dirs=" + options.server.getProperty("log.dirs") + ")"
        : blocking.get(0) + (blocking.size() > 1 ? ", and " + (blocking.size() - 1) + " more are incomplete" : "");
    String text = "waiting: " + cause + "; the broker starts once other brokers lead the affected partitions" + wait.describe();
    status.set(text);
  }
}
