package drill

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/backuptest"
	"weir/jobs/fetch/fetchtest"
)

// fixture has three segments of 69 bytes, and a group with members. Each produce request takes a second.
type fixture struct {
	*backuptest.Backup
	request   Request
	interrupt func()
}

func newFixture(t *testing.T) *fixture {
	b := backuptest.New()
	b.Create("orders", 2, nil)
	for _, value := range []string{"a", "b", "c"} {
		b.Produce("orders", value)
		b.Commit("orders", archive.GroupOffset{Group: "shop", Offset: 1})
		b.Checkpoint(t)
	}
	b.Members["shop"], b.Before = true, onProduce(func() { b.Sleep(time.Second) })
	return &fixture{Backup: b, request: Request{
		Archive: b.Archive, Head: b.Head(t), Client: b.Client(), Bytes: 140, Now: b.Clock, Rand: rand.New(rand.NewPCG(1, 1)), Progress: func(string) {},
	}}
}

// purge writes a record, and deletes all records before it is copied.
func (f *fixture) purge() {
	f.Produce("orders", "d")
	f.Topics["orders"].Partitions[0].Start = 4
}

// recopy deletes the first record, damages a segment, and runs the writer until it has copied the topic again.
func (f *fixture) recopy(t *testing.T, segment string) {
	f.Topics["orders"].Partitions[0].Start = 1
	f.Store.Damage("topics/orders/1/0000000/" + segment)
	for range 20 {
		f.request.Head = f.Checkpoint(t)
	}
}

func onProduce(do func()) func(kmsg.Request) error {
	return func(r kmsg.Request) error {
		if r.Key() == int16(kmsg.Produce) {
			do()
		}
		return nil
	}
}

func TestRun(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*fixture)
		passed bool
		want   string
	}{
		{"newest segments", func(*fixture) {}, true, "69 B/s, 3 s: 2 of 2 []"},
		{"whole topic", func(f *fixture) { f.request.Bytes = 1 << 20 }, true, "69 B/s, 3 s: 3 of 3 []"},
		{"less than a segment", func(f *fixture) { f.request.Bytes = 1 }, true, "1 of 1 []"},
		{"another cluster", func(f *fixture) { f.ID = "other" }, true, "0 of 2 []"},
		{"unknown topic", func(f *fixture) { f.request.Topics = []string{"orders", "order"} }, false, "that matches order\n"},
		{"damage", func(f *fixture) { f.Store.Damage("topics/orders/1/0000000/001") }, false, "is damaged"},
		{"stopped service", func(f *fixture) { f.request.StaleBefore = f.Now }, false, "only up to"},
		{"deleted while the service is frozen", func(f *fixture) {
			f.request.NextHead = func() (*archive.Checkpoint, error) { f.Sleep(time.Minute); return nil, nil }
			f.purge()
		}, false, "0 of 2 [Kafka has deleted offsets 3 to 3"},
		{"gap before the sample", func(f *fixture) { f.purge(); f.Produce("orders", "e"); f.request.Head = f.Checkpoint(t) }, false, "1 of 1 [Kafka deleted offsets 3 to 3"},
		{"lost records before the sample", func(f *fixture) { f.recopy(t, "000") }, false, "2 of 2 [object topics/orders/1/0000000/000 is damaged"},
		{"damage was repaired", func(f *fixture) { f.recopy(t, "001") }, true, "2 of 2 []"},
		{"different source", func(f *fixture) {
			f.Topics["orders"].Partitions[0].Remove(2, 3)
			f.Topics["orders"].Partitions[0].Append(fetchtest.Values(2, 1, "x"), false)
		}, false, "lacks the record at offset 2"},
		{"interrupt", func(f *fixture) { f.After = onProduce(f.interrupt) }, false, "context canceled"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture(t)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			f.interrupt = cancel
			c.change(f)
			result, err := f.request.Run(ctx)
			got := fmt.Sprintf("%v, %d B/s, %g s:", err, result.BytesPerSecond, result.EstimatedSeconds)
			for _, s := range result.Samples {
				got += fmt.Sprintf(" %d of %d %v", s.Compared, s.Records, s.Problems)
			}
			if passed := err == nil && result.Passed; passed != c.passed || !strings.Contains(got, c.want) || len(f.Topics) != 2 {
				t.Errorf("got %t, %q and %d topics; want %t, %q and 2", passed, got, len(f.Topics), c.passed, c.want)
			}
		})
	}
}

func TestRun_DeletesOnlyTopicsOfKilledDrills(t *testing.T) {
	f := newFixture(t)
	killed := f.request.temporaryName()
	f.Sleep(2 * time.Hour)
	f.Create(f.request.temporaryName(), 1, nil)
	f.Create(killed+"-kept", 1, nil)
	want := slices.Sorted(maps.Keys(f.Topics))
	f.Create(killed, 1, nil)
	_, err := f.request.Run(t.Context())
	if got := slices.Sorted(maps.Keys(f.Topics)); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
