package machine

import (
	"fmt"
	"slices"
	"strings"

	"weir/provision/machine/mount"
	"weir/provision/remote"
)

// LostFound is the directory that mkfs creates at the root of an ext4 file system.
const LostFound = "lost+found"

// DataDirs returns the paths of the state's data directories.
func (s State) DataDirs() (paths []string) {
	for _, d := range s.Directories {
		if d.Data {
			paths = append(paths, d.Path)
		}
	}
	return paths
}

func observeMounts(b *strings.Builder, s State) {
	if dirs := s.DataDirs(); len(dirs) > 0 {
		b.WriteString("echo @mounts\n" + mount.Script(unique(dirs)...))
	}
	if dirs := s.lostFoundPaths(); len(dirs) > 0 {
		fmt.Fprintf(b, "echo @empty\nfind %s -maxdepth 0 -type d -empty 2>/dev/null\n", remote.QuoteAll(dirs...))
	}
}

// lostFoundPaths returns the path of lost+found in each Kafka log directory.
func (s State) lostFoundPaths() (paths []string) {
	for _, dir := range s.Requires.Logs {
		paths = append(paths, dir+"/"+LostFound)
	}
	return paths
}

func readMounts(s State, a scriptOutput, o *Observed) error {
	wanted := s.DataDirs()
	for _, d := range mount.Parse(a["mounts"]) {
		if slices.Contains(wanted, d.Path) {
			o.Mounts = append(o.Mounts, d)
		}
	}
	for _, path := range s.lostFoundPaths() {
		if slices.Contains(a["empty"], path) {
			o.EmptyLostFound = append(o.EmptyLostFound, path)
		}
	}
	return nil
}

// Misplaced returns the data directory at path, if it is not on its recorded mount or its disk is not mounted.
func (o Observed) Misplaced(path string) (mount.Directory, bool) {
	for _, d := range o.Mounts {
		if d.Path == path && d.Misplaced() {
			return d, true
		}
	}
	return mount.Directory{}, false
}

// UnrecordedMounts returns the data directories whose mount the next change records. They are not drift, because an
// earlier version of weir recorded none.
func (o Observed) UnrecordedMounts() []mount.Directory {
	return slices.DeleteFunc(slices.Clone(o.Mounts), func(d mount.Directory) bool { return !d.Unrecorded() })
}

// describeRecording returns the detail of a step that records mounts.
func describeRecording(dirs []mount.Directory) string {
	var places []string
	for _, d := range dirs {
		places = append(places, d.Path+" is on "+d.Mount)
	}
	return "record that " + strings.Join(places, ", ")
}

// forgetMounts returns the entries that remove data directories from the record.
func forgetMounts(paths []string) (dirs []mount.Directory) {
	for _, path := range paths {
		dirs = append(dirs, mount.Directory{Path: path})
	}
	return dirs
}

// lostFound removes an empty lost+found from each log directory, because a broker takes it for a partition and exits. fsck
// creates it again when it needs it.
func (d *differ) lostFound() {
	for _, path := range d.is.EmptyLostFound {
		d.add(Step{Phase: Stage, Action: Remove, Kind: "directory", Target: path, Detail: "empty, and would prevent the broker from starting"})
	}
}
