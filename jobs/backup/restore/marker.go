package restore

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
)

// marker records an unfinished restore as the committed offsets of a consumer group. Every workstation can read those, they change
// atomically, and Kafka removes them with the topic.
type marker struct {
	selection
	TargetID      string `json:"targetId"`
	Producer      int64  `json:"producer"`
	ProducerEpoch int16  `json:"producerEpoch"`
	// Previous holds the topic's own values of the overridden settings, and Limits their effective values.
	Previous map[string]*string `json:"previous"`
	Limits   map[string]string  `json:"limits"`
	// Segment is the first segment that a resumed restore must read, and positions holds the state before it.
	Segment   int64 `json:"segment"`
	positions []position
	// Checksums is true if the positions have checksums. ReadBack is true once they have been compared with the topic, after which
	// its final settings can remove records.
	Checksums bool `json:"checksums,omitempty"`
	ReadBack  bool `json:"readBack,omitempty"`
}

// remember records the topic's own value of a setting, or that it has none.
func (m *marker) remember(name string, settings client.Settings) {
	m.Previous[name] = nil
	if value, own := settings.Own[name]; own {
		m.Previous[name] = &value
	}
}

// selection determines the records of a restore.
type selection struct {
	SourceID       string    `json:"sourceId"`
	Head           int64     `json:"head"`
	HeadTime       time.Time `json:"headTime"`
	At             time.Time `json:"at,omitzero"`
	Since          time.Time `json:"since,omitzero"`
	IncludeExpired bool      `json:"includeExpired,omitempty"`
	// Generation is the copy that is read. Earlier releases did not write it.
	Generation int64 `json:"generation,omitempty"`
	// Joined is the number of segments that are read from its predecessors.
	Joined int64 `json:"joined,omitempty"`
}

// flags describes how the options of a request must change to match the selection.
func (s selection) flags(r Request) string {
	text := "without --time"
	if !s.At.IsZero() {
		text = "with --time " + FormatTime(s.At)
	}
	if !s.Since.IsZero() {
		text += " and with --since " + FormatTime(s.Since)
	} else if !r.Since.IsZero() {
		text += " and without --since"
	}
	if s.IncludeExpired {
		text += " and with --include-expired"
	} else if r.IncludeExpired {
		text += " and without --include-expired"
	}
	return text
}

// position describes the restored part of a partition, which has the offsets [Base, Next).
type position struct {
	Base  int64 `json:"base"`
	Next  int64 `json:"-"`
	Bytes int64 `json:"bytes"`
	// Source is the offset in the backup after the last restored record.
	Source int64 `json:"source"`
	// Oldest is the lowest timestamp.
	Oldest int64 `json:"oldest"`
	// Checksum covers the records in their order.
	Checksum uint32 `json:"checksum"`
}

// markerMetadata is the metadata of a committed offset. Only the first partition has the marker.
type markerMetadata struct {
	position
	Marker *marker `json:"restore,omitempty"`
}

func markerGroup(topic string) string { return archive.RestoreGroupPrefix + topic }

func (m *marker) save(ctx context.Context, c *client.Client, topic string) error {
	var offsets []archive.GroupOffset
	for i, p := range m.positions {
		metadata := markerMetadata{position: p}
		if i == 0 {
			metadata.Marker = m
		}
		text, err := json.Marshal(metadata)
		if err != nil {
			return err
		}
		offsets = append(offsets, archive.GroupOffset{Partition: int32(i), Offset: p.Next, Metadata: string(text)})
	}
	if err := c.Commit(ctx, markerGroup(topic), topic, offsets); err != nil {
		return fmt.Errorf("record the progress: %w", err)
	}
	return nil
}

// loadMarker returns nil if no restore into the topic is unfinished.
func loadMarker(ctx context.Context, c *client.Client, t *client.Topic) (m *marker, _ error) {
	all, err := client.Retry(ctx, func() (map[string][]archive.GroupOffset, error) { return c.Committed(ctx, markerGroup(t.Name)) })
	for i, o := range all[t.Name] {
		var metadata markerMetadata
		if json.Unmarshal([]byte(o.Metadata), &metadata) != nil || int(o.Partition) != i {
			return nil, nil
		}
		if i == 0 {
			m = metadata.Marker
		}
		if m == nil || m.TargetID != t.ID() {
			return nil, nil
		}
		metadata.Next = o.Offset
		m.positions = append(m.positions, metadata.position)
	}
	return m, err
}
