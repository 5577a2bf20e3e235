package store

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
)

// Format is the state format version that this program reads and writes.
const Format = 3

// Identity identifies a state and its topics. It is written when the state is created.
type Identity struct {
	// Format is the format version of the state. Only the current version can be read.
	Format int `json:"format"`
	// State is the ID of the state: a timestamp, so that later states sort later, followed by random digits.
	State string `json:"state"`
	// ClusterID, Topic and TopicID identify the input topic. An ID is empty if the brokers did not report it.
	ClusterID string `json:"clusterId"`
	Topic     string `json:"topic"`
	TopicID   string `json:"topicId"`
	// SnapshotTopicID is the ID of the topic to which the state was last published.
	SnapshotTopicID string `json:"snapshotTopicId"`
	// PublishedAs is the ID under which the state is published after a restore or a resumption. If it is empty,
	// State is used.
	PublishedAs string `json:"publishedAs,omitempty"`
	// Writer distinguishes a state that was resumed from the snapshot topic from the state that had published those totals.
	Writer string `json:"writer,omitempty"`
	// OverwrittenBy is the ID under which another calculator has written to the snapshot topic. If it is set, all totals must be
	// published again.
	OverwrittenBy string `json:"overwrittenBy,omitempty"`
	// Fenced is true if a newer state has published. This one must not publish again without a request.
	Fenced bool `json:"fenced,omitempty"`
}

// Published returns the ID under which the state is published.
func (i Identity) Published() string { return cmp.Or(i.PublishedAs, i.State) }

// Position records the counting progress of an input partition.
type Position struct {
	// Epoch increases each time the partition changes owner, and so identifies the current owner.
	Epoch int64 `json:"epoch"`
	// First is the first offset that was counted, and Next is the first offset that has not been counted yet.
	First int64 `json:"first"`
	Next  int64 `json:"next"`
	// LeaderEpoch is the leader epoch of the record before Next. It is meaningless if Next equals First.
	LeaderEpoch int32 `json:"leaderEpoch"`
	// Published is the offset up to which the totals are known to be published. It is at most First if nothing
	// has been published.
	Published int64 `json:"published"`
	// Announced is true if the snapshot topic has a marker for this state and no pages from earlier states.
	Announced bool `json:"announced,omitempty"`
	// Pages is the number of pages in the partition.
	Pages int64 `json:"pages"`
	// Latest is the latest event time counted, in milliseconds since the Unix epoch.
	Latest int64 `json:"latest"`
	// MinutesFrom and HoursFrom are the oldest retained minute and hour buckets.
	MinutesFrom int32 `json:"minutesFrom"`
	HoursFrom   int32 `json:"hoursFrom"`
	// QuartersFrom is the oldest retained quarter-hour bucket. Older versions without these buckets omit it.
	QuartersFrom int32 `json:"quartersFrom,omitempty"`
	// IncompleteUntil is the event time up to which the buckets may omit visits, because those had expired when the state was resumed.
	IncompleteUntil int64 `json:"incompleteUntil,omitempty"`
	// Grammar is the [behavior.Grammar] of the records from offset GrammarFrom. Older versions omit both.
	Grammar     int   `json:"grammar,omitempty"`
	GrammarFrom int64 `json:"grammarFrom,omitempty"`
	// Rejected is the number of invalid records from GrammarFrom.
	Rejected int64 `json:"rejected,omitempty"`
	// Trail is the text of the reader's trail at Next.
	Trail string `json:"trail,omitempty"`
	// Breaks lists the breaks in the input, or is nil.
	Breaks *snapshot.Breaks `json:"breaks,omitempty"`
	// RewoundUnder is the state's published ID at the last truncation of the input. Nothing may be published until
	// that ID has changed, because readers of the snapshot topic would drop a lower offset under the same ID.
	RewoundUnder string `json:"rewoundUnder,omitempty"`
}

// Cross moves the position past a break. published is the state's published ID.
func (p *Position) Cross(b snapshot.Break, published string) {
	if b.Kind == snapshot.Truncated {
		from := max(b.From, min(p.First, b.Until)) // earlier records were never meant to be counted
		b.Unprovable = max(0, min(b.Unprovable, b.From+b.Unprovable-p.First))
		b.From = from
		p.RewoundUnder = published
		p.First = min(p.First, b.From)
		p.GrammarFrom = min(p.GrammarFrom, b.Until)
	}
	p.Breaks = p.Breaks.With(b)
	p.Next = b.Until
}

// Unpublished returns the position with none of its totals published.
func (p Position) Unpublished() Position {
	p.Published = p.First
	p.Announced = false
	return p
}

// Quarters returns the oldest complete quarter-hour bucket. If the position was written by a version without
// these buckets, that is the bucket after the latest event.
func (p Position) Quarters() int32 {
	if p.QuartersFrom == 0 && p.Latest > 0 {
		return int32(p.Latest/Quarter.Duration().Milliseconds()) + 1
	}
	return p.QuartersFrom
}

// DeadLetter is an invalid record that is queued for the dead-letter topic.
type DeadLetter struct {
	Partition int32 `json:"partition"`
	Offset    int64 `json:"offset"`
	// Time is the record timestamp, in milliseconds since the Unix epoch.
	Time int64 `json:"time"`
	// Kept is when the record was added to the outbox, in milliseconds since the Unix epoch.
	Kept   int64           `json:"kept"`
	Reason behavior.Reason `json:"reason"`
	// Value is the record value, truncated to MaxLetterBytes. Size is its original length.
	Value []byte `json:"value"`
	Size  int    `json:"size"`
}

// MaxLetterBytes is the size to which the value of a dead letter is truncated. A dead letter and its headers
// must fit in one message of the dead-letter topic, or it would stay in the outbox forever.
const MaxLetterBytes = 512 << 10

// NewState returns a new state ID based on the time now.
func NewState(now time.Time) string {
	var random [4]byte
	_, _ = rand.Read(random[:]) // documented never to fail
	return now.UTC().Format(stateTime) + hex.EncodeToString(random[:])
}

// StateAfter returns a new ID that sorts after previous, even if that was created by a host whose clock is ahead.
func StateAfter(previous string, now time.Time) string {
	if created, err := time.Parse(stateTime, previous[:min(len(previous), len(stateTime))]); err == nil && now.Sub(created) < time.Millisecond {
		now = created.Add(time.Millisecond)
	}
	return NewState(now)
}

// stateTime is the layout of the timestamp in a state ID.
const stateTime = "20060102T150405.000Z-"
