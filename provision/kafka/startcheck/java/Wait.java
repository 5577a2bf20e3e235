import java.util.regex.Pattern;

/**
 * The bounded wait for the other brokers. It counts only the time in which the cluster could have served, across
 * restarts of the unit.
 */
final class Wait {
  private static final long NONE = -1;
  private static final long DEFAULT_MS = 120_000;
  /** A silent broker gets as long for its log recovery as this one would need on a slow disk. */
  private static final long RECOVERY_BYTES_PER_MS = 100_000;
  private static final long RECOVERY_MS_PER_REPLICA = 10;
  private static final long MAX_RECOVERY_MS = 1_800_000;
  /** Brokers time out in turns, so that the later ones see the earlier ones start, and can still compare replicas. */
  private static final long TURN_MS = 10_000;
  private static final int MAX_TURN = 6;
  private static final long REPORT_SECONDS = 30;

  private final Options options;
  private final long outage;
  private final long basic;
  private final long recovery;
  private final long began = now();
  private long polled = began;
  private long waited;
  /** The limit in the present situation, or NONE while time cannot end the wait. */
  private long deadline = NONE;

  Wait(Options options, LogDirs logs, int turn) {
    this.options = options;
    outage = logs.lastUsed;
    long declared = options.waitSeconds * 1000;
    basic = (declared > 0 ? declared : DEFAULT_MS) + Math.min(turn, MAX_TURN) * TURN_MS;
    long estimate = 0;
    for (Replica replica : logs.all()) {
      estimate += RECOVERY_MS_PER_REPLICA + replica.unflushedBytes / RECOVERY_BYTES_PER_MS;
    }
    recovery = Math.min(estimate, MAX_RECOVERY_MS);
    for (String[] line : StateFile.read(options.state("waited"), Pattern.compile(outage + " \\d{1,18}"))) {
      waited = Long.parseLong(line[1]);
    }
  }

  /** Reports whether the time was used up at the latest poll. */
  boolean elapsed() {
    return deadline != NONE && waited >= deadline;
  }

  /** Reports whether this process has waited long enough for any other broker that was starting. */
  boolean isOverdue() {
    return now() - began > basic + allowance(Situation.PEER_SILENT);
  }

  /** Counts the time since the previous poll. */
  void advance(boolean lostReplicas, Situation situation) {
    boolean wasCounting = deadline != NONE;
    long before = waited;
    deadline = deadline(lostReplicas, situation);
    if (deadline != NONE && wasCounting) {
      waited += now() - polled;
    } else if (deadline == NONE && situation != Situation.UNREACHABLE) {
      waited = 0; // the next node to start gets the whole time
    }
    polled = now();
    if (waited != before) {
      StateFile.write(options.state("waited"), outage + " " + waited + "\n");
    }
  }

  private long deadline(boolean lostReplicas, Situation situation) {
    if (options.waitsForever() || situation == Situation.UNREACHABLE || situation == Situation.BEHIND_WAITER) {
      return NONE;
    }
    if (lostReplicas) { // voters that lack only the ends of their logs form the quorum first
      return situation == Situation.NEEDS_THIS_VOTER ? 2 * basic : NONE;
    }
    if (situation == Situation.FIRST_WAITER) {
      return 0;
    }
    return basic + allowance(situation);
  }

  /** Returns the additional time for another broker's log recovery. A declared wait at most doubles. */
  private long allowance(Situation situation) {
    boolean declared = options.waitSeconds > 0;
    switch (situation) {
      case PEER_LOADING:
        return declared ? basic : MAX_RECOVERY_MS;
      case PEER_SILENT:
        return declared ? 0 : recovery;
      default:
        return 0;
    }
  }

  String describe() {
    if (deadline == NONE) {
      return "";
    }
    long seconds = Math.max(0, deadline - waited) / 1000;
    return ", or within " + (seconds / REPORT_SECONDS + 1) * REPORT_SECONDS + " s";
  }

  private static long now() {
    return System.nanoTime() / 1_000_000;
  }
}
