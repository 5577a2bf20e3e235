package topics

import (
	"context"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/cluster"
)

// CountRecords returns the number of offsets in a topic, which includes transaction markers and the gaps of compaction. known is
// false unless every partition's leader responds.
func CountRecords(ctx context.Context, admin *cluster.Admin, topic string) (records int64, known bool) {
	ctx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	v, err := admin.TopicView(ctx, topic)
	if err != nil || len(v.Partitions) == 0 {
		return 0, false
	}
	starts, ends := admin.LeaderOffsets(ctx, v, v.Partitions, sarama.OffsetOldest), admin.LeaderOffsets(ctx, v, v.Partitions, sarama.OffsetNewest)
	for partition, end := range ends {
		records += end - starts[partition]
	}
	return records, len(starts) == len(v.Partitions) && len(ends) == len(v.Partitions)
}
