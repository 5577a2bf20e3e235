import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/** A local replica, as Kafka's log recovery will leave it. */
final class Replica {
  static final int UNKNOWN = -1;
  static final String NO_ID = "-";
  private static final Pattern EPOCH = Pattern.compile("\\d{1,9} \\d{1,18}");
  private static final Pattern TOPIC_ID = Pattern.compile("topic_id: [\\w-]{22}");

  final TopicPartition partition;
  /** The checkpointed high watermark. */
  final long committed;
  String topicId = NO_ID;
  /** The replica has no segment. */
  boolean missing = true;
  long end;
  /** The leader epoch of the last remaining record, and one that is at least that of every committed record. */
  int endEpoch = UNKNOWN;
  int epoch = UNKNOWN;
  long unflushedBytes;

  /** The latest metadata, if the topic still exists. */
  PartitionState state;
  /** No other broker can refill the replica once this one has started. */
  boolean certainLoss;
  /** The results of a comparison with all other replicas. */
  boolean isBestCopy;
  boolean hasNoCompleteCopy;

  Replica(TopicPartition partition, long committed) {
    this.partition = partition;
    this.committed = committed;
  }

  static Set<String> topics(Collection<Replica> replicas) {
    return replicas.stream().map(r -> r.partition.topic()).collect(Collectors.toSet());
  }

  boolean incomplete() {
    return missing || end < committed;
  }

  /** Follows LogLoader.recoverLog, which ends the log at the first invalid batch after the recovery point. */
  void read(Path dir, long recoveryPoint, long validatedBytes) throws IOException {
    List<Path> files = Segment.list(dir, ".log");
    missing = files.isEmpty();
    for (int i = 0; i < files.size(); i++) {
      boolean active = i == files.size() - 1;
      if (!active && Segment.baseOffset(files.get(i + 1)) <= recoveryPoint) {
        continue;
      }
      unflushedBytes += Files.size(files.get(i));
      end = Segment.baseOffset(files.get(i));
      if (!Segment.readTail(files.get(i), active ? validatedBytes : 0, batch -> {
        end = batch.nextOffset();
        endEpoch = batch.leaderEpoch();
      })) {
        break;
      }
    }
    for (String[] entry : StateFile.read(dir.resolve("leader-epoch-checkpoint"), EPOCH)) {
      epoch = Integer.parseInt(entry[0]);
      endEpoch = Long.parseLong(entry[1]) < end ? Math.max(endEpoch, epoch) : endEpoch;
    }
    if (!incomplete()) {
      epoch = Math.max(epoch, endEpoch);
    }
    StateFile.read(dir.resolve("partition.metadata"), TOPIC_ID).forEach(line -> topicId = line[1]);
  }

  /** Reports whether the metadata describes this replica's topic, and takes the facts from it that were lost with the files. */
  boolean identify(PartitionState found) {
    if (!topicId.equals(NO_ID) && !found.topicId.equals(NO_ID) && !topicId.equals(found.topicId)) {
      return false;
    }
    state = found;
    topicId = found.topicId;
    epoch = epoch == UNKNOWN ? found.leaderEpoch : epoch;
    return true;
  }

  @Override
  public String toString() {
    return "replica " + partition + (missing ? " is missing" : " ends at offset " + end + " instead of " + committed);
  }
}
