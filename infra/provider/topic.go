package provider

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"
	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/infra/carry"
	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/registry"
	"weir/provision/machine"
	"weir/provision/problem"
	"weir/provision/remote"
	"weir/provision/rollout"
	"weir/provision/runlog"
	"weir/provision/timeout"
)

// Topic is a topic. Its messages go with it only where deleteData was set before.
type Topic struct{ env *Env }

// TopicArgs holds the declared settings of a topic.
type TopicArgs struct {
	// The cluster's brokers, at least one.
	Brokers []BrokerRef `pulumi:"brokers"`
	// Kafka's version; 3.9.2 where not set.
	KafkaVersion *string `pulumi:"kafkaVersion,optional"`
	// The ensemble's client addresses, host:port: versions before 0.10.1 make topics there.
	ZooKeeper []string `pulumi:"zookeeper,optional"`
	// The path in ZooKeeper below which the cluster keeps everything; the whole of it where not set.
	Chroot *string `pulumi:"chroot,optional"`
	// The topic's name. Another name is another topic; the old one stays with its messages, unless deleteData was set
	// before.
	Name string `pulumi:"name" provider:"replaceOnChanges"`
	// How many partitions; it can be raised, never lowered.
	Partitions int `pulumi:"partitions"`
	// How many copies. `ops up` changes it, with a throttle; Pulumi alone refuses to.
	ReplicationFactor int `pulumi:"replicationFactor"`
	// The topic's own settings; others are given back to their defaults.
	Config map[string]string `pulumi:"config,optional"`
	// Lets a delete remove the topic with its messages.
	DeleteData *bool `pulumi:"deleteData,optional"`
	// Computed: empty. A refresh puts here why no broker answered.
	Unreachable *string `pulumi:"unreachable,optional"`
}

// TopicState holds the stored state of a topic.
type TopicState struct {
	TopicArgs
	Seen
	// Applied is the shape that the topic was last given. The arguments do not keep it: a
	// refresh replaces them with what it found.
	Applied *TopicShape `pulumi:"applied,optional"`
}

// TopicShape holds the properties of a topic that people can change by hand.
type TopicShape struct {
	// The number of partitions.
	Partitions int `pulumi:"partitions"`
	// The number of copies of each.
	ReplicationFactor int `pulumi:"replicationFactor"`
	// The topic's own settings.
	Config map[string]string `pulumi:"config,optional"`
}

var (
	_ infer.CustomCheck[TopicArgs]              = Topic{}
	_ infer.CustomRead[TopicArgs, TopicState]   = Topic{}
	_ infer.CustomUpdate[TopicArgs, TopicState] = Topic{}
	_ infer.CustomDelete[TopicState]            = Topic{}
)

// topicTimeout bounds the wait for a new topic's replicas to be in sync.
const topicTimeout = 2 * time.Minute

// topicLook bounds a look at a topic: running brokers answer within milliseconds, and a person
// who looks at a cluster that is down should learn that soon.
const describeTimeout = 8 * time.Second

// noBroker begins the error when topicLook has passed.
const noBroker = "no broker answered within"

// Annotate documents the fields in the provider's schema.
func (t *TopicShape) Annotate(a infer.Annotator) { a.SetToken("index", "TopicShape") }

// applied returns the state of a topic that was just changed to what is declared.
func (t TopicArgs) applied() TopicState { return TopicState{TopicArgs: t, Applied: t.shape()} }

func (t TopicArgs) shape() *TopicShape {
	var s TopicShape
	carry.Over(&s, t)
	return &s
}

func (s TopicShape) topic(name string) kafka.Topic {
	applied := kafka.Topic{Name: name}
	carry.Over(&applied, s)
	return applied
}

func (t TopicArgs) topic() (declared kafka.Topic) {
	carry.Over(&declared, t)
	return declared
}

func (t TopicArgs) admin(e *Env) (*cluster.Admin, error) {
	version, _ := kafka.LookUp(valueOr(t.KafkaVersion, kafka.DefaultVersion)) // Check has refused what is not in the table
	return e.admin(version, t.Brokers, t.ZooKeeper, value(t.Chroot))
}

// Check validates the topic.
func (Topic) Check(ctx context.Context, req infer.CheckRequest) (infer.CheckResponse[TopicArgs], error) {
	a, failures, err := infer.DefaultCheck[TopicArgs](ctx, stringifyConfig(req.NewInputs))
	if err == nil && len(failures) == 0 && !req.NewInputs.Get("name").HasComputed() {
		failures = checkFailures(validateTopic(a))
	}
	a.Unreachable = nil
	return infer.CheckResponse[TopicArgs]{Inputs: a, Failures: failures}, err
}

