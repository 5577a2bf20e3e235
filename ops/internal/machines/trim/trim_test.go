package trim

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/machine"
	"weir/provision/machine/mount"
	"weir/provision/remote"
)

const (
	mib = 1 << 20
	// Each batch has ten records. The disks report sizes as if every byte that is deleted freed scale bytes, so that a small log
	// can fill them.
	batchBytes, batchRecords, batches, scale = 256 << 10, 10, 24, 8
)

// host is a machine in a temporary directory. Its scripts run in a real shell, and its disk is full at first.
type host struct {
	name, dir string
	capacity  int64
	// failAt is the number of the file operation before which a script is killed, or 0.
	failAt int
}

func (h *host) Machine() string { return h.name }

func (h *host) used() (bytes int64) {
	_ = filepath.Walk(h.dir+"/data", func(_ string, info fs.FileInfo, _ error) error {
		bytes += info.Size()
		return nil
	})
	return bytes
}

// prelude replaces systemctl, and counts the file operations. Before each, and at the end, it notes every offset index that
// is missing its transaction index, which Kafka would not rebuild.
const prelude = `systemctl() { case $1 in show) cat "$home/state" ;; stop) echo inactive >"$home/state" ;; esac; }
sync() { :; }
inspect() { for index in "$home"/data/logs-0/*.index; do [ ! -f "$index" ] || [ -f "${index%index}txnindex" ] || echo "$index" >>"$home/unsafe"; done; }
trap inspect EXIT
count() { inspect; printf . >>"$home/count"; if [ "$(wc -c <"$home/count")" = "$fail_at" ]; then kill -KILL $$; exit 1; fi; }
rm() { for path do case $path in -*) ;; *) count; command rm -rf -- "$path" ;; esac; done; }
mv() { count; command mv "$@"; }
dd() { count; command dd "$@"; }
xargs() { shift; if [ "$1" = rm ]; then while read -r file; do rm -f -- "$file"; done; else command xargs -r "$@"; fi; }
`

func (h *host) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	if s.Step == "measure the free space" {
		return remote.Result{Stdout: fmt.Appendf(nil, "%s/data\t1 1 %d %d\n", h.dir, scale*h.capacity, scale*max(0, h.capacity-h.used()))}, nil
	}
	text := fmt.Sprintf("home=%s fail_at=%d\n", h.dir, h.failAt) + prelude + strings.ReplaceAll(s.Text, "/run/weir", h.dir+"/run")
	out, err := exec.CommandContext(ctx, "sh", "-c", text).Output()
	return remote.Result{Stdout: out}, err
}

func (h *host) write(t *testing.T, name string, content []byte) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(h.dir+"/"+name), 0o700), os.WriteFile(h.dir+"/"+name, content, 0o600)); err != nil {
		t.Fatal(err)
	}
}

func batch(n int) []byte {
	b := bytes.Repeat([]byte{byte(n + 1)}, batchBytes)
	binary.BigEndian.PutUint64(b, uint64(n*batchRecords))
	binary.BigEndian.PutUint32(b[8:], batchBytes-12)
	binary.BigEndian.PutUint64(b[35:], uint64(n+1)*1000)
	b[16] = 2
	return b
}

// writeLog writes a replica whose segments start at the given batches.
func (h *host) writeLog(t *testing.T, name string, starts ...int) {
	for i, first := range starts {
		var log, index []byte
		for n := first; n < append(starts, batches)[i+1]; n++ {
			if n > first {
				index = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(index, uint32((n-first+1)*batchRecords-1)), uint32(len(log)))
			}
			log = append(log, batch(n)...)
		}
		stem := fmt.Sprintf("data/%s/%020d", name, first*batchRecords)
		h.write(t, stem+".log", log)
		h.write(t, stem+".index", append(index, make([]byte, 64)...))
		for _, extension := range []string{".snapshot", ".timeindex", ".txnindex"} {
			h.write(t, stem+extension, nil)
		}
	}
}

// firstOffset checks that a replica has every batch from some offset to the end, and returns that offset.
func (h *host) firstOffset(t *testing.T, name string) int64 {
	t.Helper()
	if unsafe, err := os.ReadFile(h.dir + "/unsafe"); err == nil {
		t.Fatalf("at some point, these indexes had no transaction index:\n%s", unsafe)
	}
	files, _ := filepath.Glob(h.dir + "/data/" + name + "/*.log")
	var got, want []byte
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err != nil || filepath.Base(file) > fmt.Sprintf("%020d.log", binary.BigEndian.Uint64(content)) {
			t.Fatalf("%s starts before its base offset, or is unreadable: %v", file, err)
		}
		if index, _ := os.ReadFile(strings.TrimSuffix(file, "log") + "index"); index != nil && len(index) != 64+8*(len(content)/batchBytes-1) {
			t.Fatalf("%s has the index of other content", file)
		}
		got = append(got, content...)
	}
	first := batches - len(got)/batchBytes
	for n := first; n < batches; n++ {
		want = append(want, batch(n)...)
	}
	if !bytes.Equal(got, want) {
		t.Fatalf("%s on %s is not the end of its log", name, h.name)
	}
	return int64(first * batchRecords)
}

