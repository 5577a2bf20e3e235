package machine

import (
	"encoding/base64"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"weir/provision/remote"
	"weir/provision/reply"
)

// File is a regular file with all of its content.
type File struct {
	Path         string
	Owner, Group string
	Mode         fs.FileMode
	Content      string
	// Secret keeps the content out of every plan, log and plain state.
	Secret bool
	// NoDiff keeps the lines out of plans. It is for long source code that does not depend on the stack.
	NoDiff bool
	// Live are keys of a properties file whose values a service takes while it
	// runs: it is restarted only where another key changes, or one of these goes.
	Live []string
	// Unread are keys of a properties file that no service works by, or such lines
	// (key=value): whatever becomes of them, none is restarted.
	Unread []string
	// Fixed are settings of a properties file, or of a unit's, that a running
	// cluster is not given one machine at a time.
	Fixed []Fixed
	// Once marks a file that is written where it is missing and then left alone.
	Once bool
	// Early marks a file that is written before any service is touched, where it is missing:
	// a running one may need it to work with those that change first.
	Early bool
}

// Directory is a directory with its owner and mode.
type Directory struct {
	Path         string
	Owner, Group string
	Mode         fs.FileMode
	// Data marks a directory whose content is the user's: it is never removed
	// with its component, only by a delete with data.
	Data bool
	// Exclusive marks a directory that is weir's alone: what is in it and neither
	// this state, nor a manifest on the machine, nor a unit or link of weir's names
	// is unmanaged. It is drift and is moved aside. In ReleaseDir only trees of
	// releases are judged, and they are removed: they can be sent again.
	Exclusive bool
}

// Entry describes a path.
type Entry struct {
	Kind         string // "directory", "regular file", "symbolic link", as stat says
	Owner, Group string
	Mode         fs.FileMode
	Size         int64
}

// ObservedFile is a file with its digest and, where it differs from the
// desired one and is neither secret nor larger than ContentLimit, its content.
type ObservedFile struct {
	Entry
	SHA256  string
	Content string
	// Known says that Content is what the file holds.
	Known bool
}

// ContentLimit bounds, in bytes, the content of a changed file that is brought
// back to be shown as a diff.
const ContentLimit = 64 << 10

// regular says that a path is a file.
func (e Entry) regular() bool { return e.Kind == "regular file" || e.Kind == "regular empty file" }

func observePaths(b *strings.Builder, s State) {
	const entry = `stat%s --printf='%%n\t%%F\t%%a\t%%U\t%%G\t%%s\t%%Y\n' -- %s 2>/dev/null`
	var paths, files, dirs []string
	for _, d := range s.Directories {
		dirs = append(dirs, d.Path)
	}
	paths = slices.Clone(dirs)
	for _, f := range s.AllFiles() {
		paths = append(paths, f.Path)
		files = append(files, f.Path)
	}
	for _, r := range s.Releases { // for the times of their last change
		paths = append(paths, r.Link(), fingerprint(r.Dir()))
		files = append(files, sums(r.Dir()))
	}
	for _, v := range s.Services {
		paths = append(paths, v.Needs...)
	}
	paths, files = unique(paths), unique(files) // components share trees
	if len(paths) > 0 {
		fmt.Fprintf(b, "echo @stat\n"+entry+"\n", "", remote.QuoteAll(paths...))
	}
	if len(dirs) > 0 { // a link to a directory on a larger disk does as well
		fmt.Fprintf(b, "for d in %s; do if [ -L \"$d\" ] && [ -d \"$d\" ]; then "+entry+"; fi; done\n", remote.QuoteAll(unique(dirs)...), " -L", `"$d"`)
	}
	if len(files) > 0 {
		fmt.Fprintf(b, "echo @sums\nsums=$(sha256sum -- %s 2>/dev/null)\nprintf '%%s\\n' \"$sums\"\necho @contents\n", remote.QuoteAll(files...))
		fmt.Fprintf(b, "body() {\n  case $sums in *\"$2  $1\"*) return ;; esac\n"+
			"  if [ -f \"$1\" ] && [ ! -L \"$1\" ]; then row \"$1\" \"$(head -c %d \"$1\" | base64 -w0)\"; fi\n}\n", ContentLimit+1)
		for _, f := range s.AllFiles() {
			if !f.Secret && !f.Once {
				fmt.Fprintf(b, "body %s %s\n", remote.Quote(f.Path), Digest(f.Content))
			}
		}
	}
	observeUnmanaged(b, s)
}

func readPaths(s State, a scriptOutput, o *Observed) error {
	sums := a.sums()
	entries := map[string]Entry{}
	for _, f := range a.rows("stat", 6) {
		mode, err := strconv.ParseUint(f[2], 8, 12)
		if err != nil {
			return fmt.Errorf("mode %q of %q is not octal", f[2], f[0])
		}
		size, err := strconv.ParseInt(f[5], 10, 64)
		if err != nil {
			return fmt.Errorf("size %q of %q is not a number", f[5], f[0])
		}
		entries[f[0]] = Entry{Kind: reply.Clip(f[1]), Owner: reply.Clip(f[3]), Group: reply.Clip(f[4]), Mode: fs.FileMode(mode), Size: size}
	}
	for _, d := range s.Directories {
		if e, ok := entries[d.Path]; ok {
			o.Directories[d.Path] = e
		}
	}
	for _, f := range s.AllFiles() {
		if e, ok := entries[f.Path]; ok {
			o.Files[f.Path] = ObservedFile{Entry: e, SHA256: sums[f.Path]}
		}
	}
	return nil
}

