package producer

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/google/renameio/v2"

	"weir/jobs/behavior"
)

// Manifest records exactly which messages a producer wrote to a topic. The manifest of a run covers all
// processes of that run.
type Manifest struct {
	// Format is always 1. Future versions only add fields.
	Format int    `json:"format"`
	Run    string `json:"run,omitempty"`
	Topic  string `json:"topic"`
	// TopicID and ClusterID are omitted if the cluster does not report them.
	TopicID   string `json:"topicId,omitempty"`
	ClusterID string `json:"clusterId,omitempty"`
	// Seed and Shape are the parameters with which the messages were generated.
	Seed  uint64 `json:"seed,string"`
	Shape Shape  `json:"shape"`
	// Acknowledged is the number of messages that the cluster acknowledged, and Bad is the number of invalid
	// messages among them. Unknown is the number of unacknowledged messages, which may or may not be in the
	// topic. If Unknown is 0, the topic contains exactly the acknowledged messages from this producer.
	Acknowledged int64 `json:"acknowledged"`
	Bad          int64 `json:"bad"`
	Unknown      int64 `json:"unknown"`
	// Partitions is sorted by partition ID.
	Partitions []ManifestPartition `json:"partitions"`
	// Pages holds the totals of each page over all valid acknowledged messages.
	Pages map[string]behavior.Sums `json:"pages"`
}

// ManifestPartition holds the message counts and offsets of one partition.
type ManifestPartition struct {
	Partition    int32 `json:"partition"`
	Acknowledged int64 `json:"acknowledged"`
	Bad          int64 `json:"bad"`
	Unknown      int64 `json:"unknown"`
	// FirstOffset and LastOffset are the offsets of this process's first and last message, or -1 if it wrote
	// none. Messages from other producers may lie between them.
	FirstOffset int64 `json:"firstOffset"`
	LastOffset  int64 `json:"lastOffset"`
}

// fill aggregates the per-partition statistics after the writers have stopped. unknown holds the number of
// unacknowledged messages per partition.
func (m *Manifest) fill(s *stats, unknown []int64) error {
	m.Pages = map[string]behavior.Sums{}
	for i, t := range s.partitions {
		if t.err != nil {
			return t.err
		}
		p := ManifestPartition{
			Partition: t.id, Acknowledged: t.sums.messages, Bad: t.sums.bad, Unknown: unknown[i],
			FirstOffset: t.first, LastOffset: t.last,
		}
		m.Partitions = append(m.Partitions, p)
		m.Acknowledged += p.Acknowledged
		m.Bad += p.Bad
		m.Unknown += p.Unknown
		for _, page := range slices.Sorted(maps.Keys(t.sums.pages)) {
			sums := m.Pages[page]
			if err := sums.Add(*t.sums.pages[page]); err != nil {
				return fmt.Errorf("page %s: %w", page, err)
			}
			m.Pages[page] = sums
		}
	}
	return nil
}

// writeJSON replaces a file atomically, so that readers see either the old or the new contents, even after a
// crash.
func writeJSON(path string, value any) error {
	text, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	if err := renameio.WriteFile(path, append(text, '\n'), 0o644, renameio.IgnoreUmask(), renameio.WithTempDir(filepath.Dir(path))); err != nil {
		return err
	}
	return syncDirectory(filepath.Dir(path))
}

// syncDirectory fsyncs a directory to make a rename durable.
func syncDirectory(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	err = dir.Sync()
	if closeErr := dir.Close(); err == nil {
		err = closeErr
	}
	return err
}
