package loss

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote/remotetest"
)

func TestFindEmpty_ComparesLastUsedTimes(t *testing.T) {
	machine := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"}))
	now := time.Now()
	for _, c := range []struct {
		name string
		// next, current and before are the last-used times of the new directory, the current directory and the
		// previous machine's directory. Zero means never used.
		next, current, before time.Time
		dataless              bool
	}{
		{"no data anywhere", time.Time{}, time.Time{}, time.Time{}, true},
		{"directory has been in use all along", now, time.Time{}, time.Time{}, false},
		{"data is in another directory", time.Time{}, now, time.Time{}, true},
		{"return to a stale directory", now.Add(-time.Hour), now, time.Time{}, true},
		{"data was copied to the new directory", now, now, time.Time{}, false},
		{"replaced machine has newer data", now.Add(-time.Hour), time.Time{}, now, true},
		{"data was copied from the replaced machine", now, time.Time{}, now, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			at := func(name string, until time.Time) string {
				if !until.IsZero() {
					kafkatest.MarkUsed(t, filepath.Join(dir, name), until)
				}
				return filepath.Join(dir, name)
			}
			next, current, before := at("it's new", c.next), at("old", c.current), at("before", c.before)
			config := filepath.Join(dir, "server.properties")
			text := "broker.id=0\nlog.dirs=" + next + "\n"
			if !c.current.IsZero() {
				text = "broker.id=0\nlog.dirs=" + current + "\n"
			}
			if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			r := Check{
				Admin: kafkatest.RefusingAdmin(t, kafka.DefaultVersion), Brokers: map[string]int32{"m1": 0}, Replaced: map[string]int32{"m0": 0},
				Disks: map[string]storage.Disk{"m1": {Machine: machine, Dir: next, Config: config}, "m0": {Machine: machine, Dir: before, Config: config}},
			}
			dataless, _, err := r.findEmpty(t.Context(), []rollout.Start{{Machine: "m1"}})
			if err != nil || (len(dataless) == 1) != c.dataless {
				t.Errorf("got %v, %v; want it without its data: %t", dataless, err, c.dataless)
			}
		})
	}
}

// An interrupted run may leave a replacement disk formatted but empty. Its broker must not be treated as having
// data.
func TestFindEmpty_FormattedDirectoryHasNoData(t *testing.T) {
	machine, dir := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"})), t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "meta.properties"), []byte("node.id=0\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r := Check{Admin: kafkatest.RefusingAdmin(t, kafka.DefaultVersion), Brokers: map[string]int32{"m1": 0}, Disks: map[string]storage.Disk{"m1": {Machine: machine, Dir: dir, Config: filepath.Join(dir, "none")}}}
	if dataless, _, err := r.findEmpty(t.Context(), []rollout.Start{{Machine: "m1"}}); err != nil || len(dataless) != 1 {
		t.Errorf("got %v, %v; want it without its data", dataless, err)
	}
}

