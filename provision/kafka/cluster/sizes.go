package cluster

import (
	"context"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/reply"
)

// Logs describes the replicas of a broker that has responded.
type Logs struct {
	// Sizes is keyed by partition. A replica that the broker has not created yet is missing.
	Sizes map[string]int64
	// Offline lists the broker's failed log directories.
	Offline []string
}

// LogSizes queries one broker for the sizes of some replicas in bytes. The result is zero if that fails.
func (a *Admin) LogSizes(ctx context.Context, address string, partitions []Partition) Logs {
	disk, err := adminapi.WithConn(ctx, a.access.Config(ctx), address, func(b *sarama.Broker) (adminapi.Disk, error) { return adminapi.ReadDisk(b, keys(partitions)...) })
	if err != nil {
		return Logs{}
	}
	found := Logs{Sizes: map[string]int64{}}
	for _, dir := range disk.Dirs {
		if dir.Error == sarama.ErrKafkaStorageError.Error() {
			found.Offline = append(found.Offline, remote.Plain(reply.Clip(dir.Path)))
		}
	}
	for p, replica := range disk.Partitions {
		found.Sizes[p.String()] = replica.Bytes
	}
	return found
}

// LeaderSizes returns the size in bytes of each partition on its leader. It omits a partition whose leader does not report one.
func (a *Admin) LeaderSizes(ctx context.Context, v View, partitions []Partition) map[string]int64 {
	if !a.version.Features.Has(kafka.AdminProtocol) {
		return nil
	}
	return fromLeaders(v, partitions, func(address string, led []Partition) map[string]int64 { return a.LogSizes(ctx, address, led).Sizes })
}

// fromLeaders queries the leaders concurrently, and returns the value that each reports for the partitions that it leads.
func fromLeaders(v View, partitions []Partition, query func(address string, led []Partition) map[string]int64) map[string]int64 {
	led, values := map[int32][]Partition{}, map[string]int64{}
	for _, p := range partitions {
		if _, registered := v.Brokers[p.Leader]; registered {
			led[p.Leader] = append(led[p.Leader], p)
		}
	}
	leaders := slices.Collect(maps.Keys(led))
	for i, found := range parallel.Map(leaders, func(id int32) map[string]int64 { return query(v.Brokers[id], led[id]) }) {
		for _, p := range led[leaders[i]] {
			if value, known := found[p.String()]; known {
				values[p.String()] = value
			}
		}
	}
	return values
}
