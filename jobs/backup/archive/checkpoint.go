package archive

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Checkpoints is the sequence of the checkpoints.
const Checkpoints = "checkpoints"

// Checkpoint describes the whole backup, and the cluster at one time.
type Checkpoint struct {
	// Number counts from 1. Oldest is the first checkpoint that has not expired.
	Number int64 `json:"number"`
	Oldest int64 `json:"oldest"`
	// Time increases with Number, once the corrections are applied. Everything that the checkpoint observed happened before it.
	Time time.Time `json:"time"`
	Clock
	ClusterID string `json:"clusterId"`
	// Writer is the machine of the service. Others wait until LeaseUntil before they write.
	Writer     string    `json:"writer"`
	LeaseUntil time.Time `json:"leaseUntil,omitzero"`
	Patterns   []string  `json:"patterns"`
	Exclude    []string  `json:"exclude,omitempty"`
	// Topics lists the generations in the order of their creation.
	Topics  []*Topic  `json:"topics"`
	Garbage []Garbage `json:"garbage,omitempty"`
	// Incidents lists the most recent losses and damage.
	Incidents []Incident `json:"incidents,omitempty"`
}

// Incident records that the backup missed records or found damage.
type Incident struct {
	Time    time.Time `json:"time"`
	Message string    `json:"message"`
}

// Garbage is a range [From, Until) of expired objects, which running readers can use until After.
type Garbage struct {
	Sequence string    `json:"sequence"`
	From     int64     `json:"from"`
	Until    int64     `json:"until"`
	After    time.Time `json:"after"`
}

// State indicates whether a generation is being copied, or why it has ended.
type State string

// The states of a generation.
const (
	Active State = "active"
	// Recopying is the state of a second generation until it has caught up, and the active one becomes Superseded.
	Recopying  State = "recopying"
	Superseded State = "superseded"
	// Abandoned is the state of a second generation that ended before it had caught up.
	Abandoned State = "abandoned"
	Deleted   State = "deleted"
	// Truncated means that Kafka lost records and may reuse their offsets, as after an unclean leader election.
	Truncated State = "truncated"
	// Excluded means that the backup's patterns no longer match the topic.
	Excluded State = "excluded"
)

// Topic is a generation: one copy of a topic's log, in which each offset has one meaning.
type Topic struct {
	Name string `json:"name"`
	// ID is Kafka's topic id in hexadecimal. Generation is the number of the checkpoint that introduced the copy.
	ID         string `json:"id"`
	Generation int64  `json:"generation"`
	State      State  `json:"state"`
	// Since is the time at which the generation became active.
	Since time.Time `json:"since"`
	// Damaged is true if a segment was found to be damaged, and DamagedSegment is the lowest such number. Earlier releases did not
	// write the number.
	Damaged        bool   `json:"damaged,omitempty"`
	DamagedSegment *int64 `json:"damagedSegment,omitempty"`
	Stored
	Observed
	join *join
}

// UnknownOffset is the first offset of a partition that has had no leader since its copy began.
const UnknownOffset = -1

// Stored describes the records that a generation holds.
type Stored struct {
	// The generation consists of the segments [FirstSegment, NextSegment).
	FirstSegment int64 `json:"firstSegment"`
	NextSegment  int64 `json:"nextSegment"`
	// First holds the first offset of each partition that has not expired, and ExpiredBytes the size of the batches before it.
	First        []int64 `json:"first"`
	ExpiredBytes int64   `json:"expiredBytes,omitempty"`
	Progress
	// CompleteAt is a time up to which all committed records are stored, apart from the gaps. It is zero during the first copy.
	CompleteAt time.Time `json:"completeAt,omitzero"`
	// SeenAt is the last time at which a leader confirmed that the topic exists.
	SeenAt time.Time `json:"seenAt,omitzero"`
}

// Progress is the state from which a writer continues.
type Progress struct {
	// Next holds the next offset to copy from each partition, and Epochs the leader epoch of the offset before it, or -1.
	Next   []int64 `json:"next"`
	Epochs []int32 `json:"epochs"`
	// Bytes is the size of all batches that have been copied.
	Bytes int64 `json:"bytes"`
	// Gaps lists the offsets that Kafka deleted before they were copied.
	Gaps []Gap `json:"gaps,omitempty"`
	// Overwritten lists the ranges in which compaction removed records before they were copied. A range includes the records
	// that replaced them, so only a restore that ends inside it can lack a value.
	Overwritten []Gap `json:"overwritten,omitempty"`
	// LostTombstones has the first such range of each partition in which a tombstone can have expired.
	LostTombstones []Gap `json:"lostTombstones,omitempty"`
}

// Gap is a range [From, Until) of offsets from which records are missing.
type Gap struct {
	Partition int32 `json:"partition"`
	From      int64 `json:"from"`
	Until     int64 `json:"until"`
	// WrittenAfter is a time at which none of these offsets had been acknowledged, if one is known.
	WrittenAfter time.Time `json:"writtenAfter,omitzero"`
	// HighWatermark is the end of the partition when the copy found that it had been compacted, if that is known.
	HighWatermark int64 `json:"highWatermark,omitempty"`
}

func (g Gap) String() string {
	return fmt.Sprintf("offsets %d to %d of partition %d", g.From, g.Until-1, g.Partition)
}