func validateTopic(a TopicArgs) problem.List {
	version := valueOr(a.KafkaVersion, kafka.DefaultVersion)
	problems := kafka.ValidateTopic(a.topic(), len(a.Brokers), version)
	if _, ok := kafka.LookUp(version); !ok {
		problems.Add("kafkaVersion", "%q is not known; write one of %v", value(a.KafkaVersion), kafka.Supported())
	}
	return problems
}

// Create makes the topic, or adopts one of that name and makes it what it should be.
func (t Topic) Create(ctx context.Context, req infer.CreateRequest[TopicArgs]) (infer.CreateResponse[TopicState], error) {
	res := infer.CreateResponse[TopicState]{ID: req.Inputs.Name, Output: req.Inputs.applied()}
	if req.DryRun {
		return res, t.previewCreation(ctx, req.Inputs)
	}
	return res, t.ensure(ctx, req.Inputs, true)
}

// Update raises the partition count and changes settings.
func (t Topic) Update(ctx context.Context, req infer.UpdateRequest[TopicArgs, TopicState]) (infer.UpdateResponse[TopicState], error) {
	res := infer.UpdateResponse[TopicState]{Output: req.Inputs.applied()}
	if req.DryRun {
		return res, t.previewChange(ctx, req.Inputs, req.State.TopicArgs)
	}
	return res, t.ensure(ctx, req.Inputs, req.Inputs.Partitions != req.State.Partitions)
}

// ensure makes the topic what it should be. New partitions are waited for until their replicas
// are in sync; a setting counts at once, also while a broker is away. Once the cluster was told
// something, a failure keeps what is declared: the topic is there, and by it.
func (t Topic) ensure(ctx context.Context, a TopicArgs, grows bool) (err error) {
	t.redact(ctx, a)
	begun := false
	defer func() {
		recorderFrom(ctx).failed(err)
		if err != nil && begun {
			err = unfinishedError(err.Error())
		}
	}()
	admin, err := a.admin(t.env)
	if err != nil {
		return err
	}
	err = rollout.Wait(ctx, timeout.Of(ctx, topicTimeout), func(ctx context.Context) error {
		modified, err := t.createOrUpdate(ctx, admin, a)
		begun = begun || modified
		if err != nil && !brokersStarting(err) {
			return backoff.Permanent(err)
		}
		return err
	}, nil)
	if err != nil || !grows {
		return err
	}
	err = rollout.Wait(ctx, timeout.Of(ctx, topicTimeout), func(ctx context.Context) error { return admin.TopicReady(ctx, a.topic()) }, nil)
	if err != nil {
		return err
	}
	return admin.SpreadLeaders(ctx, a.Name)
}

// starting says that brokers may yet start for which a topic waits: none answers, or
// there are fewer than it has replicas, although that many are declared.
func brokersStarting(err error) bool {
	return errors.Is(err, sarama.ErrOutOfBrokers) || errors.Is(err, sarama.ErrInvalidReplicationFactor)
}

// make creates the topic, or changes the one that is there. told says that the
// cluster did so, or may have.
func (t Topic) createOrUpdate(ctx context.Context, admin *cluster.Admin, a TopicArgs) (modified bool, err error) {
	start := time.Now()
	err = admin.Create(ctx, a.topic())
	if errors.Is(err, sarama.ErrTopicAlreadyExists) {
		return t.change(ctx, admin, a.topic(), a.KafkaVersion)
	}
	if err == nil {
		reportSteps(ctx, start, topicCreateStep(a.topic()))
	}
	return err == nil || errors.Is(err, sarama.ErrRequestTimedOut), err // the controller goes on after that
}

func (t Topic) change(ctx context.Context, admin *cluster.Admin, want kafka.Topic, version *string) (modified bool, err error) {
	current, err := admin.Describe(ctx, want.Name)
	if err != nil {
		return false, err
	}
	if t.reassignsLater(version) {
		want.ReplicationFactor = current.ReplicationFactor
	}
	c := kafka.Compare(want, current)
	if len(c.Refused) > 0 {
		return false, problem.List{{Message: c.String()}}.Err()
	}
	if c.Empty() {
		return false, nil
	}
	start := time.Now()
	if err := admin.Change(ctx, want.Name, c); err != nil {
		return true, err
	}
	reportSteps(ctx, start, topicChangeSteps(current, c)...)
	return true, nil
}

