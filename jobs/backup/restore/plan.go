// Package restore writes topics and group offsets from a backup to a cluster.
//
// A restored partition has no gaps, so its end offset shows how many records have been written. Every attempt builds the same
// batches, with the same producer id and sequence numbers, so Kafka discards a batch that a killed attempt still had in flight.
//
// This package is not part of weir's public API.
package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
)

// Request describes a restore.
type Request struct {
	Archive archive.Archive
	Head    *archive.Checkpoint
	Client  *client.Client
	// Topics holds names or regular expressions. Rename maps names in the backup to names in the cluster.
	Topics []string
	Rename map[string]string
	// At is the time to restore, or zero for the newest data.
	At time.Time
	// IncludeExpired adds the stored records that Kafka had already deleted by then.
	IncludeExpired bool
	NoGroups       bool
	SkipDamaged    bool
	Now            func() time.Time
}

// Refusal is an error that the user can resolve.
type Refusal struct{ Cause, Hint string }

func (r *Refusal) Error() string { return r.Cause }

func refuse(hint, format string, args ...any) error {
	return &Refusal{fmt.Sprintf(format, args...), hint}
}

// Action specifies how a restore begins.
type Action string

// The actions of a restore.
const (
	Create Action = "create"
	Fill   Action = "fill"
	Resume Action = "resume"
)

// Topic is the plan for one topic, and after [Request.Run] also its result.
type Topic struct {
	// Source is the topic's name in the backup, and Target its name in the cluster.
	Source string `json:"source"`
	Target string `json:"target"`
	// Action is "create", "fill" for an existing empty topic, or "resume".
	Action     Action `json:"action"`
	Partitions int    `json:"partitions"`
	// Time is the time to which the topic is restored.
	Time time.Time `json:"time"`
	// Offsets is an upper bound for the number of records, and Records is the number that has been restored.
	Offsets int64 `json:"offsets"`
	Records int64 `json:"records"`
	// Groups lists the consumer groups whose offsets are restored.
	Groups   []string `json:"groups"`
	Warnings []string `json:"warnings,omitempty"`
	// Held lists the retention limits, as NAME=VALUE, that stay at -1 because they would delete restored records.
	Held []string `json:"held,omitempty"`

	point  *point
	create client.NewTopic
	marker *marker
}

// Plan checks a restore without changing the cluster.
func (r Request) Plan(ctx context.Context) (plan []*Topic, _ error) {
	r.At = r.At.UTC().Truncate(time.Millisecond)
	v, err := newView(ctx, r.Archive, r.Head, r.At)
	if err != nil {
		return nil, err
	}
	names, err := r.selected(v)
	if len(names) == 1 { // otherwise it is a warning, because --time would also turn back the other topics
		err = refuseEmpty(v, names[0])
	}
	if err != nil {
		return nil, err
	}
	var cluster *client.Metadata
	groups, err := client.Retry(ctx, func() (_ map[string]bool, err error) {
		if cluster, err = r.Client.Metadata(ctx); err != nil {
			return nil, err
		}
		return r.Client.Groups(ctx, cluster)
	})
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		t := &Topic{Source: name, Target: cmp.Or(r.Rename[name], name)}
		if !archive.ValidName(t.Target) || slices.ContainsFunc(plan, func(other *Topic) bool { return other.Target == t.Target }) {
			return nil, refuse("correct --rename", "the new name %q is invalid or used twice", t.Target)
		}
		if err := r.planTopic(ctx, t, v, cluster); err != nil {
			return nil, fmt.Errorf("topic %s: %w", t.Target, err)
		}
		if i := slices.IndexFunc(t.Groups, func(name string) bool { return groups[name] }); i >= 0 {
			return nil, activeGroup(t.Groups[i])
		}
		plan = append(plan, t)
	}
	return plan, nil
}

func activeGroup(name string) error {
	return refuse("stop its consumers and run the command again, or pass --no-groups", "cannot set the offsets of consumer group %q while it has members", name)
}

