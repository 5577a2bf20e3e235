package backup

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/store"
)

// Listing describes the contents of a backup.
type Listing struct {
	Location  string `json:"location"`
	ClusterID string `json:"clusterId"`
	// From and Until are the times of the oldest and the newest checkpoint.
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	// Topics has an entry for each generation, so a recreated topic appears twice.
	Topics    []Generation       `json:"topics"`
	Incidents []archive.Incident `json:"incidents,omitempty"`
}

// Generation is one copy of a topic.
type Generation struct {
	Name       string `json:"name"`
	Generation int64  `json:"generation"`
	// State is active, recopying, superseded, abandoned, deleted, truncated or excluded.
	State      string `json:"state"`
	Damaged    bool   `json:"damaged,omitempty"`
	Partitions int    `json:"partitions"`
	// Offsets is an upper bound for the number of records. Bytes is their size as Kafka compressed them.
	Offsets int64    `json:"offsets"`
	Bytes   int64    `json:"bytes"`
	Groups  []string `json:"groups,omitempty"`
	// CompleteAt is the time up to which all records are stored, apart from the gaps. It is omitted during the first copy.
	CompleteAt time.Time     `json:"completeAt,omitzero"`
	Gaps       []archive.Gap `json:"gaps,omitempty"`
}

// Contents lists the topics of the newest checkpoint, sorted by name.
func (o Opened) Contents(ctx context.Context) (Listing, error) {
	_, oldest, err := o.Around(ctx, o.Newest, time.Time{})
	if errors.Is(err, store.ErrArchived) { // the restorable range starts after those checkpoints
		err = nil
	}
	l := Listing{o.location, o.Newest.ClusterID, cmp.Or(oldest, o.Newest).Time, o.Newest.Time, []Generation{}, o.Newest.Incidents}
	for _, t := range o.Newest.Topics {
		if t.Name != archive.OffsetsTopic {
			l.Topics = append(l.Topics, describe(t))
		}
	}
	slices.SortStableFunc(l.Topics, func(a, b Generation) int { return cmp.Compare(a.Name, b.Name) })
	return l, err
}

func describe(t *archive.Topic) Generation {
	g := Generation{
		Name: t.Name, Generation: t.Generation, State: string(t.State), Damaged: t.Damaged, Partitions: len(t.Next),
		Offsets: t.Offsets(), Bytes: t.Bytes - t.ExpiredBytes, CompleteAt: t.CompleteAt, Gaps: t.Gaps,
	}
	for _, o := range t.Groups {
		g.Groups = append(g.Groups, o.Group)
	}
	g.Groups = slices.Compact(g.Groups)
	return g
}
