package deploy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/connect/mirror"
	"weir/provision/connect/rest"
	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/remote/timeout"
)

const (
	// aclTimeout limits the wait for ACLs to reach all brokers, which normally takes less than a second.
	aclTimeout = time.Minute
	// startTimeout limits the wait for changed connectors, which includes a rebalance and their tasks' start.
	startTimeout = 3 * time.Minute
	// stablePeriod is how long connectors must keep running. Right after a change, their states are still the old ones.
	stablePeriod = 3 * time.Second
	// graceTime is how long a failure, or the absence of tasks, must last before it is reported.
	graceTime = 20 * time.Second
)

// Apply carries out a plan that passed [Deployment.Validate], which returned markers. Files and ACLs are added
// before the connectors change, and are removed only after that, so an interrupted change leaves every connector
// with its secrets and ACLs.
func (d Deployment) Apply(ctx context.Context, p *Plan, markers []mirror.Marker) error {
	for _, name := range slices.Sorted(maps.Keys(p.skipped)) {
		d.Warn(fmt.Sprintf("machine %s was skipped, so its worker may be missing secrets until the next `ops up`: %v", name, p.skipped[name]))
	}
	for _, step := range []func() error{
		func() error { return d.Machines(ctx, d.transitionStates(p)) },
		func() error { return d.changeACLs(ctx, p, false) },
		func() error { return d.recordRemovedMirrors(ctx, p) },
		func() error { return d.deleteConnectors(ctx, p) },
		func() error { return d.updateMarkers(ctx, p, markers) },
		func() error { return d.putConnectors(ctx, p) },
		func() error { return d.await(ctx, p) },
		func() error { return d.changeACLs(ctx, p, true) },
		func() error { return d.Machines(ctx, d.States(p)) },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// transitionStates adds the new files to the files that the set has on each worker.
func (d Deployment) transitionStates(p *Plan) map[string]machine.State {
	states := map[string]machine.State{}
	for name, there := range p.files {
		record, files := p.record, slices.Clone(p.secretFiles)
		record.Owned, record.ACLs = union(record.Owned, p.previous.Owned), unionOfACLs(record.ACLs, p.previous.ACLs)
		old := there.Records[d.Name]
		for _, path := range union(slices.Collect(maps.Values(old.SecretFiles)), old.Retained) {
			file, exists := there.SecretFile(path)
			if exists && !slices.ContainsFunc(files, func(f machine.File) bool { return f.Path == path }) {
				files, record.Retained = append(files, file), append(record.Retained, path)
			}
		}
		states[name] = d.State(name, append(files, record.File(d.Name))...)
	}
	return states
}

// timed runs a change, and reports its steps if it succeeds.
func (d Deployment) timed(change func() error, steps ...machine.Step) error {
	start := time.Now()
	if err := change(); err != nil {
		return fmt.Errorf("%s %s: %w", steps[0].Kind, steps[0].Target, err)
	}
	for _, s := range steps {
		d.Report(machine.Event{Step: s, Took: time.Since(start)})
	}
	return nil
}

func (d Deployment) changeACLs(ctx context.Context, p *Plan, deletions bool) error {
	batches := p.aclBatches(deletions)
	for _, b := range batches {
		if err := d.timed(func() error { return d.Brokers.ChangeRules(ctx, d.Principal, b) }, p.aclSteps(b)...); err != nil {
			return err
		}
	}
	if deletions || len(batches) == 0 {
		return nil
	}
	return rollout.Wait(ctx, timeout.Scaled(ctx, aclTimeout), func(ctx context.Context) error {
		return d.Brokers.CheckACLsPropagated(ctx, d.Principal, p.record.ACLs)
	}, nil)
}

// deleteConnectors runs before any is created, because a renamed connector may use the same replication slot.
func (d Deployment) deleteConnectors(ctx context.Context, p *Plan) error {
	for _, c := range p.removed() {
		if err := d.timed(func() error { return d.Workers.Delete(ctx, c.Name) }, removalStep(c.Name)); err != nil {
			return err
		}
	}
	for _, text := range p.Warnings() {
		d.Warn(text)
	}
	return nil
}

func (d Deployment) putConnectors(ctx context.Context, p *Plan) error {
	for _, def := range p.changed() {
		if err := d.timed(func() error { return d.Workers.Put(ctx, def.Name, p.config(def)) }, p.step(def)); err != nil {
			return err
		}
	}
	return nil
}

// await waits until the changed connectors and their tasks are running, or are paused or stopped as before.
func (d Deployment) await(ctx context.Context, p *Plan) error {
	var names []string
	for _, def := range p.changed() {
		names = append(names, def.Name)
	}
	for _, c := range p.view.Connectors {
		if c.Failure() != "" && slices.Contains(p.record.Owned, c.Name) && !slices.Contains(names, c.Name) {
			d.Warn(fmt.Sprintf("connector %s has failed: %s", c.Name, c.Failure()))
		}
	}
	idle, err := Await(ctx, d.Workers, names)
	for _, name := range idle {
		d.Warn(fmt.Sprintf("connector %s is running but has no tasks; check that its input exists and that it may read it", name))
	}
	return err
}

// Await waits until the named connectors and their tasks have settled without a failure. idle lists the connectors
// that run without tasks, except the ones for a mirror's groups, which have no tasks until they find a group.
func Await(ctx context.Context, workers *rest.Client, names []string) (idle []string, err error) {
	if len(names) == 0 {
		return nil, nil
	}
	began := time.Now()
	unsettled := began
	err = rollout.Wait(ctx, timeout.Scaled(ctx, startTimeout), func(ctx context.Context) (err error) {
		late := time.Since(began) > timeout.Scaled(ctx, graceTime)
		if idle, err = settled(workers.View(ctx), names, late); err == nil && len(idle) > 0 && !late {
			err = fmt.Errorf("connector %s has no tasks yet", idle[0])
		}
		if err != nil {
			unsettled = time.Now()
		} else if time.Since(unsettled) < stablePeriod {
			err = errors.New("the connectors have only just started")
		}
		return err
	}, nil)
	return idle, err
}

func settled(v rest.View, names []string, failureIsFinal bool) (idle []string, _ error) {
	if v.Err != nil {
		return nil, v.Err
	}
	for _, name := range names {
		c, exists := v.Connector(name)
		switch {
		case c.Failure() != "":
			err := hint.Wrap(fmt.Errorf("connector %s failed: %s", name, c.Failure()), "see `ops connector describe %s`", name)
			if failureIsFinal {
				return nil, backoff.Permanent(err)
			}
			return nil, err
		case !exists || slices.ContainsFunc(c.Instances(), func(i rest.Task) bool { return i.Moving() }):
			return nil, fmt.Errorf("connector %s is still starting", name)
		case c.State == rest.Running && len(c.Tasks) == 0 && !strings.HasSuffix(c.Config[rest.ClassKey], "CheckpointConnector"):
			idle = append(idle, name)
		}
	}
	return idle, nil
}
