package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/IBM/sarama"

	"weir/jobs/backup/client"
)

// clusterSpecific lists the settings that name brokers.
var clusterSpecific = []string{"leader.replication.throttled.replicas", "follower.replication.throttled.replicas"}

func (r Request) planCreation(ctx context.Context, t *Topic, brokers int) error {
	settings := map[string]string{}
	maps.Copy(settings, t.point.Settings)
	maps.DeleteFunc(settings, func(name, _ string) bool { return slices.Contains(clusterSpecific, name) })
	replicas := min(int(t.point.ReplicationFactor), brokers)
	if replicas < int(t.point.ReplicationFactor) {
		t.warn("the replication factor is %d instead of %d, because no more brokers are running", replicas, t.point.ReplicationFactor)
	}
	t.Action, t.create = Create, client.NewTopic{Name: t.Target, Partitions: t.Partitions, Replicas: int16(replicas), Settings: settings}
	effective, err := r.Client.Create(ctx, t.create, true)
	if errors.Is(err, sarama.ErrInvalidConfig) {
		t.replaceRemoved(settings)
		effective, err = r.Client.Create(ctx, t.create, true)
	}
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
	t.marker.Limits = effective
	maps.Copy(effective, settings)
	return nil
}

// replaceRemoved adapts the settings of a topic from Kafka 3.9 to Kafka 4.
func (t *Topic) replaceRemoved(settings map[string]string) {
	if limit, ok := settings[timestampDifference]; ok {
		for _, name := range []string{"message.timestamp.before.max.ms", "message.timestamp.after.max.ms"} {
			settings[name] = cmp.Or(settings[name], limit)
		}
	}
	for _, name := range []string{timestampDifference, "message.format.version", "message.downconversion.enable"} {
		if _, ok := settings[name]; ok {
			delete(settings, name)
			t.note("%s is omitted, because Kafka 4 has removed it", name)
		}
	}
}

// planFill checks that an existing topic keeps the records, and their keys' partitions.
func (r Request) planFill(ctx context.Context, t *Topic, existing *client.Topic) error {
	if _, err := r.emptyOffsets(ctx, t); err != nil {
		return err
	}
	settings, err := r.settings(ctx, t)
	if err != nil {
		return err
	}
	t.Action, t.marker.Limits = Fill, settings.Effective
	remedy := fmt.Sprintf("let the restore create the topic, for example with --rename %s=NAME", t.Source)
	if n := len(existing.Leaders); n > t.Partitions {
		t.point.lose(permanent, remedy, "the existing topic has %d partitions instead of %d, so new records of a key would go to another partition", n, t.Partitions)
	}
	was, is := t.point.Setting("cleanup.policy"), settings.Effective["cleanup.policy"]
	adds := func(policy string) bool {
		return was != "" && strings.Contains(is, policy) && !strings.Contains(was, policy)
	}
	if limited := settings.Effective["retention.ms"] != unlimited || settings.Effective["retention.bytes"] != unlimited; adds("compact") || adds("delete") && limited {
		t.point.lose(permanent, remedy, "the existing topic has cleanup.policy=%s instead of %s, so Kafka would discard restored records", is, was)
	}
	for _, name := range slices.Sorted(maps.Keys(t.point.Settings)) {
		if is, known := settings.Effective[name]; known && is != t.point.Settings[name] && !slices.Contains(clusterSpecific, name) {
			t.warn("the existing topic keeps %s=%s, whereas the backup has %q", name, is, t.point.Settings[name])
		}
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
