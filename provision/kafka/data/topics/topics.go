// Package topics brings a topic to its declared state.
//
// This package is not part of weir's public API.
package topics

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/expiry"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/kafka/data/orphan"
	"weir/provision/kafka/procedure/demotion"
	"weir/provision/machine"
	"weir/provision/message/phrase"
	"weir/provision/problem"
	"weir/provision/remote/timeout"
)

// readyTimeout limits the wait for starting brokers, and for a new topic's replicas to join the ISR.
const readyTimeout = 2 * time.Minute

// Topic is a declared topic.
type Topic struct {
	kafka.Topic
	// Another replication factor is refused, unless the caller reassigns the topic after Apply, or KeepsFactor accepts it with a warning.
	Reassigns, KeepsFactor bool
	// Applied is the previous declaration, or nil for the first one.
	Applied *kafka.Topic
	// RequireConfirmation requires consent for every expiry of records, and not only for an unwritten one.
	RequireConfirmation bool
	ExpireRecords       expiry.Consent
	Report              func(machine.Event)
	Warn                func(string)
	// Adopted requires consent for every change that lets records expire, now or later.
	Adopted bool
	// IfMissing, if set, is returned instead of creating the topic.
	IfMissing error
	// OnExisting, if set, is called when Apply finds that the topic exists, before any change. Its result replaces Adopted.
	OnExisting func(current cluster.ExistingTopic) (adopted bool)
	// OnCreated, if set, is called when Apply has created the topic, with the result of [AwaitID].
	OnCreated func(id string)
}

// Plan is the change of an existing topic.
type Plan struct {
	kafka.TopicChange
	// Steps describes the change, and Later the reassignment that follows it.
	Steps, Later []machine.Step
}

// Plan returns the changes from the current to the declared state.
func (t Topic) Plan(current kafka.Topic) (p Plan) {
	want := t.KeepingRestore(current)
	switch from, to := current.ReplicationFactor, want.ReplicationFactor; {
	case from == to:
	case t.Reassigns:
		want.ReplicationFactor, p.Later = from, []machine.Step{{
			Phase: machine.Finish, Action: machine.Change, Kind: machine.Replicas, Target: t.Name,
			Detail: fmt.Sprintf("replication factor %d to %d, by a throttled reassignment", from, to),
		}}
	case t.KeepsFactor:
		want.ReplicationFactor = from
		t.Warn(fmt.Sprintf("topic %s keeps replication factor %d until you run `ops topic reassign %[1]s --replication-factor %[3]d`", t.Name, from, to))
	}
	p.TopicChange = kafka.Compare(want, current)
	for _, part := range p.Parts(current.Config) {
		p.Steps = append(p.Steps, t.step(machine.Change, part))
	}
	return p
}

// CheckExpiry returns the records that the declared settings expire, and an error if consent is missing. planned can be nil.
func (t Topic) CheckExpiry(ctx context.Context, admin *cluster.Admin, current kafka.Topic, planned *expiry.Planned) ([]expiry.Expiry, error) {
	change := expiry.TopicChange{
		Current: current, Config: t.KeepingRestore(current).Config, Applied: t.Applied, Strict: t.RequireConfirmation, Adopted: t.Adopted, Planned: planned,
	}
	all, err := change.Predict(ctx, admin)
	if err != nil {
		return nil, err
	}
	return all, t.ExpireRecords.Check(all)
}

// CheckCreate returns an error if the topic may only be updated, because a new one would be unfit as an internal topic, or would
// collide with the directories of an earlier one.
func (t Topic) CheckCreate(ctx context.Context, admin *cluster.Admin) error {
	if t.IfMissing != nil {
		return t.IfMissing
	}
	return cmp.Or(internaltopic.CheckCreate(t.Name, t.Partitions, t.Config), orphan.CheckCreate(ctx, admin, t.Name))
}

// CreateStep describes the creation of the topic.
func (t Topic) CreateStep() machine.Step {
	parts := []string{phrase.Count(int(t.Partitions), "partition"), fmt.Sprintf("replication factor %d", t.ReplicationFactor)}
	for _, k := range slices.Sorted(maps.Keys(t.Config)) {
		parts = append(parts, k+"="+t.Config[k])
	}
	return t.step(machine.Create, strings.Join(parts, ", "))
}

