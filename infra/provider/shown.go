package provider

import (
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"weir/provision/machine"
	"weir/provision/properties"
)

// Shown is one machine's state in the form that the engine compares, stores
// and prints. What should be (by Check) and what is (by Read) have the same
// form, so that a change to come and a change made by hand look alike.
type Shown struct {
	// Why the machine could not be looked at.
	Unreachable *string `pulumi:"unreachable,optional"`
	// Packages of its distribution.
	Packages []string `pulumi:"packages,optional"`
	// Users of its operating system.
	Users []string `pulumi:"users,optional"`
	// Modes and owners by path.
	Directories map[string]string `pulumi:"directories,optional"`
	// Files by path.
	Files map[string]ShownFile `pulumi:"files,optional"`
	// Versions and digests by name.
	Releases map[string]string `pulumi:"releases,optional"`
	// States by unit.
	Services map[string]string `pulumi:"services,optional"`
	// Kernel settings by name.
	Sysctls map[string]string `pulumi:"sysctls,optional"`
	// Dynamic settings of a running broker that differ from server.properties.
	Settings map[string]string `pulumi:"settings,optional"`
	// What is in weir's own directories and was not put there by weir, or is no longer used.
	Unmanaged []string `pulumi:"strangers,optional"`
	// What is wrong with the list of what weir owns there.
	Manifest *string `pulumi:"manifest,optional"`
}

// same compares what is known of a machine with what it should be, whether or not it answers.
func (s Shown) equal(other Shown) bool {
	return slices.Equal(s.Packages, other.Packages) && slices.Equal(s.Users, other.Users) && slices.Equal(s.Unmanaged, other.Unmanaged) &&
		maps.Equal(s.Directories, other.Directories) && maps.Equal(s.Files, other.Files) && maps.Equal(s.Releases, other.Releases) &&
		maps.Equal(s.Services, other.Services) && maps.Equal(s.Sysctls, other.Sysctls) && maps.Equal(s.Settings, other.Settings) &&
		value(s.Manifest) == value(other.Manifest)
}

// ShownFile is a file with its content; a secret's content is only its digest.
type ShownFile struct {
	// The file's text; of a secret only its digest.
	Content string `pulumi:"content"`
	// Mode, owner and group: 0644 root:root.
	Mode string `pulumi:"mode"`
}

// showState renders what should be.
func showState(s machine.State) Shown {
	v := emptyShown()
	for _, p := range s.Packages {
		v.Packages = append(v.Packages, p.Name)
	}
	for _, u := range s.Users {
		v.Users = append(v.Users, u.Name)
	}
	for _, d := range s.Directories {
		v.Directories[d.Path] = mode(d.Mode, d.Owner, d.Group)
	}
	for _, f := range s.AllFiles() {
		v.Files[f.Path] = ShownFile{Content: desiredContent(f), Mode: mode(f.Mode, f.Owner, f.Group)}
	}
	for _, r := range s.Releases {
		v.Releases[r.Name] = releaseText(r.Version, r.Digest)
	}
	for _, u := range s.Services {
		v.Services[u.Unit] = u.Words()
	}
	for _, c := range s.Sysctls {
		v.Sysctls[c.Key] = c.Value
	}
	return v
}

// showObserved renders what is, in the places where showState says what should be.
func showObserved(s machine.State, o machine.Observed) Shown {
	v := emptyShown()
	for _, path := range slices.Concat(o.Unmanaged, o.Unused) {
		v.Unmanaged = append(v.Unmanaged, machine.Printable(path))
	}
	if fault := machine.ManifestFault(s, o); fault != "" {
		v.Manifest = &fault
	}
	for _, p := range s.Packages {
		if o.Packages[p.Name] != "" {
			v.Packages = append(v.Packages, p.Name)
		}
	}
	for _, u := range s.Users {
		if o.Users[u.Name] {
			v.Users = append(v.Users, u.Name)
		}
	}
	for _, d := range s.Directories {
		if e, ok := o.Directories[d.Path]; ok {
			v.Directories[d.Path] = kind(e, "directory") + mode(e.Mode, e.Owner, e.Group)
		}
	}
	for _, f := range s.AllFiles() {
		if observed, ok := o.Files[f.Path]; ok {
			v.Files[f.Path] = ShownFile{Content: observedContent(f, observed), Mode: kind(observed.Entry, "regular file", "regular empty file") + mode(observed.Mode, observed.Owner, observed.Group)}
		}
	}
	for _, r := range s.Releases {
		if text := observedRelease(r, o); text != "" {
			v.Releases[r.Name] = text
		}
	}
	for _, u := range s.Services {
		v.Services[u.Unit] = o.Services[u.Unit].Words(u)
	}
	showSysctls(s, o, v.Sysctls)
	return v
}

