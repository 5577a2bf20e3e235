package popularity

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"weir/jobs/behavior"
	"weir/jobs/internal/program"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/view"
)

func TestServeWeb_ServesRankingOnLoopbackOnly(t *testing.T) {
	l := newLedger(t, t.TempDir(), 0)
	apply(t, l, 0, chunkOf(t, 0, "page1|1|1.5|1", "page2|5|0|0", "page1|0|0|1"))
	commit(t, l)
	s := Settings{Topic: "t", Weights: testWeights, Views: view.Settings{Zone: time.UTC, HalfLife: time.Hour}}
	e := &engine{settings: s, ledger: l, queries: make(chan func(context.Context)), rankings: map[string]*rankResult{}}
	go func() {
		for query := range e.queries {
			query(t.Context())
		}
	}()
	defer close(e.queries)
	for _, c := range []struct {
		name, address string
		ready         bool
		code          int
		want          string
	}{
		{"during startup", "127.0.0.1:0", false, 503, "starting"},
		{"running", "127.0.0.1:0", true, 200, `"offsets":{"0":3},"pages":[{"page":"page1","popularity":"4.0","clicks":"0.8","stay":"1.2","likes":"2.0","counts":{"visits":2,"clicks":1}},{"page":"page2"`},
		{"non-loopback address", "0.0.0.0:0", true, 404, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			page, err := program.Serve(c.address, prometheus.NewRegistry(), func() error { return nil }, discardLogger())
			if err != nil {
				t.Fatal(err)
			}
			defer page.Close()
			calculator := calculator{settings: s, log: discardLogger()}
			if c.ready {
				e.lastTick.Store(1)
				calculator.engine.Store(e)
			}
			if _, err := calculator.serveWeb(page); err != nil {
				t.Fatal(err)
			}
			_, port, err := net.SplitHostPort(page.Address())
			if err != nil {
				t.Fatal(err)
			}
			r, err := http.Get("http://127.0.0.1:" + port + "/v1/top?view=today")
			if err != nil {
				t.Fatal(err)
			}
			defer r.Body.Close()
			body, err := io.ReadAll(r.Body)
			if err != nil || r.StatusCode != c.code || !strings.Contains(string(body), c.want) {
				t.Errorf("%v: %d %s; want %d and %s", err, r.StatusCode, body, c.code, c.want)
			}
		})
	}
}

// blockingRanker is a shared store whose Rank blocks until the test releases it.
type blockingRanker struct {
	store.Store
	store.Ranker
	begun, end chan struct{}
}

func (b blockingRanker) Rank(context.Context, int, behavior.Weights, store.Plan) (store.Ranking, error) {
	b.begun <- struct{}{}
	<-b.end
	return store.Ranking{Pages: []store.Scored{{Page: "page1"}}}, nil
}

func TestEngine_DatabaseRankingDoesNotBlockCounting(t *testing.T) {
	b := blockingRanker{begun: make(chan struct{}), end: make(chan struct{})}
	e := &engine{ledger: NewLedger(b, store.Identity{}, Retention{}, testNow), partitions: []int32{0}, queries: make(chan func(context.Context)), rankings: map[string]*rankResult{}}
	go func() {
		for query := range e.queries {
			query(t.Context())
		}
	}()
	defer close(e.queries)
	ranked := make(chan string)
	go func() {
		s, err := e.standing(t.Context(), view.View{})
		ranked <- fmt.Sprint(len(s.Pages), err)
	}()
	<-b.begun
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	if _, err := runQuery(ctx, e, func(context.Context) (int, error) { return 0, nil }); err != nil {
		t.Errorf("the counting waits: %v", err)
	}
	close(b.end)
	if got := <-ranked; got != "1 <nil>" {
		t.Errorf("pages and error: %s, want 1 <nil>", got)
	}
}
