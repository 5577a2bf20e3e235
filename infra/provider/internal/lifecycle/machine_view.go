package lifecycle

import (
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"weir/provision/machine"
	"weir/provision/machine/mount"
	"weir/provision/machine/properties"
	"weir/provision/message/phrase"
)

// Shown is a machine's state in the form that the engine diffs, stores and prints. The desired state (from
// Check) and the observed state (from Read) share this form, so pending changes and drift are displayed the
// same way.
type Shown struct {
	// The reason that the machine could not be inspected.
	Unreachable *string `pulumi:"unreachable,optional"`
	// The distribution packages.
	Packages []string `pulumi:"packages,optional"`
	// The operating system users.
	Users []string `pulumi:"users,optional"`
	// The mode and owner of each directory, keyed by path.
	Directories map[string]string `pulumi:"directories,optional"`
	// The managed files, keyed by path.
	Files map[string]ShownFile `pulumi:"files,optional"`
	// The version and digest of each release, keyed by name.
	Releases map[string]string `pulumi:"releases,optional"`
	// The state of each service, keyed by systemd unit.
	Services map[string]string `pulumi:"services,optional"`
	// The kernel parameters, keyed by name.
	Sysctls map[string]string `pulumi:"sysctls,optional"`
	// The dynamic configs of a running broker that differ from server.properties.
	Settings map[string]string `pulumi:"settings,optional"`
	// The entries in weir's directories that weir did not create or no longer uses.
	Unmanaged []string `pulumi:"strangers,optional"`
	// A description of any problem with the manifest, which lists the resources that weir owns on the machine.
	Manifest *string `pulumi:"manifest,optional"`
}

// equal reports whether two states are equal, ignoring reachability.
func (s Shown) equal(other Shown) bool {
	return slices.Equal(s.Packages, other.Packages) && slices.Equal(s.Users, other.Users) && slices.Equal(s.Unmanaged, other.Unmanaged) &&
		maps.Equal(s.Directories, other.Directories) && maps.Equal(s.Files, other.Files) && maps.Equal(s.Releases, other.Releases) &&
		maps.Equal(s.Services, other.Services) && maps.Equal(s.Sysctls, other.Sysctls) && maps.Equal(s.Settings, other.Settings) &&
		value(s.Manifest) == value(other.Manifest)
}

// ShownFile is a file's content and mode. For a secret file, the content is replaced by its digest.
type ShownFile struct {
	// The content of the file, or its digest if the file is secret.
	Content string `pulumi:"content"`
	// The mode, owner and group, such as 0644 root:root.
	Mode string `pulumi:"mode"`
}

// showState renders the desired state.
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
	showReserve(s, nil, v.Files)
	for _, r := range s.Releases {
		v.Releases[r.Name] = releaseText(r.Version, r.Digest)
		showTools(r, nil, v.Files)
	}
	for _, u := range s.Services {
		v.Services[u.Unit] = u.Words()
	}
	for _, c := range s.Sysctls {
		v.Sysctls[c.Key] = c.Value
	}
	return v
}

// showObserved renders the observed state in the same layout as showState.
func showObserved(s machine.State, o machine.Observed) Shown {
	v := emptyShown()
	for _, path := range slices.Concat(o.Unmanaged, o.Unused) {
		v.Unmanaged = append(v.Unmanaged, machine.Printable(path))
	}
	if fault := machine.ManifestProblem(s, o); fault != "" {
		v.Manifest = &fault
	} else if len(o.UnrecordedMounts()) > 0 {
		v.Manifest = new("the mounts of the data directories are not recorded yet")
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
		if m, misplaced := o.Misplaced(d.Path); misplaced {
			v.Directories[d.Path] = m.Problem()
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
			showTools(r, o.Releases[r.Dir()].StaleTools, v.Files)
		}
	}
	for _, u := range s.Services {
		v.Services[u.Unit] = o.Services[u.Unit].Words(u)
	}
	showSysctls(s, o, v.Sysctls)
	showReserve(s, o.Reserves, v.Files)
	return v
}

