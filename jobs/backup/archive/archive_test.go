package archive_test

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/backuptest"
	"weir/jobs/backup/restore"
	"weir/jobs/fetch/fetchtest"
)

const (
	checkpointKey = "checkpoints/0000000/003"
	segmentKey    = "topics/orders/1/0000000/000"
)

// sample returns a backup whose last checkpoint is checkpointKey.
func sample(t testing.TB) *backuptest.Backup {
	b := backuptest.New()
	b.Create("orders", 2, map[string]string{"retention.ms": "-1"})
	b.Checkpoint(t)
	b.Produce("orders", "a", "b")
	b.Commit("orders", archive.GroupOffset{Group: "shop", Offset: 1})
	b.Checkpoint(t)
	return b
}

func restoreAll(t *testing.T, b *backuptest.Backup, at time.Time) (*backuptest.Cluster, error) {
	target := backuptest.NewCluster("target")
	r := restore.Request{Archive: b.Archive, Head: b.Head(t), Client: target.Client(), Topics: []string{".*"}, At: at, Now: b.Clock}
	plan, err := r.Plan(t.Context())
	if err == nil {
		err = r.Run(t.Context(), plan, func(*restore.Topic, float64) {})
	}
	return target, err
}

// The file holds the sample as version 1 wrote it. It must never be regenerated.
func TestVersion1_IsRestored(t *testing.T) {
	b := sample(t)
	text, err := os.ReadFile("testdata/version1.txt")
	clear(b.Store.Objects)
	for line := range strings.Lines(string(text)) {
		key, data, _ := strings.Cut(strings.TrimSpace(line), " ")
		b.Store.Objects[key], _ = hex.DecodeString(data) // the checksum reveals an error
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, at := range []time.Time{{}, b.Head(t).Time.Add(-time.Second / 2)} {
		target, err := restoreAll(t, b, at)
		if err != nil {
			t.Fatal(err)
		}
		got, want := target.Topics["orders"], b.Topics["orders"]
		if fmt.Sprint(got.Contents(), got.Settings) != fmt.Sprint(want.Contents(), want.Settings) {
			t.Errorf("at %v: got %q and %v, want %q and %v", at, got.Contents(), got.Settings, want.Contents(), want.Settings)
		}
	}
}

func TestSegment_DetectsAnyDamage(t *testing.T) {
	b := sample(t)
	topic, intact := b.Head(t).In(archive.Active, "orders"), b.Store.Objects[segmentKey]
	variants := [][]byte{b.Store.Objects[strings.Replace(segmentKey, "orders", archive.OffsetsTopic, 1)]}
	for i := range intact {
		flipped := slices.Clone(intact)
		flipped[i] ^= 1
		variants = append(variants, flipped, intact[:i])
	}
	for _, b.Store.Objects[segmentKey] = range variants {
		if _, err := b.Archive.Segment(t.Context(), topic, 0); !archive.IsDamaged(err) {
			t.Fatalf("got %v for %x", err, b.Store.Objects[segmentKey])
		}
	}
}

func TestCheckpoint_RejectsPathsOutsideTheBackup(t *testing.T) {
	for name, change := range map[string]func(*archive.Checkpoint){
		"topic":   func(c *archive.Checkpoint) { c.Topics[0].Name = ".." },
		"garbage": func(c *archive.Checkpoint) { c.Garbage = []archive.Garbage{{Sequence: "topics/../../1", Until: 1}} },
	} {
		b := sample(t)
		c := b.Head(t)
		change(c)
		b.Store.Objects[checkpointKey], _ = archive.Append(nil, checkpointKey, c)
		if _, err := b.Archive.Checkpoint(t.Context(), c.Number); !archive.IsDamaged(err) || !strings.Contains(err.Error(), "invalid") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestMatcher(t *testing.T) {
	all := []string{"__consumer_offsets", "orders", "orders.eu", "reorders", "weir-connect-configs", "weir-connect-offsets", "weir-verify"}
	for pattern, want := range map[string]string{
		"orders": "orders", "orders.*": "orders orders.eu", "orders|orders.eu": "orders orders.eu", ".*": "orders orders.eu reorders weir-connect-offsets",
	} {
		matches, err := archive.Matcher([]string{pattern})
		if got := slices.DeleteFunc(slices.Clone(all), func(name string) bool { return !matches(name) }); err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s: got %q, %v; want %q", pattern, got, err, want)
		}
	}
}

// FuzzRead gives valid JSON a correct checksum, so that it reaches the restore. Other input replaces a whole object.
func FuzzRead(f *testing.F) {
	b := sample(f)
	intact, batch := maps.Clone(b.Store.Objects), fetchtest.Values(0, 1, "a", "b").Bytes()
	checkpoint, _ := json.Marshal(b.Head(f))
	f.Add(checkpoint, fmt.Appendf(nil, `{"next":[2,0],"epochs":[0,0],"sizes":[%d,0]}`, len(batch)), batch)
	f.Add(intact[checkpointKey], intact[segmentKey], batch)
	f.Fuzz(func(t *testing.T, checkpoint, index, payload []byte) {
		own := backuptest.New()
		own.Store.Objects = maps.Clone(intact)
		for key, data := range map[string][]byte{checkpointKey: checkpoint, segmentKey: index} {
			if own.Store.Objects[key] = data; json.Valid(data) {
				own.Store.Objects[key], _ = archive.Append(nil, key, json.RawMessage(data), payload)
			}
		}
		for _, at := range []time.Time{{}, b.Now.Add(-1500 * time.Millisecond)} {
			target, _ := restoreAll(t, own, at)
			for _, topic := range target.Topics {
				topic.Contents() // panics if a restored batch is invalid
			}
		}
	})
}
