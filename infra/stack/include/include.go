// Package include merges the files that a stack file lists under include into its cluster. It works on YAML nodes,
// so that an entry is decoded, normalized by Pulumi and validated in the same way wherever it is declared.
//
// Files are listed by name, because with a pattern, a renamed or uncommitted file would silently delete its users. ops runs
// the engine with a merged copy of the stack file, because the check for outdated checkouts reads the earlier settings from
// the stack's history.
//
// The parser enforces a file's prefixes, because all connectors share one principal, so ACLs cannot separate them. It checks
// the settings that are known to name a topic or group, and leaves the others to the review.
package include

import (
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/config"
	"weir/infra/stack/stackfile"
	"weir/provision/problem"
)

// key is the key under weir:cluster that lists the files.
const key = "include"

// Listed reports whether a cluster has the key include.
func Listed(cluster *yaml.Node) bool { return cluster != nil && child(cluster, key) != nil }

// Merge returns a copy of a cluster with the entries of its included files after its own, and without the key include.
// stackFile names the cluster's file in messages, and is empty if the node's line numbers do not refer to a file.
// If there are problems, the result is incomplete and must not be used.
func Merge(cluster *yaml.Node, stackFile string, read Reader) (*yaml.Node, []config.IncludedFile, problem.List) {
	m := merger{stackFile: stackFile, read: read}
	merged, problems := m.expand(cluster)
	if len(problems) > 0 {
		return nil, nil, problems
	}
	m.merge(merged)
	return merged, m.files, m.problems
}

// Flatten returns a Pulumi.<stack>.yaml that declares the same cluster in one file, and the files that it merged. A
// file that includes nothing or cannot be parsed is returned unchanged. The entries are not validated.
func Flatten(file []byte, read Reader) ([]byte, []config.IncludedFile, error) {
	var doc yaml.Node
	if stackfile.Unmarshal(file, &doc) != nil || len(doc.Content) == 0 || !Listed(clusterOf(doc.Content[0])) {
		return file, nil, nil
	}
	m := merger{read: read}
	root, problems := m.expand(doc.Content[0])
	if len(problems) > 0 {
		return nil, nil, problems.Err()
	}
	if m.merge(clusterOf(root)); len(m.problems) > 0 {
		return nil, nil, m.problems.Err()
	}
	flat, err := yaml.Marshal(root)
	return flat, m.files, err
}

func clusterOf(root *yaml.Node) (cluster *yaml.Node) {
	if section := child(root, "config"); section != nil {
		for name, value := range stackfile.ConfigPairs(section) {
			if name == config.KeyCluster {
				cluster = value
			}
		}
	}
	return cluster
}

// Locate returns a copy of the problems, with the file, path and line set for each problem in an included entry.
func Locate(files []config.IncludedFile, found problem.List) problem.List {
	located, roots := slices.Clone(found), map[string]*yaml.Node{}
	for i, p := range located {
		file, path := config.Origin(files, p.Path)
		if file == nil || p.File != "" {
			continue
		}
		if roots[file.Name] == nil {
			roots[file.Name], _ = document(file.Text) // Merge has parsed it
		}
		located[i] = problem.Problem{File: file.Name, Path: path, Line: stackfile.LineOf(roots[file.Name], path), Message: p.Message}
	}
	return located
}

// kind is a section of an included file.
type kind struct {
	key, noun string
	// parent is the section of the cluster that has the key, or "" for the cluster itself.
	parent string
	node   yaml.Kind
}

var kinds = []kind{
	{key: "topics", noun: "topic", node: yaml.SequenceNode},
	{key: "users", noun: "user", node: yaml.MappingNode},
	{key: "connectors", noun: "connector", node: yaml.SequenceNode, parent: "connect"},
}

// entry is a topic, user or connector.
type entry struct {
	name  string
	line  int
	nodes []*yaml.Node
}

