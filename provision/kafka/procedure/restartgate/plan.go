package restartgate

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"weir/provision/kafka"
	"weir/provision/kafka/loglevel"
	"weir/provision/kafka/procedure/rebuild"
	"weir/provision/machine"
	"weir/provision/remote/parallel"
)

// FinalSteps predicts the dynamic updates that are applied to the running brokers at the end of a change.
func (r Roll) FinalSteps(ctx context.Context, restarts []machine.Plan) (map[string][]machine.Step, error) {
	restarted, controllers := restartedNodes(restarts, func(string) bool { return true })
	all, names := map[string][]machine.Step{}, slices.Sorted(maps.Keys(r.Brokers))
	names = slices.DeleteFunc(names, func(name string) bool {
		renewed, _ := restartedNodes(restarts, func(file string) bool { return file == r.Renewals[r.Brokers[name]].File })
		return slices.Contains(renewed, name)
	})
	reloaded := map[string]map[string]string{}
	for i, files := range parallel.Map(names, func(name string) map[string]string { return r.staleKeyStores(ctx, r.Brokers[name]) }) {
		if len(files) > 0 {
			all[names[i]], reloaded[names[i]] = SettingSteps(files), files
		}
	}
	listeners, others := r.listenerOverrides(ctx)
	for name, settings := range listeners {
		for _, step := range WithdrawalSteps(slices.Sorted(maps.Keys(settings))) {
			step.Phase = machine.Stage
			all[name] = append(all[name], step)
		}
	}
	outdated, err := others.Outdated(ctx, restarted)
	for name, settings := range outdated {
		all[name] = append(all[name], SettingSteps(settings)...)
	}
	if err != nil {
		return all, err
	}
	obsolete, err := others.StaleOverrides(ctx)
	for name, settings := range r.firstDeletions(ctx, obsolete) {
		settings = slices.DeleteFunc(settings, func(key string) bool { return reloaded[name][key] != "" }) // a reload leaves no dynamic value
		all[name] = append(all[name], WithdrawalSteps(settings)...)
	}
	if err != nil {
		return all, err
	}
	r.Logging.Nodes = slices.DeleteFunc(slices.Clone(r.Logging.Nodes), func(n loglevel.Node) bool {
		return n.Dedicated && slices.Contains(controllers, n.Machine) || !n.Dedicated && slices.Contains(restarted, n.Machine)
	})
	for _, n := range r.compareLogLevels(ctx, nil) {
		if steps := n.steps(); len(steps) > 0 {
			all[n.Machine] = append(all[n.Machine], steps...)
		}
	}
	if len(restarts) > 0 {
		if err := r.CheckQuorumConversion(ctx); err != nil {
			return all, err
		}
	}
	levels, err := r.Raises(ctx)
	if len(levels) > 0 {
		all[""] = LevelSteps(levels)
	}
	for _, id := range r.Rebuilds.Unfinished(ctx) {
		all[""] = append(all[""], rebuild.FinalStep(id))
	}
	return all, err
}

// firstDeletions keeps a cluster-wide override only for the first broker, which deletes it for all.
func (r Roll) firstDeletions(ctx context.Context, overrides map[string][]string) map[string][]string {
	all, deleted := map[string][]string{}, map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(overrides)) {
		sources, _ := r.Admin.SettingSources(ctx, r.Brokers[name], overrides[name]) // without them, the plan may repeat a step
		for _, key := range overrides[name] {
			if _, own := sources.PerBroker[key]; own || !deleted[key] || sources.ClusterWide[key] == "" {
				all[name], deleted[key] = append(all[name], key), true
			}
		}
	}
	return all
}

// restartedNodes returns the machines whose broker, and whose dedicated controller, does not keep running. A machine with both
// can restart only one of them. A restart does not count if it precedes the change of a file that matters.
func restartedNodes(restarts []machine.Plan, matters func(file string) bool) (brokers, controllers []string) {
	for _, p := range restarts {
		writes := func(s machine.Step) bool { return s.Kind == "file" && matters(s.Target) }
		if len(p.Steps) > 0 && p.Steps[0].Action == machine.Restart && slices.ContainsFunc(p.Steps, writes) {
			continue
		}
		broker, controller := p.StartsUnit(kafka.Unit), p.StartsUnit(kafka.ControllerUnit)
		if broker || !controller {
			brokers = append(brokers, p.Machine)
		}
		if controller || !broker {
			controllers = append(controllers, p.Machine)
		}
	}
	return brokers, controllers
}

// SettingSteps returns the steps that set dynamic configs on a running broker.
func SettingSteps(settings map[string]string) []machine.Step {
	var all []machine.Step
	for _, k := range slices.Sorted(maps.Keys(settings)) {
		all = append(all, machine.Step{
			Phase: machine.Finish, Action: machine.Change, Kind: "setting", Target: k, Detail: "to " + settings[k] + ", without a restart",
		})
	}
	return all
}

// WithdrawalSteps returns the steps that delete dynamic configs from a running broker.
func WithdrawalSteps(settings []string) []machine.Step {
	var all []machine.Step
	for _, k := range settings {
		all = append(all, machine.Step{
			Phase: machine.Finish, Action: machine.Remove, Kind: "setting", Target: k, Detail: "dynamic config on the running broker",
		})
	}
	return all
}

// LevelSteps returns the steps that raise feature levels.
func LevelSteps(levels []kafka.Level) []machine.Step {
	var all []machine.Step
	for _, l := range levels {
		all = append(all, machine.Step{
			Phase: machine.Finish, Action: machine.Change, Kind: "feature level", Target: l.Feature,
			Detail: fmt.Sprintf("from %d to %d, irreversible", l.Is, l.Can),
		})
	}
	return all
}
