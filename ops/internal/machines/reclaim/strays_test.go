package reclaim

import (
	"errors"
	"io"
	"testing"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
)

func TestCheckStray(t *testing.T) {
	type state struct {
		storage.Stray
		partition cluster.Partition
		has       bool
		err       error
	}
	for name, c := range map[string]struct {
		change func(*state)
		want   error
	}{
		"reassigned":                  {func(*state) {}, nil},
		"deleted and recreated":       {func(s *state) { s.TopicID[0], s.TopicDeleted = 2, true }, nil},
		"empty":                       {func(s *state) { s.Stray = storage.Stray{} }, nil},
		"no topic id":                 {func(s *state) { s.TopicID[0], s.partition.TopicID[0] = 0, 0 }, errNoTopicID},
		"the metadata lost the topic": {func(s *state) { s.TopicID[0] = 2 }, errNoDeletion},
		"the metadata lost partition": {func(s *state) { s.Partition = 1 }, errNoDeletion},
		"offline":                     {func(s *state) { s.partition.Leader = -1 }, errUnderReplicated},
		"under-replicated":            {func(s *state) { s.partition.ISR = []int32{1} }, errUnderReplicated},
		"unknown end":                 {func(s *state) { s.End = 0 }, errUnreadable},
		"unclean election":            {func(s *state) { s.has = false }, errDiverged},
		"the deletion was undone":     {func(s *state) { s.TopicDeleted, s.has = true, false }, errDiverged},
		"the leader does not respond": {func(s *state) { s.err = io.EOF }, io.EOF},
	} {
		s := state{
			Stray:     storage.Stray{Bytes: 100, TopicID: [16]byte{1}, End: 10},
			partition: cluster.Partition{TopicID: [16]byte{1}, Leader: 1, Replicas: []int32{1, 2}, ISR: []int32{1, 2}}, has: true,
		}
		c.change(&s)
		got := checkStray(s.Stray, cluster.View{Partitions: []cluster.Partition{s.partition}}, func(cluster.Partition) (bool, error) { return s.has, s.err })
		if !errors.Is(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestPlan_Strays(t *testing.T) {
	const gib = 1 << 30
	for name, c := range map[string]struct {
		free             int64
		running          bool
		kept             error
		strays, replicas int
		restarts         bool
	}{
		"a running broker keeps running":   {gib, true, nil, 1, 0, false},
		"a stray is deleted first":         {0, false, nil, 1, 0, true},
		"a stray that is kept frees none":  {0, false, errDiverged, 0, 1, true},
		"a stopped broker with free space": {20 * gib, false, nil, 0, 0, false},
	} {
		cluster := oneCopy()
		if c.running {
			cluster.View.Brokers = map[int32]string{3: "m3:9092"}
		}
		cluster.strays = []Stray{{storage.Stray{Dir: "/a", Bytes: 20 * gib}, c.kept}}
		p := cluster.plan([]storage.FileSystem{{Dirs: []string{"/a"}, Total: 100 * gib, Free: c.free}},
			[]storage.Replica{{Dir: "/a", Name: "t-0", Bytes: 50 * gib}}, map[string]int64{"t-0": gib})
		if len(p.StrayDeletions()) != c.strays || len(p.Deletions()) != c.replicas || p.Restarts() != c.restarts {
			t.Errorf("%s: got %v, the replicas %v and a restart: %t", name, p.StrayDeletions(), p.Deletions(), p.Restarts())
		}
	}
}
