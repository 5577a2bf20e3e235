package mount

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"weir/provision/remote"
	"weir/provision/remote/reply"
)

// MaxOutputBytes limits the output of [Script]. A container host with a thousand mounts prints about 300 kB.
const MaxOutputBytes = 4 << 20

// Prefix starts every line that [Script] prints, so that it can be part of another script.
const Prefix = "mounts\t"

//go:embed inspect.sh
var inspectFunction string

// Script returns a read-only script that inspects the given directories and all recorded ones.
func Script(dirs ...string) string {
	return recordVariable + inspectFunction + "inspect_mounts " + remote.QuoteAll(dirs...) + "\n"
}

// Inspect returns the given directories and all recorded ones, sorted by path.
func Inspect(ctx context.Context, r remote.Runner, dirs ...string) ([]Directory, error) {
	res, err := r.Run(ctx, remote.Script{Step: "inspect the mounts", Text: Script(dirs...) + "echo end\n", Root: true, Limit: MaxOutputBytes})
	if err != nil {
		return nil, err
	}
	lines, err := reply.Lines(res.Stdout, "end")
	if err != nil {
		return nil, fmt.Errorf("machine %s: inspect the mounts: %w", r.Machine(), err)
	}
	return Parse(lines), nil
}

// Check returns an error if one of the given directories is misplaced. It ignores the other recorded ones.
func Check(ctx context.Context, r remote.Runner, dirs ...string) error {
	all, err := Inspect(ctx, r, dirs...)
	if err != nil {
		return err
	}
	return Refuse(r.Machine(), slices.DeleteFunc(all, func(d Directory) bool { return !slices.Contains(dirs, d.Path) }))
}

// facts is the parsed output of the script.
type facts struct {
	table Table
	// resolved holds each directory's path without symbolic links, and recorded its mount in the record.
	resolved, recorded map[string]string
	// declared holds the mount unit for each mount point, or "" for an entry in /etc/fstab.
	declared map[string]string
	// uuids is keyed by the number and by the path of each attached device, and recordedUUIDs by the name of a mount.
	uuids, recordedUUIDs map[string]string
	// empty holds each directory without data, with an unmanaged file on its mount or "".
	empty map[string]string
}

// Parse returns the directories in the output of [Script], sorted by path. It ignores other lines.
func Parse(lines []string) (dirs []Directory) {
	type byName = map[string]string
	all := facts{resolved: byName{}, recorded: byName{}, declared: byName{}, uuids: byName{}, recordedUUIDs: byName{}, empty: byName{}}
	for _, line := range lines {
		if rest, ours := strings.CutPrefix(line, Prefix); ours {
			all.add(reply.Fields(rest))
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(all.resolved)) {
		if m, ok := all.table.Of(all.resolved[dir]); ok {
			dirs = append(dirs, all.directory(dir, m))
		}
	}
	return dirs
}

func (a *facts) add(f []string) {
	switch {
	case len(f) == 2 && f[0] == "mounted":
		a.table.Add(f[1])
	case len(f) == 2 && f[0] == "fstab" && path.IsAbs(f[1]):
		a.declared[unescape(f[1])] = ""
	case len(f) == 3 && f[0] == "unit" && path.IsAbs(f[2]):
		a.declared[path.Clean(strings.TrimSpace(f[2]))] = reply.Clip(f[1])
	case len(f) == 4 && f[0] == "uuid":
		a.uuids[deviceNumber(f[2])], a.uuids[f[3]] = reply.Clip(f[1]), reply.Clip(f[1])
	case len(f) == 3 && f[0] == "recorded-uuid":
		a.recordedUUIDs[f[1]] = reply.Clip(f[2])
	case len(f) == 3 && f[0] == "empty":
		a.empty[f[1]] = reply.Clip(f[2])
	case len(f) == 3 && f[0] == "resolved" && path.IsAbs(f[2]) && remote.Plain(f[1]) == f[1]:
		a.resolved[f[1]] = f[2]
	case len(f) == 3 && f[0] == "recorded":
		a.recorded[f[1]] = reply.Clip(f[2])
	}
}

// deviceNumber converts the hexadecimal MAJOR:MINOR of stat to the decimal one of the mount table.
func deviceNumber(hex string) string {
	var major, minor uint32
	_, _ = fmt.Sscanf(hex, "%x:%x", &major, &minor) // no file system is on device 0:0
	return fmt.Sprintf("%d:%d", major, minor)
}

func (a facts) directory(dir string, m Mount) Directory {
	d := Directory{Path: dir, Mount: m.name(), Recorded: a.recorded[dir], Unmounted: a.unmounted(a.resolved[dir], m), Holder: m}
	previous, _ := a.table.Of(pointOf(d.Recorded))
	d.recordedIsMounted = previous.Point == pointOf(d.Recorded)
	// The source of a bind mount may itself be the empty mount point of a missing disk.
	whole := slices.IndexFunc(a.table, func(o Mount) bool { return o.device == m.device && o.root == "/" })
	if d.Unmounted == "" && m.root != "/" && whole >= 0 {
		d.Unmounted = a.unmounted(path.Join(a.table[whole].Point, m.root), a.table[whole])
	}
	d.unit = a.declared[d.Unmounted]
	// A btrfs mount has an anonymous device number.
	d.UUID, d.RecordedUUID = cmp.Or(a.uuids[m.device], a.uuids[m.Source]), a.recordedUUIDs[d.Recorded]
	d.unrelated = a.whyUnrelated(d)
	return d
}

// whyUnrelated returns the evidence that a new file system at the recorded mount point was mounted by mistake, or "". One with
// a copy of the data is a replacement, and so is an empty one whose predecessor is gone. The root file system holds the record itself.
func (a facts) whyUnrelated(d Directory) string {
	otherFile, empty := a.empty[d.Path]
	switch {
	case !empty || d.Mount != d.Recorded || d.Mount == "/" || d.RecordedUUID == "" || d.RecordedUUID == d.UUID:
		return ""
	case slices.Contains(slices.Collect(maps.Values(a.uuids)), d.RecordedUUID):
		return "that one is still attached"
	case otherFile != "":
		return "it has other files, such as " + otherFile
	}
	return ""
}

// unmounted returns the outermost declared mount point that contains dir, but is inside the mount that holds it.
func (a facts) unmounted(dir string, holder Mount) (point string) {
	for p := range a.declared {
		if contains(p, dir) && len(p) > len(holder.Point) && (point == "" || len(p) < len(point)) {
			point = p
		}
	}
	return reply.Clip(point)
}
