package restore_test

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/backuptest"
	"weir/jobs/backup/restore"
	"weir/jobs/backup/store"
	"weir/jobs/fetch/fetchtest"
)

func (f *fixture) log() *backuptest.Log { return f.Topics["orders"].Partitions[0] }

// mark selects the current time for the restore.
func (f *fixture) mark() {
	f.request.At = f.Now
	f.Sleep(10 * time.Millisecond)
}

func (f *fixture) checkpoints(n int) {
	for range n {
		f.Checkpoint(f.t)
	}
}

func (f *fixture) fetch() {
	if _, err := f.Writer.Copy(f.t.Context()); err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) begin(producer int64) {
	b := fetchtest.Values(f.log().End, f.Now.UnixMilli(), "x")
	b.Attributes, b.Producer = fetchtest.Transactional, producer
	f.log().Write(b)
}

func (f *fixture) commit(producer int64) { f.log().EndTransaction(producer, f.Now.UnixMilli(), false) }

// behindTransaction selects a time at which d is acknowledged, but behind the open transaction of producer 1.
func (f *fixture) behindTransaction() {
	f.begin(1)
	f.Produce("orders", "d")
	f.checkpoints(2)
	f.mark()
	f.Produce("orders", "e")
	f.checkpoints(2)
}

// downgrade removes the fields that earlier releases did not write.
func (f *fixture) downgrade() {
	for n := f.Head(f.t).Number; n > 0; n-- {
		c, err := f.Archive.Checkpoint(f.t.Context(), n)
		c.Clock = archive.Clock{}
		for _, t := range c.Topics {
			t.HighWatermarks, t.Overwritten, t.LostTombstones = nil, nil, nil
		}
		if key := archive.Key(archive.Checkpoints, n); err == nil {
			f.Store.Objects[key], err = archive.Append(nil, key, c)
		}
		if err != nil {
			f.t.Fatal(err)
		}
	}
}

// compactDuringPause selects a time in a pause of the service, during which d is written, and then c and d are compacted away.
func (f *fixture) compactDuringPause(pause time.Duration) {
	f.Topics["orders"].Settings["cleanup.policy"] = "compact"
	f.checkpoints(1)
	f.Produce("orders", "d")
	f.Sleep(pause)
	f.mark()
	f.Produce("orders", "e")
	f.log().Remove(2, 4)
	f.fetch()
}

// purge writes a record and deletes it before it is copied.
func (f *fixture) purge() {
	f.Produce("orders", "x")
	f.log().Start = f.log().End
	f.checkpoints(1)
}

// jump writes d while the writer's clock is wrong, and selects the time after it.
func (f *fixture) jump(by time.Duration) {
	f.Skew = by
	f.checkpoints(1)
	f.Produce("orders", "d")
	f.mark()
	f.checkpoints(1)
}

