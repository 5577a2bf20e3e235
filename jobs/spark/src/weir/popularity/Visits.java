package weir.popularity;

import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;

/**
 * Parses records from the input topic as visits: {@code page|clicks|minutes|like}.
 *
 * <p>The validation rules and rejection reasons match the Go package {@code jobs/behavior}, and the
 * tests compare the two parsers. No expression may throw, because in Spark's ANSI mode a single
 * invalid record would terminate the query.
 */
final class Visits {
    private static final String NUMBER = "^[+-]?([0-9]+[.]?[0-9]*|[.][0-9]+)([eE][+-]?[0-9]+)?\\z";

    private Visits() {}

    /**
     * Returns the records with the columns page, clicks, stay (in 1e-9 minutes), likes and reason.
     * The reason is null for a valid record. Tombstones are skipped.
     */
    static Dataset<Row> of(Dataset<Row> records) {
        return records.where("value is not null")
                .selectExpr(
                        "topic", "partition", "offset", "timestamp", "value",
                        "cast(value as string) as text",
                        "split(text, r'\\|') as fields",
                        "substring_index(text, '|', 1) as page", // split would replace invalid UTF-8
                        "get(fields, 1) as clicksText",
                        "get(fields, 2) as stayText",
                        // Fast path: for a plain decimal, the remaining columns are null and cost nothing.
                        "if(stayText rlike r'^[0-9]{1,7}([.][0-9]{0,9})?\\z', null, stayText) as unusual",
                        // The significant digits, and the number of them before the decimal point
                        // when the stay is expressed in units of 1e-9 minutes.
                        "regexp_replace(unusual, '^[+-]|[.]|[eE].*', '') as digits",
                        "trim(leading '0' from digits) as significant",
                        "coalesce(try_cast(regexp_replace(unusual, '^[^eE]*[eE]?([+-]?)0*([0-9]{0,9}).*', '$1$2') as int), 0) as exponent",
                        "length(regexp_extract(unusual, '^[+-]?([0-9]*)', 1)) + exponent + 9 - length(digits) + length(significant) as size")
                .selectExpr(
                        "topic", "partition", "offset", "timestamp", "value", "text", "fields", "page", "clicksText", "stayText", "unusual",
                        "if(clicksText rlike r'^(-0+|0*[0-9]{1,10})\\z', try_cast(clicksText as bigint), null) as clicks",
                        "case when unusual is null then cast(try_cast(stayText as decimal(16, 9)) * 1000000000 as bigint)"
                                + " when significant = '' or size < 0 then 0 when size <= 16 then " + ROUNDED + " end as stay",
                        "case get(fields, 3) when '1' then 1 when '0' then 0 when '-1' then -1 end as likes")
                .selectExpr("topic", "partition", "offset", "timestamp", "value", "page", "clicks", "stay", "likes", REASON);
    }

    /** Rounds half to even. Digits after the first dropped digit are collapsed into one sticky digit. */
    private static final String ROUNDED = """
            cast(bround(try_cast(concat('0', rpad(left(significant, size), size, '0'), '.',
                substr(significant, size + 1, 1), if(substr(significant, size + 2) rlike '[1-9]', '1', '0'))
              as decimal(20, 2)), 0) as bigint)""";

    private static final String REASON = """
            case
              when text = '' then 'empty'
              when size(fields) <> 4 then 'not-four-fields'
              when octet_length(page) not between 1 and 1024 or not is_valid_utf8(page) or page rlike r'[\\x00-\\x1f\\x7f]' then 'bad-page'
              when clicks is null and not clicksText rlike r'^-?[0-9]+\\z' then 'bad-clicks'
              when clicks is null or clicks > 1000000000 then 'clicks-out-of-range'
              when not unusual rlike r'%s' then 'bad-stay'
              when stay is null or stay > 1000000000000000 or stay > 0 and stayText like '-%%' then 'stay-out-of-range'
              when likes is null then 'bad-like'
            end as reason""".formatted(NUMBER);
}
