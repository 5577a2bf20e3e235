package stack

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"gopkg.in/yaml.v3"

	"weir/provision/kafka"
	"weir/provision/problem"
)

// namespace is the prefix of weir's keys in a stack file, regardless of the project's name.
const namespace = "weir:"

// ParseFile parses and validates a complete Pulumi.<stack>.yaml. It checks weir:cluster as Parse does, and also
// reports unencrypted secrets and misspelled keys. Keys in other namespaces are ignored, as are src.Cluster and
// src.Secrets.
//
// Secrets are encrypted in the file, so the returned Config holds placeholders. They are enough to validate the
// SSH settings, but not to log in.
func ParseFile(src Source, file []byte) (Config, error) {
	c, problems := parseFile(src, file)
	return c, problems.Err()
}

func parseFile(src Source, file []byte) (Config, problem.List) {
	problems := append(conflicts(file), belowSalt(file)...)
	if len(problems) > 0 {
		return Config{}, problems
	}
	var doc struct {
		Config yaml.Node `yaml:"config"`
	}
	if err := yaml.Unmarshal(file, &doc); err != nil {
		problems.Add("", "cannot parse Pulumi.%s.yaml: %s", src.Stack, explainSyntaxError(file, err.Error()))
		return Config{}, append(problems, characterProblems(file, true)...)
	}
	var cluster *yaml.Node
	src.Passwords, src.KafkaSecrets = map[string]Secret{}, map[string]Secret{}
	for key, value := range configPairs(&doc.Config) {
		switch {
		case key == keyCluster:
			cluster = value
		case slices.Contains(SecretKeys(), key):
			problems = append(problems, checkSecret(key, value)...)
			src.Secrets.Put(key, NewSecret(redacted))
		case PasswordOf(key) != "":
			problems = append(problems, checkSecret(key, value)...)
			src.Passwords[PasswordOf(key)] = NewSecret(redacted)
		case SettingOf(key) != "":
			problems = append(problems, checkSecret(key, value)...)
			src.KafkaSecrets[SettingOf(key)] = NewSecret(redacted)
		default:
			problems = append(problems, UnknownKeys(key)...)
		}
	}
	if cluster == nil {
		cluster = &yaml.Node{}
		if misspelt := misspeltConfig(file); len(misspelt) > 0 {
			problems = append(problems, misspelt...)
		} else {
			problems.Add(namespace+keyCluster, "is required; add it manually, or generate it with `ops init`")
		}
		return Config{}, append(problems, characterProblems(file, false)...)
	}
	config, found := parseNode(src, cluster)
	if len(found) == 0 {
		config, found = roundTrip(src, config, file)
	}
	for i, p := range found {
		found[i].Line = lineOf(cluster, p.Path)
	}
	if problems = append(problems, found...); len(problems) > 0 {
		problems = append(problems, characterProblems(file, false)...)
	}
	return config, problems
}

// misspeltConfig reports top-level keys that look like misspellings of "config". Pulumi silently ignores
// unknown keys.
func misspeltConfig(file []byte) (problems problem.List) {
	var doc yaml.Node
	if yaml.Unmarshal(file, &doc) != nil || len(doc.Content) == 0 || doc.Content[0].Kind != yaml.MappingNode {
		return nil
	}
	for i := 0; i+1 < len(doc.Content[0].Content); i += 2 {
		if key := doc.Content[0].Content[i]; key.Value != "config" && problem.Nearest(key.Value, []string{"config"}) != "" {
			problems = append(problems, problem.Problem{Path: key.Value, Line: key.Line, Message: "unknown key; did you mean config?"})
		}
	}
	return problems
}

// lineOf returns the line number of the value at path or, if the value is missing, of its closest enclosing
// section. It returns 0 if that section is the cluster itself.
func lineOf(n *yaml.Node, path string) (line int) {
	for found := true; found && path != ""; {
		n = resolveAlias(n)
		found = false
		content := n.Content
		if n.Kind == yaml.MappingNode {
			content = entries(n)
		}
		for i, value := range content {
			name, at := fmt.Sprintf("[%d]", i), value.Line
			if n.Kind == yaml.MappingNode {
				if i%2 == 0 {
					continue
				}
				name, at = join("", content[i-1].Value), content[i-1].Line
			}
			rest, leads := strings.CutPrefix(path, name)
			if leads && (rest == "" || rest[0] == '.' || rest[0] == '[') {
				n, path, line, found = value, strings.TrimPrefix(rest, "."), at, true
				break
			}
		}
	}
	return line
}

// Located returns a copy of the problems with their line numbers in the Pulumi.<stack>.yaml filled in.
func Located(file []byte, found problem.List) problem.List {
	cluster, _ := clusterIn(file) // line numbers stay 0 if the file cannot be parsed
	located := slices.Clone(found)
	for i := range located {
		if cluster != nil && located[i].Line == 0 {
			located[i].Line = lineOf(cluster, located[i].Path)
		}
	}
	return located
}