// entries returns the entries of a section that has the kind's type.
func (k kind) entries(section *yaml.Node) (all []entry) {
	if k.node == yaml.MappingNode {
		for pair := range slices.Chunk(section.Content, 2) {
			all = append(all, entry{pair[0].Value, pair[0].Line, pair})
		}
		return all
	}
	for _, item := range section.Content {
		e := entry{line: item.Line, nodes: []*yaml.Node{item}}
		if name := child(item, "name"); name != nil {
			e.name = name.Value
		}
		all = append(all, e)
	}
	return all
}

// path returns the path of an entry that has the given index in its section.
func (k kind) path(parent string, e entry, index int) string {
	if k.node == yaml.MappingNode {
		return config.JoinPath(k.key, e.name)
	}
	return fmt.Sprintf("%s[%d]", config.JoinPath(parent, k.key), index)
}

// merger appends the entries of included files to an expanded cluster.
type merger struct {
	expander
	stackFile string
	read      Reader

	cluster *yaml.Node
	// declared maps the noun and name of each entry to its location.
	declared map[[2]string]string
	files    []config.IncludedFile
	problems problem.List
}

func (m *merger) merge(cluster *yaml.Node) {
	m.cluster, m.declared = cluster, map[[2]string]string{}
	m.recordOwn()
	size := 0
	for i, item := range m.takeList() {
		report := func(format string, args ...any) {
			m.problems = append(m.problems, m.inStackFile(fmt.Sprintf("%s[%d]", key, i), item.Line, fmt.Sprintf(format, args...)))
		}
		name, prefixes, err := m.readItem(item)
		if err != nil {
			report("%v", err)
			continue
		}
		if slices.ContainsFunc(m.files, func(f config.IncludedFile) bool { return f.Name == name }) {
			report("%s is listed twice", name)
			continue
		}
		text, err := m.read(name)
		if err != nil {
			report("%s", readError(name, err))
			continue
		}
		if size += len(text); size > MaxBytes {
			report("with %s, the included files exceed the limit of %d MiB in total", name, MaxBytes>>20)
			return
		}
		file := config.IncludedFile{Name: name, Prefixes: prefixes, Text: text, Entries: map[string]string{}}
		for _, p := range m.add(file) {
			p.File = name
			m.problems = append(m.problems, p)
		}
		m.files = append(m.files, file)
		if m.budget.Exhausted() {
			return
		}
	}
}

func (m *merger) inStackFile(path string, line int, message string) problem.Problem {
	if m.stackFile == "" {
		line = 0
	}
	return problem.Problem{Path: path, Line: line, Message: message}
}

// takeList removes the key include from the cluster, and returns its items.
func (m *merger) takeList() []*yaml.Node {
	var lists, rest []*yaml.Node
	for pair := range slices.Chunk(m.cluster.Content, 2) {
		if pair[0].Value == key {
			lists = append(lists, pair[1])
		} else {
			rest = append(rest, pair...)
		}
	}
	if m.cluster.Content = rest; len(lists) == 0 { // the key was an alias of another string
		return nil
	}
	list, message := lists[len(lists)-1], ""
	switch {
	case len(lists) > 1:
		message = "duplicate key"
	case isNull(list):
		return nil
	case list.Kind != yaml.SequenceNode || slices.ContainsFunc(list.Content, func(n *yaml.Node) bool { return !isString(n) && n.Kind != yaml.MappingNode }):
		message = "expected a list of file names, such as [teams/shop.yaml]"
	case len(list.Content) > MaxFiles:
		message = fmt.Sprintf("lists %d files, but the limit is %d", len(list.Content), MaxFiles)
	default:
		return list.Content
	}
	m.problems = append(m.problems, m.inStackFile(key, list.Line, message))
	return nil
}

// parentOf returns the node that has the kind's section in the cluster, or nil.
func (m *merger) parentOf(k kind) *yaml.Node {
	if k.parent == "" {
		return m.cluster
	}
	return child(m.cluster, k.parent)
}

