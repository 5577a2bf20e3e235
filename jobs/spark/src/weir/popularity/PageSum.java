package weir.popularity;

import java.math.BigDecimal;
import org.apache.spark.sql.Row;

/**
 * The totals of a page in one partition.
 *
 * @param page the page ID, or null for the partition's invalid records, which are only counted
 */
record PageSum(int partition, String page, Sums sums) {
    /** Converts a row of the query's output. */
    static PageSum of(Row row) {
        return new PageSum(row.getInt(0), row.getString(1), sums(row.getLong(2), row.getLong(3), row.getDecimal(4), row.getLong(5)));
    }

    /** Converts a row of the query's state store. Columns are accessed by position, because Spark generates their names. */
    static PageSum ofState(Row row) {
        Row key = row.getStruct(0);
        Row value = row.getStruct(1);
        return new PageSum(key.getInt(0), key.getString(1), sums(value.getLong(0), value.getLong(1), value.getDecimal(2), value.getLong(4)));
    }

    private static Sums sums(long n, long clicks, BigDecimal stay, long likes) {
        return new Sums(n, clicks, stay.toBigIntegerExact(), likes);
    }

    boolean isBad() {
        return page == null;
    }
}
