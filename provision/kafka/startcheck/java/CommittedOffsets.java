import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Keeps the high watermarks from before a start, which Kafka is about to overwrite, so that ops can compare them
 * with the leaders' logs. Complete replicas are included, because a leader with an older checkpoint can still
 * truncate them.
 *
 * <p>A line is "TOPIC PARTITION TOPIC_ID COMMITTED END EPOCH UNIX_SECONDS complete|incomplete|lost".
 */
final class CommittedOffsets {
  private static final Pattern LINE = Pattern.compile("\\S+ \\d+ \\S+ -?\\d{1,18} \\d+ -?\\d{1,9} \\d{1,12} [a-z]+");
  private static final int TOPIC_ID = 2, COMMITTED = 3, EPOCH = 5, TIME = 6, KIND = 7;
  private static final String LOST = "lost";
  /** A crash loop must not grow the file, so a partition keeps this many lines of each kind. */
  private static final int MAX_LINES = 3;
  private static final long MAX_AGE_SECONDS = 30 * 24 * 3600;

  /** Unless the broker starts, no loss is certain, because the operator may still restore the data. */
  static void record(Path file, LogDirs logs, boolean starts) throws IOException {
    long time = (logs.lastUsed > 0 ? logs.lastUsed : System.currentTimeMillis()) / 1000;
    Map<String, List<String[]>> partitions = new TreeMap<>();
    for (String[] line : StateFile.read(file, LINE)) {
      if (time - Long.parseLong(line[TIME]) < MAX_AGE_SECONDS) {
        add(partitions, line);
      }
    }
    for (Replica replica : logs.all()) {
      addReplica(partitions, replica, starts, time);
    }
    StringBuilder text = new StringBuilder();
    partitions.values().forEach(lines -> lines.forEach(line -> text.append(String.join(" ", line)).append('\n')));
    if (!StateFile.write(file, text.toString())) {
      throw new IOException("cannot record the high watermarks in " + file);
    }
  }

  private static void addReplica(Map<String, List<String[]>> partitions, Replica replica, boolean starts, long time) {
    boolean leads = replica.outlook == Replica.Outlook.LEADS;
    boolean mayLead = leads || replica.outlook == Replica.Outlook.UNDECIDED;
    // The leader epochs reveal neither a hole, nor a loss whose high watermark is unknown.
    boolean lost = starts && replica.isShort() && (replica.committed == Replica.UNKNOWN ? mayLead : leads);
    if (lost) {
      add(partitions, line(replica, replica.committed, replica.end, time, LOST));
    } else if (replica.committed != Replica.UNKNOWN && replica.epoch != Replica.UNKNOWN) {
      String kind = replica.incomplete() ? "incomplete" : "complete";
      String[] line = line(replica, replica.committed, replica.end, time, kind);
      List<String[]> lines = partitions.getOrDefault(key(line), new ArrayList<>());
      lines.removeIf(earlier -> !earlier[TIME].equals(line[TIME]) && isSuperseded(earlier, replica));
      add(partitions, line);
    }
    if (starts && mayLead) {
      replica.holes.forEach((first, next) -> add(partitions, line(replica, next, first, time, LOST)));
    }
  }

  /** Reports whether the replica has kept an earlier line's records. Such lines must not displace those of a loss. */
  private static boolean isSuperseded(String[] earlier, Replica replica) {
    long committed = Long.parseLong(earlier[COMMITTED]);
    boolean kept = replica.committed >= committed && replica.endOfEpoch(Integer.parseInt(earlier[EPOCH])) >= committed;
    return kept && earlier[TOPIC_ID].equals(replica.topicId) && !earlier[KIND].equals(LOST);
  }

  private static String[] line(Replica replica, long committed, long end, long time, String kind) {
    return Stream.of(replica.partition.topic(), replica.partition.partition(), replica.topicId, committed, end,
        replica.epoch, time, kind).map(String::valueOf).toArray(String[]::new);
  }

  private static String key(String[] line) {
    return line[0] + " " + line[1];
  }

  private static void add(Map<String, List<String[]>> partitions, String[] line) {
    List<String[]> lines = partitions.computeIfAbsent(key(line), key -> new ArrayList<>());
    for (String[] earlier : lines) {
      if (earlier[TOPIC_ID].equals(line[TOPIC_ID]) && earlier[COMMITTED].equals(line[COMMITTED]) && earlier[TIME].equals(line[TIME])) {
        line[EPOCH] = earlier[EPOCH]; // an interrupted start has truncated the epochs, but not yet replaced the checkpoint
        if (earlier[KIND].equals(line[KIND])) {
          return;
        }
      }
    }
    lines.add(line);
    if (lines.stream().filter(other -> other[KIND].equals(line[KIND])).count() > MAX_LINES) {
      lines.stream().filter(other -> other[KIND].equals(line[KIND])).findFirst().ifPresent(lines::remove);
    }
  }
}
