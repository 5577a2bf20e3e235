// Package stackfile reads and edits the text of a Pulumi.<stack>.yaml. Edits preserve the user's formatting and
// comments. It does not validate the cluster; package parse does.
package stackfile

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/config"
	"weir/provision/kafka"
	"weir/provision/message/hint"
)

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
func WithUser(file []byte, name string, u config.User) ([]byte, error) {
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

// WithoutCluster returns everything in a Pulumi.<stack>.yaml except weir:cluster, including the secrets and their
// encryption settings. The lines can be appended to a file in which weir:cluster is the last key under config.
// declared reports whether the file contains weir:cluster.
func WithoutCluster(file []byte) (lines []byte, declared bool, err error) {
	var doc map[string]yaml.Node
	if conflict := Conflicts(file).Err(); conflict != nil {
		return nil, false, conflict
	}
	if err := Unmarshal(file, &doc); err != nil {
		return nil, false, errors.Join(err, CharacterProblems(file, true).Err())
	}
	section := doc["config"]
	others := &yaml.Node{Kind: yaml.MappingNode}
	for i := 0; section.Kind == yaml.MappingNode && i+1 < len(section.Content); i += 2 {
		switch key := section.Content[i]; key.Value {
		case config.KeyCluster, config.Namespace + config.KeyCluster:
			declared = true
		default:
			others.Content = append(others.Content, key, section.Content[i+1])
		}
	}
	delete(doc, "config")
	if len(others.Content) > 0 {
		var text bytes.Buffer
		e := yaml.NewEncoder(&text)
		e.SetIndent(2)
		if err := e.Encode(others); err != nil {
			return nil, declared, err
		}
		for line := range strings.Lines(text.String()) {
			lines = append(lines, "  "+line...)
		}
	}
	if len(doc) == 0 {
		return lines, declared, nil
	}
	text, err := yaml.Marshal(doc)
	return append(lines, text...), declared, err
}