func TestRestore_IsCompleteOrRefused(t *testing.T) {
	newest := func(f *fixture) { f.request.At = time.Time{} }
	partial := func(f *fixture) {
		f.recreate()
		f.Topics["orders"].Settings = maps.Clone(restore.Overrides)
		f.Produce("orders", "a")
		f.fetch()
		f.Delete("orders")
		f.checkpoints(1)
	}
	check(t, []scenario{
		{"behind a transaction", func(f *fixture) { f.behindTransaction(); f.commit(1); f.checkpoints(1) }, "=a|bcd []"},
		{"behind a transaction, in an earlier release", func(f *fixture) { f.behindTransaction(); f.commit(1); f.checkpoints(1); f.downgrade() }, "=a|bcd []"},
		{"log start inside the batch of an open transaction", func(f *fixture) {
			b := fetchtest.Values(3, f.Now.UnixMilli(), "x", "y")
			b.Attributes, b.Producer = fetchtest.Transactional, 1
			f.log().Write(b)
			f.Produce("orders", "d")
			f.log().Start = 4
			f.checkpoints(2)
			f.mark()
			f.commit(1)
			f.checkpoints(2)
		}, "=|d []"},
		{"transaction is still open", (*fixture).behindTransaction, "complete only up to 2026-01-01T00:00:05.060Z"},
		{"newest data while a transaction is open", func(f *fixture) { f.behindTransaction(); newest(f) }, "=a|bc []"},
		{"shortfall is accepted", func(f *fixture) { f.behindTransaction(); f.request.AcceptDataLoss = true }, "=a|bc "},
		{"future timestamp of another producer", func(f *fixture) {
			f.log().Append(fetchtest.Values(3, f.Now.Add(time.Hour).UnixMilli(), "d"), false)
			f.Produce("orders", "e")
			f.mark()
			f.Produce("orders", "f")
			f.checkpoints(1)
		}, "=a|bcde []"},
		{"value overwritten during a pause", func(f *fixture) { f.compactDuringPause(time.Minute); f.checkpoints(1) }, "compaction can have removed"},
		{"pause of an earlier release", func(f *fixture) { f.compactDuringPause(time.Minute); f.checkpoints(1); f.downgrade() }, "compaction can have removed"},
		{"stored record is later than the time", func(f *fixture) {
			f.Topics["orders"].Settings["cleanup.policy"] = "compact"
			f.mark()
			b := fetchtest.Values(3, f.Now.UnixMilli(), "d", "e", "f")
			b.Records = slices.Delete(b.Records, 1, 2)
			f.log().Append(b, false)
			f.checkpoints(1)
		}, "=a|bc []"},
		{"no write since the time", func(f *fixture) { f.compactDuringPause(time.Minute); f.mark(); f.checkpoints(1) }, "=a|bce []"},
		{"second copy has the time", func(f *fixture) { f.compactDuringPause(48 * time.Hour); f.mark(); f.checkpoints(2) }, "=a|be []"},
		{"resumed from that copy", func(f *fixture) { f.compactDuringPause(48 * time.Hour); f.mark(); f.checkpoints(2); f.interrupt() }, "=a|be []"},
		{"purged after the last fetch", func(f *fixture) { f.mark(); f.fetch(); f.purge() }, "=a|bc []"},
		{"purged without a later fetch", func(f *fixture) { f.mark(); f.purge() }, "gap at offsets 3 to 3"},
		{"purged after a fetch with a wrong clock", func(f *fixture) {
			f.Skew = 30 * time.Second
			f.fetch()
			f.Produce("orders", "d")
			f.mark()
			f.purge()
			f.Skew = 0
			f.checkpoints(1)
		}, "gap at offsets 3 to 4"},
		{"no offset commits", func(f *fixture) {
			clear(f.Store.Objects)
			f.Topics[archive.OffsetsTopic].Denied, f.Writer = true, nil
			f.checkpoints(1)
			f.mark()
			f.checkpoints(1)
		}, "the backup has no offset commits"},
		{"commit before the offsets topic was recreated", func(f *fixture) {
			f.Commit("orders", archive.GroupOffset{Group: "shop", Offset: 2})
			f.mark()
			f.checkpoints(1)
			f.Topics[archive.OffsetsTopic] = f.Create("replaced", 1, nil)
			delete(f.Topics, "replaced")
			f.checkpoints(2)
		}, "=ab|c []"},
		{"after that pause", func(f *fixture) { f.compactDuringPause(time.Minute); f.checkpoints(1); f.mark(); f.checkpoints(1) }, "=a|bce []"},
		{"tombstone expired during a pause", func(f *fixture) { f.compactDuringPause(48 * time.Hour); f.checkpoints(2) }, "deleted keys can return"},
		{"tombstone expired while the first copy waited", func(f *fixture) {
			clear(f.Store.Objects)
			f.Writer, f.Topics["orders"].Settings = nil, map[string]string{"cleanup.policy": "compact", "delete.retention.ms": "1000"}
			f.begin(1)
			f.checkpoints(1)
			f.commit(1)
			f.Produce("orders", "d")
			f.log().Remove(2, 4)
			f.fetch()
			if err := f.Writer.Close(f.t.Context()); err != nil {
				f.t.Fatal(err)
			}
		}, "deleted keys can return"},
		{"after the second copy", func(f *fixture) { f.compactDuringPause(48 * time.Hour); f.checkpoints(1); newest(f) }, "=a|be []"},
		{"copy of an abandoned restore", partial, "unfinished; to restore the original topic, pass --time 2026-01-01T00:00:05.060Z"},
		{"recreated after an abandoned restore", func(f *fixture) { partial(f); f.Create("orders", 2, nil); f.checkpoints(1) }, "add --time 2026-01-01T00:00:05.060Z"},
		{"more partitions", func(f *fixture) { f.target.Create("orders", 6, nil) }, "6 partitions instead of 2"},
		{"compacted target", func(f *fixture) { f.target.Create("orders", 2, map[string]string{"cleanup.policy": "compact"}) }, "cleanup.policy=compact instead of delete"},
		{"compacted source", func(f *fixture) { f.compactDuringPause(0); newest(f); f.target.Create("orders", 2, nil) }, "cleanup.policy=delete instead of compact"},
		{"before the backup", func(f *fixture) { f.request.At = f.Now.Add(-time.Hour) }, "restorable only from 2026-01-01T00:00:01.021Z"},
		{"before keep", func(f *fixture) { f.mark(); f.Writer.Keep = 4 * time.Second; f.checkpoints(6) }, "restorable only from"},
		{"before the topic", func(f *fixture) {
			f.mark()
			f.checkpoints(1)
			f.Create("new", 1, nil)
			f.checkpoints(1)
			f.request.Topics = []string{"new"}
		}, "has the topic only since"},
		{"clock is ahead", func(f *fixture) { f.jump(time.Hour) }, "was wrong by about 1h"},
		{"clock was ahead", func(f *fixture) { f.jump(time.Hour); f.Skew = 0; f.checkpoints(1) }, "was wrong by about 1h"},
		{"clock was slightly ahead", func(f *fixture) { f.jump(30 * time.Second); f.Skew = 0; f.checkpoints(1) }, "=a|bcd []"},
		{"after the clock was ahead", func(f *fixture) { f.jump(time.Hour); f.jump(0) }, "=a|bcdd []"},
		{"upgraded after the clock was ahead", func(f *fixture) { f.jump(time.Hour); f.downgrade(); f.Writer = nil; f.jump(0) }, "=a|bcdd []"},
		{"before that upgrade and jump", func(f *fixture) {
			at := f.Now.Add(-2 * time.Second)
			f.jump(time.Hour)
			f.downgrade()
			f.Writer = nil
			f.jump(0)
			f.request.At = at
		}, "=a|bc []"},
		{"damaged commits", func(f *fixture) {
			f.Commit("orders", archive.GroupOffset{Group: "shop", Offset: 2})
			log := f.Checkpoint(f.t).In(archive.Active, archive.OffsetsTopic)
			f.Store.Damage(archive.Key(log.Sequence(), log.NextSegment-1))
		}, "to restore it anyway, add --skip-damaged"},
		{"pattern omits a mirror's offsets", func(f *fixture) {
			f.Create("mm2-offset-syncs.old.internal", 1, nil)
			f.Create("old.checkpoints.internal", 1, nil)
			f.checkpoints(1)
			f.request.Topics = []string{".*internal"}
		}, "no topic in the backup matches"},
		{"setting that Kafka 4 has removed", func(f *fixture) {
			f.Topics["orders"].Settings["message.timestamp.difference.max.ms"] = "5"
			f.checkpoints(1)
		}, "map[message.timestamp.after.max.ms:5 message.timestamp.before.max.ms:5]"},
	})
}

