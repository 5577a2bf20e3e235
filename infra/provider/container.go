package provider

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/release"
	"weir/provision/workstation/runlog"
	"weir/testenv"
)

// Machine is a container that acts as a machine, with systemd, sshd and a dedicated IP address.
type Machine struct{ env *Env }

// descriptor identifies a container by its name. deleteBeforeReplace gives it an empty disk.
func (m Machine) descriptor() descriptor {
	traits := adapter.Traits{Defaults: adapter.Defaults{"publishedPort": adapter.Empty}}
	return descriptor{resource: infer.Resource(&m), traits: traits, rules: update.Rules{
		Identity: []string{"stack", "machine"}, Recreated: true,
		Locations: func(inputs property.Map) []string { return []string{adapter.TextAt(inputs, "machine")} },
	}}
}

// MachineArgs holds the declared settings of a container machine.
type MachineArgs struct {
	// The name of the stack. Machines in the same stack share a network and are cleaned up together.
	Stack string `pulumi:"stack"`
	// The name of the machine, which must be unique within the stack.
	Machine string `pulumi:"machine"`
	// The IPv4 subnet of the stack's network, in CIDR notation.
	Subnet string `pulumi:"subnet"`
	// The machine's IP address in that subnet.
	Address string `pulumi:"address"`
	// The directory that holds the stack's SSH keys. It is created if it does not exist.
	KeysDir string `pulumi:"keysDir"`
	// The memory limit in MiB. If unset, memory is unlimited.
	Memory *int `pulumi:"memory,optional"`
	// The port on 127.0.0.1 that leads to the machine's sshd, for engines without a route to the containers. The next port leads to its port 9192.
	PublishedPort *int `pulumi:"publishedPort,optional"`
	// Computed: the desired power state, which is always running. A refresh replaces it with the observed
	// state.
	Power *string `pulumi:"power,optional"`
}

// MachineState holds the stored state of a container machine.
type MachineState struct {
	MachineArgs
	// The path of the private key for logging in as root, for use in the connections of other resources.
	PrivateKeyFile *string `pulumi:"privateKeyFile,optional"`
	// The path of the known_hosts file that contains the machine's host key.
	KnownHosts *string `pulumi:"knownHosts,optional"`
	// The IP address of the container. Like the address of a cloud VM, it is unknown until the container exists.
	IPAddress *string `pulumi:"ipAddress,optional"`
	// The same value as ipAddress, with an optional type.
	IP *string `pulumi:"ip,optional"`
	// The ID of the container. A new container has a new ID and an empty disk.
	InstanceID *string `pulumi:"instanceId,optional"`
	// The machine's public host key in authorized_keys format.
	HostKey *string `pulumi:"hostKey,optional"`
}

// state returns the state to store for a created or updated machine.
func (m MachineArgs) state() MachineState {
	key, known := m.spec().Client()
	return MachineState{MachineArgs: m, PrivateKeyFile: &key, KnownHosts: &known}
}

// identify sets the outputs that come from the container.
func (s *MachineState) identify(m testenv.Machine) {
	s.IPAddress, s.IP, s.InstanceID, s.HostKey = &m.Address, &m.Address, &m.ContainerID, &m.HostKey
}

// WireDependencies keeps the container's identity known while a preview plans to start it. Otherwise the start would
// look like a replacement.
func (Machine) WireDependencies(f infer.FieldSelector, args *MachineArgs, state *MachineState) {
	for _, output := range []**string{&state.PrivateKeyFile, &state.KnownHosts, &state.HostKey} {
		f.OutputField(output).DependsOn(f.InputField(&args.KeysDir).Computed())
	}
}

var (
	_ infer.CustomCheck[MachineArgs]                        = Machine{}
	_ infer.CustomRead[MachineArgs, MachineState]           = Machine{}
	_ infer.CustomUpdate[MachineArgs, MachineState]         = Machine{}
	_ infer.CustomDelete[MachineState]                      = Machine{}
	_ infer.ExplicitDependencies[MachineArgs, MachineState] = Machine{}
)

