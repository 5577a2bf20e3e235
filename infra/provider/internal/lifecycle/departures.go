package lifecycle

import (
	"context"

	"github.com/pulumi/pulumi/sdk/v3/go/common/util/mapper"

	"weir/infra/provider/internal/recorder"
	"weir/provision/fleet"
	"weir/provision/fleet/departure"
)

// LostMachine is a machine that was removed from the cluster while it was unreachable.
type LostMachine struct {
	// The name that the machine had.
	Machine string `pulumi:"machine"`
	// The SSH connection settings for the machine.
	Connection Connection `pulumi:"connection"`
	// The name of the cluster that the machine belonged to.
	Cluster string `pulumi:"cluster"`
	// The component that is still installed on the machine: kafka, zookeeper or monitoring.
	Component string `pulumi:"component"`
	// The systemd units that will start again when the machine boots.
	Services []string `pulumi:"services,optional"`
}

// lost returns the machines that were removed while unreachable.
func (s Seen) lost() (all []departure.Lost) {
	for _, m := range s.Lost {
		all = append(all, departure.Lost{Machine: m.Machine, Host: m.Connection.Host(m.Machine), Cluster: m.Cluster, Component: m.Component, Services: m.Services})
	}
	return all
}

// lostMachines is the inverse of [Seen.lost]. It returns nil for no machines, because an empty list would show up as a diff.
func lostMachines(lost []departure.Lost) (all []LostMachine) {
	for _, m := range lost {
		all = append(all, LostMachine{m.Machine, connectionOf(m.Host), m.Cluster, m.Component, m.Services})
	}
	return all
}

func (e *Env) uninstaller(ctx context.Context) departure.Uninstaller {
	return departure.Uninstaller{
		Fleet: e.Fleet, Warn: func(text string) { recorder.Warn(ctx, text) },
		Info: func(text string) { recorder.Phase(ctx, text) }, Status: func(text string) { recorder.Waiting(ctx, "replacement", text) },
		OnStep: recorder.StepReporter(ctx), OnReplacedStep: recorder.ReplacedStepReporter(ctx),
	}
}

// declarationOf returns the machines of arguments that are all known.
func declarationOf(c Component) (departure.Declaration, error) {
	ts, err := c.DesiredState()
	return departure.Declaration{Targets: ts, IDs: c.NodeIDs().byMachine()}, err
}

// declarations returns the machines of each of the arguments.
func declarations(all ...Component) (declared []departure.Declaration, err error) {
	for _, c := range all {
		d, err := declarationOf(c)
		if err != nil {
			return nil, err
		}
		declared = append(declared, d)
	}
	return declared, nil
}

// allTargets returns every machine that the component may be installed on. Newer arguments come first.
func allTargets(all []Component) (Targets, error) {
	declared, err := declarations(all...)
	return departure.Union(declared), err
}

// departures returns the machines that a change leaves, and the result of installedOn. previous is ordered newest first.
// Data is deleted only if all of them set deleteData.
func (e *Env) departures(ctx context.Context, now departure.Declaration, previous []Component) (departure.List, map[string]bool, error) {
	before, err := declarations(previous...)
	all := departure.Between(now, before, departure.Options{DeleteData: e.DeletesData(previous...), Confirmed: e.ConfirmedReplacements})
	for _, d := range all {
		recorder.From(ctx).Redact(Targets{d.Machine: d.Target})
	}
	return all, installedOn(now.Targets, before), err
}

// partialDeclaration returns the hosts of arguments that have unknown values, which DesiredState would reject.
func partialDeclaration(c Component) (departure.Declaration, error) {
	d := departure.Declaration{Targets: Targets{}, IDs: c.NodeIDs().byMachine()}
	encoded, err := mapper.New(&mapper.Opts{IgnoreMissing: true}).Encode(c)
	if err != nil {
		return d, err
	}
	collectHosts(encoded, d.Targets)
	return d, nil
}

// collectHosts finds the machines in encoded arguments. An address or instance ID is "" if it is unknown.
func collectHosts(v any, ts Targets) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			collectHosts(item, ts)
		}
	case map[string]any:
		for _, item := range v {
			collectHosts(item, ts)
		}
		name, _ := v["machine"].(string)
		if connection, ok := v["connection"].(map[string]any); ok && name != "" {
			var c Connection
			_ = mapper.New(&mapper.Opts{IgnoreMissing: true}).Decode(connection, &c) // it was just encoded
			ts[name] = fleet.Target{Host: c.Host(name)}
		}
	}
}

// spare returns the gate for replacing a machine in place, or nil if the component has no guard.
func (l Resource[A, C, S]) spare(previous []*A) departure.SpareGate {
	if l.Guard == nil {
		return nil
	}
	return func(ctx context.Context, d departure.Departure) (func(context.Context) error, error) {
		a := previous[d.Declared]
		if l.SpareGate != nil {
			return l.SpareGate(ctx, a, d.Machine)
		}
		g, err := l.Guard(ctx, a, []*A{a}, nil)
		return func(ctx context.Context) error { return fleet.CheckStop(ctx, g.Guard, d.Machine) }, err
	}
}

// stopsOldInstance reports whether the component must stop on a machine that is replaced in place.
func (l Resource[A, C, S]) stopsOldInstance() bool { return l.Guard != nil || l.SingleInstance }
