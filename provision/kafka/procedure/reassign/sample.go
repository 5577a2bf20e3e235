package reassign

import (
	"context"
	"time"

	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
)

// Rate is the traffic of a partition or of a set of partitions, per second. Bytes are counted as stored, after compression.
type Rate struct {
	// WriteBytes is the number of bytes per second that are appended to the leaders, without replication.
	WriteBytes float64 `json:"writeBytes"`
	// ReadBytes estimates the bytes per second that consumer groups read: the writes, once for each group that follows them.
	ReadBytes float64 `json:"readBytes"`
}

// Plus returns the sum of two rates.
func (r Rate) Plus(other Rate) Rate {
	return Rate{r.WriteBytes + other.WriteBytes, r.ReadBytes + other.ReadBytes}
}

// Total returns the sum of the writes and the reads.
func (r Rate) Total() float64 { return r.WriteBytes + r.ReadBytes }

// Sample is the traffic of a cluster during a short time.
type Sample struct {
	Duration time.Duration
	// View is the metadata at the start of the sample.
	View cluster.View
	// Rates omits the partitions whose leader did not respond twice.
	Rates map[rawrequest.Partition]Rate
	// GroupsErr is set if the offsets of some groups are missing, so that the reads may be too low.
	GroupsErr error
}

// DefaultSampleDuration covers two offset commits of a consumer with the default interval.
const DefaultSampleDuration = 10 * time.Second

// Sampler measures the traffic of all partitions.
type Sampler func(context.Context, Conn, time.Duration) (Sample, error)
