package provider

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/infra/stack/carry"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/client/registry"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/kafka/data/topics"
	"weir/provision/kafka/procedure"
	"weir/provision/message/hint"
	"weir/provision/problem"
	"weir/provision/remote"
)

// Topic is a Kafka topic. Deleting the resource deletes the topic and its messages only if deleteData was
// already set, and the topic was not adopted.
type Topic struct{ env *Env }

const topicKind update.Kind = "Topic"

// descriptor states when a topic changes and when it is deleted.
//
// It changes when its inputs differ from the state, into which a refresh reads the actual topic. A new name is another topic. A repair
// only creates a missing topic, unless it has --revert-topics.
//
// It is deleted with its resource, unless another resource of the stack declares that name in the same cluster, or
// [Topic.retentionReason] applies.
func (t Topic) descriptor() descriptor {
	return descriptor{
		resource: infer.Resource(&t),
		traits: adapter.Traits{
			Import:  importTopic,
			Batched: func(inputs property.Map) bool { return inputs.Get("zookeeper").IsNull() }, // old versions have no admin requests
		},
		rules: update.Rules{
			Identity: []string{"name"}, Locations: update.ByBroker, ClusterID: t.env.clusterID,
			ComparesClusters: func(state property.Map) bool {
				return update.DeletesData(state) || adapter.TextAt(state, clusterIDKey) != ""
			},
			Detail: func(state property.Map) any { return adapter.Decode[TopicState](state).ownership() },
			HandOver: func(_ context.Context, h update.Handover) (string, error) {
				return "topic " + adapter.TextAt(h.Properties, "name") + " keeps its records", nil
			},
			Checked: t.env.warnOfDuplicate, Diff: t.diff,
		},
		keptByRepair: func(req p.DiffRequest) bool { // a topic that could not be described may be missing
			return t.env.Repair.keepsTopic(adapter.TextAt(req.Inputs, "name")) && req.State.Get("unreachable").IsNull()
		},
		removalWarnings: t.removalWarnings,
	}
}

// retentionReason returns the reason for keeping a topic that is no longer declared, or "" if the topic and its
// messages will be deleted.
func (t Topic) retentionReason(a TopicState) string {
	notContainer := func(b BrokerRef) bool { return !value(b.Connection.Container) }
	switch {
	case !value(a.DeleteData):
		return "deleteData was not set"
	case internaltopic.Is(a.Name):
		return "it is an internal topic"
	case value(a.Adopted) && (t.env.Driver == PulumiCLI || t.env.KeepData): // only --yes-delete-data overrides it
		return "this stack adopted it instead of creating it"
	case t.env.KeepData && slices.ContainsFunc(a.Brokers, notContainer):
		return lifecycle.Unconfirmed
	}
	return ""
}

// TopicArgs holds the declared settings of a topic.
type TopicArgs struct {
	// The cluster's brokers, with root access to their machines. If omitted, the provider's client credentials are used.
	Brokers []BrokerRef `pulumi:"brokers,optional"`
	// The Kafka version of the listed brokers. Defaults to 3.9.2.
	KafkaVersion *string `pulumi:"kafkaVersion,optional"`
	// The ZooKeeper ensemble's client addresses, as host:port. Kafka versions before 0.10.1 create topics
	// through ZooKeeper.
	ZooKeeper []string `pulumi:"zookeeper,optional"`
	// The ZooKeeper chroot path under which the cluster stores its metadata. Defaults to the root.
	Chroot *string `pulumi:"chroot,optional"`
	// The name of the topic. Changing it creates a new topic; the old topic and its messages are kept unless
	// deleteData was already set.
	Name string `pulumi:"name" provider:"replaceOnChanges"`
	// The number of partitions. It can be increased but not decreased.
	Partitions int `pulumi:"partitions"`
	// The replication factor. If brokers are listed, editing it starts a throttled reassignment. `pulumi up` rejects any other difference from the topic's.
	ReplicationFactor int `pulumi:"replicationFactor"`
	// Whether an existing topic with another replication factor causes a warning instead of a reassignment or an error.
	KeepReplicationFactor *bool `pulumi:"keepReplicationFactor,optional"`
	// The topic-level config overrides. Overrides that are not listed are reset to their defaults.
	Config map[string]string `pulumi:"config,optional"`
	// Whether deleting the resource also deletes the topic and its messages.
	DeleteData *bool `pulumi:"deleteData,optional"`
	// Whether an edit of the retention or cleanup policy that expires records is refused unless $WEIR_EXPIRE_RECORDS
	// lists the topic. Defaults to true.
	RequireConfirmation *bool `pulumi:"requireConfirmation,optional"`
	// Computed: normally empty. If a refresh cannot reach any broker, it stores the reason here.
	Unreachable *string `pulumi:"unreachable,optional"`
}

