package machine

import (
	"encoding/json"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"weir/provision/remote/reply"
)

// ManifestDir holds one manifest per component. Separate files let two components be applied independently,
// without reading and merging each other's entries.
const ManifestDir = "/var/lib/weir/manifest"

// Manifest lists what a component owns on a machine. It lets the next run remove items that are no longer
// declared, and reject a machine that belongs to another cluster.
type Manifest struct {
	Cluster   string `json:"cluster"`
	Component string `json:"component"`
	// Machine is the name under which the machine was last declared.
	Machine     string   `json:"machine,omitempty"`
	Files       []string `json:"files,omitempty"`
	Services    []string `json:"services,omitempty"`
	Directories []string `json:"directories,omitempty"`
	// Data lists the directories that are removed only if data deletion is requested.
	Data []string `json:"data,omitempty"`
	// Formers records the previous owners of adopted data directories.
	Formers []Former `json:"formers,omitempty"`
	// Links are the symlinks that point to the current releases.
	Links []string `json:"links,omitempty"`
	// Releases are the directories of the current and the previous release, newest first. Keeping the previous
	// release makes a rollback a simple switch.
	Releases []string `json:"releases,omitempty"`
	// Sum is the checksum of all other fields. The manifest determines which files are deleted, so a manually
	// edited manifest is not trusted.
	Sum string `json:"sum"`
}

// ManifestPath returns the path of a component's manifest.
func ManifestPath(component string) string {
	return ManifestDir + "/" + component + ".json"
}

// keptReleases is the number of releases retained on a machine: the current one and the previous one.
const keptReleases = 2

// manifest returns the manifest that results from applying s on top of old.
func (s State) manifest(old Manifest) Manifest {
	m := s.Manifest()
	for _, dir := range old.Releases {
		if len(m.Releases) > 0 && len(m.Releases) < keptReleases && !slices.Contains(m.Releases, dir) {
			m.Releases = append(m.Releases, dir)
		}
	}
	for _, f := range old.Formers {
		if slices.Contains(m.Data, f.Path) {
			m.Formers = append(m.Formers, f)
		}
	}
	return m
}

// Manifest returns the manifest of s, without anything carried over from earlier runs.
func (s State) Manifest() Manifest {
	m := Manifest{Cluster: s.Cluster, Component: s.Component, Machine: s.Machine, Files: s.Reserve.Files()}
	for _, f := range s.Files {
		m.Files = append(m.Files, f.Path)
	}
	for _, v := range s.Services {
		m.Services = append(m.Services, v.Unit)
	}
	for _, d := range s.Directories {
		if d.Data {
			m.Data = append(m.Data, d.Path)
		} else {
			m.Directories = append(m.Directories, d.Path)
		}
	}
	for _, r := range s.Releases {
		m.Links = append(m.Links, r.Link())
		m.Releases = append(m.Releases, r.Dir())
	}
	for _, f := range s.sysctlFiles() {
		m.Files = append(m.Files, f.Path)
	}
	return m.union(m)
}

// union returns a manifest that owns everything in m or n. The releases of n are listed first.
func (m Manifest) union(n Manifest) Manifest {
	join := func(a, b []string) []string {
		all := slices.Concat(a, b)
		slices.Sort(all)
		return slices.Compact(all)
	}
	return Manifest{
		Cluster: n.Cluster, Component: n.Component, Machine: n.Machine,
		Files: join(m.Files, n.Files), Services: join(m.Services, n.Services),
		Directories: join(m.Directories, n.Directories), Data: join(m.Data, n.Data),
		Links: join(m.Links, n.Links), Releases: append(slices.Clone(n.Releases), missing(m.Releases, n.Releases)...),
		Formers: mergeFormers(m.Formers, n.Formers),
	}
}

// encode returns the content of the manifest file, including its checksum.
func (m Manifest) encode() string {
	m.Sum = m.sum()
	b, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		panic(err) // unreachable: strings and string slices always marshal
	}
	return string(b) + "\n"
}

// sum returns the checksum of the manifest, excluding Sum. It does not depend on the file's formatting.
func (m Manifest) sum() string {
	m.Sum = ""
	b, err := json.Marshal(m)
	if err != nil {
		panic(err) // unreachable: strings and string slices always marshal
	}
	return Digest(string(b))
}

// parseManifest parses a manifest read from a machine. The listed paths may later be deleted, so anything that
// weir would not have written marks the manifest as damaged.
func parseManifest(component string, data []byte) (Manifest, *Damage) {
	var m Manifest
	damaged := func(format string, args ...any) (Manifest, *Damage) {
		return Manifest{}, &Damage{Cluster: reply.Clip(m.Cluster), Reason: reply.Clip(fmt.Sprintf(format, args...))}
	}
	if err := json.Unmarshal(data, &m); err != nil {
		return damaged("cannot be parsed: %v", err)
	}
	if m.Component != component || m.Cluster == "" {
		return damaged("refers to component %q of cluster %q", m.Component, m.Cluster)
	}
	for _, p := range slices.Concat(m.Files, m.Directories, m.Data, m.Links, m.Releases) {
		if err := checkPath(p); err != nil {
			return damaged("%v", err)
		}
	}
	for _, u := range m.Services {
		if err := checkUnit(u); err != nil {
			return damaged("%v", err)
		}
	}
	for _, f := range m.Formers {
		if err := f.check(); err != nil {
			return damaged("%v", err)
		}
	}
	if m.Sum != m.sum() {
		return damaged("was edited manually")
	}
	m.Sum = ""
	return m, nil
}

