package provider

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/IBM/sarama"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/infra/stack/carry"
	"weir/provision/connect/connector"
	"weir/provision/connect/deploy"
	"weir/provision/connect/mirror"
	"weir/provision/connect/rest"
	"weir/provision/fleet"
	"weir/provision/fleet/departure"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/cluster"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/problem"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/runlog"
)

// Connectors is a set of Kafka Connect connectors and mirrors, with their secrets and ACLs. A worker validates all
// of them before any is changed. Connectors that are not in the set are not changed.
type Connectors struct{ env *Env }

func (c Connectors) descriptor() descriptor {
	d := singleInstance(infer.Resource(&c), "cluster", "name")
	d.traits.Defaults = adapter.Defaults{"plugins": adapter.Empty}
	return d
}

// Connector is a Kafka Connect connector.
type Connector struct {
	// The name of the connector, which must be unique in the cluster. Its offsets are stored under this name.
	Name string `pulumi:"name"`
	// The connector's Java class.
	Class string `pulumi:"class"`
	// The maximum number of tasks. Defaults to 1.
	Tasks *int `pulumi:"tasks,optional"`
	// The connector's settings, apart from secrets.
	Config map[string]string `pulumi:"config,optional"`
	// The settings whose values are secret. Each value is a key in the resource's secrets.
	Secrets map[string]string `pulumi:"secrets,optional"`
	// Topics that the connector reads and that its settings do not reveal. A trailing * matches any suffix.
	Read []string `pulumi:"read,optional"`
	// Topics that the connector writes and that its settings do not reveal. A trailing * matches any suffix.
	Write []string `pulumi:"write,optional"`
}

// Mirror copies topics and consumer group offsets from another cluster with MirrorMaker 2.
type Mirror struct {
	// The name of the mirror. Its offsets are stored under this name.
	Name string `pulumi:"name"`
	// The source cluster.
	From MirrorSource `pulumi:"from"`
	// Regular expressions for the topics to copy.
	Topics []string `pulumi:"topics"`
	// Regular expressions for the consumer groups whose offsets are translated.
	Groups []string `pulumi:"groups,optional"`
	// The maximum number of tasks that copy records. Defaults to 4.
	Tasks *int `pulumi:"tasks,optional"`
	// Whether the mirror may append to topics that already have records.
	Merge *bool `pulumi:"merge,optional"`
	// Overrides for the settings of MirrorMaker's connectors.
	Config map[string]string `pulumi:"config,optional"`
}

// MirrorSource is the cluster that a mirror reads.
type MirrorSource struct {
	// The source's brokers, as host:port separated by commas.
	Bootstrap string `pulumi:"bootstrap"`
	// Whether connections are encrypted. caCertificate and certificateSecret imply it. Otherwise, user requires
	// this input, and false accepts an unencrypted login.
	TLS *bool `pulumi:"tls,optional"`
	// The PEM-encoded CA certificate of the source's brokers. Defaults to the public CAs.
	CACertificate *string `pulumi:"caCertificate,optional"`
	// The SASL username.
	User *string `pulumi:"user,optional"`
	// The key of the SASL password in the resource's secrets.
	PasswordSecret *string `pulumi:"passwordSecret,optional"`
	// The SASL mechanism: SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN. Defaults to SCRAM-SHA-512.
	Mechanism *string `pulumi:"mechanism,optional"`
	// The key of a PEM-encoded client certificate and its PKCS #8 key in the resource's secrets.
	CertificateSecret *string `pulumi:"certificateSecret,optional"`
}

// ConnectorsArgs holds the inputs of the Connectors resource.
type ConnectorsArgs struct {
	// The name of the cluster that owns the machines.
	Cluster string `pulumi:"cluster"`
	// The name of the set, which must be unique in the cluster. The set of the stack file is named stack.
	Name string `pulumi:"name" provider:"replaceOnChanges"`
	// All of the cluster's workers.
	Workers []ConnectWorker `pulumi:"workers"`
	// The port of the workers' REST API. Defaults to 8083.
	Port *int `pulumi:"port,optional"`
	// The workers' plugins. When they change, the connectors are validated again.
	Plugins []Plugin `pulumi:"plugins,optional"`
	// The workers' settings. When they change, the connectors are validated again.
	WorkerConfig map[string]string `pulumi:"workerConfig,optional"`
	// All of the cluster's brokers.
	Brokers []BrokerRef `pulumi:"brokers"`
	// The Kafka version. Defaults to 3.9.2.
	KafkaVersion *string `pulumi:"kafkaVersion,optional"`
	// The workers' Kafka user, which is granted the ACLs that the set needs. Omit it for an unauthenticated cluster.
	User *string `pulumi:"user,optional"`
	// The connectors.
	Connectors []Connector `pulumi:"connectors,optional"`
	// The mirrors.
	Mirrors []Mirror `pulumi:"mirrors,optional"`
	// The topics that other resources manage. A mirror writes to them, but never creates them or changes their settings.
	DeclaredTopics []string `pulumi:"declaredTopics,optional"`
	// The values of the secrets that the connectors and mirrors refer to.
	Secrets map[string]string `pulumi:"secrets,optional" provider:"secret"`
	// Computed: the key from which the names of the secrets' files are derived.
	Secret *string `pulumi:"secret,optional" provider:"secret"`
	// Computed: normally empty. If a refresh finds a difference or cannot reach any worker, it stores the reason here.
	Pending *string `pulumi:"pending,optional"`
}

