package stack

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"runtime"
	"slices"
	"strings"

	"weir/infra/internal/carry"
	"weir/provision/host"
	"weir/provision/machine"
	"weir/provision/problem"
)

// Remains holds the files found on one machine of a cluster whose stack file was lost.
type Remains struct {
	// Name is the machine name given by the user. If it is empty, Recover determines it.
	Name string
	// Address is the address at which the machine was reached.
	Address string
	machine.Written
}

// Recovered holds as much of a cluster's declaration as can be reconstructed from its machines.
type Recovered struct {
	// Config lists the machines in order, without connection settings, and only those other settings that
	// differ from their defaults. It has no topics; the caller must query the cluster for them.
	Config Config
	// Secrets holds the values of the Kafka settings listed in kafka.secrets.
	Secrets map[string]string
	// Reached maps each machine name to the address at which the machine was reached.
	Reached map[string]string
	// Lost lists the lost machines that ran a broker. Their broker IDs cannot be read from the other machines;
	// see Seat.
	Lost []string
	// Notes holds messages for the user about settings on which the machines disagree, and settings that were
	// found but omitted from the config.
	Notes []string
}

// Recover reconstructs a cluster's config from the files on its machines. lost lists machines that no longer
// exist; their addresses and ZooKeeper IDs are read from the others. Each problem names a machine and a fix. If
// there are problems, no config is recovered.
//
// Settings that leave no trace on a machine cannot be recovered: java.install, os.skipChecks, adopt,
// deleteData, kafka.receipt, kafka.balance, kafka.raiseLevels and kafka.release.
func Recover(all []Remains, lost []Machine) (Recovered, problem.List) {
	r := recovery{found: Recovered{Reached: map[string]string{}}, remains: map[string]Remains{}, lost: lost}
	r.machines(all)
	if len(r.problems) == 0 {
		r.servers()
	}
	if len(r.problems) == 0 {
		r.order()
		r.ids()
		r.withoutDefaults()
		r.os()
		r.spark()
		r.monitoring()
		r.jobs()
	}
	return r.found, r.problems
}

// recovery holds the working state of Recover.
type recovery struct {
	found    Recovered
	problems problem.List
	// names lists the reachable machines in the order given by the user. remains holds their files, keyed by
	// name.
	names   []string
	remains map[string]Remains
	lost    []Machine
	// addresses maps each machine name to the address that the other machines use for it.
	addresses map[string]string
	// members, brokers and controllers are the addresses listed in the servers' config files, in order.
	members, brokers, controllers []string
	clients                       []string       // the hosts allowed to access HDFS, which are all machines
	myids                         map[string]int // keyed by address
	brokerIDs, controllerIDs      map[string]int32
	racks                         map[string]string // keyed by machine name, like brokerIDs
}

func (r *recovery) add(at, format string, args ...any) { r.problems.Add(at, format, args...) }

func (r *recovery) note(format string, args ...any) {
	r.found.Notes = append(r.found.Notes, fmt.Sprintf(format, args...))
}

// machines determines the name of the cluster and of each machine.
func (r *recovery) machines(all []Remains) {
	clusters := map[string][]string{}
	for _, m := range all {
		name, cluster := r.identify(m)
		switch other, known := r.remains[name]; {
		case cluster == "":
			continue
		case known:
			r.add(m.Address, "is the same machine (%s) as %s; specify each machine only once", name, other.Address)
			continue
		}
		clusters[cluster] = append(clusters[cluster], name)
		r.names, r.remains[name], r.found.Reached[name] = append(r.names, name), m, m.Address
		r.found.Config.Name = cluster
	}
	if len(clusters) > 1 {
		var parts []string
		for _, cluster := range slices.Sorted(maps.Keys(clusters)) {
			parts = append(parts, fmt.Sprintf("%s in cluster %q", strings.Join(clusters[cluster], ", "), cluster))
		}
		r.add("", "the machines belong to different clusters: %s; specify the machines of one cluster only", strings.Join(parts, "; "))
	}
	for _, m := range r.lost {
		if _, known := r.remains[m.Name]; known {
			r.add(m.Name, "was passed to --lost but is reachable at %s; pass it to either --machine or --lost", r.remains[m.Name].Address)
		}
	}
}

// identify returns the machine and cluster names from a machine's manifests. If the manifests disagree, the
// host manifest wins, because an interrupted rename updates it first.
func (r *recovery) identify(m Remains) (name, cluster string) {
	at := cmp.Or(m.Name, m.Address)
	for _, component := range slices.Sorted(maps.Keys(m.Damaged)) {
		r.add(at, "manifest %s is corrupt (%s); restore the file, or write the stack file manually and regenerate the manifest with `ops up`",
			machine.ManifestPath(component), m.Damaged[component].Reason)
	}
	for _, component := range append(slices.Sorted(maps.Keys(m.Manifests)), host.Component) {
		if manifest, ok := m.Manifests[component]; ok {
			name, cluster = cmp.Or(manifest.Machine, name), manifest.Cluster
		}
	}
	switch {
	case len(m.Damaged) > 0:
		return "", ""
	case cluster == "":
		r.add(at, "no weir manifests found in %s; check that this is the right machine", machine.ManifestDir)
	case name == "" && m.Name == "":
		r.add(at, "the machine name is not recorded in its manifests; specify it with --machine NAME=%s", m.Address)
		return "", ""
	case name != "" && m.Name != "" && name != m.Name:
		r.add(at, "the machine's manifests record its name as %s; use that name or omit the name", name)
	}
	return cmp.Or(name, m.Name), cluster
}

