package parse

import (
	"encoding"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/config"
	"weir/infra/stack/stackfile"
	"weir/provision/problem"
)

// decoder fills a Go value from YAML and collects every mismatch. The strict mode of yaml.v3 is not enough: it
// only catches unknown keys, does not report paths, and accepts 22 as a string.
type decoder struct {
	problems problem.List
	// grouped maps the path of each setting that was written with digit separators, such as 1_0, to its
	// original text. YAML parses such values as numbers.
	grouped map[string]string
}

func (d *decoder) value(path string, n *yaml.Node, into reflect.Value) {
	if strings.Count(path, ".") > stackfile.MaxNesting {
		d.problems.Add(path, "is nested too deeply; check for a recursive YAML alias")
		return
	}
	n = stackfile.ResolveAlias(n)
	if u, ok := into.Addr().Interface().(encoding.TextUnmarshaler); ok && n.Kind == yaml.ScalarNode {
		d.text(path, n, u)
		return
	}
	switch into.Kind() {
	case reflect.Pointer:
		d.pointer(path, n, into)
	case reflect.Struct:
		d.structure(path, n, into)
	case reflect.Slice:
		d.slice(path, n, into)
	case reflect.Map:
		d.mapping(path, n, into)
	default:
		d.scalar(path, n, into)
	}
}

// pointer allocates a section whose key is present, even if the section is empty. A bare "kafka:" enables Kafka
// with all defaults.
func (d *decoder) pointer(path string, n *yaml.Node, into reflect.Value) {
	into.Set(reflect.New(into.Type().Elem()))
	d.value(path, n, into.Elem())
}

func (d *decoder) structure(path string, n *yaml.Node, into reflect.Value) {
	fields := config.Fields(into.Type())
	var names []string
	for _, f := range fields {
		names = append(names, f.Tag.Get("yaml"))
	}
	d.pairs(path, n, func(key, value *yaml.Node) {
		at := config.JoinPath(path, key.Value)
		switch i := slices.Index(names, key.Value); {
		case i < 0:
			d.problems.Add(at, "unknown key; %s", knownKeys(key.Value, names))
		case fields[i].Tag.Get("number") == "text": // accept numbers as text, because quoting would not fix an invalid value
			d.setting(at, value, into.FieldByIndex(fields[i].Index))
		default:
			d.value(at, value, into.FieldByIndex(fields[i].Index))
		}
	})
}

func (d *decoder) mapping(path string, n *yaml.Node, into reflect.Value) {
	m := reflect.MakeMap(into.Type())
	d.pairs(path, n, func(key, value *yaml.Node) {
		at := config.JoinPath(path, key.Value)
		if passed := pulumiKey(key); passed != key.Value {
			d.problems.Add(at, "Pulumi would convert the key %s to %s; quote it: %q", key.Value, passed, key.Value)
			return
		}
		v := reflect.New(into.Type().Elem()).Elem()
		if _, ok := into.Interface().(config.Settings); ok {
			d.setting(at, value, v)
		} else {
			d.value(at, value, v)
		}
		m.SetMapIndex(reflect.ValueOf(key.Value), v)
	})
	if m.Len() > 0 {
		into.Set(m)
	}
}

// pulumiKey returns a mapping key as Pulumi passes it to the program. For example, YAML parses 007 as the
// number 7.
func pulumiKey(key *yaml.Node) string {
	var read any
	if key.Decode(&read) != nil {
		return key.Value
	}
	return fmt.Sprint(read)
}

// pairs calls visit for each entry of a mapping. A null node is treated as an empty mapping.
func (d *decoder) pairs(path string, n *yaml.Node, visit func(key, value *yaml.Node)) {
	if n.Kind != yaml.MappingNode {
		if !isNull(n) {
			want := "a mapping"
			if n.ShortTag() == "!!bool" {
				want = "a mapping (use {} for the defaults, or omit the key)"
			}
			d.wrongType(path, n, want)
		}
		return
	}
	seen := map[string]bool{}
	all := stackfile.Entries(n)
	for i := 0; i+1 < len(all); i += 2 {
		key, value := all[i], all[i+1]
		if seen[key.Value] {
			d.problems.Add(config.JoinPath(path, key.Value), "duplicate key")
			continue
		}
		seen[key.Value] = true
		if name, _, joined := strings.Cut(key.Value, ":"); joined && isNull(value) {
			d.problems.Add(config.JoinPath(path, name), "missing space after the colon")
			continue
		}
		visit(key, value)
	}
}