// ConnectorsState holds the stored state of a set of connectors.
type ConnectorsState struct {
	ConnectorsArgs
	lifecycle.Seen
}

var (
	_ infer.CustomCheck[ConnectorsArgs]                   = Connectors{}
	_ infer.CustomRead[ConnectorsArgs, ConnectorsState]   = Connectors{}
	_ infer.CustomUpdate[ConnectorsArgs, ConnectorsState] = Connectors{}
	_ infer.CustomDelete[ConnectorsState]                 = Connectors{}
)

// Set converts the arguments to the declared set.
func (a ConnectorsArgs) Set() (s connector.Set) {
	s.DeclaredTopics = a.DeclaredTopics
	for _, input := range a.Connectors {
		var c connector.Connector
		carry.Copy(&c, input)
		s.Connectors = append(s.Connectors, c)
	}
	for _, input := range a.Mirrors {
		m := connector.Mirror{From: connector.Source{Password: value(input.From.PasswordSecret), Certificate: value(input.From.CertificateSecret)}}
		m.From.TLS = input.From.TLS // carry.Copy omits false
		carry.Copy(&m.From, input.From)
		carry.Copy(&m, input)
		s.Mirrors = append(s.Mirrors, m)
	}
	return s
}

// clusterWide is the key of drift that belongs to no machine.
const clusterWide = ""

// setName keeps "connectors-NAME" within the limit for component names.
var setName = regexp.MustCompile(`^[a-z][a-z0-9-]{0,19}$`)

func (a ConnectorsArgs) validate() problem.List {
	problems := a.Set().Validate()
	if !setName.MatchString(a.Name) {
		problems.Add("name", "invalid name %q; must be 1 to 20 lowercase letters, digits or hyphens, starting with a letter", a.Name)
	}
	if len(a.Workers) == 0 || len(a.Brokers) == 0 {
		problems.Add("workers", "at least one worker and one broker are required")
	}
	if len(problems) > 0 { // an invalid name of a secret must not be shown
		return problems
	}
	for _, name := range a.Set().SecretNames() {
		if a.Secrets[name] == "" {
			problems.Add("secrets", "has no value for %s", name)
		} else if connector.ReadsWorkerFiles(a.Secrets[name]) { // a worker resolves variables when it validates the value
			problems.Add("secrets", "the value of %s has a variable that could read the workers' credentials; set the secret to the value itself", name)
		}
	}
	return problems
}

// Check validates the set as far as that is possible without a worker. It leaves Secret empty while an input is
// unknown.
func (c Connectors) Check(ctx context.Context, req infer.CheckRequest) (infer.CheckResponse[ConnectorsArgs], error) {
	inputs := req.NewInputs
	for _, key := range []string{"connectors", "mirrors"} {
		if list := inputs.Get(key); list.IsArray() {
			inputs = inputs.Set(key, adapter.Transform(key, list, func(at string, v property.Value) property.Value {
				if at != key || !v.IsMap() {
					return v
				}
				return property.WithGoValue(v, lifecycle.StringifyConfig(ctx, v.AsMap()))
			}))
		}
	}
	a, failures, err := infer.DefaultCheck[ConnectorsArgs](ctx, inputs)
	a.Secret, a.Pending = nil, nil
	if err != nil || len(failures) > 0 || property.New(inputs).HasComputed() {
		return infer.CheckResponse[ConnectorsArgs]{Inputs: a, Failures: failures}, err
	}
	was, _ := lifecycle.DecodePrevious[ConnectorsArgs](req.OldInputs)
	a.Secret = new(valueOr(was.Secret, rand.Text()))
	// Mirrors refer to each setting of the workers' login, which no input reveals. The workers are updated before this check.
	if keys, changed := c.env.update.WorkerLogins.Load(a.Cluster); changed && len(a.Mirrors) > 0 {
		a.Pending = new(fmt.Sprintf("the workers' login now has these settings: %s", keys))
	}
	problems := a.validate()
	// The stack file's existing set is refused earlier, and only by the commands that apply that file.
	if c.env.Repair == nil && (a.Name != connector.StackSet || req.OldInputs.Len() == 0) {
		problems = append(problems, a.Set().Exposures()...)
	}
	return infer.CheckResponse[ConnectorsArgs]{Inputs: a, Failures: lifecycle.CheckFailures(problems)}, nil
}