// TopicState holds the stored state of a topic.
type TopicState struct {
	TopicArgs
	lifecycle.Seen
	// The settings that were last applied to the topic. They are stored separately because a refresh replaces
	// the inputs with the observed values.
	Applied *TopicShape `pulumi:"applied,optional"`
	// Whether the reassignment for the last change of the replication factor is unfinished.
	Reassigning *bool `pulumi:"reassigning,optional"`
	// The ID of the topic's cluster, if the provider's credentials manage it. The topic is never changed or deleted in another cluster.
	ClusterID *string `pulumi:"clusterId,optional"`
	// Whether the topic was created outside this stack. If so, deleting the resource keeps it, and expiring its records needs
	// $WEIR_EXPIRE_RECORDS. An import, or a change of deleteData from false to true, clears it.
	Adopted *bool `pulumi:"adopted,optional"`
	// The ID that Kafka 2.8 and later assign to the topic. A topic with the same name and another ID is adopted.
	TopicID *string `pulumi:"topicId,optional"`
}

// TopicShape holds the properties of a topic that can be changed outside of weir.
type TopicShape struct {
	// The number of partitions.
	Partitions int `pulumi:"partitions"`
	// The number of replicas of each partition.
	ReplicationFactor int `pulumi:"replicationFactor"`
	// The topic-level config overrides.
	Config map[string]string `pulumi:"config,optional"`
}

var (
	_ infer.CustomCheck[TopicArgs]              = Topic{}
	_ infer.CustomRead[TopicArgs, TopicState]   = Topic{}
	_ infer.CustomUpdate[TopicArgs, TopicState] = Topic{}
	_ infer.CustomDelete[TopicState]            = Topic{}
)

// Annotate sets the type's token in the provider's schema.
func (t *TopicShape) Annotate(a infer.Annotator) { a.SetToken("index", "TopicShape") }

// applied returns the state of a topic after these arguments have been applied.
func (t TopicArgs) applied() TopicState { return TopicState{TopicArgs: t, Applied: t.shape()} }

func (t TopicArgs) shape() *TopicShape {
	var s TopicShape
	carry.Copy(&s, t)
	return &s
}

func (s TopicShape) topic(name string) kafka.Topic {
	applied := kafka.Topic{Name: name}
	carry.Copy(&applied, s)
	return applied
}

func (t TopicArgs) topic() (declared kafka.Topic) {
	carry.Copy(&declared, t)
	return declared
}

func (t TopicArgs) admin(ctx context.Context, e *Env) (*cluster.Admin, error) {
	if len(t.Brokers) == 0 {
		client, err := e.client.get(ctx)
		if err != nil {
			return nil, err
		}
		return client.Admin, nil
	}
	version, _ := kafka.LookUp(valueOr(t.KafkaVersion, kafka.DefaultVersion)) // Check has already rejected unknown versions
	return e.clients().Admin(version, brokersAt(t.Brokers...), t.ZooKeeper, value(t.Chroot))
}

// Check validates the topic.
func (t Topic) Check(ctx context.Context, req infer.CheckRequest) (infer.CheckResponse[TopicArgs], error) {
	a, failures, err := infer.DefaultCheck[TopicArgs](ctx, lifecycle.StringifyConfig(ctx, req.NewInputs))
	if err == nil && len(failures) == 0 && !req.NewInputs.Get("name").HasComputed() && !req.NewInputs.Get("config").HasComputed() {
		var problems problem.List
		problems, err = t.validate(ctx, a, req.NewInputs)
		failures = lifecycle.CheckFailures(problems)
	}
	a.Unreachable = nil
	return infer.CheckResponse[TopicArgs]{Inputs: a, Failures: failures}, err
}

func (t Topic) validate(ctx context.Context, a TopicArgs, inputs property.Map) (problem.List, error) {
	if listsNoBrokers(inputs) {
		client, err := t.env.client.get(ctx)
		if isUnreachable(err) { // a creation or a change reports it
			return nil, nil
		} else if err != nil || property.New(inputs).HasComputed() {
			return nil, err
		}
		return kafka.ValidateTopic(a.topic(), max(1, a.ReplicationFactor), client.Version().Name), nil // the creation counts the brokers
	}
	version := valueOr(a.KafkaVersion, kafka.DefaultVersion)
	problems := kafka.ValidateTopic(a.topic(), len(a.Brokers), version)
	if _, ok := kafka.LookUp(version); !ok {
		problems.Add("kafkaVersion", "unsupported Kafka version %q; must be one of %s", value(a.KafkaVersion), kafka.SupportedText())
	}
	return problems, nil
}

