import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Compares an incomplete replica with the copies on the running brokers, and decides which one may lead instead. */
final class Comparison {
  private final int self;
  private final Replica own;
  private final Map<Integer, Copy> others;
  private int bestBroker;
  private Copy best;

  /** There must be at least one other copy. Among equal ones, the first in the assignment is the best. */
  Comparison(int self, Replica own, Map<Integer, Copy> others) {
    this.self = self;
    this.own = own;
    this.others = others;
    for (int broker : own.state.replicas) {
      if (!others.containsKey(broker)) {
        continue;
      }
      Copy copy = own.withoutDivergence(others.get(broker));
      if (best == null || copy.isBetterThan(best)) {
        bestBroker = broker;
        best = copy;
      }
    }
  }

  boolean coversAllReplicas() {
    return covers(own.state.replicas);
  }

  boolean hasBetterCopy() {
    return own.missing || best.isBetterThan(own.copy());
  }

  /**
   * Reports whether the best other copy has every committed record, given that all replicas were compared. The high
   * watermark does not advance below the minimum ISR, so with two or more, that holds even if the watermark was lost.
   */
  boolean hasCompleteCopy(int minIsr) {
    return own.committed == Replica.UNKNOWN ? minIsr > 1 : hasBetterCopy() && best.end >= own.committed;
  }

  /**
   * Returns the broker to elect, if any. With lastChance, this broker is about to start and lead. With acceptsLoss, its
   * wait has a limit.
   */
  Optional<Integer> leader(int minIsr, boolean lastChance, boolean acceptsLoss) {
    boolean justified;
    if (coversAllReplicas()) {
      justified = hasCompleteCopy(minIsr) || (acceptsLoss && !own.missing);
    } else {
      // An election makes the other eligible replicas truncate, although Kafka would have waited for them.
      justified = lastChance && own.isCoveredBy(best) && covers(own.state.eligible);
    }
    return justified && hasBetterCopy() ? Optional.of(bestBroker) : Optional.empty();
  }

  private boolean covers(List<Integer> brokers) {
    return brokers.stream().allMatch(id -> id == self || others.containsKey(id));
  }
}
