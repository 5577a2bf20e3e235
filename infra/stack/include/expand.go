package include

import (
	"go.yaml.in/yaml/v3"

	"weir/infra/stack/stackfile"
	"weir/provision/problem"
)

// expander copies YAML nodes without aliases and merge keys, so that nodes from several files can form one document.
type expander struct{ budget stackfile.Budget }

func (e *expander) expand(n *yaml.Node) (*yaml.Node, problem.List) {
	if problems := e.budget.Spend(n); len(problems) > 0 {
		return nil, problems
	}
	return expanded(n), nil
}

// expanded returns a copy in block style with quoted strings, the only form that yaml.v3 always encodes faithfully.
func expanded(n *yaml.Node) *yaml.Node {
	n = stackfile.ResolveAlias(n)
	out := &yaml.Node{Kind: n.Kind, Tag: n.Tag, Value: n.Value, Line: n.Line}
	children := n.Content
	switch {
	case n.Kind == yaml.MappingNode:
		children = stackfile.Entries(n)
	case n.ShortTag() == "!!str":
		out.Style = yaml.DoubleQuotedStyle
	}
	for _, child := range children {
		out.Content = append(out.Content, expanded(child))
	}
	return out
}

func isNull(n *yaml.Node) bool { return n.ShortTag() == "!!null" }

func isString(n *yaml.Node) bool { return n.ShortTag() == "!!str" }

// child returns the value of a key in a mapping, or nil.
func child(of *yaml.Node, key string) *yaml.Node {
	if of = stackfile.ResolveAlias(of); of.Kind != yaml.MappingNode {
		return nil
	}
	for all := stackfile.Entries(of); len(all) > 0; all = all[2:] {
		if all[0].Value == key {
			return stackfile.ResolveAlias(all[1])
		}
	}
	return nil
}

// section returns the value of a key in an expanded mapping, and creates it if it is missing or null.
func section(of *yaml.Node, key string, kind yaml.Kind) *yaml.Node {
	value := child(of, key)
	if value == nil {
		value = &yaml.Node{Kind: kind}
		of.Content = append(of.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, value)
	} else if isNull(value) {
		*value = yaml.Node{Kind: kind}
	}
	return value
}
