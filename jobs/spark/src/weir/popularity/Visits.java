package weir.popularity;

import java.util.regex.Pattern;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.types.DataTypes;

/**
 * Parses records from the input topic as visits: {@code page|clicks|minutes|like}.
 *
 * <p>The validation rules and rejection reasons match the Go package {@code jobs/behavior}, and the
 * tests compare the two parsers. No expression may throw, because in Spark's ANSI mode a single
 * invalid record would terminate the query.
 */
final class Visits {
    private static final String NUMBER = "^[+-]?([0-9]++[.]?[0-9]*|[.][0-9]+)([eE][+-]?[0-9]+)?\\z";
    private static final Pattern DECIMAL = Pattern.compile(NUMBER);

    private Visits() {}

    /** Registers the function that {@link #of} needs. */
    static void register(SparkSession spark) {
        spark.udf().register("plain_integer", (UDF1<String, String>) Visits::plainInteger, DataTypes.StringType);
    }

    /**
     * Returns the records with the columns page, clicks, stay (in 1e-9 minutes), likes and reason.
     * The reason is null for a valid record. Tombstones are skipped.
     */
    static Dataset<Row> of(Dataset<Row> records, Grammar grammar) {
        return records.where("value is not null")
                .selectExpr(
                        "topic", "partition", "offset", "timestamp", "value",
                        grammar.isStrict() + " as strict",
                        "cast(if(not strict and substring(value, 1, 3) = x'EFBBBF', substring(value, 4), value) as string) as text",
                        "split(text, r'\\|') as fields",
                        "substring_index(text, '|', 1) as page", // split would replace invalid UTF-8
                        field(1) + " as clicksField",
                        field(2) + " as stayText",
                        field(3) + " as likeField",
                        integer("clicksField") + " as clicksText",
                        integer("likeField") + " as likeText",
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
                        "case likeText when '1' then 1 when '0' then 0 when '-1' then -1 end as likes")
                .selectExpr("topic", "partition", "offset", "timestamp", "value", "page", "clicks", "stay", "likes", REASON);
    }

    /** Returns an expression for a numeric field without its padding. */
    private static String field(int index) {
        return "if(strict, get(fields, %1$d), btrim(get(fields, %1$d), ' \\t\\r\\n'))".formatted(index);
    }

    /** Returns an expression that applies {@link #plainInteger} to a column, unless it has a usual value. */
    private static String integer(String column) {
        return "if(strict or length(%1$s) = 1 or %1$s = '-1', %1$s, plain_integer(%1$s))".formatted(column);
    }

    /** Rewrites a decimal that equals an integer as a plain one of at most 11 digits, and returns any other text as it is. */
    private static String plainInteger(String text) {
        if (text == null || !DECIMAL.matcher(text).matches()) {
            return text;
        }
        String[] parts = text.replaceFirst("^[+-]", "").split("[eE]");
        String digits = parts[0].replace(".", "");
        String significant = digits.replaceFirst("^0+", "");
        if (significant.isEmpty()) {
            return "0";
        }
        int point = parts[0].contains(".") ? parts[0].indexOf('.') : digits.length();
        double size = point + (parts.length > 1 ? Double.parseDouble(parts[1]) : 0) - digits.length() + significant.length();
        if (size < 1 || significant.chars().skip((long) size).anyMatch(digit -> digit != '0')) {
            return text;
        }
        return (text.startsWith("-") ? "-" : "") + (significant + "0".repeat(11)).substring(0, (int) Math.min(size, 11));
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
