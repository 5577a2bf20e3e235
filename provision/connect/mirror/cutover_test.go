package mirror

import (
	"context"
	"hash/maphash"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/IBM/sarama"

	"weir/provision/connect/lag"
	"weir/provision/kafka/data/logcompare"
)

// letterLog has one offset for each character. A letter is a record of one byte with that key, an uppercase letter is
// its tombstone, and a digit is another producer's record. "." was compacted, and "_" is before the start of the log.
type letterLog string

func (l letterLog) Read(_ context.Context, from, until int64) (records []logcompare.Record, _ int64, _ error) {
	for i, c := range l[from:until] {
		key := unicode.ToLower(c)
		r := logcompare.Record{Offset: from + int64(i), Time: int64(key), Key: uint64(key), Content: uint64(c), Size: 1, Tombstone: key != c, Producer: 1}
		if unicode.IsDigit(c) {
			r.Producer = 2
		}
		if c != '.' && c != '_' {
			records = append(records, r)
		}
	}
	return records, until, nil
}

func (l letterLog) OffsetAt(_ context.Context, time int64) (int64, error) {
	return int64(strings.IndexFunc(strings.ToLower(string(l)), func(c rune) bool { return c != '_' && int64(c) >= time })), nil
}

func (l letterLog) End(context.Context) (int64, error) { return int64(len(l)), nil }

func (l letterLog) Size(context.Context) (int64, error) {
	return int64(len(strings.TrimLeft(string(l), "_"))), nil
}

// settingsOf parses settings of the form "key=value key=value".
func settingsOf(text string) settings {
	s := settings{}
	for setting := range strings.FieldsSeq("cleanup.policy=delete " + text) {
		key, value, _ := strings.Cut(setting, "=")
		s[key] = &sarama.ConfigEntry{Value: value}
	}
	return s
}

const compact = "cleanup.policy=compact "

// caughtUp returns a mirror without lag, at the time of the record z.
func caughtUp(source, copied letterLog, config string) observation {
	sideOf := func(id string, l letterLog) side {
		return side{
			topics: map[string]topic{"t": {id, 1, settingsOf(config)}},
			ranges: map[lag.Partition]lag.Range{t0: {Start: int64(strings.Count(string(l), "_")), End: int64(len(l)), High: int64(len(l))}},
			open:   func(lag.Partition, maphash.Seed) partitionLog { return l },
		}
	}
	o := healthy()
	o.source, o.target, o.copied[t0], o.now = sideOf("S", source), sideOf("T", copied), int64(len(source)), time.UnixMilli('z')
	return o
}

// appendTimeLog has the timestamps that a broker assigned later.
type appendTimeLog struct{ letterLog }

func (l appendTimeLog) Read(ctx context.Context, from, until int64) ([]logcompare.Record, int64, error) {
	records, next, err := l.letterLog.Read(ctx, from, until)
	for i := range records {
		records[i].Time, records[i].AppendTime = 1000, true
	}
	return records, next, err
}

func withAppendTime(source, copied letterLog, config string) observation {
	o := caughtUp(source, copied, config)
	o.target.open = func(lag.Partition, maphash.Seed) partitionLog { return appendTimeLog{copied} }
	return o
}

func withGroup(o observation, source, target int64) observation {
	o.source.groups = map[string]lag.Positions{"g": {t0: source}}
	o.unread = map[position][]string{{t0, source, target}: {"g"}}
	return o
}

func silent() *Comparison { return NewComparison(func(Progress) {}) }

// wantVerdict checks a cutover whose inspections return the observations, and then repeat the last one.
func wantVerdict(t *testing.T, name, want string, comparison *Comparison, all ...observation) {
	t.Helper()
	c, round := NewCutover(all[0].Mirror, Status{}, comparison), -1
	err := c.check(t.Context(), func() (observation, error) {
		round = min(round+1, len(all)-1)
		c.Status.checkTopics(all[round])
		c.Status.decide()
		return all[round], nil
	})
	if s := c.Status; err != nil || s.Safe != (want == "") || !strings.Contains(strings.Join(s.Blockers, ";"), want) {
		t.Errorf("%s: got safe=%t because of %q, %v; want %q", name, s.Safe, s.Blockers, err, want)
	}
}

