import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/** The replicas that have committed records according to the high-watermark checkpoints, which Kafka fsyncs every 5 s. */
final class LogDirs {
  private static final Pattern ENTRY = Pattern.compile("[\\w.-]+ \\d{1,9} \\d{1,18}");
  /** The replicas of a log directory share this many bytes for checksums. Kafka's own recovery reads all active segments afterwards. */
  private static final long VALIDATED_BYTES = 1 << 30;

  private final List<Path> dirs;
  private final Map<TopicPartition, Replica> replicas = new TreeMap<>(Comparator.comparing(TopicPartition::topic).thenComparing(TopicPartition::partition));
  /** The time of the latest checkpoint in Unix milliseconds, or 0. */
  long lastUsed;

  LogDirs(List<Path> dirs) {
    this.dirs = dirs;
    dirs.forEach(this::scan);
  }

  Collection<Replica> all() {
    return replicas.values();
  }

  List<Replica> incomplete() {
    return all().stream().filter(Replica::incomplete).collect(Collectors.toList());
  }

  long missingRecords() {
    return all().stream().mapToLong(r -> Math.max(0, r.committed - r.end)).sum();
  }

  /** Adds an assigned partition that may have been in an empty directory. */
  void expect(TopicPartition partition) {
    if (!replicas.containsKey(partition) && !exists(partition)) {
      replicas.put(partition, new Replica(partition, Replica.UNKNOWN));
    }
  }

  /** Makes the shutdown count as unclean, so that Kafka recovers the logs, and drops the broker from the eligible leader replicas. */
  void forceRecovery() {
    dirs.forEach(dir -> dir.resolve(".kafka_cleanshutdown").toFile().delete());
  }

  private void scan(Path dir) {
    Path checkpoint = dir.resolve("replication-offset-checkpoint");
    Path recovery = dir.resolve("recovery-point-offset-checkpoint");
    Map<TopicPartition, Long> watermarks = offsets(checkpoint);
    Map<TopicPartition, Long> recoveryPoints = offsets(recovery);
    long written = modified(checkpoint);
    lastUsed = Math.max(lastUsed, written);
    // Kafka rewrites the recovery points as soon as it deletes a replica (LogManager.asyncDelete), but not the high watermarks.
    boolean listsAllLogs = modified(recovery) >= written && recovery.toFile().length() > 0;
    watermarks.forEach((partition, committed) -> {
      Path log = dir.resolve(partition.toString());
      boolean outdated = Files.exists(log) ? modified(log.resolve("partition.metadata")) > written // recreated
          : exists(partition) || listsAllLogs && !recoveryPoints.containsKey(partition); // on another disk, or deleted
      if (committed == 0 || outdated) {
        return;
      }
      try {
        Replica replica = new Replica(partition, committed);
        replica.read(log, recoveryPoints.getOrDefault(partition, 0L), VALIDATED_BYTES / watermarks.size());
        replicas.put(partition, replica);
      } catch (IOException e) { // Kafka takes such a directory offline, so its replicas cannot lead
        System.out.println("cannot read " + log + ": " + e);
      }
    });
  }

  private boolean exists(TopicPartition partition) {
    return dirs.stream().anyMatch(dir -> Files.exists(dir.resolve(partition.toString())));
  }

  private static long modified(Path file) {
    return file.toFile().lastModified();
  }

  private static Map<TopicPartition, Long> offsets(Path checkpoint) {
    Map<TopicPartition, Long> all = new HashMap<>();
    StateFile.read(checkpoint, ENTRY).forEach(f -> all.put(new TopicPartition(f[0], Integer.parseInt(f[1])), Long.parseLong(f[2])));
    return all;
  }
}