// syntaxHints maps common yaml.v3 errors to an explanation. The line number in those errors often points to
// just before the section rather than to the mistake.
var syntaxHints = map[string]string{
	"did not find expected key":                      "keys in the same section must have the same indentation",
	"did not find expected '-' indicator":            "items in the same list must have the same indentation",
	"did not find expected ',' or '}'":               "a comma or a closing brace is missing",
	"did not find expected ',' or ']'":               "a comma or a closing bracket is missing",
	"mapping values are not allowed in this context": "a colon, or the space after it, is missing on this line or the previous one",
}

// explainSyntaxError adds a hint and the actual line number to a yaml.v3 error message.
func explainSyntaxError(file []byte, msg string) string {
	for mistake, cause := range syntaxHints {
		switch {
		case !strings.HasSuffix(msg, mistake):
		case bytes.Count(file, []byte("\n")) > maxReparseLines:
			return msg + "; " + cause
		default:
			return fmt.Sprintf("yaml: line %d: %s; %s", firstLineWith(file, mistake), mistake, cause)
		}
	}
	return msg
}

// maxReparseLines is the size of the largest file that is parsed repeatedly to locate a syntax error.
const maxReparseLines = 1000

// firstLineWith locates a syntax error by dropping lines from the end of the file until the error disappears.
// It returns the number of the line that introduces the error.
func firstLineWith(file []byte, mistake string) int {
	lines := bytes.SplitAfter(bytes.TrimSuffix(file, []byte("\n")), []byte("\n"))
	n := len(lines)
	for ; n > 1; n-- {
		err := yaml.Unmarshal(bytes.Join(lines[:n-1], nil), new(yaml.Node))
		if err == nil || !strings.HasSuffix(err.Error(), mistake) {
			break
		}
	}
	return n
}

