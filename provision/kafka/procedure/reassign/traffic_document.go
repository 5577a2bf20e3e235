package reassign

import (
	"cmp"
	"fmt"
	"slices"

	"weir/provision/kafka/cluster"
	"weir/provision/message/phrase"
)

// Traffic describes the sample on which a plan is based.
type Traffic struct {
	// Seconds is the duration of the sample.
	Seconds float64 `json:"seconds"`
	// Idle is true if there was too little traffic to affect the plan.
	Idle bool `json:"idle"`
	// Mean is the mean traffic of the brokers that are neither demoted nor cordoned, after the moves.
	Mean Rate `json:"mean"`
	// Hot lists the partitions that exceed the mean by more than 10% on their own, starting with the busiest.
	Hot []HotPartition `json:"hotPartitions,omitempty"`
}

// HotPartition is a partition that is too busy to balance.
type HotPartition struct {
	Topic string `json:"topic"`
	ID    int32  `json:"id"`
	Rate
}

// ByTraffic reports whether traffic affected the plan.
func (d Document) ByTraffic() bool { return d.Traffic != nil && !d.Traffic.Idle }

// addTraffic adds the traffic of each broker to a document. leaders are the brokers among which it is balanced.
func (d *Document) addTraffic(v cluster.View, sample *Sample, leaders []int32, idle bool) {
	before, after, moves := map[int32]Rate{}, map[int32]Rate{}, byPartition(d.Moves)
	displaced := 0
	for _, p := range v.Partitions {
		rate, leader := sample.Rates[p.Key()], p.Replicas[0]
		before[leader] = before[leader].Plus(rate)
		if m, moved := moves[p.Key()]; moved {
			leader = m.To[0]
		} else if p.Displaced() && rate.Total() > 0 && !v.Demoted(leader) {
			displaced++
		}
		after[leader] = after[leader].Plus(rate)
	}
	for i, b := range d.Brokers {
		d.Brokers[i].TrafficBefore, d.Brokers[i].TrafficAfter = new(before[b.Broker]), new(after[b.Broker])
	}
	d.Traffic = &Traffic{Seconds: sample.Duration.Seconds(), Idle: idle}
	for _, id := range leaders {
		n := float64(len(leaders))
		d.Traffic.Mean = d.Traffic.Mean.Plus(Rate{WriteBytes: after[id].WriteBytes / n, ReadBytes: after[id].ReadBytes / n})
	}
	if idle {
		return
	}
	d.warnOfPeaks(v, sample, leaders, after)
	if displaced > 0 {
		d.warn("the plan assumes preferred leaders, but other brokers lead %s with traffic; run `ops topic elect`", phrase.Count(displaced, "partition"))
	}
	if sample.GroupsErr != nil {
		d.warn("the plan ignores the reads of some consumer groups: %v", sample.GroupsErr)
	}
}

// warnOfPeaks names the hot partitions, or otherwise the busiest broker if it stays above the tolerance.
func (d *Document) warnOfPeaks(v cluster.View, sample *Sample, leaders []int32, after map[int32]Rate) {
	t := d.Traffic
	relative := func(r Rate) float64 { return demandOf(r).over(demandOf(t.Mean)).peak() }
	for _, p := range v.Partitions {
		if rate := sample.Rates[p.Key()]; relative(rate) > trafficTolerance {
			t.Hot = append(t.Hot, HotPartition{p.Topic, p.ID, rate})
		}
	}
	slices.SortStableFunc(t.Hot, func(a, b HotPartition) int { return cmp.Compare(relative(b.Rate), relative(a.Rate)) })
	for _, p := range t.Hot[:min(len(t.Hot), maxNamed)] {
		d.warn("partition %s-%d is too hot to balance: its writes of %s and reads of %s are %.1f times a broker's mean; spread its records over more partitions",
			p.Topic, p.ID, phrase.Rate(p.WriteBytes), phrase.Rate(p.ReadBytes), relative(p.Rate))
	}
	busiest := slices.MaxFunc(leaders, func(a, b int32) int { return cmp.Compare(relative(after[a]), relative(after[b])) })
	if load := relative(after[busiest]); len(t.Hot) == 0 && load > trafficTolerance {
		d.warn("broker %d stays %.0f%% above the mean traffic, because the busy partitions are too few or cannot move", busiest, 100*(load-1))
	}
}

func (d *Document) warn(format string, args ...any) {
	d.Warnings = append(d.Warnings, fmt.Sprintf(format, args...))
}
