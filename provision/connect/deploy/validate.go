package deploy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/connect/connector"
	"weir/provision/connect/mirror"
	"weir/provision/connect/rest"
	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
)

// Validate lets a worker validate every connector, and checks the source of every changed mirror. It changes
// nothing: the secrets are sent in the requests instead of being installed. It returns the markers of the
// changed mirrors.
//
// A problem with an unchanged connector is a warning unless its class is missing. Many connectors validate their
// database connection, and one database's outage must not block all other changes.
func (d Deployment) Validate(ctx context.Context, p *Plan) (markers []mirror.Marker, _ error) {
	changed := func(name string) bool {
		return slices.ContainsFunc(p.changed(), func(def connector.Definition) bool { return def.Name == name })
	}
	errs := d.checkConflicts(p)
	for i, err := range parallel.Map(p.definitions, func(def connector.Definition) error { return d.validate(ctx, def) }) {
		if err != nil && !changed(p.definitions[i].Name) && !errors.Is(err, rest.ErrUnknownClass) {
			d.Warn(err.Error())
		} else {
			errs = append(errs, err)
		}
	}
	var mirrors []mirror.Checked
	for _, m := range d.Set.Mirrors {
		if !changed(m.TopicsConnector()) {
			continue
		}
		checked, err := d.checkMirror(ctx, p, m)
		if err != nil {
			errs = append(errs, fmt.Errorf("mirror %s: %w", m.Name, err))
		}
		for _, text := range checked.Warnings {
			d.Warn(text)
		}
		markers, mirrors = append(markers, checked.Marker), append(mirrors, checked)
	}
	return markers, errors.Join(append(errs, mirror.CheckWriters(mirrors))...)
}

func (d Deployment) validate(ctx context.Context, def connector.Definition) error {
	problems, err := d.Workers.Validate(ctx, def.Inline(), slices.Collect(maps.Values(d.Secrets)))
	if errors.Is(err, rest.ErrUnknownClass) && d.Preview && connector.IsMirror(def.Name) {
		return nil // the same update installs the class on workers that an earlier weir set up
	} else if errors.Is(err, rest.ErrUnknownClass) {
		return hint.Wrap(fmt.Errorf("connector %s: class %s: %w", def.Name, def.Plain[rest.ClassKey], err),
			"correct the class, or add its plugin to connect.plugins (docs/connect.md#plugins)")
	}
	if err != nil {
		return fmt.Errorf("cannot validate connector %s: %w", def.Name, err)
	}
	var lines []string
	for _, one := range problems {
		lines = append(lines, rest.Summarize(one.Key)+": "+rest.Summarize(one.Message))
	}
	if len(lines) > 0 {
		return fmt.Errorf("connector %s is invalid: %s", def.Name, strings.Join(lines, "; "))
	}
	return nil
}

func (d Deployment) checkMirror(ctx context.Context, p *Plan, m connector.Mirror) (none mirror.Checked, _ error) {
	workers := d.Workers.Workers()
	healthy := workers[slices.IndexFunc(workers, func(w rest.Worker) bool { return p.view.Unhealthy[w.Machine] == nil })]
	source, err := mirror.OpenSource(ctx, m, d.Secrets, healthy.On)
	if err != nil {
		err = hint.Wrap(err, "check the mirror's from section, including mechanism after a password rotation, and that machine %s can reach the source's brokers", healthy.Machine)
		if d.Preview && ctx.Err() == nil {
			d.Warn(fmt.Sprintf("mirror %s is checked again before any connector is changed: %v", m.Name, err))
			return none, nil
		}
		return none, err
	}
	defer source.Close()
	target, err := d.OpenTarget(ctx)
	if err != nil {
		return none, err
	}
	defer target.Close()
	change := mirror.Change{Mirror: m}
	if i := slices.IndexFunc(p.previous.Mirrors, func(old connector.Mirror) bool { return old.Name == m.Name }); i >= 0 {
		change.Previous = &p.previous.Mirrors[i]
	}
	if change.Copied, err = d.copiedTopics(ctx, p, m.TopicsConnector()); err != nil {
		return none, err
	}
	return change.Check(source, target)
}
