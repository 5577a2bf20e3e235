package provider

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"golang.org/x/crypto/ssh"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/infra/stack/unknown"
	"weir/provision/fleet/departure"
	"weir/provision/host"
	"weir/provision/remote/parallel"
)

// Instances tracks which virtual machine is behind each machine name of a Cluster resource, which declares it. It
// waits for new machines to boot, pins their host keys, and refuses replacements that would lose data.
type Instances struct{ env *Env }

func (r Instances) descriptor() descriptor {
	return descriptor{resource: infer.Resource(&r), traits: adapter.Traits{MarksUnknowns: true}, rules: update.Rules{Locations: update.ByRoute}}
}

// InstancesArgs holds the machines of a cluster.
type InstancesArgs struct {
	// The cluster's machines.
	Hosts []Instance `pulumi:"hosts"`
}

// Instance is a machine that another resource may create and replace.
type Instance struct {
	// The name of the machine, which stays the same when the machine is replaced.
	Machine string `pulumi:"machine"`
	// The address that the other machines use to reach this one.
	Address string `pulumi:"address"`
	// The SSH connection settings for the machine.
	Connection lifecycle.Connection `pulumi:"connection"`
	// The ID of the virtual machine. If unset, the machine counts as replaced when its address changes.
	InstanceID *string `pulumi:"instanceId,optional"`
	// The name that the machine, or the one that it replaces, had before.
	Replaces *string `pulumi:"replaces,optional"`
	// The services that keep data on the machine, such as kafka.
	Data []string `pulumi:"data,optional"`
	// Whether to pin the host key that the machine presents when it is new, unless a known_hosts file has one.
	TrustOnFirstUse *bool `pulumi:"trustOnFirstUse,optional"`
	// Computed: a value that changes only when the machine is replaced.
	Identity *string `pulumi:"identity,optional"`
}

// InstancesState holds the stored state of a cluster's machines.
type InstancesState struct {
	InstancesArgs
	// The identity of each machine, keyed by name.
	Identities map[string]InstanceIdentity `pulumi:"identities"`
}

// InstanceIdentity identifies a machine that has booted.
type InstanceIdentity struct {
	// The value for the instanceId of the machine's connection.
	ID string `pulumi:"id"`
	// The pinned host key, if the machine has one.
	HostKey *string `pulumi:"hostKey,optional"`
}

var (
	_ infer.CustomCheck[InstancesArgs]                          = Instances{}
	_ infer.CustomUpdate[InstancesArgs, InstancesState]         = Instances{}
	_ infer.ExplicitDependencies[InstancesArgs, InstancesState] = Instances{}
)

// WireDependencies keeps the identities of unchanged machines known in a preview. The others are placeholders.
func (Instances) WireDependencies(f infer.FieldSelector, _ *InstancesArgs, state *InstancesState) {
	f.OutputField(&state.Identities).AlwaysKnown()
}

// Check computes each machine's identity, and refuses replacements that would lose data. An unknown ID or address
// counts as a new one, so that the preview fails before any machine is deleted.
func (r Instances) Check(ctx context.Context, req infer.CheckRequest) (infer.CheckResponse[InstancesArgs], error) {
	// As placeholders, unknown values are distinguishable from omitted ones. The adapter converts them back.
	inputs := adapter.Transform("", property.New(req.NewInputs), func(key string, v property.Value) property.Value {
		if v.IsComputed() && (key == "instanceId" || key == "address") {
			return property.WithGoValue(v, unknown.Placeholder(0))
		}
		return v
	}).AsMap()
	a, failures, err := infer.DefaultCheck[InstancesArgs](ctx, inputs)
	if err != nil || len(failures) > 0 {
		return infer.CheckResponse[InstancesArgs]{Inputs: a, Failures: failures}, err
	}
	previous, _ := lifecycle.DecodePrevious[InstancesArgs](req.OldInputs)
	var replaced []string
	data := map[string][]string{}
	for _, was := range previous.Hosts {
		data[was.Machine] = was.Data
	}
	for i, m := range a.Hosts {
		identity := cmp.Or(value(m.InstanceID), m.Address)
		switch was, existed := previous.predecessor(m); {
		case existed && m.isSame(was):
			identity = value(was.Identity)
		case existed && len(was.Data) > 0:
			replaced = append(replaced, was.Machine)
		}
		a.Hosts[i].Identity = &identity
	}
	return infer.CheckResponse[InstancesArgs]{Inputs: a}, departure.CheckData(replaced, data, r.env.ReplaceMachines)
}

