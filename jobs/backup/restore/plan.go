// Package restore writes topics and group offsets from a backup to a cluster.
//
// A restored partition has no gaps, so its end offset shows how many records have been written. Every attempt builds the same
// batches, with the same producer id and sequence numbers, so Kafka discards a batch that a killed attempt still had in flight.
// At the end, the records are read back and compared.
//
// Temporary topic settings show that a restore is unfinished, because they never expire, unlike its group.
//
// This package is not part of weir's public API.
package restore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
)

// Request describes a restore.
type Request struct {
	Archive archive.Archive
	Head    *archive.Checkpoint
	// Damaged has an error for each checkpoint after Head.
	Damaged []error
	Client  *client.Client
	// Topics holds names or regular expressions. Rename maps names in the backup to names in the cluster.
	Topics []string
	Rename map[string]string
	// At is the time to restore, or zero for the newest data.
	At time.Time
	// Since, if it is not zero, omits the records that the last checkpoint up to that time had.
	Since time.Time
	// IncludeExpired adds the stored records that Kafka had already deleted by then.
	IncludeExpired bool
	NoGroups       bool
	// SkipDamaged accepts the losses from damaged objects, and AcceptDataLoss all others.
	SkipDamaged, AcceptDataLoss bool
	// Now returns the cluster's time. If TimeUnknown is set, any record may be beyond retention.ms.
	Now         func() time.Time
	TimeUnknown bool
	// OnCreated, if set, receives the topics that Run has created, before any record is written.
	OnCreated func(topics []string)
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
	// Time is the time up to which the restored topic is complete, unless there are losses.
	Time time.Time `json:"time"`
	// Since is the time from which the topic is complete, if --since omits older records.
	Since time.Time `json:"since,omitzero"`
	// Offsets is an upper bound for the number of records, and Records is the number that has been restored.
	Offsets int64 `json:"offsets"`
	Records int64 `json:"records"`
	// Groups lists the consumer groups whose offsets are restored.
	Groups []string `json:"groups"`
	// Losses lists the reasons why the restore is incomplete. It is refused unless a flag accepts them.
	Losses   []Loss   `json:"losses,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	Notes    []string `json:"notes,omitempty"`
	// Verified is true once the records and the groups' offsets have been read back and compared.
	Verified bool `json:"verified"`
	// Expiries lists the final settings that would remove restored records.
	Expiries []Expiry `json:"expiries,omitempty"`
	// Held lists the retention limits, as NAME=VALUE, that stay at -1 because they would delete restored records.
	Held []string `json:"held,omitempty"`

	point  *point
	create client.NewTopic
	marker *marker
}

// Plan describes a restore without changing the cluster. See also [Request.Check].
func (r Request) Plan(ctx context.Context) (plan []*Topic, _ error) {
	r.At, r.Since = r.At.UTC().Truncate(time.Millisecond), r.Since.UTC().Truncate(time.Millisecond)
	v, err := newView(ctx, r.Archive, r.Head, r.At, r.Since)
	if err != nil {
		return nil, err
	}
	names, err := r.selected(v)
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
		if err = r.planTopic(ctx, t, v, cluster); err == nil {
			err = r.planExpiry(ctx, t)
		}
		if err != nil {
			return nil, fmt.Errorf("topic %s: %w", t.Target, err)
		}
		if i := slices.IndexFunc(t.Groups, func(name string) bool { return groups[name] }); i >= 0 {
			return nil, activeGroup(t.Groups[i])
		}
		t.Losses, plan = t.point.losses, append(plan, t)
	}
	if len(plan) == 1 { // otherwise it is a warning, because --time would also turn back the other topics
		return plan, refuseEmpty(v, plan[0])
	}
	return plan, nil
}

func activeGroup(name string) error {
	return refuse("stop its consumers and run the command again, or pass --no-groups", "cannot set the offsets of consumer group %q while it has members", name)
}

// mirrorOffsets matches the topics in which MirrorMaker maps offsets. A restore changes the offsets that they refer to.
var mirrorOffsets = regexp.MustCompile(`^(mm2-offset-syncs\..+|.+\.checkpoints)\.internal$`)

// selected returns the sorted names of the topics. A pattern omits the topics that did not exist at the time, and a mirror's offsets.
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
			if matches(t.Name) && v.generation(t.Name) == t && !v.gone(t) && !v.createdLater(t) && !mirrorOffsets.MatchString(t.Name) {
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
	t.marker = &marker{selection: selection{t.point.source.ID, v.head.Number, v.head.Time, r.At, r.Since, r.IncludeExpired, t.point.source.Generation, t.point.source.Joined()}}
	r.describeNewer(ctx, t, cluster)
	if existing == nil {
		return r.planCreation(ctx, t, len(cluster.Brokers))
	}
	return r.planFill(ctx, t, existing)
}

// resumedView returns the view of an interrupted restore, so that newer data in the backup does not change it.
func (r Request) resumedView(ctx context.Context, t *Topic, v view) (view, error) {
	m := t.marker
	if !m.At.Equal(r.At) || !m.Since.Equal(r.Since) || m.IncludeExpired != r.IncludeExpired {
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
		if v, err = newView(ctx, r.Archive, head, r.At, r.Since); err != nil {
			return v, err
		}
	}
	if source := v.generation(t.Source); source == nil || source.ID != m.SourceID || !v.head.Time.Equal(m.HeadTime) {
		return v, errOtherSource
	}
	v.unjoined = m.Joined == 0
	return v, nil
}

var errOtherSource = refuse("repeat the original command; to start over, delete the topic first", "an interrupted restore used another topic or backup, or its checkpoint has expired")

// refuseEmpty refuses a topic that was recreated and is still empty, because the user almost certainly wants its predecessor.
func refuseEmpty(v view, t *Topic) error {
	if earlier := v.earlierLog(t.point.source); t.Action != Resume && v.at.IsZero() && t.point.source.Bytes == 0 && earlier != nil {
		return refuse("to restore its earlier records, add "+lastTime(earlier), "topic %s was %s, and has been empty since", t.Source, earlier.State)
	}
	return nil
}

func (r Request) planRecords(ctx context.Context, t *Topic, v view) (err error) {
	generation := v.generation(t.Source)
	t.point, err = v.point(ctx, generation, generation, r.IncludeExpired)
	if err == nil && (t.Action != Resume || t.marker.Generation > t.point.source.Generation) {
		t.point, err = v.laterCopy(ctx, generation, t.point, r.IncludeExpired)
	}
	if err == nil && t.Action != Resume {
		err = v.checkArchived(ctx, t.point)
	} else if err == nil && t.marker.Generation != 0 && (t.marker.Generation != t.point.source.Generation || t.marker.Joined != t.point.source.Joined()) {
		err = errOtherSource
	}
	if err != nil {
		return err
	}
	v.checkRange(t.point, generation)
	v.checkClock(t.point, r.Now())
	v.checkRestoring(t.point)
	if len(r.Damaged) > 0 && v.after == nil {
		t.point.lose(damage, repairBackup, "%v", r.Damaged[0])
	}
	if err := v.checkDamage(ctx, t.point); err != nil {
		return err
	}
	if err := r.planGroups(ctx, t, v); err != nil {
		return err
	}
	if err := t.planPartitions(ctx, v, generation); err != nil {
		return err
	}
	if t.describe(v); r.IncludeExpired {
		t.describeOmittedCopies(v)
	}
	if slices.Equal(t.point.from, t.point.retained) {
		return nil
	}
	return t.describeSince(r.Since)
}

// describeSince warns about the keys and unread records that Since omits.
func (t *Topic) describeSince(since time.Time) error {
	p := t.point
	if t.Since = since; since.After(t.Time) {
		return refuse("choose an earlier --since", "the restored records end at %s, before --since", FormatTime(t.Time))
	} else if p.Compacted() {
		t.warn("the topic is compacted, so --since omits the keys that have not been written since then")
	}
	for _, group := range t.Groups {
		if slices.ContainsFunc(p.Groups, func(o archive.GroupOffset) bool {
			return o.Group == group && max(o.Offset, p.retained[o.Partition]) < p.from[o.Partition]
		}) {
			t.warn("group %q has not read all records that --since omits", group)
		}
	}
	return nil
}

func (r Request) planGroups(ctx context.Context, t *Topic, v view) error {
	p := t.point
	if t.Groups = []string{}; r.NoGroups {
		p.Groups = nil
		return nil
	}
	err := v.replayCommits(ctx, p)
	p.Groups = slices.DeleteFunc(slices.Clone(p.Groups), func(o archive.GroupOffset) bool { return o.Offset < 0 || int(o.Partition) >= len(p.from) })
	for _, o := range p.Groups {
		t.Groups = append(t.Groups, o.Group)
	}
	slices.Sort(t.Groups)
	t.Groups = slices.Compact(t.Groups)
	return err
}

// maxLag is the lag of a healthy backup while a transaction is open for its default timeout.
const maxLag = time.Minute

func (t *Topic) describe(v view) {
	p, source, expired := t.point, t.point.source, int64(0)
	if t.Partitions, t.Time = len(p.from), v.at; v.at.IsZero() || !v.complete(source) {
		t.Time = cmp.Or(source.CompleteAt, source.Since)
	}
	for i, from := range p.from {
		t.Offsets, expired = t.Offsets+p.until[i]-from, expired+min(p.retained[i], archive.At(source.Next, i))-v.firstStored(source, i)
	}
	if expired > 0 {
		t.note("Kafka had already deleted %d older offsets by then; --include-expired also restores any of them in the backup", expired)
	}
	if mirrorOffsets.MatchString(t.Source) {
		t.warn("a mirror uses this topic to translate offsets, and its records do not apply to restored topics")
	}
	if !v.at.IsZero() {
		return
	}
	if !source.Live() {
		t.note("the topic was %s after %s, so it is restored as it was then", source.State, FormatTime(source.SeenAt))
	}
	if lag := source.SeenAt.Sub(t.Time); lag > maxLag {
		t.warn("the copy lagged by %v, so records after %s can be missing", lag.Round(time.Second), FormatTime(t.Time))
	}
	if earlier := v.earlierLog(source); earlier != nil {
		t.warn("an earlier log of this topic was %s; to restore that one instead, select only this topic and pass %s", earlier.State, lastTime(earlier))
	}
}

// describeNewer counts the records after the end of the backup, if the cluster is the backup's source. Such records are normal
// between two checkpoints, so they are a warning only if the next one is overdue.
func (r Request) describeNewer(ctx context.Context, t *Topic, cluster *client.Metadata) {
	source, live, report := t.point.source, cluster.Topics[t.Source], t.note
	if !r.At.IsZero() || !source.Live() || cluster.ClusterID != r.Head.ClusterID {
		return
	}
	if !r.Now().Before(r.Head.LeaseUntil) {
		report = t.warn
		report("no checkpoint has arrived since %s", FormatTime(r.Head.Time))
	}
	if live == nil || live.ID() != source.ID {
		return
	}
	var newer int64
	for p, end := range r.Client.Offsets(ctx, client.HighWatermark, live)[live.Name] { // a restore must not wait for an offline partition
		if end.Err != nil {
			report("cannot count the newer records of topic %s: %v", t.Source, end.Err)
			return
		}
		newer += max(0, end.Offset-archive.At(source.Next, p))
	}
	if newer > 0 {
		report("topic %s has up to %d newer records, which are not restored", t.Source, newer)
	}
}

func (t *Topic) warn(format string, args ...any) {
	t.Warnings = append(t.Warnings, fmt.Sprintf(format, args...))
}

func (t *Topic) note(format string, args ...any) {
	t.Notes = append(t.Notes, fmt.Sprintf(format, args...))
}
