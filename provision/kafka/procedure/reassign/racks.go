package reassign

import (
	"fmt"
	"maps"
	"slices"

	"weir/provision/message/phrase"
)

// rackWarnings describes the moves after which a partition is less protected against the loss of a rack.
func rackWarnings(racks map[int32]string, moves []Move) (warnings []string) {
	byOutcome := map[string][]string{}
	for _, m := range moves {
		before, after := countRacks(racks, m.From), countRacks(racks, m.To)
		if len(after) == 0 || after[""] > 0 || len(after) == len(m.To) {
			continue
		}
		// The metadata omits the rack of a broker that is down. Count the unknown rack as a separate one only if
		// the move puts all replicas in a single rack, because only that outcome deserves a warning even if the
		// assumption is wrong.
		if len(after) > 1 {
			delete(before, "")
		}
		var outcome string
		switch {
		case len(after) == 1 && len(before) > 1:
			outcome = "will have all replicas in rack " + racks[m.To[0]]
		case len(after) < len(before):
			outcome = fmt.Sprintf("will span %d racks instead of %d", len(after), len(before))
		case len(m.To) <= len(m.From) && !slices.ContainsFunc(m.From, func(id int32) bool { return racks[id] == "" }) && maxCount(after) > maxCount(before):
			outcome = fmt.Sprintf("will have %d replicas in one rack instead of %d", maxCount(after), maxCount(before))
		default:
			continue
		}
		byOutcome[outcome] = append(byOutcome[outcome], m.String())
	}
	for _, outcome := range slices.Sorted(maps.Keys(byOutcome)) {
		warnings = append(warnings, fmt.Sprintf("reduced rack fault tolerance: %s %s", phrase.JoinTruncated(byOutcome[outcome], maxNamed), outcome))
	}
	return warnings
}

// countRacks returns the number of replicas in each rack; "" counts those whose rack is unknown.
func countRacks(racks map[int32]string, replicas []int32) map[string]int {
	counts := map[string]int{}
	for _, id := range replicas {
		counts[racks[id]]++
	}
	return counts
}

func maxCount(counts map[string]int) int { return slices.Max(slices.Collect(maps.Values(counts))) }
