package days

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
)

// The actions in this file are requests of an application or of another tool, which weir does not see.

func (d *day) createAsClient() {
	name, isNew := d.ledgerTopic(false)
	if !isNew {
		return
	}
	t, config := d.newTopic(), map[string]*string{}
	for setting, value := range t.config {
		config[setting] = &value
	}
	d.perform(step{
		line: fmt.Sprintf("kafka-topics.sh --bootstrap-server $B --create --topic %s --partitions %d --replication-factor %d%s",
			name, t.partitions, t.replicas, configFlags(t.config)),
		request: func(ctx context.Context, c client) error {
			_, err := c.CreateTopic(ctx, int32(t.partitions), int16(t.replicas), config, name)
			return err
		},
		effect: func(f facts) { f.setTopic(name, t) },
	})
}

func (d *day) configureAsClient() {
	name, exists := d.ledgerTopic(true)
	if !exists {
		return
	}
	t, _ := d.facts.topic(name)
	setting, value := d.settingEdit(t.config)
	edit, flag := kadm.AlterConfig{Op: kadm.SetConfig, Name: setting, Value: &value}, "--add-config "+setting+"="+value
	if value == "" {
		edit, flag = kadm.AlterConfig{Op: kadm.DeleteConfig, Name: setting}, "--delete-config "+setting
	}
	d.perform(step{
		line: fmt.Sprintf("kafka-configs.sh --bootstrap-server $B --alter --topic %s %s", name, flag),
		request: func(ctx context.Context, c client) error {
			responses, err := c.AlterTopicConfigs(ctx, []kadm.AlterConfig{edit}, name)
			if err != nil {
				return err
			}
			return responses[0].Err
		},
		effect: func(f facts) { f.set(value, "topic", name, "config", setting) },
	})
}

func (d *day) deleteAsClient() {
	if name, exists := d.ledgerTopic(true); exists {
		d.perform(step{
			line:    "kafka-topics.sh --bootstrap-server $B --delete --topic " + name,
			request: func(ctx context.Context, c client) error { _, err := c.DeleteTopic(ctx, name); return err },
			effect:  func(f facts) { f.deleteTopic(name) },
		})
	}
}

func (d *day) commitAsClient() {
	group, name := pick(d, groupNames), d.topicName(true)
	offset, found := d.position(name)
	if !found {
		return
	}
	var offsets kadm.Offsets
	for id := range int32(d.facts.number("topic", name, "partitions")) {
		offsets.AddOffset(name, id, offset, -1)
	}
	d.perform(step{
		line: fmt.Sprintf("kafka-consumer-groups.sh --bootstrap-server $B --group %s --topic %s --reset-offsets --to-offset %d --execute", group, name, offset),
		request: func(ctx context.Context, c client) error {
			responses, err := c.CommitOffsets(ctx, group, offsets)
			return errors.Join(err, responses.Error())
		},
		effect: d.setPositions(group, name, offset),
	})
}
