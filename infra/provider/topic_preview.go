package provider

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/provision/fleet"
	"weir/provision/job"
	"weir/provision/kafka"
	"weir/provision/kafka/data/expiry"
	"weir/provision/kafka/data/topics"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/workstation/runlog"
)

// planCluster records a plan whose steps apply to the cluster rather than to a machine.
func planCluster(ctx context.Context, plan runlog.Plan, unreachable *string, steps []machine.Step, remarks ...string) {
	plan.Machines = []fleet.MachinePlan{{Plan: machine.Plan{Steps: steps}, Unreachable: value(unreachable)}}
	recorder.Preview(ctx, plan, remarks...)
}

// previewCreation records the plan for Create. The topic may already exist without being in the state, in which
// case the plan updates it. If no broker is reachable, for example before the first ops up, the topic is
// assumed to be new.
func (t Topic) previewCreation(ctx context.Context, want TopicArgs, declared topics.Topic) error {
	current, err := t.describe(ctx, want)
	if err == nil {
		declared.Adopted = declared.OnExisting(current)
		found := want
		found.Partitions, found.ReplicationFactor, found.Config = int(current.Partitions), int(current.ReplicationFactor), current.Config
		return t.previewChange(ctx, want, declared, found)
	}
	t.redact(ctx, want)
	var remark string
	var plan runlog.Plan
	if !errors.Is(err, kafka.ErrNoTopic) {
		remark = "if the topic already exists, it will be adopted"
	} else if err := t.checkCreate(ctx, want, declared); err != nil {
		return err
	} else {
		plan.Note = t.earlierTotalsNote(ctx, want)
	}
	planCluster(ctx, plan, nil, []machine.Step{declared.CreateStep()}, remark)
	return ctx.Err()
}

// earlierTotalsNote warns if a missing topic has a snapshot topic, which then holds the totals of a deleted one.
func (t Topic) earlierTotalsNote(ctx context.Context, a TopicArgs) string {
	a.Name += job.SnapshotSuffix
	if _, err := t.describe(ctx, a); err != nil {
		return ""
	}
	return "the totals in " + a.Name + " belong to a deleted topic, so their calculator stops until you run " +
		job.NewTopicAdvice("NAME")
}

func (t Topic) checkCreate(ctx context.Context, a TopicArgs, declared topics.Topic) error {
	a.Brokers, _ = t.env.existingBrokers(a.Brokers)
	admin, err := a.admin(ctx, t.env)
	if err != nil {
		return err
	}
	return declared.CheckCreate(ctx, admin)
}

// previewChange records the plan for Update, given the topic's freshly observed state. It returns an error if
// Update would reject the change.
func (t Topic) previewChange(ctx context.Context, want TopicArgs, declared topics.Topic, current TopicArgs) error {
	t.redact(ctx, want)
	if t.env.Repair.keepsTopic(want.Name) {
		planCluster(ctx, runlog.Plan{}, current.Unreachable, nil)
		return nil
	}
	c := declared.Plan(current.topic())
	expiries, err := t.previewExpiry(ctx, declared, current)
	plan := runlog.Plan{Expiries: expiries}
	if c.Partitions > 0 {
		plan.Note = kafka.KeyRemappingWarning + "; this cannot be undone"
	}
	if len(c.Refused) > 0 {
		plan.Unknown = "the declared change cannot be applied to this topic; see the error for details"
	}
	if len(c.Later) > 0 && current.Unreachable == nil {
		t.previewReassignment(ctx, want, current, &c.Later[0])
	}
	planCluster(ctx, plan, current.Unreachable, append(c.Steps, c.Later...))
	if len(c.Refused) > 0 {
		return errors.New(strings.Join(c.Refused, "; "))
	}
	return err
}

// previewExpiry queries the brokers as they are before the update. If that fails, it only warns, because the update may be
// what starts them, and checks again.
func (t Topic) previewExpiry(ctx context.Context, declared topics.Topic, current TopicArgs) ([]expiry.Expiry, error) {
	if current.Unreachable != nil || slices.Contains(adapter.UnknownInputs(ctx), "config") {
		return nil, nil
	}
	current.Brokers, _ = t.env.existingBrokers(current.Brokers)
	var all []expiry.Expiry
	admin, err := current.admin(ctx, t.env)
	if err == nil {
		all, err = declared.CheckExpiry(ctx, admin, current.topic(), &t.env.update.Retention)
	}
	if err != nil && len(all) == 0 {
		recorder.Warn(ctx, err.Error())
		return nil, ctx.Err()
	}
	return all, err
}

// planRemoval records the plan for Delete.
func (t Topic) planRemoval(ctx context.Context, s TopicState) {
	a := s.TopicArgs
	t.redact(ctx, a)
	if reason := t.retentionReason(s); reason != "" {
		if value(s.Adopted) && value(s.DeleteData) {
			reason += "; --yes-delete-data would delete it"
		}
		planCluster(ctx, runlog.Plan{Removal: true, Note: "the topic and its records are kept: " + reason}, a.Unreachable, nil)
		return
	}
	plan, override := runlog.Plan{Removal: true}, ""
	if value(s.Adopted) {
		override = "this stack adopted the topic instead of creating it, but --yes-delete-data deletes it"
	}
	if v := kafka.VersionOrDefault(valueOr(a.KafkaVersion, kafka.DefaultVersion)); !v.Features.Has(kafka.TopicDeletion) {
		plan.Note = "Kafka " + v.Name + " deletes topics only if delete.topic.enable is true"
	}
	planCluster(ctx, plan, a.Unreachable, []machine.Step{t.declared(ctx, a).DeleteStep()}, override)
}

func (t Topic) removalWarnings(ctx context.Context, req p.CheckRequest) (all []string) {
	state := req.State // without a refresh, it has only the inputs
	if stored, found := t.env.update.Stored.With(update.Identity{Kind: topicKind, Name: adapter.TextAt(state, "name")})[req.Urn]; found {
		state = stored
	}
	switch was := adapter.TextAt(req.State, "name"); {
	case was == "":
	case req.Inputs.Get("name").IsComputed():
		all = []string{"if its name changes, " + t.describeRemoval(ctx, state)}
	case was != adapter.TextAt(req.Inputs, "name"):
		all = []string{t.describeRemoval(ctx, state)}
	}
	if update.ScopeOf(req.Urn) != "" { // the brokers warn of its removal
		return all
	}
	return append(all, deleteDataWarning(ctx, req)...)
}

// describeRemoval describes the effect of deleting a topic's resource.
func (t Topic) describeRemoval(ctx context.Context, state property.Map) string {
	s := adapter.Decode[TopicState](state)
	return t.removalText(s, func() string { return t.records(ctx, s.TopicArgs) })
}

func (t Topic) removalText(s TopicState, records func() string) string {
	if reason := t.retentionReason(s); reason != "" {
		return fmt.Sprintf("removing topic %s keeps it and its records in the cluster, because %s", s.Name, reason)
	}
	return fmt.Sprintf("removing topic %s deletes it and all its records (%s), unless another resource in this stack declares it\n%s",
		s.Name, records(), hint.Line(safeMove))
}

const safeMove = "to move it to another stack, first apply deleteData: false here, then remove it, and import it there (" + ownershipManual + ")"
