package leftover

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/remote/remotetest"
)

// encode returns the metadata record for a word: "+t" creates topic t, "-t" removes it, "t.k=v" sets a key, "t.k=" deletes it,
// and "." is a NoOpRecord.
func encode(word string) []byte {
	compact := func(to []byte, s string) []byte { return append(binary.AppendUvarint(to, uint64(len(s)+1)), s...) }
	id := fmt.Sprintf("%16s", word[1:])
	switch word[0] {
	case '.':
		return []byte{1, 20, 0, 0}
	case '+':
		return append(compact([]byte{1, topicRecord, 0}, word[1:]), id+"\x00"...)
	case '-':
		return append([]byte{1, removeTopicRecord, 0}, id+"\x00"...)
	}
	topic, setting, _ := strings.Cut(word, ".")
	key, value, _ := strings.Cut(setting, "=")
	data := compact(compact([]byte{1, configRecord, 0, 2}, topic), key)
	if value == "" {
		return append(data, 0, 0)
	}
	return append(compact(data, value), 0)
}

// batches returns a batch for each word, and an index with an entry for each batch but the first.
func batches(base int64, epoch int32, words string) (log, index []byte) {
	for i, word := range strings.Fields(words) {
		r := kmsg.Record{Value: encode(word)}
		r.Length = int32(len(r.AppendTo(nil)) - 1)
		b := kmsg.RecordBatch{FirstOffset: base + int64(i), PartitionLeaderEpoch: epoch, Magic: 2, NumRecords: 1, Records: r.AppendTo(nil)}
		b.Length = int32(len(b.AppendTo(nil)) - prefixBytes)
		b.CRC = int32(crc32.Checksum(b.AppendTo(nil)[checksumFrom:], crc32.MakeTable(crc32.Castagnoli)))
		if i > 0 {
			index = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(index, uint32(i)), uint32(len(log)))
		}
		log = b.AppendTo(log)
	}
	return log, append(index, make([]byte, 64)...)
}

// stored describes a node's files. The snapshot covers the offsets before at, and "|" separates the log's segments.
type stored struct {
	snapshot, log string
	at, start     int64
	epoch         int32
	edit          func(files map[string][]byte)
}

