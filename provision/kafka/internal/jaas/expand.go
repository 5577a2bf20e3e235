package jaas

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"
)

// substitute replaces each ${NAME} like sun.security.util.PropertyExpander: ${/} is a slash,
// and ${{...}} and an unterminated reference stay as they are.
func substitute(value string, lookup func(name string) string) string {
	var out strings.Builder
	for {
		before, after, _ := strings.Cut(value, "${")
		end := "}"
		if strings.HasPrefix(after, "{") {
			end = "}}"
		}
		name, rest, terminated := strings.Cut(after, end)
		switch {
		case !terminated:
			return out.String() + value
		case end == "}}":
			out.WriteString(before + "${" + name + end)
		case name == "/":
			out.WriteString(before + "/")
		default:
			out.WriteString(before + lookup(name))
		}
		value = rest
	}
}

// Properties returns the names of the system properties that the file refers to, sorted.
func (f File) Properties() []string {
	names := map[string]bool{}
	for _, modules := range f {
		for _, m := range modules {
			for _, value := range m.Options {
				substitute(value, func(name string) string { names[name] = true; return "" })
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// expand returns the module with the values that Java gives it, or an error if they are unknown.
func (m Module) expand(properties map[string]string) (Module, error) {
	options := make(map[string]string, len(m.Options))
	for _, name := range slices.Sorted(maps.Keys(m.Options)) {
		value, err := expandValue(m.Options[name], properties)
		if !utf8.ValidString(name + "=" + m.Options[name]) {
			err = errors.New("is not valid UTF-8")
		}
		if err != nil {
			return Module{}, fmt.Errorf("option %q %w", name, err)
		}
		options[name] = value
	}
	m.Options = options
	return m, nil
}

func expandValue(value string, properties map[string]string) (expanded string, err error) {
	expanded = substitute(value, func(name string) string {
		property, set := properties[name]
		switch {
		case !set:
			err = fmt.Errorf("refers to the system property %q, which no -D option sets", name)
		case strings.ContainsFunc(property, func(c rune) bool { return c >= utf8.RuneSelf }):
			err = fmt.Errorf("refers to the system property %q, whose non-ASCII value depends on the JVM's locale", name)
		}
		return property
	})
	if err == nil && expanded == "" && value != "" {
		err = errors.New("expands to an empty string")
	}
	return expanded, err
}
