package startcheck

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/remote"
)

// The attributes of a batch.
const (
	gzipped       = 0x01
	transactional = 0x10
	control       = 0x20
)

// batch describes a record batch. The offsets of its records are relative to first.
type batch struct {
	first      int64
	epoch      int32
	attributes int16
	producer   int64
	records    []kmsg.Record
}

func (b batch) String() string {
	var records []byte
	for _, r := range b.records {
		r.Length = int32(len(r.AppendTo(nil)) - 1) // a length of 0 takes one byte
		records = r.AppendTo(records)
	}
	if b.attributes&gzipped != 0 {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		_, _ = w.Write(records) // a buffer accepts every write
		_ = w.Close()
		records = packed.Bytes()
	}
	encoded := (&kmsg.RecordBatch{
		FirstOffset: b.first, Length: int32(49 + len(records)), PartitionLeaderEpoch: b.epoch, Magic: 2,
		Attributes: b.attributes, LastOffsetDelta: b.records[len(b.records)-1].OffsetDelta, FirstTimestamp: 1000,
		ProducerID: b.producer, NumRecords: int32(len(b.records)), Records: records,
	}).AppendTo(nil)
	binary.BigEndian.PutUint32(encoded[17:], crc32.Checksum(encoded[21:], crc32.MakeTable(crc32.Castagnoli)))
	return string(encoded)
}

// numbered returns batches of 10 records for the offsets from first up to end.
func numbered(first, end int64, epoch int32) (segment string) {
	for ; first < end; first += 10 {
		b := batch{first: first, epoch: epoch}
		for i := range int32(10) {
			b.records = append(b.records, kmsg.Record{OffsetDelta: i, Value: []byte("v")})
		}
		segment += b.String()
	}
	return segment
}

// inTransaction returns one record of a producer in epoch 4, and marker the end of its transaction.
func inTransaction(offset, producer int64) string {
	return batch{offset, 4, transactional, producer, []kmsg.Record{{Value: []byte("v")}}}.String()
}

func marker(offset, producer int64, kind kmsg.ControlRecordKeyType) string {
	record := kmsg.Record{Key: []byte{0, 0, 0, byte(kind)}, Value: make([]byte, 6)}
	return batch{offset, 4, transactional | control, producer, []kmsg.Record{record}}.String()
}

// shellRunner runs scripts in a test machine's directory.
type shellRunner struct {
	testMachine
	t testing.TB
}

func (shellRunner) Machine() string { return "m" }

func (r shellRunner) Run(_ context.Context, s remote.Script) (remote.Result, error) {
	return remote.Result{Stdout: []byte(r.shell(r.t, s.Text))}, nil
}

