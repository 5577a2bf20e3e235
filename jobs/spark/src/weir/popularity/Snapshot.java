package weir.popularity;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.SortedMap;

/**
 * The messages of the snapshot topic. The Go package {@code jobs/popularity/snapshot} documents and
 * decodes them, so the field names must match its JSON.
 */
final class Snapshot {
    /** The record key of a {@link Top} message. */
    static final String TOP_KEY = "top";

    private Snapshot() {}

    /** The totals of one page. The record key is PARTITION/PAGE. */
    record Page(String state, long epoch, long from, long next, Sums sums, @JsonInclude(JsonInclude.Include.NON_NULL) Sums added) {}

    /** Completes a partition's publication. The record key is PARTITION. */
    record Marker(
            String clusterId, String topic, String topicId, String state, long epoch, int partition,
            long firstOffset, long nextOffset, long from, int changes, int pages, Sums total,
            int grammar, long grammarFrom, int leaderEpoch) {}

    /** The most popular pages across all partitions. */
    record Top(
            String topic, String state, long time, SortedMap<Integer, Long> offsets, String weights,
            long windowSeconds, List<Ranked> pages) {}

    /** An entry of a {@link Top}: a page, its popularity, and the contributions of clicks, minutes and likes, as exact decimals. */
    record Ranked(String page, String popularity, String clicks, String stay, String likes) {}
}
