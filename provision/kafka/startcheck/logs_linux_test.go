package startcheck

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/remote"
)

// batches returns record batches of 10 records and 1 KiB each, for the offsets from first up to end.
func batches(first, end int64) string {
	var all []byte
	for ; first < end; first += 10 {
		b := (&kmsg.RecordBatch{FirstOffset: first, Length: 1024 - 12, PartitionLeaderEpoch: 4, Magic: 2, LastOffsetDelta: 9, NumRecords: 10, Records: slices.Repeat([]byte{1}, 1024-61)}).AppendTo(nil)
		binary.BigEndian.PutUint32(b[17:], crc32.Checksum(b[21:], crc32.MakeTable(crc32.Castagnoli)))
		all = append(all, b...)
	}
	return string(all)
}

// withRelease installs the Java part for a KRaft broker.
func (m testMachine) withRelease(t testing.TB, version string) testMachine {
	t.Helper()
	dir, err := exec.CommandContext(t.Context(), "go", "run", "../../release/linked", "kafka", version).Output()
	if err != nil {
		t.Fatalf("fetching Kafka %s: %v", version, err)
	}
	m.write(t, "StartCheck.java", kraftSource())
	m.shell(t, "ln -s "+remote.Quote(strings.TrimSpace(string(dir)))+" release; echo process.roles=broker >>server.properties; touch b/replication-offset-checkpoint")
	return m
}

// output is a machine on which every script prints the same.
type output string

func (output) Machine() string { return "m" }

func (o output) Run(context.Context, remote.Script) (remote.Result, error) {
	return remote.Result{Stdout: []byte(o)}, nil
}

func TestCheck_FindsEndOfEachLog_WithJVM(t *testing.T) { findsEndOfEachLog(t, "4.4.0") }

