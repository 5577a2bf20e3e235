package popularity

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/fetch"
	"weir/jobs/fetch/fetchtest"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/store"
)

func TestTop_ReturnsPrefixOfFullRankingForAnyK(t *testing.T) {
	l := newLedger(t, t.TempDir(), 0)
	random := rand.New(rand.NewPCG(1, 0))
	var values []string
	for i := range 1000 {
		values = append(values, fmt.Sprintf("page%d|%d|1.5|1", i, 1+random.IntN(50)))
	}
	apply(t, l, 0, chunkOf(t, 0, values...))
	commit(t, l)
	all := top(t, l, math.MaxInt, 0)
	if len(all) != len(values) {
		t.Fatalf("%d pages, want %d", len(all), len(values))
	}
	for i := range all[1:] {
		a, b := all[i], all[i+1]
		if c := b.Popularity.Compare(a.Popularity); c > 0 || c == 0 && a.Page >= b.Page {
			t.Fatalf("%v comes before %v", a, b)
		}
	}
	for _, k := range []int{1, 2, 10, 499, 500, 501, 999, 1_000_000_000} {
		if got := top(t, l, k, 0); !slices.Equal(got, all[:min(k, len(all))]) {
			t.Errorf("the top %d is not the beginning of all", k)
		}
	}
}

func TestPublishTop_TruncatesToMaxMessageSize(t *testing.T) {
	sent := &recordingProducer{}
	o := &publisher{producer: sent, snapshotTopic: "s"}
	oversized := snapshot.Top{}
	for i := range 50_000 {
		oversized.Pages = append(oversized.Pages, snapshot.Ranked{Page: fmt.Sprintf("page%d", i), Popularity: "12345.678901234"})
	}
	if err := o.publishTop(oversized); err != nil {
		t.Fatal(err)
	}
	value, _ := sent.messages[0].Value.Encode()
	m, err := snapshot.Decode([]byte(snapshot.TopKey), value)
	if err != nil || len(value) > sarama.NewConfig().Producer.MaxMessageBytes || len(m.Top.Pages) < 10_000 || m.Top.Pages[9_999].Page != "page9999" {
		t.Errorf("%v: %d bytes, want the first pages in as many as a message may have", err, len(value))
	}
}

func TestApply_IgnoresInputTombstones(t *testing.T) {
	l := newLedger(t, t.TempDir(), 0)
	b := fetchtest.Values(0, 1000, "a|1|1|1", "", "b|1|1|1", "c|1|1|1")
	b.Records[2].Value = nil
	chunk, err := fetch.Parse(b.Bytes(), 0)
	if err != nil {
		t.Fatal(err)
	}
	apply(t, l, 0, chunk)
	done := commit(t, l)
	bad := int64(0)
	for _, n := range done.Bad {
		bad += n
	}
	if done.Records != 3 || bad != 1 || l.waiting.Load() != 1 || l.Position(0).Next != 4 || l.Pages() != 2 {
		t.Errorf("%+v, %d letters, up to %d, %d pages; want two messages, and the empty one bad", done, l.waiting.Load(), l.Position(0).Next, l.Pages())
	}
}

func TestTop_OmitsHiddenPages(t *testing.T) {
	i := &instance{name: "a", url: server.URL(t)}
	i.start(t)
	defer i.state.Close(t.Context())
	hidden, err := store.ParseHidden("/admin/* /a.php?id=1")
	if err := errors.Join(err, i.share(t.Context(), []int32{0})); err != nil {
		t.Fatal(err)
	}
	l := i.ledger
	l.hidden, i.state.Hidden = hidden, hidden
	apply(t, l, 0, chunkOf(t, 0, "/admin/x/y|9|0|0", "/a.php?id=1|8|0|0", "/a.php?id=12|7|0|0",
		" /admin/users|9|0|0", "/a.php?id=1 |9|0|0", "2027-01-09T10:00:01.000001+00:00 web nginx: /admin/users|9|0|0"))
	commit(t, l)
	if got := top(t, l, 1, 0); len(got) != 1 || got[0].Page != "/a.php?id=12" || l.publish(0).marker.Pages != 6 {
		t.Errorf("got %v, want /a.php?id=12, and all pages published", got)
	}
	for _, window := range []time.Duration{0, time.Hour} {
		if got, _, err := topOf(t.Context(), i.state, 1, testWeights, testKeep, window); err != nil || len(got) != 1 || got[0].Page != "/a.php?id=12" {
			t.Errorf("PostgreSQL, window %s: got %v and %v, want /a.php?id=12", window, got, err)
		}
	}
	allTime := func(store.Kept) ([]store.Span, error) { return nil, nil }
	if got, err := i.state.Rank(t.Context(), 9, testWeights, allTime); err != nil || len(got.Pages) != 1 {
		t.Errorf("PostgreSQL: got %v and %v, want one page", got.Pages, err)
	}
}
