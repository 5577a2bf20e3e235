package verify

import (
	"weir/ops/internal/murmur"
)

// javaPartition returns the partition that Kafka's Java producer chooses for key.
func javaPartition(key []byte, partitions int) int32 { return murmur.Partition(key, partitions) }
