package verify

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/ops/internal/inspect/status"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/remote"
)

// rebalanceHint lists the brokers that hold no replica of a declared topic that has enough replicas for every
// broker, followed by the command to rebalance it. This is not a failure, because existing replicas do not move
// to a new broker automatically.
func rebalanceHint(c inventory.Cluster, topics []status.Topic, demoted ...int32) string {
	var idle []int32
	var affected []string
	for _, t := range topics {
		hasReplica, replicas := map[int32]bool{}, 0
		for _, p := range t.Observed {
			replicas += len(p.Replicas)
			for _, id := range p.Replicas {
				hasReplica[id] = true
			}
		}
		if !t.Declared || replicas < len(c.Kafka.Brokers) {
			continue
		}
		for id := range maps.Values(c.Kafka.Brokers) {
			if !hasReplica[id] && !slices.Contains(demoted, id) {
				idle, affected = append(idle, id), append(affected, t.Name)
			}
		}
	}
	if len(idle) == 0 {
		return ""
	}
	slices.Sort(idle)
	slices.Sort(affected)
	affected = slices.Compact(affected)
	return fmt.Sprintf("; %s no replicas of %s yet; next: %s", brokersHave(slices.Compact(idle)), strings.Join(affected, ", "), reassignCommand(c, affected...))
}

func brokersHave(ids []int32) string {
	if len(ids) == 1 {
		return fmt.Sprintf("broker %d has", ids[0])
	}
	return "brokers " + commas(ids) + " have"
}

func commas(ids []int32) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(ids), "[]"), " ", ",")
}

// reassignCommand returns the command that reassigns topics across all declared brokers. Brokers without the
// admin protocol need Kafka's own tools, so for them it returns the command that describes the first topic.
func reassignCommand(c inventory.Cluster, topics ...string) string {
	if !kafka.VersionOrDefault(c.Kafka.Version).Features.Has(kafka.AdminProtocol) {
		return describe(c, topics[0])
	}
	return "`ops topic reassign " + remote.QuoteAll(topics...) + " --to " + commas(slices.Sorted(maps.Values(c.Kafka.Brokers))) + "`"
}
