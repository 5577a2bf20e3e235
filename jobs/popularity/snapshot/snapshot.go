// Package snapshot defines, decodes and validates the messages in which the calculator publishes its totals.
//
// # Contract
//
// The snapshot topic is compacted. After a commit, for each input partition whose offset advanced, the
// calculator publishes one message per changed page, followed by a marker. The keys are:
//
//	<partition>/<page>   the totals of a page        Page
//	<partition>          the marker of a partition   Marker
//	top                  the most popular pages      Top
//
// Compaction therefore retains the latest totals of every page and the latest marker of every partition. All
// messages for an input partition go to the same partition of the snapshot topic, in the order in which they
// were sent. Values are JSON.
//
// A publication consists of a marker and the preceding page messages with the same State, Epoch, From and Next.
// It contains:
//
//   - Sums: a page's totals over exactly the input records from FirstOffset (inclusive) to NextOffset
//     (exclusive). Only valid records that are visible to read_committed consumers are counted.
//   - Added: the part of those totals between From and NextOffset. It equals a recount of these offsets, and
//     pages outside the publication have no records in this range. Each publication can therefore be verified
//     independently by a consumer that starts at the end of the topic.
//   - Total and Pages: the totals over all pages and the number of pages. A consumer that reads the topic from
//     the beginning can use them to verify that nothing is missing.
//
// From is the end offset of the previous publication. In the first publication after a restart, the calculator
// may not know how much was added to each page; From is then negative and Added is omitted. A publication that
// is interrupted by a crash has no marker, and its pages are published again.
//
// If the marker has Breaks, Sums also includes counted records that the input has lost, and may omit the records
// between a break's From and Until. NextOffset can then be lower than before, but only under a new state ID.
//
// The state field of every message identifies the state that the totals come from. It changes when the state is
// rebuilt or restored from a backup, or the input was truncated.
// Messages from different states are not comparable. IDs of later states
// sort later as strings. A new state publishes a marker for every partition, even an empty one, and deletes
// pages that only existed in an earlier state by writing tombstones. If the input topic was recreated with fewer
// partitions, it also deletes the pages and markers of the others. Epoch increases whenever a partition changes owner.
// A calculator that resumes from this topic keeps the state's ID.
package snapshot

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"weir/jobs/behavior"
)

// TopKey is the record key of a Top message.
const TopKey = "top"

// Position identifies the input records that a snapshot covers.
type Position struct {
	// ClusterID, Topic and TopicID identify the input topic. The IDs may be empty if the brokers are too old to
	// report them.
	ClusterID string `json:"clusterId"`
	Topic     string `json:"topic"`
	TopicID   string `json:"topicId"`
	// State is the ID of the calculator's state. It is generated when counting begins and when the state is
	// restored from a backup.
	State string `json:"state"`
	// Epoch starts at 1 and increases each time the partition changes owner.
	Epoch     int64 `json:"epoch"`
	Partition int32 `json:"partition"`
	// FirstOffset is the first offset that was counted, and NextOffset is the first offset that has not been
	// counted yet.
	FirstOffset int64 `json:"firstOffset"`
	NextOffset  int64 `json:"nextOffset"`
}

// Page is the message that carries the totals of one page.
type Page struct {
	State string `json:"state"`
	Epoch int64  `json:"epoch"`
	// From and Next are the offset range of the publication. They equal the marker's From and NextOffset.
	From int64 `json:"from"`
	Next int64 `json:"next"`
	// Sums holds the page's totals up to offset Next.
	Sums behavior.Sums `json:"sums"`
	// Added holds the totals for the offsets from From (inclusive) to Next (exclusive). It is omitted if From
	// is negative.
	Added *behavior.Sums `json:"added,omitempty"`
}

// Marker is the message that completes a publication.
type Marker struct {
	Position
	// From is the end offset of the previous publication. It is negative if the amounts added since then are
	// unknown.
	From int64 `json:"from"`
	// Changes is the number of pages in this publication, and Pages is the total number of pages in the
	// partition.
	Changes int `json:"changes"`
	Pages   int `json:"pages"`
	// Total holds the totals over all pages of the partition.
	Total behavior.Sums `json:"total"`
	// Grammar is the [behavior.Grammar] of the records from offset GrammarFrom. Earlier records were parsed with
	// [behavior.ParseStrict]. If Grammar is 0, all of them were, and the fields below are unknown.
	Grammar     int   `json:"grammar,omitempty"`
	GrammarFrom int64 `json:"grammarFrom,omitempty"`
	// Writer identifies a calculator that resumed the state from this topic. IDs of later writers sort later as strings.
	Writer string `json:"writer,omitempty"`
	// LeaderEpoch is the leader epoch of the record before NextOffset, or negative if it is unknown.
	LeaderEpoch int32 `json:"leaderEpoch,omitempty"`
	// Latest is the latest event time in milliseconds since the Unix epoch, and Rejected is the number of invalid records from
	// GrammarFrom. The Spark job omits both.
	Latest   int64 `json:"latest,omitempty"`
	Rejected int64 `json:"rejected,omitempty"`
	// Breaks lists the breaks in the input. It is omitted if there were none.
	Breaks *Breaks `json:"breaks,omitempty"`
	// Trail holds checksums of counted records, with which a calculator that resumes detects a truncation. Its format
	// can change.
	Trail string `json:"trail,omitempty"`
}

