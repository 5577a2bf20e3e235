package producer

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/jobs/producer/internal/send"
)

// partialRun returns the resumption for three partitions that already hold the given numbers of messages.
func partialRun(t *testing.T, all []*fakeWriter, held ...int) (r *resumption, counted *[]string) {
	t.Helper()
	counted = new([]string)
	r = &resumption{run: "r", last: make([]int64, 3), values: make([][]byte, 3), maxLast: -1}
	r.found = func(_ int, value []byte) { *counted = append(*counted, string(value)) }
	for i, n := range held {
		var found *send.Found
		if n > 0 {
			number := int64(3*(n-1) + i)
			found = &send.Found{Offset: 1, Header: r.appendHeader(nil, number), Value: []byte(all[i].values[n-1])}
		}
		if err := r.setLast(i, found); err != nil {
			t.Fatal(err)
		}
		r.maxLast = max(r.maxLast, r.last[i])
	}
	return r, counted
}

func TestResume_ContinuesAfterLastMessageOfEachPartition(t *testing.T) {
	s := settings(func(s *Settings) { s.Records, s.Throughput = 300, throughput(t, "-1") })
	all, _, err := runProduction(t, s, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, held := range [][]int{{0, 0, 0}, {40, 40, 40}, {50, 0, 3}, {0, 7, 100}, {100, 100, 100}} {
		r, counted := partialRun(t, all, held...)
		rest, _, err := runProduction(t, s, r)
		if err != nil {
			t.Fatal(err)
		}
		for i, n := range held {
			if want := all[i].values[n:]; !slices.Equal(rest[i].values, want) {
				t.Errorf("partition %d held %d: %d messages followed, want the other %d", i, n, len(rest[i].values), len(want))
			}
		}
		if want := held[0] + held[1] + held[2]; len(*counted) != want {
			t.Errorf("%v held: counted %d, want %d", held, len(*counted), want)
		}
	}
}

func TestResume_RejectsDifferentSettings(t *testing.T) {
	s := settings(func(s *Settings) { s.Records, s.Throughput = 300, throughput(t, "-1") })
	all, _, err := runProduction(t, s, nil)
	if err != nil {
		t.Fatal(err)
	}
	r, _ := partialRun(t, all, 9, 9, 9)
	s.Seed++
	var mismatch *MismatchError
	if _, _, err := runProduction(t, s, r); !errors.As(err, &mismatch) || !strings.Contains(err.Error(), "message 24 in the topic is") {
		t.Errorf("got %v, want that message 24 is another by another seed", err)
	}
	for _, c := range []struct{ name, header, want string }{
		{"a different partition count", "r/6/12", "had 6 partitions when the run started, but now has 3"},
		{"a message in the wrong partition", "r/3/13", "message 13 is in the wrong partition (0 of 3)"},
		{"an invalid header", "r/3/x", `the record at offset 5 has an invalid run header "r/3/x"`},
	} {
		if err := r.setLast(0, &send.Found{Offset: 5, Header: []byte(c.header)}); !errors.As(err, &mismatch) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want that %s", c.name, err, c.want)
		}
	}
}

func TestResume_HeaderMatchesOnlyItsRun(t *testing.T) {
	r := &resumption{run: "night"}
	for header, want := range map[string]bool{"night/3/1": true, "nightly/3/1": false, "nigh/3/1": false, "night": false, "": false} {
		if got := r.matches([]byte(header)); got != want {
			t.Errorf("%q belongs to run night: %v, want %v", header, got, want)
		}
	}
}

func TestResume_CountsAllExistingMessagesAfterEarlyStop(t *testing.T) {
	s := settings(func(s *Settings) { s.Records, s.Throughput = 600, throughput(t, "-1") })
	all, _, err := runProduction(t, s, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name      string
		stopAfter time.Duration
		change    func(*Settings)
		held      []int
	}{
		{"lower message limit", time.Hour, func(s *Settings) { s.Records = 100 }, []int{200, 200, 200}},
		{"message limit below one partition's count", time.Hour, func(s *Settings) { s.Records = 100 }, []int{20, 200, 0}},
		{"lower round limit", time.Hour, func(s *Settings) { s.Rounds = 3 }, []int{200, 200, 200}},
		{"canceled", 0, func(*Settings) {}, []int{200, 200, 200}},
		{"canceled while a generated message is pending", 50 * time.Millisecond, func(s *Settings) { s.Throughput = throughput(t, "1") }, []int{0, 200, 200}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, counted := partialRun(t, all, c.held...)
				s := s
				c.change(&s)
				p := newProduction(s, newFeeder([]*fakeWriter{{}, {}, {}}, s.Linger, func(int) {}), r, func(time.Time) {}, nil)
				ctx, stop := context.WithTimeout(t.Context(), c.stopAfter)
				defer stop()
				_ = p.produce(ctx)
				if err := p.countRest(t.Context()); err != nil {
					t.Fatal(err)
				}
				if want := c.held[0] + c.held[1] + c.held[2]; len(*counted) != want {
					t.Errorf("counted %d messages, the topic has %d", len(*counted), want)
				}
			})
		})
	}
	r, _ := partialRun(t, all, 200, 200, 200)
	s.Records, s.Seed = 100, s.Seed+1
	p := newProduction(s, newFeeder([]*fakeWriter{{}, {}, {}}, s.Linger, func(int) {}), r, func(time.Time) {}, nil)
	var mismatch *MismatchError
	if err := errors.Join(p.produce(t.Context()), p.countRest(t.Context())); !errors.As(err, &mismatch) {
		t.Errorf("got %v, want that the topic holds other messages", err)
	}
}