// deployment connects the set to its cluster.
func (c Connectors) deployment(ctx context.Context, a ConnectorsArgs) (deploy.Deployment, error) {
	log := recorder.From(ctx)
	redactBrokers(log, a.Brokers)
	log.RedactStrings(append(slices.Collect(maps.Values(a.Secrets)), value(a.Secret))...)
	for _, w := range a.Workers {
		log.RedactHost(w.Connection.Host(w.Machine))
	}
	admin, err := c.env.clients().Admin(kafka.VersionOrDefault(valueOr(a.KafkaVersion, kafka.DefaultVersion)), brokersAt(a.Brokers...), nil, "")
	d := deploy.Deployment{
		Cluster: a.Cluster, Name: a.Name, Set: a.Set(), Secrets: a.Secrets, Key: value(a.Secret),
		Workers: c.env.connectClient(a.Workers, a.Port), Brokers: admin, Report: recorder.StepReporter(ctx), Warn: func(text string) { recorder.Warn(ctx, text) },
		OpenTarget: func(ctx context.Context) (sarama.Client, error) { return admin.Client(ctx, mirror.ResponseTimeout) },
		Machines: func(ctx context.Context, states map[string]machine.State) error {
			return c.env.Fleet.Apply(ctx, a.DesiredState(states), fleet.Change{Step: recorder.StepReporter(ctx), Gate: recorder.GateReporter(ctx)})
		},
	}
	if a.User != nil {
		d.Principal = access.Principal(*a.User)
	}
	return d, err
}

// targets pairs the states with their machines.
func (a ConnectorsArgs) DesiredState(states map[string]machine.State) lifecycle.Targets {
	ts, _ := targetsOf(slices.DeleteFunc(slices.Clone(a.Workers), func(w ConnectWorker) bool { return states[w.Machine].Machine == "" }), states, nil)
	return ts
}

// plan inspects the cluster, and gives up quickly if it is down.
func (c Connectors) plan(ctx context.Context, a ConnectorsArgs) (deploy.Deployment, *deploy.Plan, error) {
	d, err := c.deployment(ctx, a)
	if err != nil {
		return d, nil, err
	}
	ctx, cancel := timeout.LimitTo(ctx, 4*adminpool.DescribeTimeout, "the workers and brokers did not respond within")
	defer cancel()
	plan, err := d.Plan(ctx)
	return d, plan, err
}

// Create creates the connectors, or adopts existing ones with the same names.
func (c Connectors) Create(ctx context.Context, req infer.CreateRequest[ConnectorsArgs]) (infer.CreateResponse[ConnectorsState], error) {
	res := infer.CreateResponse[ConnectorsState]{ID: req.Name, Output: ConnectorsState{ConnectorsArgs: req.Inputs}}
	if req.DryRun {
		return res, c.preview(ctx, req.Inputs, nil)
	}
	begun, err := c.apply(ctx, req.Inputs)
	if begun && err != nil { // keep the resource in the state, so that a destroy removes its files
		err = lifecycle.UnfinishedError(hint.Message(err))
	}
	return res, err
}

// Update applies the differences. The workers' files record the set's connectors and ACLs, so the state needs no
// trace of a failed update.
func (c Connectors) Update(ctx context.Context, req infer.UpdateRequest[ConnectorsArgs, ConnectorsState]) (infer.UpdateResponse[ConnectorsState], error) {
	res := infer.UpdateResponse[ConnectorsState]{Output: ConnectorsState{ConnectorsArgs: req.Inputs}}
	res.Output.Pending = nil
	if req.DryRun {
		return res, c.preview(ctx, req.Inputs, &req.State.ConnectorsArgs)
	}
	if _, err := c.apply(ctx, req.Inputs); err != nil {
		return res, err
	}
	c.cleanReplaced(ctx, req.State.ConnectorsArgs, req.Inputs.Workers)
	former := req.State.ConnectorsArgs
	former.Workers = slices.DeleteFunc(slices.Clone(former.Workers), func(old ConnectWorker) bool {
		return slices.ContainsFunc(req.Inputs.Workers, func(w ConnectWorker) bool { return w.Machine == old.Machine })
	})
	return res, c.removeFiles(ctx, former, recorder.StepReporter(ctx))
}

