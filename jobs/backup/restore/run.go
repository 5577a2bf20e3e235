package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
)

const (
	unlimited = "-1"
	never     = "9223372036854775807"
	// timestampDifference applies in Kafka 3.9 whenever the two settings that replace it have their highest value.
	timestampDifference = "message.timestamp.difference.max.ms"
)

// Overrides holds the settings with which a topic accepts every stored record unchanged, and keeps it until the restore is done.
var Overrides = map[string]string{
	"cleanup.policy":                  "delete",
	"retention.ms":                    unlimited,
	"retention.bytes":                 unlimited,
	"message.timestamp.type":          "CreateTime",
	"message.timestamp.before.max.ms": never,
	"message.timestamp.after.max.ms":  never,
	"max.message.bytes":               strconv.Itoa(100 << 20),
	"segment.ms":                      never, // segments roll by the records' timestamps
	"segment.bytes":                   strconv.Itoa(1 << 30),
}

// restoring reports whether a topic's settings indicate an unfinished restore.
func restoring(settings map[string]string) bool {
	for name, value := range Overrides {
		if settings[name] != value {
			return false
		}
	}
	return true
}

// Run restores the planned topics, and calls progress with the fraction of a topic that is done, of which writing and reading back
// are one half each. After an error, a new plan resumes the restore.
func (r Request) Run(ctx context.Context, plan []*Topic, progress func(t *Topic, done float64)) error {
	if err := r.Check(plan); err != nil {
		return err
	}
	if err := r.prepareAll(ctx, plan); err != nil {
		return err
	}
	copies := map[*Topic]*topicCopy{}
	for _, step := range []func(context.Context, *Topic) error{
		func(ctx context.Context, t *Topic) (err error) {
			if copies[t], err = r.copy(ctx, t, func(done float64) { progress(t, done/2) }); err != nil {
				return err
			}
			return copies[t].readBack(ctx, func(done float64) { progress(t, (1+done)/2) })
		},
		func(ctx context.Context, t *Topic) error { return r.commitGroups(ctx, t, copies[t]) },
		func(ctx context.Context, t *Topic) error { return r.restoreSettings(ctx, t, copies[t].positions()) },
		func(ctx context.Context, t *Topic) error { return r.Client.DeleteGroup(ctx, markerGroup(t.Target)) },
	} {
		for _, t := range plan {
			if err := step(ctx, t); err != nil {
				return fmt.Errorf("topic %s: %w", t.Target, err)
			}
		}
	}
	return nil
}

// prepareAll calls OnCreated even after an error, because a resumed restore does not create those topics again.
func (r Request) prepareAll(ctx context.Context, plan []*Topic) error {
	var created []string
	if r.OnCreated != nil {
		defer func() { r.OnCreated(created) }()
	}
	for _, t := range plan {
		if err := r.prepare(ctx, t); err != nil {
			return fmt.Errorf("topic %s: %w", t.Target, err)
		} else if t.Action == Create {
			created = append(created, t.Target)
		}
	}
	return nil
}

// prepare records the topic's settings before it overrides them.
func (r Request) prepare(ctx context.Context, t *Topic) error {
	if t.Action == Create {
		_, err := client.Retry(ctx, func() (map[string]string, error) { return r.Client.Create(ctx, t.create, false) })
		if err != nil && !errors.Is(err, sarama.ErrTopicAlreadyExists) { // begin checks that it is empty
			return err
		}
	}
	if t.Action != Resume {
		if err := r.begin(ctx, t); err != nil {
			return err
		}
	}
	if !t.marker.Checksums {
		if err := r.rewind(ctx, t); err != nil {
			return err
		}
	}
	settings := map[string]*string{}
	for name, value := range Overrides {
		settings[name] = &value
	}
	if _, limited := t.marker.Previous[timestampDifference]; limited {
		settings[timestampDifference] = new(never)
	}
	return r.Client.Alter(ctx, t.Target, settings)
}

