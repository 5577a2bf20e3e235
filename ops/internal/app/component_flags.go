package app

import (
	"slices"

	"github.com/spf13/pflag"
)

// ComponentFlags holds boolean flags that are named after components.
type ComponentFlags map[string]*bool

// Add defines the flag of a component.
func (c ComponentFlags) Add(flags *pflag.FlagSet, name, usage string) {
	c[name] = flags.Bool(name, false, usage)
}

// Names returns the sorted names of the flags that are true.
func (c ComponentFlags) Names() (names []string) {
	for name, set := range c {
		if *set {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
