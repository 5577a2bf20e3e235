package archive

import (
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/fetch"
)

// OffsetsTopic is the topic in which Kafka logs offset commits. A backup copies it too, because only that log has the position
// of a group between two checkpoints.
const OffsetsTopic = "__consumer_offsets"

// RestoreGroupPrefix starts the names of the groups in which restores record their progress. They are never restored.
const RestoreGroupPrefix = "weir-restore-"

// CommitKey decodes the key of a record in [OffsetsTopic]. It returns false if the record is not an application's offset commit.
func CommitKey(r *fetch.Record) (key kmsg.OffsetCommitKey, ok bool) {
	ok = len(r.Key) >= 2 && binary.BigEndian.Uint16(r.Key) <= 1 && key.ReadFrom(r.Key) == nil && key.Partition >= 0 &&
		!strings.HasPrefix(key.Group, RestoreGroupPrefix)
	return key, ok
}

// CommitValue decodes an offset commit that is not a tombstone.
func CommitValue(key kmsg.OffsetCommitKey, r *fetch.Record) (GroupOffset, error) {
	var value kmsg.OffsetCommitValue
	if err := value.ReadFrom(r.Value); err != nil {
		return GroupOffset{}, fmt.Errorf("decode an offset commit of group %q: %w", key.Group, err)
	}
	return GroupOffset{key.Group, key.Partition, value.Offset, value.Metadata}, nil
}
