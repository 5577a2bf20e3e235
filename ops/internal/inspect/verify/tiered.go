package verify

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/ops/internal/inspect/verify/report"
	"weir/provision/kafka"
)

// evalTieredStorage reports the tiered topics if a broker runs without tiered storage. Such a broker serves only the
// local part of their logs, without any error.
func evalTieredStorage(s settings) (f []report.Finding) {
	machines := strings.Join(slices.Sorted(slices.Values(s.untiered)), ", ")
	for _, topic := range slices.Sorted(maps.Keys(s.topics)) {
		if machines != "" && kafka.IsTrue(s.topics[topic].effective[kafka.TieredTopicKey]) {
			f = append(f, report.Finding{
				Topic: topic, Machine: machines, Found: fmt.Sprintf("topic %s uses tiered storage, which is disabled on %s, so its offloaded records are unreadable", topic, machines),
				Expected: kafka.TieredStorageKey + "=true on every broker", Next: "restore the plugin and its settings, and run `ops up` (docs/plugins.md#tiered-storage)",
				NamesMachine: true,
			})
		}
	}
	return f
}
