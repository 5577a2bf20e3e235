package weir.popularity;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.StructType;

/**
 * Writes the totals of all pages as Parquet into a new {@code time=MILLISECONDS} directory, and deletes
 * old directories. {@code spark.read().parquet(directory)} exposes the time as a partition column.
 */
final class ParquetResults {
    /** The number of result directories to retain. A reader has this many intervals to finish reading one. */
    private static final int KEPT = 10;

    private static final StructType SCHEMA = StructType.fromDDL(
            "page string, popularity decimal(38, 18), visits bigint, clicks bigint, minutes decimal(38, 9), likes bigint");

    private final SparkSession spark;
    private final Path directory;
    private final Weights weights;

    ParquetResults(SparkSession spark, Path directory, Weights weights) {
        this.spark = spark;
        this.directory = directory;
        this.weights = weights;
    }

    void write(PageSums pages, Instant now) throws IOException {
        List<Row> rows = pages.totals().entrySet().stream().map(page -> row(page.getKey(), page.getValue())).toList();
        spark.createDataFrame(rows, SCHEMA).coalesce(1).write().parquet(new Path(directory, "time=" + now.toEpochMilli()).toString());
        FileSystem files = directory.getFileSystem(spark.sparkContext().hadoopConfiguration());
        FileStatus[] all = files.listStatus(directory);
        Arrays.sort(all, Comparator.comparing(status -> status.getPath().getName()));
        for (int i = 0; i < all.length - KEPT; i++) {
            files.delete(all[i].getPath(), true);
        }
    }

    private Row row(String page, Sums sums) {
        return RowFactory.create(
                page, weights.popularity(sums), sums.n(), sums.clicks(), new BigDecimal(sums.stayNano(), 9), sums.like());
    }
}