// Besides returns everything in a Pulumi.<stack>.yaml except weir:cluster, including the secrets and their
// encryption settings. The lines can be appended to a file in which weir:cluster is the last key under config.
// declared reports whether the file contains weir:cluster.
func Besides(file []byte) (lines []byte, declared bool, err error) {
	var doc map[string]yaml.Node
	if conflict := conflicts(file).Err(); conflict != nil {
		return nil, false, conflict
	}
	if err := yaml.Unmarshal(file, &doc); err != nil {
		return nil, false, errors.Join(err, characterProblems(file, true).Err())
	}
	config := doc["config"]
	others := &yaml.Node{Kind: yaml.MappingNode}
	for i := 0; config.Kind == yaml.MappingNode && i+1 < len(config.Content); i += 2 {
		switch key := config.Content[i]; key.Value {
		case keyCluster, namespace + keyCluster:
			declared = true
		default:
			others.Content = append(others.Content, key, config.Content[i+1])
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

// clusterIn returns the weir:cluster node of a Pulumi.<stack>.yaml, or nil if it is missing.
func clusterIn(file []byte) (cluster *yaml.Node, err error) {
	var doc struct {
		Config yaml.Node `yaml:"config"`
	}
	err = yaml.Unmarshal(file, &doc)
	for key, value := range configPairs(&doc.Config) {
		if key == keyCluster {
			cluster = value
		}
	}
	return cluster, err
}

// configPairs iterates over the project's config entries. It strips the namespace from each key, since Pulumi
// allows it to be omitted.
func configPairs(config *yaml.Node) func(yield func(string, *yaml.Node) bool) {
	return func(yield func(string, *yaml.Node) bool) {
		config = resolveAlias(config)
		if config.Kind != yaml.MappingNode {
			return
		}
		for all := entries(config); len(all) > 0; all = all[2:] {
			key := all[0].Value
			if rest, ok := strings.CutPrefix(key, namespace); ok || !strings.Contains(key, ":") {
				if !yield(cmp.Or(rest, key), all[1]) {
					return
				}
			}
		}
	}
}

// checkSecret rejects a secret that is stored in plaintext.
func checkSecret(key string, value *yaml.Node) problem.List {
	var problems problem.List
	if value.Kind == yaml.MappingNode && len(value.Content) > 2 && value.Content[0].Value == "secure" {
		return problem.List{{Path: namespace + key, Line: value.Content[2].Line, Message: "unexpected key under a secret; move this line and the following ones to the end of " + namespace + keyCluster}}
	}
	if value.Kind != yaml.MappingNode || len(value.Content) != 2 || value.Content[0].Value != "secure" {
		problems.Add(namespace+key, "is not encrypted; remove it from the stack file and run `ops secret set %s`", key)
	}
	return problems
}

// UnknownKeys returns a problem for each config key that the program does not read. The keys are given without
// their namespace.
func UnknownKeys(keys ...string) problem.List {
	known := append(SecretKeys(), keyCluster)
	var problems problem.List
	for _, key := range keys {
		if _, below := Changes()["Config."+key]; below {
			problems.Add(namespace+key, "must be nested under %s%s; increase its indentation", namespace, keyCluster)
		} else if !slices.Contains(known, key) {
			problems.Add(namespace+key, "unknown key; %s", knownKeys(key, known))
		}
	}
	return problems
}

// knownVersions lists the supported versions, starting with the most likely match: the newest version that
// shares the most leading components with written.
func knownVersions(written string) string {
	known := kafka.Supported()
	for begins := written; begins != ""; begins = begins[:max(0, strings.LastIndexByte(begins, '.'))] {
		for i, v := range slices.Backward(known) {
			if strings.HasPrefix(v+".", begins+".") {
				return v + " or another supported version: " + strings.Join(slices.Delete(known, i, i+1), ", ")
			}
		}
	}
	return strings.Join(known, " or ")
}

// knownKeys returns the suggestion for an unknown key: the closest valid key if one is similar, and otherwise
// all valid keys.
func knownKeys(key string, known []string) string {
	if near := problem.Nearest(key, known); near != "" {
		return fmt.Sprintf("did you mean %s?", near)
	}
	sorted := slices.Sorted(slices.Values(known))
	return "valid keys are " + strings.Join(sorted, ", ")
}

// lookAlikes are characters that editors, chat tools and web pages substitute for YAML punctuation. YAML treats
// them as ordinary text.
var lookAlikes = map[rune]string{
	'\u00a0': "a non-breaking space; replace it with a regular space", '\u2007': "a figure space (U+2007); replace it with a regular space",
	'\u202f': "a narrow non-breaking space; replace it with a regular space", '\u3000': "an ideographic space (U+3000); replace it with a regular space",
	'\u200b': "a zero-width space; remove it", '\ufeff': "a byte-order mark; remove it",
	'\u201c': `a curly quote; replace it with a straight quote (")`, '\u201d': `a curly quote; replace it with a straight quote (")`, '\u201e': `a low quotation mark; replace it with a straight quote (")`,
	'\u2018': "a curly quote; replace it with a straight quote (')", '\u2019': "a curly quote; replace it with a straight quote (')",
	'\u2013': "an en dash; replace it with a hyphen (-)", '\u2014': "an em dash; replace it with a hyphen (-)",
}

// Patterns for text that is special or reserved in YAML at the start of a line or value (YAML 1.2.2, sections
// 5.3 and 6.1).
var (
	fence    = regexp.MustCompile("^\\s*(```|~~~)")
	reserved = regexp.MustCompile("(?:^\\s*|[:,\\[{]\\s+|- )([@`%])")
	comment  = regexp.MustCompile(`(^|\s)#.*`)
)

// maxCharacters limits the number of reported characters. A few are enough to show a file-wide problem.
const maxCharacters = 5

// characterProblems reports invisible and look-alike characters in an invalid file. Checks that only explain
// syntax errors are skipped unless unreadable is true.
func characterProblems(file []byte, unreadable bool) problem.List {
	var problems problem.List
	number := 0
	for line := range bytes.Lines(bytes.TrimPrefix(file, []byte("\ufeff"))) { // YAML allows a leading byte order mark
		number++
		if what := characterProblem(line, unreadable); what != "" {
			problems.Add("", "line %d contains %s", number, what)
		}
		if len(problems) == maxCharacters {
			break
		}
	}
	return problems
}

func characterProblem(line []byte, unreadable bool) string {
	for i := 0; i < len(line); {
		r, size := utf8.DecodeRune(line[i:])
		if r == utf8.RuneError && size == 1 {
			return fmt.Sprintf("an invalid UTF-8 byte (%#x); save the file with UTF-8 encoding", line[i])
		}
		i += size
	}
	text := comment.ReplaceAllString(string(line), "")
	for _, r := range text {
		if what, ok := lookAlikes[r]; ok {
			return what
		}
	}
	if !unreadable {
		return ""
	}
	if fence.MatchString(text) {
		return "a Markdown code fence; remove it"
	}
	if indent := text[:len(text)-len(strings.TrimLeft(text, " \t"))]; strings.Contains(indent, "\t") {
		return "a tab in its indentation; indent with spaces"
	}
	if found := reserved.FindStringSubmatch(text); found != nil {
		return fmt.Sprintf("a value that starts with the reserved character %s; quote the value", found[1])
	}
	return ""
}

// conflicts reports the line ranges of unresolved Git merge conflicts.
func conflicts(file []byte) (problems problem.List) {
	number, begins := 0, 0
	for line := range bytes.Lines(file) {
		number++
		switch {
		case bytes.HasPrefix(line, []byte("<<<<<<< ")):
			begins = number
		case bytes.HasPrefix(line, []byte(">>>>>>> ")) && begins > 0:
			problems.Add("", "unresolved merge conflict on lines %d to %d; resolve it and remove the <<<<<<<, ======= and >>>>>>> markers", begins, number)
			begins = 0
		}
	}
	return problems
}
