import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import java.util.zip.GZIPOutputStream;

/**
 * Writes records to files at the top of a log directory. They then share the disk, the encryption and the removal of
 * the broker's other data. Kafka ignores unknown files there, but an unknown directory would stop it.
 *
 * <p>A name is "weir-saved.TOPIC-PARTITION.FIRST-LAST.RECORDS.EPOCH.HASH[.undecided].jsonl.gz". The hash tells apart
 * the topics that have had the same name, and a "~" ends a topic's name that had to be shortened.
 */
final class SavedFiles {
  private static final String PARTIAL = "weir-saved.partial";
  private static final int MAX_TOPIC_LENGTH = 120;
  private static final int BUFFER_BYTES = 1 << 16;

  private final List<Path> dirs;
  /** The bytes that had been written to each directory when its latest attempt failed, and that failure. */
  private final Map<Path, Long> tooSmall = new HashMap<>();
  private IOException failure;

  SavedFiles(List<Path> dirs) {
    this.dirs = dirs;
    dirs.forEach(dir -> dir.resolve(PARTIAL).toFile().delete());
  }

  /** Saves the parts that no earlier start has saved. With JBOD, it prefers the replica's own disk. */
  void save(Tail tail) throws IOException {
    List<Path> order = new ArrayList<>(dirs);
    order.remove(tail.replica.dir.getParent());
    order.add(0, tail.replica.dir.getParent());
    for (Tail.Part part : tail.parts()) {
      String name = name(tail.replica, part);
      if (order.stream().noneMatch(dir -> Files.exists(dir.resolve(name)))) {
        Path file = writeToAny(order, name, tail, part);
        System.out.println("saved " + part.records + " records of " + tail.replica.partition + " in " + file);
      }
    }
  }

  private static String name(Replica replica, Tail.Part part) {
    String topic = replica.partition.topic();
    CRC32C hash = new CRC32C();
    hash.update((topic + " " + replica.topicId).getBytes(StandardCharsets.UTF_8));
    if (topic.length() > MAX_TOPIC_LENGTH) {
      topic = topic.substring(0, MAX_TOPIC_LENGTH) + "~";
    }
    return String.join(".", "weir-saved", topic + "-" + replica.partition.partition(), part.first + "-" + part.last,
        "" + part.records, "" + part.epoch, Long.toHexString(hash.getValue()))
        + (part.undecided ? ".undecided" : "") + ".jsonl.gz";
  }

  /** A directory is tried again only once it has more room, so that a wait does not fill its disk again and again. */
  private Path writeToAny(List<Path> order, String name, Tail tail, Tail.Part part) throws IOException {
    for (Path dir : order) {
      if (tooSmall.containsKey(dir) && dir.toFile().getUsableSpace() <= tooSmall.get(dir)) {
        continue;
      }
      Path partial = dir.resolve(PARTIAL);
      try {
        write(partial, tail, part);
        Path file = Files.move(partial, dir.resolve(name), StandardCopyOption.ATOMIC_MOVE);
        StateFile.flush(dir);
        return file;
      } catch (IOException e) {
        failure = e;
        tooSmall.put(dir, partial.toFile().length());
        partial.toFile().delete();
      }
    }
    throw failure;
  }

  private static void write(Path file, Tail tail, Tail.Part part) throws IOException {
    Files.createFile(file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    try (OutputStream raw = Files.newOutputStream(file);
        OutputStream out = new BufferedOutputStream(new GZIPOutputStream(raw, BUFFER_BYTES), BUFFER_BYTES)) {
      tail.read(part, batch -> {
        for (Decoded record : Decoded.all(batch)) {
          if (record.offset >= part.first) {
            out.write(record.json(tail.replica.partition).getBytes(StandardCharsets.UTF_8));
          }
        }
      });
    }
    StateFile.flush(file);
  }
}
