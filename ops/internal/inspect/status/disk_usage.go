package status

import (
	"context"
	"fmt"
	"sync"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
	"weir/provision/remote/timeout"
)

// diskUsage holds each broker's log directory usage by ID, and the days until its disks are full by machine.
type diskUsage struct {
	disks map[int32]topic.Disk
	days  map[string]float64
}

// queryDiskUsage collects disk usage and omits whatever cannot be queried.
func queryDiskUsage(ctx context.Context, s *opsconn.Session) (all diskUsage) {
	if s.Cluster.Kafka == nil {
		return all
	}
	ctx, cancel := timeout.Limit(ctx, brokerTimeout)
	defer cancel()
	var wg sync.WaitGroup // a lost machine uses up the timeout of either query
	wg.Go(func() { all.days = daysUntilFull(ctx, s) })
	all.disks, _ = topic.Sizes(ctx, s, s.BrokerAddresses()) // unresponsive brokers are reported elsewhere
	wg.Wait()
	return all
}

func (b *Broker) fillDiskUsage(from diskUsage) {
	b.DataBytes = from.disks[b.ID].Used()
	for _, dir := range from.disks[b.ID].Dirs {
		b.DiskBytes += max(0, dir.TotalBytes)
	}
	if days, watched := from.days[b.Machine]; watched {
		b.FullInDays = &days
	}
}

// data formats the size of the broker's data and the percentage of its disks that the data occupies.
func (b Broker) data() string {
	switch {
	case b.DiskBytes > 0:
	case b.DataBytes > 0: // brokers before Kafka 3.3 do not report disk capacity
		return table.Bytes(b.DataBytes)
	default:
		return "-"
	}
	return fmt.Sprintf("%s, %.0f%% of disk", table.Bytes(b.DataBytes), 100*float64(b.DataBytes)/float64(b.DiskBytes))
}

// fullIn formats the time until the broker's disks are full.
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
