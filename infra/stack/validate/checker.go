// Package validate provides the Checker, with which each component validates its section of the stack file and
// applies its defaults.
package validate

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"weir/infra/stack/config"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
	"weir/provision/machine/properties"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
)

// Checker validates a Config, fills in its defaults and collects the problems.
type Checker struct {
	Source   config.Source
	Config   *config.Config
	Problems problem.List
	// Undecodable is the set of paths that failed to decode.
	Undecodable map[string]bool
}

// Add records a problem, unless the value or an enclosing section already failed to decode. Such a value would
// only be reported a second time, as missing.
func (c *Checker) Add(path, format string, args ...any) {
	for at := path; at != ""; at = at[:max(0, strings.LastIndexAny(at, ".["))] {
		if c.Undecodable[at] {
			return
		}
	}
	c.Problems.Add(path, format, args...)
}

// InFile returns " in FILE" for the file that declares the value at a path, or "" if the stack includes no files.
func (c *Checker) InFile(path string) string {
	if file, _ := config.Origin(c.Config.Included, path); file != nil {
		return " in " + file.Name
	}
	if len(c.Config.Included) > 0 {
		return " in the stack file"
	}
	return ""
}

// SectionOrEntry returns the path at which to report that a section is not allowed: its first entry if that is in
// an included file, because the stack file then has no such section.
func (c *Checker) SectionOrEntry(section, first string) string {
	if file, _ := config.Origin(c.Config.Included, first); file != nil {
		return first
	}
	return section
}

// Port applies the default to an unset port and checks its range.
func (c *Checker) Port(path string, port *int, defaultPort int) {
	if *port == 0 && !c.Undecodable[path] {
		*port = defaultPort
	}
	if *port < 0 || *port > 65535 {
		c.Add(path, "must be between 1 and 65535, got %d", *port)
	}
}

// RemotePath validates the path of a directory on a machine.
func (c *Checker) RemotePath(path, dir string) {
	if dir != "" && !c.Undecodable[path] {
		layout.CheckPath(path, dir, &c.Problems)
	}
}

func (c *Checker) userName(path, user string) {
	if user != "" && !c.Undecodable[path] {
		layout.CheckUser(path, user, &c.Problems)
	}
}

// LocalFile makes a local path absolute and checks that the file is readable.
func (c *Checker) LocalFile(path string, file *string) {
	if c.localPath(path, file) && c.Source.Exists != nil && !c.Source.Exists(*file) {
		c.Add(path, "file %s does not exist or is not readable", *file)
	}
}

// localPath makes a path absolute. It returns false if the path is empty or cannot be expanded.
func (c *Checker) localPath(path string, file *string) bool {
	if *file == "" {
		return false
	}
	if rest, ok := strings.CutPrefix(*file, "~/"); ok {
		if c.Source.Home == "" {
			c.Add(path, "cannot expand %q because the home directory is unknown; use an absolute path", *file)
			return false
		}
		*file = filepath.Join(c.Source.Home, rest)
	} else if !filepath.IsAbs(*file) && c.Source.Root != "" {
		*file = filepath.Join(c.Source.Root, *file)
	}
	return true
}

// MachinesOrAll checks a list of distinct machines, which defaults to all machines.
func (c *Checker) MachinesOrAll(path string, names *[]string) {
	if len(*names) == 0 && !c.Undecodable[path] {
		for _, m := range c.Config.Machines {
			*names = append(*names, m.Name)
		}
	}
	for i, name := range *names {
		at := fmt.Sprintf("%s[%d]", path, i)
		c.MachineRef(at, name)
		if slices.Contains((*names)[:i], name) {
			c.Add(at, "duplicate machine %s", name)
		}
	}
}

// MachineRef checks that name refers to a declared machine.
func (c *Checker) MachineRef(path, name string) {
	var names []string
	for _, m := range c.Config.Machines {
		names = append(names, m.Name)
	}
	switch {
	case name == "":
		c.Add(path, "is required; specify a machine name")
		return
	case slices.Contains(names, name):
		return
	}
	if near := problem.Nearest(name, names); near != "" {
		c.Add(path, "machine %q is not listed under machines; did you mean %s?", name, near)
		return
	}
	c.Add(path, "machine %q is not listed under machines; expected one of %s", name, strings.Join(names, ", "))
}

// IDs checks that each machine exists, and that each ID is unique and in range.
func IDs[N int | int32](c *Checker, path string, of map[string]N, low, high N) {
	first := map[N]string{}
	for _, name := range slices.Sorted(maps.Keys(of)) {
		id, at := of[name], config.JoinPath(path, name)
		c.MachineRef(at, name)
		if id < low || id > high {
			c.Add(at, "id must be between %[2]d and %[3]d, got %[1]d", id, low, high)
			continue
		}
		if other, ok := first[id]; ok {
			c.Add(at, "duplicate id %d, already used by %s", id, other)
			continue
		}
		first[id] = name
	}
}

// Service validates the settings common to ZooKeeper servers and brokers. See Settings for the meaning of
// owned.
func (c *Checker) Service(path string, s jvm.Service, owned map[string]string) {
	systemd.CheckHeap(path+".heap", s.Heap, &c.Problems)
	systemd.CheckJVMOptions(path+".jvmOptions", s.JVMOptions, &c.Problems)
	c.userName(path+".user", s.Layout.User)
	c.RemotePath(path+".configDir", s.Layout.ConfigDir)
	c.RemotePath(path+".dataDir", s.Layout.DataDir)
	c.Settings(path+".config", s.Config, owned)
}

// Settings validates a settings map. It rejects the keys in owned, which have a dedicated key in the stack
// file.
func (c *Checker) Settings(path string, settings config.Settings, owned map[string]string) {
	instead := func(key string) string {
		place := owned[key]
		if path == "zookeeper.config" && strings.HasPrefix(key, "server.") {
			place = "zookeeper.members"
		}
		if place == "" || strings.HasPrefix(place, "leave") {
			return place
		}
		return "use " + place + " instead"
	}
	properties.Check(path, settings, instead, &c.Problems)
}
