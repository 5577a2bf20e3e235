// Package spark contains a Java implementation of the article's calculator as a Spark job. Its tests compare
// that job with the Go calculator.
package spark

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/store/disk"
	"weir/jobs/popularity/store/postgres/postgrestest"
	"weir/testenv/child"
)

const (
	topic      = "visits"
	partitions = 3
	seed       = 4
)

// The job is killed while it is counting. After a restart, its printed, published and stored results must match
// the Go calculator exactly.
func TestSparkJob_MatchesGoCalculator_WithJVM(t *testing.T) {
	tr := newFixture(t)
	tr.checkUsageErrors(t)
	tr.beginGrammarAt(t, 2000)
	tr.send(t, 20_000)
	first := tr.start(t, "first")
	waitFor(t, "a batch is published", func() bool { return tr.published(t, 0) > 0 })
	first.kill()
	if counted(t, tr.client, "spark.popularity") {
		t.Fatal("all was counted before the job was killed")
	}
	tr.send(t, 1000)
	second := tr.start(t, "second")
	tr.compare(t, "second")

	tr.database.Stop()
	tr.send(t, 100)
	if code := second.exitCode(t); code != 1 {
		t.Errorf("the job ended with %d where it cannot store its sums, want 1, so that it is started again", code)
	}
}

// fixture is the job together with a broker, a database and a source of random visits.
type fixture struct {
	job
	database *postgrestest.Server
	results  string // database URL used by the test
	client   sarama.Client
	random   *rand.Rand
}

func newFixture(t *testing.T) fixture {
	t.Helper()
	tr := fixture{random: rand.New(rand.NewPCG(seed, seed)), database: &postgrestest.Server{Port: child.Port(t)}}
	t.Cleanup(tr.database.Stop)
	tr.results = tr.database.URL(t)
	tr.dir = t.TempDir()
	tr.jar = filepath.Join(tr.dir, "job.jar")
	tr.home = build(t, tr.jar)
	tr.store = fmt.Sprintf("postgres://weir@127.0.0.1:%d/postgres?search_path=test_1", tr.database.Port)
	tr.brokers = broker(t)
	tr.client = connect(t, tr.brokers)
	createTopics(t, tr.client)
	return tr
}

// beginGrammarAt makes both calculators use the strict grammar before an offset of partition 0, as after an upgrade.
func (tr fixture) beginGrammarAt(t *testing.T, offset int64) {
	t.Helper()
	state, err := disk.Open(filepath.Join(tr.dir, "go-state"), false, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	id := store.Identity{Format: store.Format, State: store.NewState(time.Now()), Topic: topic}
	err = state.Begin(t.Context(), id, map[int32]store.Position{0: {Grammar: behavior.Grammar, GrammarFrom: offset}})
	if err := errors.Join(err, state.Close(t.Context()), os.Mkdir(filepath.Join(tr.dir, "state"), 0o755)); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(tr.dir, "state", "grammar.json"), fmt.Sprintf(`{%q:{"0":%d}}`, topic, offset))
}

func (tr fixture) send(t *testing.T, n int) {
	t.Helper()
	send(t, tr.client, tr.random, n)
}

// published returns the offset up to which a partition's totals have been published, or 0 if the snapshot is
// incomplete.
func (tr fixture) published(t *testing.T, partition int32) int64 {
	t.Helper()
	v, _ := view(t, tr.client, "spark.popularity")
	s, _ := v.Snapshot(partition)
	return s.NextOffset
}

// compare waits until the named run of the job has counted everything, and then compares all of its results
// with the Go calculator's.
func (tr fixture) compare(t *testing.T, run string) {
	t.Helper()
	page := startCalculator(t, tr.job)
	for _, of := range []string{"go", "spark"} {
		waitFor(t, "all is counted in "+of, func() bool { return counted(t, tr.client, of+".popularity") })
	}
	waitFor(t, "both print the same", func() bool {
		top := printed(t, filepath.Join(tr.dir, "go.stdout"))
		return strings.Count(top, "\n") == 12 && top == printed(t, filepath.Join(tr.dir, run+".stdout"))
	})
	waitFor(t, "the page shows the same", func() bool {
		top := fetchTop(t, page, "all-time")
		for i := range top {
			top[i].Counts = nil // a Spark job does not publish them with its ranking
		}
		return len(top) == 10 && slices.Equal(top, fetchTop(t, page, "spark"))
	})
	want := compareTopics(t, tr.client)
	wantEqual(t, "the sums in PostgreSQL", stored(t, tr.results), want)
	var stderr bytes.Buffer
	if code := calculate(t.Context(), t, tr.brokers, io.Discard, &stderr, "--store", tr.results); code != 1 || !strings.Contains(stderr.String(), "unsupported state format 0") {
		t.Errorf("the calculator in Go ended with %d on the job's tables, want that it refuses them: %s", code, &stderr)
	}
	wantEqual(t, "the sums in Parquet", written(t, tr.job, totals(t, want)), totals(t, want))
}

// compareTopics compares the output topics of both calculators and returns the totals of all pages, by record
// key.
func compareTopics(t *testing.T, client sarama.Client) (sums map[string]behavior.Sums) {
	t.Helper()
	want, wantTop := view(t, client, "go.popularity")
	got, gotTop := view(t, client, "spark.popularity")
	sums = map[string]behavior.Sums{}
	for partition := range int32(partitions) {
		w, _ := want.Snapshot(partition)
		g, _ := got.Snapshot(partition)
		if len(w.Pages) < 100 {
			t.Errorf("partition %d has %d pages, want at least a producer's 100", partition, len(w.Pages))
		}
		wantEqual(t, fmt.Sprintf("the sums of partition %d", partition), g.Pages, w.Pages)
		for page, s := range w.Pages {
			sums[snapshot.PageKey(partition, page)] = s
		}
	}
	if !slices.Equal(gotTop.Pages, wantTop.Pages) || gotTop.Weights != wantTop.Weights {
		t.Errorf("the top is %v, want %v", gotTop, wantTop)
	}
	wantEqual(t, "what the publications added", added(t, client, "spark.popularity"), sums)
	wantEqual(t, "the dead letters", deadLetters(t, client, "spark.dead-letter"), deadLetters(t, client, "go.dead-letter"))
	return sums
}
