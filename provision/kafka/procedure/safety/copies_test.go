package safety

import (
	"errors"
	"testing"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
)

// oneCopy returns broker 3's view of partition t-0, which brokers 1 and 2 have in sync.
func oneCopy(change func(p *cluster.Partition, logs map[int32]cluster.Copy)) Copies {
	p := cluster.Partition{Topic: "t", Leader: 1, Replicas: []int32{1, 2, 3}, ISR: []int32{1, 2}}
	logs := map[int32]cluster.Copy{1: {End: 100}, 2: {End: 100}}
	change(&p, logs)
	return Copies{
		Broker: 3, Partitions: map[string]cluster.Partition{p.String(): p},
		Logs: map[string]map[int32]cluster.Copy{p.String(): logs}, Committed: map[string]int64{"t-0": 90},
	}
}

func TestCheckDeletable(t *testing.T) {
	type logs = map[int32]cluster.Copy
	for _, c := range []struct {
		name   string
		change func(*cluster.Partition, logs)
		want   error
	}{
		{"two copies", func(*cluster.Partition, logs) {}, nil},
		{"one copy", func(p *cluster.Partition, _ logs) { p.ISR = []int32{1} }, nil},
		{"the topic is unknown", func(p *cluster.Partition, _ logs) { p.Topic = "other" }, errUnknown},
		{"no leader", func(p *cluster.Partition, _ logs) { p.Leader, p.ISR = -1, nil }, errLastCopy},
		{"the leader does not respond", func(_ *cluster.Partition, l logs) { delete(l, 1) }, errLastCopy},
		{"the leader lacks committed records", func(_ *cluster.Partition, l logs) { l[1] = cluster.Copy{End: 89} }, errLastCopy},
		{"eligible leader replica", func(p *cluster.Partition, _ logs) { p.ISR, p.ELR = []int32{1}, []int32{3} }, errEligible},
		{"another leader than was scanned", func(p *cluster.Partition, _ logs) { p.Leader = 2 }, errNoSource},
		{"still in the ISR", func(p *cluster.Partition, _ logs) { p.ISR = p.Replicas }, errInSync},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := oneCopy(c.change).CheckDeletable([]storage.Replica{{Name: "t-0"}}, map[string][]int32{"t-0": {1}}); !errors.Is(got, c.want) {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}
