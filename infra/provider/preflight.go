package provider

import (
	"context"
	"encoding/json"
	"fmt"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/provision/preflight"
	"weir/provision/remote"
)

// Preflight is the phase of an update that checks the machines before any of them is changed. It runs when they or their
// requirements change, and until it has reached all of them. A failed check fails the update.
type Preflight struct{ env *Env }

func (r Preflight) descriptor() descriptor {
	return descriptor{resource: infer.Resource(&r), rules: update.Rules{Diff: r.diff}}
}

func (r Preflight) diff(ctx context.Context, req p.DiffRequest, compare update.Diff) (p.DiffResponse, error) {
	if r.env.Driver == Ops {
		return p.DiffResponse{}, nil
	}
	if req.State.Get("incomplete").Equals(property.New(true)) {
		return p.DiffResponse{HasChanges: true}, nil
	}
	return compare(ctx, req)
}

// PreflightArgs holds the machines to check.
type PreflightArgs struct {
	// The name of the cluster that owns the machines.
	Cluster string `pulumi:"cluster"`
	// The machines.
	Hosts []PreflightHost `pulumi:"hosts"`
	// The names of the checks to skip.
	Skip []string `pulumi:"skip,optional"`
	// Always true. In a state without it, a failed check may only have caused a warning, so the checks run again.
	Strict *bool `pulumi:"strict,optional"`
}

// PreflightHost is a machine and its requirements.
type PreflightHost struct {
	// The name of the machine.
	Machine string `pulumi:"machine"`
	// The SSH connection settings for the machine.
	Connection lifecycle.Connection `pulumi:"connection"`
	// The requirements of the machine's services, in an internal format.
	Requirements string `pulumi:"requirements"`
}

// PreflightState holds the machines that were last checked.
type PreflightState struct {
	PreflightArgs
	// Whether a machine was unreachable, so that the next update must repeat the checks.
	Incomplete *bool `pulumi:"incomplete,optional"`
}

var _ infer.CustomUpdate[PreflightArgs, PreflightState] = Preflight{}

// Create runs the checks. They only read, so a preview runs them too, unless a machine does not exist yet.
func (r Preflight) Create(ctx context.Context, req infer.CreateRequest[PreflightArgs]) (infer.CreateResponse[PreflightState], error) {
	state, err := r.run(ctx, req.Inputs)
	return infer.CreateResponse[PreflightState]{ID: req.Name, Output: state}, err
}

// Update is like Create.
func (r Preflight) Update(ctx context.Context, req infer.UpdateRequest[PreflightArgs, PreflightState]) (infer.UpdateResponse[PreflightState], error) {
	state, err := r.run(ctx, req.Inputs)
	return infer.UpdateResponse[PreflightState]{Output: state}, err
}

func (r Preflight) run(ctx context.Context, a PreflightArgs) (PreflightState, error) {
	state := PreflightState{PreflightArgs: a}
	if r.env.Driver == Ops || len(a.Hosts) == 0 || len(adapter.UnknownInputs(ctx)) > 0 {
		return state, nil
	}
	subjects := make([]preflight.Subject, len(a.Hosts))
	for i, h := range a.Hosts {
		if json.Unmarshal([]byte(h.Requirements), &subjects[i]) != nil || len(subjects[i].States) == 0 {
			return state, fmt.Errorf("hosts[%d].requirements: invalid value; "+
				"the program and the provider must have the same version of weir", i)
		}
		subjects[i].Host = h.Connection.Host(h.Machine)
		recorder.From(ctx).RedactHost(subjects[i].Host)
	}
	connect := func(h remote.Host) remote.Runner { return r.env.Fleet.Pool.On(h) }
	report := preflight.Run(ctx, connect, a.Cluster, subjects, preflight.Options{Skip: a.Skip, Direct: r.env.Direct})
	if ctx.Err() != nil {
		return state, ctx.Err()
	}
	shown := map[string]bool{}
	for _, f := range report.Findings(preflight.Advise) {
		if !shown[f.Next] { // most apply to every machine
			shown[f.Next] = true
			p.GetLogger(ctx).Info(recorder.Render(ctx, fmt.Sprintf("recommendation for %s: %s; %s", f.Machine, f.Found, f.Next)))
		}
	}
	if !report.OnlyUnreachable() {
		return state, fmt.Errorf("the preflight checks failed:\n%w", report.Err())
	}
	if !report.Fit { // the resources defer their changes, or report the machine
		state.Incomplete = new(true)
	}
	return state, nil
}
