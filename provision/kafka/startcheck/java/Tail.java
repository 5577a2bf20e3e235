import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The records of a replica from an offset to the end of its files, without those of aborted transactions. That
 * includes the records after the checkpoint, which is up to 5 s old, and the segments after a torn one.
 */
final class Tail {
  /** The records of one leader epoch. Two replicas with the same epoch and offset have the same record. */
  static final class Part {
    final int epoch;
    /** The records belong to transactions whose marker is not in this log. */
    final boolean undecided;
    final long first;
    long last;
    long records;

    Part(int epoch, boolean undecided, long first) {
      this.epoch = epoch;
      this.undecided = undecided;
      this.first = first;
    }
  }

  private enum Outcome { COMMITTED, ABORTED, UNDECIDED }

  final Replica replica;
  private final long from;
  /** The outcome of each producer's transactions, by the offset of the marker. Equal neighbors share one entry. */
  private final Map<Long, TreeMap<Long, Outcome>> markers = new HashMap<>();
  private final Map<String, Part> parts = new LinkedHashMap<>();

  Tail(Replica replica, long divergence) throws IOException {
    this.replica = replica;
    from = Math.max(divergence, replica.start);
    read(from, Long.MAX_VALUE, this::addMarker);
    read(from, Long.MAX_VALUE, this::count);
  }

  Collection<Part> parts() {
    return parts.values();
  }

  /** Visits the batches of a part. The first one can begin before it. */
  void read(Part part, Segment.Visitor visitor) throws IOException {
    read(part.first, part.last, batch -> {
      if (parts.get(key(batch)) == part) {
        visitor.visit(batch);
      }
    });
  }

  private void read(long first, long last, Segment.Visitor visitor) throws IOException {
    List<Path> files = Segment.list(replica.dir, ".log");
    for (int i = 0; i < files.size() && Segment.baseOffset(files.get(i)) <= last; i++) {
      if (i == files.size() - 1 || Segment.baseOffset(files.get(i + 1)) > first) {
        Segment.readFrom(files.get(i), first, visitor);
      }
    }
  }

  private void addMarker(Segment.Batch batch) throws IOException {
    if (!batch.isControl()) {
      return;
    }
    for (Decoded record : Decoded.all(batch)) { // the log cleaner can leave a marker's batch empty
      Outcome outcome = record.isAbortMarker() ? Outcome.ABORTED : Outcome.COMMITTED;
      TreeMap<Long, Outcome> own = markers.computeIfAbsent(batch.producerId(), id -> new TreeMap<>());
      if (!own.isEmpty() && own.lastEntry().getValue() == outcome) {
        own.pollLastEntry();
      }
      own.put(record.offset, outcome);
    }
  }

  private Outcome outcome(Segment.Batch batch) {
    if (!batch.isTransactional()) {
      return Outcome.COMMITTED;
    }
    TreeMap<Long, Outcome> own = markers.get(batch.producerId());
    Map.Entry<Long, Outcome> marker = own == null ? null : own.ceilingEntry(batch.nextOffset());
    return marker == null ? Outcome.UNDECIDED : marker.getValue();
  }

  /** Returns the key of a batch's part, or null if no consumer is meant to see the batch. */
  private String key(Segment.Batch batch) {
    if (batch.isControl() || outcome(batch) == Outcome.ABORTED) {
      return null;
    }
    return batch.leaderEpoch() + " " + outcome(batch);
  }

  private void count(Segment.Batch batch) throws IOException {
    String key = key(batch);
    if (key == null) {
      return;
    }
    boolean undecided = outcome(batch) == Outcome.UNDECIDED;
    for (Decoded record : Decoded.all(batch)) {
      if (record.offset >= from) {
        Part part = parts.computeIfAbsent(key, unused -> new Part(batch.leaderEpoch(), undecided, record.offset));
        part.last = record.offset;
        part.records++;
      }
    }
  }
}
