package stack

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"runtime"
	"slices"
	"strings"

	"weir/infra/carry"
	"weir/provision/host"
	"weir/provision/machine"
	"weir/provision/problem"
)

// Remains holds what a machine still has of a cluster whose stack file is lost.
type Remains struct {
	// Name is the machine's name, given by a person; empty if Recover is to find it.
	Name string
	// Address is the address at which the machine was reached.
	Address string
	machine.Written
}

// Recovered holds the declaration of a cluster as far as its machines show it.
type Recovered struct {
	// Config has the machines in their order, without their connections, and only those other
	// settings that differ from their defaults. It has no topics: the caller asks the cluster
	// for them.
	Config Config
	// Secrets has the settings of Kafka whose values are secrets of the stack: kafka.secrets names them.
	Secrets map[string]string
	// Reached are the addresses under which the machines were reached, by name.
	Reached map[string]string
	// Lost are the names of lost machines with a broker, whose ids the others do not
	// tell: see Seat.
	Lost []string
	// Notes lists what a person should know: where machines disagree, and what is not written
	// although they have it.
	Notes []string
}

// Recover makes of what machines still have the config that they were set up by. lost
// are machines that are gone: others tell their addresses and their ids in the ensemble.
// Each problem names a machine, and what to do; there is no config then.
//
// What leaves no trace on a machine cannot be told: java.install, os.skipChecks,
// adopt, deleteData, kafka.receipt, kafka.balance, kafka.raiseLevels and kafka.release.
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

// recovery holds what is known while the recovery goes on.
type recovery struct {
	found    Recovered
	problems problem.List
	// names are the machines that answered, as a person named them; texts is what
	// they have, by name.
	names   []string
	remains map[string]Remains
	lost    []Machine
	// addresses holds the addresses at which machines reach each other, by name.
	addresses map[string]string
	// members and brokers are the addresses that the servers' files list, in order.
	members, brokers, controllers []string
	clients                       []string       // of HDFS: all machines
	myids                         map[string]int // by address
	brokerIDs, controllerIDs      map[string]int32
	racks                         map[string]string // by name, as brokerIDs
}

func (r *recovery) add(at, format string, args ...any) { r.problems.Add(at, format, args...) }

func (r *recovery) note(format string, args ...any) {
	r.found.Notes = append(r.found.Notes, fmt.Sprintf(format, args...))
}

// machines finds out which cluster this is, and what each machine is called.
func (r *recovery) machines(all []Remains) {
	clusters := map[string][]string{}
	for _, m := range all {
		name, cluster := r.identify(m)
		switch other, known := r.remains[name]; {
		case cluster == "":
			continue
		case known:
			r.add(m.Address, "is machine %s, as %s is: name each machine once", name, other.Address)
			continue
		}
		clusters[cluster] = append(clusters[cluster], name)
		r.names, r.remains[name], r.found.Reached[name] = append(r.names, name), m, m.Address
		r.found.Config.Name = cluster
	}
	if len(clusters) > 1 {
		var parts []string
		for _, cluster := range slices.Sorted(maps.Keys(clusters)) {
			parts = append(parts, fmt.Sprintf("%s of cluster %q", strings.Join(clusters[cluster], ", "), cluster))
		}
		r.add("", "these are machines of several clusters: %s; name those of one", strings.Join(parts, "; "))
	}
	for _, m := range r.lost {
		if _, known := r.remains[m.Name]; known {
			r.add(m.Name, "is said to be lost, and answers at %s: leave one of the two out", r.remains[m.Name].Address)
		}
	}
}

// who returns the names of the machine and its cluster, from its manifests. If they hold two
// names, the host's counts: a rename that was interrupted had reached only the host.
func (r *recovery) identify(m Remains) (name, cluster string) {
	at := cmp.Or(m.Name, m.Address)
	for _, component := range slices.Sorted(maps.Keys(m.Damaged)) {
		r.add(at, "%s cannot be trusted: it %s; put it back as it was, or write the stack file by hand and have ops up write it again",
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
		r.add(at, "has no files of weir in %s: is it the right machine?", machine.ManifestDir)
	case name == "" && m.Name == "":
		r.add(at, "does not say what it was called: name it, as NAME=%s", m.Address)
		return "", ""
	case name != "" && m.Name != "" && name != m.Name:
		r.add(at, "is called %s by what is on it: leave the other name out", name)
	}
	return cmp.Or(name, m.Name), cluster
}

// order puts the machines into their order in the lost stack file, as far as the servers' files
// show it. The others follow in the order in which a person named them.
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
			m.Architecture = a // of a lost machine there is none
		}
		r.found.Config.Machines = append(r.found.Config.Machines, m)
	}
}

// merged returns an order that agrees with that of each list, if possible.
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

// os recovers the operating system's settings that differ from weir's defaults.
func (r *recovery) os() {
	all, defaults := make([]OS, len(r.names)), OS{}
	for i, name := range r.names {
		carry.Over(&all[i], host.Read(r.remains[name].Texts))
	}
	carry.Over(&defaults, host.OS{}.WithDefaults())
	r.found.Config.OS = omitDefaults(consensus(r, "os", r.names, all), defaults)
}

// agreed returns, for each key, the value with which most machines were set up. After an
// interrupted change, some machines still have the value from before. Other values are noted.
// all has a section for each of the machines.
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

// most returns the value that most machines have, that of the first where as many have
// another; nil stands for a setting that is not there.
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
		r.note("%s is %s: a change of it was cut off; %s is taken, and ops up gives it to all", at, strings.Join(parts, " and "), show(values[best]))
	}
	return values[best]
}

func show(value any) string {
	if value == nil || reflect.ValueOf(value).IsZero() {
		return "not set"
	}
	return fmt.Sprint(value)
}

// less returns a section without the values that equal the defaults.
func omitDefaults[T any](section, defaults T) T {
	is, other := reflect.ValueOf(&section).Elem(), reflect.ValueOf(defaults)
	for _, f := range fieldsOf(is.Type()) {
		if value := is.FieldByIndex(f.Index); reflect.DeepEqual(value.Interface(), other.FieldByIndex(f.Index).Interface()) {
			value.SetZero()
		}
	}
	return section
}