// showReserve renders a reserve as a file in each of its directories. The file differs only if an update would change it.
func showReserve(s machine.State, observed []mount.Reserved, files map[string]ShownFile) {
	for _, path := range s.Reserve.Files() {
		files[path] = ShownFile{Content: "a reserve of " + phrase.Bytes(s.Reserve.Bytes) + ", once on each file system that has room"}
	}
	for _, r := range observed {
		if r.Due() {
			files[r.File()] = ShownFile{Content: "a reserve of " + phrase.Bytes(r.Have)}
		}
		for _, path := range r.Duplicates {
			files[path] = ShownFile{Content: "a second reserve"}
		}
	}
}

// showTools renders the tools that differ from the release's archive or are stale. The digest represents the others.
func showTools(r machine.Release, stale map[string]machine.StaleTool, files map[string]ShownFile) {
	for _, t := range r.Tools {
		switch is, differs := stale[t.Name]; {
		case is.Edited || differs && t.Packed:
			files[r.ToolFile(t).Path] = ShownFile{Content: "differs from weir's script"}
		case !differs && !t.Packed:
			f := r.ToolFile(t)
			files[f.Path] = ShownFile{Content: f.Content, Mode: mode(f.Mode, f.Owner, f.Group)}
		}
	}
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

// kind returns the entry's kind as a prefix if it is not one of the wanted kinds, and "" otherwise.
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
	case observed.Known && utf8.ValidString(observed.Content): // the engine only accepts valid UTF-8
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
		return "current symlink points to " + link
	case !ok:
		return ""
	case observed.Altered:
		return strings.TrimSpace(releaseText(r.Version, observed.Digest) + ", modified manually " + machine.FormatList(observed.Changes))
	}
	return releaseText(r.Version, observed.Digest)
}

// showSysctls reports the desired value for sysctls that cannot be set, so that they cause no diff. Containers
// share the host's kernel, and some kernels do not have every parameter.
func showSysctls(s machine.State, o machine.Observed, shown map[string]string) {
	for _, c := range s.Sysctls {
		observed, ok := o.Sysctls[c.Key]
		if o.Facts.Container || !ok || c.SatisfiedBy(observed) {
			observed = c.Value
		}
		shown[c.Key] = observed
	}
}

// Seen holds the human-readable results of a refresh. It is output only; the engine detects changes by
// comparing inputs instead.
type Seen struct {
	// The differences from the last applied state that a refresh found, keyed by machine name.
	Drift map[string][]Difference `pulumi:"drift,optional"`
	// The reason that the last change did not finish. The next update resumes it.
	Unfinished *string `pulumi:"unfinished,optional"`
	// The arguments from before an unfinished change, which some machines may still reflect.
	Before []map[string]any `pulumi:"before,optional"`
	// The machines that missed the last change, each with the reason. The next update that can reach them
	// applies it.
	Waiting map[string]string `pulumi:"waiting,optional"`
	// The machines that were removed while unreachable. Their services could disrupt the cluster, so the next
	// update that can reach them uninstalls the component.
	Lost []LostMachine `pulumi:"lost,optional"`
}

func (s Seen) seen() Seen { return s }

// Difference is one deviation from the last applied state.
type Difference struct {
	// The kind of object, such as file, directory, service or stranger (an unmanaged file).
	Kind string `pulumi:"kind"`
	// The path, unit or name of the object.
	Target string `pulumi:"target"`
	// The observed value.
	Found string `pulumi:"found"`
	// The expected value.
	Expected string `pulumi:"expected"`
	// A line diff between the expected and the observed text.
	Diff *string `pulumi:"diff,optional"`
}

// AddDrift records the differences found on a machine.
func (s *Seen) AddDrift(machineName string, differences []machine.Difference) {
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

// value returns the value that p points to, or the zero value if p is nil.
func value[T any](p *T) T {
	if p == nil {
		var zero T
		return zero
	}
	return *p
}