type fixture struct {
	hosts   []*host
	view    cluster.View
	reserve int64
}

// newFixture returns brokers whose replicas of logs-0 have segments that start at the given batches.
func newFixture(t *testing.T, reserve int64, committed int, starts ...[]int) *fixture {
	f := &fixture{reserve: reserve}
	for i, segments := range starts {
		h := &host{name: fmt.Sprint("m", i), dir: t.TempDir()}
		h.writeLog(t, "logs-0", segments...)
		h.writeLog(t, "logs-1-0", batches-2, batches-1) // partition 0 of another topic
		h.write(t, "data/__consumer_offsets-0/0.log", []byte("x"))
		h.write(t, "data/table-0/0.log", []byte("x"))
		h.write(t, "data/__cluster_metadata-0/0.log", []byte("\x00\x02\x06table\x0fcleanup.policy\x08compact\x00"))
		h.write(t, "data/replication-offset-checkpoint", fmt.Appendf(nil, "0\n2\nlogs 0 %d\nlogs-1 0 %d\n", committed*batchRecords, batches*batchRecords))
		h.write(t, "data/"+mount.ReserveFile, make([]byte, reserve))
		h.write(t, "state", []byte("activating\n"))
		h.capacity, f.hosts = h.used(), append(f.hosts, h)
	}
	return f
}

func (f *fixture) plan(t *testing.T, r Request) (Plan, error) {
	t.Helper()
	k := &inventory.Kafka{Unit: "weir-kafka.service", ConfigFile: os.DevNull, Brokers: map[string]int32{}, DataDirsByMachine: map[string][]string{}}
	var probed []status.Machine
	for i, h := range f.hosts {
		k.Brokers[h.name], k.DataDirsByMachine[h.name] = int32(i), []string{h.dir + "/data"}
		m := status.Machine{Name: h.name, Reachable: true, Services: []status.Service{{Component: inventory.KafkaService, Unit: k.Unit}}}
		if _, err := os.Stat(h.dir + "/data/" + mount.ReserveFile); err == nil {
			m.Reserves = []mount.Reserved{{Dir: h.dir + "/data", Have: f.reserve}}
		}
		probed = append(probed, m)
	}
	c, err := inspect(t.Context(), inventory.Cluster{Kafka: k}, f.view, probed, func(name string) remote.Runner { return f.hosts[k.Brokers[name]] })
	if err != nil {
		t.Fatal(err)
	}
	p, err := c.Plan(t.Context(), r)
	for _, ch := range p.changes {
		for i, d := range ch.disks {
			ch.disks[i].freeAfter = d.Free + scale*(d.freeAfter-d.Free)
		}
	}
	return p, errors.Join(err, p.Check())
}

func (p Plan) apply(t *testing.T) error {
	return p.free(t.Context(), nil, func(machine.Event) {})
}

func TestPlan_ShowsTheLoss(t *testing.T) {
	for _, c := range []struct {
		name      string
		committed int
		starts    []int
		want      int64
	}{
		{"whole segments", batches, []int{0, 8, 18}, 180},
		{"one segment", batches, []int{0}, 200},
		{"a segment and a part of the next", batches, []int{0, 10}, 200},
		{"only committed records", 15, []int{0, 16}, 140},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture(t, mib, c.committed, c.starts)
			p, err := f.plan(t, Request{"logs", mib})
			if err != nil {
				t.Fatal(err)
			}
			var out strings.Builder
			row := fmt.Sprintf("logs-0 0 to %d %d 1970-01-01T00:00:%dZ", c.want-1, c.want, c.want/batchRecords+1)
			if err := p.Write(&out, table.Style{}); err != nil || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), row) {
				t.Errorf("got %v and\n%s\nwant the row %q", err, &out, row)
			}
			if err := p.apply(t); err != nil || f.hosts[0].firstOffset(t, "logs-0") != c.want {
				t.Errorf("got %v and the first offset %d, want %d", err, f.hosts[0].firstOffset(t, "logs-0"), c.want)
			}
		})
	}
}

func TestPlan_Refuses(t *testing.T) {
	f := newFixture(t, 0, batches, []int{0})
	for want, r := range map[string]Request{
		"is an internal topic": {"__consumer_offsets", mib}, "offsets is an internal topic": {"connect-offsets", mib},
		"is compacted": {"table", mib}, "has no replica": {"log", mib},
		"would still be": {"logs", 6 * mib}, "needs another 1 MiB to copy": {"logs", mib}, "has no reserve": {},
	} {
		if _, err := f.plan(t, r); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", r, err, want)
		}
	}
	f.view.Brokers = map[int32]string{0: "m0:9092"}
	if _, err := f.plan(t, Request{"logs", mib}); err == nil || !strings.Contains(err.Error(), "every partition has a leader") {
		t.Errorf("got %v for a cluster that works", err)
	}
}

