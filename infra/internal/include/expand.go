package include

import (
	"fmt"
	"slices"

	"gopkg.in/yaml.v3"

	"weir/infra/internal/stackfile"
	"weir/provision/problem"
)

const (
	// maxValues limits the nodes of all files after their aliases are expanded, because a few lines of aliases can
	// expand to billions of values.
	maxValues = 1_000_000
	// maxDepth stops a recursive alias.
	maxDepth = 4 * stackfile.MaxNesting
)

// expander copies YAML nodes without aliases and merge keys, so that nodes from several files can form one document.
type expander struct{ values int }

func (e *expander) expand(n *yaml.Node) (*yaml.Node, problem.List) {
	if message, line := e.check(n, 0, 0); message != "" {
		return nil, problem.List{{Line: line, Message: message}}
	}
	return expanded(n), nil
}

// check returns the reason why a node cannot be expanded, or "". merges counts the enclosing merge keys.
func (e *expander) check(n *yaml.Node, depth, merges int) (message string, line int) {
	if e.values++; e.values > maxValues {
		return fmt.Sprintf("the files exceed the limit of %d values, with YAML aliases expanded", maxValues), n.Line
	}
	if depth > maxDepth || merges > stackfile.MaxNesting {
		return "the values are nested too deeply; check for a recursive YAML alias", n.Line
	}
	n = stackfile.ResolveAlias(n)
	for i, child := range n.Content {
		within := merges
		if n.Kind == yaml.MappingNode && i%2 == 1 && n.Content[i-1].ShortTag() == "!!merge" {
			if within++; !mergeable(child) {
				return "<< requires a mapping or a list of mappings", child.Line
			}
		}
		if message, line = e.check(child, depth+1, within); message != "" {
			return message, line
		}
	}
	return "", 0
}

func mergeable(n *yaml.Node) bool {
	other := func(n *yaml.Node) bool { return stackfile.ResolveAlias(n).Kind != yaml.MappingNode }
	n = stackfile.ResolveAlias(n)
	return !other(n) || n.Kind == yaml.SequenceNode && !slices.ContainsFunc(n.Content, other)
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
