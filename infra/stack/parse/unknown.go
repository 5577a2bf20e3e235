package parse

import (
	"slices"
	"strings"

	"weir/infra/stack/unknown"
	"weir/provision/problem"
)

// structuralKeys are the string keys that decide the types and names of a cluster's resources.
var structuralKeys = []string{"name", "replaces", "machine", "version", "mode", "kind", "authentication", "subject"}

// requireKnown returns the decoding problems, with one problem for each unknown value that a preview cannot do without.
// A placeholder is a string, so it fails to decode as any other type.
func requireKnown(decoding problem.List, unknownPaths []string) problem.List {
	for _, path := range unknownPaths {
		rest := slices.DeleteFunc(slices.Clone(decoding), func(p problem.Problem) bool { return p.Path == path })
		if len(rest) < len(decoding) || slices.Contains(structuralKeys, path[strings.LastIndexByte(path, '.')+1:]) {
			rest.Add(path, "must be known during the preview; only strings such as addresses, keys and ids can be unknown outputs, not names, numbers or whole lists and sections")
		}
		decoding = rest
	}
	return decoding
}

// withoutUnknown removes the validation problems of placeholders. The real values are validated during the update.
func withoutUnknown(problems problem.List, unknownPaths []string) problem.List {
	if len(unknownPaths) == 0 {
		return problems
	}
	return slices.DeleteFunc(problems, func(p problem.Problem) bool { return slices.Contains(unknownPaths, p.Path) || unknown.In(p.Message) })
}
