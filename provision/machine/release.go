package machine

import (
	"encoding/base64"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"weir/provision/remote"
)

// ReleaseDir holds all releases side by side. Components share it, so a release that two of them use is
// uploaded and stored only once. Each component has its own symlink, so they can switch versions independently.
const ReleaseDir = "/opt/weir/releases"

// Release is a version of a software package, unpacked at Dir and accessed through Link.
type Release struct {
	Name    string
	Version string
	// Digest is the hex SHA-256 of the tree's SHA256SUMS file.
	Digest string
	// Root is the component's directory, such as "/opt/weir/kafka". It contains Link.
	Root string
	// Fixed, if its Key is set, prevents this version from starting on data written by a different version.
	Fixed Fixed
	// Accepts lists the series, such as "4.3" for 4.3.2, whose data this version can use despite Fixed.
	Accepts []string
	// Tools must be the same for all components that share the release.
	Tools []Tool
}

// Series returns a version without its last part, such as "4.3" for 4.3.2.
func Series(version string) string { return strings.TrimSuffix(version, path.Ext(version)) }

// Dir returns the path of the release's tree.
func (r Release) Dir() string {
	dir := ReleaseDir + "/" + r.Name + "-" + r.Digest[:12]
	if r.Version == r.Digest[:12] { // the version of weir's own binaries already is the digest
		return dir
	}
	return ReleaseDir + "/" + r.Name + "-" + r.Version + "-" + r.Digest[:12]
}

// Link returns the path of the symlink that points to the component's current release.
func (r Release) Link() string { return r.Root + "/current" }

// ObservedRelease is an unpacked release found on a machine.
type ObservedRelease struct {
	// Digest is the SHA-256 of the release's SHA256SUMS file, which identifies the release.
	Digest string
	// Altered is true if the tree has been modified since it was unpacked. Changes lists the known
	// modifications, such as "libs/x.jar is missing".
	Altered bool
	Changes []string
	// StaleTools holds the tools that differ, by name. They do not make the tree altered.
	StaleTools map[string]StaleTool
}

// maxTreeChanges limits the listing of a tree's changes, in bytes.
const maxTreeChanges = 16384

// Damage explains why a manifest is not trusted.
type Damage struct {
	Reason string
	// Cluster is the cluster named in the manifest, if it could be read.
	Cluster string
}

func observeReleases(b *strings.Builder, s State) {
	if len(s.Releases) == 0 {
		return
	}
	b.WriteString("echo @releases\n" + treeFunction + `release() {
  [ -f "$1/SHA256SUMS" ] || return 0
  if [ ! -f "$1.tree" ]; then changes=unknown
  elif tree "$1" | cmp -s "$1.tree" -; then changes=
  else changes=$(tree "$1" | comm -3 "$1.tree" - 2>/dev/null | head -c ` + fmt.Sprint(maxTreeChanges) + ` | base64 -w0); fi
  row "$1" "$changes"
}
`)
	var dirs []string
	for _, r := range s.Releases { // components can share a release tree
		dirs = append(dirs, r.Dir())
	}
	for _, dir := range unique(dirs) {
		fmt.Fprintf(b, "release %s\n", remote.Quote(dir))
	}
	observeTools(b, s)
}

// treeFunction prints the fingerprint of a tree: one line per entry with its name, type, mode, owner, group,
// size and mtime. This detects manual changes for the cost of a directory listing, whereas hashing 56 MB of
// JARs on every observation would take a second per machine.
const treeFunction = `tree() { find "$1" -mindepth 1 -printf '%P\t%y\t%m\t%U\t%G\t%s\t%T@\n' | sort; }
`

// sums returns the path of a release's checksum file, whose own digest identifies the release.
func sums(dir string) string { return dir + "/SHA256SUMS" }

// fingerprint returns the path of the file that stores a release's fingerprint from the time it was unpacked.
func fingerprint(dir string) string { return dir + ".tree" }

// readReleases parses the identity of each release tree and its changes since it was unpacked.
func readReleases(s State, a scriptOutput, o *Observed) error {
	digests := a.sums()
	for _, f := range a.rows("releases", 2) {
		digest, ok := digests[sums(f[0])]
		if !ok {
			continue
		}
		r := ObservedRelease{Digest: digest, Altered: f[1] != ""}
		if data, err := base64.StdEncoding.DecodeString(f[1]); err == nil {
			r.Changes = treeChanges(string(data))
			if i := slices.IndexFunc(s.Releases, func(want Release) bool { return want.Dir() == f[0] && len(want.Tools) > 0 }); i >= 0 {
				r.StaleTools, r.Altered = readTools(s.Releases[i], a, string(data))
			}
		}
		o.Releases[f[0]] = r
	}
	return nil
}

// treeChanges parses the output of comm for two fingerprints, in which lines from the second one start with a
// tab. A directory that exists in both is omitted, because the changed entry inside it is listed instead.
func treeChanges(lines string) []string {
	was, is := map[string]bool{}, map[string]bool{}
	changed := map[string]string{}
	for line := range strings.Lines(lines) {
		line, added := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "\t")
		f := strings.Split(line, "\t")
		if len(f) != 7 || f[0] == "" {
			continue
		}
		if added {
			is[f[0]] = true
		} else {
			was[f[0]] = true
		}
		changed[f[0]] = f[1]
	}
	var all []string
	for _, name := range slices.Sorted(maps.Keys(changed)) {
		switch {
		case !is[name]:
			all = append(all, name+" is missing")
		case !was[name]:
			all = append(all, name+" was added")
		case changed[name] != "d":
			all = append(all, name+" was modified")
		}
	}
	return all
}

func (d *differ) releases() {
	for _, r := range d.want.Releases {
		is, ok := d.is.Releases[r.Dir()]
		step := Step{Phase: Stage, Kind: "release", Target: r.Name + " " + r.Version, Detail: r.Dir(), release: &r}
		switch {
		case !ok:
			step.Action = Create
			d.add(step)
		case is.differs(r):
			step.Action, step.Detail = Change, "modified manually: "+r.Dir()
			d.add(step)
		}
		d.tools(r, !ok || is.differs(r))
	}
}

// differs reports whether the tree belongs to a different release or has been modified.
func (is ObservedRelease) differs(r Release) bool { return is.Altered || is.Digest != r.Digest }

func (d *drift) releases() {
	for _, r := range d.want.Releases {
		tree, ok := d.is.Releases[r.Dir()]
		switch {
		case !ok:
			d.add("release", r.Dir(), "missing", r.Name+" "+r.Version)
		case tree.differs(r):
			d.add("release", r.Dir(), strings.TrimSpace("modified manually "+FormatList(tree.Changes)), r.Name+" "+r.Version)
		default:
			d.tools(r)
		}
		switch link := d.is.Links[r.Link()]; link {
		case r.Dir():
		case "":
			d.add("link", r.Link(), "missing", "a link to "+r.Dir())
		default:
			d.add("link", r.Link(), "points to "+link, "a link to "+r.Dir())
		}
	}
}

func (s Step) releaseCommand(size packSize) string {
	if s.Action == Remove {
		return "rm -rf -- " + remote.QuoteAll(s.Target, s.Target+".tree", s.Target+".old", partial(s.Target))
	}
	flags := "-xf"
	if size.gzip {
		flags = "-xzf"
	}
	begin := "fresh"
	if size.resumed {
		begin = "resumed"
	}
	words := []string{s.release.Dir(), s.release.Digest, fmt.Sprint(size.bytes), flags, begin}
	if size.remotePath != "" {
		words = append(words, size.remotePath)
	}
	return "unpack " + remote.QuoteAll(words...)
}