func TestCutover_ComparesAllRecords(t *testing.T) {
	const missing = "in the source is missing from the copy"
	for name, c := range map[string]struct {
		o    observation
		want string
	}{
		"equal logs":                    {caughtUp("abc", "a.bc.", ""), ""},
		"a hole in the middle":          {caughtUp("abcdefghijklmnop", "abcdefghijklnop", ""), "offset 12 of t-0 " + missing},
		"a doubled copy":                {caughtUp("abc", "abcabc", ""), "is a duplicate"},
		"a local record":                {caughtUp("abc", "ab1c", ""), "was not written by the mirror"},
		"expired records":               {caughtUp("abyz", "__yz", "retention.ms=5"), ""},
		"a copy at its size limit":      {caughtUp("_bcde", "__cde", "retention.bytes=3"), ""},
		"a copy below its size limit":   {caughtUp("_bcde", "___de", "retention.bytes=3"), missing},
		"a source below its size limit": {caughtUp("abcde", "__cde", "retention.bytes=3"), missing},
		"lost keys":                     {caughtUp("abcd", "__cd", compact), missing},
		"a copied tombstone":            {caughtUp("a.c.d", "abcBd", compact), ""},
		"an expired tombstone":          {caughtUp("a.c.d", "abcd", compact), "deleted in the source by a tombstone that expired"},
		"the oldest key's tombstone":    {caughtUp("_bc.d", "abcd", compact), "or by a tombstone that expired"},
		"an expired key":                {caughtUp("_yz", "ayz", "cleanup.policy=compact,delete retention.ms=5"), ""},
		"a local key":                   {caughtUp("abc", "ab1c", compact), "was not written by the mirror"},
		"a group that rereads":          {withGroup(caughtUp("abcd", "abcd", ""), 2, 1), ""},
		"a group that is ahead":         {withGroup(caughtUp("abcd", "abcd", ""), 1, 2), "offsets of g in this cluster are ahead"},
		"a group after a tombstone":     {withGroup(caughtUp("abAc", "abAc", compact), 2, 3), "would skip the tombstone at offset 2"},
	} {
		wantVerdict(t, name, c.want, silent(), c.o)
	}
	o := caughtUp("abc", "abc", "")
	wantVerdict(t, "no comparison", "were not compared", nil, o)
	o.target.ranges[t0] = lag.Range{End: 3, High: 4}
	wantVerdict(t, "an open transaction", "still open in the copy of t-0", silent(), o)
}

func TestCutover_FindsChangesDuringTheComparison(t *testing.T) {
	before := withGroup(caughtUp("abcd", "abcd", ""), 2, 2)
	wantVerdict(t, "a trimmed copy", "is missing", silent(), before, caughtUp("abcd", "_bcd", ""))
	wantVerdict(t, "retention in both clusters", "", silent(), before, caughtUp("_bcd", "_bcd", ""))
	wantVerdict(t, "a local record", "not written by the mirror", silent(), before, caughtUp("abcd", "abcd1", ""))
	wantVerdict(t, "a rewound group", "are ahead", silent(), before, withGroup(before, 1, 2))
	var growing []observation
	for i := range maxRounds + 1 {
		growing = append(growing, caughtUp("a", "a"+letterLog(strings.Repeat(".", i)), ""))
	}
	wantVerdict(t, "constant changes", "kept changing", silent(), growing...)
}

func TestCutover_RequiresTheSourcesRetention(t *testing.T) {
	for _, c := range [][3]string{
		{"retention.ms=5000", "retention.ms=-1", ""},
		{"retention.ms=5000", "retention.ms=4000", "ops topic alter t --config retention.ms=5000"},
		{"retention.bytes=-1", "retention.bytes=4000", "--config retention.bytes=-1"},
		{compact + "retention.ms=5000", compact + "retention.ms=1", ""},
		{compact + "retention.ms=5000", "cleanup.policy=compact,delete retention.ms=5000", "--config retention.ms=-1"},
		{compact + "delete.retention.ms=9", compact + "delete.retention.ms=8", "--config delete.retention.ms=9"},
		{compact + "min.compaction.lag.ms=9", compact + "min.compaction.lag.ms=0", "--config min.compaction.lag.ms=9"},
		{"delete.retention.ms=9", "delete.retention.ms=8", ""},
	} {
		o := caughtUp("abc", "abc", c[0])
		o.target.topics["t"] = topic{"T", 1, settingsOf(c[1])}
		wantVerdict(t, c[0]+" and "+c[1], c[2], silent(), o)
	}
}

func TestCutover_RequiresTheSourcesTimestamps(t *testing.T) {
	const appendTime = "message.timestamp.type=LogAppendTime"
	wantVerdict(t, "an empty copy", "topic t has "+appendTime, silent(), caughtUp("", "", appendTime))
	for _, config := range []string{"", appendTime, compact, compact + appendTime} {
		for _, merge := range []bool{false, true} {
			o := withAppendTime("abc", "abc", config)
			o.Merge = merge
			wantVerdict(t, config, appendTime, silent(), o)
			got, err := silent().topics(t.Context(), o, o.source.ranges, time.Time{})
			if err != nil || !strings.Contains(strings.Join(got[0].Differences, ";"), "offset 0 of t-0 in the source has another timestamp") {
				t.Errorf("%q with merge=%t: got %+v, %v", config, merge, got, err)
			}
		}
	}
	wantVerdict(t, "a lost record", "offset 0 of t-0 in the source is missing", silent(), withAppendTime("abc", "bc", ""))
}