// cleanReplaced removes the set's files from machines that were replaced under the same name. Such a machine is
// usually gone, so a failure is only a warning.
func (c Connectors) cleanReplaced(ctx context.Context, previous ConnectorsArgs, current []ConnectWorker) {
	for _, old := range replacedWorkers(previous.Workers, current) {
		host := old.Connection.Host(old.Machine)
		recorder.From(ctx).RedactHost(host)
		readCtx, cancel := timeout.Limit(ctx, adminpool.DescribeTimeout)
		files, err := connector.ReadFiles(readCtx, c.env.Fleet.Pool.On(host))
		cancel()
		if err == nil && files.Orphaned(previous.Name) { // the old address may still lead to a current worker
			previous.Workers = []ConnectWorker{old}
			err = c.removeFiles(ctx, previous, recorder.ReplacedStepReporter(ctx))
		}
		if err != nil {
			recorder.Warn(ctx, fmt.Sprintf("%s: if the replaced machine at %s still exists, delete the connectors' secrets in %s there: %v", old.Machine, host.Address, connector.Dir, err))
		}
	}
}

// replacedWorkers returns the previous workers whose name is still in use, but whose host is not.
func replacedWorkers(previous, current []ConnectWorker) []ConnectWorker {
	return slices.DeleteFunc(slices.Clone(previous), func(old ConnectWorker) bool {
		return !slices.ContainsFunc(current, func(w ConnectWorker) bool { return w.Machine == old.Machine }) ||
			slices.ContainsFunc(current, func(w ConnectWorker) bool {
				return departure.SameAddress(w.Connection.Host(w.Machine), old.Connection.Host(old.Machine))
			})
	})
}

// lockConnectors makes a cluster's sets change one at a time, so that each is validated against the result of the others.
func (e *Env) lockConnectors(cluster string) (unlock func()) {
	lock := e.update.ConnectorLocks.LoadOrStore(cluster, &sync.Mutex{})
	lock.Lock()
	return lock.Unlock
}

// apply validates the set, and then changes it. begun is false if nothing was changed.
func (c Connectors) apply(ctx context.Context, a ConnectorsArgs) (begun bool, err error) {
	defer func() { recorder.From(ctx).Failed(err) }()
	defer c.env.lockConnectors(a.Cluster)()
	d, plan, err := c.plan(ctx, a)
	if err != nil {
		return false, err
	}
	markers, err := d.Validate(ctx, plan)
	if err != nil {
		return false, err
	}
	return true, d.Apply(ctx, plan, markers)
}

// preview records the plan, and validates the connectors if the workers already have the declared plugins and settings.
func (c Connectors) preview(ctx context.Context, a ConnectorsArgs, previous *ConnectorsArgs) error {
	const later = "a worker validates the connectors before any of them is changed"
	if a.Secret == nil {
		recorder.From(ctx).Plan(runlog.Plan{Unknown: "the plan for this resource depends on other resources that do not exist yet"})
		return nil
	}
	d, err := c.deployment(ctx, a)
	if err != nil {
		return err
	}
	var plan *deploy.Plan
	if _, newCluster := c.env.existingBrokers(a.Brokers); !newCluster {
		_, plan, err = c.plan(ctx, a)
	}
	switch {
	case plan == nil && previous == nil:
		planCluster(ctx, runlog.Plan{}, nil, d.Assume(), later)
		return ctx.Err()
	case plan == nil || err != nil:
		recorder.From(ctx).Plan(runlog.Plan{Unknown: "the plan is made once the workers are running; " + later})
		return ctx.Err()
	}
	remark, validates := "", previous != nil && samePlugins(a.Plugins, previous.Plugins) && maps.Equal(a.WorkerConfig, previous.WorkerConfig)
	if !validates {
		remark = later
	}
	planCluster(ctx, runlog.Plan{Note: strings.Join(plan.Warnings(), "; ")}, nil, plan.Steps(), remark)
	if validates {
		d.Preview = true
		_, err = d.Validate(ctx, plan)
	}
	return err
}