func readContents(s State, a scriptOutput, o *Observed) error {
	for _, f := range s.AllFiles() {
		if got, ok := o.Files[f.Path]; ok && got.SHA256 == Digest(f.Content) && !f.Secret {
			got.Content, got.Known = f.Content, true
			o.Files[f.Path] = got
		}
	}
	for _, f := range a.rows("contents", 2) {
		got, ok := o.Files[f[0]]
		data, err := base64.StdEncoding.DecodeString(f[1])
		if err != nil {
			return fmt.Errorf("content of %q: %w", f[0], err)
		}
		if ok && !got.Known && len(data) <= ContentLimit && Digest(string(data)) == got.SHA256 {
			got.Content, got.Known = string(data), true
			o.Files[f[0]] = got
		}
	}
	return nil
}

func (d *differ) directories() {
	for _, dir := range d.want.Directories {
		e, ok := d.is.Directories[dir.Path]
		if ok && d.handsOver(dir, e) {
			continue // not before what uses it has ended
		}
		step := Step{Phase: Stage, Kind: "directory", Target: dir.Path, dir: &dir}
		switch {
		case !ok:
			step.Action, step.Detail = Create, ownership(dir.Owner, dir.Group, dir.Mode)
			d.add(step)
		case e.Kind != "directory":
			step.Action, step.Detail = Change, "is a "+e.Kind
			d.add(step)
		default:
			if diff := ownerDiff(e, dir.Owner, dir.Group, dir.Mode); diff != "" {
				step.Action, step.Detail = Change, diff
				if d.inherits(dir, e) {
					step.Kind, step.Detail = "data", diff+", with all it holds"
				}
				d.add(step)
			}
		}
	}
}

// inherits says that an existing, stopped service will run as another user, which must own
// the data of the one before.
func (d *differ) inherits(dir Directory, is Entry) bool {
	stopped := func(v Service) bool { return d.is.Services[v.Unit].Load == "loaded" && !d.is.Services[v.Unit].Up() }
	ours := slices.Contains(d.old.Data, dir.Path) || slices.Contains(d.old.Directories, dir.Path)
	return ours && dir.Owner != "root" && dir.Owner != is.Owner && slices.ContainsFunc(d.want.Services, stopped)
}

func (d *differ) files() {
	for _, f := range d.want.AllFiles() {
		diff, rewrite := d.fileDiff(f)
		if diff == "" {
			continue
		}
		step := Step{Phase: Switch, Action: Change, Kind: "file", Target: f.Path, Detail: diff, file: &f, keepContent: !rewrite}
		if _, ok := d.is.Files[f.Path]; !ok {
			step.Action = Create
			if f.Early {
				step.Phase = Stage
			}
		} else if rewrite && live(f, d.is.Files[f.Path]) {
			step.Detail, step.time = diff+", taken without a restart", d.started(f)
		}
		d.add(step)
	}
}

// fileDiff says in a few words how the file differs, or nothing, and whether it
// must be written anew: who owns it is put right without that, and without a
// restart of what reads it.
func (d *differ) fileDiff(f File) (diff string, rewrite bool) {
	is, ok := d.is.Files[f.Path]
	switch {
	case !ok:
		return ownership(f.Owner, f.Group, f.Mode), true
	case !is.regular():
		return "is a " + is.Kind, true
	}
	diff = ownerDiff(is.Entry, f.Owner, f.Group, f.Mode)
	if !f.Once && is.SHA256 != Digest(f.Content) {
		return strings.TrimPrefix(diff+", content", ", "), true
	}
	return diff, false
}

func (d *differ) links() {
	for _, r := range d.want.Releases {
		is := d.is.Links[r.Link()]
		if is == r.Dir() {
			continue
		}
		step := Step{Phase: Switch, Action: Create, Kind: "link", Target: r.Link(), Detail: "to " + r.Dir(), release: &r}
		if is != "" {
			step.Action, step.Detail = Change, "from "+is+" to "+r.Dir()
		}
		d.add(step)
	}
}

func (d *drift) file(f File) {
	is, ok := d.is.Files[f.Path]
	d.entry("file", f.Path, is.Entry, ok, is.regular(), ownership(f.Owner, f.Group, f.Mode))
	if !ok || !is.regular() || f.Once || is.SHA256 == Digest(f.Content) {
		return
	}
	switch {
	case f.Secret:
		d.add("file", f.Path, "another secret", "the secret")
	case !is.Known || !printable(is.Content):
		d.add("file", f.Path, fmt.Sprintf("%d bytes that are not shown", is.Size), fmt.Sprintf("%d bytes", len(f.Content)))
	default:
		d.add("file", f.Path, "other content", "as applied")
		d.all[len(d.all)-1].Diff = textDiff(f.Content, is.Content)
	}
}
