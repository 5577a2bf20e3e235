package machine

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"weir/provision/remote"
)

// UnitDir is the directory for locally installed systemd units.
const UnitDir = "/etc/systemd/system"

// observeUnmanaged lists the entries of the exclusive directories and which of them are in use. A release that
// a link points to, or a path that one of weir's units refers to, counts as managed even if its manifest has
// been lost.
func observeUnmanaged(b *strings.Builder, s State) {
	b.WriteString("echo @strangers\n")
	var paths []string
	for _, d := range s.Directories {
		if d.Exclusive {
			paths = append(paths, d.Path)
		}
	}
	for _, dir := range paths {
		fmt.Fprintf(b, "entries %s\n", remote.Quote(dir))
	}
	ownsReleaseDir := slices.Contains(paths, ReleaseDir)
	if ownsReleaseDir || len(s.Releases) > 0 {
		roots := []string{"/opt/weir/"} // the trailing slash makes find follow a symlink
		for _, r := range s.Releases {  // a link under /opt/weir is listed twice
			roots = append(roots, r.Link())
		}
		fmt.Fprintf(b, "echo @links\nfind %s -maxdepth 3 -name current -type l -printf '%%p\\t%%l\\n' 2>/dev/null\n", remote.QuoteAll(unique(roots)...))
	}
	if ownsReleaseDir {
		b.WriteString(`echo @named
grep -hoE '/etc/weir/[A-Za-z0-9._+-]+' ` + UnitDir + `/weir-*.service 2>/dev/null
`)
	}
}

// unitDirs are the directories in which an administrator can create drop-ins. Drop-ins installed by packages
// are in /usr/lib, which weir ignores.
var unitDirs = []string{
	"/etc/systemd/system.control", "/run/systemd/system.control", "/run/systemd/transient",
	UnitDir, "/run/systemd/system",
}

// dropInDirs returns the drop-in directories that apply to unit and only to weir's units. For
// "weir-job-x.service" they include "weir-job-.service.d" and "weir-.service.d", but not the system-wide
// "service.d".
func dropInDirs(unit string) []string {
	stem, kind, _ := strings.CutLast(unit, ".")
	names := []string{unit + ".d"}
	for i := len(stem) - 1; i > 0; i-- {
		if stem[i] == '-' && i < len(stem)-1 {
			names = append(names, stem[:i+1]+"."+kind+".d")
		}
	}
	var dirs []string
	for _, dir := range unitDirs {
		for _, name := range names {
			dirs = append(dirs, dir+"/"+name)
		}
	}
	return dirs
}

// isDropIn reports whether path is directly inside one of the unit's drop-in directories.
func isDropIn(unit, path string) bool {
	return slices.ContainsFunc(dropInDirs(unit), func(dir string) bool { return directlyIn(dir, path) })
}

// observeDropIns lists the files in the units' drop-in directories, including any that systemd has not loaded
// yet. It starts no process if there are none.
func observeDropIns(b *strings.Builder, s State) {
	if len(s.Services) == 0 {
		return
	}
	var dirs []string
	for _, v := range s.Services {
		dirs = append(dirs, dropInDirs(v.Unit)...)
	}
	fmt.Fprintf(b, "echo @dropins\nfor d in %s; do entries \"$d\"; done\n", remote.QuoteAll(unique(dirs)...))
}

// nameLimit is the maximum length in bytes of a path reported by a machine. It equals PATH_MAX on Linux.
const nameLimit = 4096

// listed returns the paths that the shell function entries printed in a section.
func (a scriptOutput) listed(section string) ([]string, error) {
	var all []string
	for _, f := range a.rows(section, 2) {
		switch f[0] {
		case "found":
			all = append(all, f[1])
		case "encoded":
			data, err := base64.StdEncoding.DecodeString(f[1])
			if err != nil {
				return nil, fmt.Errorf("%s: %w", section, err)
			}
			all = append(all, string(data))
		}
	}
	return all, nil
}

// directlyIn reports whether path is a direct child of dir. The name may contain any character that is valid in
// a file name.
func directlyIn(dir, path string) bool {
	name, ok := strings.CutPrefix(path, dir+"/")
	return ok && name != "" && name != "." && name != ".." && !strings.ContainsAny(name, "/\x00") && len(path) <= nameLimit
}

// readLinks parses the targets of all components' release links.
func readLinks(s State, a scriptOutput, o *Observed) error {
	for _, f := range a.rows("links", 2) {
		if checkPath(f[0]) == nil && checkPath(f[1]) == nil {
			o.InUse[f[0]] = f[1]
		}
		if len(f[1]) <= nameLimit && slices.ContainsFunc(s.Releases, func(r Release) bool { return r.Link() == f[0] }) {
			o.Links[f[0]] = f[1]
		}
	}
	return nil
}