// Read asks the cluster. Where no broker answers, what was known last is kept.
func (t Topic) Read(ctx context.Context, req infer.ReadRequest[TopicArgs, TopicState]) (infer.ReadResponse[TopicArgs, TopicState], error) {
	a := req.Inputs
	state := TopicState{Applied: req.State.Applied}
	if state.Applied == nil {
		state.Applied = a.shape()
	}
	admin, err := a.admin(t.env)
	if err != nil {
		return infer.ReadResponse[TopicArgs, TopicState]{}, err
	}
	describeCtx, cancel := timeout.LimitTo(ctx, describeTimeout, noBroker)
	defer cancel()
	current, err := admin.Describe(describeCtx, a.Name)
	switch {
	case errors.Is(err, kafka.ErrNoTopic):
		return infer.ReadResponse[TopicArgs, TopicState]{}, nil
	case ctx.Err() != nil:
		return infer.ReadResponse[TopicArgs, TopicState]{}, ctx.Err()
	case err != nil:
		reason := err.Error()
		warn(ctx, reason)
		a.Unreachable = &reason
	default:
		a.Unreachable = nil
		if mark, err := admin.Mark(describeCtx, a.Name); err == nil && mark != "" {
			warn(ctx, a.pendingDeletionWarning(mark))
		}
		state.addDrift(a.Name, kafka.Drift(state.Applied.topic(a.Name), current))
		a.Partitions, a.ReplicationFactor, a.Config = int(current.Partitions), int(current.ReplicationFactor), observedConfig(a.Config, current.Config)
	}
	t.planRemoval(ctx, a)
	state.TopicArgs = a
	return infer.ReadResponse[TopicArgs, TopicState]{ID: req.ID, Inputs: a, State: state}, nil
}

// observedConfig keeps settings, and that there are none, written the way they were
// declared: what is the same to Kafka must not look like a change.
func observedConfig(declared, current map[string]string) map[string]string {
	if len(current) == 0 {
		if declared == nil {
			return nil
		}
		return map[string]string{}
	}
	return kafka.AsWritten(declared, current)
}

// Delete removes the topic where deleteData was set, and else leaves it.
func (t Topic) Delete(ctx context.Context, req infer.DeleteRequest[TopicState]) (infer.DeleteResponse, error) {
	a := req.State.TopicArgs
	if reason := t.retentionReason(a); reason != "" {
		warn(ctx, fmt.Sprintf("topic %s is no longer declared and stays with its messages: %s; to manage it again, add it back to the stack file; to delete it: bin/ops topic delete %s", a.Name, reason, a.Name))
		return infer.DeleteResponse{}, nil
	}
	t.redact(ctx, a)
	admin, err := a.admin(t.env)
	if err != nil {
		return infer.DeleteResponse{}, err
	}
	start := time.Now()
	if err := admin.Delete(ctx, a.Name); err != nil {
		recorderFrom(ctx).failed(err)
		return infer.DeleteResponse{}, err
	}
	reportSteps(ctx, start, topicDeleteStep(a.Name))
	return infer.DeleteResponse{}, nil
}

// topicStep returns a step that the cluster carries out on a topic.
func topicStep(a machine.Action, name, detail string) machine.Step {
	return machine.Step{Phase: machine.Switch, Action: a, Kind: "topic", Target: name, Detail: detail}
}

func topicCreateStep(t kafka.Topic) machine.Step {
	parts := []string{fmt.Sprintf("%d partitions", t.Partitions), fmt.Sprintf("%d replicas", t.ReplicationFactor)}
	for _, k := range slices.Sorted(maps.Keys(t.Config)) {
		parts = append(parts, k+"="+t.Config[k])
	}
	return topicStep(machine.Create, t.Name, strings.Join(parts, ", "))
}

// changes returns the steps of a change, in the order in which they are made.
func topicChangeSteps(current kafka.Topic, c kafka.TopicChange) []machine.Step {
	var steps []machine.Step
	for _, part := range c.Parts(current.Config) {
		steps = append(steps, topicStep(machine.Change, current.Name, part))
	}
	return steps
}

func topicDeleteStep(name string) machine.Step {
	return topicStep(machine.Remove, name, "with its messages")
}

// planCluster tells the plan of what the cluster itself is asked to do.
func planCluster(ctx context.Context, plan runlog.Plan, unreachable *string, steps ...machine.Step) {
	plan.Machines = []fleet.MachinePlan{{Plan: machine.Plan{Steps: steps}, Unreachable: value(unreachable)}}
	recorderFrom(ctx).plan(plan)
}

// previewCreation shows what Create would do. A topic that is not in the state may exist; it is
// then changed to what is declared. If no broker answers, as before the first up, the topic is
// assumed to be new.
func (t Topic) previewCreation(ctx context.Context, want TopicArgs) error {
	current, err := t.describe(ctx, want)
	if err == nil {
		found := want
		found.Partitions, found.ReplicationFactor, found.Config = int(current.Partitions), int(current.ReplicationFactor), current.Config
		return t.previewChange(ctx, want, found)
	}
	t.redact(ctx, want)
	var plan runlog.Plan
	if !errors.Is(err, kafka.ErrNoTopic) {
		plan.Note = "an existing topic of that name is adopted"
	}
	planCluster(ctx, plan, nil, topicCreateStep(want.topic()))
	return ctx.Err()
}

