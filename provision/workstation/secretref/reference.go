// Package secretref reads secrets that are stored outside the stack file: in an environment variable, in a file, or
// in any store that a command can print them from.
//
// This package is not part of weir's public API.
package secretref

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"weir/provision/problem"
)

// The kinds of references, which are also their keys in the stack file.
const (
	Env     = "env"
	File    = "file"
	Command = "command"
)

// Kinds returns the kinds of references.
func Kinds() []string { return []string{Env, File, Command} }

// VariablePattern is the regular expression for the name of an environment variable.
const VariablePattern = `^[A-Za-z_][A-Za-z0-9_]*$`

var variableName = regexp.MustCompile(VariablePattern)

// Reference names the source of a secret. It is not secret itself.
type Reference struct {
	Kind string
	// Source is the variable's name, the file's path or the command line.
	Source string
}

// FromMapping checks the syntax of a reference without resolving it. Its errors never quote a value, because a user may
// have pasted the secret instead of its source.
func FromMapping(mapping map[string]any) (Reference, error) {
	keys := slices.Sorted(maps.Keys(mapping))
	if len(keys) != 1 {
		return Reference{}, errors.New("a reference must have exactly one of the keys env, file and command")
	}
	kind := keys[0]
	source, isString := mapping[kind].(string)
	name, _, joined := strings.Cut(kind, ":")
	switch near := problem.Nearest(kind, Kinds()); {
	case joined && slices.Contains(Kinds(), name):
		return Reference{}, fmt.Errorf("missing space after the colon of %s", name)
	case near != "" && !slices.Contains(Kinds(), kind):
		return Reference{}, fmt.Errorf("unknown kind of reference; did you mean %s?", near)
	case !slices.Contains(Kinds(), kind):
		return Reference{}, errors.New("unknown kind of reference; valid keys are env, file and command")
	case !isString || strings.TrimSpace(source) == "":
		return Reference{}, fmt.Errorf("%s must be a non-empty string", kind)
	case kind == Env && !variableName.MatchString(source):
		return Reference{}, errors.New("env must be the name of an environment variable, such as SUDO_PASSWORD, without a $")
	}
	return Reference{kind, source}, nil
}

// FromConfig parses an unencrypted config value, which Pulumi encodes as JSON if it is a mapping. It returns the zero
// Reference for any other value: the Pulumi CLI also accepts secrets in plaintext, including JSON documents.
func FromConfig(value string) (Reference, error) {
	var mapping map[string]any
	if json.Unmarshal([]byte(value), &mapping) != nil || mapping == nil {
		return Reference{}, nil
	}
	if len(mapping) > 1 && !slices.ContainsFunc(Kinds(), func(kind string) bool { return mapping[kind] != nil }) {
		return Reference{}, nil
	}
	return FromMapping(mapping)
}
