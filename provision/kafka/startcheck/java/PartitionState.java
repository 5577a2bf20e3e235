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
}
