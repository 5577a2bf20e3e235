package restore_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/backuptest"
	"weir/jobs/backup/restore"
	"weir/jobs/fetch/fetchtest"
)

func run(ctx context.Context, r restore.Request) ([]*restore.Topic, error) {
	plan, err := r.Plan(ctx)
	if err == nil {
		err = r.Run(ctx, plan, func(*restore.Topic, float64) {})
	}
	return plan, err
}

// fixture has the records a, b and c in one segment each, and a group that has read a.
type fixture struct {
	*backuptest.Backup
	t       *testing.T
	target  *backuptest.Cluster
	request restore.Request
}

const secondSegment = "topics/orders/1/0000000/001"

func newFixture(t *testing.T) *fixture {
	f := &fixture{Backup: backuptest.New(), t: t, target: backuptest.NewCluster("target")}
	f.Create("orders", 2, nil)
	for _, value := range []string{"a", "b", "c"} {
		f.Produce("orders", value)
		f.Commit("orders", archive.GroupOffset{Group: "shop", Offset: 1})
		f.Checkpoint(t)
	}
	f.request = restore.Request{Archive: f.Archive, Client: f.target.Client(), Topics: []string{"orders"}, Now: f.Clock}
	return f
}

// interrupt kills a restore after its second batch.
func (f *fixture) interrupt() {
	ctx, kill := context.WithCancel(f.t.Context())
	defer kill()
	f.target.After = func(kmsg.Request) error {
		if t := f.target.Topics["orders"]; t != nil && t.Partitions[0].End >= 2 {
			kill()
		}
		return nil
	}
	f.request.Head = f.Head(f.t)
	if _, err := run(ctx, f.request); err == nil {
		f.t.Fatal("the restore was not interrupted")
	}
}

// outcome returns the error, or the values with a bar at the group's position, and the warnings.
func (f *fixture) outcome() string {
	f.request.Head = f.Head(f.t)
	plan, err := run(f.t.Context(), f.request)
	if refusal, ok := errors.AsType[*restore.Refusal](err); ok {
		return refusal.Cause + "; " + refusal.Hint
	} else if err != nil {
		f.t.Fatal(err)
	}
	topic, values := f.target.Topics["orders"], []string{}
	for _, record := range topic.Partitions[0].Read(0) {
		values = append(values, record[:1])
	}
	if o, ok := topic.Groups["shop"][0]; ok {
		values = slices.Insert(values, int(o.Offset-topic.Partitions[0].Start), "|")
	}
	return fmt.Sprint("=", strings.Join(values, ""), " ", plan[0].Warnings, plan[0].Held, topic.Settings, plan[0].Notes)
}

func (f *fixture) recreate(values ...string) {
	f.Delete("orders")
	f.Create("orders", 1, nil)
	for _, value := range values {
		f.Produce("orders", value)
		f.Commit("orders", archive.GroupOffset{Group: "shop"})
	}
	f.Checkpoint(f.t)
}