// selected returns the sorted names of the topics. A topic that no longer existed at the time must be given by name.
func (r Request) selected(v view) ([]string, error) {
	names := map[string]bool{}
	for _, pattern := range r.Topics {
		if v.generation(pattern) != nil && pattern != archive.OffsetsTopic {
			names[pattern] = true
			continue
		}
		matches, err := archive.Matcher([]string{pattern})
		if err != nil {
			return nil, refuse("use .* for all topics", "%v", err)
		}
		found := false
		for _, t := range v.head.Topics {
			if matches(t.Name) && v.generation(t.Name) == t && !v.gone(t) {
				names[t.Name], found = true, true
			}
		}
		if !found {
			return nil, refuse("`ops backup list` shows the topics; give a deleted one by its exact name", "no topic in the backup matches %q", pattern)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.Rename)) {
		if !names[name] {
			return nil, refuse("add it with --topic", "--rename refers to %q, which is not among the restored topics", name)
		}
	}
	return slices.Sorted(maps.Keys(names)), nil
}

func (r Request) planTopic(ctx context.Context, t *Topic, v view, cluster *client.Metadata) (err error) {
	existing := cluster.Topics[t.Target]
	if existing != nil {
		if t.marker, err = loadMarker(ctx, r.Client, existing); err != nil {
			return err
		}
	}
	if t.marker != nil {
		t.Action = Resume
		v, err = r.resumedView(ctx, t, v)
	}
	if err != nil {
		return err
	}
	if err := r.planRecords(ctx, t, v); err != nil || t.Action == Resume {
		return err
	}
	t.marker = &marker{selection: selection{t.point.source.ID, v.head.Number, v.head.Time, r.At, r.IncludeExpired}}
	if existing == nil {
		return r.planCreation(ctx, t, len(cluster.Brokers))
	}
	if _, err := r.emptyOffsets(ctx, t); err != nil {
		return err
	}
	settings := r.Client.Settings(ctx, t.Target)[t.Target]
	for _, name := range slices.Sorted(maps.Keys(t.point.Settings)) {
		if was, is := t.point.Settings[name], settings.Effective[name]; was != is && !slices.Contains(clusterSpecific, name) {
			t.Warnings = append(t.Warnings, fmt.Sprintf("the existing topic keeps %s=%s, whereas the backup has %q", name, is, was))
		}
	}
	t.Action = Fill
	return settings.Err
}

// resumedView returns the view of an interrupted restore, so that newer data in the backup does not change it.
func (r Request) resumedView(ctx context.Context, t *Topic, v view) (view, error) {
	m := t.marker
	if !m.At.Equal(r.At) || m.IncludeExpired != r.IncludeExpired {
		return v, refuse(fmt.Sprintf("to resume it, run the command %s; to start over, delete the topic first", m.flags(r)), "an interrupted restore has other options")
	}
	if m.Head != v.head.Number {
		head, err := r.Archive.Checkpoint(ctx, m.Head)
		if archive.IsDamaged(err) {
			return v, errOtherSource
		} else if err != nil {
			return v, err
		}
		head.Oldest = min(head.Number, r.Head.Oldest)
		if v, err = newView(ctx, r.Archive, head, r.At); err != nil {
			return v, err
		}
	}
	if source := v.generation(t.Source); source == nil || source.ID != m.SourceID || !v.head.Time.Equal(m.HeadTime) {
		return v, errOtherSource
	}
	return v, nil
}

var errOtherSource = refuse("repeat the original command; to start over, delete the topic first", "an interrupted restore used another topic or backup, or its checkpoint has expired")

// refuseEmpty refuses a topic that was recreated and is still empty, because the user almost certainly wants its predecessor.
func refuseEmpty(v view, name string) error {
	for _, earlier := range slices.Backward(v.generations(name)) {
		if v.at.IsZero() && v.generation(name).Bytes == 0 && earlier.Bytes > 0 && earlier.State != archive.Superseded {
			return refuse("to restore its earlier records, add --time "+FormatTime(earlier.SeenAt), "topic %s was %s, and has been empty since", name, earlier.State)
		}
	}
	return nil
}

