// Package recovery reconstructs a lost stack file from the files on a cluster's machines. It identifies and
// orders the machines, and each component recovers its own section.
//
// A broker with overrides also has a file with the cluster-wide values that they replace, because a difference between
// machines could otherwise be an interrupted change.
package recovery

import (
	"maps"
	"slices"
	"strings"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/survey"
	"weir/provision/problem"
)

// Recover reconstructs a cluster's config from the files on its machines. lost lists machines that no longer
// exist. Each problem names a machine and a fix. If there are problems, no config is recovered.
func Recover(all []survey.Remains, lost []config.Machine) (survey.Recovered, problem.List) {
	r := &survey.Survey{
		Found: survey.Recovered{Reached: map[string]string{}}, Remains: map[string]survey.Remains{}, Lost: lost,
		Addresses: map[string]string{}, Racks: map[string]string{}, Roles: map[string][]string{},
	}
	if nameMachines(r, all); len(r.Problems) > 0 {
		return r.Found, r.Problems
	}
	completions := discover(r)
	if checkMembers(r); len(r.Problems) > 0 {
		return r.Found, r.Problems
	}
	order(r)
	for _, complete := range completions {
		complete()
	}
	for _, comp := range catalog.All() {
		comp.Recover(r)
	}
	return r.Found, r.Problems
}

// discover collects the machines' addresses from the servers' config files. It returns the functions to call
// once the machines are in order.
func discover(r *survey.Survey) (completions []func()) {
	for _, m := range r.Lost {
		r.Addresses[m.Name] = m.Address
	}
	for _, server := range catalog.Servers() {
		if complete := server.Discover(r); complete != nil {
			completions = append(completions, complete)
		}
	}
	return completions
}

// checkMembers reports machines that the servers mention but the user did not list, and lost machines that no
// server mentions.
func checkMembers(r *survey.Survey) {
	known := slices.Collect(maps.Values(r.Addresses))
	all := mergeOrders(r.Members...)
	for _, address := range all {
		if !slices.Contains(known, address) {
			r.Add("", "%s is also part of the cluster (%s) but was not specified; add it with --machine, or with --lost NAME=%s if it is permanently lost", address, strings.Join(r.Roles[address], ", "), address)
		}
	}
	for _, m := range r.Lost {
		if !slices.Contains(all, m.Address) {
			r.Add(m.Name, "was passed to --lost, but no server in the cluster refers to %s; use one of the configured addresses (%s), or omit the machine",
				m.Address, strings.Join(all, ", "))
		}
	}
}