func TestRestore(t *testing.T) {
	check(t, []scenario{
		{"new topic", func(*fixture) {}, "=a|bc [] [] map[]"},
		{"topic with records", func(f *fixture) { f.target.Create("orders", 2, nil); f.target.Produce("orders", "x") }, "already has records"},
		{"emptied topic", func(f *fixture) {
			*f.target.Create("orders", 2, map[string]string{"retention.ms": "9999999"}).Partitions[0] = backuptest.Log{Start: 7, End: 7}
		}, "=a|bc [] [] map[retention.ms:9999999]"},
		{"too few partitions", func(f *fixture) { f.target.Create("orders", 1, nil) }, "the backup has 2"},
		{"active group", func(f *fixture) { f.target.Members["shop"] = true }, "while it has members"},
		{"no groups", func(f *fixture) { f.target.Members["shop"], f.request.NoGroups = true, true }, "=abc "},
		{"unknown rename", func(f *fixture) { f.request.Rename = map[string]string{"order": "x"} }, "not among the restored topics"},
		{"older than the retention", func(f *fixture) { f.Sleep(8 * 24 * time.Hour) }, "[retention.ms=604800000] map[retention.ms:-1]"},
		{"unknown time", func(f *fixture) { f.request.TimeUnknown = true }, "604800000] map[retention.ms:-1]"},
		{"larger than the retention", func(f *fixture) { f.target.Create("orders", 2, map[string]string{"retention.bytes": "10"}) }, "[retention.bytes=10] map[retention.bytes:-1]"},
		{"deleted with buffered records", func(f *fixture) {
			f.Produce("orders", "d")
			f.Commit("orders", archive.GroupOffset{Group: "shop", Offset: 3})
			if _, err := f.Writer.Copy(f.t.Context()); err != nil {
				f.t.Fatal(err)
			}
			f.Sleep(time.Second)
			f.Delete("orders")
			f.Checkpoint(f.t)
		}, "=abc|d [] [] map[] [the topic was deleted"},
		{"pattern omits a deleted topic", func(f *fixture) { f.Delete("orders"); f.Checkpoint(f.t); f.request.Topics = []string{".*"} }, "no topic in the backup matches"},
		{"recreated and empty", func(f *fixture) { f.recreate() }, "add --time 2026-01-01T00:00:05.060Z"},
		{"recreated with records", func(f *fixture) { f.recreate("x") }, "=|x [an earlier log of this topic was deleted"},
		{"before the recreation", func(f *fixture) { f.recreate("x"); f.request.At = f.Head(f.t).In(archive.Deleted, "orders").SeenAt }, "=a|bc []"},
		{"deleted by retention", func(f *fixture) { f.Topics["orders"].Partitions[0].Start = 2; f.Checkpoint(f.t) }, "=|c [] [] map[] [Kafka had already deleted 2"},
		{"gap", func(f *fixture) {
			f.Produce("orders", "d")
			f.Produce("orders", "e")
			f.Topics["orders"].Partitions[0].Start, f.request.IncludeExpired = 4, true
			f.Checkpoint(f.t)
		}, "completely: the backup has a gap at offsets 3 to 3"},
		{"misleading timestamps", func(f *fixture) {
			log := f.Topics["orders"].Partitions[0]
			log.Append(fetchtest.Values(3, f.Now.Add(time.Hour).UnixMilli(), "d"), false)
			f.request.At = f.Checkpoint(f.t).Time.Add(time.Second)
			f.Checkpoint(f.t)
			log.Append(fetchtest.Values(4, 1, "e"), false)
			f.Checkpoint(f.t)
		}, "=a|bcd []"},
		{"open transaction", func(f *fixture) {
			f.request.At = f.Now.Add(time.Second / 2)
			key, value := kmsg.OffsetCommitKey{Version: 1, Group: "shop", Topic: "orders"}, kmsg.OffsetCommitValue{Version: 3, Offset: 3}
			for topic, r := range map[string]fetchtest.Record{"orders": {Value: []byte("x")}, archive.OffsetsTopic: {Key: key.AppendTo(nil), Value: value.AppendTo(nil)}} {
				b := fetchtest.Values(3, f.Now.UnixMilli(), "")
				b.Records[0].Key, b.Records[0].Value = r.Key, r.Value
				b.Attributes, b.Producer, b.LatestTime = fetchtest.Transactional, 7, b.FirstTime+900 // also the time of the marker
				f.Topics[topic].Partitions[0].Append(b, false)
			}
			f.Produce("orders", "d")
			f.Checkpoint(f.t)
		}, "=a|bcd []"},
		{"future timestamp before the deletion", func(f *fixture) {
			f.Topics["orders"].Partitions[0].Append(fetchtest.Values(3, f.Now.Add(time.Hour).UnixMilli(), "d"), false)
			_, _ = f.Writer.Copy(f.t.Context())
			f.request.At = f.Now
			f.Sleep(time.Second)
			f.recreate()
		}, "=a|bcd []"},
		{"pattern while the service was down", func(f *fixture) {
			f.request.At, f.request.Topics = f.Now.Add(time.Minute), []string{".*"}
			f.Sleep(time.Hour)
			f.recreate()
		}, "deleted, and its backup is complete only up to"},
		{"one of several topics is empty", func(f *fixture) { f.Create("other", 1, nil); f.recreate(); f.request.Topics = []string{".*"} }, "= [an earlier log"},
		{"segments overlap", func(f *fixture) {
			const last = "topics/orders/1/0000000/002"
			delete(f.Store.Objects, archive.Key(archive.Checkpoints, f.Head(f.t).Number))
			f.Store.Damage(last)
			f.Writer, f.request.At = nil, f.Now
			f.Topics["orders"].Settings["cleanup.policy"] = "compact" // so that the second copy is not used
			f.Checkpoint(f.t)
			f.Store.Damage(last)
		}, "=a|bc ["},
		{"resumed from another backup", func(f *fixture) {
			f.interrupt()
			clear(f.Store.Objects)
			f.Writer = nil
			for range 4 {
				f.Checkpoint(f.t)
			}
		}, "another topic or backup"},
		{"later than the backup", func(f *fixture) { f.request.At = f.Now }, "completely: the backup is complete only up to"},
		{"damaged", func(f *fixture) { f.Store.Damage(secondSegment) }, secondSegment + " is damaged"},
		{"damage is skipped", func(f *fixture) { f.Store.Damage(secondSegment); f.request.SkipDamaged = true }, "=a|c [records are missing"},
		{"damage was repaired later", func(f *fixture) {
			f.request.At = f.Now
			f.Store.Damage(secondSegment)
			for range 10 {
				f.Checkpoint(f.t)
			}
		}, "=a|bc []"},
		{"resumed while the backup grows", func(f *fixture) { f.interrupt(); f.Produce("orders", "d"); f.Checkpoint(f.t) }, "=a|bc [] [] map[]"},
		{"resumed with another time", func(f *fixture) { f.interrupt(); f.request.At = f.Now }, "run the command without --time"},
		{"resumed after a foreign write", func(f *fixture) { f.interrupt(); f.target.Produce("orders", "x") }, "records differ"},
		{"resumed after a skipped object returned", func(f *fixture) {
			f.Store.Damage(secondSegment)
			f.request.SkipDamaged = true
			f.interrupt()
			f.Store.Damage(secondSegment)
		}, "records differ"},
	})
}

// scenario changes the fixture. Its outcome must then contain want.
type scenario struct {
	name    string
	prepare func(f *fixture)
	want    string
}

func check(t *testing.T, scenarios []scenario) {
	for _, c := range scenarios {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture(t)
			c.prepare(f)
			if got := f.outcome(); !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