func (m testMachine) saved(t testing.TB) []Saved {
	t.Helper()
	all, err := ListSaved(t.Context(), shellRunner{m, t}, []string{"a", "b"})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestCheck_SavesDivergedRecords_WithJVM(t *testing.T) { savesDivergedRecords(t, "4.4.0") }

// Each replica has the high watermark 30. Unless it says otherwise, it has the offsets up to 30 in epoch 4, and its
// leader has started epoch 5 at offset 10.
func savesDivergedRecords(t *testing.T, version string) {
	type (
		segments map[int64]string
		epochs   map[int32]int64
	)
	const abort, commit = kmsg.ControlRecordKeyTypeAbort, kmsg.ControlRecordKeyTypeCommit
	full, twoEpochs := numbered(0, 30, 4), numbered(0, 20, 2)+numbered(20, 30, 4)
	fields := batch{first: 10, epoch: 4, attributes: gzipped, records: []kmsg.Record{
		{Key: []byte("k\"\\\n"), Value: []byte("é"), Headers: []kmsg.Header{{Key: "h", Value: []byte{0xff}}, {Key: "n"}}},
		{OffsetDelta: 7, TimestampDelta64: 5, Key: []byte{0xfe}},
		{OffsetDelta: 19, Value: []byte{}},
	}}
	cases := map[string]struct {
		segments
		own    string
		leader leaderLog
		want   string
	}{
		"equal":          {leader: leaderLog{epochs: epochs{4: 0, 5: 30}}},
		"same_epoch":     {leader: leaderLog{epochs: epochs{4: 0}, end: 90}},
		"uncommitted":    {segments: segments{0: numbered(0, 50, 4)}, leader: leaderLog{epochs: epochs{4: 0, 5: 30}}},
		"expired":        {leader: leaderLog{epochs: epochs{7: 500}}},
		"deleted":        {},
		"recreated":      {leader: leaderLog{id: [16]byte{1}}},
		"offline":        {leader: leaderLog{offline: true}},
		"short":          {leader: leaderLog{end: 10}, want: "10-29:20"},
		"overwritten":    {leader: leaderLog{end: 900}, want: "10-29:20"},
		"taking_over":    {leader: leaderLog{refusals: 2}, want: "10-29:20"},
		"emptied":        {leader: leaderLog{epochs: epochs{5: 0}}, want: "0-29:30"},
		"within_batch":   {leader: leaderLog{epochs: epochs{4: 0, 5: 15}}, want: "15-29:15"},
		"trimmed":        {want: "25-29:5"},
		"indexed":        {leader: leaderLog{epochs: epochs{4: 0, 5: 20}}, want: "20-29:10"},
		"wrong_index":    {want: "10-29:20"},
		"past_watermark": {segments: segments{0: numbered(0, 40, 4)}, want: "10-39:30"},
		"rolled":         {segments: segments{0: numbered(0, 20, 4), 20: numbered(20, 30, 4)}, want: "10-29:20"},
		"both_short":     {segments: segments{0: numbered(0, 10, 4)}},
		"torn":           {segments: segments{0: numbered(0, 10, 4) + "torn", 20: numbered(20, 30, 4)}, want: "20-29:10"},
		"compacted":      {segments: segments{0: numbered(0, 10, 4) + fields.String()}, want: "10-29:3"},
		"foreign_epoch": {segments: segments{0: twoEpochs}, own: "2 0\n4 20\n",
			leader: leaderLog{epochs: epochs{2: 0, 3: 10, 5: 80}}, want: "10-19:10 20-29:10"},
		"longer_epoch": {segments: segments{0: twoEpochs}, own: "2 0\n4 20\n",
			leader: leaderLog{epochs: epochs{2: 0, 5: 80}}, want: "20-29:10"},
		"recovered_quorum": {segments: segments{0: twoEpochs}, own: "2 0\n4 20\n",
			leader: leaderLog{epochs: epochs{2: 0, 3: 20}}, want: "20-29:10"},
		"transactions": {segments: segments{0: numbered(0, 10, 4) + inTransaction(10, 1) + inTransaction(11, 2) +
			marker(12, 1, abort) + inTransaction(13, 1) + marker(14, 2, commit) + marker(15, 1, commit) +
			inTransaction(16, 2) + marker(17, 2, abort) + inTransaction(29, 1)}, want: "11-13:2 29-29:1?"},
		strings.Repeat("long", 62): {want: "10-29:20"},
	}
	m, checkpoint, logs := newTestMachine(t).withRelease(t, version), "", map[string]*leaderLog{}
	for topic, c := range cases {
		checkpoint += topic + " 0 30\n"
		if c.own == "" {
			c.own = "4 0\n"
		}
		if c.segments == nil {
			c.segments = segments{0: full}
		}
		if c.leader.epochs == nil {
			c.leader.epochs = epochs{4: 0, 5: 10}
		}
		m.write(t, "a/"+topic+"-0/leader-epoch-checkpoint", c.own)
		m.write(t, "a/"+topic+"-0/partition.metadata", "topic_id: AgAAAAAAAAAAAAAAAAAAAA\n")
		for base, content := range c.segments {
			m.write(t, fmt.Sprintf("a/%s-0/%020d.log", topic, base), content)
		}
		logs[topic] = &c.leader
	}
	delete(logs, "deleted")
	entry := func(offset, position int) string {
		return string(binary.BigEndian.AppendUint64(nil, uint64(offset<<32|position)))
	}
	m.write(t, fmt.Sprintf("a/indexed-0/%020d.index", 0), entry(19, len(full)/3)+entry(29, 2*len(full)/3))
	m.write(t, fmt.Sprintf("a/wrong_index-0/%020d.index", 0), entry(5, 2*len(full)/3))
	m.write(t, "a/log-start-offset-checkpoint", "trimmed 0 25\n")
	m.write(t, "a/weir-saved.partial", "left by a check that was killed")
	m.write(t, "a/replication-offset-checkpoint", checkpoint)
	run := "touch -d '1 hour' override; " + runCheck + " peers=" + newFakeLeader(t, logs).address.String()
	if out := m.shell(t, run); strings.Contains(out, failedPrefix) || strings.Contains(out, "cannot save") {
		t.Fatalf("got %s, want no failure", out)
	}

	got, content := map[string]string{}, map[string]string{}
	for _, s := range m.saved(t) {
		got[s.Topic] += fmt.Sprintf(" %d-%d:%d", s.First, s.Last, s.Records)
		if s.Undecided {
			got[s.Topic] += "?"
		}
		content[s.Topic] = m.shell(t, "gzip -dc "+remote.Quote(s.Path))
		if lines := strings.Count(content[s.Topic], "\n"); int64(lines) != s.Records {
			t.Errorf("%s: got %d lines, want %d", s.Path, lines, s.Records)
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(cases)) {
		if ranges := strings.TrimSpace(got[topic]); ranges != cases[topic].want {
			t.Errorf("%s: got the saved offsets %q, want %q", topic, ranges, cases[topic].want)
		}
	}
	const prefix = `{"topic":"compacted","partition":0,"offset":`
	want := prefix + `10,"timestamp":1000,"key":"k\"\\\u000a","value":"é",` +
		`"headers":[{"key":"h","valueBase64":"/w=="},{"key":"n","value":null}]}` + "\n" +
		prefix + `17,"timestamp":1005,"keyBase64":"/g==","value":null}` + "\n" +
		prefix + `29,"timestamp":1000,"key":null,"value":""}` + "\n"
	if content["compacted"] != want {
		t.Errorf("got the records\n%swant\n%s", content["compacted"], want)
	}
	if modes := m.shell(t, "stat -c %a a/weir-saved.* | sort -u"); modes != "600\n" {
		t.Errorf("got the modes %q, want 600", modes)
	}
	if out := m.shell(t, run); strings.Contains(out, "\nsaved ") || strings.Contains(out, failedPrefix) {
		t.Errorf("second start: got %s, want no further file", out)
	}
}

// A directory with the name of the temporary file makes every write to a disk fail.
func TestCheck_WaitsUntilRecordsAreSaved_WithJVM(t *testing.T) {
	for _, c := range []struct{ name, remedy, wantFile string }{
		{"room on another disk", "rmdir b/weir-saved.partial/full b/weir-saved.partial", "b/weir-saved.t-0.10-29."},
		{"started by root", "touch override", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := newTestMachine(t).withRelease(t, "4.4.0")
			m.write(t, fmt.Sprintf("a/t-0/%020d.log", 0), numbered(0, 30, 4))
			m.write(t, "a/replication-offset-checkpoint", "t 0 30\n")
			m.shell(t, "rm override; mkdir -p a/weir-saved.partial/full b/weir-saved.partial/full")
			leader := newFakeLeader(t, map[string]*leaderLog{"t": {epochs: map[int32]int64{4: 0, 5: 10}}})
			check := m.command(t, runCheck+" peers="+leader.address.String())
			out, err := check.StdoutPipe()
			if err != nil {
				t.Fatal(err)
			}
			if err := check.Start(); err != nil {
				t.Fatal(err)
			}
			waited := false
			for lines := bufio.NewScanner(out); lines.Scan(); {
				t.Log(lines.Text())
				if strings.HasPrefix(lines.Text(), "waiting: ") && !waited {
					waited = strings.Contains(lines.Text(), "cannot save the committed records of t-0 from offset 10")
					m.shell(t, c.remedy)
				}
			}
			if err := check.Wait(); err != nil || !waited {
				t.Fatalf("got the error %v and a wait of %t, want a wait", err, waited)
			}
			var file string
			for _, s := range m.saved(t) {
				file += s.Path
			}
			if !strings.HasPrefix(file, c.wantFile) || (file == "") != (c.wantFile == "") {
				t.Errorf("got the file %q, want %q", file, c.wantFile)
			}
		})
	}
}

func TestMarkCopies_KeepsEveryRecordOnce(t *testing.T) {
	for _, c := range []struct{ name, first, second, want string }{
		{"equal", "10-29.20.4.a", "10-29.20.4.a", "second"},
		{"shorter", "10-19.10.4.a", "10-29.20.4.a", "first"},
		{"overlapping", "10-19.10.4.a", "15-29.15.4.a", ""},
		{"within a gap", "10-29.15.4.a", "15-19.5.4.a", ""},
		{"equal with gaps", "10-29.15.4.a", "10-29.15.4.a", "second"},
		{"other epoch", "10-29.20.4.a", "10-29.20.5.a", ""},
		{"recreated topic", "10-29.20.4.a", "10-29.20.4.b", ""},
		{"decided later", "10-29.20.4.a.undecided", "10-29.20.4.a", "first"},
	} {
		var all []Saved
		for _, dir := range [][2]string{{"first", c.first}, {"second", c.second}} {
			found, err := ListSaved(t.Context(), output(dir[0]+"/weir-saved.t.x-1-0."+dir[1]+".jsonl.gz\n\x1b\n"), nil)
			if err != nil || len(found) != 1 || found[0].Topic != "t.x-1" {
				t.Fatalf("%s: got %v and the error %v, want one file", c.name, found, err)
			}
			all = append(all, found...)
		}
		MarkCopies(all)
		var got string
		for _, s := range all {
			if s.Copy {
				got += path.Dir(s.Path)
			}
		}
		if got != c.want {
			t.Errorf("%s: got the copy %q, want %q", c.name, got, c.want)
		}
	}
}
