import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;

/** Tests the decisions that need no cluster. It prints a line for each failure. Broker 3 runs the check. */
final class Rules {
  private static final int SELF = 3;
  private static final Optional<Integer> NOBODY = Optional.empty();

  public static void main(String[] args) throws Exception {
    elections();
    successors();
    waiters();
    deadlines();
    directories();
    reports();
    System.out.println("done");
  }

  private static void want(String name, Object got, Object want) {
    if (!got.equals(want)) {
      System.out.println(name + ": got " + got + ", want " + want);
    }
  }

  /** Returns an offline replica with the high watermark 300. Epoch 0 begins at offset 0, and epoch 2 at 200. */
  private static Replica replica(long end, Integer... eligible) throws Exception {
    Path dir = Files.createTempDirectory(Path.of("."), "log");
    Files.writeString(dir.resolve("leader-epoch-checkpoint"), "0\n2\n0 0\n2 200\n");
    Files.createFile(dir.resolve(String.format("%020d.log", end)));
    Replica replica = new Replica(new TopicPartition("t", 0), 300);
    replica.read(dir, 0, 0, 0);
    replica.state = new PartitionState();
    replica.state.replicas = List.of(1, 2, SELF);
    replica.state.eligible = List.of(eligible);
    replica.state.offline = true;
    return replica;
  }

  private static Optional<Integer> leader(Replica own, Map<Integer, Copy> others, boolean lastChance) {
    return new Comparison(SELF, own, others).leader(2, lastChance, true);
  }

  private static void successors() throws Exception {
    PartitionState state = replica(300, SELF).state;
    want("no last known leader", state.successor(SELF, false), SELF);
    state.lastKnownLeader = List.of(1);
    want("eligible after a clean shutdown", state.successor(SELF, true), SELF);
    want("eligible after a crash", state.successor(SELF, false), 1);
    state.eligible = List.of(2);
    want("not eligible", state.successor(SELF, true), 1);

    Path dir = Files.createTempDirectory(Path.of("."), "log");
    LogDirs logs = new LogDirs(List.of(dir));
    want("no shutdown file", logs.stoppedCleanly(), false);
    Files.writeString(dir.resolve(".kafka_cleanshutdown"), "{\"version\":0,\"brokerEpoch\":-1}");
    want("a shutdown before the registration", logs.stoppedCleanly(), false);
    Files.writeString(dir.resolve(".kafka_cleanshutdown"), "{\"version\":0,\"brokerEpoch\":17}");
    want("a clean shutdown", logs.stoppedCleanly(), true);
  }

  private static void elections() throws Exception {
    Copy stale = new Copy(0, 200);
    Copy complete = new Copy(2, 300);
    Copy diverged = new Copy(0, 400);
    Copy unknown = new Copy(Replica.UNKNOWN, 300);
    want("all compared", leader(replica(100), Map.of(1, stale, 2, complete), false), Optional.of(2));
    want("all are short", leader(replica(100), Map.of(1, stale, 2, new Copy(2, 250)), false), Optional.of(2));
    want("own is the best", leader(replica(260), Map.of(1, diverged, 2, new Copy(2, 250)), true), NOBODY);
    want("unknown epoch", leader(replica(250), Map.of(1, stale, 2, unknown), false), Optional.of(2));
    want("foreign epoch", leader(replica(150), Map.of(1, new Copy(1, 310), 2, new Copy(0, 90)), true), NOBODY);
    want("one is down", leader(replica(100), Map.of(1, complete), false), NOBODY);
    want("last chance", leader(replica(100), Map.of(1, complete), true), Optional.of(1));
    want("last chance, stale", leader(replica(100), Map.of(1, stale), true), NOBODY);
    want("last chance, diverged", leader(replica(100), Map.of(1, diverged), true), NOBODY);
    want("last chance, unknown epoch", leader(replica(100), Map.of(1, unknown), true), NOBODY);
    want("an eligible one is down", leader(replica(100, 2, SELF), Map.of(1, complete), true), NOBODY);
    Comparison allShort = new Comparison(SELF, replica(100), Map.of(1, stale, 2, stale));
    want("no limit", allShort.leader(2, false, false), NOBODY);
    Replica holed = replica(900);
    holed.holes.put(50L, 100L);
    want("hole, complete copy", leader(holed, Map.of(1, stale, 2, complete), false), Optional.of(2));
    want("hole, shorter copies", leader(holed, Map.of(1, stale, 2, stale), false), NOBODY);
  }

  private static String waiter(int broker, boolean bounded, long missing) {
    return Waiters.znode(broker, new Waiter(List.of(), bounded, missing));
  }