// recordOwn records the entries of the stack file. The components report duplicates among them.
func (m *merger) recordOwn() {
	for _, k := range kinds {
		parent := m.parentOf(k)
		if parent == nil {
			continue
		}
		if own := child(parent, k.key); own != nil && own.Kind == k.node {
			for _, e := range k.entries(own) {
				at := "the stack file"
				if m.stackFile != "" {
					at = fmt.Sprintf("%s, line %d", m.stackFile, e.line)
				}
				m.declared[[2]string{k.noun, e.name}] = at
			}
		}
	}
}

// add appends the entries of a file to the cluster, and records their paths in the file.
func (m *merger) add(file config.IncludedFile) problem.List {
	root, problems := document(file.Text)
	if len(problems) == 0 && root != nil {
		root, problems = m.expand(root)
	}
	switch {
	case len(problems) > 0:
		return problems
	case root == nil || root.Kind == yaml.MappingNode && len(root.Content) == 0:
		return problem.List{{Message: "the file is empty; restore its content, or write topics: [] if it should declare nothing"}}
	case root.Kind != yaml.MappingNode:
		return append(problem.List{{Line: root.Line, Message: "expected a mapping with the keys topics, users or connectors"}}, stackfile.CharacterProblems(file.Text, true)...)
	}
	seen := map[string]bool{}
	for pair := range slices.Chunk(root.Content, 2) {
		name, value := pair[0], pair[1]
		i := slices.IndexFunc(kinds, func(k kind) bool { return k.key == name.Value })
		var message string
		switch {
		case i < 0:
			message = unknownKey(name.Value)
		case seen[name.Value]:
			message = "duplicate key"
		default:
			message = m.checkSection(kinds[i], value)
		}
		if seen[name.Value] = true; message != "" {
			problems = append(problems, problem.Problem{Path: name.Value, Line: name.Line, Message: message})
		} else {
			problems = append(problems, m.addSection(file, kinds[i], value)...)
		}
	}
	if len(problems) > 0 {
		problems = append(problems, stackfile.CharacterProblems(file.Text, false)...)
	}
	return problems
}

func unknownKey(name string) string {
	if name == key {
		return "an included file cannot include files; list them in the stack file"
	}
	if near := problem.Nearest(name, []string{"topics", "users", "connectors"}); near != "" {
		return "unknown key; did you mean " + near + "?"
	}
	return "unknown key; an included file can declare only topics, users and connectors"
}

// checkSection returns the reason why a section of an included file cannot be merged, or "".
func (m *merger) checkSection(k kind, value *yaml.Node) string {
	want, none := "a list", "[]"
	if k.node == yaml.MappingNode {
		want, none = "a mapping", "{}"
	}
	switch {
	case isNull(value): // the file may have been truncated
		return fmt.Sprintf("has no value; restore its entries, or write %s: %s to leave it empty", k.key, none)
	case value.Kind != k.node:
		return "expected " + want
	case len(value.Content) > 0 && m.parentOf(k) == nil:
		return fmt.Sprintf("requires a %s section in the stack file", k.parent)
	}
	return ""
}

func (m *merger) addSection(file config.IncludedFile, k kind, value *yaml.Node) (problems problem.List) {
	if len(value.Content) == 0 {
		return nil
	}
	parent := m.cluster
	if k.parent != "" {
		parent = section(m.cluster, k.parent, yaml.MappingNode)
	}
	if parent.Kind != yaml.MappingNode { // the decoder reports a wrong type in the stack file
		return nil
	}
	into := section(parent, k.key, k.node)
	if into.Kind != k.node {
		return nil
	}
	for i, e := range k.entries(value) {
		id, local := [2]string{k.noun, e.name}, k.path("", e, i)
		if first, found := m.declared[id]; found && e.name != "" {
			problems = append(problems, problem.Problem{Path: local, Line: e.line, Message: fmt.Sprintf("%s %q is already declared in %s", k.noun, e.name, first)})
			continue
		}
		m.declared[id] = fmt.Sprintf("%s, line %d", file.Name, e.line)
		file.Entries[k.path(k.parent, e, len(into.Content))] = local
		into.Content = append(into.Content, e.nodes...)
	}
	return problems
}
