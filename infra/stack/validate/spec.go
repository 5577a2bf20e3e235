package validate

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/infra/stack/config"
	"weir/provision/problem"
)

// moreDirs matches the path of an additional data directory.
var moreDirs = regexp.MustCompile(`^moreDataDirs\[(\d+)\]$`)

// serverPath matches the path of a field of one server in a spec.
var serverPath = regexp.MustCompile(`^(\w+)\[(\d+)\](.+)$`)

// Section describes how the paths in a component's spec correspond to the keys in its section.
type Section struct {
	// Key is the section's key under weir:cluster.
	Key string
	// Servers maps the name of each list of servers in the spec to the servers' machines, in the spec's order.
	Servers map[string][]string
	// ListsDataDirs is true if the section declares its data directories as the list dataDirs.
	ListsDataDirs bool
}

// layoutKey maps a path in a component's layout to its stack file key, allowing for data directories that were
// written as a list.
func (s Section) layoutKey(path string) string {
	if parts := moreDirs.FindStringSubmatch(path); parts != nil {
		i, _ := strconv.Atoi(parts[1])
		return fmt.Sprintf("dataDirs[%d]", i+1)
	}
	if path == "dataDir" && s.ListsDataDirs {
		return "dataDirs[0]"
	}
	return path
}

// AddSpecProblems adds the problems of a component's spec, translating spec paths to stack file keys. A problem
// with a server's ID is reported on its entry in the ID map, and any other server problem on the machine.
func (c *Checker) AddSpecProblems(section Section, problems problem.List) {
	for _, p := range problems {
		path := section.Key + "." + section.layoutKey(strings.TrimPrefix(p.Path, "layout."))
		if parts := serverPath.FindStringSubmatch(p.Path); parts != nil && section.Servers[parts[1]] != nil {
			i, _ := strconv.Atoi(parts[2])
			name := section.Servers[parts[1]][i]
			at := slices.IndexFunc(c.Config.Machines, func(m config.Machine) bool { return m.Name == name })
			path = fmt.Sprintf("machines[%d]%s", at, parts[3])
			if parts[3] == ".id" {
				path = config.JoinPath(section.Key+"."+parts[1], name)
			}
		}
		c.Problems.Add(path, "%s", p.Message)
	}
}