  private static void waiters() throws Exception {
    Replica replica = replica(100);
    Waiter own = new Waiter(List.of(replica), true, 200);
    List<String> both = List.of("brokers", waiter(1, true, 201), waiter(2, true, 1000));
    List<String> one = List.of(waiter(1, true, 201));
    Map<Situation, List<Waiters>> cases = Map.of(
        Situation.FIRST_WAITER, List.of(
            new Waiters(SELF, both, List.of()),
            new Waiters(SELF, both, List.of("1", "2")),
            new Waiters(SELF, one, List.of("2"))),
        Situation.BEHIND_WAITER, List.of(new Waiters(SELF, List.of(waiter(1, true, 200)), List.of())),
        Situation.PEER_SILENT, List.of(new Waiters(SELF, one, List.of())),
        Situation.IDLE, List.of(
            new Waiters(SELF, both, List.of("3")),
            new Waiters(SELF, List.of(), List.of("1", "2")),
            new Waiters(SELF, List.of(waiter(1, true, 201), waiter(2, false, 0), waiter(2, true, 0)), List.of())));
    cases.forEach((situation, all) -> all.forEach(c -> want("case " + all.indexOf(c), c.situation(own), situation)));
    replica.state.offline = false;
    want("a running broker may take over", new Waiters(SELF, one, List.of("2")).situation(own), Situation.IDLE);
  }

  /** Returns the wait of a broker with 6,000 replicas, whose recovery is estimated at one minute. */
  private static String deadline(int seconds, boolean lostReplicas, Situation situation) throws Exception {
    Options options = new Options(new String[] {"config=server.properties", "state=state", "wait=" + seconds});
    LogDirs logs = new LogDirs(List.of());
    for (int i = 0; i < 6000; i++) {
      logs.expect(new TopicPartition("t", i));
    }
    Wait wait = new Wait(options, logs, 0);
    wait.advance(lostReplicas, situation);
    return wait.elapsed() ? "now" : wait.describe().replaceAll("\\D", "");
  }

  /** The status rounds up to the next 30 s. */
  private static void deadlines() throws Exception {
    want("idle", deadline(0, false, Situation.IDLE), "150");
    want("no quorum", deadline(0, false, Situation.NEEDS_THIS_VOTER), "150");
    want("silent", deadline(0, false, Situation.PEER_SILENT), "210");
    want("loading", deadline(0, false, Situation.PEER_LOADING), "1950");
    want("declared, silent", deadline(30, false, Situation.PEER_SILENT), "60");
    want("declared, loading", deadline(30, false, Situation.PEER_LOADING), "90");
    want("behind", deadline(0, false, Situation.BEHIND_WAITER), "");
    want("first", deadline(600, false, Situation.FIRST_WAITER), "now");
    want("first, no limit", deadline(-1, false, Situation.FIRST_WAITER), "");
    want("first, lost replicas", deadline(0, true, Situation.FIRST_WAITER), "");
    want("lost replicas, no quorum", deadline(0, true, Situation.NEEDS_THIS_VOTER), "270");
  }

  private static void directories() throws Exception {
    Path empty = Files.createDirectory(Path.of("empty"));
    Path unreadable = Files.createSymbolicLink(Path.of("loop"), Path.of("loop")); // permissions do not apply to root
    LogDirs logs = new LogDirs(List.of(empty, unreadable));
    logs.expect(new TopicPartition("t", 0));
    want("replicas next to an unreadable directory", logs.incomplete(), List.of());
    Files.createFile(empty.resolve("probe"));
    want("another program's file", logs.haveChanged(), false);
    Files.createFile(Files.createDirectory(empty.resolve("t-0")).resolve("0.log"));
    want("a new replica", logs.haveChanged(), true);
  }

  /** The first line describes a loss, because epoch 0 ends at offset 200. Any number of later starts must keep it. */
  private static void reports() throws Exception {
    Path dir = Files.createDirectories(Path.of("reports/t-0")).getParent();
    Files.writeString(dir.resolve("t-0/leader-epoch-checkpoint"), "0\n2\n0 0\n2 200\n");
    Files.createFile(dir.resolve(String.format("t-0/%020d.log", 300)));
    Path checkpoint = Files.writeString(dir.resolve("replication-offset-checkpoint"), "0\n1\nt 0 300\n");
    String loss = "t 0 - 250 250 0 1000 complete";
    Path file = Files.writeString(Path.of("state/committed"), loss + "\n");
    for (long second = 1001; second <= 1005; second++) {
      checkpoint.toFile().setLastModified(second * 1000);
      CommittedOffsets.record(file, new LogDirs(List.of(dir)), true);
    }
    want("lines after five starts", Files.readAllLines(file), List.of(loss, "t 0 - 300 300 2 1005 complete"));
  }
}
