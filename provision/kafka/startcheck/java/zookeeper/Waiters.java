import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Orders the waiting brokers. The first broker to register leads all its partitions, so that must be the one that is
 * missing the fewest records. Each waiting broker has an ephemeral znode, whose name sorts in that order.
 */
final class Waiters {
  private static final String PREFIX = "weir-start-check-";
  /** Replaces the number of missing records for a broker that never starts first. It sorts after all digits. */
  private static final String HELD = "held";
  private static final Pattern NAME = Pattern.compile(PREFIX + "(?:\\d{19}|" + HELD + ")-(\\d{1,9})");

  private final int self;
  private final List<String> registered;
  /** The znode of each other waiting broker. An earlier check can have left a second one; the later turn counts. */
  private final Map<Integer, String> waiting = new HashMap<>();

  Waiters(int self, List<String> znodes, List<String> registered) {
    this.self = self;
    this.registered = registered;
    znodes.stream().sorted().map(NAME::matcher).filter(Matcher::matches)
        .forEach(name -> waiting.put(Integer.parseInt(name.group(1)), name.group()));
    waiting.remove(self);
  }

  static String znode(int broker, Waiter waiter) {
    String rank = waiter.bounded ? String.format("%019d", waiter.missingRecords) : HELD;
    return PREFIX + rank + "-" + broker;
  }

  Situation situation(Waiter own) {
    String turn = znode(self, own);
    if (waiting.values().stream().anyMatch(name -> name.compareTo(turn) < 0)) {
      return Situation.BEHIND_WAITER;
    }
    boolean deadlocked = !isRegistered(self); // the session from before the crash would make the start fail
    boolean awaitsWaiter = false;
    for (Replica replica : own.blocking) {
      for (int broker : replica.state.replicas) {
        if (broker == self) {
          continue;
        }
        if (waiting.containsKey(broker)) {
          awaitsWaiter = true;
          deadlocked &= !waiting.get(broker).startsWith(PREFIX + HELD); // its disk may yet be mounted
        } else if (isRegistered(broker)) {
          deadlocked &= replica.state.offline && !replica.state.isr.contains(broker); // otherwise it may take over
        } else {
          return Situation.PEER_SILENT;
        }
      }
    }
    return deadlocked && awaitsWaiter ? Situation.FIRST_WAITER : Situation.IDLE;
  }

  private boolean isRegistered(int broker) {
    return registered.contains(String.valueOf(broker));
  }
}