// predecessor returns the machine that had the name of m, or else the one that m replaces.
func (a InstancesArgs) predecessor(m Instance) (Instance, bool) {
	for _, name := range []string{m.Machine, value(m.Replaces)} {
		if i := slices.IndexFunc(a.Hosts, func(h Instance) bool { return h.Machine == name }); i >= 0 {
			return a.Hosts[i], true
		}
	}
	return Instance{}, false
}

// isSame reports whether two declarations refer to the same virtual machine. Adding or removing instanceId is not a
// replacement, but the ID of an existing machine is never unknown.
func (m Instance) isSame(was Instance) bool {
	if id := value(m.InstanceID); unknown.In(id) || id != "" && value(was.InstanceID) != "" {
		return id == value(was.InstanceID)
	}
	return m.Address == was.Address
}

// Create waits for all machines.
func (r Instances) Create(ctx context.Context, req infer.CreateRequest[InstancesArgs]) (infer.CreateResponse[InstancesState], error) {
	state, err := r.identify(ctx, req.Inputs, InstancesState{}, req.DryRun)
	return infer.CreateResponse[InstancesState]{ID: req.Name, Output: state}, err
}

// Update waits for new and replaced machines. It does not connect to the others, which may be down.
func (r Instances) Update(ctx context.Context, req infer.UpdateRequest[InstancesArgs, InstancesState]) (infer.UpdateResponse[InstancesState], error) {
	state, err := r.identify(ctx, req.Inputs, req.State, req.DryRun)
	return infer.UpdateResponse[InstancesState]{Output: state}, err
}

func (r Instances) identify(ctx context.Context, a InstancesArgs, previous InstancesState, preview bool) (InstancesState, error) {
	state := InstancesState{InstancesArgs: a, Identities: map[string]InstanceIdentity{}}
	var mu sync.Mutex
	err := parallel.Each(a.Hosts, func(m Instance) (err error) {
		recorder.From(ctx).RedactHost(m.Connection.Host(m.Machine))
		was, _ := previous.predecessor(m)
		known, booted := previous.Identities[was.Machine]
		is := InstanceIdentity{ID: value(m.Identity), HostKey: m.Connection.HostKey}
		if !booted || known.ID != is.ID {
			is, err = r.boot(ctx, m, preview)
		} else if value(m.TrustOnFirstUse) { // only a new machine is trusted, so one without a pin stays without
			is.HostKey = known.HostKey
		}
		mu.Lock()
		defer mu.Unlock()
		state.Identities[m.Machine] = is
		return err
	})
	recorder.From(ctx).Failed(err)
	return state, err
}

// boot waits for a machine, and pins its host key if it is trusted on first use. A preview does not connect. It reports
// a new machine's ID as unknown, so that the previews of other resources do not connect either.
func (r Instances) boot(ctx context.Context, m Instance, preview bool) (InstanceIdentity, error) {
	is, h := InstanceIdentity{ID: value(m.Identity), HostKey: m.Connection.HostKey}, m.Connection.Host(m.Machine)
	trusts := value(m.TrustOnFirstUse) && !h.KeyKnown()
	if preview {
		pending := unknown.Placeholder(0)
		if is.ID = pending; trusts {
			is.HostKey = &pending
		}
		return is, nil
	}
	h.InstanceID = is.ID
	recorder.Waiting(ctx, "boot", m.Machine+": waiting for SSH and cloud-init")
	key, err := host.Boot{Pool: r.env.Fleet.Pool, TrustOnFirstUse: trusts, Waiting: func(err error) { recorder.Waiting(ctx, "boot", "waiting for "+err.Error()) }}.Wait(ctx, h)
	if err != nil || !trusts {
		return is, err
	}
	parsed, _, _, _, err := ssh.ParseAuthorizedKey([]byte(key))
	if err != nil {
		return is, err
	}
	is.HostKey = &key
	recorder.Warn(ctx, fmt.Sprintf("%s: pinned the unverified host key %s %s on first use", m.Machine, parsed.Type(), ssh.FingerprintSHA256(parsed)))
	return is, nil
}
