package machine

import (
	"fmt"
	"io/fs"
	"path"
	"slices"

	"weir/provision/machine/mount"
	"weir/provision/remote/reply"
)

// Diff returns the plan that turns the observed state into the desired state. It is a pure function and does
// not contact the machine.
func Diff(name string, want State, is Observed) Plan {
	old := is.Manifests[want.Component]
	d := differ{want: want, is: is, old: old.union(old)}
	d.packages() // packages go first, so that nothing has changed if one is unavailable
	d.claim()
	d.users()
	d.directories()
	d.lostFound()
	d.releases()
	d.reserves()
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
	p.bare = is.hasNothingOf(want)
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
	// changed is the set of files and links whose content the plan changes.
	changed map[string]bool
}

func (d *differ) add(s Step) { d.steps = append(d.steps, s) }

// touch records that the content of path changes, so that services watching it are restarted.
func (d *differ) touch(path string) {
	if d.changed == nil {
		d.changed = map[string]bool{}
	}
	d.changed[path] = true
}

// markers adds restart-pending markers before any watched file is changed. If a run is interrupted between the
// change and the restart, the marker tells the next run to restart the service. That includes a crashed service, which systemd
// may start with its old files.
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
		if is := d.is.Services[v.Unit]; !v.Stopped && (is.Running() || is.Sub == "auto-restart") && !is.RestartPending && d.watchChanged(v) {
			d.add(Step{Phase: Switch, Action: Create, Kind: "mark", Target: v.Unit, Detail: "restart pending", service: &v})
		}
	}
}

func (d *differ) watchChanged(v Service) bool {
	return slices.ContainsFunc(v.Watches, func(p string) bool { return d.changed[p] })
}

// obsolete removes everything that the component used to own but no longer declares, except for data.
func (d *differ) obsolete() {
	now := d.want.manifest(d.old)
	for _, u := range missing(d.old.Services, now.Services) {
		is := d.is.Services[u] // an interrupted run may have claimed the unit without installing it
		d.add(Step{
			Phase: Switch, Action: Stop, Kind: "service", Target: u, Detail: "no longer declared", down: is.Load == "not-found" && !is.Up(),
			service: &Service{Unit: u, Stopped: true, Auxiliary: slices.Contains(d.want.AuxiliaryUnits, u)},
		})
	}
	left := missing(d.old.Data, now.Data)
	for _, p := range missing(d.old.Files, now.Files) {
		if slices.Contains(left, path.Dir(p)) && !mount.IsReserve(p) {
			continue // keep files such as myid, without which a server cannot start on the retained data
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
	slices.Reverse(dirs) // remove children before their parents
	for _, p := range dirs {
		d.add(Step{Phase: Switch, Action: Remove, Kind: "directory", Target: p, Detail: "no longer declared; removed only if empty"})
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

// shared reports whether another component on the machine owns the release in dir, or runs from it even though
// its manifest has been lost.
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

// claim adds a step that writes the union of the old and new manifests before any managed path is changed. If
// the run then fails, the next one still knows everything that weir may own. The step also records the mounts of
// the data directories before any server uses them.
func (d *differ) claim() {
	claimed := d.old.union(d.owned())
	_, known := d.is.Manifests[d.want.Component]
	_, damaged := d.is.Damaged[d.want.Component]
	step := Step{Phase: Stage, Action: Create, Kind: "manifest", Target: ManifestPath(d.want.Component), manifest: claimed.encode(), mounts: d.is.UnrecordedMounts()}
	switch {
	case d.want.empty():
		return
	case !known && !damaged:
		d.add(step)
	case damaged || claimed.encode() != d.old.encode():
		step.Action = Change
		if d.old.hasOtherName(d.want.Machine) {
			step.Detail = "machine renamed from " + reply.Clip(d.old.Machine)
		} else if len(step.mounts) > 0 {
			step.Detail = describeRecording(step.mounts)
		}
		d.add(step)
	case len(step.mounts) > 0:
		step.Action, step.Detail = Change, describeRecording(step.mounts)
		d.add(step)
	}
}

// owned returns the manifest as it will be after the plan is applied.
func (d *differ) owned() Manifest {
	m := d.want.manifest(d.old)
	m.Formers = mergeFormers(m.Formers, d.formers())
	return m
}

// manifest adds the step that writes the final manifest. It comes last, after obsolete items have been removed.
func (d *differ) manifest() {
	now := d.owned()
	claimed := d.old.union(now)
	step := Step{Phase: Switch, Action: Change, Kind: "manifest", Target: ManifestPath(d.want.Component), manifest: now.encode()}
	step.mounts = forgetMounts(missing(d.old.Data, now.Data))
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

// ownership formats a mode, owner and group, as in "0644 root:root".
func ownership(owner, group string, mode fs.FileMode) string {
	return fmt.Sprintf("%04o %s:%s", uint32(mode), owner, group)
}

// ownerDiff describes a difference in owner, group or mode. It returns "" if there is none.
func ownerDiff(is Entry, owner, group string, mode fs.FileMode) string {
	if was, now := ownership(is.Owner, is.Group, is.Mode), ownership(owner, group, mode); was != now {
		return was + " -> " + now
	}
	return ""
}