// Observed describes a topic in the cluster. It keeps its values if the cluster cannot be queried.
type Observed struct {
	// Start and End hold the log start offset and last stable offset of each partition, which were requested after ObservedAt.
	ObservedAt time.Time `json:"observedAt"`
	Start      []int64   `json:"start"`
	End        []int64   `json:"end"`
	// HighWatermarks also covers the records behind an open transaction. Earlier releases did not write it.
	HighWatermarks    []int64 `json:"highWatermarks,omitempty"`
	ReplicationFactor int16   `json:"replicationFactor"`
	// Settings holds the topic's own settings, and Inherited the brokers' defaults that determine which records it keeps.
	Settings  map[string]string `json:"settings,omitempty"`
	Inherited map[string]string `json:"inherited,omitempty"`
	// Groups holds the committed offsets. Later commits are in the segments of [OffsetsTopic] from number CommitsFrom.
	Groups      []GroupOffset `json:"groups,omitempty"`
	CommitsFrom int64         `json:"commitsFrom"`
}

// GroupOffset is the position of a consumer group in a partition.
type GroupOffset struct {
	Group     string `json:"group"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	Metadata  string `json:"metadata,omitempty"`
}

// Sequence returns the prefix of the keys of the generation's segments.
func (t *Topic) Sequence() string { return fmt.Sprintf("topics/%s/%d", t.Name, t.Generation) }

// Offsets returns the number of stored offsets, which is an upper bound for the number of records.
func (t *Topic) Offsets() (n int64) {
	for p, next := range t.Next {
		n += next - max(0, t.First[p])
	}
	return n
}

// RecordBytes returns the average size of a stored offset.
func (t *Topic) RecordBytes() float64 {
	return float64(t.Bytes-t.ExpiredBytes) / float64(max(1, t.Offsets()))
}

// Live reports whether records are still added to the generation.
func (t *Topic) Live() bool { return t.State == Active || t.State == Recopying }

// Compacted reports whether Kafka compacts the topic.
func (o Observed) Compacted() bool {
	return strings.Contains(o.Setting("cleanup.policy"), "compact")
}

// Setting returns the topic's own or inherited value of a setting, or "" if none is stored.
func (o Observed) Setting(name string) string { return cmp.Or(o.Settings[name], o.Inherited[name]) }

// Find returns the generation of t as this checkpoint has it, or nil. The checkpoint may be nil.
func (c *Checkpoint) Find(t *Topic) *Topic {
	return c.find(func(other *Topic) bool { return other.Generation == t.Generation && other.Name == t.Name })
}

// In returns the oldest generation of a topic that is in a state, or nil.
func (c *Checkpoint) In(state State, name string) *Topic {
	return c.find(func(t *Topic) bool { return t.Name == name && t.State == state })
}

func (c *Checkpoint) find(match func(*Topic) bool) *Topic {
	if c == nil {
		return nil
	}
	if i := slices.IndexFunc(c.Topics, match); i >= 0 {
		return c.Topics[i]
	}
	return nil
}

// CompleteAt returns the time up to which all active topics are stored. A topic whose first copy is still running counts with
// the time at which that began, and is listed in copying.
func (c *Checkpoint) CompleteAt() (at time.Time, copying []string) {
	at = c.Time
	for _, t := range c.Topics {
		if t.State != Active {
			continue
		}
		own := t.CompleteAt
		if own.IsZero() {
			own, copying = t.Since, append(copying, t.Name)
		}
		if own.Before(at) {
			at = own
		}
	}
	return at, copying
}

var (
	topicName   = regexp.MustCompile(`^[a-zA-Z0-9._-]{1,249}$`)
	topicID     = regexp.MustCompile(`^[0-9a-f]{32}$`)
	sequenceKey = regexp.MustCompile(`^topics/([^/]+)/[0-9]+$`)
)

// ValidName reports whether Kafka accepts a topic name. Such a name is also safe in a key.
func ValidName(name string) bool { return topicName.MatchString(name) && name != "." && name != ".." }

func validRange(from, until int64) bool { return 0 <= from && from <= until && until < maxNumber }

func (c *Checkpoint) validate(number int64) error {
	if c.Number != number || c.Oldest < 1 || !validRange(c.Oldest, c.Number) {
		return errors.New("invalid checkpoint number")
	}
	for _, g := range c.Garbage {
		m := sequenceKey.FindStringSubmatch(g.Sequence)
		if !validRange(g.From, g.Until) || g.Sequence != Checkpoints && (m == nil || !ValidName(m[1])) {
			return errors.New("invalid list of expired objects")
		}
	}
	for i, t := range c.Topics {
		if t == nil || !t.valid() {
			return fmt.Errorf("invalid topic at index %d", i)
		}
	}
	return nil
}

func (t *Topic) valid() bool {
	n := len(t.Next)
	return ValidName(t.Name) && topicID.MatchString(t.ID) && validRange(1, t.Generation) && validRange(t.FirstSegment, t.NextSegment) &&
		slices.Contains([]State{Active, Recopying, Superseded, Abandoned, Deleted, Truncated, Excluded}, t.State) &&
		t.Progress.valid() && len(t.First) == n && len(t.Start) == n && len(t.End) == n && validRange(0, t.CommitsFrom) &&
		!slices.ContainsFunc(t.Groups, func(g GroupOffset) bool { return g.Partition < 0 })
}

func (p Progress) valid() bool {
	return len(p.Next) > 0 && len(p.Epochs) == len(p.Next) && slices.Min(p.Next) >= 0 &&
		!slices.ContainsFunc(slices.Concat(p.Gaps, p.Overwritten, p.LostTombstones), func(g Gap) bool { return g.Partition < 0 || int(g.Partition) >= len(p.Next) })
}
