package reassign

import (
	"fmt"
	"maps"
	"slices"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/message/phrase"
)

// Document is the structured output of a reassignment plan. Its JSON form is stable: fields are only ever
// added.
type Document struct {
	Moves   []Move `json:"moves"`
	Brokers []Load `json:"brokers"`
	// Bytes is the total number of bytes to copy, based on the sizes that the brokers report.
	Bytes int64 `json:"bytes"`
	// Warnings describe side effects of the plan, such as a worse rack spread.
	Warnings []string `json:"warnings,omitempty"`
	// Traffic is present if the traffic was sampled.
	Traffic *Traffic `json:"traffic,omitempty"`
	// Basis lets `ops balance --plan` detect that the assignment has changed.
	Basis *Basis `json:"basis,omitempty"`
	// busiest is the largest number of bytes that any one broker sends or receives.
	busiest int64
	drains  bool
}

// Load holds a broker's replica count before, during and after the moves.
type Load struct {
	Broker int32 `json:"broker"`
	Before int   `json:"before"`
	During int   `json:"during"`
	After  int   `json:"after"`
	// LeadsBefore and LeadsAfter count the partitions for which the broker is the preferred leader.
	LeadsBefore int `json:"leadsBefore"`
	LeadsAfter  int `json:"leadsAfter"`
	// BytesBefore and BytesAfter are the total size of the broker's replicas, and DiskBytes is the capacity of
	// its disks. Each is 0 if the broker does not report it.
	BytesBefore int64 `json:"bytesBefore"`
	BytesAfter  int64 `json:"bytesAfter"`
	DiskBytes   int64 `json:"diskBytes,omitempty"`
	// TrafficBefore and TrafficAfter are the traffic of the partitions for which the broker is the preferred leader, if it was sampled.
	TrafficBefore *Rate `json:"trafficBefore,omitempty"`
	TrafficAfter  *Rate `json:"trafficAfter,omitempty"`
}

// Show returns the document for a plan, including the resulting load of each broker.
func Show(v cluster.View, moves []Move, sizes map[int32]adminapi.Disk) Document {
	d := Document{Moves: append([]Move{}, moves...), Warnings: rackWarnings(v.Racks, moves)}
	loads := map[int32]*Load{}
	of := func(id int32) *Load {
		if loads[id] == nil {
			loads[id] = &Load{Broker: id}
		}
		return loads[id]
	}
	for id := range v.Brokers {
		of(id)
		for _, dir := range sizes[id].Dirs {
			of(id).DiskBytes += max(0, dir.TotalBytes)
		}
	}
	sent, received := map[int32]int64{}, map[int32]int64{}
	planned := byPartition(moves)
	for _, p := range v.Partitions {
		key := rawrequest.Partition{Topic: p.Topic, ID: p.ID}
		m, moves := planned[key]
		if !moves {
			m = Move{From: p.Replicas, To: p.Replicas}
		}
		replicaBytes := sizes[p.Leader].Partitions[key].Bytes
		d.Bytes += int64(len(m.Added())) * replicaBytes
		for _, id := range m.From {
			of(id).Before++
			of(id).During++
			held := sizes[id].Partitions[key].Bytes
			of(id).BytesBefore += held
			if slices.Contains(m.To, id) {
				of(id).BytesAfter += held
			}
		}
		for _, id := range m.Added() {
			of(id).During++
			of(id).BytesAfter += replicaBytes
			sent[p.Leader] += replicaBytes
			received[id] += replicaBytes
			d.busiest = max(d.busiest, sent[p.Leader], received[id])
		}
		for _, id := range m.To {
			of(id).After++
		}
		of(m.From[0]).LeadsBefore++
		of(m.To[0]).LeadsAfter++
	}
	for _, id := range slices.Sorted(maps.Keys(loads)) {
		d.Brokers = append(d.Brokers, *loads[id])
	}
	return d
}

// Summary describes how much data is copied and how long that takes at rate bytes per second. A rate of 0 means
// unthrottled.
func (d Document) Summary(rate int64) string {
	copied := 0
	for _, m := range d.Moves {
		if len(m.Added()) > 0 {
			copied++
		}
	}
	text := fmt.Sprintf("%s to copy for %s", phrase.Bytes(d.Bytes), phrase.Count(copied, "partition"))
	if rate > 0 && d.Bytes > 0 {
		text += fmt.Sprintf("; this will take at least %s at %s/s per broker", phrase.Seconds(max(1, float64(d.busiest)/float64(rate))), phrase.Bytes(rate))
	}
	if first := d.Phases()[0]; d.ByTraffic() && len(first) > 0 && len(first[0].Added()) == 0 {
		if copied == 0 {
			return phrase.Count(len(first), "leader change") + "; no data is copied"
		}
		text = fmt.Sprintf("first %s, then %s", phrase.Count(len(first), "leader change"), text)
	}
	return text
}
