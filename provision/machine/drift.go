package machine

import (
	"slices"
	"strings"

	"weir/provision/phrase"
)

// Difference is one thing on a machine that is not as it was last applied.
type Difference struct {
	// Kind is that of the step that would heal it: "file", "service", "stranger".
	Kind   string
	Target string
	// Found and Expected say in a few words what is there and what should be;
	// neither holds a secret, or a character that a terminal would obey.
	Found, Expected string
	// Diff shows how a text differs, in the form of diff -u from the expected to the found
	// text, in at most diffLimit bytes. It is empty where there is no text to show.
	Diff string
}

// diffLimit bounds the lines of one file's difference: a person reads the first
// hundred, and what a machine sends is kept in the state.
const diffLimit = 16 << 10

// Drift lists how a machine differs from a state that was applied to it, in the
// order of the plan that would heal it. It is empty where that plan is.
func Drift(want State, is Observed) []Difference {
	d := drift{want: want, is: is}
	for _, p := range want.Packages {
		if is.Packages[p.Name] == "" {
			d.add("package", p.Name, "not installed", "installed")
		}
	}
	if fault := ManifestFault(want, is); fault != "" {
		d.add("manifest", ManifestPath(want.Component), fault, "the list of what weir owns there")
	}
	for _, u := range want.Users {
		if !is.Users[u.Name] {
			d.add("user", u.Name, "missing", "home "+u.Home)
		}
	}
	for _, dir := range want.Directories {
		e, ok := is.Directories[dir.Path]
		d.entry("directory", dir.Path, e, ok, ok && e.Kind == "directory", ownership(dir.Owner, dir.Group, dir.Mode))
	}
	d.releases()
	d.sysctls()
	d.unmanaged()
	for _, f := range want.AllFiles() {
		d.file(f)
	}
	for _, v := range want.Services {
		d.service(v)
	}
	return d.all
}

type drift struct {
	want State
	is   Observed
	all  []Difference
}

func (d *drift) add(kind, target, found, expected string) {
	d.all = append(d.all, Difference{Kind: kind, Target: Printable(target), Found: Printable(found), Expected: expected})
}

// entry compares what a path is and who owns it.
func (d *drift) entry(kind, path string, e Entry, exists, kindMatches bool, expected string) {
	switch found := ownership(e.Owner, e.Group, e.Mode); {
	case !exists:
		d.add(kind, path, "missing", expected)
	case !kindMatches:
		d.add(kind, path, e.Kind+" "+found, kind+" "+expected)
	case found != expected:
		d.add(kind, path, found, expected)
	}
}

// listed bounds how many of several things are named.
const maxListed = 20

// Several lists the first of several things: "(a, b and 7 more)".
func Several(items []string) string {
	if len(items) == 0 {
		return ""
	}
	words := slices.Clone(items)
	for i := range words {
		words[i] = Printable(words[i])
	}
	return "(" + phrase.Few(words, maxListed) + ")"
}

// textDiff is the lines in which two texts differ, with those around them.
func textDiff(expected, found string) string {
	text := unified("", expected, found)
	for range 2 { // the names of files that nobody compared
		_, text, _ = strings.Cut(text, "\n")
	}
	if len(text) > diffLimit {
		text = strings.ToValidUTF8(text[:diffLimit], "") + "\n(and more)\n"
	}
	return text
}
