package mirror

import (
	"strings"
	"testing"

	"weir/provision/connect/connector"
	"weir/provision/connect/lag"
)

func wantError(t *testing.T, name string, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("%s: got %v, want %q", name, err, want)
	}
}

func TestCheckReverse(t *testing.T) {
	c := Change{Mirror: connector.Mirror{Name: "old", Topics: []string{"payments"}, Merge: true}}
	from, to := cluster{id: "A", topics: []string{Marker{"back", "B"}.FlagTopic()}}, cluster{id: "B"}
	reading := func(patterns ...string) func(Marker) (History, error) {
		return func(Marker) (History, error) { return History{Patterns: patterns}, nil }
	}
	wantError(t, "the same cluster", c.checkReverse(to, to, nil), "the source is this cluster")
	wantError(t, "a topic that exists in neither cluster yet", c.checkReverse(from, to, reading(".*")), "would form a loop")
	wantError(t, "unknown patterns", c.checkReverse(from, to, reading()), "its topics are unknown")
	wantError(t, "other topics", c.checkReverse(from, to, reading("orders.*", "payments-eu")), "")
	wantError(t, "a mirror of a third cluster", c.checkReverse(from, cluster{id: "C"}, nil), "")
}

func TestCheckOffsets(t *testing.T) {
	m, orders := connector.Mirror{Name: "old", Topics: []string{"orders"}}, []string{"orders"}
	merging := m
	merging.Merge = true
	empty, filled := cluster{topics: orders}, cluster{topics: orders, written: map[string]bool{"orders": true}, filled: map[string]bool{"orders": true}}
	for name, c := range map[string]struct {
		change Change
		to     cluster
		want   string
	}{
		"a declared, empty topic":            {Change{Mirror: m}, empty, ""},
		"existing records":                   {Change{Mirror: m}, filled, "already has records in orders"},
		"existing records in an added topic": {Change{m, &connector.Mirror{Topics: []string{"pays"}}, []string{"pays"}}, filled, "already has records in orders"},
		"a merge":                            {Change{Mirror: merging}, filled, ""},
		"a changed mirror":                   {Change{Mirror: m, Previous: &m}, filled, ""},
		"declared again":                     {Change{Mirror: m, Copied: orders}, filled, ""},
		"declared again without its copies":  {Change{Mirror: m, Copied: orders}, empty, "the copies were deleted"},
		"another source":                     {Change{Mirror: m, Previous: &m}, cluster{topics: []string{Marker{"old", "Z"}.HistoryTopic()}}, "has offsets in the cluster Z"},
	} {
		wantError(t, name, c.change.checkOffsets(cluster{id: "A", topics: orders}, c.to), c.want)
	}
}

func TestCheckWriters(t *testing.T) {
	a, b := Checked{Marker: Marker{Mirror: "a"}, Topics: []string{"orders", "pays"}}, Checked{Marker: Marker{Mirror: "b"}, Topics: []string{"pays"}}
	wantError(t, "a common topic", CheckWriters([]Checked{a, b}), "the mirrors a and b would both write to topic pays")
	a.Merge = true
	wantError(t, "one merges", CheckWriters([]Checked{a, b}), "would both write")
	b.Merge = true
	wantError(t, "both merge", CheckWriters([]Checked{a, b}), "")
}

var t0 = lag.Partition{Topic: "t"}

// healthy returns a topic whose offsets 10 to 19 have been copied to the offsets 5 to 14.
func healthy() observation {
	deleting := settings{"cleanup.policy": {Value: "delete"}}
	return observation{
		Mirror:   connector.Mirror{Name: "old", Topics: []string{"t"}},
		source:   side{topics: map[string]topic{"t": {"S", 1, deleting}}, ranges: map[lag.Partition]lag.Range{t0: {Start: 10, End: 20, High: 20}}},
		target:   side{topics: map[string]topic{"t": {"T", 1, deleting}}, ranges: map[lag.Partition]lag.Range{t0: {Start: 5, End: 15, High: 15}}},
		registry: registry{copies: map[string]copyEntry{"t": {SourceID: "S", TargetID: "T", Passed: map[int32]int64{}}}, gaps: map[lag.Partition]gap{}},
		copied:   lag.Positions{t0: 20},
	}
}

func TestCheckTopics(t *testing.T) {
	edit := func(s side, change func(*topic)) { one := s.topics["t"]; change(&one); s.topics["t"] = one }
	for name, c := range map[string]struct {
		change func(*observation)
		want   string
	}{
		"a complete copy":      {func(*observation) {}, ""},
		"a misspelled pattern": {func(o *observation) { o.Topics = append(o.Topics, "paymnts") }, "matches paymnts"},
		"a recreated source":   {func(o *observation) { edit(o.source, func(t *topic) { t.id = "new" }) }, "t was recreated in the source"},
		"a deleted source":     {func(o *observation) { delete(o.source.topics, "t") }, "t was deleted in the source"},
		"a deleted copy":       {func(o *observation) { delete(o.target.topics, "t") }, "the copy of t was deleted;"},
		"a recreated copy":     {func(o *observation) { edit(o.target, func(t *topic) { t.id = "new" }) }, "deleted and created again"},
		"more partitions":      {func(o *observation) { edit(o.target, func(t *topic) { t.partitions = 6 }) }, "1 partitions in the source and 6"},
		"a compacted copy": {func(o *observation) {
			edit(o.target, func(t *topic) { t.settings = settings{"cleanup.policy": {Value: "compact"}} })
		}, "cleanup.policy=compact"},
		"an unclaimed topic": {func(o *observation) { delete(o.copies, "t") }, "has not started to copy all partitions of t"},
		"a refused topic":    {func(o *observation) { o.copies["t"] = copyEntry{Problem: "the mirror b writes to it"} }, "the mirror b writes"},
		"a truncated source": {func(o *observation) { o.copied[t0] = 25 }, "the source's log ends at 20"},
		"a gap ahead":        {func(o *observation) { o.copied[t0] = 8 }, "deleted the offsets 8 to 9 of t-0"},
		"expired markers":    {func(o *observation) { o.copied[t0], o.copies["t"].Passed[0] = 8, 10 }, ""},
		"a recorded gap":     {func(o *observation) { o.gaps[t0] = gap{3, 7, 6} }, "ops mirror accept-gap old t"},
		"an expired gap":     {func(o *observation) { o.gaps[t0] = gap{3, 7, 5} }, ""},
	} {
		o, s := healthy(), Status{}
		c.change(&o)
		if s.checkTopics(o); (len(s.Blockers) == 0) != (c.want == "") || !strings.Contains(strings.Join(s.Blockers, ";"), c.want) {
			t.Errorf("%s: got %q, want %q", name, s.Blockers, c.want)
		}
	}
}