// DeleteStep describes [Topic.Delete].
func (t Topic) DeleteStep() machine.Step { return t.step(machine.Remove, "including all its records") }

func (t Topic) step(a machine.Action, detail string) machine.Step {
	return machine.Step{Phase: machine.Switch, Action: a, Kind: "topic", Target: t.Name, Detail: detail}
}

// Apply creates or updates the topic. If it grows, Apply waits for the new replicas to be in sync; config changes take effect
// immediately, even if a broker is down. modified reports whether the cluster was, or may have been, modified.
func (t Topic) Apply(ctx context.Context, admin *cluster.Admin, grows bool) (modified bool, err error) {
	err = rollout.Wait(ctx, timeout.Scaled(ctx, readyTimeout), func(ctx context.Context) error {
		attempted, err := t.createOrUpdate(ctx, admin)
		if modified = modified || attempted; err != nil && !cluster.Starting(err) {
			return backoff.Permanent(err)
		}
		return err
	}, nil)
	if err != nil || !grows {
		return modified, err
	}
	if err := rollout.Wait(ctx, timeout.Scaled(ctx, readyTimeout), func(ctx context.Context) error { return admin.TopicReady(ctx, t.Topic) }, nil); err != nil || admin.Restricted() {
		return modified, err
	}
	if err := admin.SpreadLeaders(ctx, t.Name); err != nil {
		return modified, err
	}
	result, err := demotion.EnforceTopic(ctx, admin, t.Name)
	if blocked := result.Err(); blocked != nil {
		t.Warn("a demoted broker may lead: " + blocked.Error())
	}
	return modified, err
}

func (t Topic) createOrUpdate(ctx context.Context, admin *cluster.Admin) (modified bool, err error) {
	refusal := t.CheckCreate(ctx, admin)
	if refusal == nil {
		err = t.run(func() error { return admin.Create(ctx, t.Topic) }, t.CreateStep())
		if errors.Is(err, sarama.ErrTopicAuthorizationFailed) { // a client may still be allowed to change the topic
			refusal = err
		} else if !errors.Is(err, sarama.ErrTopicAlreadyExists) {
			modified = err == nil || errors.Is(err, sarama.ErrRequestTimedOut) // the controller continues after a timeout
			if modified && t.OnCreated != nil {
				t.OnCreated(AwaitID(ctx, admin, t.Name))
			}
			return modified, err
		}
	}
	current, err := admin.Identify(ctx, t.Name)
	if refusal != nil && errors.Is(err, kafka.ErrNoTopic) {
		return false, refusal
	} else if err != nil {
		return false, err
	}
	if t.OnExisting != nil {
		t.Adopted = t.OnExisting(current)
	}
	p := t.Plan(current.Topic)
	if len(p.Refused) > 0 {
		return false, problem.List{{Message: p.String()}}.Err()
	} else if p.Empty() {
		return false, nil
	}
	if _, err := t.CheckExpiry(ctx, admin, current.Topic, nil); err != nil {
		return false, err
	}
	return true, t.run(func() error { return admin.Change(ctx, t.Name, p.TopicChange) }, p.Steps...)
}

// AwaitID returns the ID of a topic that was just created, once it is in a broker's metadata. It returns "" if no broker reports one in time.
func AwaitID(ctx context.Context, admin *cluster.Admin, name string) (id string) {
	if !admin.Version().Features.Has(kafka.AdminProtocol) {
		return ""
	}
	_ = rollout.Wait(ctx, timeout.Scaled(ctx, adminpool.DescribeTimeout), func(ctx context.Context) error {
		found, err := admin.Identify(ctx, name)
		id = found.ID
		return err
	}, nil)
	return id
}

// Delete deletes the topic and its records.
func (t Topic) Delete(ctx context.Context, admin *cluster.Admin) error {
	return t.run(func() error { return admin.Delete(ctx, t.Name) }, t.DeleteStep())
}

// run reports the steps if the request succeeds.
func (t Topic) run(request func() error, steps ...machine.Step) error {
	start := time.Now()
	if err := request(); err != nil {
		return err
	}
	for _, s := range steps {
		t.Report(machine.Event{Step: s, Took: time.Since(start)})
	}
	return nil
}