// Create creates the topic, or adopts and updates an existing topic with the same name.
func (t Topic) Create(ctx context.Context, req infer.CreateRequest[TopicArgs]) (infer.CreateResponse[TopicState], error) {
	res := infer.CreateResponse[TopicState]{ID: req.Inputs.Name, Output: req.Inputs.applied()}
	var err error
	if res.Output.ClusterID, err = t.env.checkClientChange(ctx, req.Inputs, nil); err != nil {
		return res, err
	}
	declared := t.declared(ctx, req.Inputs)
	res.Output.track(ctx, &declared, func(current cluster.ExistingTopic) ownership { return t.adopt(ctx, req.Inputs, current) })
	if was := update.Predecessor[TopicState](ctx, t.env.update); was.Applied != nil && was.factorEdited(req.Inputs) {
		declared.Reassigns = t.mayReassign(req.Inputs)
	}
	if req.DryRun {
		return res, t.previewCreation(ctx, req.Inputs, declared)
	}
	err = t.ensure(ctx, req.Inputs, declared, true)
	if err != nil || !declared.Reassigns {
		return res, err
	}
	if adopted, unknown := t.describe(ctx, req.Inputs); unknown == nil && adopted.ReplicationFactor != declared.ReplicationFactor {
		err = t.reassign(ctx, &res.Output)
	}
	return res, err
}

// Update increases the partition count, and changes the topic's configs and replication factor.
func (t Topic) Update(ctx context.Context, req infer.UpdateRequest[TopicArgs, TopicState]) (infer.UpdateResponse[TopicState], error) {
	res := infer.UpdateResponse[TopicState]{Output: req.Inputs.applied()}
	was := req.State.ownership()
	res.Output.setOwnership(was.after(req.Inputs))
	var err error
	if res.Output.ClusterID, err = t.env.checkClientChange(ctx, req.Inputs, req.State.ClusterID); err != nil {
		if skipsUpdate(err, req.DryRun, req.Inputs.sameAs(req.State.TopicArgs)) {
			return infer.UpdateResponse[TopicState]{Output: req.State}, nil
		}
		return res, err
	}
	declared := t.declared(ctx, req.Inputs)
	declared.Applied = new(cmp.Or(req.State.Applied, req.State.shape()).topic(req.Inputs.Name))
	if valueOr(req.State.RequireConfirmation, true) { // one edit cannot also lift the protection
		declared.RequireConfirmation = true
	}
	declared.Adopted = was.Adopted
	res.Output.track(ctx, &declared, func(current cluster.ExistingTopic) ownership { return was.observe(ctx, current) })
	t.guardMissing(ctx, &declared, req)
	edited := req.State.factorEdited(req.Inputs)
	if edited {
		declared.Reassigns = t.mayReassign(req.Inputs)
	}
	if req.DryRun {
		// After a failed refresh, the preview must pass, so that the update can store new credentials.
		if declared.IfMissing != nil && req.State.Unreachable == nil {
			if _, err := t.describe(ctx, req.Inputs); errors.Is(err, kafka.ErrNoTopic) {
				return res, declared.IfMissing
			}
		}
		was.warnOfClaim(ctx, req.Inputs)
		t.env.explainNewBrokers(ctx, req.State.Brokers, req.Inputs.Brokers)
		return res, t.previewChange(ctx, req.Inputs, declared, req.State.TopicArgs)
	}
	err = t.ensure(ctx, req.Inputs, declared, req.Inputs.Partitions != req.State.Partitions)
	if err == nil && declared.Reassigns && (edited || req.State.ReplicationFactor != req.Inputs.ReplicationFactor) {
		err = t.reassign(ctx, &res.Output)
	} else if err != nil { // the next update must still recognize the edit
		res.Output.Applied.ReplicationFactor, res.Output.Reassigning = int(declared.Applied.ReplicationFactor), req.State.Reassigning
	}
	return res, err
}

