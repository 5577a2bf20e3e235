package weir.popularity;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.SortedMap;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;

/**
 * The offsets from which records are parsed with the current grammar. An older version counted the
 * earlier records with the strict one. The Go package {@code jobs/behavior} defines both.
 */
record Grammar(SortedMap<Integer, Long> offsets) {
    static final int VERSION = 2;

    /** Reads the offsets. They begin after the last planned batch, whose results may already be published. */
    static Grammar open(Path file, Configuration hadoop, Checkpoint checkpoint, String topic) throws IOException {
        FileSystem files = file.getFileSystem(hadoop);
        if (!files.exists(file)) {
            Path part = file.suffix(".part");
            try (OutputStream out = files.create(part, true)) {
                out.write(Offsets.format(topic, checkpoint.plannedOffsets()).getBytes(StandardCharsets.UTF_8));
            }
            if (!files.rename(part, file)) {
                throw new IOException("cannot rename " + part + " to " + file);
            }
        }
        try (InputStream in = files.open(file)) {
            return new Grammar(Offsets.parse(topic, new String(in.readAllBytes(), StandardCharsets.UTF_8)));
        }
    }

    long from(int partition) {
        return offsets.getOrDefault(partition, 0L);
    }

    /** Returns an SQL condition that selects the records of the strict grammar. */
    String isStrict() {
        return offsets.entrySet().stream()
                .map(from -> " or partition = " + from.getKey() + " and offset < " + from.getValue())
                .collect(Collectors.joining("", "(false", ")"));
    }
}
