package machine

import (
	"slices"
	"strings"

	"weir/provision/message/phrase"
)

// Difference is one item on a machine that has drifted from its last applied state.
type Difference struct {
	// Kind is the kind of step that would repair it, such as "file", "service" or "stranger" (an unmanaged
	// file).
	Kind   string
	Target string
	// Found and Expected briefly describe the actual and the desired state. They never contain secrets or
	// control characters.
	Found, Expected string
	// Diff is a unified diff from the expected to the actual content, truncated to diffLimit bytes. It is empty
	// if there is no text to show.
	Diff string

	onlyCertificate bool
}

// OnlyCertificate reports whether the difference is a running service that only has to load a certificate.
func (d Difference) OnlyCertificate() bool { return d.onlyCertificate }

// diffLimit is the maximum size of one file's diff in bytes. About a hundred lines are enough for a reader, and
// the diff is stored in the Pulumi state.
const diffLimit = 16 << 10

// Drift lists the differences between a machine and the state last applied to it, in the order of the plan that
// would repair them. It is empty if that plan is empty, or only adds [File.Tuning].
func Drift(want State, is Observed) []Difference {
	want.Files = slices.DeleteFunc(slices.Clone(want.Files), func(f File) bool { return is.canWaitFor(f, want.Component) })
	d := drift{want: want, is: is}
	for _, p := range want.Packages {
		if is.Packages[p.Name] == "" {
			d.add("package", p.Name, "not installed", "installed")
		}
	}
	if fault := ManifestProblem(want, is); fault != "" {
		d.add("manifest", ManifestPath(want.Component), fault, "an up-to-date list of managed files and services")
	}
	for _, u := range want.Users {
		if !is.Users[u.Name] {
			d.add("user", u.Name, "missing", "a user with home directory "+u.Home)
		}
	}
	for _, dir := range want.Directories {
		if m, misplaced := is.Misplaced(dir.Path); misplaced {
			d.add("directory", dir.Path, m.Problem(), m.Expected())
			continue
		}
		e, ok := is.Directories[dir.Path]
		d.entry("directory", dir.Path, e, ok, ok && e.Kind == "directory", ownership(dir.Owner, dir.Group, dir.Mode))
	}
	d.releases()
	d.reserves()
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

// canWaitFor reports whether a file that the component has never installed is not needed yet; see [File.ReadBy]. Such a
// file was added by a later version of weir, which must not make an untouched machine drift.
func (o Observed) canWaitFor(f File, component string) bool {
	manifest, installed := o.Manifests[component]
	if f.ReadBy == "" || !installed || slices.Contains(manifest.Files, f.Path) {
		return false
	}
	_, exists := o.Files[f.Path]
	return exists || !slices.Contains(o.Readers, f.ReadBy)
}

type drift struct {
	want State
	is   Observed
	all  []Difference
}

func (d *drift) add(kind, target, found, expected string) {
	d.all = append(d.all, Difference{Kind: kind, Target: Printable(target), Found: Printable(found), Expected: expected})
}

// entry compares the file type and ownership of a path.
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

// maxListed is the maximum number of items that Several lists.
const maxListed = 20

// FormatList formats a list in parentheses and truncates it if it is long, as in "(a, b and 7 more)".
func FormatList(items []string) string {
	if len(items) == 0 {
		return ""
	}
	words := slices.Clone(items)
	for i := range words {
		words[i] = Printable(words[i])
	}
	return "(" + phrase.JoinTruncated(words, maxListed) + ")"
}

// textDiff returns a unified diff of two texts, without the file header.
func textDiff(expected, found string) string {
	text := unified("", expected, found)
	for range 2 { // drop the "---" and "+++" lines
		_, text, _ = strings.Cut(text, "\n")
	}
	if len(text) > diffLimit {
		text = strings.ToValidUTF8(text[:diffLimit], "") + "\n(diff truncated)\n"
	}
	return text
}