// afterRequest runs do after each request of a kind to the target, once that has the topic.
func (f *fixture) afterRequest(kind kmsg.Key, do func(*backuptest.Topic, *backuptest.Log) error) {
	previous := f.target.After
	f.target.After = func(r kmsg.Request) error {
		if t := f.target.Topics["orders"]; t != nil && r.Key() == int16(kind) {
			return do(t, t.Partitions[0])
		} else if previous != nil {
			return previous(r)
		}
		return nil
	}
}

func TestRestore_ChecksTheTarget(t *testing.T) {
	check(t, []scenario{
		{"unreplicated batch of an expired producer", func(f *fixture) {
			queries := 0
			f.afterRequest(kmsg.Produce, func(_ *backuptest.Topic, l *backuptest.Log) error {
				if l.ExpireProducers(); l.End != 2 {
					return nil
				}
				l.Unreplicated, queries = 1, 2
				return errCrash
			})
			f.afterRequest(kmsg.ListOffsets, func(_ *backuptest.Topic, l *backuptest.Log) error {
				if queries--; queries == 0 {
					l.Unreplicated = 0
				}
				return nil
			})
		}, "=a|bc []"},
		{"changed timestamp", func(f *fixture) {
			f.afterRequest(kmsg.Produce, func(_ *backuptest.Topic, l *backuptest.Log) error {
				if l.End == 1 {
					l.Remove(0, 1)
					l.Append(fetchtest.Values(0, 1, "a"), false)
				}
				return nil
			})
		}, "records differ"},
		{"record removed before a resume", func(f *fixture) { f.interrupt(); f.target.Topics["orders"].Partitions[0].Remove(0, 1) }, "records differ"},
		{"lost commit", func(f *fixture) {
			f.afterRequest(kmsg.OffsetCommit, func(t *backuptest.Topic, _ *backuptest.Log) error { delete(t.Groups, "shop"); return nil })
		}, `group "shop" is not at its restored offset 1`},
		{"begun by an earlier release", func(f *fixture) {
			f.request.NoGroups, f.request.Now = true, func() time.Time { f.Sleep(time.Minute); return f.Now } // saves each segment
			f.interrupt()
			for _, o := range f.target.Topics["orders"].Groups["weir-restore-orders"] {
				o.Metadata = regexp.MustCompile(`,"checksums?":\w+`).ReplaceAllString(o.Metadata, "")
				f.target.Commit("orders", o)
			}
		}, "=abc []"},
		{"timestamp limit of Kafka 3.9", func(f *fixture) {
			const name = "message.timestamp.difference.max.ms"
			f.target.Create("orders", 2, map[string]string{name: "5"})
			f.afterRequest(kmsg.Produce, func(t *backuptest.Topic, _ *backuptest.Log) error {
				if t.Settings[name] == "5" {
					f.t.Error("the limit applies to the restore")
				}
				return nil
			})
		}, "=a|bc [] [] map[message.timestamp.difference.max.ms:5]"},
	})
}