func TestPlan_OnlyReleasesTheReserve(t *testing.T) {
	f := newFixture(t, 3*mib, batches, []int{0, 10})
	p, err := f.plan(t, Request{})
	if err = errors.Join(err, p.apply(t)); err != nil || p.Deletes() {
		t.Fatalf("got %v, and a plan that deletes records: %t", err, p.Deletes())
	}
	if h := f.hosts[0]; h.capacity-h.used() != 3*mib || h.firstOffset(t, "logs-0") != 0 {
		t.Errorf("%d bytes were freed, want only the reserve", h.capacity-h.used())
	}
}

func TestPlan_LeavesAServingBrokerWithFreeSpace(t *testing.T) {
	f := newFixture(t, mib, batches, []int{0}, []int{0})
	f.hosts[1].capacity += 4 * mib
	for want, view := range map[string]cluster.View{
		"[m0 m1]": {},
		"[m0]":    {Brokers: map[int32]string{1: "m1:9092"}, Partitions: []cluster.Partition{{Topic: "single", Leader: -1}}},
	} {
		f.view = view
		p, err := f.plan(t, Request{"logs", mib})
		if got := fmt.Sprint(p.machines(func(ch change) bool { return ch.stop || len(ch.cuts) > 0 })); err != nil || got != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}

func TestTrim_ChecksTheMachineAgain(t *testing.T) {
	for name, change := range map[string]func(*host){
		"the broker runs":       func(h *host) { h.write(t, "state", []byte("active\n")) },
		"the log was truncated": func(h *host) { h.write(t, fmt.Sprintf("data/logs-0/%020d.log", 100), batch(10)) },
	} {
		f := newFixture(t, mib, batches, []int{0, 10})
		p, err := f.plan(t, Request{"logs", mib})
		if err != nil {
			t.Fatal(err)
		}
		h := f.hosts[0]
		h.write(t, "state", []byte("inactive\n"))
		change(h)
		if before := h.used(); p.changes[0].trim(t.Context(), func(machine.Event) {}) == nil || h.used() != before {
			t.Errorf("%s: files were deleted", name)
		}
	}
}

// Each machine's script is killed before a random file operation. The logs must be valid then, and a second run must delete no
// record that the first did not announce.
func TestTrim_Interrupted(t *testing.T) {
	for seed := range uint64(8) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 0))
			f := newFixture(t, mib, batches, []int{0}, []int{0, 1 + random.IntN(5), 6 + random.IntN(6)}, []int{0, 1 + random.IntN(batches-1)})
			first, err := f.plan(t, Request{"logs", mib})
			if err != nil {
				t.Fatal(err)
			}
			check := func(when string) {
				for _, h := range f.hosts {
					if got, limit := h.firstOffset(t, "logs-0"), first.losses()[0].kept; got > limit || h.firstOffset(t, "logs-1-0") != (batches-2)*batchRecords {
						t.Fatalf("%s, %s has lost the records before offset %d instead of %d, or those of another topic", when, h.name, got, limit)
					}
				}
			}
			f.hosts[0].failAt, f.hosts[1].failAt, f.hosts[2].failAt = 2+int(seed), 1+random.IntN(16), 1+random.IntN(10)
			if first.apply(t) == nil {
				t.Fatal("the run was not interrupted")
			}
			check("after the kill")
			for _, h := range f.hosts {
				h.failAt = 0
			}
			second, err := f.plan(t, Request{"logs", mib})
			if err = errors.Join(err, second.apply(t)); err != nil {
				t.Fatal(err)
			}
			check("after the second run")
			if last, err := f.plan(t, Request{"logs", mib}); err != nil || slices.ContainsFunc(last.changes, change.full) {
				t.Errorf("a disk is still full: %v", err)
			}
		})
	}
}

// An earlier release has set the offset index aside, after it deleted the other indexes.
func TestTrim_ResumesACutOfAnEarlierRelease(t *testing.T) {
	f := newFixture(t, mib, batches, []int{0})
	h, stem := f.hosts[0], fmt.Sprintf("data/logs-0/%020d", 0)
	h.write(t, stem+".log.deleted", nil)
	stem = h.dir + "/" + stem
	if err := errors.Join(os.Remove(stem+".txnindex"), os.Remove(stem+".timeindex"), os.Rename(stem+".index", stem+".index.deleted")); err != nil {
		t.Fatal(err)
	}
	p, err := f.plan(t, Request{"logs", mib})
	if err = errors.Join(err, p.apply(t)); err != nil || h.firstOffset(t, "logs-0") != 200 {
		t.Errorf("got %v and the first offset %d, want 200", err, h.firstOffset(t, "logs-0"))
	}
}

