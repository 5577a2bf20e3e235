package mount

import (
	"context"
	_ "embed"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"weir/provision/remote"
	"weir/provision/reply"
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
	fstab              []string
}

// Parse returns the directories in the output of [Script], sorted by path. It ignores other lines.
func Parse(lines []string) (dirs []Directory) {
	all := facts{resolved: map[string]string{}, recorded: map[string]string{}}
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
		a.fstab = append(a.fstab, unescape(f[1]))
	case len(f) == 3 && f[0] == "resolved" && path.IsAbs(f[2]) && remote.Plain(f[1]) == f[1]:
		a.resolved[f[1]] = f[2]
	case len(f) == 3 && f[0] == "recorded":
		a.recorded[f[1]] = reply.Clip(f[2])
	}
}

func (a facts) directory(dir string, m Mount) Directory {
	d := Directory{Path: dir, Mount: m.name(), Recorded: a.recorded[dir], InFstab: a.unmounted(a.resolved[dir], m), Holder: m}
	previous, _ := a.table.Of(pointOf(d.Recorded))
	d.recordedIsMounted = previous.Point == pointOf(d.Recorded)
	// The source of a bind mount may itself be the empty mount point of a missing disk.
	whole := slices.IndexFunc(a.table, func(o Mount) bool { return o.device == m.device && o.root == "/" })
	if d.InFstab == "" && m.root != "/" && whole >= 0 {
		d.InFstab = a.unmounted(path.Join(a.table[whole].Point, m.root), a.table[whole])
	}
	return d
}

// unmounted returns the outermost mount point in /etc/fstab that contains dir, but is inside the mount that holds it.
func (a facts) unmounted(dir string, holder Mount) (point string) {
	for _, p := range a.fstab {
		if contains(p, dir) && len(p) > len(holder.Point) && (point == "" || len(p) < len(point)) {
			point = p
		}
	}
	return reply.Clip(point)
}
