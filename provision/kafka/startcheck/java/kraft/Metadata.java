import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.utils.Utils;

/** Reads the partitions from the other brokers, which listen only once they have caught up with the metadata log. */
final class Metadata {
  private final Options options;
  private final Optional<MetadataLog> log;

  Metadata(Options options) {
    this.options = options;
    log = readLog(options);
  }

  private static Optional<MetadataLog> readLog(Options options) {
    String dir = options.server.getProperty("metadata.log.dir", options.logDirs().get(0).toString());
    try {
      return MetadataLog.read(Path.of(dir, "__cluster_metadata-0"));
    } catch (IOException | RuntimeException e) {
      Peers.logFailure("read the metadata log", e);
      return Optional.empty();
    }
  }

  /** Returns the partitions as this node last knew them. */
  Optional<Map<TopicPartition, PartitionState>> local() {
    return log.map(MetadataLog::partitions);
  }

  /** Returns the number of turns by which this broker delays its timeout. Without its metadata log, it comes last. */
  int turn() {
    return log.map(found -> FencingOrder.turn(options.brokerId(), found)).orElse(options.peers().size());
  }

  /** Returns the partitions of the topics, or of all topics for null, if a broker responds. */
  Optional<Map<TopicPartition, PartitionState>> current(Set<String> topics) throws IOException, InterruptedException {
    Properties settings = Peers.clientSettings(options).orElse(null);
    if (settings == null) {
      return Optional.empty();
    }
    try (Admin admin = Admin.create(settings)) {
      Set<String> names = new HashSet<>(admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get());
      names.removeIf(name -> topics != null && !topics.contains(name));
      Map<TopicPartition, PartitionState> all = new HashMap<>();
      for (TopicDescription topic : admin.describeTopics(names).allTopicNames().get().values()) {
        topic.partitions().forEach(p -> all.put(new TopicPartition(topic.name(), p.partition()), state(topic, p)));
      }
      return Optional.of(all);
    } catch (ExecutionException | KafkaException e) {
      Peers.logFailure("describe the topics", e);
      return Optional.empty();
    }
  }

  /**
   * Derives the situation from the nodes' ports. A machine that refuses the connection is up, and its node may be
   * waiting too. That is never certain, because the nodes have no shared storage until they have formed a quorum.
   */
  Situation situation(boolean responded, Waiter own) throws InterruptedException {
    Map<String, Peers.Port> voters = Peers.probe(options.voters());
    boolean votes = options.server.getProperty("process.roles").contains("controller");
    int majority = hosts(voters, Peers.Port.values()).size() / 2 + 1;
    if (hosts(voters, Peers.Port.OPEN).size() >= majority || (responded && !votes)) {
      return recovery(votes ? voters : Map.of());
    }
    boolean majorityIsUp = hosts(voters, Peers.Port.OPEN, Peers.Port.REFUSED).size() >= majority;
    // A broker without a vote must outwait the voters, so its time counts only once they are running.
    return votes && (majorityIsUp || responded) ? Situation.NEEDS_THIS_VOTER : Situation.UNREACHABLE;
  }

  /** A combined node opens its controller's port before its log recovery. Any other broker shows no sign of one. */
  private Situation recovery(Map<String, Peers.Port> combined) throws InterruptedException {
    Map<String, Peers.Port> brokers = Peers.probe(options.peers());
    Set<String> notServing = hosts(brokers, Peers.Port.REFUSED, Peers.Port.UNREACHABLE);
    if (!Collections.disjoint(notServing, hosts(combined, Peers.Port.OPEN))) {
      return Situation.PEER_LOADING;
    }
    boolean allAreCombined = hosts(combined, Peers.Port.values()).containsAll(hosts(brokers, Peers.Port.REFUSED));
    return allAreCombined ? Situation.IDLE : Situation.PEER_SILENT;
  }

  private static Set<String> hosts(Map<String, Peers.Port> ports, Peers.Port... states) {
    return ports.keySet().stream().filter(at -> List.of(states).contains(ports.get(at))).map(Utils::getHost).collect(Collectors.toSet());
  }

  private static PartitionState state(TopicDescription topic, TopicPartitionInfo p) {
    PartitionState state = new PartitionState();
    state.topicId = topic.topicId().toString();
    state.offline = p.leader() == null || p.leader().id() < 0;
    state.replicas = ids(p.replicas());
    state.isr = ids(p.isr());
    state.eligible = ids(p.elr());
    state.lastKnownLeader = ids(p.lastKnownElr());
    return state;
  }

  private static List<Integer> ids(List<Node> nodes) {
    return nodes == null ? List.of() : nodes.stream().map(Node::id).collect(Collectors.toList());
  }
}
