package stack

import (
	"bytes"
	"cmp"
	"encoding"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"gopkg.in/yaml.v3"

	"weir/provision/hint"
	"weir/provision/kafka"
)

// Sections renders the config, except for its name, machines and connection settings, as YAML lines indented to
// go under weir:cluster, in the style of a handwritten file. Unset values are omitted, but empty sections such
// as zookeeper are kept.
func (c Config) Sections() ([]byte, error) {
	c.Name, c.Machines, c.SSH, c.Containers = "", nil, SSH{}, Containers{}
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
	case Tunable:
		return plain(string(value))
	case float64:
		if whole := int64(value); float64(whole) == value { // YAML would print 1.048576e+06
			return scalar(whole)
		}
	case Settings:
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
	for _, field := range fieldsOf(v.Type()) {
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

// errNoMode is returned if the stack file does not set kafka.mode explicitly.
var errNoMode = errors.New("kafka.mode is not set explicitly in the stack file")

// WithMode returns a copy of a Pulumi.<stack>.yaml with kafka.mode changed. The rest of the file, including
// comments, is preserved.
func WithMode(file []byte, mode kafka.Mode) ([]byte, error) {
	cluster, err := clusterIn(file)
	if err != nil {
		return nil, err
	}
	if is := child(child(cluster, "kafka"), "mode"); is != nil {
		return replaceScalar(file, is, string(mode))
	}
	return nil, errNoMode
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

// replaceScalar replaces the text of the scalar node in file with word.
func replaceScalar(file []byte, is *yaml.Node, word string) ([]byte, error) {
	lines := strings.SplitAfter(string(file), "\n")
	if is.Line < 1 || is.Line > len(lines) {
		return nil, errNoMode
	}
	line := lines[is.Line-1]
	before, rest := line[:min(is.Column-1, len(line))], line[min(is.Column-1, len(line)):]
	after, found := strings.CutPrefix(strings.TrimLeft(rest, `"'`), is.Value)
	if !found || is.Value == "" {
		return nil, errNoMode
	}
	lines[is.Line-1] = before + word + strings.TrimLeft(after, `"'`)
	return []byte(strings.Join(lines, "")), nil
}

// WithHostKeys returns a copy of a Pulumi.<stack>.yaml with host keys added. keys maps machine names to their
// host keys. The rest of the file, including comments, is preserved.
func WithHostKeys(file []byte, keys map[string]string) ([]byte, error) {
	cluster, err := clusterIn(file)
	if err != nil {
		return nil, err
	}
	machines := child(cluster, "machines")
	if machines == nil {
		return nil, errors.New("the machines section is missing")
	}
	lines := strings.SplitAfter(string(file), "\n")
	for _, m := range slices.Backward(machines.Content) { // iterate backwards, so that earlier positions stay valid
		name := child(m, "name")
		if name == nil || keys[name.Value] == "" {
			continue
		}
		before := m.Content[min(2, len(m.Content)-2)] // insert before the second key
		line, more := []rune(lines[before.Line-1]), "hostKey: "+keys[name.Value]
		if m.Style == yaml.FlowStyle {
			more += ", "
		} else {
			more += lineEnd(file) + strings.Repeat(" ", before.Column-1)
		}
		lines[before.Line-1] = string(slices.Insert(line, before.Column-1, []rune(more)...))
		delete(keys, name.Value)
	}
	for name, key := range keys {
		return nil, hint.Wrap(fmt.Errorf("cannot add the host key because the entry for machine %s is not a plain YAML mapping", name),
			"add this to the entry manually: hostKey: %s", key)
	}
	return []byte(strings.Join(lines, "")), nil
}

// WithUser returns a copy of a Pulumi.<stack>.yaml with a user added. The rest of the file, including comments,
// is preserved. If the users section is in flow style, it returns an error that contains the line to add.
func WithUser(file []byte, name string, u User) ([]byte, error) {
	cluster, err := clusterIn(file)
	if err != nil {
		return nil, err
	}
	if cluster == nil || cluster.Kind != yaml.MappingNode || cluster.Style == yaml.FlowStyle {
		return nil, errors.New("cannot edit the stack file: the weir:cluster section is missing or uses YAML flow style ({...})")
	}
	declared := toNode(reflect.ValueOf(u))
	declared.Style = yaml.FlowStyle
	text, err := yaml.Marshal(&yaml.Node{Kind: yaml.MappingNode, Content: []*yaml.Node{scalar(name), declared}})
	if err != nil {
		return nil, err
	}
	line := strings.Join(strings.Fields(string(text)), " ") // undo the line wrapping of long lists
	users := child(cluster, "users")
	switch {
	case users == nil:
		at := usersPosition(cluster)
		space := strings.Repeat(" ", at.Column-1)
		return insertLines(file, at.Line, space+"users:\n"+space+"  "+line), nil
	case users.Kind == yaml.MappingNode && users.Style != yaml.FlowStyle:
		return insertLines(file, users.Content[0].Line, strings.Repeat(" ", users.Content[0].Column-1)+line), nil
	}
	return nil, hint.Wrap(errors.New("cannot edit the users section because it is not a block-style YAML mapping"),
		"add this entry manually: %s", line)
}

// usersPosition returns the key before which a new users section is inserted: topics or jobs if present, and
// otherwise the last key.
func usersPosition(cluster *yaml.Node) *yaml.Node {
	for i := 0; i+1 < len(cluster.Content); i += 2 {
		if slices.Contains([]string{"topics", "jobs"}, cluster.Content[i].Value) {
			return cluster.Content[i]
		}
	}
	return cluster.Content[len(cluster.Content)-2]
}

// insertLines inserts text before the given line number, above any comments that precede that line.
func insertLines(file []byte, before int, more string) []byte {
	lines := strings.SplitAfter(string(file), "\n")
	at := before - 1
	for at > 0 && strings.HasPrefix(strings.TrimSpace(lines[at-1]), "#") {
		at--
	}
	return []byte(strings.Join(slices.Insert(lines, at, strings.ReplaceAll(more+"\n", "\n", lineEnd(file))), ""))
}

// encryptedConfig holds the encrypted secrets of a Pulumi.<stack>.yaml and their salt.
type encryptedConfig struct {
	Salt   string `yaml:"encryptionsalt"`
	Config map[string]yaml.Node
}

// readEncryptedConfig parses the file. It returns the zero value if the file is invalid.
func readEncryptedConfig(file []byte) (s encryptedConfig) {
	if yaml.Unmarshal(file, &s) != nil {
		return encryptedConfig{}
	}
	return s
}

// secret returns the ciphertext for key, or "".
func (s encryptedConfig) secret(key string) string {
	node, found := s.Config[namespace+key]
	if !found {
		node = s.Config[key]
	}
	var value struct{ Secure string }
	_ = node.Decode(&value) // leaves Secure empty if the value is not a secret
	return value.Secure
}

// WithSalt returns a copy of a Pulumi.<stack>.yaml with encryptionsalt added above config. Unlike Pulumi, which
// rewrites the whole file, it preserves the formatting. A file in flow style is returned unchanged.
func WithSalt(file []byte, salt string) []byte {
	at := len(file)
	if config := configLine.FindSubmatchIndex(file); config != nil {
		at = config[2]
	}
	if with := withLines(file, at, "encryptionsalt: "+salt); readEncryptedConfig(with).Salt == salt {
		return with
	}
	return file
}

// WithSecret returns a copy of a Pulumi.<stack>.yaml with a secret taken from saved, a copy of the file in
// which Pulumi has set it. Pulumi drops blank lines and may move comments, so saved itself is only used as a
// fallback if config is in flow style.
func WithSecret(file, saved []byte, key string) []byte {
	was, is, with := readEncryptedConfig(file), readEncryptedConfig(saved), file
	if was.Salt == "" && is.Salt != "" {
		with = WithSalt(file, is.Salt)
	}
	if old := was.secret(key); old != "" {
		with = bytes.Replace(with, []byte(old), []byte(is.secret(key)), 1)
	} else {
		with = withSecretLines(with, key, is.secret(key))
	}
	if got := readEncryptedConfig(with); got.Salt != is.Salt || got.secret(key) != is.secret(key) {
		return ClusterLast(saved)
	}
	return with
}

// WithoutSecrets returns a Pulumi.<stack>.yaml with its secrets and salt removed, and the names of those
// secrets. left lists the secrets that could not be removed, because they are not in the format that Pulumi and
// weir write.
func WithoutSecrets(file []byte) (without []byte, names, left []string) {
	secrets := func(text []byte) (all []string) {
		s := readEncryptedConfig(text)
		for key := range s.Config {
			if short := strings.TrimPrefix(key, namespace); s.secret(short) != "" {
				all = append(all, short)
			}
		}
		slices.Sort(all)
		return all
	}
	without = secretLines.ReplaceAll(saltLine.ReplaceAll(file, nil), nil)
	return without, secrets(file), secrets(without)
}

// withSecretLines inserts a secret as the first entry under config.
func withSecretLines(file []byte, key, value string) []byte {
	config := configLine.FindIndex(file)
	if config == nil {
		return withLines(file, len(file), "config:", "  "+namespace+key+":", "    secure: "+value)
	}
	indent := "  "
	if first := indentedLine.FindSubmatch(file[config[1]:]); first != nil {
		indent = string(first[1])
	}
	return withLines(file, config[1], indent+namespace+key+":", indent+"  secure: "+value)
}

// withLines inserts lines at the byte offset at, which must be the start of a line or the end of the text.
func withLines(text []byte, at int, more ...string) []byte {
	end := lineEnd(text)
	lines := strings.Join(more, end) + end
	if at == len(text) && at > 0 && text[at-1] != '\n' {
		lines = end + lines
	}
	return slices.Concat(text[:at], []byte(lines), text[at:])
}

func lineEnd(text []byte) string {
	if bytes.Contains(text, []byte("\r\n")) {
		return "\r\n"
	}
	return "\n"
}
