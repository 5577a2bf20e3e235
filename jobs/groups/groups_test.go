package groups

import (
	"fmt"
	"strings"
	"testing"

	"weir/provision/kafka/client/rawrequest"
)

func TestLag_CountsOnlyRetainedRecords(t *testing.T) {
	for _, c := range []struct {
		name                               string
		committed, shareLag, earliest, end int64
		lag, expired                       int64
		err                                error
	}{
		{"some are read", 10, Unknown, 0, 1000, 990, 0, nil},
		{"the rest was deleted", 10, Unknown, 1000, 1000, 0, 990, nil},
		{"some of the rest was deleted", 10, Unknown, 900, 1000, 100, 890, nil},
		{"nothing is committed", Unknown, Unknown, 200, 1000, 800, 0, nil},
		{"the topic was recreated", 10, Unknown, 0, 2, Unknown, 0, ErrBeyondEnd},
		{"a share group with records acknowledged out of order", 10, 3, 0, 1000, 3, 0, nil},
		{"a share group behind the start", 10, 990, 900, 1000, 100, 890, nil},
	} {
		p := newPartition(rawrequest.Partition{}, c.committed, c.shareLag)
		p.setLog(rawrequest.Log{Earliest: c.earliest, Stable: c.earliest, Latest: c.end})
		if p.Lag != c.lag || p.Expired != c.expired || p.Err != c.err {
			t.Errorf("%s: got lag %d, expired %d, %v; want %d, %d, %v", c.name, p.Lag, p.Expired, p.Err, c.lag, c.expired, c.err)
		}
	}
}

func TestComplete_ListsConsumedPartitions(t *testing.T) {
	c := Cluster{Topics: map[string]int32{"a": 2, "b": 2}}
	onA := newMember("m", "", "", []string{"a"})
	onA.assign("a", []int32{1})
	for _, test := range []struct {
		name    string
		members []Member
		want    string
	}{
		{"no members", nil, "b-0 at 5, b-1 at -1"},
		{"a member that has left b", []Member{onA}, "a-0 at -1, a-1 at -1 for m, b-0 at 5 unsubscribed"},
		{"another member with an unknown subscription", []Member{onA, newMember("n", "", "", nil)}, "a-0 at -1, a-1 at -1 for m, b-0 at 5, b-1 at -1"},
	} {
		g := Group{Members: test.members, Partitions: []Partition{newPartition(rawrequest.Partition{Topic: "b"}, 5, Unknown)}}
		c.complete(&g)
		var got []string
		for _, p := range g.Partitions {
			text := fmt.Sprintf("%s at %d", p.Partition, p.Committed)
			if p.Member != nil {
				text += " for " + p.Member.ID
			}
			if p.Unsubscribed {
				text += " unsubscribed"
			}
			got = append(got, text)
		}
		if text := strings.Join(got, ", "); text != test.want {
			t.Errorf("%s: got %s, want %s", test.name, text, test.want)
		}
	}
}
