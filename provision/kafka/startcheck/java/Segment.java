import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** Reads files of record batches. Kafka's classes for that are internal, and differ between the supported releases. */
final class Segment {
  private static final Pattern NAME = Pattern.compile("0\\d{19}(-\\d+)?\\.[a-z]+");
  private static final int INDEX_ENTRY_BYTES = 8;

  interface Visitor {
    void visit(Batch batch) throws IOException;
  }

  /** Tests an entry of an offset index. The offset is relative to the segment. */
  private interface IndexFilter {
    boolean accepts(int offset, int position);
  }

  /** The header of a record batch, or of a message in the older formats. */
  static final class Batch {
    /** The positions of the fields. */
    static final int LENGTH = 8, LEADER_EPOCH = 12, MAGIC = 16, CRC = 17, ATTRIBUTES = 21, LAST_OFFSET_DELTA = 23, RECORDS = 61;
    static final int PRODUCER_ID = 43;
    static final int TRANSACTIONAL = 0x10, CONTROL = 0x20;
    static final int MIN_LEGACY_BYTES = 26;
    /** Only this much of a batch is kept, because a corrupt length must not exhaust the heap. The metadata log's batches are smaller. */
    static final int MAX_KEPT_BYTES = 16 << 20;

    final ByteBuffer bytes;
    private final FileChannel channel;
    private final long position;

    Batch(ByteBuffer bytes, FileChannel channel, long position) {
      this.bytes = bytes;
      this.channel = channel;
      this.position = position;
    }

    /** Returns all bytes, even beyond MAX_KEPT_BYTES. Only a visitor can call it. */
    ByteBuffer whole() throws IOException {
      long size = (long) bytes.getInt(LENGTH) + LEADER_EPOCH;
      if (size > bytes.limit()) {
        return channel.map(FileChannel.MapMode.READ_ONLY, position, size);
      }
      return bytes.duplicate().rewind();
    }

    boolean isControl() {
      return !legacy() && (bytes.getShort(ATTRIBUTES) & CONTROL) != 0;
    }

    boolean isTransactional() {
      return !legacy() && (bytes.getShort(ATTRIBUTES) & TRANSACTIONAL) != 0;
    }

    long producerId() {
      return bytes.getLong(PRODUCER_ID);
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
  static boolean readTail(Path file, long bytes, Visitor visit) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      long limit = channel.size() - bytes;
      long from = limit <= 0 ? 0 : indexedPosition(file, (offset, position) -> position < limit);
      long end = read(channel, from, visit);
      if (end == from && from > 0) { // the index is not reliable after a crash
        end = read(channel, 0, visit);
      }
      return end == channel.size();
    }
  }

  /** Visits the valid batches that end after an offset. The index spares it most of the earlier ones. */
  static void readFrom(Path file, long first, Visitor visit) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      long relative = first - baseOffset(file);
      long from = indexedPosition(file, (offset, position) -> offset < relative);
      ByteBuffer base = ByteBuffer.allocate(Long.BYTES);
      if (channel.read(base, from) < Long.BYTES || base.getLong(0) > first) { // the index is not reliable after a crash
        from = 0;
      }
      Visitor later = batch -> {
        if (batch.nextOffset() > first) {
          visit.visit(batch);
        }
      };
      if (read(channel, from, later) == from && from > 0) {
        read(channel, 0, later);
      }
    }
  }

  /** Returns the position at which the valid batches end. */
  private static long read(FileChannel channel, long position, Visitor visit) throws IOException {
    InputStream in = new BufferedInputStream(Channels.newInputStream(channel.position(position)), 1 << 16);
    for (long end = channel.size(); end - position >= Batch.MIN_LEGACY_BYTES; ) {
      byte[] prefix = in.readNBytes(Batch.LEADER_EPOCH);
      long size = (long) ByteBuffer.wrap(prefix).getInt(Batch.LENGTH) + prefix.length;
      if (size < Batch.MIN_LEGACY_BYTES || size > end - position) {
        break;
      }
      ByteBuffer kept = ByteBuffer.allocate((int) Math.min(size, Batch.MAX_KEPT_BYTES)).put(prefix);
      Batch batch = new Batch(kept, channel, position);
      in.readNBytes(batch.bytes.array(), prefix.length, batch.bytes.remaining());
      CRC32C crc = new CRC32C();
      crc.update(batch.bytes.position(Batch.ATTRIBUTES));
      for (long left = size - batch.bytes.limit(); left > 0; left -= Batch.MAX_KEPT_BYTES) {
        crc.update(in.readNBytes((int) Math.min(left, Batch.MAX_KEPT_BYTES)));
      }
      if (!batch.legacy() && (size < Batch.RECORDS || (int) crc.getValue() != batch.bytes.getInt(Batch.CRC))) {
        break;
      }
      visit.visit(batch);
      position += size;
    }
    return position;
  }

  /** Returns the position in the last index entry that the filter accepts, or 0. An active index ends with zeros. */
  private static long indexedPosition(Path segment, IndexFilter filter) throws IOException {
    Path file = segment.resolveSibling(segment.getFileName().toString().replace(".log", ".index"));
    if (!Files.exists(file)) {
      return 0;
    }
    try (FileChannel index = FileChannel.open(file)) {
      long found = 0;
      for (long low = 0, high = index.size() / INDEX_ENTRY_BYTES; low < high; ) {
        long middle = (low + high) / 2;
        ByteBuffer entry = ByteBuffer.allocate(INDEX_ENTRY_BYTES);
        index.read(entry, middle * INDEX_ENTRY_BYTES);
        int position = entry.getInt(Integer.BYTES);
        if (position > 0 && filter.accepts(entry.getInt(0), position)) {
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
