import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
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

/** Reads where the logs of another broker end. Kafka's public clients send these requests only to leaders. */
final class PeerLogs implements AutoCloseable {
  /** The end of a log. The epoch comes first in a comparison, because a former leader's log can end with uncommitted records. */
  static final class Copy implements Comparable<Copy> {
    int epoch;
    final long end;

    Copy(int epoch, long end) {
      this.epoch = epoch;
      this.end = end;
    }

    @Override
    public int compareTo(Copy other) {
      return epoch == other.epoch || Math.min(end, other.end) == 0 ? Long.compare(end, other.end) : Integer.compare(epoch, other.epoch);
    }

    @Override
    public String toString() {
      return "offset " + end + " in epoch " + epoch;
    }
  }

  private static final int DEBUGGING_REPLICA = -2;
  private static final long LATEST = -1;
  private static final String ID = "0";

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

  /** Omits the partitions for which the broker returns an error. */
  Map<TopicPartition, Copy> read(List<TopicPartition> partitions) throws IOException {
    selector.connect(ID, new InetSocketAddress(broker.host(), broker.port()), Selector.USE_DEFAULT_BUFFER_SIZE, Selector.USE_DEFAULT_BUFFER_SIZE);
    await(() -> selector.isChannelReady(ID));
    ListOffsetsRequestData request = new ListOffsetsRequestData().setReplicaId(DEBUGGING_REPLICA);
    partitions.forEach(p -> request.topics().add(new ListOffsetsRequestData.ListOffsetsTopic().setName(p.topic())
        .setPartitions(List.of(new ListOffsetsRequestData.ListOffsetsPartition().setPartitionIndex(p.partition()).setTimestamp(LATEST)))));
    Map<TopicPartition, Copy> all = new HashMap<>();
    ((ListOffsetsResponseData) call(request, 5)).topics().forEach(topic -> topic.partitions().stream().filter(p -> p.errorCode() == 0)
        .forEach(p -> all.put(new TopicPartition(topic.name(), p.partitionIndex()), new Copy(p.leaderEpoch(), p.offset()))));
    findEpochs(all);
    return all;
  }

  /**
   * Lowers each epoch from the partition's current one to that of the last record, by binary search. A follower serves no records
   * above its high watermark, but it reports a diverging epoch if the fetcher's epoch ends before the fetch offset (Partition.readRecords).
   */
  private void findEpochs(Map<TopicPartition, Copy> all) throws IOException {
    Map<TopicPartition, Integer> lowest = new HashMap<>();
    all.keySet().forEach(p -> lowest.put(p, 0));
    for (int round = 0; round <= Integer.SIZE; round++) {
      lowest.entrySet().removeIf(low -> low.getValue() >= all.get(low.getKey()).epoch);
      if (lowest.isEmpty()) {
        return;
      }
      FetchRequestData request = new FetchRequestData();
      lowest.forEach((p, low) -> request.topics().add(new FetchRequestData.FetchTopic().setTopic(p.topic()).setPartitions(List.of(
          new FetchRequestData.FetchPartition().setPartition(p.partition()).setFetchOffset(all.get(p).end).setLastFetchedEpoch((low + all.get(p).epoch) >>> 1)))));
      ((FetchResponseData) call(request, 12)).responses().forEach(topic -> topic.partitions().forEach(found -> {
        Errors error = Errors.forCode(found.errorCode());
        if (error != Errors.OFFSET_OUT_OF_RANGE && error != Errors.OFFSET_NOT_AVAILABLE) { // an epoch above the log's, or a low high watermark
          error.maybeThrow();
        }
        TopicPartition p = new TopicPartition(topic.topic(), found.partitionIndex());
        int tried = (lowest.get(p) + all.get(p).epoch) >>> 1;
        long epochEnd = found.divergingEpoch().endOffset();
        if (epochEnd >= 0 && epochEnd < all.get(p).end) {
          lowest.put(p, tried + 1);
        } else {
          all.get(p).epoch = tried;
        }
      }));
    }
    throw new IOException("broker " + broker.id() + " does not report its leader epochs");
  }

  private ApiMessage call(ApiMessage request, int version) throws IOException {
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
        throw new IOException("broker " + broker.id() + " does not respond");
      }
    } while (!condition.getAsBoolean());
  }

  @Override
  public void close() {
    selector.close();
    metrics.close();
  }
}