// Power states other than "stopped". A machine that failed to boot is unready until the next ops up repairs it,
// even if its container is running.
const (
	running = "running"
	unready = "not ready"
)

// removalTimeout limits the removal of a container, which is not canceled by an interrupt.
const removalTimeout = time.Minute

// engineTimeout limits a single request to the local container engine.
const engineTimeout = 10 * time.Second

// containerAt returns the state of the container with the given address, or "" if it is running.
func containerAt(ctx context.Context, address string) string {
	ctx, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	state, err := testenv.StateAt(ctx, address)
	if err != nil || state == running {
		return "" // let the dial attempt report any error
	}
	return state
}

func (m MachineArgs) spec() testenv.Spec {
	return testenv.Spec{
		Stack: m.Stack, Name: m.Machine, Subnet: m.Subnet, Address: m.Address,
		KeysDir: m.KeysDir, Project: m.project(), MemoryMB: value(m.Memory), Shared: release.Shared(), PublishedPort: value(m.PublishedPort),
	}
}

// project returns the directory of the project that owns the machine. Machines created by weir keep their keys
// in .weir/STACK.
func (m MachineArgs) project() string {
	dir := filepath.Dir(m.KeysDir)
	if filepath.Base(dir) == workDir {
		return filepath.Dir(dir)
	}
	return dir
}

const workDir = ".weir"

// checkOwner returns a [testenv.ForeignError] if the container belongs to another project. If the project
// directory was moved, the keys moved with it but the state still has their old path.
func (m MachineArgs) checkOwner(ctx context.Context) error {
	if _, err := os.Stat(m.KeysDir); errors.Is(err, fs.ErrNotExist) {
		if root, err := findProjectDir(); err == nil {
			m.KeysDir = filepath.Join(root, workDir, filepath.Base(m.KeysDir))
		}
	}
	return m.spec().CheckOwner(ctx)
}

// isForeign reports whether err indicates that a container belongs to another project.
func isForeign(err error) bool { return errors.As(err, new(*testenv.ForeignError)) }

// Check sets the desired power state to running and rejects changes to immutable settings.
func (Machine) Check(ctx context.Context, req infer.CheckRequest) (infer.CheckResponse[MachineArgs], error) {
	a, failures, err := infer.DefaultCheck[MachineArgs](ctx, req.NewInputs)
	power := running
	a.Power = &power
	if err == nil && len(failures) == 0 && !property.New(req.NewInputs).HasComputed() {
		failures = checkContainerImmutable(a, req.OldInputs)
	}
	return infer.CheckResponse[MachineArgs]{Inputs: a, Failures: failures}, err
}

// Create boots the machine, or adopts an existing container with the same name.
func (m Machine) Create(ctx context.Context, req infer.CreateRequest[MachineArgs]) (infer.CreateResponse[MachineState], error) {
	res := infer.CreateResponse[MachineState]{ID: req.Name, Output: req.Inputs.state()}
	if req.DryRun {
		m.env.containers.setPlan(req.Inputs.Address, lifecycle.PlanCreate)
		res.Output.identify(testenv.Machine{}) // infer marks the outputs as unknown
	}
	err := m.ensure(ctx, &res.Output, m.step(machine.Create, req.Inputs, "address "+req.Inputs.Address), req.DryRun)
	return res, m.partialFailure(ctx, &res.Output, err)
}

// Update starts a stopped machine, preserving its data.
func (m Machine) Update(ctx context.Context, req infer.UpdateRequest[MachineArgs, MachineState]) (infer.UpdateResponse[MachineState], error) {
	res := infer.UpdateResponse[MachineState]{Output: req.Inputs.state()}
	res.Output.IPAddress, res.Output.IP, res.Output.InstanceID, res.Output.HostKey = req.State.IP, req.State.IP, req.State.InstanceID, req.State.HostKey
	if req.DryRun {
		m.env.containers.setPlan(req.Inputs.Address, lifecycle.PlanStart)
	}
	err := m.ensure(ctx, &res.Output, m.step(machine.Start, req.Inputs, "currently "+value(req.State.Power)), req.DryRun)
	return res, m.partialFailure(ctx, &res.Output, err)
}