// Each replica has the high watermark 30.
func findsEndOfEachLog(t *testing.T, version string) {
	type segments map[int64]string
	const ignored = -1
	full := batches(0, 30)
	cases := map[string]struct {
		segments
		end int64
	}{
		"complete":      {segments{0: full}, 30},
		"uncommitted":   {segments{0: batches(0, 40)}, 40},
		"preallocated":  {segments{0: full + strings.Repeat("\x00", 4096)}, 30},
		"rolled":        {segments{0: batches(0, 10), 10: batches(10, 30)}, 30},
		"expired":       {segments{30: ""}, 30},
		"short":         {segments{0: full[:2048]}, 20},
		"torn":          {segments{0: full[:len(full)-1]}, 20},
		"zeroed":        {segments{0: full[:1500] + strings.Repeat("\x00", 100) + full[1600:]}, 10},
		"torn.and.roll": {segments{0: full[:1500], 30: ""}, 10},
		"unwritten":     {segments{0: ""}, 0},
		"no_segment":    {nil, 0},
		"recreated":     {segments{0: ""}, ignored},
		"deleted":       {nil, ignored},
		"moved":         {segments{0: full}, ignored},
		"hole":          {segments{0: batches(0, 10), 10: "", 20: batches(20, 30)}, 10},
		"hole.no_file":  {segments{0: batches(0, 10), 20: batches(20, 30)}, 10},
		"hole.in_file":  {segments{0: batches(0, 10), 25: batches(25, 35)}, 10},
		"compacted":     {segments{0: batches(0, 10), 20: batches(20, 30)}, 30},
		"just_cleaned":  {segments{0: batches(0, 10), 20: batches(20, 30)}, 30},
	}
	m, checkpoint := newTestMachine(t).withRelease(t, version), fmt.Sprintf("0\n%d\n", len(cases))
	for topic, c := range cases {
		checkpoint += topic + " 0 30\n"
		m.write(t, "a/"+topic+"-0/leader-epoch-checkpoint", "0\n1\n4 0\n")
		for base, content := range c.segments {
			m.write(t, fmt.Sprintf("a/%s-0/%020d.log", topic, base), content)
		}
	}
	m.write(t, "a/replication-offset-checkpoint", checkpoint)
	m.write(t, "a/cleaner-offset-checkpoint", "0\n2\ncompacted 0 20\nhole 0 10\n")
	m.write(t, fmt.Sprintf("a/just_cleaned-0/%020d.log.deleted", 0), "")
	out := m.shell(t, `cd a; touch -d '-1 minute' replication-offset-checkpoint; touch recreated-0/partition.metadata; rm -r deleted-0; mv moved-0 ../b
sed '/^deleted/d; s/ 30/ 0/' replication-offset-checkpoint >recovery-point-offset-checkpoint; cd ..; touch -d '1 hour' override; `+runCheck)
	if strings.Contains(out, failedPrefix) {
		t.Fatalf("got %s, want no failure", out)
	}
	recorded, err := ReadCheckpoints(t.Context(), output(m.shell(t, "cat state/start-check.committed")), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	for topic, c := range cases {
		end := int64(ignored)
		for _, r := range recorded { // the line of a hole comes last
			if r.Topic == topic && r.Epoch == 4 && (r.Committed == 30 || r.Lost) {
				end = r.End
			}
		}
		if waits := strings.Contains(out, "replica "+topic+"-0 "); end != c.end || waits != (c.end != ignored && c.end < 30) {
			t.Errorf("%s: got the end offset %d and a wait of %t, want %d", topic, end, waits, c.end)
		}
	}
}

func TestReadCheckpoints_SkipsOldAndRejectsMalformedLines(t *testing.T) {
	now := time.Unix(100, 0).Add(ReportedFor)
	got, err := ReadCheckpoints(t.Context(), output("old 0 - 9 5 1 99 lost\nnew 2 - -1 0 -1 101 lost\nt\x1b 0 - 9 5 1 101 lost\n"), now)
	want := []Checkpoint{{Shortfall: Shortfall{"new", 2, 0, -1}, Epoch: -1, Time: time.Unix(101, 0).UTC(), Lost: true}}
	if !slices.Equal(got, want) || err == nil {
		t.Errorf("got %v and the error %v, want %v and an error", got, err, want)
	}
}

// BenchmarkCheck measures the check of 4,000 replicas with 512 KiB each, in the page cache.
func BenchmarkCheck(b *testing.B) {
	const replicas, records = 4000, 5120
	m, checkpoint, log := newTestMachine(b).withRelease(b, "4.4.0"), fmt.Sprintf("0\n%d\n", replicas), batches(0, records)
	var index []byte
	for batch := uint32(4); batch < records/10; batch += 4 {
		index = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(index, 10*batch+9), 1024*batch)
	}
	for p := range replicas {
		checkpoint += fmt.Sprintf("t %d %d\n", p, records)
		base := strings.Repeat("0", 20)
		for name, content := range map[string]string{base + ".log": log, base + ".index": string(index), base + ".timeindex": "", "partition.metadata": "", "leader-epoch-checkpoint": "0\n1\n4 0\n"} {
			m.write(b, fmt.Sprintf("a/t-%d/%s", p, name), content)
		}
	}
	m.write(b, "a/replication-offset-checkpoint", checkpoint)
	m.write(b, "a/recovery-point-offset-checkpoint", checkpoint)
	check := "touch override; rm -f state/*.has-run; " + runCheck
	run := func(name, check string, lines int) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if out := m.shell(b, check); strings.Count(out, "\n") != lines {
					b.Fatalf("got %.300q, want %d lines", out, lines)
				}
			}
		})
	}
	run("crash", check, 1)
	logs := map[string]*leaderLog{"t": {partitions: replicas, epochs: map[int32]int64{4: 0, 5: records}}}
	run("crash_with_leader", check+" peers="+newFakeLeader(b, logs).address.String(), 1)
	m.write(b, "a/.kafka_cleanshutdown", "")
	m.shell(b, "touch -d '-1 second' started")
	run("restart", check, 0)
}
