// Package javasource assembles the Java programs that a machine compiles.
package javasource

import (
	"embed"
	"io/fs"
	"slices"
	"strings"
)

// Join returns the files that match the patterns as one source file, in which each appears once. Java's launcher runs the first class.
func Join(sources embed.FS, patterns ...string) string {
	var imports, joined []string
	var classes strings.Builder
	for _, pattern := range patterns {
		names, _ := fs.Glob(sources, pattern) // the patterns are constants
		for _, name := range slices.DeleteFunc(names, func(name string) bool { return slices.Contains(joined, name) }) {
			joined = append(joined, name)
			text, _ := sources.ReadFile(name) // it is embedded
			for line := range strings.Lines(string(text)) {
				if strings.HasPrefix(line, "import ") {
					imports = append(imports, line)
				} else {
					classes.WriteString(line)
				}
			}
		}
	}
	slices.Sort(imports)
	return "// Written by weir; changes by hand are undone.\n" + strings.Join(slices.Compact(imports), "") + classes.String()
}