// partialFailure keeps the machine in the state if its container exists despite the error. Otherwise the engine
// would forget the container and never remove it. Containers that belong to another stack are not kept.
func (Machine) partialFailure(ctx context.Context, s *MachineState, err error) error {
	if err == nil || isForeign(err) {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), engineTimeout) // err may be due to an interrupt
	defer cancel()
	status, inspectErr := testenv.Inspect(ctx, s.Stack, s.Machine)
	if inspectErr != nil || !status.Exists || status.Address != s.Address {
		return err
	}
	power := unready
	s.Power = &power
	return lifecycle.UnfinishedError(hint.Message(err))
}

func (m Machine) step(a machine.Action, args MachineArgs, detail string) machine.Step {
	return machine.Step{Phase: machine.Switch, Action: a, Kind: "container", Target: args.Machine, Detail: detail}
}

func (m Machine) plan(ctx context.Context, a MachineArgs, removal bool, step machine.Step) {
	plan := runlog.Plan{Removal: removal, Plan: fleet.Plan{
		Machines: []fleet.MachinePlan{{Plan: machine.Plan{Machine: a.Machine, Steps: []machine.Step{step}}}},
		Order:    fleet.Order{AtOnce: []string{a.Machine}},
	}}
	recorder.From(ctx).Plan(plan)
}

// ensure runs the step that brings the machine up. In a preview, it only records the plan.
func (m Machine) ensure(ctx context.Context, s *MachineState, step machine.Step, preview bool) error {
	a := s.MachineArgs
	if preview {
		m.plan(ctx, a, false, step)
		return nil
	}
	start := time.Now()
	booted, err := testenv.Ensure(ctx, a.spec(), func(step string) { recorder.Phase(ctx, strings.TrimPrefix(step, "machine ")) })
	if err == nil {
		s.identify(booted)
	}
	m.record(ctx, a, step, start, err)
	return err
}

// record writes the outcome of a step to the run log.
func (Machine) record(ctx context.Context, a MachineArgs, step machine.Step, start time.Time, err error) {
	if err != nil {
		recorder.From(ctx).Failed(err)
		return
	}
	recorder.From(ctx).Step(machine.Event{Machine: a.Machine, Step: step, Took: time.Since(start)})
}

// Read queries the container engine. If the container does not exist, it returns an empty ID so that the next
// ops up recreates it.
func (m Machine) Read(ctx context.Context, req infer.ReadRequest[MachineArgs, MachineState]) (infer.ReadResponse[MachineArgs, MachineState], error) {
	var gone infer.ReadResponse[MachineArgs, MachineState]
	a := req.Inputs
	status, err := testenv.Inspect(ctx, a.Stack, a.Machine)
	if err != nil || !status.Exists {
		return gone, err
	}
	if err := a.checkOwner(ctx); isForeign(err) {
		recorder.Warn(ctx, err.Error())
		return gone, nil
	} else if err != nil {
		return gone, err
	}
	if err := testenv.RewriteClientConfig(ctx, a.spec()); err != nil {
		recorder.Warn(ctx, "cannot update ssh_config: "+err.Error())
	}
	power := running
	if !status.Running {
		power = "stopped"
	} else if value(req.State.Power) == unready {
		power = unready
	}
	a.Power = &power
	m.plan(ctx, a, true, m.removal(a))
	state := req.State
	state.MachineArgs, state.IPAddress, state.IP, state.InstanceID = a, &a.Address, &a.Address, &status.ContainerID
	return infer.ReadResponse[MachineArgs, MachineState]{ID: req.ID, Inputs: a, State: state}, nil
}

