package restore_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/backuptest"
	"weir/jobs/backup/restore"
	"weir/jobs/fetch/fetchtest"
)

// recopy deletes the records before start, damages a segment of the active generation, and has the topic copied again.
func (f *fixture) recopy(start, segment int64) {
	f.log().Start = start
	t := f.Checkpoint(f.t).In(archive.Active, "orders")
	if !t.Damaged {
		f.Store.Damage(t.Key(segment))
	}
	if err := f.Writer.Check(f.t.Context(), t.Sequence(), segment); err != nil {
		f.t.Fatal(err)
	}
	if f.checkpoints(2); f.Head(f.t).Find(t).State != archive.Superseded {
		f.t.Fatal("the topic was not copied again")
	}
}

func TestRestore_JoinsCopies(t *testing.T) {
	expired := func(f *fixture) { f.recopy(2, 2); f.request.IncludeExpired = true }
	compacted := func(f *fixture) { f.Topics["orders"].Settings["cleanup.policy"] = "compact,delete"; expired(f) }
	check(t, []scenario{
		{"expired records", expired, "=a|bc [] [] map[] []"},
		{"without the expired records", func(f *fixture) { f.recopy(2, 2) }, "=|c [] [] map[] [Kafka had already deleted 2"},
		{"time before the deletion", func(f *fixture) { f.mark(); f.checkpoints(1); f.recopy(2, 2) }, "=a|bc []"},
		{"three copies", func(f *fixture) {
			expired(f)
			f.Produce("orders", "d", "e")
			f.checkpoints(1)
			f.Produce("orders", "f")
			f.recopy(4, 2)
		}, "=a|bcdef []"},
		{"lost records", func(f *fixture) { f.recopy(2, 1); f.request.IncludeExpired = true }, secondSegment + " is damaged"},
		{"lost records are skipped", func(f *fixture) { f.recopy(2, 1); f.request.IncludeExpired, f.request.SkipDamaged = true, true }, "=a|c [records are missing"},
		{"gap in the first copy", func(f *fixture) { f.purge(); f.Produce("orders", "e"); f.recopy(4, 3); f.request.IncludeExpired = true }, "gap at offsets 3 to 3"},
		{"archived first copy", func(f *fixture) {
			expired(f)
			f.request.Archive.Store = archived{f.Store, []string{"topics/orders/1/0000000/000"}}
		}, "restore the objects topics/orders/1/0000000/000 to topics/orders/1/0000000/000"},
		{"resumed", func(f *fixture) {
			f.request.NoGroups, f.request.Now = true, func() time.Time { f.Sleep(time.Minute); return f.Now } // saves each segment
			expired(f)
			f.interrupt()
		}, "=abc []"},
		{"begun by an earlier release", func(f *fixture) {
			f.recopy(1, 2)
			f.interrupt()
			f.request.IncludeExpired = true
			for _, o := range f.target.Topics["orders"].Groups["weir-restore-orders"] {
				o.Metadata = strings.Replace(o.Metadata, `"generation"`, `"includeExpired":true,"generation"`, 1)
				f.target.Commit("orders", o)
			}
		}, "=|bc [1 older offsets are omitted"},
		{"compacted topic", compacted, "=|c [2 older offsets are omitted, because only generation 1 has them"},
		{"time in the warning", func(f *fixture) {
			compacted(f)
			f.request.Head, f.request.SkipDamaged = f.Head(f.t), true
			plan, err := f.request.Plan(f.t.Context())
			if err == nil {
				f.request.At, err = time.Parse(time.RFC3339, regexp.MustCompile(`\S+$`).FindString(plan[0].Warnings[0]))
			}
			if err != nil {
				f.t.Fatal(err)
			}
		}, "=a|b [records are missing"},
		{"truncated topic", func(f *fixture) {
			f.log().Remove(2, 3)
			f.log().Start, f.log().End, f.request.IncludeExpired = 1, 2, true
			f.checkpoints(2)
			f.mark()
			f.checkpoints(1)
		}, "=|b [1 older offsets are omitted"},
	})
}

// Kafka deletes random prefixes of three partitions, also inside batches, and random segments are damaged.
func TestRestore_WithExpiredRecordsIsCompleteOrRefused(t *testing.T) {
	restored := 0
	for seed := range *seeds / 2 {
		f, random := newFixture(t), rand.New(rand.NewPCG(seed, 0))
		topic := f.Topics["orders"]
		topic.Partitions = append(topic.Partitions, new(backuptest.Log))
		for round := range 3 {
			for i := range 8 {
				log := topic.Partitions[random.IntN(3)]
				log.Append(fetchtest.Values(log.End, f.Now.UnixMilli(), fmt.Sprint(round, i), "x", "y"), false)
				f.checkpoints(1)
			}
			for _, log := range topic.Partitions {
				log.Start += random.Int64N((log.End-log.Start)/2 + 1)
			}
			f.recopy(f.log().Start, f.Head(t).In(archive.Active, "orders").NextSegment-1-random.Int64N(4))
		}
		f.request.Head, f.request.IncludeExpired = f.Head(t), true
		if _, err := run(t.Context(), f.request); err != nil {
			if !strings.Contains(err.Error(), "is damaged") || f.target.Topics["orders"] != nil {
				t.Errorf("seed %d: %v", seed, err)
			}
			continue
		}
		restored++
		for p, log := range topic.Partitions {
			log.Start = 0
			if got, want := f.target.Topics["orders"].Partitions[p].Read(0), log.Read(0); !slices.Equal(got, want) {
				t.Errorf("seed %d, partition %d: got %q, want %q", seed, p, got, want)
			}
		}
	}
	if t.Logf("%d of %d histories were restored", restored, *seeds/2); restored == 0 {
		t.Error("every restore was refused")
	}
}

func TestPlan_ReportsNewerRecordsOfTheSource(t *testing.T) {
	const newer = "topic orders has up to 2 newer records, which are not restored"
	for pause, want := range map[time.Duration]string{0: "[] [" + newer + "]", time.Minute: "[no checkpoint has arrived since 2026-01-01T00:00:05.061Z " + newer + "] []"} {
		f := newFixture(t)
		f.Produce("orders", "d", "e")
		f.Sleep(pause)
		plan, err := restore.Request{Archive: f.Archive, Head: f.Head(t), Client: f.Client(), Topics: []string{"orders"}, Rename: map[string]string{"orders": "new"}, Now: f.Clock}.Plan(t.Context())
		if err != nil {
			t.Fatal(err)
		} else if got := fmt.Sprint(plan[0].Warnings, plan[0].Notes); got != want {
			t.Errorf("after %v: got %s, want %s", pause, got, want)
		}
	}
}
