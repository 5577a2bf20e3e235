import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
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
  Path dir;
  /** The checkpointed log start offset. The records before it were deleted on request. */
  long start;
  /** The replica has no segment. */
  boolean missing = true;
  long end;
  /** The first offset of each hole between two segments, and the offset after it. Kafka's recovery ignores holes. */
  final TreeMap<Long, Long> holes = new TreeMap<>();
  private Path beforeFirstHole;
  /** The first offset of each leader epoch. Kafka fsyncs them, so they also describe the records that were lost. */
  private final TreeMap<Integer, Long> epochs = new TreeMap<>();
  /** The leader epoch of the last remaining record, and one that is at least that of every committed record. */
  private int endEpoch = UNKNOWN;
  int epoch = UNKNOWN;
  long unflushedBytes;

  /** The latest metadata, if the topic still exists. */
  PartitionState state;
  Outlook outlook = Outlook.UNDECIDED;
  /** The results of a comparison with all other replicas. */
  boolean isBestCopy;
  boolean hasNoCompleteCopy;

  /** What becomes of an incomplete replica once its broker starts. */
  enum Outlook {
    /** It may lead or follow. */
    UNDECIDED,
    /** It leads, so no other broker can refill it. */
    LEADS,
    /** It has to catch up with another replica. */
    FOLLOWS,
    /** The topic was deleted or recreated, or the replica was reassigned. */
    OBSOLETE
  }

  Replica(TopicPartition partition, long committed) {
    this.partition = partition;
    this.committed = committed;
  }

  static Set<String> topics(Collection<Replica> replicas) {
    return replicas.stream().map(r -> r.partition.topic()).collect(Collectors.toSet());
  }

  boolean incomplete() {
    return isShort() || !holes.isEmpty();
  }

  /** Reports whether an incomplete replica may lead although another broker has a copy. */
  boolean blocks() {
    return outlook == Outlook.UNDECIDED || (outlook == Outlook.LEADS && state.replicas.size() > 1);
  }

  boolean isShort() {
    return missing || end < committed;
  }

  /** Returns the first offset of each missing range, and the offset after it. */
  TreeMap<Long, Long> missingRanges() {
    TreeMap<Long, Long> ranges = new TreeMap<>(holes);
    if (end < committed) {
      ranges.put(end, committed);
    }
    return ranges;
  }

  long missingRecords() {
    return missingRanges().entrySet().stream().mapToLong(range -> range.getValue() - range.getKey()).sum();
  }

  /** Returns this replica for a comparison. With holes, it equals a contiguous log that is missing as many records. */
  Copy copy() {
    if (holes.isEmpty()) {
      return new Copy(endEpoch, end);
    }
    return new Copy(UNKNOWN, Math.max(committed, holes.lastEntry().getValue()) - missingRecords());
  }

  /** Returns the offset at which a later leader epoch begins in this replica's history, or Long.MAX_VALUE. */
  long endOfEpoch(int leaderEpoch) {
    Map.Entry<Integer, Long> next = epochs.higherEntry(leaderEpoch);
    return next == null ? Long.MAX_VALUE : next.getValue();
  }

  /** Returns the first offset of each leader epoch that has committed records. It is empty without a segment. */
  NavigableMap<Integer, Long> committedEpochs() {
    TreeMap<Integer, Long> found = new TreeMap<>(missing ? Map.of() : epochs);
    if (found.isEmpty() && endEpoch != UNKNOWN) {
      found.put(endEpoch, 0L);
    }
    found.values().removeIf(first -> first >= committed);
    return found;
  }

  /** Returns another broker's copy without the records that may diverge from this replica's history. */
  Copy withoutDivergence(Copy other) {
    if (other.epoch == UNKNOWN || epochs.higherKey(other.epoch) == null) {
      return other;
    }
    if (!epochs.containsKey(other.epoch)) {
      return new Copy(other.epoch, 0);
    }
    return new Copy(other.epoch, Math.min(other.end, endOfEpoch(other.epoch)));
  }

  /** Reports whether a result of withoutDivergence provably has every record below the high watermark. */
  boolean isCoveredBy(Copy other) {
    return !epochs.isEmpty() && other.epoch != UNKNOWN && other.end >= committed;
  }

  /**
   * Follows LogLoader.recoverLog, which ends the log at the first invalid batch after the recovery point. The log
   * cleaner has compacted the offsets below cleanedUpTo.
   */
  void read(Path dir, long recoveryPoint, long cleanedUpTo, long validatedBytes) throws IOException {
    this.dir = dir;
    List<Path> files = Segment.list(dir, ".log");
    missing = files.isEmpty();
    for (int i = 0; i < files.size(); i++) {
      Path file = files.get(i);
      boolean active = i == files.size() - 1;
      long next = active ? Long.MAX_VALUE : Segment.baseOffset(files.get(i + 1));
      if (next <= recoveryPoint) {
        continue;
      }
      unflushedBytes += Files.size(file);
      end = Segment.baseOffset(file);
      boolean valid = Segment.readTail(file, active ? validatedBytes : 0, batch -> {
        end = batch.nextOffset();
        endEpoch = batch.leaderEpoch();
      });
      if (!valid) {
        break;
      }
      if (!active && end < next && next > cleanedUpTo && !Segment.wasJustCleaned(file)) {
        addHole(file, next);
      }
    }
    readEpochs(dir);
    StateFile.read(dir.resolve("partition.metadata"), TOPIC_ID).forEach(line -> topicId = line[1]);
  }

  private void addHole(Path segment, long next) {
    Map.Entry<Long, Long> previous = holes.lastEntry();
    if (previous == null) {
      beforeFirstHole = segment;
    }
    boolean adjacent = previous != null && previous.getValue() == end;
    holes.put(adjacent ? previous.getKey() : end, next);
  }

  private void readEpochs(Path dir) {
    for (String[] entry : StateFile.read(dir.resolve("leader-epoch-checkpoint"), EPOCH)) {
      epoch = Integer.parseInt(entry[0]);
      long start = Long.parseLong(entry[1]);
      epochs.put(epoch, start);
      if (start < end) {
        endEpoch = Math.max(endEpoch, epoch);
      }
    }
    if (!isShort()) {
      epoch = Math.max(epoch, endEpoch);
    }
  }

  /**
   * Makes Kafka's recovery truncate the log at its first hole, by appending an invalid byte there. A follower fetches
   * only from the end of its log, so it would otherwise keep the hole.
   */
  void truncateAtHole() throws IOException {
    Files.write(beforeFirstHole, new byte[1], StandardOpenOption.APPEND, StandardOpenOption.SYNC);
    end = holes.firstKey();
    holes.clear();
  }

  /** Reports whether the metadata describes this replica's topic, and not a later one with the same name. */
  boolean isOf(PartitionState found) {
    return topicId.equals(NO_ID) || found.topicId.equals(NO_ID) || topicId.equals(found.topicId);
  }

  /** Reports whether the metadata describes this replica's topic, and takes the facts from it that were lost with the files. */
  boolean identify(PartitionState found) {
    if (!isOf(found)) {
      return false;
    }
    state = found;
    topicId = found.topicId;
    epoch = epoch == UNKNOWN ? found.leaderEpoch : epoch;
    return true;
  }

  @Override
  public String toString() {
    if (missing) {
      return "replica " + partition + " is missing";
    }
    if (holes.isEmpty()) {
      return "replica " + partition + " ends at offset " + end + " instead of " + committed;
    }
    Map.Entry<Long, Long> hole = holes.firstEntry();
    return "replica " + partition + " has a hole at offsets " + hole.getKey() + " to " + (hole.getValue() - 1);
  }
}
