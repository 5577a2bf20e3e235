import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Timer;
import org.apache.kafka.common.utils.Utils;

/**
 * Asks the running leaders where the local replicas diverge from their logs. It reads no records, and does not wait
 * for a partition to get a leader. It only repeats a request to a broker that is taking over. With KRaft, a partition
 * can stay offline until this broker registers, and then go to another one, so that broker is asked instead.
 */
final class Leaders {
  private static final long RETRY_MS = 500;

  private final Options options;
  private final LogDirs logs;
  /** The first committed offset that the leader does not have, for each replica that has one. */
  final Map<Replica, Long> diverged = new ConcurrentHashMap<>();
  private final Set<Replica> pending = ConcurrentHashMap.newKeySet();

  Leaders(Options options, LogDirs logs) {
    this.options = options;
    this.logs = logs;
  }

  /** Updates diverged. A replica whose leader has stopped since the previous call keeps its result. */
  void compare() throws Exception {
    pending.clear();
    logs.all().stream().filter(r -> !r.committedEpochs().isEmpty()).forEach(pending::add);
    Timer timer = Time.SYSTEM.timer(Peers.REQUEST_MS);
    while (!pending.isEmpty()) {
      Optional<Properties> settings = Peers.clientSettings(options);
      if (settings.isEmpty()) {
        return;
      }
      Optional<Leadership> found = readLeadership(settings.get());
      if (found.isPresent()) {
        askLeaders(settings.get(), found.get());
      }
      timer.update();
      if (pending.isEmpty() || timer.isExpired()) {
        break;
      }
      Thread.sleep(RETRY_MS);
    }
    if (!pending.isEmpty()) {
      System.out.println("cannot compare " + pending.size() + " replicas with their leaders, which do not respond");
    }
  }

  /** With ZooKeeper, a broker that has just started knows no brokers and no topics. */
  private Optional<Leadership> readLeadership(Properties settings) {
    for (String address : settings.getProperty("bootstrap.servers").split(",")) {
      try (PeerLogs peer = new PeerLogs(settings, new Node(-1, Utils.getHost(address), Utils.getPort(address)))) {
        Leadership found = peer.leadership(Replica.topics(pending));
        if (!found.brokers.isEmpty()) {
          return Optional.of(found);
        }
      } catch (IOException | KafkaException e) {
        Peers.logFailure("find the leaders", e);
      }
    }
    return Optional.empty();
  }

  private void askLeaders(Properties settings, Leadership leadership) throws Exception {
    leadership.brokers.remove(options.brokerId()); // the session from before a crash
    Map<Node, List<Replica>> byLeader = new HashMap<>();
    List<Replica> withoutIsr = new ArrayList<>();
    for (Replica replica : pending) {
      PartitionState state = leadership.partitions.get(replica.partition);
      if (state == null && isHandedOver(replica)) {
        continue;
      }
      if (state == null || !replica.isOf(state)) { // the topic was deleted
        diverged.remove(replica);
        pending.remove(replica);
      } else if (leadership.brokers.containsKey(state.leader)) {
        byLeader.computeIfAbsent(leadership.brokers.get(state.leader), node -> new ArrayList<>()).add(replica);
      } else if (state.offline && state.isr.isEmpty() && !isHandedOver(replica)) {
        withoutIsr.add(replica);
      } else if (!isTakenOver(replica, state, leadership)) {
        pending.remove(replica);
      }
    }
    Peers.concurrently(byLeader.keySet(), leader -> ask(settings, leader, byLeader.get(leader), PeerLogs::epochEnds));
    Map<Node, List<Replica>> bySuccessor = successors(withoutIsr, leadership);
    Peers.concurrently(bySuccessor.keySet(), next -> ask(settings, next, bySuccessor.get(next), PeerLogs::followerEpochEnds));
  }

  /** Groups replicas by the running broker that will lead them. Only eligible leader replicas leave an ISR empty. */
  private Map<Node, List<Replica>> successors(List<Replica> offline, Leadership leadership) throws Exception {
    Map<Node, List<Replica>> all = new HashMap<>();
    if (offline.isEmpty()) {
      return all;
    }
    Map<TopicPartition, PartitionState> states = new Metadata(options).current(Replica.topics(offline)).orElse(Map.of());
    boolean stoppedCleanly = logs.stoppedCleanly();
    for (Replica replica : offline) {
      PartitionState state = states.get(replica.partition);
      if (state == null || !state.offline) { // the next round sees the change
        continue;
      }
      Node successor = leadership.brokers.get(state.successor(options.brokerId(), stoppedCleanly));
      if (successor == null) {
        pending.remove(replica);
      } else {
        all.computeIfAbsent(successor, node -> new ArrayList<>()).add(replica);
      }
    }
    return all;
  }

  /** Reports whether the check has seen another leader, which the brokers may not know yet. */
  private static boolean isHandedOver(Replica replica) {
    return replica.outlook == Replica.Outlook.FOLLOWS && !replica.state.offline;
  }

  /** Reports whether a running broker is about to lead. */
  private static boolean isTakenOver(Replica replica, PartitionState state, Leadership leadership) {
    return isHandedOver(replica) || (state.offline && state.isr.stream().anyMatch(leadership.brokers::containsKey));
  }

  private interface EpochRequest {
    Map<TopicPartition, EpochEndOffset> send(PeerLogs peer, Map<TopicPartition, Integer> epochs) throws IOException;
  }

  private void ask(Properties settings, Node leader, List<Replica> replicas, EpochRequest request) {
    if (Peers.probe(leader.host(), leader.port()) != Peers.Port.OPEN) {
      replicas.forEach(pending::remove);
      return;
    }
    List<Divergence> searches = replicas.stream().map(Divergence::new).collect(Collectors.toList());
    try (PeerLogs peer = new PeerLogs(settings, leader)) {
      while (!searches.isEmpty()) {
        Map<TopicPartition, Integer> epochs = new HashMap<>();
        searches.forEach(search -> epochs.put(search.replica.partition, search.epoch));
        Map<TopicPartition, EpochEndOffset> ends = request.send(peer, epochs);
        searches.removeIf(search -> apply(search, ends.get(search.replica.partition)));
      }
    } catch (IOException | KafkaException e) {
      Peers.logFailure("read the leader epochs", e);
    }
  }

  /** Reports whether the leader has nothing more to say. After an error, the replica remains pending. */
  private boolean apply(Divergence search, EpochEndOffset end) {
    if (end == null || end.errorCode() != Errors.NONE.code()) {
      return true;
    }
    if (!search.apply(end.leaderEpoch(), end.endOffset())) {
      return false;
    }
    pending.remove(search.replica);
    if (search.offset < search.replica.committed) {
      diverged.put(search.replica, search.offset);
    } else {
      diverged.remove(search.replica);
    }
    return true;
  }
}
