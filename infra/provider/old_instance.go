package provider

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/provision/departure"
	"weir/provision/fleet"
	"weir/provision/hint"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// This file handles a virtual machine that is replaced under the same name. The new one is installed like a wiped
// machine. Before that, the cluster must be able to spare the old one, and its services must stop, because Pulumi
// deletes a replaced resource only at the end of the update.

// refusedReplacement adds the next step to a refusal. If the update has already created the new machine, the next
// successful update deletes the old one, whatever the program declares by then.
func refusedReplacement(err error, next string) error {
	return hint.Wrap(err, "%s; if this update has already created a new machine, read docs/pulumi-cluster.md#after-a-refusal before the next one", next)
}

func errReplacedTogether(names []string) error {
	return refusedReplacement(fmt.Errorf("cannot replace machines %s together: a new machine starts with an empty disk, and these may hold every replica of some data", strings.Join(names, ", ")),
		"replace one machine per update, or set instanceId if only the addresses change")
}

// replacementsVariable lists the machines that may be replaced although their data has no other replica. An input
// would stay in the program, and also allow the next replacement.
const replacementsVariable = "WEIR_REPLACE_MACHINES"

func replacementsFromEnvironment() []string {
	return strings.FieldsFunc(os.Getenv(replacementsVariable), func(r rune) bool { return r == ',' || r == ' ' })
}

// previewGateTimeout limits a preview's wait for a cluster that cannot spare a machine. It allows for a replica that
// has dropped out of the ISR briefly.
const previewGateTimeout = 15 * time.Second

// oldInstance is a replaced virtual machine, with the arguments that were applied to it.
type oldInstance[A any] struct {
	fleet.Target
	args *A
	// superseded is true if an unfinished update has already begun to install its replacement.
	superseded bool
}

// replacedInstances returns the old virtual machines, newest first. It refuses several, including machines that an
// unfinished update left, because the gates let a server stop only while all others are running.
func (l lifecycle[A, C, S]) replacedInstances(now *A, previous []*A) (all []oldInstance[A], err error) {
	if len(previous) == 0 || l.guard == nil && !l.singleInstance {
		return nil, nil
	}
	encoded, err := encodeArgs[A, C]([]*A{now}) // targets would reject unknown addresses
	if err != nil {
		return nil, err
	}
	ids := map[string]string{}
	collectInstanceIDs(encoded[0], ids)
	var unconfirmed []string
	var seen []remote.Host
	for i, args := range previous {
		ts, err := C(args).targets()
		if err != nil {
			return nil, err
		}
		for _, name := range slices.Sorted(maps.Keys(ts)) {
			t := ts[name]
			reused := slices.ContainsFunc(seen, func(h remote.Host) bool { return departure.SameAddress(h, t.Host) })
			seen = append(seen, t.Host)
			if id, stays := ids[name]; !stays || t.Host.InstanceID == "" || t.Host.InstanceID == id {
				continue
			}
			if !reused { // otherwise, a later machine is at that address
				all = append(all, oldInstance[A]{t, args, i > 0})
			}
			if !slices.Contains(l.env.ConfirmedReplacements, name) && !slices.Contains(unconfirmed, name) {
				unconfirmed = append(unconfirmed, name)
			}
		}
	}
	if len(unconfirmed) > 1 {
		return nil, errReplacedTogether(unconfirmed)
	}
	return all, nil
}

// collectInstanceIDs finds the machines in encoded arguments. The ID is "" if it is unknown or unset.
func collectInstanceIDs(v any, ids map[string]string) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			collectInstanceIDs(item, ids)
		}
	case map[string]any:
		name, _ := v["machine"].(string)
		if connection, ok := v["connection"].(map[string]any); ok && name != "" {
			ids[name], _ = connection["instanceId"].(string)
		}
		for _, item := range v {
			collectInstanceIDs(item, ids)
		}
	}
}