// Top holds the most popular pages across all partitions.
type Top struct {
	Topic string `json:"topic"`
	State string `json:"state"`
	// Writer is the Writer of the calculator's markers.
	Writer string `json:"writer,omitempty"`
	// Time is when the ranking was computed, in milliseconds since the Unix epoch.
	Time int64 `json:"time"`
	// Offsets maps each partition to the first offset that the ranking does not include.
	Offsets map[int32]int64 `json:"offsets"`
	Weights string          `json:"weights"`
	// WindowSeconds is the span of event time that the ranking covers, or 0 for all time.
	WindowSeconds int64 `json:"windowSeconds"`
	// Pages is sorted by descending popularity, then by page ID.
	Pages []Ranked `json:"pages"`
}

// Ranked is an entry of a Top: a page, its popularity, and the contributions of clicks, minutes and likes, all
// as exact decimals. Messages written by older versions omit the contributions.
type Ranked struct {
	Page       string `json:"page"`
	Popularity string `json:"popularity"`
	Clicks     string `json:"clicks,omitempty"`
	Stay       string `json:"stay,omitempty"`
	Likes      string `json:"likes,omitempty"`
}

// PageKey returns the key of a page's message.
func PageKey(partition int32, page string) string { return MarkerKey(partition) + "/" + page }

// MarkerKey returns the key of a partition's marker.
func MarkerKey(partition int32) string { return strconv.Itoa(int(partition)) }

// Encode returns the record value as one line of JSON. The error is always nil.
func (p Page) Encode() ([]byte, error) {
	state, err := json.Marshal(p.State)
	if err != nil {
		return nil, err
	}
	const initialCap = 256
	dst := append(append(make([]byte, 0, initialCap), `{"state":`...), state...)
	dst = strconv.AppendInt(append(dst, `,"epoch":`...), p.Epoch, 10)
	dst = strconv.AppendInt(append(dst, `,"from":`...), p.From, 10)
	dst = strconv.AppendInt(append(dst, `,"next":`...), p.Next, 10)
	dst = p.Sums.AppendJSON(append(dst, `,"sums":`...))
	if p.Added != nil {
		dst = p.Added.AppendJSON(append(dst, `,"added":`...))
	}
	return append(dst, '}'), nil
}

// Encode returns the record value as one line of JSON. The error is always nil.
func (m Marker) Encode() ([]byte, error) { return json.Marshal(m) }

// Encode returns the record value as one line of JSON. The error is always nil.
func (t Top) Encode() ([]byte, error) { return json.Marshal(t) }

// Message is a decoded message. Exactly one of Page, Marker, Top and Deleted is set.
type Message struct {
	// PageID and Partition are parsed from the record key, so they are also set for tombstones.
	PageID    string
	Partition int32
	Page      *Page
	Marker    *Marker
	Top       *Top
	// Deleted is true if the record is a tombstone.
	Deleted bool
}

// Decode decodes a record of the snapshot topic. A nil value is a tombstone.
func Decode(key, value []byte) (Message, error) {
	m, err := decode(string(key), value)
	if err != nil {
		return Message{}, fmt.Errorf("snapshot message with key %q: %w", clip(key), err)
	}
	return m, nil
}

func decode(key string, value []byte) (m Message, err error) {
	m.Deleted = value == nil
	if key == TopKey {
		if m.Deleted {
			return m, nil
		}
		m.Top = &Top{}
		return m, json.Unmarshal(value, m.Top)
	}
	number, page, ofPage := strings.Cut(key, "/")
	partition, err := strconv.ParseInt(number, 10, 32)
	if err != nil || partition < 0 || ofPage && page == "" {
		return m, fmt.Errorf("invalid key: expected <partition>, <partition>/<page> or %s", TopKey)
	}
	m.Partition, m.PageID = int32(partition), page
	if m.Deleted {
		return m, nil
	}
	if ofPage {
		m.Page = &Page{}
		if err = json.Unmarshal(value, m.Page); err == nil {
			err = m.Page.check()
		}
		return m, err
	}
	m.Marker = &Marker{}
	if err = json.Unmarshal(value, m.Marker); err == nil {
		err = m.Marker.check(m.Partition)
	}
	return m, err
}

func (p *Page) check() error {
	if p.State == "" || p.From > p.Next || (p.From < 0) != (p.Added == nil) {
		return fmt.Errorf("invalid page totals: state %q, offsets %d to %d", p.State, p.From, p.Next)
	}
	return nil
}

func (m *Marker) check(partition int32) error {
	if m.State == "" || m.Partition != partition || m.FirstOffset > m.NextOffset || m.From > m.NextOffset || m.Changes < 0 || m.Changes > m.Pages {
		return fmt.Errorf("invalid marker: state %q, partition %d, offsets %d to %d, %d of %d pages changed",
			m.State, m.Partition, m.From, m.NextOffset, m.Changes, m.Pages)
	}
	return nil
}

// clip truncates a key so that an oversized one cannot flood an error message.
func clip(key []byte) []byte { return key[:min(len(key), 100)] }
