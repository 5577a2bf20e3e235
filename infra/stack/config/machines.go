package config

import (
	"cmp"
	"reflect"
	"runtime"

	"weir/infra/stack/carry"
	"weir/provision/host"
)

// ContainerCount returns the number of container machines.
func (c Config) ContainerCount() int {
	n := 0
	for _, m := range c.Machines {
		if m.Container {
			n++
		}
	}
	return n
}

// AddressOf returns the address of the named machine, or "" if there is no such machine.
func (c Config) AddressOf(machine string) string {
	for _, m := range c.Machines {
		if m.Name == machine {
			return m.Address
		}
	}
	return ""
}

// Architecture returns the declared architecture, defaulting to the local one. If it is wrong, the Host
// resource rejects the machine and suggests the correct value.
func Architecture(m Machine) string { return cmp.Or(m.Architecture, runtime.GOARCH) }

// HostOS converts the os section to the settings of package host.
func HostOS(o OS) (settings host.OS) {
	carry.Copy(&settings, o)
	return settings
}

// Numbered assigns consecutive IDs to the machines in order, starting at first.
func Numbered[N int | int32](machines []Machine, first N) map[string]N {
	of := map[string]N{}
	for i, m := range machines {
		if m.Name != "" {
			of[m.Name] = first + N(i)
		}
	}
	return of
}

// Equal reports whether two configs declare the same cluster. The parsed OpenSSH configuration is ignored,
// because it is consulted only when a config is used.
func (c Config) Equal(other Config) bool {
	c.SSH.file, other.SSH.file = nil, nil
	c.Root, other.Root = "", ""
	c.Included, other.Included = nil, nil
	return reflect.DeepEqual(c, other)
}
