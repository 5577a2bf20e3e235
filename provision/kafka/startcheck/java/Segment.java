import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** Reads files of record batches. Kafka's classes for that are internal, and differ between the supported releases. */
final class Segment {
  private static final Pattern NAME = Pattern.compile("0\\d{19}(-\\d+)?\\.[a-z]+");
  private static final int INDEX_ENTRY_BYTES = 8;

  /** The header of a record batch, or of a message in the older formats. */
  static final class Batch {
    /** The positions of the fields. */
    static final int LENGTH = 8, LEADER_EPOCH = 12, MAGIC = 16, CRC = 17, ATTRIBUTES = 21, LAST_OFFSET_DELTA = 23, RECORDS = 61;
    static final int MIN_LEGACY_BYTES = 26;
    /** Only this much of a batch is kept, because a corrupt length must not exhaust the heap. The metadata log's batches are smaller. */
    static final int MAX_KEPT_BYTES = 16 << 20;

    final ByteBuffer bytes;

    Batch(ByteBuffer bytes) {
      this.bytes = bytes;
    }

    boolean legacy() {
      return bytes.get(MAGIC) < 2;
    }

    long nextOffset() {
      return bytes.getLong(0) + (legacy() ? 0 : bytes.getInt(LAST_OFFSET_DELTA)) + 1;
    }

    int leaderEpoch() {
      return legacy() ? Replica.UNKNOWN : bytes.getInt(LEADER_EPOCH);
    }
  }

  /** Returns the segments or snapshots of a log in order. */
  static List<Path> list(Path dir, String suffix) throws IOException {
    if (!Files.isDirectory(dir)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(dir)) {
      return files.filter(f -> f.toString().endsWith(suffix) && NAME.matcher(f.getFileName().toString()).matches()).sorted().collect(Collectors.toList());
    }
  }

  static long baseOffset(Path file) {
    return Long.parseLong(file.getFileName().toString().substring(0, 20));
  }

  /** Reports whether the log cleaner is replacing a segment. It checkpoints its progress only afterwards. */
  static boolean wasJustCleaned(Path file) {
    return Files.exists(Path.of(file + ".swap")) || Files.exists(Path.of(file + ".deleted"));
  }

  /** Visits the valid batches in at least the given bytes at the end of a file, and reports whether nothing follows them. */
  static boolean readTail(Path file, long bytes, Consumer<Batch> visit) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      long from = indexedPosition(file, channel.size() - bytes);
      long end = read(channel, from, visit);
      if (end == from && from > 0) { // the index is not reliable after a crash
        end = read(channel, 0, visit);
      }
      return end == channel.size();
    }
  }

  /** Returns the position at which the valid batches end. */
  private static long read(FileChannel channel, long position, Consumer<Batch> visit) throws IOException {
    InputStream in = new BufferedInputStream(Channels.newInputStream(channel.position(position)), 1 << 16);
    for (long end = channel.size(); end - position >= Batch.MIN_LEGACY_BYTES; ) {
      byte[] prefix = in.readNBytes(Batch.LEADER_EPOCH);
      long size = (long) ByteBuffer.wrap(prefix).getInt(Batch.LENGTH) + prefix.length;
      if (size < Batch.MIN_LEGACY_BYTES || size > end - position) {
        break;
      }
      Batch batch = new Batch(ByteBuffer.allocate((int) Math.min(size, Batch.MAX_KEPT_BYTES)).put(prefix));
      in.readNBytes(batch.bytes.array(), prefix.length, batch.bytes.remaining());
      CRC32C crc = new CRC32C();
      crc.update(batch.bytes.position(Batch.ATTRIBUTES));
      for (long left = size - batch.bytes.limit(); left > 0; left -= Batch.MAX_KEPT_BYTES) {
        crc.update(in.readNBytes((int) Math.min(left, Batch.MAX_KEPT_BYTES)));
      }
      if (!batch.legacy() && (size < Batch.RECORDS || (int) crc.getValue() != batch.bytes.getInt(Batch.CRC))) {
        break;
      }
      visit.accept(batch);
      position += size;
    }
    return position;
  }

  /** Returns the last position below the limit that the segment's offset index lists, or 0. An active index ends with zeros. */
  private static long indexedPosition(Path segment, long limit) throws IOException {
    Path file = segment.resolveSibling(segment.getFileName().toString().replace(".log", ".index"));
    if (limit <= 0 || !Files.exists(file)) {
      return 0;
    }
    try (FileChannel index = FileChannel.open(file)) {
      long found = 0;
      for (long low = 0, high = index.size() / INDEX_ENTRY_BYTES; low < high; ) {
        long middle = (low + high) / 2;
        ByteBuffer entry = ByteBuffer.allocate(INDEX_ENTRY_BYTES);
        index.read(entry, middle * INDEX_ENTRY_BYTES);
        int position = entry.getInt(Integer.BYTES);
        if (position > 0 && position < limit) {
          found = position;
          low = middle + 1;
        } else {
          high = middle;
        }
      }
      return found;
    }
  }
}
