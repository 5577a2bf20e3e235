import java.util.List;

/** The metadata of a partition. */
final class PartitionState {
  String topicId = Replica.NO_ID;
  int leaderEpoch = Replica.UNKNOWN;
  boolean offline;
  /** Only a Leadership sets the leader. */
  int leader = -1;
  List<Integer> replicas = List.of();
  List<Integer> isr = List.of();
  List<Integer> eligible = List.of();
  List<Integer> lastKnownLeader = List.of();

  /** Reports whether a broker can lead without catching up. It leaves the eligible leader replicas when it registers after an unclean shutdown. */
  boolean mayElect(int broker) {
    return isr.contains(broker) || offline && lastKnownLeader.contains(broker);
  }

  /**
   * Returns the broker that will lead an offline partition without an ISR after the given one has registered. Kafka
   * elects an eligible replica that has stopped cleanly, and otherwise the last known leader, whatever that has lost
   * (PartitionChangeBuilder.electAnyLeader).
   */
  int successor(int broker, boolean stoppedCleanly) {
    boolean staysEligible = stoppedCleanly && eligible.contains(broker);
    return staysEligible || lastKnownLeader.isEmpty() ? broker : lastKnownLeader.get(0);
  }
}
