import java.util.NavigableMap;

/**
 * Finds the offset at which a follower will truncate its log (AbstractFetcherThread.getOffsetTruncationState). The
 * end of the leader's log proves nothing, because the leader reuses the offsets of the records that it has lost.
 */
final class Divergence {
  final Replica replica;
  private final NavigableMap<Integer, Long> epochs;
  /** The leader epoch whose end the leader is asked for next. */
  int epoch;
  /** The leader has none of the replica's committed records from this offset on. */
  long offset;

  Divergence(Replica replica) {
    this.replica = replica;
    epochs = replica.committedEpochs();
    epoch = epochs.lastKey();
    offset = replica.committed;
  }

  /**
   * Applies the leader's highest epoch up to the requested one, and its end. Both are negative if all of the leader's
   * epochs are lower, as after a quorum recovery. It reports whether the offset is final.
   */
  boolean apply(int leaderEpoch, long end) {
    if (end >= 0) {
      offset = Math.min(offset, end);
    }
    if (leaderEpoch >= epoch) {
      return true;
    }
    int highestShared = leaderEpoch < 0 ? epoch - 1 : leaderEpoch;
    offset = Math.min(offset, epochs.higherEntry(highestShared).getValue());
    Integer next = epochs.floorKey(highestShared);
    if (next == null || next == leaderEpoch) {
      return true;
    }
    epoch = next;
    return false;
  }
}
