import java.util.regex.Pattern;

/** The bounded wait for the other brokers. It counts only the time in which the cluster could have served, across restarts of the unit. */
final class Wait {
  /** The state of ZooKeeper or of the controller quorum. */
  enum Quorum {
    /** No broker can serve, whether or not this one starts. */
    UNREACHABLE,
    /** The running voters are no majority without this node. */
    NEEDS_THIS_VOTER,
    /** The quorum has a majority, but the broker of a running voter is still loading its logs. */
    PEER_RECOVERING,
    AVAILABLE
  }

  private static final long DEFAULT_MS = 120_000;
  /** A broker in log recovery is invisible, so the default allows the others as long as this one would need on a slow disk. */
  private static final long RECOVERY_BYTES_PER_MS = 100_000;
  private static final long RECOVERY_MS_PER_REPLICA = 10;
  private static final long MAX_RECOVERY_MS = 1_800_000;
  /** Brokers that register in ZooKeeper at the same instant keep their leader epochs, which would hide a loss. */
  private static final long STAGGER_MS = 3000;
  private static final int STAGGER_SLOTS = 7;
  private static final long REPORT_SECONDS = 30;

  private final Options options;
  private final long outage;
  private final long limit;
  private final long began = now();
  private long polled = began;
  private long waited;
  private boolean extended;
  /** The limit in the present situation, or -1 while the wait cannot end. */
  private long deadline = -1;

  Wait(Options options, LogDirs logs) {
    this.options = options;
    outage = logs.lastUsed;
    long recovery = logs.all().stream().mapToLong(r -> RECOVERY_MS_PER_REPLICA + r.unflushedBytes / RECOVERY_BYTES_PER_MS).sum();
    limit = (options.waitSeconds > 0 ? options.waitSeconds * 1000 : DEFAULT_MS + Math.min(recovery, MAX_RECOVERY_MS))
        + options.brokerId() % STAGGER_SLOTS * STAGGER_MS;
    StateFile.read(options.state("waited"), Pattern.compile(outage + " \\d{1,18}")).forEach(line -> waited = Long.parseLong(line[1]));
  }

  /** Allows for another broker to end its own wait, and to start. */
  void extend() {
    extended = true;
  }

  /** Reports whether the previous poll has used up the time. */
  boolean elapsed() {
    return deadline >= 0 && waited >= deadline;
  }

  /** Reports whether this process has waited long enough for any other broker that was starting. */
  boolean isOverdue() {
    return now() - began > limit;
  }

  /** Reports whether the broker must start now, and otherwise counts the time since the previous poll. */
  boolean isOver(boolean lostReplicas, Quorum quorum) {
    boolean wasElapsed = elapsed();
    boolean wasCounting = deadline >= 0;
    deadline = deadline(lostReplicas, quorum);
    if (wasElapsed && elapsed()) {
      return true;
    }
    long before = waited;
    if (deadline >= 0 && wasCounting) {
      waited += now() - polled;
    } else if (lostReplicas && quorum == Quorum.AVAILABLE) {
      waited = 0; // the restarts of other voters must not add up
    }
    polled = now();
    if (waited != before) {
      StateFile.write(options.state("waited"), outage + " " + waited + "\n");
    }
    return false;
  }

  private long deadline(boolean lostReplicas, Quorum quorum) {
    if (options.waitsForever() || quorum == Quorum.UNREACHABLE) {
      return -1;
    }
    if (lostReplicas) { // voters that lack only the ends of their logs form the quorum first
      return quorum == Quorum.NEEDS_THIS_VOTER ? 2 * limit : -1;
    }
    if (extended) {
      return 2 * limit;
    }
    return quorum == Quorum.PEER_RECOVERING && options.waitSeconds == 0 ? limit + MAX_RECOVERY_MS : limit;
  }

  String describe() {
    return deadline < 0 ? "" : ", or within " + (Math.max(0, deadline - waited) / 1000 / REPORT_SECONDS + 1) * REPORT_SECONDS + " s";
  }

  private static long now() {
    return System.nanoTime() / 1_000_000;
  }
}