// readUnmanaged finds the entries in exclusive directories that weir does not own. Unreferenced release trees
// are recorded as Unused.
func readUnmanaged(s State, a scriptOutput, o *Observed) error {
	owned := s.ownPaths(a, o)
	isOwned := func(path string) bool {
		return slices.ContainsFunc(owned, func(p string) bool { return p == path || strings.HasPrefix(p, path+"/") })
	}
	found, err := a.listed("strangers")
	if err != nil {
		return err
	}
	for _, path := range found {
		dir, ok := s.exclusive(path)
		switch {
		case !ok || isOwned(path):
		case dir != ReleaseDir:
			o.Unmanaged = append(o.Unmanaged, path)
		case slices.Contains(found, fingerprint(path)) && checkPath(path) == nil:
			o.Unused = append(o.Unused, path)
		}
	}
	slices.Sort(o.Unmanaged)
	slices.Sort(o.Unused)
	return nil
}

// exclusive returns the exclusive directory that directly contains path.
func (s State) exclusive(path string) (dir string, ok bool) {
	for _, d := range s.Directories {
		if d.Exclusive && directlyIn(d.Path, path) {
			return d.Path, true
		}
	}
	return "", false
}

// ownPaths returns all paths that weir owns, whether they are declared in the state, listed in a manifest, or
// used by one of weir's units or links.
func (s State) ownPaths(a scriptOutput, o *Observed) []string {
	m := s.Manifest()
	paths := slices.Concat(m.Files, m.Directories, m.Data, m.Links, m.Releases, a["named"])
	for _, target := range o.InUse {
		paths = append(paths, target)
	}
	for _, f := range s.Files { // make sure that write-once files are included
		paths = append(paths, f.Path)
	}
	for _, m := range o.Manifests {
		paths = slices.Concat(paths, m.Files, m.Directories, m.Data, m.Links, m.Releases)
	}
	return paths
}

// owns reports whether any component's manifest lists the file, such as a drop-in for another component's unit. The state's own
// files count even if its manifest is lost.
func (o *Observed) owns(s State, path string) bool {
	for _, m := range o.Manifests {
		if slices.Contains(m.Files, path) {
			return true
		}
	}
	return slices.ContainsFunc(s.Files, func(f File) bool { return f.Path == path })
}

// readDropIns assigns the drop-in files to their units, excluding files that weir owns.
func readDropIns(s State, a scriptOutput, o *Observed) error {
	found, err := a.listed("dropins")
	if err != nil {
		return err
	}
	for _, v := range s.Services {
		is := o.Services[v.Unit]
		for _, path := range found {
			if isDropIn(v.Unit, path) && !o.owns(s, path) {
				is.DropIns = append(is.DropIns, path)
				o.Services[v.Unit] = is
			}
		}
		slices.Sort(is.DropIns)
	}
	return nil
}

func (d *differ) unmanaged() {
	for _, p := range d.is.Unmanaged {
		detail := "moved to " + AsideDir
		if leftover(p) {
			detail = leftBehind
		}
		d.add(Step{Phase: Switch, Action: Remove, Kind: "stranger", Target: p, Detail: detail})
	}
	for _, p := range d.is.Unused {
		d.add(Step{Phase: Switch, Action: Remove, Kind: "release", Target: p, Detail: "no longer in use"})
	}
}

func (d *drift) unmanaged() {
	for _, p := range d.is.Unmanaged {
		if leftover(p) {
			d.add("stranger", p, leftBehind, "no such file (`ops repair` deletes it)")
			continue
		}
		d.add("stranger", p, "not created by weir", "no such file (`ops repair` moves it to "+AsideDir+")")
	}
	for _, p := range d.is.Unused {
		d.add("release", p, "no longer in use", "no such release (`ops repair` deletes it)")
	}
}

// unmanagedCommand returns the command that moves an unmanaged file aside. It also removes a drop-in directory
// that becomes empty, because systemd would still list it.
func (s Step) unmanagedCommand() string {
	command := "aside " + remote.Quote(s.Target)
	if leftover(s.Target) { // delete it only if it is a file; weir never creates a directory with this name
		command = "[ ! -f " + remote.Quote(s.Target) + " ] || rm -f -- " + remote.Quote(s.Target) + "\n" + command
	}
	if dir, _, _ := strings.CutLast(s.Target, "/"); strings.Contains(dir, "/systemd/") {
		command += "\nrmdir --ignore-fail-on-non-empty -- " + remote.Quote(dir) + " 2>/dev/null || true"
	}
	return command
}
