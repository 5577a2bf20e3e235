/** The end of a replica's log, and the leader epoch of its last record. */
final class Copy {
  final int epoch;
  final long end;

  Copy(int epoch, long end) {
    this.epoch = epoch;
    this.end = end;
  }

  /**
   * Compares the epochs first, because a former leader's log can end with uncommitted records. An unknown epoch is not
   * a low one, so only the offsets count then.
   */
  boolean isBetterThan(Copy other) {
    boolean epochsKnown = epoch != Replica.UNKNOWN && other.epoch != Replica.UNKNOWN;
    boolean bothHaveRecords = end > 0 && other.end > 0;
    if (epochsKnown && bothHaveRecords && epoch != other.epoch) {
      return epoch > other.epoch;
    }
    return end > other.end;
  }

  @Override
  public String toString() {
    return "offset " + end + (epoch == Replica.UNKNOWN ? " in an unknown epoch" : " in epoch " + epoch);
  }
}
