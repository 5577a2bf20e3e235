package status

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/demotion"
)

// readDemotions queries the broker that supplied the view. It finds none if the query fails.
func (k *Kafka) readDemotions(ctx context.Context, s *opsconn.Session, view cluster.View) {
	if i := freshestBroker(k.Brokers, k.quorum); i >= 0 && s.RequireFeature(kafka.DemoteBroker.Needs) == nil {
		view, _ = s.Read(ctx, view, cluster.Demotions, map[int32]string{k.Brokers[i].ID: k.Brokers[i].Address})
		k.Demotions = demotion.States(view)
	}
}

// InMaintenance returns the declared brokers that an operator has demoted.
func (k *Kafka) InMaintenance() []demotion.State {
	if k == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(k.Demotions), func(s demotion.State) bool { return s.Kind != cluster.Maintenance || k.Machine(s.Broker) == "" })
}

// DescribeMaintenance states in one line who has enabled the maintenance of a broker, when and why.
func DescribeMaintenance(d cluster.Demotion, machine string) string {
	text := fmt.Sprintf("broker %d on %s is in maintenance, enabled by %s at %s", d.Broker, machine, d.By, d.Since.Format(time.RFC3339))
	if d.Reason != "" {
		text += ": " + d.Reason
	}
	return table.Printable(text)
}

func writeMaintenance(w io.Writer, k *Kafka) {
	for _, s := range k.InMaintenance() {
		fmt.Fprintf(w, "\n%s\n", DescribeMaintenance(s.Demotion, k.Machine(s.Broker)))
		for _, partitions := range demotion.Describe(s.Unmovable) {
			fmt.Fprintln(w, "  it still leads", table.Printable(partitions))
		}
		if len(s.Refilled) > 0 {
			fmt.Fprintln(w, " ", table.Printable(s.DescribeRefilled()))
		} else if s.Drained {
			fmt.Fprintln(w, "  it is drained, and receives no replicas")
		}
	}
}
