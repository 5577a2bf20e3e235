package trim

import (
	"slices"
	"strings"
	"testing"

	"weir/ops/internal/topics/group"
	"weir/provision/kafka/data/storage"
)

// groupAt returns an inactive group with the given offsets on the partitions of topic logs.
func groupAt(name string, offsets ...int64) group.Description {
	g := group.Description{Name: name, State: "Empty", Partitions: []group.Partition{{Topic: "other"}}}
	for id, offset := range offsets {
		g.Partitions = append(g.Partitions, group.Partition{Topic: "logs", ID: int32(id), Committed: offset})
	}
	return g
}

func TestPlan_NamesTheGroupsBehindTheCut(t *testing.T) {
	p := Plan{Request: Request{Topic: "logs"}, changes: []change{{cuts: []storage.Cut{{Replica: storage.Replica{Name: "logs-1"}, Offset: 100}}}}}
	safe := []group.Description{groupAt("at-the-cut", 0, 100), groupAt("unrelated"), groupAt("no-commit", -1, -1)}
	all := append([]group.Description{groupAt("slow", 500, 99)}, safe...)
	for _, c := range []struct {
		groups   []group.Description
		complete bool
		want     string
	}{
		{safe, true, ""},
		{all, true, "are behind the cut: slow; a consumer with auto.offset.reset=latest"},
		{all, false, "others may be that cannot be read until the brokers run: slow;"},
		{nil, false, "cannot be read until the brokers run, and any of them may be behind the cut"},
	} {
		got := p.groupWarning(consumers{"logs", c.groups, map[int32]int64{}}, c.complete)
		if !strings.Contains(got, c.want) || strings.Contains(got, "stop the consumers") != (c.want != "") {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestResets(t *testing.T) {
	active, share := groupAt("active", 200, 200), groupAt("share", 0, 0)
	active.State, share.Type = "Stable", group.Share
	c := consumers{"logs", []group.Description{
		groupAt("slow", 0, 200), groupAt("one partition", 0), groupAt("odd`\x00", 0, 0), groupAt("ahead", 100, 200), share, active,
	}, map[int32]int64{0: 100, 1: 100}}
	want := []string{
		"`ops group reset slow --topic logs --shift=0`", "`ops group reset 'one partition' --shift=0`", "`ops group reset GROUP --topic logs --shift=0`",
		"`ops group reset active --topic logs --to-earliest`",
	}
	for deleted, want := range map[bool][]string{true: want, false: want[:3]} {
		if got := c.resets(deleted); !slices.EqualFunc(got, want, strings.HasSuffix) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
