package machine

import (
	"encoding/base64"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"weir/provision/remote"
	"weir/provision/remote/reply"
)

// File is a managed regular file and its content.
type File struct {
	Path         string
	Owner, Group string
	Mode         fs.FileMode
	Content      string
	// Secret keeps the content out of plans, logs and unencrypted state.
	Secret bool
	// NoDiff keeps the lines out of plans. It is for long source code that does not depend on the stack.
	NoDiff bool
	// Live lists the keys of a properties file that can be updated dynamically. The service is restarted only
	// if another key changes or one of these keys is removed. An entry that ends with a dot matches all keys with
	// that prefix, which can also be removed without a restart.
	Live []string
	// Unread lists keys, or exact key=value lines, of a properties file that have no effect on any service.
	// Changing them never causes a restart.
	Unread []string
	// Tuning lists passages of Content that only make a service faster, and that earlier versions did not write. A
	// file without them is not drift, and gets them without a restart.
	Tuning []string
	// Fixed lists settings in a properties or unit file that cannot be changed with a rolling restart.
	Fixed []Fixed
	// Once marks a file that is created if it is missing but never overwritten.
	Once bool
	// Early marks a file that, if missing, is created before any service is touched. A running service may need
	// it to interoperate with the servers that are changed first.
	Early bool
	// ReadBy is the path of the only program that reads the file, if a machine need not have that program. Until
	// weir has installed the file, it counts as drift only if the program exists and the file does not.
	ReadBy string
}

// lacksOnlyTuning reports whether a file on the machine is f without its [File.Tuning].
func (f File) lacksOnlyTuning(is ObservedFile) bool {
	untuned := f.Content
	for _, passage := range f.Tuning {
		untuned = strings.Replace(untuned, passage, "", 1)
	}
	return len(f.Tuning) > 0 && is.SHA256 == Digest(untuned)
}

// Directory is a managed directory with its owner and mode.
type Directory struct {
	Path         string
	Owner, Group string
	Mode         fs.FileMode
	// Data marks a directory that holds user data. It is kept when the component is removed, unless data
	// deletion is requested.
	Data bool
	// Exclusive marks a directory that only weir writes to. Any entry that is not referenced by this state, by
	// a manifest on the machine, or by one of weir's units or links is unmanaged. It is reported as drift and
	// moved aside. In ReleaseDir only release trees are considered, and they are deleted because they can be
	// uploaded again.
	Exclusive bool
}

// Entry holds the file type, ownership and size of a path.
type Entry struct {
	Kind         string // file type from stat, such as "directory", "regular file" or "symbolic link"
	Owner, Group string
	Mode         fs.FileMode
	Size         int64
}

// ObservedFile is a file with its digest. Its content is fetched only if it differs from the desired content,
// is not secret and is no larger than ContentLimit.
type ObservedFile struct {
	Entry
	SHA256  string
	Content string
	// Known is true if Content holds the file's actual content.
	Known bool
}

// ContentLimit is the maximum size in bytes of a changed file whose content is fetched for a diff.
const ContentLimit = 64 << 10

// regular reports whether the entry is a regular file.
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
		if f.ReadBy != "" {
			paths = append(paths, f.ReadBy)
		}
	}
	for _, r := range s.Releases { // needed for their modification times
		paths = append(paths, r.Link(), fingerprint(r.Dir()))
		files = append(files, sums(r.Dir()))
	}
	for _, v := range s.Services {
		paths = append(paths, v.Needs...)
	}
	paths, files = unique(paths), unique(files) // components can share a release tree
	if len(paths) > 0 {
		fmt.Fprintf(b, "echo @stat\n"+entry+"\n", "", remote.QuoteAll(paths...))
	}
	if len(dirs) > 0 { // also accept a symlink to a directory, for example on a larger disk
		fmt.Fprintf(b, "for d in %s; do if [ -L \"$d\" ] && [ -d \"$d\" ]; then "+entry+"; fi; done\n", remote.QuoteAll(unique(dirs)...), " -L", `"$d"`)
	}
	if len(files) > 0 {
		// The sha256sum of uutils stops at the first file that it cannot read.
		fmt.Fprintf(b, "echo @sums\nsums=$(set --; for f in %s; do if [ -f \"$f\" ] && [ -r \"$f\" ]; then set -- \"$@\" \"$f\"; fi; done; "+
			"[ $# = 0 ] || sha256sum -- \"$@\" 2>/dev/null)\nprintf '%%s\\n' \"$sums\"\necho @contents\n", remote.QuoteAll(files...))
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
			return fmt.Errorf("invalid mode %q for %q: not an octal number", f[2], f[0])
		}
		size, err := strconv.ParseInt(f[5], 10, 64)
		if err != nil {
			return fmt.Errorf("invalid size %q for %q: not a number", f[5], f[0])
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
		if _, ok := entries[f.ReadBy]; ok && f.ReadBy != "" {
			o.Readers = append(o.Readers, f.ReadBy)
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
			return fmt.Errorf("decode content of %q: %w", f[0], err)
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
			continue // ownership changes later, after the old server has stopped
		}
		step := Step{Phase: Stage, Kind: "directory", Target: dir.Path, dir: &dir}
		switch {
		case !ok:
			step.Action, step.Detail = Create, ownership(dir.Owner, dir.Group, dir.Mode)
			d.add(step)
		case e.Kind != "directory":
			step.Action, step.Detail = Change, "currently a "+e.Kind
			d.add(step)
		default:
			if diff := ownerDiff(e, dir.Owner, dir.Group, dir.Mode); diff != "" {
				step.Action, step.Detail = Change, diff
				if d.inherits(dir, e) {
					step.Kind, step.Detail = "data", diff+", recursively"
				}
				d.add(step)
			}
		}
	}
}

// inherits reports whether an existing, stopped service is switching to a different user, who must then own the
// previous user's data.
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
			step.Detail, step.time = diff+", rewritten without a restart", d.started(f)
		}
		d.add(step)
	}
}

// fileDiff briefly describes how the file differs, or returns "" if it does not. rewrite is true if the content
// must be written. A change of ownership or mode needs neither a rewrite nor a restart.
func (d *differ) fileDiff(f File) (diff string, rewrite bool) {
	is, ok := d.is.Files[f.Path]
	switch {
	case !ok:
		return ownership(f.Owner, f.Group, f.Mode), true
	case !is.regular():
		return "currently a " + is.Kind, true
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
		step := Step{Phase: Switch, Action: Create, Kind: "link", Target: r.Link(), Detail: "points to " + r.Dir(), release: &r}
		if is != "" {
			step.Action, step.Detail = Change, is+" -> "+r.Dir()
		}
		d.add(step)
	}
}

func (d *drift) file(f File) {
	is, ok := d.is.Files[f.Path]
	d.entry("file", f.Path, is.Entry, ok, is.regular(), ownership(f.Owner, f.Group, f.Mode))
	if !ok || !is.regular() || f.Once || is.SHA256 == Digest(f.Content) || f.lacksOnlyTuning(is) {
		return
	}
	switch {
	case f.Secret:
		d.add("file", f.Path, "secret content differs", "the last applied secret")
	case !is.Known || !printable(is.Content):
		d.add("file", f.Path, fmt.Sprintf("%d bytes (content not shown)", is.Size), fmt.Sprintf("%d bytes", len(f.Content)))
	default:
		d.add("file", f.Path, "content differs", "the last applied content")
		d.all[len(d.all)-1].Diff = textDiff(f.Content, is.Content)
	}
}
