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

	"weir/provision/kafka"
)

// Sections writes what a config declares beside its machines and the ways to them:
// lines to stand below weir:cluster, as a person writes them. What is not set is left
// out; a section without keys, as zookeeper, is there all the same.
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

// written returns a value of a config in the form that it has in YAML.
func toNode(v reflect.Value) *yaml.Node {
	if m, ok := v.Interface().(encoding.TextMarshaler); ok {
		value, _ := m.MarshalText() // those of a config never fail
		return scalar(string(value))
	}
	switch value := v.Interface().(type) {
	case Tunable:
		return plain(string(value))
	case float64:
		if whole := int64(value); float64(whole) == value { // YAML would have 1.048576e+06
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

// scalar writes a text, a number or a boolean. Texts that readers of YAML take for something else,
// such as no and 007, are in quotes.
func scalar(value any) *yaml.Node {
	n := new(yaml.Node)
	_ = n.Encode(value) // these always encode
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

// named writes a mapping in the order of its keys.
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

// numbers writes ids by machine on a line, in their order.
func idMapNode(v reflect.Value) *yaml.Node {
	keys := v.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return cmp.Compare(v.MapIndex(a).Int(), v.MapIndex(b).Int()) })
	n := &yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle}
	for _, key := range keys {
		n.Content = append(n.Content, scalar(key.String()), toNode(v.MapIndex(key)))
	}
	return n
}

// mostDigits is the largest number of digits of a number that Pulumi passes on as it is
// written.
const maxExactDigits = 15

// plain writes a setting without quotes where it stays what it is.
func plain(value string) *yaml.Node {
	if i, err := strconv.Atoi(value); err == nil && strconv.Itoa(i) == value && len(value) <= maxExactDigits {
		return scalar(i)
	}
	if value == "true" || value == "false" {
		return scalar(value == "true")
	}
	return scalar(value)
}

// errNoMode is a stack file in which no line says who keeps the metadata.
var errNoMode = errors.New("kafka.mode is not written in the stack file")

// WithMode returns a Pulumi.<stack>.yaml with another kafka.mode. All else stays as it is
// written, comments too.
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

// child returns the value of a key, or nil if there is none.
func child(of *yaml.Node, key string) *yaml.Node {
	for i := 0; of != nil && of.Kind == yaml.MappingNode && i+1 < len(of.Content); i += 2 {
		if of.Content[i].Value == key {
			return of.Content[i+1]
		}
	}
	return nil
}

// replaced writes a word in the place of another, which stands where the node says.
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

// WithHostKeys returns a Pulumi.<stack>.yaml in which machines have these host keys, by name. All else stays
// as it is written, comments too.
func WithHostKeys(file []byte, keys map[string]string) ([]byte, error) {
	cluster, err := clusterIn(file)
	if err != nil {
		return nil, err
	}
	machines := child(cluster, "machines")
	if machines == nil {
		return nil, errors.New("the section machines is missing")
	}
	lines := strings.SplitAfter(string(file), "\n")
	for _, m := range slices.Backward(machines.Content) { // from the end, so that places stay
		name := child(m, "name")
		if name == nil || keys[name.Value] == "" {
			continue
		}
		before := m.Content[min(2, len(m.Content)-2)] // the second key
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
		return nil, fmt.Errorf("machine %s is not written as a mapping: give it hostKey: %s", name, key)
	}
	return []byte(strings.Join(lines, "")), nil
}

// WithUser returns a Pulumi.<stack>.yaml with one more user. All else stays as it is written, comments
// too. Where the section is written in braces, the error says which line to add.
func WithUser(file []byte, name string, u User) ([]byte, error) {
	cluster, err := clusterIn(file)
	if err != nil {
		return nil, err
	}
	if cluster == nil || cluster.Kind != yaml.MappingNode || cluster.Style == yaml.FlowStyle {
		return nil, errors.New("the section weir:cluster is missing, or written in braces")
	}
	declared := toNode(reflect.ValueOf(u))
	declared.Style = yaml.FlowStyle
	text, err := yaml.Marshal(&yaml.Node{Kind: yaml.MappingNode, Content: []*yaml.Node{scalar(name), declared}})
	if err != nil {
		return nil, err
	}
	line := strings.Join(strings.Fields(string(text)), " ") // long lists are written in several lines
	users := child(cluster, "users")
	switch {
	case users == nil:
		at := usersPosition(cluster)
		space := strings.Repeat(" ", at.Column-1)
		return insertLines(file, at.Line, space+"users:\n"+space+"  "+line), nil
	case users.Kind == yaml.MappingNode && users.Style != yaml.FlowStyle:
		return insertLines(file, users.Content[0].Line, strings.Repeat(" ", users.Content[0].Column-1)+line), nil
	}
	return nil, fmt.Errorf("users is written in braces: add this to it: %s", line)
}

// section returns the key before which a section users is written: jobs or topics, or else the last.
func usersPosition(cluster *yaml.Node) *yaml.Node {
	for i := 0; i+1 < len(cluster.Content); i += 2 {
		if slices.Contains([]string{"topics", "jobs"}, cluster.Content[i].Value) {
			return cluster.Content[i]
		}
	}
	return cluster.Content[len(cluster.Content)-2]
}

// inserted returns a text with more lines before one, and before the comments above that.
func insertLines(file []byte, before int, more string) []byte {
	lines := strings.SplitAfter(string(file), "\n")
	at := before - 1
	for at > 0 && strings.HasPrefix(strings.TrimSpace(lines[at-1]), "#") {
		at--
	}
	return []byte(strings.Join(slices.Insert(lines, at, strings.ReplaceAll(more+"\n", "\n", lineEnd(file))), ""))
}

// sealed has the secrets of a Pulumi.<stack>.yaml.
type encryptedConfig struct {
	Salt   string `yaml:"encryptionsalt"`
	Config map[string]yaml.Node
}

// readSealed returns nothing of a file that cannot be read.
func readEncryptedConfig(file []byte) (s encryptedConfig) {
	if yaml.Unmarshal(file, &s) != nil {
		return encryptedConfig{}
	}
	return s
}

// secret returns an encrypted value, or nothing.
func (s encryptedConfig) secret(key string) string {
	node, found := s.Config[namespace+key]
	if !found {
		node = s.Config[key]
	}
	var value struct{ Secure string }
	_ = node.Decode(&value) // what is no secret has none
	return value.Secure
}

// WithSalt returns a Pulumi.<stack>.yaml with the salt of its secrets, above config. All else stays as it is
// written, where Pulumi would write the whole file anew. Only a file in braces has no place for it.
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

// WithSecret returns a Pulumi.<stack>.yaml with a secret that Pulumi has set in a copy. That copy has lost empty
// lines, and its comments may stand elsewhere: it is only used where config is written in braces.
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

// WithoutSecrets returns a Pulumi.<stack>.yaml without its secrets and their salt, and the secrets' names. left are
// those that are written in another form than Pulumi's and weir's.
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

// withSecretLines writes a secret first under config.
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

// withLines returns a text with more lines where one begins, or at its end.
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