func emptyShown() Shown {
	return Shown{
		Directories: map[string]string{}, Files: map[string]ShownFile{},
		Releases: map[string]string{}, Services: map[string]string{}, Sysctls: map[string]string{},
	}
}

func mode(m fs.FileMode, owner, group string) string {
	return fmt.Sprintf("%04o %s:%s", uint32(m), owner, group)
}

// kind returns the kind of an entry that is of none of the wanted kinds, or "".
func kind(e machine.Entry, want ...string) string {
	if slices.Contains(want, e.Kind) {
		return ""
	}
	return e.Kind + " "
}

func releaseText(version, digest string) string { return version + " sha256:" + digest }

func desiredContent(f machine.File) string {
	switch {
	case f.Secret:
		return "secret, sha256:" + machine.Digest(f.Content)
	case f.Once:
		return "written once"
	}
	return properties.Masked(f.Content)
}

func observedContent(f machine.File, observed machine.ObservedFile) string {
	switch {
	case f.Secret:
		return "secret, sha256:" + observed.SHA256
	case f.Once:
		return "written once"
	case observed.Known && utf8.ValidString(observed.Content): // the engine takes nothing else
		return properties.Masked(observed.Content)
	}
	return fmt.Sprintf("%d bytes, sha256:%s", observed.Size, observed.SHA256)
}

func observedRelease(r machine.Release, o machine.Observed) string {
	link, ok := o.Links[r.Link()]
	if !ok {
		return ""
	}
	observed, ok := o.Releases[r.Dir()]
	switch {
	case link != r.Dir():
		return "current is " + link
	case !ok:
		return ""
	case observed.Altered:
		return strings.TrimSpace(releaseText(r.Version, observed.Digest) + ", altered by hand " + machine.Several(observed.Changes))
	}
	return releaseText(r.Version, observed.Digest)
}

// showSysctls leaves out what cannot be set: a container's kernel is shared, and
// some kernels lack a setting.
func showSysctls(s machine.State, o machine.Observed, shown map[string]string) {
	for _, c := range s.Sysctls {
		observed, ok := o.Sysctls[c.Key]
		if o.Facts.Container || !ok {
			observed = c.Value
		}
		shown[c.Key] = observed
	}
}

// Seen holds what a refresh found, for people to read. It is an output, and nobody declares it.
// The engine compares machines with their declaration by the inputs instead.
type Seen struct {
	// What a refresh found that is not as it was last applied, by machine.
	Drift map[string][]Difference `pulumi:"drift,optional"`
	// Why the last change did not come to its end; the next up resumes it.
	Unfinished *string `pulumi:"unfinished,optional"`
	// What was declared before a change that did not finish: machines may still be in that state.
	Before []map[string]any `pulumi:"before,optional"`
	// Machines that lack their part of the last change, with the reason; the next up that can reach them makes it.
	Waiting map[string]string `pulumi:"waiting,optional"`
	// Machines that left while they could not be reached: what runs there would disturb the others. The next up that
	// can reach one removes it.
	Lost []LostMachine `pulumi:"lost,optional"`
}

func (s Seen) seen() Seen { return s }

// Difference is one thing that is not as it was last applied.
type Difference struct {
	// What kind of thing it is: file, directory, service, stranger.
	Kind string `pulumi:"kind"`
	// Which one it is: a path, a unit, a name.
	Target string `pulumi:"target"`
	// What is there.
	Found string `pulumi:"found"`
	// What should be there.
	Expected string `pulumi:"expected"`
	// The lines of a text in which the two differ.
	Diff *string `pulumi:"diff,optional"`
}

// note keeps what differs on a machine.
func (s *Seen) addDrift(machineName string, differences []machine.Difference) {
	if len(differences) == 0 {
		return
	}
	if s.Drift == nil {
		s.Drift = map[string][]Difference{}
	}
	for _, d := range differences {
		shown := Difference{Kind: d.Kind, Target: d.Target, Found: d.Found, Expected: d.Expected}
		if d.Diff != "" {
			shown.Diff = &d.Diff
		}
		s.Drift[machineName] = append(s.Drift[machineName], shown)
	}
}
