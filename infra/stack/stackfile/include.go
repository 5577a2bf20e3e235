package stackfile

import (
	"bytes"
	"errors"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/config"
)

// IncludedFile renders the content of an included file, with one line for each entry.
func IncludedFile(d config.Declarations) ([]byte, error) {
	n := toNode(reflect.ValueOf(d))
	for i := 1; i < len(n.Content); i += 2 {
		for _, item := range n.Content[i].Content {
			if item.Kind == yaml.MappingNode {
				item.Style = yaml.FlowStyle
			}
		}
	}
	var text bytes.Buffer
	e := yaml.NewEncoder(&text)
	e.SetIndent(2)
	err := e.Encode(n)
	return text.Bytes(), err
}

// plainName matches the file names that need no quotes in YAML.
var plainName = regexp.MustCompile(`^\w[\w./-]*\.ya?ml$`)

// WithInclude returns a copy of a Pulumi.<stack>.yaml with a name added under include. The rest of the file, including
// comments, is preserved.
func WithInclude(file []byte, name string) ([]byte, error) {
	cluster, err := clusterIn(file)
	if err != nil {
		return nil, err
	}
	if !plainName.MatchString(name) {
		name = strconv.Quote(name)
	}
	lines, list := strings.SplitAfter(string(file), "\n"), child(cluster, "include")
	after := func(n *yaml.Node, indent int) []byte {
		return withLines(file, len(strings.Join(lines[:n.Line], "")), strings.Repeat(" ", indent)+"- "+name)
	}
	switch {
	case cluster == nil || cluster.Kind != yaml.MappingNode || cluster.Style == yaml.FlowStyle || bytes.IndexByte(file, 0) >= 0: // UTF-16
	case list == nil && !slices.ContainsFunc(Entries(cluster), func(n *yaml.Node) bool { return n.Value == "include" }):
		at := usersPosition(cluster)
		space := strings.Repeat(" ", at.Column-1)
		return insertLines(file, at.Line, space+"include:\n"+space+"  - "+name), nil
	case list == nil || list.Anchor != "" || list.Line > len(lines):
	case list.ShortTag() == "!!null" && list.Value == "":
		return after(list, cluster.Column+1), nil
	case list.Kind == yaml.SequenceNode && list.Style != yaml.FlowStyle:
		last := list
		for len(last.Content) > 0 { // a confined file's entry can span several lines
			last = last.Content[len(last.Content)-1]
		}
		return after(last, list.Column-1), nil
	case list.Kind == yaml.SequenceNode:
		if len(list.Content) > 0 {
			name += ", "
		}
		lines[list.Line-1] = string(slices.Insert([]rune(lines[list.Line-1]), list.Column, []rune(name)...))
		return []byte(strings.Join(lines, "")), nil
	}
	return nil, errors.New("cannot edit weir:cluster or its key include, because it is not plain block-style YAML in UTF-8")
}
