import java.util.List;

/** This broker's wait, as the other waiting brokers need to know it. */
final class Waiter {
  /** The incomplete replicas that the broker could still lead. */
  final List<Replica> blocking;
  /** The broker may start by itself. It has not lost whole replicas, and its wait has a limit. */
  final boolean bounded;
  final long missingRecords;

  Waiter(List<Replica> blocking, boolean bounded, long missingRecords) {
    this.blocking = blocking;
    this.bounded = bounded;
    this.missingRecords = missingRecords;
  }
}