// archived is a store in which some objects cannot be read.
type archived struct {
	store.Reader
	keys []string
}

func (a archived) Get(ctx context.Context, key string) ([]byte, error) {
	if slices.Contains(a.keys, key) {
		return nil, store.ErrArchived
	}
	return a.Reader.Get(ctx, key)
}

func TestRestore_NeedsNoOlderObjects(t *testing.T) {
	// archive archives all objects, and then adds an aborted record, d and e.
	archive := func(f *fixture) {
		f.request.Archive.Store = archived{f.Store, slices.Collect(maps.Keys(f.Store.Objects))}
		f.checkpoints(1)
		f.begin(1)
		f.log().EndTransaction(1, f.Now.UnixMilli(), true)
		f.Produce("orders", "d")
		f.checkpoints(1)
		f.Produce("orders", "e")
		f.checkpoints(1)
	}
	since := func(f *fixture) { archive(f); f.request.Since = time.Date(2026, 1, 1, 0, 0, 7, 61e6, time.UTC) }
	const segments = "restore the objects topics/orders/1/0000000/000 to topics/orders/1/0000000/002 in S3"
	check(t, []scenario{
		{"deleted by retention", func(f *fixture) { archive(f); f.log().Start = 5; f.checkpoints(1); f.mark(); f.checkpoints(1) }, "=|de []"},
		{"with the deleted records", func(f *fixture) { archive(f); f.log().Start = 5; f.checkpoints(1); f.request.IncludeExpired = true }, segments},
		{"still in Kafka", archive, segments + ", and run the command again; to restore only the later records, add --since 2026-01-01T00:00:07.061Z"},
		{"since that time", since, `=|de [group "shop" has not read all records that --since omits] [] map[] []`},
		{"between two times", func(f *fixture) { since(f); f.request.At = f.request.Since.Add(1010 * time.Millisecond) }, "=|d [group"},
		{"resumed", func(f *fixture) { since(f); f.interrupt() }, "=|de [group"},
		{"resumed without --since", func(f *fixture) { since(f); f.interrupt(); f.request.Since = time.Time{} }, "and with --since 2026-01-01T00:00:07.061Z"},
		{"since after the end", func(f *fixture) { archive(f); f.request.Since = f.Now }, "before --since"},
		{"since an archived time", func(f *fixture) { archive(f); f.request.Since = f.Now.Add(-8 * time.Second) }, "or pass --since 2026-01-01T00:00:07.061Z or later"},
		{"to an archived time", func(f *fixture) { f.mark(); archive(f) }, "objects checkpoints/0000000/001 to checkpoints/0000000/004 in S3, and run the command again; or pass --time"},
	})
}

func TestPlan_EstimatesExpiry(t *testing.T) {
	for setting, want := range map[string]string{
		"retention.ms=60000":     "[]",
		"retention.ms=3000":      "[{retention.ms=3000 2 138 true}]",
		"retention.bytes=140":    "[{retention.bytes=140 1 69 true}]",
		"cleanup.policy=compact": "[{cleanup.policy=compact 3 207 false}]",
	} {
		f := newFixture(t)
		name, value, _ := strings.Cut(setting, "=")
		f.target.Create("orders", 2, map[string]string{name: value})
		f.request.Head = f.Head(t)
		if plan, err := f.request.Plan(t.Context()); err != nil {
			t.Error(err)
		} else if got := fmt.Sprint(plan[0].Expiries); got != want {
			t.Errorf("%s: got %s, want %s", setting, got, want)
		}
	}
}
