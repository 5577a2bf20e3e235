package kafkatest

import (
	"time"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

// QuorumView returns a view with the given voters, of which the first is the leader. behind holds their lag by
// ID.
func QuorumView(behind map[int32]time.Duration, voters ...int32) cluster.View {
	v := View()
	v.Quorum, v.Controller = &adminapi.Quorum{Leader: voters[0]}, voters[0]
	for _, id := range voters {
		v.Quorum.Voters = append(v.Quorum.Voters, adminapi.QuorumReplica{ID: id, Behind: behind[id]})
	}
	return v
}

// Replicated returns partition t-0 with the given replicas and ISR.
func Replicated(replicas, insync []int32) cluster.Partition {
	return Partition(func(p *cluster.Partition) { p.Replicas, p.ISR, p.MinISR = replicas, insync, 1 })
}

// Offline returns partition t-0 as a KRaft controller describes it when its ISR is empty.
func Offline(replicas, elr, lastKnown []int32) cluster.Partition {
	p := Replicated(replicas, nil)
	p.Leader = -1
	p.SetEligible(adminapi.Eligible{Leaders: elr, LastKnown: lastKnown})
	return p
}

// CanaryPartition returns a single-replica canary partition, as left behind by a killed run.
func CanaryPartition(broker int32) cluster.Partition {
	p := Replicated([]int32{broker}, []int32{broker})
	p.Topic = cluster.ReceiptPrefix + "x"
	return p
}

// Partition returns partition t-0 with replicas 1, 2 and 3 and min.insync.replicas=2, modified by change if it
// is not nil.
func Partition(change func(*cluster.Partition)) cluster.Partition {
	p := cluster.Partition{Topic: "t", Leader: 1, Replicas: []int32{1, 2, 3}, ISR: []int32{1, 2, 3}, MinISR: 2}
	if change != nil {
		change(&p)
	}
	return p
}

func View(p ...cluster.Partition) cluster.View {
	return cluster.View{
		Controller: 2,
		Brokers:    map[int32]string{1: "a:9092", 2: "b:9092", 3: "c:9092"},
		Partitions: p,
	}
}