// guardMissing keeps an update by the Pulumi CLI, which may not refresh, from silently creating an empty topic.
// It only warns if the listed brokers were down or have changed, because no refresh could have planned the creation.
func (t Topic) guardMissing(
	ctx context.Context, declared *topics.Topic, req infer.UpdateRequest[TopicArgs, TopicState],
) {
	if t.env.Driver != PulumiCLI {
		return
	}
	name := req.Inputs.Name
	sameBrokers := req.State.Unreachable == nil && reflect.DeepEqual(req.State.Brokers, req.Inputs.Brokers)
	if len(req.Inputs.Brokers) == 0 || sameBrokers {
		declared.IfMissing = hint.Wrap(fmt.Errorf("topic %s was deleted outside this stack", name),
			"to create it again without its records, run pulumi up --refresh")
		return
	}
	record := declared.OnCreated
	declared.OnCreated = func(id string) {
		record(id)
		recorder.Warn(ctx, "topic "+name+" was missing, and has been created without its records")
	}
}

// declared converts the inputs. Only ops reassigns a topic without an edit, because its plan shows that step.
func (t Topic) declared(ctx context.Context, a TopicArgs) topics.Topic {
	return topics.Topic{
		Topic: a.topic(), KeepsFactor: value(a.KeepReplicationFactor), ExpireRecords: t.env.ExpireRecords,
		RequireConfirmation: valueOr(a.RequireConfirmation, true),
		Reassigns:           t.env.Driver == Ops && t.mayReassign(a),
		Report:              recorder.StepReporter(ctx), Warn: func(text string) { recorder.Warn(ctx, text) },
	}
}

// ensure creates or updates the topic. If it fails after modifying the cluster, the declared arguments stay in the state,
// because the topic now reflects them.
func (t Topic) ensure(ctx context.Context, a TopicArgs, declared topics.Topic, grows bool) (err error) {
	t.redact(ctx, a)
	begun := false
	defer func() {
		recorder.From(ctx).Failed(err)
		if err != nil && begun {
			err = lifecycle.UnfinishedError(hint.Message(err))
		}
	}()
	if kept, err := t.keptByRepair(ctx, a, declared); kept || err != nil {
		return err
	}
	admin, err := a.admin(ctx, t.env)
	if err != nil {
		return err
	}
	if grows {
		release, err := t.env.update.NewPartitions.Acquire(ctx, a.Partitions)
		if err != nil {
			return err
		}
		defer release()
	}
	begun, err = declared.Apply(ctx, admin, grows)
	return err
}

// Read describes the topic. If no broker is reachable, it keeps the last known state.
func (t Topic) Read(ctx context.Context, req infer.ReadRequest[TopicArgs, TopicState]) (infer.ReadResponse[TopicArgs, TopicState], error) {
	a := req.Inputs
	clusterID, err := t.env.checkClientRead(ctx, a, req.State.ClusterID)
	if refresh := req.State.Applied != nil; err != nil && refresh {
		req.Inputs.Unreachable = skipRefresh(ctx, err)
		req.State.Unreachable = req.Inputs.Unreachable
		return infer.ReadResponse[TopicArgs, TopicState](req), nil
	} else if err != nil {
		return infer.ReadResponse[TopicArgs, TopicState]{}, err
	}
	state := TopicState{ClusterID: clusterID, Adopted: req.State.Adopted, TopicID: req.State.TopicID, Applied: req.State.Applied, Reassigning: req.State.Reassigning}
	if state.Applied == nil {
		state.Applied = a.shape()
	}
	admin, err := a.admin(ctx, t.env)
	if err != nil {
		return infer.ReadResponse[TopicArgs, TopicState]{}, err
	}
	describeCtx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	current, err := admin.Identify(describeCtx, a.Name)
	switch {
	case errors.Is(err, kafka.ErrNoTopic):
		return infer.ReadResponse[TopicArgs, TopicState]{}, nil
	case ctx.Err() != nil:
		return infer.ReadResponse[TopicArgs, TopicState]{}, ctx.Err()
	case err != nil:
		reason := err.Error()
		recorder.Warn(ctx, reason)
		a.Unreachable = &reason
	default:
		a.Unreachable = nil
		state.setOwnership(req.State.ownership().observe(ctx, current))
		if mark, err := admin.Mark(describeCtx, a.Name); err == nil && mark != "" {
			recorder.Warn(ctx, a.pendingDeletionWarning(mark))
		}
		if current.Restoring() {
			u := procedure.Restoring(a.Name)
			recorder.Warn(ctx, u.String()+", so its temporary settings are kept; "+u.Next)
		}
		if a.Partitions == 0 { // an import
			carry.Copy(state.Applied, current.Topic)
		}
		state.AddDrift(a.Name, kafka.Drift(state.Applied.topic(a.Name), current.Topic))
		a.Partitions, a.ReplicationFactor, a.Config = int(current.Partitions), int(current.ReplicationFactor), observedConfig(a.Config, current.Config)
	}
	state.TopicArgs = a
	t.planRemoval(ctx, state)
	if err = nil; value(state.Reassigning) { // Kafka reports the new factor before all partitions have it
		err = lifecycle.UnfinishedError("the change of the replication factor is unfinished")
	}
	return infer.ReadResponse[TopicArgs, TopicState]{ID: req.ID, Inputs: a, State: state}, err
}

