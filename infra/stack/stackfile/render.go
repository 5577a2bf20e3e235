package stackfile

import (
	"bytes"
	"cmp"
	"encoding"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/config"
)

// Sections renders the config, except for its name, machines and connection settings, as YAML lines indented to
// go under weir:cluster, in the style of a handwritten file. Unset values are omitted, but empty sections such
// as zookeeper are kept.
func Sections(c config.Config) ([]byte, error) {
	c.Name, c.Machines, c.SSH, c.Containers = "", nil, config.SSH{}, config.Containers{}
	c.Include = nil // the sections contain the included entries
	n := toNode(reflect.ValueOf(c))
	if len(n.Content) == 0 {
		return nil, nil
	}
	for i := 1; i < len(n.Content); i += 2 {
		if list := n.Content[i]; list.Kind == yaml.SequenceNode {
			for _, item := range list.Content {
				item.Style = yaml.FlowStyle
			}
		}
	}
	return indented(n)
}

// indented encodes a mapping as lines that go under weir:cluster.
func indented(n *yaml.Node) ([]byte, error) {
	var text bytes.Buffer
	e := yaml.NewEncoder(&text)
	e.SetIndent(2)
	if err := e.Encode(n); err != nil {
		return nil, err
	}
	var lines []byte
	for line := range strings.Lines(text.String()) {
		lines = append(lines, "    "+line...)
	}
	return lines, nil
}

// toNode converts a config value to a YAML node.
func toNode(v reflect.Value) *yaml.Node {
	if m, ok := v.Interface().(encoding.TextMarshaler); ok {
		value, _ := m.MarshalText() // config types never return an error
		return scalar(string(value))
	}
	switch value := v.Interface().(type) {
	case config.Tunable:
		return plain(string(value))
	case float64:
		if whole := int64(value); float64(whole) == value { // YAML would print 1.048576e+06
			return scalar(whole)
		}
	case map[string]string:
		n := &yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle}
		for _, key := range slices.Sorted(maps.Keys(value)) {
			n.Content = append(n.Content, scalar(key), scalar(value[key]))
		}
		return n
	case config.Settings:
		n := &yaml.Node{Kind: yaml.MappingNode}
		for _, key := range slices.Sorted(maps.Keys(value)) {
			n.Content = append(n.Content, scalar(key), plain(value[key]))
		}
		return n
	}
	switch v.Kind() {
	case reflect.Pointer:
		return toNode(v.Elem())
	case reflect.Struct:
		return structNode(v)
	case reflect.Map:
		if k := v.Type().Elem().Kind(); k == reflect.Struct || k == reflect.Float64 {
			return sortedMapNode(v)
		}
		return idMapNode(v)
	case reflect.Slice:
		n := &yaml.Node{Kind: yaml.SequenceNode}
		for i := range v.Len() {
			n.Content = append(n.Content, toNode(v.Index(i)))
		}
		return n
	}
	return scalar(v.Interface())
}

// scalar returns the node for a string, number or boolean. Strings that YAML parsers would misread, such as no
// and 007, are quoted.
func scalar(value any) *yaml.Node {
	n := new(yaml.Node)
	_ = n.Encode(value) // encoding a scalar cannot fail
	return n
}

func structNode(v reflect.Value) *yaml.Node {
	n := &yaml.Node{Kind: yaml.MappingNode}
	for _, field := range config.Fields(v.Type()) {
		if f := v.FieldByIndex(field.Index); !f.IsZero() && !isEmpty(f) {
			n.Content = append(n.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: field.Tag.Get("yaml")}, toNode(f))
		}
	}
	return n
}

func isEmpty(v reflect.Value) bool {
	return (v.Kind() == reflect.Map || v.Kind() == reflect.Slice) && v.Len() == 0
}

// sortedMapNode returns the node for a map, sorted by key.
func sortedMapNode(v reflect.Value) *yaml.Node {
	n := &yaml.Node{Kind: yaml.MappingNode}
	keys := v.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return cmp.Compare(a.String(), b.String()) })
	for _, key := range keys {
		value := toNode(v.MapIndex(key))
		value.Style = yaml.FlowStyle
		n.Content = append(n.Content, scalar(key.String()), value)
	}
	return n
}

// idMapNode returns a single-line node for a map of machine names to IDs, sorted by ID.
func idMapNode(v reflect.Value) *yaml.Node {
	keys := v.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return cmp.Compare(v.MapIndex(a).Int(), v.MapIndex(b).Int()) })
	n := &yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle}
	for _, key := range keys {
		n.Content = append(n.Content, scalar(key.String()), toNode(v.MapIndex(key)))
	}
	return n
}

// maxExactDigits is the length of the longest integer that Pulumi passes through unchanged.
const maxExactDigits = 15

// plain returns the node for a setting, unquoted if that preserves its value.
func plain(value string) *yaml.Node {
	if i, err := strconv.Atoi(value); err == nil && strconv.Itoa(i) == value && len(value) <= maxExactDigits {
		return scalar(i)
	}
	if value == "true" || value == "false" {
		return scalar(value == "true")
	}
	return scalar(value)
}
