package stackfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/config"
	"weir/provision/problem"
)

// MaxNesting guards against recursive aliases. It is deeper than any valid config.
const MaxNesting = 16

// Entries returns a mapping's alternating keys and values, with merge keys (<<) expanded. As in Pulumi's
// parser, the mapping's own keys take precedence, followed by the merged mappings in order. Invalid merges are
// left for Pulumi to reject.
func Entries(n *yaml.Node) []*yaml.Node { return entriesTo(n, MaxNesting) }

func entriesTo(n *yaml.Node, depth int) (all []*yaml.Node) {
	var others []*yaml.Node
	has := map[string]bool{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		if key.ShortTag() != "!!merge" {
			all, has[key.Value] = append(all, key, value), true
		} else if ResolveAlias(value).Kind == yaml.SequenceNode {
			others = append(others, ResolveAlias(value).Content...)
		} else {
			others = append(others, value)
		}
	}
	for _, other := range others {
		if other = ResolveAlias(other); other.Kind != yaml.MappingNode || depth == 0 {
			continue
		}
		for more := entriesTo(other, depth-1); len(more) > 0; more = more[2:] {
			if !has[more[0].Value] {
				all, has[more[0].Value] = append(all, more[0], more[1]), true
			}
		}
	}
	return all
}

// ResolveAlias follows aliases and returns the node that n refers to.
func ResolveAlias(n *yaml.Node) *yaml.Node {
	for n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	return n
}

// clusterIn returns the weir:cluster node of a Pulumi.<stack>.yaml, or nil if it is missing.
func clusterIn(file []byte) (cluster *yaml.Node, err error) {
	var doc struct {
		Config yaml.Node `yaml:"config"`
	}
	err = Unmarshal(file, &doc)
	for key, value := range ConfigPairs(&doc.Config) {
		if key == config.KeyCluster {
			cluster = value
		}
	}
	return cluster, err
}

// ConfigPairs iterates over the project's config entries. It strips the namespace from each key, since Pulumi
// allows it to be omitted.
func ConfigPairs(section *yaml.Node) func(yield func(string, *yaml.Node) bool) {
	return func(yield func(string, *yaml.Node) bool) {
		section = ResolveAlias(section)
		if section.Kind != yaml.MappingNode {
			return
		}
		for all := Entries(section); len(all) > 0; all = all[2:] {
			key := all[0].Value
			if rest, ok := strings.CutPrefix(key, config.Namespace); ok || !strings.Contains(key, ":") {
				if !yield(cmp.Or(rest, key), all[1]) {
					return
				}
			}
		}
	}
}

// child returns the value for key in a mapping node, or nil.
func child(of *yaml.Node, key string) *yaml.Node {
	for i := 0; of != nil && of.Kind == yaml.MappingNode && i+1 < len(of.Content); i += 2 {
		if of.Content[i].Value == key {
			return of.Content[i+1]
		}
	}
	return nil
}

// LineOf returns the line number of the value at path or, if the value is missing, of its closest enclosing
// section. It returns 0 if that section is the cluster itself.
func LineOf(n *yaml.Node, path string) (line int) {
	for found := true; found && path != ""; {
		n = ResolveAlias(n)
		found = false
		enter := func(name string, value *yaml.Node, at int) {
			if rest, leads := strings.CutPrefix(path, name); leads && (rest == "" || rest[0] == '.' || rest[0] == '[') {
				n, path, line, found = value, strings.TrimPrefix(rest, "."), at, true
			}
		}
		if n.Kind == yaml.MappingNode {
			for entries := Entries(n); len(entries) >= 2 && !found; entries = entries[2:] {
				name := config.JoinPath("", entries[0].Value)
				if strings.HasPrefix(path, "[") { // a setting's name has brackets even if it has no dot
					name = fmt.Sprintf("[%q]", entries[0].Value)
				}
				enter(name, entries[1], entries[0].Line)
			}
			continue
		}
		var i int
		if _, err := fmt.Sscanf(path, "[%d]", &i); err == nil && i >= 0 && i < len(n.Content) {
			enter(fmt.Sprintf("[%d]", i), n.Content[i], n.Content[i].Line)
		}
	}
	return line
}

// Located returns a copy of the problems with their line numbers in the Pulumi.<stack>.yaml filled in.
func Located(file []byte, found problem.List) problem.List {
	cluster, _ := clusterIn(file) // line numbers stay 0 if the file cannot be parsed
	located := slices.Clone(found)
	for i := range located {
		if cluster != nil && located[i].Line == 0 && located[i].File == "" {
			located[i].Line = LineOf(cluster, located[i].Path)
		}
	}
	return located
}