// rewind saves a marker that starts at the first record. If an earlier release began the restore, its records are read from the
// backup again for their checksums, but not written again.
func (r Request) rewind(ctx context.Context, t *Topic) (err error) {
	m := t.marker
	if m.Segment, err = r.Archive.Seek(ctx, t.point.source, t.point.from); err != nil {
		return err
	}
	for i, p := range m.positions {
		m.positions[i] = position{Base: p.Base, Next: p.Base, Oldest: math.MaxInt64}
	}
	m.Checksums = true
	settings, err := r.settings(ctx, t)
	if err != nil {
		return err
	} else if cmp.Or(settings.Effective[timestampDifference], never) != never {
		m.remember(timestampDifference, settings)
	}
	return m.save(ctx, r.Client, t.Target)
}

func (r Request) settings(ctx context.Context, t *Topic) (client.Settings, error) {
	return client.Retry(ctx, func() (client.Settings, error) {
		s := r.Client.Settings(ctx, t.Target)[t.Target]
		return s, s.Err
	})
}

func (r Request) begin(ctx context.Context, t *Topic) (err error) {
	m := t.marker
	bases, err := r.emptyOffsets(ctx, t)
	if err != nil {
		return err
	}
	for _, base := range bases {
		m.positions = append(m.positions, position{Base: base})
	}
	_, err = client.Retry(ctx, func() (any, error) { return nil, r.describeTarget(ctx, t) })
	return err
}

// describeTarget completes a new marker.
func (r Request) describeTarget(ctx context.Context, t *Topic) error {
	target, err := r.Client.Topic(ctx, t.Target)
	settings := r.Client.Settings(ctx, t.Target)[t.Target]
	if err := cmp.Or(err, settings.Err); err != nil {
		return err
	}
	m := t.marker
	m.TargetID, m.Previous, m.Limits = target.ID(), map[string]*string{}, map[string]string{}
	for name := range Overrides {
		m.Limits[name] = settings.Effective[name]
		m.remember(name, settings)
	}
	id, err := client.SendAny[*kmsg.InitProducerIDResponse](ctx, r.Client, &kmsg.InitProducerIDRequest{Version: 4, ProducerID: -1, ProducerEpoch: -1})
	if err != nil {
		return err
	}
	m.Producer, m.ProducerEpoch = id.ProducerID, id.ProducerEpoch
	return client.Error(id.ErrorCode, nil)
}

func (r Request) commitGroups(ctx context.Context, t *Topic, c *topicCopy) error {
	offsets, ahead := map[string][]archive.GroupOffset{}, map[string]bool{}
	for _, p := range c.partitions {
		for _, o := range p.waiting {
			ahead[o.Group] = ahead[o.Group] || o.Offset > p.until
		}
		p.translate(math.MaxInt64, p.Next)
		for _, o := range p.translated {
			offsets[o.Group] = append(offsets[o.Group], o)
		}
	}
	for _, group := range t.Groups {
		if err := r.Client.Commit(ctx, group, t.Target, offsets[group]); errors.Is(err, sarama.ErrUnknownMemberId) {
			return activeGroup(group)
		} else if err != nil {
			return fmt.Errorf("commit the offsets of group %q: %w", group, err)
		}
		if ahead[group] {
			t.Warnings = append(t.Warnings, fmt.Sprintf("group %q had read beyond the restored records, and continues at their end", group))
		}
	}
	return c.readGroupsBack(ctx)
}

// restoreSettings reverts the overrides, except for a retention limit that would delete restored records immediately.
func (r Request) restoreSettings(ctx context.Context, t *Topic, positions []position) error {
	settings, used := maps.Clone(t.marker.Previous), map[string]int64{}
	if restoring(t.marker.Limits) { // otherwise the restore would never count as finished
		settings["segment.ms"] = nil
		t.Warnings = append(t.Warnings, "the topic has the settings of an earlier, unfinished restore; check its records, retention and cleanup policy")
	}
	for _, p := range positions {
		used["retention.ms"] = max(used["retention.ms"], r.retentionTime()-p.Oldest)
		used["retention.bytes"] = max(used["retention.bytes"], p.Bytes)
	}
	for _, name := range slices.Sorted(maps.Keys(used)) {
		if limit, ok := retentionLimit(t.marker.Limits, name); ok && used[name] > limit {
			settings[name] = new(unlimited)
			t.Held = append(t.Held, name+"="+t.marker.Limits[name])
		}
	}
	return r.Client.Alter(ctx, t.Target, settings)
}
