package weir.popularity;

import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;

/** The weights of a click, a minute and a like. All arithmetic is exact. */
record Weights(BigDecimal click, BigDecimal minute, BigDecimal like) {
    private static final BigDecimal MOST = new BigDecimal(1_000_000);
    private static final int DIGITS = 9;

    /** Parses three decimals such as {@code 0.8,0.8,1}. */
    static Weights parse(String text) {
        List<BigDecimal> weights = Arrays.stream(text.split(",", -1)).map(String::trim).map(Weights::weight).toList();
        if (weights.size() != 3) {
            throw new IllegalArgumentException("expected three comma-separated decimals, such as 0.8,0.8,1");
        }
        return new Weights(weights.get(0), weights.get(1), weights.get(2));
    }

    private static BigDecimal weight(String text) {
        if (!text.matches("[+-]?([0-9]+[.]?[0-9]{0,9}|[.][0-9]{1,9})")) {
            throw new IllegalArgumentException("\"" + text + "\" must be a decimal number with at most " + DIGITS + " decimal places");
        }
        BigDecimal weight = new BigDecimal(text);
        if (weight.abs().compareTo(MOST) > 0) {
            throw new IllegalArgumentException("\"" + text + "\" must be between -" + MOST + " and " + MOST);
        }
        return weight;
    }

    /** Returns the popularity of a page with the given totals. */
    BigDecimal popularity(Sums sums) {
        return clicks(sums).add(stay(sums)).add(likes(sums));
    }

    /** Returns the contribution of clicks to the popularity. */
    BigDecimal clicks(Sums sums) {
        return click.multiply(BigDecimal.valueOf(sums.clicks()));
    }

    /** Returns the contribution of minutes to the popularity. */
    BigDecimal stay(Sums sums) {
        return minute.multiply(new BigDecimal(sums.stayNano(), 9));
    }

    /** Returns the contribution of likes and dislikes to the popularity. */
    BigDecimal likes(Sums sums) {
        return like.multiply(BigDecimal.valueOf(sums.like()));
    }

    /** Formats a popularity with at least one decimal place and no other trailing zeros: 2.2, 3.0. */
    static String format(BigDecimal popularity) {
        BigDecimal plain = popularity.stripTrailingZeros();
        return plain.setScale(Math.max(1, plain.scale())).toPlainString();
    }

    /** Returns the weights in the format that {@link #parse} accepts. */
    @Override
    public String toString() {
        return plain(click) + "," + plain(minute) + "," + plain(like);
    }

    private static String plain(BigDecimal weight) {
        return weight.stripTrailingZeros().toPlainString();
    }
}