func TestValidOffsets_OmitsDeletedCopy(t *testing.T) {
	o := healthy()
	before := o.validOffsets()
	if delete(o.target.topics, "t"); before[t0] != 20 || len(o.validOffsets()) > 0 {
		t.Errorf("got %v, and %v without the copy", before, o.validOffsets())
	}
}

func TestCheckOffsets_OfGroup(t *testing.T) {
	const none = -1
	for offsets, want := range map[[2]int64]string{
		{10, 5}: "", {20, 15}: "", {9, none}: "", {9, 4}: "",
		{10, none}: "not been translated in t-0", {20, none}: "not been translated in t-0",
		{12, 16}: "outside the log of t-0", {12, 4}: "outside the log of t-0", {21, 15}: "where the log ends at 20",
	} {
		here := lag.Positions{}
		if offsets[1] != none {
			here[t0] = offsets[1]
		}
		if _, got := healthy().checkOffsets("g", lag.Positions{t0: offsets[0]}, here); (len(got) == 0) != (want == "") || !strings.Contains(strings.Join(got, ";"), want) {
			t.Errorf("offsets %v: got %q, want %q", offsets, got, want)
		}
	}
}

func TestCheckOffsets_SuggestsNoResetInLocalTopic(t *testing.T) {
	o := healthy()
	o.copies["t"] = copyEntry{Problem: "this cluster has a topic with that name"}
	if untranslated, got := o.checkOffsets("g", lag.Positions{t0: 10}, nil); untranslated != 1 || len(got) > 0 {
		t.Errorf("got %d untranslated partitions and %q", untranslated, got)
	}
}

func FuzzParseRegistry(f *testing.F) {
	f.Add("copy t old", `{"sourceId":"S","targetId":"T","passed":{"0":7}}`)
	f.Add("gap t old 3", `{"from":1,"to":2,"copyEnd":3}`)
	f.Fuzz(func(t *testing.T, key, value string) {
		r, err := parseRegistry(map[string]string{key: value}, "old")
		if n := len(r.copies) + len(r.gaps); err == nil && (n > 1 || n == 1 && !strings.Contains(key, " old")) {
			t.Errorf("%q yields the entries %+v", key, r)
		}
		if found := stringAt([]byte(value), len(key)%3); !strings.Contains(value, found) {
			t.Errorf("found %q in %q", found, value)
		}
	})
}

func TestAddTopics_OpenTransactionIsActivity(t *testing.T) {
	var s Status
	ranges := map[lag.Partition]lag.Range{{Topic: "t"}: {End: 5, High: 9}}
	if s.addTopics(ranges, ranges, nil); !s.Topics[0].Active {
		t.Errorf("got %+v", s.Topics)
	}
}

func TestDecide(t *testing.T) {
	idle := []Topic{{Name: "t"}}
	for want, s := range map[string]Status{
		"":                   {Topics: idle, Groups: []Group{{Name: "g", SourceLag: 5, TargetLag: 9}}},
		"still writing to t": {Topics: []Topic{{Name: "t", Active: true}}},
		"records of t":       {Topics: []Topic{{Name: "t", Lag: 1}}},
		"consumers of g":     {Topics: idle, Groups: []Group{{Name: "g", Active: true}}},
	} {
		if s.decide(); s.CaughtUp != (want == "") || !strings.Contains(strings.Join(s.Blockers, ";"), want) {
			t.Errorf("got caughtUp=%t because of %q, want %q", s.CaughtUp, s.Blockers, want)
		}
	}
}

func TestCheckTopics_SkippedByDefault(t *testing.T) {
	others := []string{
		"orders-internal", "heartbeats", "audit.internal", "users.replica", "__consumer_offsets", "weir-verify",
		"connect-offsets", connector.ConfigsTopic, "mm2-offset-syncs.eu.internal", "eu.checkpoints.internal",
	}
	for _, c := range []struct{ pattern, exclude, want string }{
		{".*", "", "skip audit.internal, heartbeats, orders-internal, users.replica in the source"},
		{"t|orders.*", "", "skip orders-internal in the source"},
		{"t", "", ""},
		{".*", "[^t].*", ""},
	} {
		o, s := healthy(), Status{}
		o.Topics = []string{c.pattern}
		o.Config = map[string]string{"topics.exclude": c.exclude}
		o.source.others = others
		s.checkTopics(o)
		if got := strings.Join(s.Blockers, ";"); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s without %q: got %q, want %q", c.pattern, c.exclude, got, c.want)
		}
	}
}
