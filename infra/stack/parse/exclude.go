package parse

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/infra/stack/catalog"
	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/provision/message/hint"
)

// Without parses the config file again with the given machines excluded. It fails if that would change the role
// of any other machine: an empty list defaults to all machines, and implicit IDs depend on the order of the
// machines.
func Without(c config.Config, src config.Source, file []byte, machines []string) (config.Config, error) {
	for _, name := range machines {
		if !slices.ContainsFunc(c.Machines, func(m config.Machine) bool { return m.Name == name }) {
			return c, fmt.Errorf("cannot exclude machine %s: it is not listed under machines", name)
		}
	}
	without := "cannot exclude " + strings.Join(machines, ", ")
	if keys := emptied(c, machines); len(keys) > 0 {
		return c, hint.Wrap(fmt.Errorf("%s: no machines would remain in %s", without, strings.Join(keys, ", ")),
			"exclude fewer machines, or assign these roles to other machines in the stack file")
	}
	src.Without = machines
	rest, err := File(src, file)
	if err != nil {
		return rest, fmt.Errorf("%s: %w", without, err)
	}
	if err := sameIDs(roles(c), roles(rest)); err != nil {
		return rest, fmt.Errorf("%s: %w", without, err)
	}
	return rest, nil
}

// exclude removes machines from a decoded config before defaults are applied. Any remaining references to them
// are reported by validation.
func exclude(c *config.Config, names []string) {
	named := func(name string) bool { return slices.Contains(names, name) }
	c.Machines = slices.DeleteFunc(c.Machines, func(m config.Machine) bool { return named(m.Name) })
	for _, server := range catalog.ConfiguredServers(*c) {
		server.Exclude(c, named)
	}
}

// roles returns the keys that select machines, indexed by key.
func roles(c config.Config) map[string]component.Role {
	all := map[string]component.Role{}
	for _, server := range catalog.ConfiguredServers(c) {
		for _, role := range server.Roles(c) {
			all[role.Key] = role
		}
	}
	return all
}

// emptied returns the keys that would have no machines left, whether listed explicitly or by default, after
// excluding out.
func emptied(c config.Config, out []string) (keys []string) {
	stays := func(name string) bool { return !slices.Contains(out, name) }
	for key, role := range roles(c) {
		if len(role.Machines) > 0 && !slices.ContainsFunc(role.Machines, stays) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// sameIDs returns an error if any ID differs from its value in the full config.
func sameIDs(whole, rest map[string]component.Role) error {
	for _, key := range slices.Sorted(maps.Keys(rest)) {
		was, is := whole[key], rest[key]
		for _, name := range slices.Sorted(maps.Keys(is.IDs)) {
			if was.IDs[name] != is.IDs[name] {
				return hint.Wrap(fmt.Errorf("the id of %s %d on %s would change to %d", is.Noun, was.IDs[name], name, is.IDs[name]),
					"declare the %s ids explicitly under %s", is.Noun, key)
			}
		}
	}
	return nil
}