// hasComponent reports whether a replaced machine still has the target's component: its manifest, or a running
// service. A machine that is unreachable or has another host key has usually been deleted already.
func (e *Env) hasComponent(ctx context.Context, t fleet.Target) (bool, error) {
	name := t.State.Machine
	seen := e.Fleet.Observe(ctx, targets{name: t})[name]
	if seen.Err != nil {
		if ctx.Err() != nil || !errors.As(seen.Err, new(*remote.UnreachableError)) && !isDifferentHost(seen.Err) && !slices.Contains(e.ConfirmedReplacements, name) {
			return false, fmt.Errorf("cannot inspect the replaced machine: %w", seen.Err)
		}
		warn(ctx, fmt.Sprintf("%s: assuming that the replaced machine at %s is gone: %s", name, t.Host.Address, remote.Reason(seen.Err)))
		return false, nil
	}
	if manifest, installed := seen.Observed.Manifests[t.State.Component]; installed {
		return manifest.Cluster == t.State.Cluster, nil
	}
	return slices.ContainsFunc(t.State.Services, func(s machine.Service) bool { return seen.Observed.Services[s.Unit].Up() }), nil
}

// previewReplacements returns an error if the cluster cannot spare a machine that the update will replace, even if that
// machine is down. It is the only check before a provider deletes a machine in order to replace it.
func (l lifecycle[A, C, S]) previewReplacements(ctx context.Context, now *A, previous []*A) error {
	replaced, err := l.replacedInstances(now, previous)
	for _, old := range replaced {
		if err == nil && !old.superseded {
			err = l.awaitSpare(ctx, old, previewGateTimeout)
		}
	}
	return err
}

// stopReplaced repeats the preview's checks, and removes the component from replaced machines that still exist. It
// keeps their data. begun reports whether it started to modify one.
func (l lifecycle[A, C, S]) stopReplaced(ctx context.Context, now *A, previous []*A) (begun bool, err error) {
	replaced, err := l.replacedInstances(now, previous)
	if err != nil || len(replaced) == 0 {
		return false, err
	}
	current, err := C(now).targets()
	if err != nil {
		return false, err
	}
	if _, err := l.env.Fleet.Plan(ctx, current, nil, fleet.Change{}); err != nil { // the new machine may not meet the requirements
		return false, err
	}
	for _, old := range replaced {
		name, installed := old.State.Machine, false
		recorderFrom(ctx).redact(targets{name: old.Target})
		if !containsHost(current, old.Host) {
			installed, err = l.env.hasComponent(ctx, old.Target)
		}
		if err == nil && (installed || !old.superseded) {
			err = l.awaitSpare(ctx, old, rollout.DefaultTimeout)
		}
		if err == nil && installed {
			begun = true
			p.GetLogger(ctx).Infof("%s: removing %s from the replaced machine at %s; its data is kept", name, old.State.Component, old.Host.Address)
			err = l.env.Fleet.Remove(ctx, targets{name: old.Target}, false, labeledStepReporter(ctx, replacedLabel), nil)
		}
		if err != nil {
			return begun, err
		}
	}
	return begun, nil
}

// awaitSpare waits until the cluster can lose a machine's server together with its data.
func (l lifecycle[A, C, S]) awaitSpare(ctx context.Context, old oldInstance[A], limit time.Duration) error {
	name := old.State.Machine
	if l.guard == nil || slices.Contains(l.env.ConfirmedReplacements, name) {
		return nil
	}
	gate, err := l.gateFor(ctx, old.args, name)
	if err != nil {
		return err
	}
	err = rollout.Wait(ctx, timeout.Scaled(ctx, limit), gate, func(err error) { p.GetLogger(ctx).InfoStatusf("%s: waiting to replace the machine: %v", name, err) })
	if err != nil {
		return refusedReplacement(fmt.Errorf("cannot replace machine %s: %w", name, err), "keep the machine until the other machines have its data")
	}
	return nil
}

func (l lifecycle[A, C, S]) gateFor(ctx context.Context, a *A, machine string) (func(context.Context) error, error) {
	if l.spareGate != nil {
		return l.spareGate(ctx, l.env, a, machine)
	}
	g, err := l.guard(ctx, l.env, a, []*A{a}, nil)
	return func(ctx context.Context) error { return g.Guard.CanStop(ctx, machine) }, err
}