func (r Request) planRecords(ctx context.Context, t *Topic, v view) (err error) {
	source := v.generation(t.Source)
	if t.point, err = v.point(ctx, source, r.IncludeExpired); err != nil {
		return err
	}
	p, expired := t.point, int64(0)
	if t.Partitions, t.Time, t.Groups = len(p.from), cmp.Or(v.at, source.CompleteAt, source.Since), []string{}; v.endedBefore(source) {
		t.Time = source.SeenAt
	}
	for i, from := range p.from {
		t.Offsets, expired = t.Offsets+p.until[i]-from, expired+min(from, source.Next[i])-max(0, source.First[i])
	}
	if expired > 0 {
		p.warn("Kafka had already deleted %d older offsets by then; --include-expired also restores any of them in the backup", expired)
	}
	for _, o := range p.Groups {
		if !r.NoGroups && !slices.Contains(t.Groups, o.Group) {
			t.Groups = append(t.Groups, o.Group)
		}
	}
	slices.Sort(t.Groups)
	t.Warnings = p.warnings
	return nil
}

// clusterSpecific lists the settings that name brokers.
var clusterSpecific = []string{"leader.replication.throttled.replicas", "follower.replication.throttled.replicas"}

func (r Request) planCreation(ctx context.Context, t *Topic, brokers int) error {
	settings := map[string]string{}
	maps.Copy(settings, t.point.Settings)
	maps.DeleteFunc(settings, func(name, _ string) bool { return slices.Contains(clusterSpecific, name) })
	replicas := min(int(t.point.ReplicationFactor), brokers)
	if replicas < int(t.point.ReplicationFactor) {
		t.Warnings = append(t.Warnings, fmt.Sprintf("the replication factor is %d instead of %d, because no more brokers are running", replicas, t.point.ReplicationFactor))
	}
	t.Action, t.create = Create, client.NewTopic{Name: t.Target, Partitions: t.Partitions, Replicas: int16(replicas), Settings: settings}
	effective, err := r.Client.Create(ctx, t.create, true)
	if err != nil {
		return refuse(fmt.Sprintf("create it with `ops topic create %s --partitions %d`, and run the restore again", t.Target, t.Partitions), "cannot create the topic with its stored settings: %v", err)
	}
	for name, value := range t.point.Inherited {
		if effective[name] != value {
			settings[name] = value
		}
	}
	if minISR, _ := strconv.Atoi(effective["min.insync.replicas"]); minISR > replicas {
		settings["min.insync.replicas"] = strconv.Itoa(max(1, replicas-1))
	}
	return nil
}

// emptyOffsets returns the offsets at which the restored partitions begin.
func (r Request) emptyOffsets(ctx context.Context, t *Topic) ([]int64, error) {
	start, end, err := r.bounds(ctx, t)
	switch rename := fmt.Sprintf("restore it under another name with --rename %s=NAME (docs/backups.md#restore)", t.Source); {
	case err != nil:
		return nil, err
	case !slices.Equal(start, end):
		return nil, refuse(rename, "the topic already has records")
	case len(end) < t.Partitions:
		return nil, refuse("add partitions, or "+rename, "the topic has %d partitions, but the backup has %d", len(end), t.Partitions)
	}
	return end[:t.Partitions], nil
}

func (r Request) bounds(ctx context.Context, t *Topic) (start, end []int64, err error) {
	if start, err = r.Client.TopicOffsets(ctx, client.LogStart, t.Target); err != nil {
		return nil, nil, err
	}
	if end, err = r.Client.TopicOffsets(ctx, client.HighWatermark, t.Target); err == nil && len(start) != len(end) {
		err = errors.New("the number of partitions has changed")
	}
	return start, end, err
}