// Broker 1 of three holds partitions t-0 and t-1, each on a separate disk.
func TestCheck_JBODChanges(t *testing.T) {
	machine := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"}))
	one := func(p *cluster.Partition) { p.ID = 1 }
	assigned := kafkatest.View(kafkatest.Partition(nil), kafkatest.Partition(one))
	moved := kafkatest.View(kafkatest.Partition(nil), kafkatest.Partition(func(p *cluster.Partition) { p.ID, p.Replicas, p.ISR = 1, []int32{2, 3}, []int32{2, 3} }))
	written := kafkatest.View(append(moved.Partitions, kafkatest.Partition(func(p *cluster.Partition) { p.Topic, p.ID = cluster.ReceiptPrefix+"x", 1 }))...)
	for _, c := range []struct {
		name string
		view cluster.View
		// now and then list the current and desired disks. empty names a disk that was replaced.
		now, then, empty string
		refused          string
		lacks            bool
	}{
		{"unchanged", assigned, "a b", "a b", "", "", false},
		{"one is added", assigned, "a b", "a b c", "", "", false},
		{"removed directory has assigned replicas", assigned, "a b", "a", "", "/b --stack s`), then remove it again", true},
		{"removed directory was drained", moved, "a b", "a", "", "", false},
		{"removed directory has only canary data", written, "a b", "a", "", "", true},
		{"all data was copied to another directory", assigned, "a b", "c", "", "", false},
		{"some data was copied to another directory", assigned, "a b", "d", "", "", true},
		{"disk replaced by an empty one", assigned, "a b", "a b", "b", "", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := t.TempDir()
			at := func(disks string) (all []string) {
				for _, d := range strings.Fields(disks) {
					all = append(all, filepath.Join(root, d))
				}
				return all
			}
			for i, dir := range at("a b") {
				if filepath.Base(dir) == c.empty {
					continue
				}
				kafkatest.MarkUsed(t, dir, time.Now().Add(time.Duration(i)*time.Second))
				for _, name := range []string{"t-" + string(rune('0'+i)), "t-7.0b1c-delete", cluster.ReceiptPrefix + "x-" + string(rune('0'+i))} {
					if err := os.Mkdir(filepath.Join(dir, name), 0o700); err != nil {
						t.Fatal(err)
					}
				}
			}
			for _, name := range []string{"c/t-0", "c/t-1", "c/" + cluster.ReceiptPrefix + "x-0", "c/" + cluster.ReceiptPrefix + "x-1", "d/t-0"} { // copies that were made later
				if err := os.MkdirAll(filepath.Join(root, name), 0o700); err != nil {
					t.Fatal(err)
				}
			}
			kafkatest.MarkUsed(t, filepath.Join(root, "c"), time.Now().Add(time.Minute))
			kafkatest.MarkUsed(t, filepath.Join(root, "d"), time.Now().Add(time.Minute))
			config := filepath.Join(root, "server.properties")
			if err := os.WriteFile(config, []byte("log.dirs="+strings.Join(at(c.now), ",")+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			then := at(c.then)
			r := Check{Stack: "s", Brokers: roll.Brokers, Disks: map[string]storage.Disk{"m1": {Machine: machine, Dir: then[0], ExtraDirs: then[1:], Config: config}}}
			dataless, partly, err := r.findEmpty(t.Context(), []rollout.Start{{Machine: "m1", Runs: true}})
			if err != nil || len(dataless) > 0 {
				t.Fatalf("got %v, %v; want it with its data", dataless, err)
			}
			held, err := r.partitionsOnDisk(t.Context(), partly)
			if err != nil {
				t.Fatal(err)
			}
			err = r.checkRemovedDirs(c.view, partly, held)
			if (err == nil) != (c.refused == "") || err != nil && !strings.Contains(err.Error(), c.refused) {
				t.Errorf("got %v, want %q", err, c.refused)
			}
			if all := c.then == "c"; held[1].Copied() != all {
				t.Errorf("of %+v all was copied: %t, want %t", held[1], !all, all)
			}
			if h, asked := held[1]; (asked && h.MissesElectable(c.view, 1)) != c.lacks {
				t.Errorf("of %+v it lacks some: %t, want %t", h, !c.lacks, c.lacks)
			}
		})
	}
}

// An unmounted disk is indistinguishable from a replaced one.
func TestWarnEmptyDirs(t *testing.T) {
	machine := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"}))
	for _, c := range []struct {
		name                      string
		used                      string
		now, then                 string
		wantWarning, notMentioned string
	}{
		{"the only disk", "", "a", "a", "/a is empty", ""},
		{"one of two disks", "a", "a,b", "a b", "/b is empty", "/a"},
		{"data is present", "a", "a", "a", "", ""},
		{"another directory, as declared", "a", "a", "c", "", ""},
		{"a new broker", "", "", "a", "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := t.TempDir()
			var now, then []string
			for _, d := range strings.FieldsFunc(c.now, func(r rune) bool { return r == ',' }) {
				now = append(now, filepath.Join(root, d))
			}
			for _, d := range strings.Fields(c.then) {
				then = append(then, filepath.Join(root, d))
			}
			if c.used != "" {
				kafkatest.MarkUsed(t, filepath.Join(root, c.used), time.Now())
			}
			config := filepath.Join(root, "server.properties")
			if c.now != "" {
				if err := os.WriteFile(config, []byte("log.dirs="+strings.Join(now, ",")+"\n"), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			warnings := ""
			r := roll
			r.Disks = map[string]storage.Disk{"m1": {Machine: machine, Dir: then[0], ExtraDirs: then[1:], Config: config}}
			r.Warn = func(machine string, f health.Findings) { warnings += machine + ": " + f.Err().Error() }
			if err := r.warnEmptyDirs(t.Context(), []rollout.Start{{Machine: "m1"}}, map[int32]int{1: 12}); err != nil {
				t.Fatal(err)
			}
			if (warnings == "") != (c.wantWarning == "") || !strings.Contains(warnings, c.wantWarning) || c.notMentioned != "" && strings.Contains(warnings, c.notMentioned+" ") {
				t.Errorf("got %q, want %q", warnings, c.wantWarning)
			}
		})
	}
}
