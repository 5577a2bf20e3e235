package stackfile

import (
	"fmt"
	"io"
	"os"
	"slices"

	"go.yaml.in/yaml/v3"

	"weir/provision/problem"
)

// These limits bound the time and memory for a file that is not trusted, such as one in a pull request.
const (
	// MaxBytes limits the size of a stack file.
	MaxBytes = 4 << 20
	// maxValues limits the nodes after their aliases are expanded, because a few lines of aliases can expand to
	// billions of values.
	maxValues = 1_000_000
	// maxDepth stops a recursive alias.
	maxDepth = 4 * MaxNesting
)

// Read returns the content of a stack file. The error is a *problem.Error if the file is larger than [MaxBytes].
func Read(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, MaxBytes+1))
	if err != nil {
		return nil, err
	}
	if len(text) > MaxBytes {
		return nil, problem.List{{Message: fmt.Sprintf("the stack file exceeds the limit of %d MiB", MaxBytes>>20)}}.Err()
	}
	return text, nil
}

// Unmarshal is like [yaml.Unmarshal], but returns a *problem.Error if the document cannot be expanded within a
// [Budget]. The functions of this package that follow aliases require such a document.
func Unmarshal(text []byte, into any) error {
	var doc yaml.Node
	if err := yaml.Unmarshal(text, &doc); err != nil || doc.Kind == 0 {
		return err
	}
	if err := new(Budget).Spend(&doc).Err(); err != nil {
		return err
	}
	return doc.Decode(into)
}

// Budget limits the total number of values in some YAML nodes, with their aliases expanded.
type Budget struct{ values int }

// Spend counts the values of a node, and reports why it cannot be expanded.
func (b *Budget) Spend(n *yaml.Node) problem.List {
	if message, line := b.check(n, 0, 0); message != "" {
		return problem.List{{Line: line, Message: message}}
	}
	return nil
}

// Exhausted reports whether the nodes have exceeded the limit.
func (b *Budget) Exhausted() bool { return b.values > maxValues }

// check returns the reason why a node cannot be expanded, or "". merges counts the enclosing merge keys.
func (b *Budget) check(n *yaml.Node, depth, merges int) (message string, line int) {
	b.values++
	if b.Exhausted() {
		return fmt.Sprintf("the stack's files exceed the limit of %d values, with YAML aliases expanded", maxValues), n.Line
	}
	if depth > maxDepth || merges > MaxNesting {
		return "the values are nested too deeply; check for a recursive YAML alias", n.Line
	}
	n = ResolveAlias(n)
	for i, child := range n.Content {
		within := merges
		if n.Kind == yaml.MappingNode && i%2 == 1 && n.Content[i-1].ShortTag() == "!!merge" {
			if !mergeable(child) {
				return "<< requires a mapping or a list of mappings", child.Line
			}
			within++
		}
		if message, line = b.check(child, depth+1, within); message != "" {
			return message, line
		}
	}
	return "", 0
}

func mergeable(n *yaml.Node) bool {
	other := func(n *yaml.Node) bool { return ResolveAlias(n).Kind != yaml.MappingNode }
	n = ResolveAlias(n)
	return !other(n) || (n.Kind == yaml.SequenceNode && !slices.ContainsFunc(n.Content, other))
}