func TestPlan_DeletesOnlyTheStraysOfDeletedTopics(t *testing.T) {
	const suffix, id = "-0.0123456789abcdef0123456789abcdef-stray", "0123456789abcdef"
	f := newFixture(t, 0, batches, []int{0})
	h := f.hosts[0]
	for _, name := range []string{"gone", "lost"} {
		h.writeLog(t, name+suffix, 0)
	}
	h.write(t, "data/gone"+suffix+"/partition.metadata", []byte("topic_id: "+base64.RawURLEncoding.EncodeToString([]byte(id))))
	h.write(t, "data/__cluster_metadata-0/1.log", []byte("\x28\x01\x09\x00"+id))
	h.capacity = h.used()
	p, err := f.plan(t, Request{})
	if err = errors.Join(err, p.apply(t)); err != nil {
		t.Fatal(err)
	}
	if left, _ := filepath.Glob(h.dir + "/data/*-stray"); len(left) != 1 || h.firstOffset(t, "lost"+suffix) != 0 || h.firstOffset(t, "logs-0") != 0 {
		t.Errorf("%q are left, want only the directory whose topic is not known to be deleted", left)
	}
}

func TestCheckOutage_IgnoresServersThatCannotWrite(t *testing.T) {
	const enough = status.MinWritable
	for name, c := range map[string]struct {
		mode    string
		free    []int64
		isr     []int32
		refused bool
	}{
		"one full broker":                  {"kraft", []int64{0, enough, enough}, []int32{0, 1, 2}, true},
		"nearly full, but still writing":   {"kraft", []int64{enough, enough, enough}, []int32{0, 1, 2}, true},
		"all are up between two crashes":   {"kraft", []int64{0, 0, 0}, []int32{0, 1, 2}, false},
		"the quorum is about to fail":      {"kraft", []int64{0, 0, enough}, []int32{0, 1, 2}, false},
		"one broker serves with ZooKeeper": {"zookeeper", []int64{0, 0, enough}, []int32{0, 1, 2}, true},
		"the only in-sync replica is full": {"zookeeper", []int64{0, enough, enough}, []int32{0}, false},
	} {
		k := &inventory.Kafka{Mode: c.mode, Brokers: map[string]int32{}}
		found := Cluster{declared: inventory.Cluster{Kafka: k}, view: cluster.View{Brokers: map[int32]string{}, Partitions: []cluster.Partition{{Topic: "logs", ISR: c.isr}}}}
		for i, free := range c.free {
			m := status.Machine{Name: fmt.Sprint("m", i)}
			k.Brokers[m.Name], found.view.Brokers[int32(i)] = int32(i), m.Name
			found.nodes = append(found.nodes, node{Machine: m, systems: []storage.FileSystem{{Free: free, Total: 1 << 40}}})
		}
		if err := found.CheckOutage(); (err != nil) != c.refused {
			t.Errorf("%s: got %v, want a refusal: %t", name, err, c.refused)
		}
	}
}

func TestPlan_StopsIfTheDisksWereEnlarged(t *testing.T) {
	full := node{systems: []storage.FileSystem{{Total: 1 << 40}}}
	enlarged := node{systems: []storage.FileSystem{{Free: 1 << 40, Total: 2 << 40}}}
	p, declared := Plan{changes: []change{{node: full}}}, inventory.Cluster{Kafka: &inventory.Kafka{}}
	if err := p.checkStillNeeded(Cluster{declared: declared, nodes: []node{full}}); err != nil {
		t.Errorf("a full disk: %v", err)
	}
	if p.checkStillNeeded(Cluster{declared: declared, nodes: []node{enlarged}}) == nil {
		t.Error("the plan would delete records from an enlarged disk")
	}
}

func TestPlan_StatesWhatRemainsToBeDone(t *testing.T) {
	const gib = 1 << 30
	ch := change{node: node{Machine: status.Machine{Reserves: []mount.Reserved{{Dir: "/data", Want: gib, Have: gib, Total: 100 * gib}}}}}
	for free, want := range map[int64][]string{
		9 * gib:  {"less than the 10.0 GiB", "restores it once 11.0 GiB is free"},
		10 * gib: {"restores it once 11.0 GiB is free"},
		11 * gib: nil,
	} {
		ch.disks = []outcome{{FileSystem: storage.FileSystem{Dirs: []string{"/data"}, Total: 100 * gib}, freeAfter: free}}
		if got := ch.remaining(); !slices.EqualFunc(got, want, strings.Contains) {
			t.Errorf("with %d GiB free: got %q, want %q", free/gib, got, want)
		}
	}
}
