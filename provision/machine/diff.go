package machine

import (
	"fmt"
	"io/fs"
	"path"
	"slices"

	"weir/provision/reply"
)

// Diff compares what should be with what is. It is pure: no machine is asked.
func Diff(name string, want State, is Observed) Plan {
	old := is.Manifests[want.Component]
	d := differ{want: want, is: is, old: old.union(old)}
	d.packages() // first, as they may not be had: then nothing was changed at all
	d.claim()
	d.users()
	d.directories()
	d.releases()
	d.sysctls()
	d.displace()
	d.markers()
	d.unmanaged()
	d.files()
	d.links()
	d.obsolete()
	d.services()
	d.manifest()
	p := Plan{Machine: name, Steps: d.steps, desired: want, formers: d.owned().Formers}
	if old.hasOtherName(want.Machine) {
		p.Was = old.Machine
	}
	return p
}

type differ struct {
	want  State
	is    Observed
	old   Manifest
	steps []Step
	// changed are the paths of files and links that the plan touches.
	changed map[string]bool
}

func (d *differ) add(s Step) { d.steps = append(d.steps, s) }

// touch remembers that what a path holds changes, so that services that watch it
// restart.
func (d *differ) touch(path string) {
	if d.changed == nil {
		d.changed = map[string]bool{}
	}
	d.changed[path] = true
}

// markers comes before the first change of what a service watches: a run cut
// off between the change and the restart leaves the mark for the next.
func (d *differ) markers() {
	for _, f := range d.want.AllFiles() {
		if diff, rewrite := d.fileDiff(f); diff != "" && rewrite && !live(f, d.is.Files[f.Path]) {
			d.touch(f.Path)
		}
	}
	for _, r := range d.want.Releases {
		if tree, ok := d.is.Releases[r.Dir()]; !ok || tree.differs(r) || d.is.Links[r.Link()] != r.Dir() {
			d.touch(r.Link())
		}
	}
	for _, v := range d.want.Services {
		if is := d.is.Services[v.Unit]; !v.Stopped && is.Running() && !is.RestartPending && d.watchChanged(v) {
			d.add(Step{Phase: Switch, Action: Create, Kind: "mark", Target: v.Unit, Detail: "restart pending", service: &v})
		}
	}
}

func (d *differ) watchChanged(v Service) bool {
	return slices.ContainsFunc(v.Watches, func(p string) bool { return d.changed[p] })
}

// obsolete removes what the component owned before and no longer declares.
// Data is not among it.
func (d *differ) obsolete() {
	now := d.want.manifest(d.old)
	for _, u := range missing(d.old.Services, now.Services) {
		d.add(Step{Phase: Switch, Action: Stop, Kind: "service", Target: u, Detail: "no longer declared", service: &Service{Unit: u, Stopped: true}})
	}
	left := missing(d.old.Data, now.Data)
	for _, p := range missing(d.old.Files, now.Files) {
		if slices.Contains(left, path.Dir(p)) {
			continue // a server does not start on data without its myid
		}
		d.add(Step{Phase: Switch, Action: Remove, Kind: "file", Target: p, Detail: "no longer declared"})
	}
	for _, p := range missing(d.old.Links, now.Links) {
		d.add(Step{Phase: Switch, Action: Remove, Kind: "link", Target: p, Detail: "no longer declared"})
	}
	for _, p := range missing(d.old.Releases, now.Releases) {
		if !d.shared(p) {
			d.add(Step{Phase: Switch, Action: Remove, Kind: "release", Target: p, Detail: "no longer needed"})
		}
	}
	dirs := missing(d.old.Directories, now.Directories)
	slices.Reverse(dirs) // children before their parents
	for _, p := range dirs {
		d.add(Step{Phase: Switch, Action: Remove, Kind: "directory", Target: p, Detail: "no longer declared, if empty"})
	}
}

func missing(old, now []string) []string {
	var gone []string
	for _, p := range old {
		if !slices.Contains(now, p) {
			gone = append(gone, p)
		}
	}
	slices.Sort(gone)
	return gone
}

// shared says that another component on the machine keeps the same release, or
// runs from it although its manifest is lost.
func (d *differ) shared(dir string) bool {
	for component, m := range d.is.Manifests {
		if component != d.want.Component && slices.Contains(m.Releases, dir) {
			return true
		}
	}
	for link, target := range d.is.InUse {
		if target == dir && !slices.Contains(d.old.Links, link) {
			return true
		}
	}
	return false
}

// claim writes, before anything that is ours, a manifest of what is owned and what will
// be: whatever happens after it, the next run knows what was ours.
func (d *differ) claim() {
	claimed := d.old.union(d.owned())
	_, known := d.is.Manifests[d.want.Component]
	_, damaged := d.is.Damaged[d.want.Component]
	step := Step{Phase: Stage, Action: Create, Kind: "manifest", Target: ManifestPath(d.want.Component), manifest: claimed.encode()}
	switch {
	case d.want.empty():
		return
	case !known && !damaged:
		d.add(step)
	case damaged || claimed.encode() != d.old.encode():
		step.Action = Change
		if d.old.hasOtherName(d.want.Machine) {
			step.Detail = "the machine was " + reply.Clip(d.old.Machine)
		}
		d.add(step)
	}
}

// owned is the manifest of what will be.
func (d *differ) owned() Manifest {
	m := d.want.manifest(d.old)
	m.Formers = mergeFormers(m.Formers, d.formers())
	return m
}

// manifest is written last, once what is no longer declared has been removed.
func (d *differ) manifest() {
	now := d.owned()
	claimed := d.old.union(now)
	step := Step{Phase: Switch, Action: Change, Kind: "manifest", Target: ManifestPath(d.want.Component), manifest: now.encode()}
	switch {
	case d.want.empty() && d.old.Component != "":
		step.Action = Remove
		d.add(step)
	case !d.want.empty() && now.encode() != claimed.encode():
		d.add(step)
	}
}

func (s State) empty() bool {
	return len(s.Packages)+len(s.Users)+len(s.Directories)+len(s.Files)+len(s.Releases)+len(s.Services)+len(s.Sysctls) == 0
}

// ownership reads "0644 root:root".
func ownership(owner, group string, mode fs.FileMode) string {
	return fmt.Sprintf("%04o %s:%s", uint32(mode), owner, group)
}

// ownerDiff says which of owner, group and mode differ, or nothing.
func ownerDiff(is Entry, owner, group string, mode fs.FileMode) string {
	if was, now := ownership(is.Owner, is.Group, is.Mode), ownership(owner, group, mode); was != now {
		return was + " to " + now
	}
	return ""
}