// ManifestMismatch is the ManifestProblem result for a manifest that does not match the declared state, as happens in
// the middle of a change.
const ManifestMismatch = "does not match the declared state"

// ManifestProblem briefly describes what is wrong with the component's manifest on the machine. It returns "" if
// the manifest is correct.
func ManifestProblem(want State, is Observed) string {
	old, valid := is.Manifests[want.Component]
	damage, damaged := is.Damaged[want.Component]
	switch {
	case damaged:
		return "corrupt (" + damage.Reason + ")"
	case want.empty():
		return ""
	case !valid:
		return "missing"
	case old.Cluster != want.Cluster:
		return fmt.Sprintf("belongs to cluster %q", reply.Clip(old.Cluster))
	case old.hasOtherName(want.Machine):
		return fmt.Sprintf("belongs to machine %q", reply.Clip(old.Machine))
	case old.encode() != want.manifest(old).encode():
		return ManifestMismatch
	}
	return ""
}

// hasOtherName reports whether the manifest was written under a machine name other than name.
func (m Manifest) hasOtherName(name string) bool {
	return m.Machine != "" && name != "" && m.Machine != name
}

// systemPattern matches the standard top-level directories; see hier(7).
var systemPattern = regexp.MustCompile(`^/(bin|boot|dev|etc|home|lib[0-9x]*|lost\+found|media|mnt|opt|proc|root|run|sbin|srv|sys|tmp|usr|var)$`)

// OfSystem reports whether p is a standard top-level directory, such as /etc or /var.
func OfSystem(p string) bool { return systemPattern.MatchString(p) }

func checkPath(p string) error {
	switch {
	case !strings.HasPrefix(p, "/"), path.Clean(p) != p, p == "/", OfSystem(p):
		return fmt.Errorf("invalid path %q: must be absolute, normalized and not a top-level system directory", p)
	case strings.ContainsFunc(p, isControl):
		return fmt.Errorf("invalid path %q: contains a control character", p)
	}
	return nil
}

func checkUnit(u string) error {
	if u == "" || strings.ContainsAny(u, "/ \t\n'\"\\") || !strings.Contains(u, ".") {
		return fmt.Errorf("invalid systemd unit name %q", u)
	}
	return nil
}

func isControl(r rune) bool { return r < 0x20 || r == 0x7f }

// Removal returns the plan that removes a component from a machine: it stops the services and deletes the files
// and releases. Data directories are kept unless deleteData is set, and adopted ones are returned to their
// previous owners. The manifest determines what belongs to the component. If it is missing or damaged, the last
// applied state, was, is used instead.
//
// Removal returns a *Refusal if the component belongs to another cluster. If the component is now installed
// under a different machine name, the plan is empty.
func Removal(name string, was State, is Observed, deleteData bool) (Plan, error) {
	owned, valid := is.Manifests[was.Component]
	if cluster := owner(was.Component, is); cluster != "" && cluster != was.Cluster {
		return Plan{}, &Refusal{Machine: name, Reasons: []Reason{{
			Check: CheckCluster, Found: fmt.Sprintf("component %s belongs to cluster %q", was.Component, cluster),
			Expected: fmt.Sprintf("cluster %q", was.Cluster), Next: "manage it from that cluster's stack",
		}}}
	}
	if owned.hasOtherName(was.Machine) {
		return Plan{Machine: name, desired: State{Cluster: was.Cluster, Component: was.Component}}, nil
	}
	if !valid {
		owned = was.Manifest().existing(is)
	}
	d := differ{want: State{Cluster: was.Cluster, Component: was.Component}, is: is, old: owned}
	d.obsolete()
	if !deleteData {
		d.giveBack()
	} else {
		for _, path := range owned.Data {
			d.add(Step{Phase: Switch, Action: Remove, Kind: "data", Target: path, Detail: "including all contents"})
		}
	}
	if _, damaged := is.Damaged[was.Component]; valid || damaged {
		d.add(Step{Phase: Switch, Action: Remove, Kind: "manifest", Target: ManifestPath(was.Component), mounts: forgetMounts(owned.Data)})
	}
	return Plan{Machine: name, Steps: slices.Clip(d.steps), desired: d.want}, nil
}

// existing returns the part of the manifest that exists on the machine.
func (m Manifest) existing(is Observed) Manifest {
	keep := func(paths []string, exists func(string) bool) []string {
		return slices.DeleteFunc(slices.Clone(paths), func(p string) bool { return !exists(p) })
	}
	directory := func(p string) bool { return is.Directories[p].Kind != "" }
	m.Files = keep(m.Files, func(p string) bool { return is.Files[p].Kind != "" || is.hasReserve(p) })
	m.Services = keep(m.Services, func(u string) bool { return is.Services[u].Load == "loaded" || is.Services[u].Up() })
	m.Directories, m.Data = keep(m.Directories, directory), keep(m.Data, directory)
	m.Links = keep(m.Links, func(p string) bool { return is.Links[p] != "" })
	m.Releases = keep(m.Releases, func(p string) bool { return is.Releases[p].Digest != "" })
	return m
}

// owner returns the cluster that a component on the machine belongs to, according to its manifest.
func owner(component string, is Observed) string {
	if m, ok := is.Manifests[component]; ok {
		return m.Cluster
	}
	return is.Damaged[component].Cluster
}