func TestHasOwnRecords_IgnoresOverwrittenTimestamps(t *testing.T) {
	for _, config := range []string{"", compact} {
		for copied, want := range map[letterLog]bool{"abc": false, "ab1c": true} {
			if got, err := withAppendTime("abc", copied, config).hasOwnRecords(t.Context(), t0); err != nil || got != want {
				t.Errorf("%s with %q: got %t, %v", copied, config, got, err)
			}
		}
	}
}

func TestHasOwnRecords_InCompactedCopy(t *testing.T) {
	for copied, want := range map[letterLog]bool{"acd": false, "abcd": false, "abc1d": true, "b": true} {
		if got, err := caughtUp("a.c.d", copied, compact).hasOwnRecords(t.Context(), t0); err != nil || got != want {
			t.Errorf("%s: got %t, %v", copied, got, err)
		}
	}
	truncated := caughtUp("ab", "abc", compact)
	truncated.copied[t0] = 3
	if got, err := truncated.hasOwnRecords(t.Context(), t0); err != nil || !got {
		t.Errorf("a record that the source has lost: got %t, %v", got, err)
	}
}

func TestComparison_ResumesOnlyUnchangedTopics(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*observation)
		records int64
	}{
		"no change":      {func(*observation) {}, 3},
		"another copy":   {func(o *observation) { o.target.topics["t"] = topic{"new", 1, settingsOf("")} }, 7},
		"compaction":     {func(o *observation) { o.target.topics["t"] = topic{"T", 1, settingsOf(compact)} }, 7},
		"a merged topic": {func(o *observation) { o.Merge = true }, 7},
	} {
		path, first, second := filepath.Join(t.TempDir(), "compared.json"), silent(), silent()
		wantError(t, name, first.Load(path), "")
		wantVerdict(t, name, "", first, caughtUp("abcde", "abcde", ""))
		wantError(t, name, first.Save(path), "")
		wantError(t, name, second.Load(path), "")
		o := caughtUp("abcdefg", "abcdefg", "")
		c.change(&o)
		if got, err := second.topics(t.Context(), o, o.source.ranges, time.Time{}); err != nil || got[0].Records != c.records || len(got[0].Differences) > 0 {
			t.Errorf("%s: got %+v, %v; want %d records", name, got, err, c.records)
		}
	}
}

func TestCutover_HarmfulSettingInvalidatesResumeFile(t *testing.T) {
	for name, change := range map[string]func(*observation){
		"a compacted copy":    func(o *observation) { o.target.topics["t"] = topic{"T", 1, settingsOf(compact)} },
		"a shorter retention": func(o *observation) { o.target.topics["t"] = topic{"T", 1, settingsOf("retention.ms=1")} },
		"assigned timestamps": func(o *observation) {
			o.target.topics["t"] = topic{"T", 1, settingsOf("message.timestamp.type=LogAppendTime")}
		},
		"unknown settings":   func(o *observation) { o.target.topics["t"] = topic{"T", 1, nil} },
		"a compacted source": func(o *observation) { o.source.topics["t"] = topic{"S", 1, settingsOf(compact)} },
		"no source":          func(o *observation) { o.target.topics["t"], o.source = topic{"T", 1, settingsOf(compact)}, side{} },
	} {
		path := filepath.Join(t.TempDir(), "compared.json")
		load := func() *Comparison { c := silent(); wantError(t, name, c.Load(path), ""); return c }
		first, harmed := load(), caughtUp("abcde", "abcde", "")
		wantVerdict(t, name, "", first, harmed)
		wantError(t, name, first.Save(path), "")
		change(&harmed)
		// The status compares nothing, and is killed before it saves the file.
		wantError(t, name, NewCutover(harmed.Mirror, Status{}, load()).check(t.Context(), func() (observation, error) { return harmed, nil }), "")
		wantVerdict(t, name, "offset 2 of t-0 in the source is missing", load(), caughtUp("abcde", "ab.de", ""))
	}
}

func TestComparison_LoadRejectsOtherFiles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	for _, text := range []string{"config: {}", `{"partitions":{}}`, `{"format":"` + resumeFormat + `"}`} {
		wantError(t, text, os.WriteFile(path, []byte(text), 0o600), "")
		wantError(t, text, silent().Load(path), "is not a saved comparison")
	}
}