func (s stored) write(t *testing.T) string {
	files, base := map[string][]byte{}, s.start
	if s.at > 0 {
		files[fmt.Sprintf("%020d-0000000001.checkpoint", s.at)], _ = batches(0, 1, s.snapshot)
		files[fmt.Sprintf("%020d-0000000000.checkpoint", 0)], _ = batches(0, 0, "outdated.k=1")
	}
	for words := range strings.SplitSeq(s.log, "|") {
		files[fmt.Sprintf("%020d.log", base)], files[fmt.Sprintf("%020d.index", base)] = batches(base, s.epoch, words)
		base += int64(len(strings.Fields(words)))
	}
	if s.edit != nil {
		s.edit(files)
	}
	dir := t.TempDir()
	for name, data := range files {
		path := filepath.Join(dir, "__cluster_metadata-0", name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, data, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestFind_RealShell(t *testing.T) {
	const firstLog, firstIndex = "00000000000000000000.log", "00000000000000000000.index"
	on := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"}))
	for name, c := range map[string]struct {
		nodes []stored
		want  string
	}{
		"no metadata":              {},
		"never deleted":            {[]stored{{log: "+t t.k=1"}}, ""},
		"recreated":                {[]stored{{log: "+t t.k=1 t.own=1 -t +t t.own=2 +u u.k=1"}}, "t.k=1"},
		"deleted":                  {[]stored{{log: "+t t.k=1 -t"}}, "t.k=1,deleted"},
		"recreated twice":          {[]stored{{log: "+t t.a=1 -t +t t.b=2 -t +t"}}, "t.a=1 t.b=2"},
		"unset before deletion":    {[]stored{{log: "+t t.k=1 t.k= -t +t"}}, ""},
		"cleared":                  {[]stored{{log: "+t t.k=1 -t +t t.k=7 t.k="}}, ""},
		"set before the snapshot":  {[]stored{{snapshot: "+t t.k=1", at: 2, log: "+t t.k=1 -t +t"}}, ""},
		"set after the snapshot":   {[]stored{{snapshot: "+t", at: 1, log: "+t t.k=1 -t +t"}}, "t.k=1"},
		"gone before the snapshot": {[]stored{{snapshot: "+t", at: 4, log: "+t t.k=1 -t +t ."}}, ""},
		"left in the snapshot":     {[]stored{{snapshot: "t.k=1", at: 3, start: 3, log: "+t"}}, "t.k=1"},
		"snapshots disagree":       {[]stored{{snapshot: "+t t.k=1 t.own=1", at: 1, log: ". ."}, {snapshot: "+t t.own=1", at: 2, log: ". ."}}, "t.k=1,unproven"},
		"snapshots of different ages": {
			[]stored{{snapshot: "+t", at: 1, log: "+t"}, {snapshot: "+t t.k=1", at: 2, log: "+t t.k=1 ."}}, "",
		},
		"a stopped node has missed it": {
			[]stored{{log: ". +t"}, {snapshot: "+t", at: 5, start: 2, log: "t.k=1 -t | +t ."}}, "t.k=1",
		},
		"a stopped node will get a snapshot": {
			[]stored{{log: "+t t.k=1 -t"}, {snapshot: "+t t.k=1", at: 9, start: 9, log: "."}}, "",
		},
		"uncommitted deletion": {[]stored{{epoch: 1, log: "+t t.k=1 -t . ."}, {epoch: 2, log: "+t t.k=1 ."}}, ""},
		"several segments":     {[]stored{{snapshot: "+t", at: 3, log: "+t . | . t.k=1 | -t | +t"}}, "t.k=1"},
		"incomplete last batch": {[]stored{{log: "+t t.k=1 -t +t", edit: func(files map[string][]byte) {
			files[firstLog] = files[firstLog][:len(files[firstLog])-3]
		}}}, "t.k=1,deleted"},
		"skips the records before the snapshot": {[]stored{{snapshot: "+t", at: 3, log: "+t . . t.k=1 -t", edit: func(files map[string][]byte) {
			clear(files[firstLog][:70])
		}}}, "t.k=1,deleted"},
		"outdated index": {[]stored{{snapshot: "+t", at: 3, log: "+t . . t.k=1 -t", edit: func(files map[string][]byte) {
			files[firstIndex] = []byte{0, 0, 0, 2, 0, 0, 0, 17}
		}}}, "t.k=1,deleted"},
	} {
		t.Run(name, func(t *testing.T) {
			machines := []Machine{{On: on, Dirs: []string{t.TempDir()}, Required: true}}
			for _, n := range c.nodes {
				machines = append(machines, Machine{On: on, Dirs: []string{n.write(t)}, Required: true})
			}
			found, _, err := Find(t.Context(), machines)
			var got []string
			for _, s := range found {
				got = append(got, s.Topic+"."+s.Key+"="+s.Value+map[bool]string{true: ",deleted"}[s.Deleted]+map[bool]string{false: ",unproven"}[s.Proven])
			}
			if err != nil || strings.Join(got, " ") != c.want {
				t.Errorf("got %q, %v; want %q", got, err, c.want)
			}
		})
	}
}

// A snapshot that is read only in part would make the settings in other snapshots look like leftovers.
func TestFind_CorruptSnapshot(t *testing.T) {
	on := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"}))
	intact := stored{snapshot: "+t t.k=1", at: 2, log: "+t t.k=1"}
	corrupt := intact
	corrupt.edit = func(files map[string][]byte) {
		const name = "00000000000000000002-0000000001.checkpoint"
		files[name] = bytes.Replace(files[name], []byte("\x02k"), []byte("\x02x"), 1)
	}
	for _, required := range []bool{false, true} {
		found, _, err := Find(t.Context(), []Machine{{On: on, Dirs: []string{intact.write(t)}, Required: true}, {On: on, Dirs: []string{corrupt.write(t)}, Required: required}})
		if len(found) > 0 || errors.Is(err, errTorn) != required {
			t.Errorf("required %t: got %v, %v", required, found, err)
		}
	}
}

func TestParseRecord_Truncated(t *testing.T) {
	for _, word := range []string{"+t", "-t", "t.k=1"} {
		whole := encode(word)
		for n := range len(whole) - 1 { // the last byte counts the tagged fields
			if r, _, err := parseRecord(whole[:n]); err == nil {
				t.Errorf("%d bytes of %q: got %+v, want an error", n, word, r)
			}
		}
	}
}
