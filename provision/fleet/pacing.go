package fleet

import (
	"context"
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/provision/fleet/lockset"
	"weir/provision/fleet/rollout"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// Pacing holds the operator's settings for each restart of a server; see [rollout.Pacing]. The zero value disables them.
type Pacing struct {
	// Servers holds the servers to which the settings apply, by machine, and Unit is their service.
	Servers    map[string]PacedServer
	Unit       string
	MinHealthy time.Duration
	// Before and After are the hooks, or have no command.
	Before, After Hook
}

// PacedServer is a machine and the environment variables, as NAME=VALUE, that describe its server to the hooks.
type PacedServer struct {
	Host remote.Host
	Env  []string
}

// Describe adds the settings to the description of the gates.
func (p Pacing) Describe(c rollout.Conditions) rollout.Conditions {
	c.MinHealthySeconds, c.BeforeHook, c.AfterHook = int(p.MinHealthy.Seconds()), p.Before.Command, p.After.Command
	return c
}

// hookMarkerScript maintains the file that exists on a machine from its Before hook until its After hook has succeeded.
// Nothing else would tell a resumed run that a broker with the declared state still needs that hook.
//
//go:embed hook_marker.sh
var hookMarkerScript string

// The steps of hookMarkerScript. The first word of each is its action.
const (
	readMarker   = "read the hook marker"
	createMarker = "create the hook marker"
	removeMarker = "remove the hook marker"
)

func (f *Fleet) runMarkerScript(ctx context.Context, p Pacing, name, step string) (string, error) {
	action, _, _ := strings.Cut(step, " ")
	result, err := f.Pool.On(p.Servers[name].Host).Run(ctx, remote.Script{
		Step: step, Root: true, Limit: 1 << 10,
		Text: "action=" + remote.Quote(action) + "\nunit=" + remote.Quote(p.Unit) + "\n" + hookMarkerScript,
	})
	return strings.TrimSpace(string(result.Stdout)), err
}

// DueHooks returns the machines whose After hook has not succeeded since their Before hook began, and whether
// their servers have restarted since. With an error, it still returns the machines that could be read.
func (f *Fleet) DueHooks(ctx context.Context, p Pacing, machines []string) (map[string]bool, error) {
	due := map[string]bool{}
	if p.After.Command == "" {
		return due, nil
	}
	states, errs := parallel.Try(machines, func(name string) (string, error) { return f.runMarkerScript(ctx, p, name, readMarker) })
	var failed error
	for i, name := range machines {
		if errs[i] != nil {
			failed = fmt.Errorf("cannot determine whether the afterRestart hook is due: %w", errs[i])
		} else if states[i] != "" {
			due[name] = states[i] == "restarted"
		}
	}
	return due, failed
}

// attachPacing adds p to a rollout. It ignores the hooks that are due on machines that this run has not locked.
func (f *Fleet) attachPacing(ctx context.Context, r *rollout.Rollout, p Pacing) (err error) {
	machines := slices.Sorted(maps.Keys(p.Servers))
	r.Pacing = rollout.Pacing{Machines: machines, MinHealthy: p.MinHealthy}
	if p.Before.Command != "" {
		r.Pacing.Before = func(ctx context.Context, name string) error { return p.Before.run(ctx, p.Servers[name].Env) }
	}
	if p.After.Command == "" {
		return nil
	}
	r.Pacing.Begin = func(ctx context.Context, name string) error {
		_, err := f.runMarkerScript(ctx, p, name, createMarker)
		return err
	}
	r.Pacing.After = func(ctx context.Context, name string) error {
		err := p.After.run(ctx, p.Servers[name].Env)
		if err == nil {
			_, err = f.runMarkerScript(ctx, p, name, removeMarker)
		}
		return err
	}
	locked := slices.DeleteFunc(slices.Clone(machines), func(name string) bool { return !lockset.Has(ctx, name) })
	r.Pacing.Due, err = f.DueHooks(ctx, p, locked)
	return err
}
