import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataResponseData;

/** The live brokers, and the leaders of some topics, as one broker knows them. */
final class Leadership {
  final Map<Integer, Node> brokers = new HashMap<>();
  final Map<TopicPartition, PartitionState> partitions = new HashMap<>();

  Leadership(MetadataResponseData response) {
    response.brokers().forEach(b -> brokers.put(b.nodeId(), new Node(b.nodeId(), b.host(), b.port())));
    for (MetadataResponseData.MetadataResponseTopic topic : response.topics()) {
      for (MetadataResponseData.MetadataResponsePartition partition : topic.partitions()) {
        PartitionState state = new PartitionState();
        state.topicId = topic.topicId().equals(Uuid.ZERO_UUID) ? Replica.NO_ID : topic.topicId().toString();
        state.leader = partition.leaderId();
        state.offline = state.leader < 0;
        state.isr = partition.isrNodes();
        partitions.put(new TopicPartition(topic.name(), partition.partitionIndex()), state);
      }
    }
  }
}