// order restores the machines' order in the lost stack file, as far as the servers' config files reveal it. The
// remaining machines follow in the order given by the user.
func (r *recovery) order() {
	byAddress := map[string]string{}
	for name, address := range r.addresses {
		byAddress[address] = name
	}
	var names []string
	for _, address := range mergeOrders(r.members, r.brokers, r.controllers, r.clients) {
		if name := byAddress[address]; name != "" {
			names = append(names, name)
		}
	}
	for _, name := range r.names {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, name := range names {
		m := Machine{Name: name, Address: cmp.Or(r.addresses[name], r.found.Reached[name]), Rack: r.racks[name]}
		if a := r.remains[name].Facts.Architecture; a != runtime.GOARCH {
			m.Architecture = a // empty for a lost machine
		}
		r.found.Config.Machines = append(r.found.Config.Machines, m)
	}
}

// mergeOrders merges the lists into one order that is consistent with each of them, if possible.
func mergeOrders(lists ...[]string) []string {
	var all []string
	for {
		lists = slices.DeleteFunc(slices.Clone(lists), func(l []string) bool { return len(l) == 0 })
		if len(lists) == 0 {
			return all
		}
		next := lists[0][0]
		for _, l := range lists {
			if !slices.ContainsFunc(lists, func(other []string) bool { return slices.Index(other, l[0]) > 0 }) {
				next = l[0]
				break
			}
		}
		all = append(all, next)
		for i, l := range lists {
			lists[i] = slices.DeleteFunc(slices.Clone(l), func(s string) bool { return s == next })
		}
	}
}

// os recovers the OS settings that differ from weir's defaults.
func (r *recovery) os() {
	all, defaults := make([]OS, len(r.names)), OS{}
	for i, name := range r.names {
		carry.Over(&all[i], host.Read(r.remains[name].Texts))
	}
	carry.Over(&defaults, host.OS{}.WithDefaults())
	r.found.Config.OS = omitDefaults(consensus(r, "os", r.names, all), defaults)
}

// consensus merges one config section per machine by taking the most common value for each key, and adds a note
// for any disagreement. Machines can disagree after an interrupted change.
func consensus[T any](r *recovery, at string, machines []string, all []T) T {
	var section T
	into := reflect.ValueOf(&section).Elem()
	for _, f := range fieldsOf(into.Type()) {
		key := at + "." + f.Tag.Get("yaml")
		values := make([]any, len(all))
		for n, one := range all {
			values[n] = reflect.ValueOf(one).FieldByIndex(f.Index).Interface()
		}
		if _, ok := values[0].(Settings); ok {
			into.FieldByIndex(f.Index).Set(reflect.ValueOf(r.settings(key, machines, values)))
			continue
		}
		if value := r.mostCommon(key, machines, values); value != nil {
			into.FieldByIndex(f.Index).Set(reflect.ValueOf(value))
		}
	}
	return section
}

func (r *recovery) settings(at string, machines []string, all []any) Settings {
	keys := map[string]bool{}
	for _, one := range all {
		for key := range one.(Settings) {
			keys[key] = true
		}
	}
	settings := Settings{}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		values := make([]any, len(all))
		for i, one := range all {
			if value, set := one.(Settings)[key]; set {
				values[i] = value
			}
		}
		if value := r.mostCommon(fmt.Sprintf("%s[%q]", at, key), machines, values); value != nil {
			settings[key] = value.(string)
		}
	}
	return settings
}

// mostCommon returns the value that the most machines have. Ties go to the value that reached that count first.
// A nil value means that the setting is absent.
func (r *recovery) mostCommon(at string, machines []string, values []any) any {
	machinesByValue := map[string][]string{}
	var shown []string
	best := 0
	for i, v := range values {
		text := show(v)
		if machinesByValue[text] == nil {
			shown = append(shown, text)
		}
		machinesByValue[text] = append(machinesByValue[text], machines[i])
		if len(machinesByValue[text]) > len(machinesByValue[show(values[best])]) {
			best = i
		}
	}
	if len(shown) > 1 {
		var parts []string
		for _, text := range shown {
			parts = append(parts, text+" on "+strings.Join(machinesByValue[text], ", "))
		}
		r.note("the machines disagree on %s after an interrupted change: %s; using %s, which the next `ops up` will apply to all machines", at, strings.Join(parts, " and "), show(values[best]))
	}
	return values[best]
}

func show(value any) string {
	if value == nil || reflect.ValueOf(value).IsZero() {
		return "(unset)"
	}
	return fmt.Sprint(value)
}

// omitDefaults returns a copy of section with every field that equals its default set to zero.
func omitDefaults[T any](section, defaults T) T {
	is, other := reflect.ValueOf(&section).Elem(), reflect.ValueOf(defaults)
	for _, f := range fieldsOf(is.Type()) {
		if value := is.FieldByIndex(f.Index); reflect.DeepEqual(value.Interface(), other.FieldByIndex(f.Index).Interface()) {
			value.SetZero()
		}
	}
	return section
}
