package doctor

import (
	"strings"

	"weir/ops/internal/inspect/status"
)

// Maintenance records advice for each broker in maintenance, so that it is not forgotten.
func (r *Report) Maintenance(k *status.Kafka) {
	for _, s := range k.InMaintenance() {
		machine := k.Machine(s.Broker)
		r.add("cluster", "maintenance", Advice, status.DescribeMaintenance(s.Demotion, machine), "once the work is done, run `ops maintenance disable "+machine+"`")
		if len(s.Refilled) > 0 {
			found, next, _ := strings.Cut(s.DescribeRefilled(), "; ")
			r.add("cluster", "maintenance", Advice, found, next)
		}
	}
}