// observedConfig returns the observed configs in their declared spelling, and preserves the distinction between
// a nil and an empty map, so that values that Kafka treats as equal do not show up as a diff.
func observedConfig(declared, current map[string]string) map[string]string {
	if len(current) == 0 {
		if declared == nil {
			return nil
		}
		return map[string]string{}
	}
	return kafka.AsWritten(declared, current)
}

// Delete deletes the topic unless [Topic.retentionReason] applies.
func (t Topic) Delete(ctx context.Context, req infer.DeleteRequest[TopicState]) (infer.DeleteResponse, error) {
	a := req.State.TopicArgs
	if t.keeps(ctx, req.State) {
		return infer.DeleteResponse{}, nil
	}
	if err := t.env.checkClientDeletion(ctx, req.State); err != nil {
		return infer.DeleteResponse{}, err
	}
	t.redact(ctx, a)
	admin, err := a.admin(ctx, t.env)
	if err != nil {
		return infer.DeleteResponse{}, err
	}
	if req.State.TopicID != nil { // the engine may not have refreshed the state
		current, err := admin.Identify(ctx, a.Name)
		if errors.Is(err, kafka.ErrNoTopic) {
			return infer.DeleteResponse{}, nil
		} else if err != nil {
			recorder.From(ctx).Failed(err)
			return infer.DeleteResponse{}, err
		}
		if req.State.setOwnership(req.State.ownership().observe(ctx, current)); t.keeps(ctx, req.State) {
			return infer.DeleteResponse{}, nil
		}
	}
	if t.env.Driver == PulumiCLI { // its preview may not have named the loss
		recorder.Warn(ctx, "deleteData is set, so topic "+a.Name+" is deleted with "+t.records(ctx, a))
	}
	err = t.declared(ctx, a).Delete(ctx, admin)
	recorder.From(ctx).Failed(err)
	return infer.DeleteResponse{}, err
}

// describe fetches the topic from the cluster. It fails without a request if the brokers do not exist yet.
func (t Topic) describe(ctx context.Context, a TopicArgs) (cluster.ExistingTopic, error) {
	if slices.Contains(adapter.UnknownInputs(ctx), "brokers") {
		return cluster.ExistingTopic{}, errors.New("the brokers are not known yet")
	}
	var newCluster bool
	if a.Brokers, newCluster = t.env.existingBrokers(a.Brokers); newCluster {
		return cluster.ExistingTopic{}, errors.New("a broker's container does not exist yet")
	}
	admin, err := a.admin(ctx, t.env)
	if err != nil {
		return cluster.ExistingTopic{}, err
	}
	describeCtx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	return admin.Identify(describeCtx, a.Name)
}

// pendingDeletionWarning returns a warning for a topic that was marked for deletion before it was declared. The
// suggested command pipes its input, because the ZooKeeper 3.4.6 shell ignores a command passed as an argument
// (ZOOKEEPER-1897).
func (t TopicArgs) pendingDeletionWarning(mark string) string {
	return fmt.Sprintf("topic %s is marked for deletion and will be deleted with its records once delete.topic.enable "+
		"is true; to keep it, first remove the marker by running this on a cluster machine: echo %s | %s",
		t.Name, remote.Quote("delete "+mark), remote.QuoteAll(registry.ToolDir+"/zookeeper-shell.sh", t.ZooKeeper[0]))
}

func (t Topic) redact(ctx context.Context, a TopicArgs) {
	redactBrokers(recorder.From(ctx), a.Brokers)
}

// keptByRepair reports whether a repair must not change a topic, because it exists. The refresh does not know that if the
// brokers were down, or if the topic was created again after an earlier refresh.
func (t Topic) keptByRepair(ctx context.Context, a TopicArgs, declared topics.Topic) (bool, error) {
	if !t.env.Repair.keepsTopic(a.Name) {
		return false, nil
	}
	current, err := t.describe(ctx, a)
	if errors.Is(err, kafka.ErrNoTopic) {
		return false, nil
	}
	if err == nil {
		declared.OnExisting(current)
	}
	return err == nil, err
}
