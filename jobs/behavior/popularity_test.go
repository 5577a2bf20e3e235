package behavior

import (
	"math"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestPopularity_ArticleExample(t *testing.T) {
	m, err := Parse([]byte("page001.html|1|0.5|1"))
	if err != nil {
		t.Fatal(err)
	}
	if got := Article().Popularity(SumsOf(m)).String(); got != "2.2" {
		t.Errorf("popularity %s, want 2.2", got)
	}
}

func TestPopularity_MatchesBigRat(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 8))
	previous, previousExact := Popularity{}, new(big.Rat)
	for range 5000 {
		w := Weights{rng.Int64N(2*maxWeight) - maxWeight, rng.Int64N(2*maxWeight) - maxWeight, rng.Int64N(2*maxWeight) - maxWeight}
		s := randomSums(rng)
		if rng.IntN(10) == 0 {
			s.StayNano, s.Clicks, s.Like = Uint128{math.MaxUint64, math.MaxUint64}, math.MaxInt64, math.MinInt64
		}
		got, want := w.Popularity(s), exact(w, s)
		if text, _ := new(big.Rat).SetString(got.String()); text.Cmp(want) != 0 {
			t.Fatalf("weights %v of %+v: got %s, want %s", w, s, got, want.FloatString(18))
		}
		if got.Compare(previous) != want.Cmp(previousExact) {
			t.Fatalf("%s compared with %s: %d", got, previous, got.Compare(previous))
		}
		previous, previousExact = got, want
	}
}

func TestPopularity_PlusAndTimesAreExactOrReportOverflow(t *testing.T) {
	rng := rand.New(rand.NewPCG(9, 8))
	fits := map[bool]int{}
	limit := new(big.Int).Lsh(big.NewInt(1), 191)
	for range 20_000 {
		word := func() uint64 { return rng.Uint64() >> rng.IntN(64) >> (rng.IntN(2) * 63) }
		p, q, n := Popularity{word(), word(), word()}, Popularity{word(), word(), word()}, int64(word())
		if n == 0 || rng.IntN(2) == 0 {
			p, n = Popularity{0, p.mid, p.lo}.negate(), -n
		}
		a, b := units(p), units(q)
		check := func(what string, got Popularity, ok bool, want *big.Int) {
			t.Helper()
			if ok != (new(big.Int).Abs(want).Cmp(limit) < 0) || ok && units(got).Cmp(want) != 0 {
				t.Fatalf("%v %s: got %v, %t; want %v", a, what, units(got), ok, want)
			}
			if back, known := PopularityOf(want.String()); known != ok || ok && back != got {
				t.Fatalf("%v read as %v, %t", want, back, known)
			}
			fits[ok]++
		}
		sum, ok := p.Plus(q)
		check("plus another", sum, ok, new(big.Int).Add(a, b))
		product, ok := p.Times(n)
		check("times a number", product, ok, new(big.Int).Mul(a, big.NewInt(n)))
	}
	if fits[true] < 1000 || fits[false] < 1000 {
		t.Errorf("%v results fit: too few of a kind", fits)
	}
}

// units returns p as an integer in units of 1e-18.
func units(p Popularity) *big.Int {
	n, _ := new(big.Rat).SetString(p.String())
	n.Mul(n, new(big.Rat).SetInt(new(big.Int).Exp(big.NewInt(10), big.NewInt(18), nil)))
	return n.Num()
}

func exact(w Weights, s Sums) *big.Rat {
	sum := new(big.Rat).Mul(rational(w.clicks), new(big.Rat).SetInt64(s.Clicks))
	stay := new(big.Rat).SetFrac(s.StayNano.Big(), big.NewInt(NanoPerMinute))
	sum.Add(sum, stay.Mul(stay, rational(w.stay)))
	return sum.Add(sum, new(big.Rat).Mul(rational(w.like), new(big.Rat).SetInt64(s.Like)))
}

func TestPopularity_StringIsExact(t *testing.T) {
	for _, c := range []struct {
		name string
		sums Sums
		want string
	}{
		{"zero keeps a digit", Sums{}, "0.0"},
		{"a whole number keeps a digit", Sums{Like: 3}, "3.0"},
		{"a negative fraction", Sums{Like: -1, Clicks: 1}, "-0.2"},
		{"the smallest stay", Sums{StayNano: Uint128{Lo: 1}}, "0.0000000008"},
		{"more than 64 bits", Sums{StayNano: Uint128{Hi: 1 << 40}}, "16225927682921336339157.8010288128"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := Article().Popularity(c.sums).String(); got != c.want {
				t.Errorf("%+v: got %s, want %s", c.sums, got, c.want)
			}
		})
	}
}

func TestPopularity_DoesNotAllocate(t *testing.T) {
	w, s := Article(), Sums{N: 9, Clicks: 7, Like: -2, StayNano: Uint128{3, 4}}
	var p Popularity
	if n := testing.AllocsPerRun(100, func() { p = w.Popularity(s) }); n != 0 || p == (Popularity{}) {
		t.Errorf("Popularity allocates %v times, want 0", n)
	}
}

func TestParseWeights(t *testing.T) {
	for _, text := range []string{"0.8,0.8,1", "-1.5,0,0.000000001", "1000000,-1000000,0"} {
		w, err := ParseWeights(text)
		if err != nil || w.String() != text {
			t.Errorf("ParseWeights(%q) = %s, %v", text, w, err)
		}
	}
	for name, text := range map[string]string{
		"two weights": "1,2", "a word": "1,2,x", "ten decimals": "1,2,0.0000000001",
		"too large": "1000001,1,1", "an exponent": "1e1,1,1", "empty": "",
	} {
		if w, err := ParseWeights(text); err == nil || !strings.Contains(err.Error(), "weights") {
			t.Errorf("%s: ParseWeights(%q) = %s, %v; want an error", name, text, w, err)
		}
	}
	if w, _ := ParseWeights("0.8,0.8,1"); w != Article() {
		t.Errorf("the article's weights are %v, read %v", Article(), w)
	}
}
