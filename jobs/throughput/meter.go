// Package throughput measures the traffic of partitions with admin requests, for ops and for the exporter. Brokers have
// byte counters only in JMX, and only for whole topics, which hides a hot partition. Exporting them would restart the brokers.
package throughput

import (
	"maps"
	"time"

	"weir/provision/kafka/client/rawrequest"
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

// Log is an observation of a partition's log on its leader.
type Log struct {
	At     time.Time
	Leader int32
	// Start and End are the log start offset and the high watermark.
	Start, End int64
	// Bytes is the size of the local segments.
	Bytes int64
}

// Commits holds the committed offsets of each consumer group, by name.
type Commits map[string]map[rawrequest.Partition]int64

// followWindow is how far a group may be behind, in the time that the records took to write, and still count as a reader
// without a new commit. Consumers commit every 5 s by default, and Kafka Connect's every minute.
const followWindow = 90 * time.Second

// Meter derives rates from successive observations. The zero value is ready to use.
type Meter struct {
	logs map[rawrequest.Partition]*growth
}

// growth sums up the intervals between the observations of one log.
type growth struct {
	last    Log
	elapsed time.Duration
	// bytes and records were appended in the intervals in which the size grew by exactly that much.
	bytes, records int64
	// unsized counts the records of the other intervals.
	unsized int64
}

// Add records an observation of some partitions.
func (m *Meter) Add(logs map[rawrequest.Partition]Log) {
	if m.logs == nil {
		m.logs = map[rawrequest.Partition]*growth{}
	}
	for p, log := range logs {
		if m.logs[p] == nil {
			m.logs[p] = &growth{last: log}
		} else {
			m.logs[p].add(log)
		}
	}
}

func (g *growth) add(now Log) {
	before := g.last
	g.last = now
	records, bytes := now.End-before.End, now.Bytes-before.Bytes
	switch {
	case records < 0: // the topic was recreated, or the log truncated
		return
	case bytes < 0 || now.Start != before.Start || now.Leader != before.Leader:
		// Retention, compaction or tiering removed segments, or the sizes belong to different replicas.
		g.unsized += records
	default:
		g.bytes, g.records = g.bytes+bytes, g.records+records
	}
	g.elapsed += now.At.Sub(before.At)
}

// recordBytes returns the average size of the new records, or if none could be sized, of the whole log.
func (g *growth) recordBytes() float64 {
	if g.records > 0 {
		return float64(g.bytes) / float64(g.records)
	}
	return float64(g.last.Bytes) / float64(max(1, g.last.End-g.last.Start))
}

// Rates returns the traffic of each partition that was observed at least twice. earlier and later are the groups' offsets at
// the start and the end of the observations; earlier may be nil.
//
// A group counts as reading everything that is written if its offset advanced or is close to the end. The distance between two
// commits would mostly measure when the group happened to commit, and a group that is catching up is no lasting load.
func (m *Meter) Rates(earlier, later Commits) map[rawrequest.Partition]Rate {
	rates := map[rawrequest.Partition]Rate{}
	for p, g := range m.logs {
		if g.elapsed > 0 {
			rates[p] = Rate{WriteBytes: (float64(g.bytes) + float64(g.unsized)*g.recordBytes()) / g.elapsed.Seconds()}
		}
	}
	for group, offsets := range later {
		for p, offset := range offsets {
			rate, measured := rates[p]
			before, known := earlier[group][p]
			if measured && offset >= 0 && (known && offset > before || m.logs[p].isRecent(offset)) {
				rates[p] = rate.Plus(Rate{ReadBytes: rate.WriteBytes})
			}
		}
	}
	return rates
}

func (g *growth) isRecent(offset int64) bool {
	return float64(g.last.End-offset) <= float64(g.records+g.unsized)*followWindow.Seconds()/g.elapsed.Seconds()
}

// Restart begins a new measurement at the latest observations, and forgets the partitions that were not observed since the given time.
func (m *Meter) Restart(since time.Time) {
	maps.DeleteFunc(m.logs, func(_ rawrequest.Partition, g *growth) bool { return g.last.At.Before(since) })
	for _, g := range m.logs {
		*g = growth{last: g.last}
	}
}
