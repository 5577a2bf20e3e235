import java.lang.reflect.Constructor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Predicts the order in which a new controller fences the crashed brokers. The partitions wait for the last one. If
 * that broker also starts last, it can compare all replicas. A wrong prediction only leaves the choice to Kafka.
 */
final class FencingOrder {
  /** Since Kafka 4.0, the controller iterates over a hash map with these keys (BrokerHeartbeatTracker). */
  private static final String KEY = "org.apache.kafka.controller.BrokerIdAndEpoch";

  /**
   * Returns the number of turns before a broker's own. A broker that was fenced before the outage may not know that, and
   * can take any turn, so the others then begin after all of those.
   */
  static int turn(int broker, MetadataLog log) {
    SortedMap<Integer, Long> unfenced = new TreeMap<>(log.brokerEpochs);
    unfenced.keySet().retainAll(log.unfenced);
    if (!unfenced.containsKey(broker)) {
      return 0;
    }
    int registered = log.brokerEpochs.size();
    int first = unfenced.size() < registered ? registered : 0;
    return first + of(unfenced).indexOf(broker);
  }

  /** Returns the brokers in that order, given their broker epochs. Earlier releases fence them by id. */
  private static List<Integer> of(SortedMap<Integer, Long> epochs) {
    try {
      Constructor<?> key = Class.forName(KEY).getDeclaredConstructor(int.class, long.class);
      key.setAccessible(true);
      Map<Object, Integer> sessions = new ConcurrentHashMap<>();
      for (Map.Entry<Integer, Long> broker : epochs.entrySet()) {
        sessions.put(key.newInstance(broker.getKey(), broker.getValue()), broker.getKey());
      }
      return new ArrayList<>(sessions.values());
    } catch (ReflectiveOperationException e) {
      return new ArrayList<>(epochs.keySet());
    }
  }
}
