package simulator

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"sync"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider"
	"weir/ops/internal/drive/state"
	"weir/provision/certificate"
	"weir/provision/fleet"
	"weir/provision/inventory"
	"weir/provision/release"
	"weir/provision/rollout"
	"weir/provision/runlog"
)

// up returns `ops up --yes` with the provider options that its other flags set.
func up(options provider.Options) command {
	return func(ctx context.Context, r *run) error {
		declared := r.file.declare()
		r.applies = true
		if declared.err != nil {
			return declared.err
		}
		if !r.adopting {
			r.drainLeaving(ctx, declared.inventory)
		}
		plans, err := os.CreateTemp("", "weir-plans")
		if err != nil {
			return err
		}
		defer os.Remove(plans.Name())
		defer plans.Close()
		options.SkipUnreachable, options.KeepData = true, true
		env := &provider.Env{
			Fleet: &fleet.Fleet{Pool: r.world, Holder: "the simulator"}, Direct: r.world, Store: &release.Store{},
			Runs: &provider.Runs{Plans: plans.Name(), Machines: r.world, Commit: func() string { return "" }}, Options: options,
		}
		defer env.Close()
		if err := r.update(ctx, env, declared); err != nil {
			return err
		}
		r.applied, r.cluster = r.file, withOutputs(declared.inventory, r.resource.outputs)
		r.adopting = false
		r.cleanUpReassignment(ctx)
		return r.checkComplete()
	}
}

// update previews the changes of the resources, and applies them in the engine's order.
func (r *run) update(ctx context.Context, env *provider.Env, declared declaration) error {
	weir, err := provider.New(env)
	if err != nil {
		return err
	}
	ensemble, err := r.plan(ctx, weir, func(s *session) *stored { return &s.ensemble }, declared.ensemble)
	if err != nil {
		return err
	}
	brokers, err := r.plan(ctx, weir, func(s *session) *stored { return &s.resource }, declared.inputs)
	if err != nil {
		return err
	}
	if r.previewed, err = readPreview(env.Runs.Plans, r.resource.state().Lost()); err != nil {
		return err
	}
	if err := ensemble(); err != nil {
		return err
	}
	if err := brokers(); err != nil || declared.ensemble.Len() > 0 {
		return err
	}
	return r.deleteEnsemble(ctx, weir)
}

// plan refreshes one of a session's resources and previews its update. It returns the function that applies it.
func (r *run) plan(ctx context.Context, weir p.Provider, of func(*session) *stored, declared property.Map) (apply func() error, err error) {
	if declared.Len() == 0 {
		return func() error { return nil }, nil
	}
	refreshed, err := of(r.session).refresh(ctx, weir)
	if err != nil {
		return nil, err
	}
	inputs, changes, err := refreshed.check(ctx, weir, declared)
	if err == nil && changes {
		_, err = refreshed.update(ctx, weir, inputs, true)
	}
	return func() (err error) {
		if *of(r.session) = refreshed; !changes {
			return nil
		}
		killed := sync.OnceValue(func() stored { return refreshed.killed(inputs) })
		r.onKill = func(s *session) { *of(s) = killed() }
		*of(r.session), err = refreshed.update(ctx, weir, inputs, false)
		r.onKill = func(*session) {}
		return err
	}, err
}

// withOutputs adds the outputs of the Kafka resource to a cluster's description, as the program does.
func withOutputs(c inventory.Cluster, outputs property.Map) inventory.Cluster {
	if c.Kafka.TLS == nil {
		return c
	}
	kafka, tls := *c.Kafka, *c.Kafka.TLS
	tls.Authority = outputs.Get("trust").AsString()
	if security := outputs.Get("security"); security.IsMap() {
		tls.Open = security.AsMap().Get("open").Equals(property.New(true))
	}
	c.Kafka, kafka.TLS = &kafka, &tls
	return c
}

// checkComplete returns the warnings of an update that skipped machines, which make it exit with an error.
func (r *run) checkComplete() error {
	var reasons []string
	if r.resource.outputs.Get("waiting").IsMap() {
		for _, w := range r.resource.state().Waiting() {
			reasons = append(reasons, w.String())
		}
	}
	for _, m := range r.resource.outputs.Get("machines").AsMap().AllStable {
		if why := m.AsMap().Get("unreachable"); why.IsString() {
			reasons = append(reasons, why.AsString())
		}
	}
	if r.last.succeeded = len(reasons) == 0; r.last.succeeded {
		return nil
	}
	return errors.New(strings.Join(reasons, "\n"))
}

// rotateCA returns the `ops certificate` command that takes a CA rotation to a phase.
func rotateCA(to certificate.Phase) command {
	return func(ctx context.Context, r *run) error {
		if !r.file.tls || r.cluster.Kafka.TLS == nil {
			return errors.New("there is no CA to rotate")
		}
		if err := state.CheckRotationStep(r.resource.state().CARotation(r.cluster, ""), to, "", ""); err != nil {
			return err
		}
		return up(provider.Options{CAPhase: to})(ctx, r)
	}
}

// preview holds what the plan of an update announces.
type preview struct {
	// steps lists the steps of a change that has several.
	steps []string
	// interrupts holds the machines on which a node stops or restarts.
	interrupts map[string]bool
	// order is the restart order of the last resource that has one.
	order []rollout.Turn
}

func readPreview(file string, lost []state.Lost) (*preview, error) {
	entries, _, err := runlog.Read(file)
	v := &preview{interrupts: map[string]bool{}}
	for _, e := range entries {
		if e.Plan == nil || e.Plan.Removal {
			continue
		}
		if e.Plan.Unknown+e.Plan.Order.Unknown != "" { // the plan says that it is incomplete
			return nil, err
		}
		v.steps = e.Plan.Order.Steps
		for _, turn := range e.Plan.Order.OneByOne {
			v.interrupts[turn.Machine], v.order = true, e.Plan.Order.OneByOne
		}
		for _, m := range e.Plan.Machines { // the cleanup of a lost machine is not part of the order
			if slices.ContainsFunc(lost, func(l state.Lost) bool { return l.Machine == m.Machine }) {
				v.interrupts[m.Machine] = true
			}
		}
		for _, machine := range e.Plan.Order.Replaced {
			v.interrupts[machine] = true
		}
	}
	return v, err
}
