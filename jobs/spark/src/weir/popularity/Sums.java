package weir.popularity;

import java.math.BigInteger;

/**
 * The visit count of a page and the totals of the visits' fields. The field names match the
 * snapshot topic's JSON.
 *
 * @param stayNano minutes in units of 1e-9
 * @param like likes minus dislikes
 */
record Sums(long n, long clicks, BigInteger stayNano, long like) {
    static final Sums NONE = new Sums(0, 0, BigInteger.ZERO, 0);

    Sums plus(Sums other) {
        return new Sums(
                Math.addExact(n, other.n),
                Math.addExact(clicks, other.clicks),
                stayNano.add(other.stayNano),
                Math.addExact(like, other.like));
    }

    Sums minus(Sums other) {
        return new Sums(n - other.n, clicks - other.clicks, stayNano.subtract(other.stayNano), like - other.like);
    }
}
