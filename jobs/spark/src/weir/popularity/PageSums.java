package weir.popularity;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The totals of all pages as of the last batch. The batch thread updates them, and other threads read them.
 *
 * <p>Spark's state store has the same totals. They are duplicated here because the ranking needs
 * all pages, whereas a batch contains only the pages that changed.
 */
final class PageSums {
    /** A page's updated totals and the amount that the batch added. */
    record Change(int partition, String page, Sums sums, Sums added) {}

    /** A page with its popularity and its totals across all partitions. */
    record Ranked(String page, BigDecimal popularity, Sums sums) {}

    /** The most popular pages in descending order, and the first offset of each partition that the ranking does not include. */
    record Top(List<Ranked> pages, SortedMap<Integer, Long> offsets) {}

    /** Descending popularity, with ties broken by the UTF-8 bytes of the page ID, as in the Go calculator. */
    private static final Comparator<Ranked> ORDER = Comparator.comparing(Ranked::popularity)
            .reversed()
            .thenComparing(ranked -> ranked.page().getBytes(StandardCharsets.UTF_8), Arrays::compareUnsigned);

    private final Map<Integer, Partition> partitions = new TreeMap<>();
    private final Map<String, Sums> totals = new HashMap<>();
    private SortedMap<Integer, Long> offsets = new TreeMap<>();

    /** Applies the pages that a batch changed and records the batch's exclusive end offsets. */
    synchronized List<Change> update(Collection<PageSum> pages, SortedMap<Integer, Long> offsets) {
        List<Change> changes = new ArrayList<>(pages.size());
        for (PageSum page : pages) {
            if (page.isBad()) {
                continue;
            }
            Sums added = partitions.computeIfAbsent(page.partition(), partition -> new Partition()).put(page);
            totals.merge(page.page(), added, Sums::plus);
            changes.add(new Change(page.partition(), page.page(), page.sums(), added));
        }
        this.offsets = offsets;
        return changes;
    }

    /** Returns the first offset of each partition that has not been counted. */
    synchronized SortedMap<Integer, Long> offsets() {
        return offsets;
    }

    /** Returns the number of pages in a partition. */
    synchronized int size(int partition) {
        return partitions.getOrDefault(partition, new Partition()).pages.size();
    }

    /** Returns the combined totals of all pages in a partition. */
    synchronized Sums total(int partition) {
        return partitions.getOrDefault(partition, new Partition()).total;
    }

    /** Returns the totals of every page in every partition. */
    synchronized List<PageSum> all() {
        List<PageSum> all = new ArrayList<>();
        partitions.forEach((partition, one) -> one.pages.forEach((page, sums) -> all.add(new PageSum(partition, page, sums))));
        return all;
    }

    /** Returns the totals of each page across all partitions. */
    synchronized Map<String, Sums> totals() {
        return Map.copyOf(totals);
    }

    synchronized Top top(int count, Weights weights) {
        PriorityQueue<Ranked> top = new PriorityQueue<>(ORDER.reversed());
        totals.forEach((page, sums) -> {
            top.add(new Ranked(page, weights.popularity(sums), sums));
            if (top.size() > count) {
                top.remove(); // evicts the least popular page
            }
        });
        return new Top(top.stream().sorted(ORDER).toList(), offsets);
    }

    private static final class Partition {
        private final Map<String, Sums> pages = new HashMap<>();
        private Sums total = Sums.NONE;

        /** Stores a page's new totals and returns the increase. */
        Sums put(PageSum page) {
            Sums before = pages.put(page.page(), page.sums());
            Sums added = before == null ? page.sums() : page.sums().minus(before);
            total = total.plus(added);
            return added;
        }
    }
}