func (d *decoder) slice(path string, n *yaml.Node, into reflect.Value) {
	if n.Kind != yaml.SequenceNode {
		if !isNull(n) {
			d.wrongType(path, n, "a list")
		}
		return
	}
	into.Set(reflect.MakeSlice(into.Type(), len(n.Content), len(n.Content)))
	for i, item := range n.Content {
		d.value(fmt.Sprintf("%s[%d]", path, i), item, into.Index(i))
	}
}

func (d *decoder) scalar(path string, n *yaml.Node, into reflect.Value) {
	if into.Kind() == reflect.String && n.Kind == yaml.ScalarNode && n.ShortTag() != "!!str" && n.Value != "" {
		d.problems.Add(path, "expected a string, got %s; quote it: %q", describe(n), n.Value)
		return
	}
	if d.octal(path, n) {
		return
	}
	whole := !into.CanInt() || n.ShortTag() == "!!int" // yaml.v3 would truncate 1.5 to 1
	if isNull(n) || !whole || n.Decode(into.Addr().Interface()) != nil {
		d.wrongType(path, n, describeKind(into.Kind()))
	}
}

var octal = regexp.MustCompile(`^[+-]?0[0-7_]*[1-7][0-7_]*$`)

// octal reports a problem and returns true if YAML would parse the number as octal.
func (d *decoder) octal(path string, n *yaml.Node) bool {
	found := n.ShortTag() == "!!int" && octal.MatchString(n.Value)
	if found {
		d.problems.Add(path, "YAML parses %s as an octal number; remove the leading zero", n.Value)
	}
	return found
}

// setting decodes a scalar or a list of scalars as text, leaving its interpretation to the program that
// receives it.
func (d *decoder) setting(path string, n *yaml.Node, into reflect.Value) {
	n = stackfile.ResolveAlias(n)
	if into.Kind() == reflect.Slice && n.Kind == yaml.SequenceNode {
		into.Set(reflect.MakeSlice(into.Type(), len(n.Content), len(n.Content)))
		for i, item := range n.Content {
			d.setting(fmt.Sprintf("%s[%d]", path, i), item, into.Index(i))
		}
		return
	}
	if into.Kind() == reflect.Slice {
		d.wrongType(path, n, "a list")
		return
	}
	if n.Kind != yaml.ScalarNode || isNull(n) {
		d.wrongType(path, n, "a string, number or boolean")
		return
	}
	text := n.Value
	switch n.ShortTag() {
	case "!!int", "!!float":
		text = strings.ReplaceAll(text, "_", "") // remove YAML digit separators
		if text != n.Value {
			d.grouped[path] = n.Value
		}
	case "!!bool":
		text = strings.ToLower(text) // Pulumi normalizes TRUE to true
	}
	into.SetString(text)
}

func (d *decoder) text(path string, n *yaml.Node, into encoding.TextUnmarshaler) {
	if d.octal(path, n) {
		return
	}
	if err := into.UnmarshalText([]byte(n.Value)); err != nil {
		d.problems.Add(path, "%v", err)
	}
}

func (d *decoder) wrongType(path string, n *yaml.Node, want string) {
	d.problems.Add(path, "expected %[2]s, got %[1]s", describe(n), want)
}

func isNull(n *yaml.Node) bool {
	return n.Kind == 0 || n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null"
}

func describe(n *yaml.Node) string {
	switch {
	case isNull(n) && n.Value != "":
		return n.Value
	case isNull(n):
		return "an empty value"
	case n.Kind == yaml.MappingNode:
		return "a mapping"
	case n.Kind == yaml.SequenceNode:
		return "a list"
	}
	switch n.ShortTag() {
	case "!!int", "!!float":
		return "the number " + n.Value
	case "!!bool":
		return "the boolean " + n.Value
	}
	return fmt.Sprintf("the string %q", n.Value)
}

func describeKind(k reflect.Kind) string {
	switch k {
	case reflect.String:
		return "a string"
	case reflect.Bool:
		return "true or false"
	case reflect.Int16:
		return "an integer up to 32767"
	}
	return "an integer"
}
