package status

import (
	"context"
	"fmt"

	"weir/ops/connect"
	"weir/ops/topics/topic"
	"weir/ops/ui/table"
	"weir/provision/monitoring"
	"weir/provision/timeout"
)

// shares has what each broker keeps, by id, and in how many days its disks are full, by machine.
type diskUsage struct {
	disks map[int32]topic.Disk
	days  map[string]float64
}

// askShares leaves out what is not told.
func queryDiskUsage(ctx context.Context, s *connect.Session) (all diskUsage) {
	if s.Cluster.Kafka == nil {
		return all
	}
	ctx, cancel := timeout.Limit(ctx, brokerTimeout)
	defer cancel()
	addresses := map[int32]string{}
	for machine, id := range s.Cluster.Kafka.Brokers {
		if address, err := s.BrokerAddress(machine); err == nil {
			addresses[id] = address
		}
	}
	all.disks, _ = topic.Sizes(ctx, s, addresses) // who does not answer is told elsewhere
	if m := s.Cluster.Monitoring; m != nil {
		all.days, _ = monitoring.UntilFull(ctx, s, m.Address) // as here
	}
	return all
}

func (b *Broker) fillDiskUsage(from diskUsage) {
	for _, r := range from.disks[b.ID].Partitions {
		b.DataBytes += r.Bytes
	}
	for _, dir := range from.disks[b.ID].Dirs {
		b.DiskBytes += max(0, dir.TotalBytes)
	}
	if days, watched := from.days[b.Machine]; watched {
		b.FullInDays = &days
	}
}

// data says how much the broker keeps, and which part of its disks that is.
func (b Broker) data() string {
	switch {
	case b.DiskBytes > 0:
	case b.DataBytes > 0: // as before Kafka 3.3
		return table.Bytes(b.DataBytes)
	default:
		return "-"
	}
	return fmt.Sprintf("%s, %.0f %%", table.Bytes(b.DataBytes), 100*float64(b.DataBytes)/float64(b.DiskBytes))
}

// fullIn says when the broker's disks are full.
func (b Broker) fullIn() string {
	switch {
	case b.FullInDays == nil:
		return "-"
	case *b.FullInDays >= 365:
		return "over a year"
	case *b.FullInDays < 1:
		return "less than a day"
	}
	return fmt.Sprintf("%.0f days", *b.FullInDays)
}
