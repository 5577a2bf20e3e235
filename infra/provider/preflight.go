package provider

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/provision/message/hint"
	"weir/provision/preflight"
	"weir/provision/remote"
)

// Preflight is the phase of an update that checks the machines before any of them is changed. It runs when they or their
// requirements change.
type Preflight struct{ env *Env }

func (r Preflight) descriptor() descriptor {
	return descriptor{resource: infer.Resource(&r), rules: update.Rules{Diff: r.diff}}
}

func (r Preflight) diff(ctx context.Context, req p.DiffRequest, compare update.Diff) (p.DiffResponse, error) {
	if r.env.Driver == Ops {
		return p.DiffResponse{}, nil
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
	// Whether a failed check fails the update, instead of causing a warning.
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
type PreflightState struct{ PreflightArgs }

var _ infer.CustomUpdate[PreflightArgs, PreflightState] = Preflight{}

// Create runs the checks. They only read, so a preview runs them too, unless a machine does not exist yet.
func (r Preflight) Create(ctx context.Context, req infer.CreateRequest[PreflightArgs]) (infer.CreateResponse[PreflightState], error) {
	return infer.CreateResponse[PreflightState]{ID: req.Name, Output: PreflightState{req.Inputs}}, r.run(ctx, req.Inputs)
}

// Update is like Create.
func (r Preflight) Update(ctx context.Context, req infer.UpdateRequest[PreflightArgs, PreflightState]) (infer.UpdateResponse[PreflightState], error) {
	return infer.UpdateResponse[PreflightState]{Output: PreflightState{req.Inputs}}, r.run(ctx, req.Inputs)
}

func (r Preflight) run(ctx context.Context, a PreflightArgs) error {
	if r.env.Driver == Ops || len(a.Hosts) == 0 || len(adapter.UnknownInputs(ctx)) > 0 {
		return nil
	}
	subjects := make([]preflight.Subject, len(a.Hosts))
	for i, h := range a.Hosts {
		if json.Unmarshal([]byte(h.Requirements), &subjects[i]) != nil || len(subjects[i].States) == 0 {
			return fmt.Errorf("hosts[%d].requirements: invalid value; the program and the provider must have the same version of weir", i)
		}
		subjects[i].Host = h.Connection.Host(h.Machine)
		recorder.From(ctx).RedactHost(subjects[i].Host)
	}
	connect := func(h remote.Host) remote.Runner { return r.env.Fleet.Pool.On(h) }
	report := preflight.Run(ctx, connect, a.Cluster, subjects, preflight.Options{Skip: a.Skip, Direct: r.env.Direct})
	if ctx.Err() != nil {
		return ctx.Err()
	}
	shown := map[string]bool{}
	for _, f := range report.Findings(preflight.Advise) {
		if !shown[f.Next] { // most apply to every machine
			shown[f.Next] = true
			p.GetLogger(ctx).Info(recorder.Render(ctx, fmt.Sprintf("recommendation for %s: %s; %s", f.Machine, f.Found, f.Next)))
		}
	}
	if report.OnlyUnreachable() { // the resources defer their changes, or report the machine
		return nil
	}
	err := fmt.Errorf("the preflight checks failed:\n%w", report.Err())
	if value(a.Strict) {
		return err
	}
	text := strings.ReplaceAll(hint.Message(err), "no changes were made: ", "")
	recorder.Warn(ctx, text+"\n"+hint.Line("the update continues; to make it stop here, set verify: true in the stack file"))
	return nil
}
