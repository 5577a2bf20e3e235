package cluster

import (
	"cmp"
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
)

// retained describes a replica, and the retention that its broker applies to it.
type retained struct {
	// maxMillis and maxBytes are math.MaxInt64 if there is no limit.
	maxMillis, maxBytes int64
	// overridden is true if a topic setting decides the policy or a limit.
	overridden        bool
	compacted, tiered bool
	// bytes is the size of the log, or -1 if it is unknown.
	bytes int64
	// unexpired is the offset of the first record that maxMillis keeps, or -1.
	unexpired int64
}

// evaluate reports whether the follower is missing records that should not have expired. Replicas roll and delete their segments
// independently, but each deletes a segment only if all of its records are too old, or if the remaining log reaches the size limit.
// The leader's limits count, because a wrong topic setting on the follower is the usual cause.
func (g Gap) evaluate(leader, follower retained) (_ Gap, missing bool) {
	if leader.unexpired < 0 || leader.unexpired >= g.To || follower.bytes >= leader.maxBytes {
		return g, false
	}
	lowerDefault := !follower.overridden && (follower.maxMillis < leader.maxMillis || follower.maxBytes < leader.maxBytes)
	g.From = leader.unexpired
	g.Uncertain = lowerDefault || leader.tiered || leader.compacted && follower.bytes != 0 || leader.maxBytes < math.MaxInt64 && follower.bytes < 0
	return g, true
}

const policyKey, retentionMillisKey, retentionBytesKey = "cleanup.policy", "retention.ms", "retention.bytes"

func retainedBy(settings adminapi.ConfigResult) retained {
	values := map[string]string{}
	for _, e := range settings.Settings {
		values[e.Name] = e.Value
	}
	limit := func(key string) int64 {
		if n, err := strconv.ParseInt(values[key], 10, 64); err == nil && n >= 0 && strings.Contains(values[policyKey], "delete") {
			return n
		}
		return math.MaxInt64
	}
	return retained{
		maxMillis: limit(retentionMillisKey), maxBytes: limit(retentionBytesKey), overridden: len(settings.Overrides()) > 0,
		compacted: strings.Contains(values[policyKey], "compact"), tiered: kafka.IsTrue(values[kafka.TieredTopicKey]), bytes: -1,
	}
}

// readRetained describes some of a broker's replicas. It omits deleted replicas. If the cluster's time is
// unknown, it returns nowErr unless no topic has a time limit.
func (a *Admin) readRetained(
	b *sarama.Broker, held []rawrequest.Partition, now time.Time, nowErr error,
) (map[rawrequest.Partition]retained, error) {
	topics := map[string]retained{}
	for _, p := range held {
		topics[p.Topic] = retained{}
	}
	results, err := adminapi.TopicSettings(b, slices.Sorted(maps.Keys(topics)), policyKey, retentionMillisKey, retentionBytesKey, kafka.TieredTopicKey)
	for _, r := range results {
		if topics[r.Subject.Name] = retainedBy(r); !errors.Is(r.Err, sarama.ErrUnknownTopicOrPartition) {
			err = cmp.Or(err, r.Err)
		}
		if topics[r.Subject.Name].maxMillis < math.MaxInt64 {
			err = cmp.Or(err, nowErr)
		}
	}
	if err != nil {
		return nil, err
	}
	first, _, err := rawrequest.OffsetsAt(b, a.replicaRequest(), held, func(p rawrequest.Partition) int64 {
		return max(0, now.Add(expiryMargin).UnixMilli()-topics[p.Topic].maxMillis)
	})
	disk, _ := adminapi.ReadDisk(b, held...) // the sizes stay unknown
	all := map[rawrequest.Partition]retained{}
	for p, at := range first {
		log := topics[p.Topic]
		if size, known := disk.Partitions[p]; known {
			log.bytes = size.Bytes
		}
		log.unexpired = at
		all[p] = log
	}
	return all, err
}
