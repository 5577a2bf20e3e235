import java.io.File;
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
  private static final String CHECKPOINT = "replication-offset-checkpoint";
  private static final String CLEAN_SHUTDOWN = ".kafka_cleanshutdown";
  /** A broker that stops before it has registered writes the epoch -1, which the controller counts as unclean. */
  private static final Pattern BROKER_EPOCH = Pattern.compile(".*\"brokerEpoch\":\\d.*");

  private final List<Path> dirs;
  private final Map<TopicPartition, Replica> replicas = new TreeMap<>(Comparator.comparing(TopicPartition::topic).thenComparing(TopicPartition::partition));
  /** The time of the latest checkpoint in Unix milliseconds, or 0. */
  long lastUsed;
  private final boolean allReadable;
  /** The modification times of the files, from before they were read. */
  private final Map<File, Long> listing;

  LogDirs(List<Path> dirs) {
    this.dirs = dirs;
    listing = list();
    allReadable = dirs.stream().allMatch(LogDirs::isReadable);
    dirs.forEach(this::scan);
  }

  Collection<Replica> all() {
    return replicas.values();
  }

  List<Replica> incomplete() {
    return all().stream().filter(Replica::incomplete).collect(Collectors.toList());
  }

  /** Omits a directory without a checkpoint, which may be the mount point of a missing disk. */
  List<Path> inUse() {
    return dirs.stream().filter(dir -> Files.exists(dir.resolve(CHECKPOINT))).collect(Collectors.toList());
  }

  long missingRecords() {
    return all().stream().mapToLong(Replica::missingRecords).sum();
  }

  /**
   * Adds an assigned partition that may have been in an empty directory. It may also be in an unreadable one.
   * Kafka then keeps the replica offline, instead of creating an empty log (LogManager.getOrCreateLog).
   */
  void expect(TopicPartition partition) {
    if (allReadable && !replicas.containsKey(partition) && !exists(partition)) {
      replicas.put(partition, new Replica(partition, Replica.UNKNOWN));
    }
  }

  /** Makes the shutdown count as unclean, so that Kafka recovers the logs, and drops the broker from the eligible leader replicas. */
  void forceRecovery() {
    dirs.forEach(dir -> dir.resolve(CLEAN_SHUTDOWN).toFile().delete());
  }

  /** Reports whether a KRaft controller will count the broker's last shutdown as clean. */
  boolean stoppedCleanly() {
    return dirs.stream().noneMatch(dir -> StateFile.read(dir.resolve(CLEAN_SHUTDOWN), BROKER_EPOCH).isEmpty());
  }

  /** Reports whether any file has changed since the logs were read, for example because a disk was mounted late. */
  boolean haveChanged() {
    return !listing.equals(list());
  }

  /** Makes the replicas with holes fetch the missing records, if another broker leads them. */
  void truncateFollowersAtHoles() {
    for (Replica replica : all()) {
      if (replica.holes.isEmpty() || replica.outlook != Replica.Outlook.FOLLOWS) {
        continue;
      }
      try {
        replica.truncateAtHole();
        System.out.println("replica " + replica.partition + " is fetched again from offset " + replica.end);
      } catch (IOException e) {
        System.out.println("cannot truncate " + replica.partition + ": " + e);
      }
    }
  }

  /** Omits the other files at the top of a log directory, which a monitoring agent may rewrite at any time. */
  private Map<File, Long> list() {
    Map<File, Long> times = new HashMap<>();
    for (Path dir : dirs) {
      times.put(dir.resolve(CHECKPOINT).toFile(), modified(dir.resolve(CHECKPOINT)));
      for (File log : entries(dir.toFile())) {
        entries(log).forEach(file -> times.put(file, file.lastModified()));
      }
    }
    return times;
  }

  private static List<File> entries(File dir) {
    File[] entries = dir.listFiles();
    return entries == null ? List.of() : List.of(entries);
  }

  private static boolean isReadable(Path dir) {
    return Files.notExists(dir) || new File(dir.toFile(), ".").list() != null;
  }

  private void scan(Path dir) {
    Path checkpoint = dir.resolve(CHECKPOINT);
    Path recovery = dir.resolve("recovery-point-offset-checkpoint");
    Map<TopicPartition, Long> watermarks = offsets(checkpoint);
    Map<TopicPartition, Long> recoveryPoints = offsets(recovery);
    Map<TopicPartition, Long> cleaned = offsets(dir.resolve("cleaner-offset-checkpoint"));
    Map<TopicPartition, Long> starts = offsets(dir.resolve("log-start-offset-checkpoint"));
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
        replica.start = starts.getOrDefault(partition, 0L);
        long recoveryPoint = recoveryPoints.getOrDefault(partition, 0L);
        replica.read(log, recoveryPoint, cleaned.getOrDefault(partition, 0L), VALIDATED_BYTES / watermarks.size());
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