// Read compares the connectors, their ACLs and their files with the last applied inputs.
func (c Connectors) Read(ctx context.Context, req infer.ReadRequest[ConnectorsArgs, ConnectorsState]) (infer.ReadResponse[ConnectorsArgs, ConnectorsState], error) {
	a, seen := req.Inputs, lifecycle.Seen{}
	a.Pending = nil
	d, plan, err := c.plan(ctx, a)
	switch {
	case ctx.Err() != nil:
		return infer.ReadResponse[ConnectorsArgs, ConnectorsState]{}, ctx.Err()
	case err != nil:
		recorder.Warn(ctx, err.Error())
		a.Pending = new(err.Error())
		seen.AddDrift(clusterWide, []machine.Difference{{Kind: "connectors", Target: a.Name, Found: "could not be inspected: " + err.Error(), Expected: "a response from a worker"}})
		planCluster(ctx, runlog.Plan{Removal: true}, a.Pending, nil)
	default:
		c.inspect(ctx, a, d, plan, &seen)
		if len(seen.Drift) > 0 {
			a.Pending = new("the connectors, their ACLs or their files differ from the declaration")
		}
		for _, name := range plan.Undeclared() { // reported, but not a reason for an update
			seen.AddDrift(clusterWide, []machine.Difference{{Kind: "connector", Target: name, Found: "exists", Expected: connector.Undeclared}})
		}
		removal := plan.Removal()
		planCluster(ctx, runlog.Plan{Removal: true, Note: strings.Join(removal.Warnings(), "; ")}, nil, removal.Steps())
	}
	return infer.ReadResponse[ConnectorsArgs, ConnectorsState]{ID: req.ID, Inputs: a, State: ConnectorsState{a, seen}}, nil
}

func (c Connectors) inspect(ctx context.Context, a ConnectorsArgs, d deploy.Deployment, plan *deploy.Plan, seen *lifecycle.Seen) {
	seen.AddDrift(clusterWide, plan.Drift())
	ts := a.DesiredState(d.States(plan))
	for name, observation := range c.env.Fleet.Observe(ctx, ts) {
		if observation.Err == nil { // the Connect resource reports an unreachable machine
			seen.AddDrift(name, machine.Drift(ts[name].State, observation.Observed))
		}
	}
}

// Delete deletes the connectors, their ACLs and their files. Their offsets and the topics that they wrote are kept.
// Workers that are down do not prevent it, because they may be about to be removed.
func (c Connectors) Delete(ctx context.Context, req infer.DeleteRequest[ConnectorsState]) (_ infer.DeleteResponse, err error) {
	defer func() { recorder.From(ctx).Failed(err) }()
	a := req.State.ConnectorsArgs
	d, plan, err := c.plan(ctx, a)
	switch {
	case errors.Is(err, rest.ErrNoWorker):
		c.warnOfKept(ctx, a, err)
	case err != nil && !errors.Is(err, cluster.ErrNoAuthorizer): // disabling authentication has already deleted the ACLs
		return infer.DeleteResponse{}, err
	default:
		if err := d.Apply(ctx, plan.Removal(), nil); err != nil {
			return infer.DeleteResponse{}, err
		}
	}
	return infer.DeleteResponse{}, c.removeFiles(ctx, a, recorder.StepReporter(ctx))
}

func (c Connectors) warnOfKept(ctx context.Context, a ConnectorsArgs, cause error) {
	var found []connector.Files
	for _, w := range a.Workers {
		if files, err := connector.ReadFiles(ctx, c.env.Fleet.Pool.On(w.Connection.Host(w.Machine))); err == nil { // removeFiles reports the others
			found = append(found, files)
		}
	}
	remaining := connector.Merge(found...).Outside(a.Name, nil)
	for _, def := range a.Set().Definitions(a.Secrets, nil) {
		recorder.Warn(ctx, fmt.Sprintf("connector %s was not deleted, and starts again with the workers: %v", def.Name, cause))
		if text := def.SlotWarning(remaining); text != "" {
			recorder.Warn(ctx, text)
		}
	}
}

// removeFiles removes the set's files from the machines in a.
func (c Connectors) removeFiles(ctx context.Context, a ConnectorsArgs, report func(machine.Event)) error {
	states := map[string]machine.State{}
	for _, w := range a.Workers {
		states[w.Machine] = deploy.Deployment{Cluster: a.Cluster, Name: a.Name}.State(w.Machine)
	}
	if len(states) == 0 {
		return nil
	}
	return c.env.Fleet.Remove(ctx, a.DesiredState(states), false, report, func(left *fleet.LeftBehindError) {
		recorder.Warn(ctx, fmt.Sprintf("machine %s is unreachable, so the connectors' secrets remain in %s there", left.Machine, connector.Dir))
	})
}
