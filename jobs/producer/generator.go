package producer

import (
	"math"
	"math/bits"
	"math/rand/v2"
	"time"
)

// Shape describes the distribution of the generated messages.
type Shape struct {
	// Pages is the number of distinct pages, which are named page1 to page<Pages>.
	Pages int `json:"pages"`
	// Zipf is the exponent of the Zipf distribution: page n is chosen with a probability proportional to
	// 1/n^Zipf. With 0, all pages are equally likely.
	Zipf float64 `json:"zipf"`
	// MaxMessages is the article's MAX_MSG_NUM. A round has 2 to MaxMessages+1 messages, because the article
	// sends messages 0 through n for a random n from 1 to MaxMessages.
	MaxMessages int `json:"maxMessages"`
	// MaxClicks is the maximum number of clicks in a message. The minimum is 1.
	MaxClicks int `json:"maxClicks"`
	// MaxStay is the exclusive upper limit of a stay, in minutes.
	MaxStay int `json:"maxStay"`
	// Bad is the fraction of messages, from 0 to 1, that are deliberately invalid and that a calculator must
	// reject.
	Bad float64 `json:"bad"`
	// Late is the fraction of messages whose timestamp is backdated by up to LateBy from their scheduled time.
	Late   float64       `json:"late"`
	LateBy time.Duration `json:"lateBy"`
}

// Article returns the shape that the article's code actually generates. That code declares MAX_STAY_TIME but
// never uses it, and bounds the stay by MAX_CLICK_TIME instead.
func Article() Shape {
	return Shape{Pages: 100, MaxMessages: 3, MaxClicks: 5, MaxStay: 5, LateBy: time.Hour}
}

// Generator generates messages in rounds. A given seed and shape always produce the same sequence, on any
// machine and regardless of when or how the messages are sent. Next does not allocate.
type Generator struct {
	shape    Shape
	fastRand fastRand
	rng      *rand.Rand // shares the source with fastRand; used for infrequent draws
	zipf     *zipf      // nil for a uniform distribution
	left     int        // messages remaining in the current round
	visit    Visit      // the most recent message
}

// stream selects a PCG stream that is distinct from other uses of the same seed.
const stream = 0x77656972 // "weir" in ASCII

// NewGenerator returns a generator at the start of the seed's sequence.
func NewGenerator(shape Shape, seed uint64) *Generator {
	source := rand.NewPCG(seed, stream)
	g := &Generator{shape: shape, fastRand: fastRand{source}, rng: rand.New(source)}
	if shape.Zipf > 0 {
		g.zipf = newZipf(shape.Pages, shape.Zipf)
	}
	return g
}

// Next returns the next message, which is valid until the next call. Returning a copy would cost as much as
// generating the message.
func (g *Generator) Next() *Visit {
	if g.left == 0 {
		g.left = 2 + g.fastRand.intN(g.shape.MaxMessages)
	}
	g.left--
	v := &g.visit
	v.Page = g.page()
	v.Clicks = 1 + g.fastRand.intN(g.shape.MaxClicks)
	v.Stay = g.stay()
	v.Like = 1 - g.fastRand.intN(3)
	v.Flaw, v.Late, v.EndsRound = 0, 0, g.left == 0
	// A fraction of 0 consumes no random numbers, so it does not alter the sequence.
	if g.shape.Bad > 0 && g.rng.Float64() < g.shape.Bad {
		v.Flaw = 1 + flaw(g.fastRand.intN(numFlaws))
	}
	if g.shape.Late > 0 && g.rng.Float64() < g.shape.Late {
		v.Late = time.Duration(g.rng.Int64N(int64(g.shape.LateBy)))
	}
	return v
}

func (g *Generator) page() int {
	if g.zipf != nil {
		return 1 + g.zipf.draw(g.fastRand.Uint64())
	}
	return 1 + g.fastRand.intN(g.shape.Pages)
}

// stay returns a random integer plus a fraction in [0,1), like the article's code. In float32 the sum can round
// up to the exclusive limit, so it is clamped.
func (g *Generator) stay() float32 {
	bound := float32(g.shape.MaxStay)
	whole := float32(g.fastRand.intN(g.shape.MaxStay))
	fraction := float32(g.fastRand.Uint64()>>40) / (1 << 24)
	if stay := whole + fraction; stay < bound {
		return stay
	}
	return math.Nextafter32(bound, 0)
}

// fastRand produces the same numbers as rand.Rand but avoids the interface call to the source, which matters at
// six draws per message.
type fastRand struct{ *rand.PCG }

// intN is equivalent to rand.Rand.IntN. n must be positive.
func (d fastRand) intN(n int) int {
	if n&(n-1) == 0 {
		return int(d.Uint64() & uint64(n-1))
	}
	for {
		n := uint64(n)
		if drawn, rest := bits.Mul64(d.Uint64(), n); rest >= n || rest >= -n%n {
			return int(drawn)
		}
	}
}
