import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.NetworkSend;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.SendBuilder;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Timer;

/** Reads where the logs of another broker and their epochs end. Kafka's public clients cannot send these requests. */
final class PeerLogs implements AutoCloseable {
  private static final int DEBUGGING_REPLICA = -2;
  private static final long LATEST = -1;
  private static final String ID = "0";
  private static final int MAX_EPOCH = 1 << 30;

  private final Metrics metrics = new Metrics();
  private final Selector selector;
  private final Node broker;

  PeerLogs(Properties settings, Node broker) {
    this.broker = broker;
    selector = new Selector(Selector.NO_IDLE_TIMEOUT_MS, metrics, Time.SYSTEM, "start-check",
        ClientUtils.createChannelBuilder(new AdminClientConfig(settings), Time.SYSTEM, create()), create());
  }

  /** Instantiates the type that the caller needs. That is LogContext, which cannot be imported because it has moved in Kafka 4.4. */
  @SuppressWarnings("unchecked")
  private static <T> T create(T... none) {
    try {
      return (T) none.getClass().getComponentType().getConstructor().newInstance();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  Leadership leadership(Set<String> topics) throws IOException {
    MetadataRequestData request = new MetadataRequestData().setAllowAutoTopicCreation(false);
    topics.forEach(name -> request.topics().add(new MetadataRequestData.MetadataRequestTopic().setName(name)));
    return new Leadership((MetadataResponseData) call(request, 10));
  }

  /** Returns where the given leader epochs end. Only a partition's leader responds without an error. */
  Map<TopicPartition, EpochEndOffset> epochEnds(Map<TopicPartition, Integer> epochs) throws IOException {
    Map<String, OffsetForLeaderTopic> topics = new HashMap<>();
    epochs.forEach((partition, epoch) -> topics
        .computeIfAbsent(partition.topic(), name -> new OffsetForLeaderTopic().setTopic(name))
        .partitions().add(new OffsetForLeaderPartition().setPartition(partition.partition()).setLeaderEpoch(epoch)));
    OffsetForLeaderEpochRequestData request = new OffsetForLeaderEpochRequestData().setReplicaId(DEBUGGING_REPLICA);
    request.topics().addAll(topics.values());
    Map<TopicPartition, EpochEndOffset> all = new HashMap<>();
    for (var topic : ((OffsetForLeaderEpochResponseData) call(request, 4)).topics()) {
      topic.partitions().forEach(end -> all.put(new TopicPartition(topic.topic(), end.partition()), end));
    }
    return all;
  }

  /** Returns the same as epochEnds, from any replica. A fetch beyond the end of a log always reports a diverging epoch. */
  Map<TopicPartition, EpochEndOffset> followerEpochEnds(Map<TopicPartition, Integer> epochs) throws IOException {
    FetchRequestData request = new FetchRequestData();
    epochs.forEach((partition, epoch) -> addFetch(request, partition, Long.MAX_VALUE, epoch));
    Map<TopicPartition, EpochEndOffset> all = new HashMap<>();
    fetch(request).forEach((partition, found) -> {
      boolean isAboveAll = found.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code(); // the epoch and its end are then -1
      all.put(partition, new EpochEndOffset().setErrorCode(isAboveAll ? Errors.NONE.code() : found.errorCode())
          .setLeaderEpoch(found.divergingEpoch().epoch()).setEndOffset(found.divergingEpoch().endOffset()));
    });
    return all;
  }

  /** Omits the partitions for which the broker returns an error. */
  Map<TopicPartition, Copy> read(List<TopicPartition> partitions) throws IOException {
    ListOffsetsRequestData request = new ListOffsetsRequestData().setReplicaId(DEBUGGING_REPLICA);
    partitions.forEach(p -> request.topics().add(new ListOffsetsRequestData.ListOffsetsTopic().setName(p.topic())
        .setPartitions(List.of(new ListOffsetsRequestData.ListOffsetsPartition().setPartitionIndex(p.partition()).setTimestamp(LATEST)))));
    Map<TopicPartition, Search> searches = new HashMap<>();
    ListOffsetsResponseData response = (ListOffsetsResponseData) call(request, 5);
    for (ListOffsetsResponseData.ListOffsetsTopicResponse topic : response.topics()) {
      for (ListOffsetsResponseData.ListOffsetsPartitionResponse found : topic.partitions()) {
        if (found.errorCode() == Errors.NONE.code()) {
          TopicPartition partition = new TopicPartition(topic.name(), found.partitionIndex());
          searches.put(partition, new Search(found.offset(), found.leaderEpoch()));
        }
      }
    }
    Map<TopicPartition, Search> pending = new HashMap<>(searches);
    for (int round = 0; !pending.isEmpty(); round++) {
      if (round > Integer.SIZE) {
        throw new IOException("broker " + broker.id() + " does not report its leader epochs");
      }
      narrow(pending);
      pending.values().removeIf(search -> search.low > search.high);
    }
    Map<TopicPartition, Copy> all = new HashMap<>();
    searches.forEach((partition, search) -> all.put(partition, new Copy(search.epoch, search.end)));
    return all;
  }

  /** A binary search for the leader epoch of a log's last record. */
  private static final class Search {
    final long end;
    int low;
    int high;
    /** The lowest epoch so far that reaches the end of the log. */
    int epoch = Replica.UNKNOWN;

    /** With ZooKeeper, a broker that has started while the partition was offline does not know its current epoch. */
    Search(long end, int currentEpoch) {
      this.end = end;
      high = currentEpoch < 0 ? MAX_EPOCH : currentEpoch;
    }

    int middle() {
      return (low + high) >>> 1;
    }

    void apply(FetchResponseData.PartitionData found) {
      int tried = middle();
      Errors error = Errors.forCode(found.errorCode());
      if (error == Errors.OFFSET_OUT_OF_RANGE) { // the epoch is above all of the log's
        high = tried - 1;
        return;
      }
      if (error != Errors.OFFSET_NOT_AVAILABLE) { // that error only means a low high watermark
        error.maybeThrow();
      }
      long epochEnd = found.divergingEpoch().endOffset();
      if (epochEnd >= 0 && epochEnd < end) {
        low = tried + 1;
      } else {
        epoch = tried;
        high = tried - 1;
      }
    }
  }

  /**
   * Halves the range of each search. A follower serves no records above its high watermark, but it reports a diverging
   * epoch if the fetcher's epoch ends before the fetch offset (Partition.readRecords).
   */
  private void narrow(Map<TopicPartition, Search> searches) throws IOException {
    FetchRequestData request = new FetchRequestData();
    searches.forEach((partition, search) -> addFetch(request, partition, search.end, search.middle()));
    fetch(request).forEach((partition, found) -> searches.get(partition).apply(found));
  }

  private static void addFetch(FetchRequestData request, TopicPartition partition, long offset, int epoch) {
    FetchRequestData.FetchPartition fetch = new FetchRequestData.FetchPartition()
        .setPartition(partition.partition()).setFetchOffset(offset).setLastFetchedEpoch(epoch);
    request.topics().add(new FetchRequestData.FetchTopic().setTopic(partition.topic()).setPartitions(List.of(fetch)));
  }

  private Map<TopicPartition, FetchResponseData.PartitionData> fetch(FetchRequestData request) throws IOException {
    Map<TopicPartition, FetchResponseData.PartitionData> all = new HashMap<>();
    for (FetchResponseData.FetchableTopicResponse topic : ((FetchResponseData) call(request, 12)).responses()) {
      topic.partitions().forEach(found -> all.put(new TopicPartition(topic.topic(), found.partitionIndex()), found));
    }
    return all;
  }

  private ApiMessage call(ApiMessage request, int version) throws IOException {
    if (!selector.isChannelReady(ID)) {
      InetSocketAddress address = new InetSocketAddress(broker.host(), broker.port());
      selector.connect(ID, address, Selector.USE_DEFAULT_BUFFER_SIZE, Selector.USE_DEFAULT_BUFFER_SIZE);
      await(() -> selector.isChannelReady(ID));
    }
    RequestHeader header = new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "weir-start-check", 0);
    selector.send(new NetworkSend(ID, SendBuilder.buildRequestSend(header, request)));
    await(() -> !selector.completedReceives().isEmpty());
    return AbstractResponse.parseResponse(selector.completedReceives().iterator().next().payload(), header).data();
  }

  private void await(BooleanSupplier condition) throws IOException {
    Timer timer = Time.SYSTEM.timer(Peers.REQUEST_MS);
    do {
      selector.poll(timer.remainingMs());
      timer.update();
      if (timer.isExpired() || !selector.disconnected().isEmpty()) {
        throw new IOException("the broker on " + broker.host() + " does not respond");
      }
    } while (!condition.getAsBoolean());
  }

  @Override
  public void close() {
    selector.close();
    metrics.close();
  }
}
