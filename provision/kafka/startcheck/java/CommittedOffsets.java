import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Keeps the high watermarks from before a crash, which Kafka is about to overwrite, so that ops can compare them with the leaders' logs.
 * Complete replicas are included, because a leader with an older checkpoint can still truncate them.
 *
 * <p>A line is "TOPIC PARTITION TOPIC_ID COMMITTED END EPOCH UNIX_SECONDS complete|incomplete|lost".
 */
final class CommittedOffsets {
  private static final Pattern LINE = Pattern.compile("\\S+ \\d+ \\S+ -?\\d+ \\d+ -?\\d+ \\d{1,12} [a-z]+");
  private static final int TOPIC_ID = 2, COMMITTED = 3, EPOCH = 5, TIME = 6, KIND = 7;
  /** A crash loop must not grow the file, so a partition keeps this many lines of each kind. */
  private static final int MAX_LINES = 3;
  private static final long MAX_AGE_SECONDS = 30 * 24 * 3600;

  static void record(Path file, LogDirs logs) throws IOException {
    long time = (logs.lastUsed > 0 ? logs.lastUsed : System.currentTimeMillis()) / 1000;
    Map<String, List<String[]>> partitions = new TreeMap<>();
    for (String[] line : StateFile.read(file, LINE)) {
      if (time - Long.parseLong(line[TIME]) < MAX_AGE_SECONDS) {
        add(partitions, line);
      }
    }
    for (Replica r : logs.all()) {
      if (r.certainLoss || r.committed != Replica.UNKNOWN && r.epoch != Replica.UNKNOWN) {
        String kind = r.certainLoss ? "lost" : r.incomplete() ? "incomplete" : "complete";
        add(partitions, new String[] {r.partition.topic(), "" + r.partition.partition(), r.topicId, "" + r.committed, "" + r.end, "" + r.epoch, "" + time, kind});
      }
    }
    StringBuilder text = new StringBuilder();
    partitions.values().forEach(lines -> lines.forEach(line -> text.append(String.join(" ", line)).append('\n')));
    if (!StateFile.write(file, text.toString())) {
      throw new IOException("cannot record the high watermarks in " + file);
    }
  }

  private static void add(Map<String, List<String[]>> partitions, String[] line) {
    List<String[]> lines = partitions.computeIfAbsent(line[0] + " " + line[1], key -> new ArrayList<>());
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
