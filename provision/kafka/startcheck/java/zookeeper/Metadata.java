import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** Reads the partitions from ZooKeeper. A broker that has just started would report that no topic exists. */
final class Metadata {
  private static final String TOPICS = "/brokers/topics";
  private static final String WAITER = "weir-start-check-";

  private final Options options;
  private final ObjectMapper json = new ObjectMapper();
  private ZooKeeper session;

  Metadata(Options options) {
    this.options = options;
  }

  /** A broker in ZooKeeper mode has no copy of the metadata. */
  Optional<Map<TopicPartition, PartitionState>> local() {
    return Optional.empty();
  }

  /** Returns this broker's partitions of the topics, or of all topics for null, if ZooKeeper responds. */
  Optional<Map<TopicPartition, PartitionState>> current(Set<String> topics) throws Exception {
    Map<TopicPartition, PartitionState> all = new HashMap<>();
    try {
      if (session == null || !session.getState().isAlive()) {
        session = new ZooKeeper(options.server.getProperty("zookeeper.connect"), Peers.REQUEST_MS, event -> { });
      }
      if (session.exists(TOPICS, false) != null) {
        for (String topic : topics == null ? session.getChildren(TOPICS, false) : topics) {
          readTopic(topic, all);
        }
      }
      return Optional.of(all);
    } catch (KeeperException.ConnectionLossException | KeeperException.SessionExpiredException | KeeperException.SessionMovedException e) {
      Peers.logFailure("read ZooKeeper", e);
      return Optional.empty();
    }
  }

  /**
   * Announces a bounded wait in an ephemeral znode, and reports whether another waiting broker is missing fewer records. That one should
   * start first, because the first broker to register leads all its partitions.
   */
  boolean hasBetterWaiter(long missingRecords) throws InterruptedException {
    String own = String.format("%s%019d-%d", WAITER, missingRecords, options.brokerId());
    try {
      List<String> names = session.getChildren("/", false);
      if (!names.contains(own)) {
        session.create("/" + own, null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
      }
      return names.stream().anyMatch(name -> name.startsWith(WAITER) && name.compareTo(own) < 0);
    } catch (KeeperException e) {
      Peers.logFailure("compare the waiting brokers", e);
      return false;
    }
  }

  Wait.Quorum quorum(boolean responded) {
    return responded ? Wait.Quorum.AVAILABLE : Wait.Quorum.UNREACHABLE;
  }

  private void readTopic(String topic, Map<TopicPartition, PartitionState> all) throws IOException, KeeperException, InterruptedException {
    JsonNode assignment = read(TOPICS + "/" + topic);
    if (session.exists("/admin/delete_topics/" + topic, false) != null) {
      return; // the deletion waits for this broker
    }
    for (String index : (Iterable<String>) assignment.path("partitions")::fieldNames) {
      PartitionState state = new PartitionState();
      state.replicas = ids(assignment.path("partitions").path(index));
      if (state.replicas.contains(options.brokerId())) {
        JsonNode found = read(TOPICS + "/" + topic + "/partitions/" + index + "/state");
        state.topicId = assignment.path("topic_id").asText(Replica.NO_ID);
        state.leaderEpoch = found.path("leader_epoch").asInt(Replica.UNKNOWN);
        state.offline = found.path("leader").asInt() < 0;
        state.isr = ids(found.path("isr"));
        all.put(new TopicPartition(topic, Integer.parseInt(index)), state);
      }
    }
  }

  private JsonNode read(String path) throws IOException, KeeperException, InterruptedException {
    try {
      byte[] data = session.getData(path, false, null);
      return data == null ? json.missingNode() : json.readTree(data);
    } catch (KeeperException.NoNodeException e) {
      return json.missingNode();
    }
  }

  private static List<Integer> ids(JsonNode array) {
    List<Integer> all = new ArrayList<>();
    array.forEach(id -> all.add(id.asInt()));
    return all;
  }
}