// there returns the topic as it is in the cluster. Brokers in containers that do not exist yet
// are not asked.
func (t Topic) describe(ctx context.Context, a TopicArgs) (kafka.Topic, error) {
	if t.env.pendingCreation(a.Brokers) {
		return kafka.Topic{}, errors.New("a broker's container is yet to be made")
	}
	admin, err := a.admin(t.env)
	if err != nil {
		return kafka.Topic{}, err
	}
	describeCtx, cancel := timeout.LimitTo(ctx, describeTimeout, noBroker)
	defer cancel()
	return admin.Describe(describeCtx, a.Name)
}

// previewChange shows what Update would do to a topic that was just looked at, and what it
// would refuse.
func (t Topic) previewChange(ctx context.Context, want, current TopicArgs) error {
	t.redact(ctx, want)
	declared, found := want.topic(), current.topic()
	var moved []machine.Step
	if declared.ReplicationFactor != found.ReplicationFactor && t.reassignsLater(want.KafkaVersion) {
		moved = append(moved, machine.Step{
			Phase: machine.Finish, Action: machine.Change, Kind: machine.Replicas, Target: want.Name,
			Detail: fmt.Sprintf("from %d to %d a partition, with a throttle, after all other changes", found.ReplicationFactor, declared.ReplicationFactor),
		})
		declared.ReplicationFactor = found.ReplicationFactor
	}
	c := kafka.Compare(declared, found)
	var plan runlog.Plan
	if c.Partitions > 0 {
		plan.Note = kafka.KeysMove
	}
	if len(c.Refused) > 0 {
		plan.Unknown = "it cannot be changed to what is declared: the error says why"
	}
	planCluster(ctx, plan, current.Unreachable, append(topicChangeSteps(found, c), moved...)...)
	if len(c.Refused) > 0 {
		return errors.New(strings.Join(c.Refused, "; "))
	}
	return nil
}

// movesLater says that ops changes the number of replicas after this run, which takes brokers of a
// version whose replicas it can move.
func (t Topic) reassignsLater(version *string) bool {
	return t.env.MovesLater && kafka.Assume(valueOr(version, kafka.DefaultVersion)).Features.Has(kafka.ReplicaMoves)
}

// keeps returns the reason why a topic that is no longer declared stays, or "" if it is deleted
// with its messages.
func (t Topic) retentionReason(a TopicArgs) string {
	notContainer := func(b BrokerRef) bool { return !value(b.Connection.Container) }
	switch {
	case !value(a.DeleteData):
		return "deleteData was not set"
	case t.env.KeepData && slices.ContainsFunc(a.Brokers, notContainer):
		return unconfirmed
	}
	return ""
}

// planRemoval shows what Delete would do.
func (t Topic) planRemoval(ctx context.Context, a TopicArgs) {
	t.redact(ctx, a)
	if reason := t.retentionReason(a); reason != "" {
		planCluster(ctx, runlog.Plan{Removal: true, Note: "the topic stays with its messages: " + reason}, a.Unreachable)
		return
	}
	plan := runlog.Plan{Removal: true}
	if v := kafka.Assume(valueOr(a.KafkaVersion, kafka.DefaultVersion)); !v.Features.Has(kafka.TopicDeletion) {
		plan.Note = "Kafka " + v.Name + " deletes topics only where delete.topic.enable is true"
	}
	planCluster(ctx, plan, a.Unreachable, topicDeleteStep(a.Name))
}

// doomed warns of a deletion that was asked for before the topic was declared. The shell of
// ZooKeeper 3.4.6 passes over a command among its arguments (ZOOKEEPER-1897), and reads it.
func (t TopicArgs) pendingDeletionWarning(mark string) string {
	return fmt.Sprintf("topic %s is marked for deletion, and goes with its messages once delete.topic.enable is true; to keep it, take the mark away first, on a machine: echo %s | %s",
		t.Name, remote.Quote("delete "+mark), remote.QuoteAll(registry.ToolDir+"/zookeeper-shell.sh", t.ZooKeeper[0]))
}

func (t Topic) redact(ctx context.Context, a TopicArgs) {
	recorderFrom(ctx).redactBrokers(a.Brokers)
}

// done reports that the cluster has carried out steps that began at a time.
func reportSteps(ctx context.Context, since time.Time, list ...machine.Step) {
	report := stepReporter(ctx)
	for _, s := range list {
		report(machine.Event{Step: s, Took: time.Since(since)})
	}
}
