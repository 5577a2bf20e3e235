import java.io.IOException;
import java.nio.file.Path;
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

  Metadata(Options options) {
    this.options = options;
  }

  /** Returns the partitions as this node last knew them. */
  Optional<Map<TopicPartition, PartitionState>> local() {
    try {
      return MetadataLog.read(Path.of(options.server.getProperty("metadata.log.dir", options.logDirs().get(0).toString()), "__cluster_metadata-0"));
    } catch (IOException | RuntimeException e) {
      Peers.logFailure("read the metadata log", e);
      return Optional.empty();
    }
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

  /** The waiting voters have no shared storage until they have formed a quorum. */
  boolean hasBetterWaiter(long missingRecords) {
    return false;
  }

  /** Derives the quorum's state from the voters' ports. A machine that refuses the connection is up, and its node may be waiting too. */
  Wait.Quorum quorum(boolean responded) throws InterruptedException {
    Map<String, Peers.Port> voters = Peers.probe(options.voters());
    boolean votes = options.server.getProperty("process.roles").contains("controller");
    int majority = hosts(voters, Peers.Port.values()).size() / 2 + 1;
    Set<String> running = hosts(voters, Peers.Port.OPEN);
    if (running.size() >= majority) {
      boolean loading = votes && !hosts(Peers.probe(options.peers()), Peers.Port.OPEN).containsAll(running);
      return loading ? Wait.Quorum.PEER_RECOVERING : Wait.Quorum.AVAILABLE;
    }
    if (hosts(voters, Peers.Port.OPEN, Peers.Port.REFUSED).size() < majority && !responded) {
      return Wait.Quorum.UNREACHABLE;
    }
    // A broker without a vote must outwait the voters, so its time counts only once they are running.
    return votes ? Wait.Quorum.NEEDS_THIS_VOTER : responded ? Wait.Quorum.AVAILABLE : Wait.Quorum.UNREACHABLE;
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