// Delete removes the container and all its data, unless it belongs to another project.
func (m Machine) Delete(ctx context.Context, req infer.DeleteRequest[MachineState]) (infer.DeleteResponse, error) {
	start := time.Now()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removalTimeout) // the container engine would continue after an interrupt anyway
	defer cancel()
	err := req.State.checkOwner(ctx)
	if isForeign(err) { // our container was removed manually, and another project has reused its name
		recorder.Warn(ctx, err.Error())
		return infer.DeleteResponse{}, nil
	}
	if err == nil {
		err = testenv.Remove(ctx, req.State.Stack, req.State.Machine)
	}
	if err == nil {
		if left := testenv.Unlist(ctx, req.State.spec()); left != nil {
			recorder.Warn(ctx, left.Error())
		}
	}
	m.record(ctx, req.State.MachineArgs, m.removal(req.State.MachineArgs), start, err)
	return infer.DeleteResponse{}, err
}

func (m Machine) removal(a MachineArgs) machine.Step {
	return m.step(machine.Remove, a, "including all its data")
}

// containers tracks what this run knows about containers, keyed by address.
type containers struct {
	mu sync.Mutex
	// planned holds the action that a preview plans for each container. The engine previews containers before
	// the components installed on them.
	planned map[string]lifecycle.ContainerPlan
}

func (c *containers) setPlan(address string, plan lifecycle.ContainerPlan) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.planned == nil {
		c.planned = map[string]lifecycle.ContainerPlan{}
	}
	c.planned[address] = plan
}

func (c *containers) plan(address string) lifecycle.ContainerPlan {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.planned[address]
}

// existingBrokers returns the brokers that a preview can query, which excludes those whose containers have yet to be
// created. newCluster is true if that applies to all of them.
func (e *Env) existingBrokers(brokers []BrokerRef) (existing []BrokerRef, newCluster bool) {
	existing = slices.DeleteFunc(slices.Clone(brokers), func(b BrokerRef) bool {
		return value(b.Connection.Container) && e.containers.plan(b.Connection.Address) == lifecycle.PlanCreate
	})
	return existing, len(existing) == 0 && len(brokers) > 0
}

// state returns the state of the container with the given address, for use with [remote.Present].
func (c *containers) state(ctx context.Context, address string) string {
	if c.plan(address) == lifecycle.PlanCreate {
		return "not created yet"
	}
	return containerAt(ctx, address)
}

// checkContainerImmutable rejects changes to settings that are fixed once a container has been created.
func checkContainerImmutable(now MachineArgs, before property.Map) []p.CheckFailure {
	const recreateHint = "recreate the stack, which deletes all data in its containers, starting with `ops down`"
	const separateHint = "declare the new container as a separate resource (docs/pulumi-cluster.md#replace-a-container)"
	replaceHint := separateHint
	if before.Get("machine").Equals(property.New(now.Machine)) { // in a stack file, a new name is a new resource
		replaceHint = "replace the container by giving the machine a new name and adding replaces: " + now.Machine + "; in a Pulumi program, " + separateHint
	}
	var failures []p.CheckFailure
	for _, f := range []struct {
		property string
		now      property.Value
		or       string
	}{
		{"machine", property.New(now.Machine), separateHint},
		{"stack", property.New(now.Stack), recreateHint}, {"subnet", property.New(now.Subnet), recreateHint}, {"address", property.New(now.Address), replaceHint},
		{"memory", property.New(float64(value(now.Memory))), recreateHint}, // containers.memory applies to all containers
		{"publishedPort", property.New(float64(value(now.PublishedPort))), recreateHint},
	} {
		was, known := before.GetOk(f.property)
		if !known && f.now.IsNumber() {
			was = property.New(0.0)
		}
		if before.Len() > 0 && !was.IsComputed() && !was.Equals(f.now) {
			failures = append(failures, p.CheckFailure{Property: f.property, Reason: fmt.Sprintf(
				"cannot be changed after container %s has been created; revert the change, or %s", before.Get("machine").AsString(), f.or)})
		}
	}
	return failures
}
