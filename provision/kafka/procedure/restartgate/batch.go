package restartgate

import (
	"fmt"
	"slices"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/cluster"
)

// Batching lets brokers that share no partition restart together. With the zero value, each restarts individually.
type Batching struct {
	// Max is the declared limit on the size of a batch.
	Max int
	// Excluded gives the reason for each machine that must not be in a batch because of something other than its broker.
	Excluded map[string]string
}

// hostsVoter is the reason why the machine of a voter is not in a batch.
const hostsVoter = "it hosts a voter"

// maxBatchSize leaves at least half of the brokers running, even if they have no partitions yet, because clients need
// them for metadata and for new topics.
func (r Roll) maxBatchSize() int { return min(r.Batching.Max, len(r.Brokers)/2) }

// inBatches groups an order into batches. Each begins with the first remaining machine, and takes the next ones that fit.
// The result for the machines that remain after a batch is therefore the rest of the same plan.
func (r Roll) inBatches(v cluster.View, turns []rollout.Turn) (all []rollout.Turn) {
	if r.maxBatchSize() < 2 {
		return turns
	}
	rest, sharing, number := slices.Clone(turns), v.Sharing(), 0
	for i, t := range rest {
		if t.Why == "" { // machines that go first or last already have a reason to join no batch
			rest[i].Why = r.whyUnbatched(v, t.Machine)
		}
	}
	for len(rest) > 0 {
		var batch rollout.Batch
		if batch, rest = r.takeBatch(v, sharing, rest); len(batch) > 1 {
			number++
			for i := range batch {
				batch[i].Batch = number
			}
		}
		all = append(all, batch...)
	}
	return all
}

// whyUnbatched returns the reason why a machine cannot be in any batch, or "".
func (r Roll) whyUnbatched(v cluster.View, machine string) string {
	id := r.Brokers[machine]
	_, hasController := r.Controllers[machine]
	_, declaredVoter := r.voters()[id]
	switch {
	case v.Votes(id) || hasController || declaredVoter && r.Admin.Version().UsesKRaft():
		return hostsVoter
	case r.AllowUnderReplicated && slices.ContainsFunc(v.Partitions, func(p cluster.Partition) bool { return p.UnderReplicated() && slices.Contains(p.Replicas, id) }):
		return "its broker has an under-replicated partition"
	}
	return r.Batching.Excluded[machine]
}

// takeBatch splits off the batch of the first turn. Turns with a reason join no batch. A batch stays within one rack, so that
// it also shares no partition of a topic that Kafka places while the brokers are stopping.
func (r Roll) takeBatch(v cluster.View, sharing cluster.Sharing, turns []rollout.Turn) (batch rollout.Batch, rest []rollout.Turn) {
	batch = rollout.Batch{turns[0]}
	if turns[0].Why != "" {
		return batch, turns[1:]
	}
	rack, obstacle := v.Racks[r.Brokers[turns[0].Machine]], ""
	for _, t := range turns[1:] {
		if t.Why != "" || len(batch) == r.maxBatchSize() || v.Racks[r.Brokers[t.Machine]] != rack {
			rest = append(rest, t)
		} else if p, shares := r.sharedWith(sharing, batch, t.Machine); !shares {
			batch = append(batch, t)
		} else if rest = append(rest, t); obstacle == "" {
			obstacle = fmt.Sprintf("it shares partition %s with %s", p, t.Machine)
		}
	}
	if len(batch) == 1 {
		batch[0].Why = obstacle
	}
	return batch, rest
}

// sharedWith returns a partition that a machine's broker shares with any broker of a batch.
func (r Roll) sharedWith(sharing cluster.Sharing, batch rollout.Batch, machine string) (p cluster.Partition, found bool) {
	for _, t := range batch {
		if p, found = sharing.Shared(r.Brokers[t.Machine], r.Brokers[machine]); found {
			break
		}
	}
	return p, found
}
