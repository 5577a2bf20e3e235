import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/** Compares a broker's logs with its high-watermark checkpoint, and exits once the broker cannot lead with an incomplete replica. */
final class StartCheck {
  private static final long POLL_MS = 2000;

  private final Options options;
  private final LogDirs logs;
  private final Metadata metadata;
  private final Wait wait;
  /** The incomplete replicas that the broker could still lead. */
  private List<Replica> blocking;
  private String status = "";

  public static void main(String[] args) throws Exception {
    Options options = new Options(args);
    LogDirs logs = new LogDirs(options.logDirs());
    if (options.empty || !logs.incomplete().isEmpty()) {
      logs.forceRecovery();
      new StartCheck(options, logs).run();
    }
    CommittedOffsets.record(options.state("committed"), logs);
    System.exit(0); // the clients' threads are still running
  }

  private StartCheck(Options options, LogDirs logs) {
    this.options = options;
    this.logs = logs;
    metadata = new Metadata(options);
    wait = new Wait(options, logs);
    blocking = logs.incomplete();
  }

  private void run() throws Exception {
    logs.incomplete().forEach(System.out::println);
    metadata.local().ifPresent(states -> update(states, false));
    boolean unlisted = options.empty;
    while (unlisted || !blocking.isEmpty()) {
      Map<TopicPartition, PartitionState> states = metadata.current(options.empty ? null : Replica.topics(logs.incomplete())).orElse(null);
      if (states != null) {
        unlisted = false;
        update(states, true);
        Election.run(options, blocking, wait.elapsed());
        if (blocking.stream().allMatch(r -> r.isBestCopy && !options.waitsForever())) {
          break;
        }
      }
      boolean lostReplicas = unlisted || blocking.stream().anyMatch(r -> r.missing);
      if (states != null && !lostReplicas && metadata.hasBetterWaiter(logs.missingRecords())) {
        wait.extend();
      }
      // The election above has had its last chance if the time had elapsed before this poll.
      if (wait.isOver(lostReplicas, metadata.quorum(states != null)) || options.overridden()) {
        System.out.println("the wait has ended; the broker starts, and may lead with incomplete replicas");
        blocking.forEach(r -> r.certainLoss |= r.committed == Replica.UNKNOWN);
        break;
      }
      report(lostReplicas);
      Thread.sleep(POLL_MS);
    }
    if (options.cannotStart) {
      logs.incomplete().forEach(r -> r.certainLoss = false); // the operator may still restore the data
    }
  }

  /** Applies the partitions' states. Only the assignments are reliable in states that are not current. */
  private void update(Map<TopicPartition, PartitionState> states, boolean current) {
    int self = options.brokerId();
    if (options.empty) {
      states.forEach((partition, state) -> {
        if (state.replicas.contains(self)) {
          logs.expect(partition);
        }
      });
    }
    blocking = new ArrayList<>();
    for (Replica replica : logs.incomplete()) {
      PartitionState state = states.get(replica.partition);
      replica.certainLoss = false;
      if (state == null && !current) { // the metadata log may be damaged too
        blocking.add(replica);
      }
      if (state == null || !replica.identify(state) || !state.replicas.contains(self)) {
        continue; // deleted, recreated or moved
      }
      replica.certainLoss = state.replicas.size() == 1 || current && state.isr.equals(List.of(self));
      boolean keepsOffline = options.cannotStart && state.offline && state.eligible.contains(self); // until it registers
      if (state.replicas.size() > 1 && (!current || state.mayElect(self) || keepsOffline)) {
        blocking.add(replica);
      }
    }
  }

  /** Publishes the reason for the wait as the unit's status, and the details for ops. */
  private void report(boolean lostReplicas) throws InterruptedException {
    if (options.cannotStart) {
      return;
    }
    boolean bounded = !lostReplicas && !options.waitsForever();
    boolean stuck = !bounded && (wait.isOverdue() || blocking.stream().anyMatch(r -> r.hasNoCompleteCopy));
    String details = blocking.stream().filter(r -> r.committed != Replica.UNKNOWN)
        .map(r -> String.join(" ", r.partition.topic(), "" + r.partition.partition(), "" + r.end, r.committed + "\n")).collect(Collectors.joining());
    StateFile.write(options.state("waiting"), (bounded ? "bounded" : stuck ? "stuck" : "unbounded") + "\n" + details);
    String cause = options.empty ? "a log directory is empty (log.dirs=" + options.server.getProperty("log.dirs") + ")"
        : blocking.get(0) + (blocking.size() > 1 ? ", and " + (blocking.size() - 1) + " more are incomplete" : "");
    String text = "waiting: " + cause + "; the broker starts once other brokers lead the affected partitions" + wait.describe();
    if (!text.equals(status)) {
      status = text;
      System.out.println(text);
      try {
        new ProcessBuilder("systemd-notify", "--status=" + text).inheritIO().start().waitFor();
      } catch (IOException e) {
        System.out.println("cannot set the unit's status: " + e.getMessage());
      }
    }
  }
}
