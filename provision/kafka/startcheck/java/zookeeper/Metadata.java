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
  private static final String BROKERS = "/brokers/ids";
  private static final int ANY_VERSION = -1;

  private final Options options;
  private final ObjectMapper json = new ObjectMapper();
  private ZooKeeper session;
  private String announced;

  Metadata(Options options) {
    this.options = options;
  }

  /** A broker in ZooKeeper mode has no copy of the metadata. */
  Optional<Map<TopicPartition, PartitionState>> local() {
    return Optional.empty();
  }

  /** The brokers need no staggered timeouts, because they agree on an order in ZooKeeper. */
  int turn() {
    return 0;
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

  /** Announces this broker's wait, and compares it with the others. A broker registers only after its log recovery. */
  Situation situation(boolean responded, Waiter own) throws InterruptedException {
    if (!responded) {
      return Situation.UNREACHABLE;
    }
    String znode = Waiters.znode(options.brokerId(), own);
    try {
      if (session.exists("/" + znode, false) == null) {
        session.create("/" + znode, null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
      }
      if (announced != null && !announced.equals(znode) && session.exists("/" + announced, false) != null) {
        session.delete("/" + announced, ANY_VERSION);
      }
      announced = znode;
      boolean isNew = session.exists(BROKERS, false) == null;
      List<String> registered = isNew ? List.of() : session.getChildren(BROKERS, false);
      return new Waiters(options.brokerId(), session.getChildren("/", false), registered).situation(own);
    } catch (KeeperException e) {
      Peers.logFailure("compare the waiting brokers", e);
      return Situation.PEER_SILENT;
    }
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
