package receipt

import (
	"math/rand/v2"
	"reflect"
	"testing"
)

// log simulates a partition's log. It holds record numbers by offset.
type log struct {
	start   int64
	numbers []int64
}

// append appends a record and returns its offset.
func (g *log) append(number int64) int64 {
	g.numbers = append(g.numbers, number)
	return int64(len(g.numbers)) - 1
}

func (g *log) readInto(l *Ledger) {
	l.Starts(g.start)
	for at, end := l.Unread(l.Checkpoint()); at < end && at < int64(len(g.numbers)); at++ {
		l.Read(at, g.numbers[at])
	}
}

func TestLedger_Tally(t *testing.T) {
	send := func(g *log, l *Ledger, n int) {
		for range n {
			l.Acknowledged(g.append(l.Next()))
		}
	}
	for name, test := range map[string]struct {
		happens func(g *log, l *Ledger)
		want    Tally
	}{
		"nothing was sent":        {func(*log, *Ledger) {}, Tally{Ordered: true}},
		"all records are present": {func(g *log, l *Ledger) { send(g, l, 5) }, Tally{Sent: 5, Present: 5, Ordered: true}},
		"a record is resent after a lost response": {func(g *log, l *Ledger) {
			send(g, l, 2)
			g.append(3)
			send(g, l, 2)
		}, Tally{Sent: 4, Present: 4, Duplicates: 1, Ordered: true}},
		"a retry arrives late": {func(g *log, l *Ledger) {
			send(g, l, 3)
			g.append(2)
			send(g, l, 1)
		}, Tally{Sent: 4, Present: 4, Duplicates: 1, Ordered: true}},
		"an unacknowledged record is not counted": {func(g *log, l *Ledger) {
			send(g, l, 2)
			g.append(3)
		}, Tally{Sent: 2, Present: 2, Ordered: true}},
		"a new leader truncated the log after it was read": {func(g *log, l *Ledger) {
			send(g, l, 5)
			g.readInto(l)
			g.numbers = g.numbers[:3]
			l.Failed()
			send(g, l, 4)
		}, Tally{Sent: 9, Present: 7, Ordered: true, Lost: []Loss{{Number: 4, Records: 2, First: 3, Last: 4}}}},
		"a new leader truncated the log below the last read offset": {func(g *log, l *Ledger) {
			send(g, l, 5)
			g.readInto(l)
			g.numbers = g.numbers[:1]
			send(g, l, 1)
		}, Tally{Sent: 6, Present: 2, Ordered: true, Lost: []Loss{{Number: 2, Records: 4, First: 1, Last: 4}}}},
		"records were deleted after they were read": {func(g *log, l *Ledger) {
			send(g, l, 5)
			g.readInto(l)
			g.start = 2
		}, Tally{Sent: 5, Present: 3, Ordered: true, Lost: []Loss{{Number: 1, Records: 2, First: 0, Last: 1}}}},
		"the log was recreated": {func(g *log, l *Ledger) {
			send(g, l, 3)
			g.start = 1
			g.readInto(l)
			*g = log{}
			send(g, l, 2)
		}, Tally{Sent: 5, Present: 2, Ordered: true, Lost: []Loss{{Number: 1, Records: 3, First: 0, Last: 2}}}},
		"two were swapped": {func(g *log, l *Ledger) {
			g.numbers = []int64{2, 1}
			l.Acknowledged(1)
			l.Acknowledged(0)
		}, Tally{Sent: 2, Present: 2}},
		"another producer wrote to the log": {func(g *log, l *Ledger) {
			send(g, l, 1)
			g.append(0)
			g.append(900)
			send(g, l, 1)
		}, Tally{Sent: 2, Present: 2, Ordered: true}},
	} {
		t.Run(name, func(t *testing.T) {
			var g log
			var l Ledger
			test.happens(&g, &l)
			l.Rewind()
			g.readInto(&l)
			if got := l.Tally(l.Checkpoint()); !reflect.DeepEqual(got, test.want) {
				t.Errorf("log %v from %d: got %+v, want %+v", g.numbers, g.start, got, test.want)
			}
		})
	}
}

// TestLedger_TallyMatchesRandomLog simulates a log that randomly loses, duplicates and retains records and is read
// incrementally, as during a change. It compares the tally with an independent count.
func TestLedger_TallyMatchesRandomLog(t *testing.T) {
	for seed := range uint64(2000) {
		draw := rand.New(rand.NewPCG(seed, 1))
		var g log
		var l Ledger
		var acked []int64
		send := func() {
			number := l.Next()
			for draw.IntN(8) == 0 {
				g.append(number) // the acknowledgement is lost
				l.Failed()
			}
			acked = append(acked, g.append(number))
			l.Acknowledged(acked[number-1])
		}
		for range 40 {
			switch held := len(g.numbers) - int(g.start); draw.IntN(12) {
			case 0:
				g.numbers = g.numbers[:len(g.numbers)-draw.IntN(held+1)]
				l.Failed() // the old leader is gone
				send()
			case 1:
				g.start += int64(draw.IntN(held + 1))
			case 2, 3:
				g.readInto(&l)
			case 4:
				l.Rewind()
			case 5:
				if n := len(acked); n > 0 {
					g.append(int64(1 + draw.IntN(n))) // a delayed duplicate
				}
			default:
				send()
			}
		}
		send()
		if seed%2 == 0 {
			l.Rewind()
		}
		g.readInto(&l)
		got, present, ordered, last := l.Tally(l.Checkpoint()), 0, true, int64(-1)
		for i, at := range acked {
			if at >= g.start && at < int64(len(g.numbers)) && g.numbers[at] == int64(i+1) {
				present++
				ordered, last = ordered && at > last, at // a delayed duplicate may land at a truncated record's offset
			}
		}
		doubled := 0
		for at := g.start; at < int64(len(g.numbers)); at++ {
			if acked[g.numbers[at]-1] != at {
				doubled++
			}
		}
		lost := int64(0)
		for _, part := range got.Lost {
			lost += part.Records
		}
		if got.Sent != len(acked) || got.Present != present || got.Duplicates != doubled || lost != int64(len(acked)-present) || got.Ordered != ordered {
			t.Fatalf("seed %d: got %+v, want %d sent, %d there, %d doubled, in order %t; log %v from %d, acknowledged at %v",
				seed, got, len(acked), present, doubled, ordered, g.numbers, g.start, acked)
		}
	}
}
