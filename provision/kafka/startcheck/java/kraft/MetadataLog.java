import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.BrokerRegistrationChangeRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.metadata.UnregisterBrokerRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.metadata.MetadataRecordSerde;

/** Replays the brokers, assignments and leader epochs in a node's metadata log, which Kafka fsyncs. */
final class MetadataLog {
  private static final int NO_LEADER_CHANGE = -2;
  private static final int NO_FENCING_CHANGE = 0;
  private static final int FENCE = 1;

  private final Map<Uuid, String> names = new HashMap<>();
  /** In the order of their creation. The partitions of a deleted topic have no replicas. */
  private final Map<Uuid, Map<Integer, PartitionState>> topics = new LinkedHashMap<>();
  /** The epoch of each registered broker. */
  final SortedMap<Integer, Long> brokerEpochs = new TreeMap<>();
  final Set<Integer> unfenced = new HashSet<>();
  private long next;
  private boolean gap;

  /** Returns nothing if the log is empty, or lacks any records before its end. */
  static Optional<MetadataLog> read(Path dir) throws IOException {
    MetadataLog log = new MetadataLog();
    List<Path> snapshots = Segment.list(dir, ".checkpoint");
    if (!snapshots.isEmpty()) {
      Path latest = snapshots.get(snapshots.size() - 1);
      log.next = Segment.baseOffset(latest);
      log.gap = !Segment.readTail(latest, Long.MAX_VALUE, log::replay);
    }
    List<Path> segments = Segment.list(dir, ".log");
    for (Path segment : segments) {
      Segment.readTail(segment, Long.MAX_VALUE, log::append);
    }
    return log.gap || log.next == 0 || segments.isEmpty() ? Optional.empty() : Optional.of(log);
  }

  Map<TopicPartition, PartitionState> partitions() {
    Map<TopicPartition, PartitionState> all = new HashMap<>();
    topics.forEach((id, partitions) -> {
      partitions.forEach((index, state) -> all.put(new TopicPartition(names.get(id), index), state));
    });
    return all;
  }

  private void append(Segment.Batch batch) {
    if (batch.nextOffset() > next) {
      gap |= batch.bytes.getLong(0) > next;
      next = batch.nextOffset();
      replay(batch);
    }
  }

  private void replay(Segment.Batch batch) {
    if (batch.isControl()) {
      return;
    }
    ByteBufferAccessor records = new ByteBufferAccessor(batch.bytes.position(Segment.Batch.RECORDS));
    while (records.remaining() > 0) {
      ByteBufferAccessor record = new ByteBufferAccessor(records.readByteBuffer(records.readVarint()));
      record.readByte(); // attributes
      record.readVarlong(); // timestamp delta
      record.readVarint(); // offset delta
      record.readVarint(); // the length of the key, which is null
      int size = record.readVarint();
      apply(MetadataRecordSerde.INSTANCE.read(new ByteBufferAccessor(record.readByteBuffer(size)), size).message());
    }
  }

  private void applyToBrokers(ApiMessage message) {
    if (message instanceof RegisterBrokerRecord) {
      RegisterBrokerRecord broker = (RegisterBrokerRecord) message;
      brokerEpochs.put(broker.brokerId(), broker.brokerEpoch());
      setFenced(broker.brokerId(), broker.fenced());
    } else if (message instanceof BrokerRegistrationChangeRecord) {
      BrokerRegistrationChangeRecord change = (BrokerRegistrationChangeRecord) message;
      if (change.fenced() != NO_FENCING_CHANGE) {
        setFenced(change.brokerId(), change.fenced() == FENCE);
      }
    } else if (message instanceof UnregisterBrokerRecord) {
      brokerEpochs.remove(((UnregisterBrokerRecord) message).brokerId());
    }
  }

  private void setFenced(int broker, boolean fenced) {
    if (fenced) {
      unfenced.remove(broker);
    } else {
      unfenced.add(broker);
    }
  }

  private void apply(ApiMessage message) {
    applyToBrokers(message);
    if (message instanceof TopicRecord) {
      names.put(((TopicRecord) message).topicId(), ((TopicRecord) message).name());
    } else if (message instanceof RemoveTopicRecord) {
      topics.getOrDefault(((RemoveTopicRecord) message).topicId(), Map.of()).values().forEach(state -> state.replicas = List.of());
    } else if (message instanceof PartitionRecord) {
      PartitionRecord created = (PartitionRecord) message;
      PartitionState state = new PartitionState();
      state.topicId = created.topicId().toString();
      state.replicas = created.replicas();
      state.leaderEpoch = created.leaderEpoch();
      topics.computeIfAbsent(created.topicId(), id -> new HashMap<>()).put(created.partitionId(), state);
    } else if (message instanceof PartitionChangeRecord) {
      PartitionChangeRecord change = (PartitionChangeRecord) message;
      PartitionState state = topics.get(change.topicId()).get(change.partitionId());
      state.replicas = change.replicas() == null ? state.replicas : change.replicas();
      state.leaderEpoch += change.leader() == NO_LEADER_CHANGE ? 0 : 1;
    }
  }
}
