package producer

import (
	"math"
	"math/bits"
)

// maxZipfPages limits the size of the alias table, which takes 8 bytes per page.
const maxZipfPages = 10_000_000

// zipf samples pages from a Zipf distribution with two lookups per sample, using the alias method of Walker and
// Vose. rand.Zipf requires an exponent above 1 and computes logarithms for every sample, whose last digit may
// differ between CPUs. Here the weights are rounded to integers, which removes such differences.
type zipf struct{ columns []column }

// column is an entry of the alias table. A sample that lands in it selects the column's own page if it is below
// the threshold, and the alias otherwise.
type column struct{ threshold, alias uint32 }

// newZipf builds the alias table for n pages, where n is at most maxZipfPages.
func newZipf(n int, exponent float64) *zipf {
	const heaviest = 1 << 40 // small enough that n times the weight fits in 64 bits
	weights, total := make([]uint64, n), uint64(0)
	for i := range weights {
		weights[i] = max(1, uint64(math.Round(heaviest*math.Pow(float64(i+1), -exponent))))
		total += weights[i]
	}
	// Scale the weights by n, so that each column has a capacity of total.
	var light, heavy []uint32
	for i := range weights {
		if weights[i] *= uint64(n); weights[i] < total {
			light = append(light, uint32(i))
		} else {
			heavy = append(heavy, uint32(i))
		}
	}
	z := &zipf{columns: make([]column, n)}
	for i := range z.columns {
		z.columns[i] = column{math.MaxUint32, uint32(i)}
	}
	for len(light) > 0 && len(heavy) > 0 {
		small, large := light[len(light)-1], heavy[len(heavy)-1]
		light = light[:len(light)-1]
		z.columns[small] = column{fraction32(weights[small], total), large}
		if weights[large] -= total - weights[small]; weights[large] < total {
			heavy, light = heavy[:len(heavy)-1], append(light, large)
		}
	}
	return z
}

// fraction32 returns part/whole in units of 2^-32. part must be less than whole.
func fraction32(part, whole uint64) uint32 {
	q, _ := bits.Div64(part>>32, part<<32, whole)
	return uint32(q)
}

// draw maps 64 random bits to a zero-based page index.
func (z *zipf) draw(random uint64) int {
	i, _ := bits.Mul64(random&^math.MaxUint32, uint64(len(z.columns)))
	if c := z.columns[i]; uint32(random) >= c.threshold {
		return int(c.alias)
	}
	return int(i)
}
