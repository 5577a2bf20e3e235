package machine

import (
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/remote"
)

// ReleaseDir holds all releases side by side. Components share it, so that what
// two of them run on is sent and kept once; each has a link of its own, so that
// they switch one after the other.
const ReleaseDir = "/opt/weir/releases"

// Release is versioned software, unpacked at Dir and reached through Link.
type Release struct {
	Name    string
	Version string
	// Digest is the sha256, in hex, of the tree's SHA256SUMS file.
	Digest string
	// Root is the component's directory ("/opt/weir/kafka"): Link is in it.
	Root string
	// Fixed, where it has a key, keeps another version from what this one has written.
	Fixed Fixed
	// Accepts are other versions whose data it goes on with all the same.
	Accepts []string
}

// Dir returns the path of the release's tree.
func (r Release) Dir() string {
	dir := ReleaseDir + "/" + r.Name + "-" + r.Digest[:12]
	if r.Version == r.Digest[:12] { // software of our own is known by its content
		return dir
	}
	return ReleaseDir + "/" + r.Name + "-" + r.Version + "-" + r.Digest[:12]
}

// Link is the symlink that says which release the component runs on.
func (r Release) Link() string { return r.Root + "/current" }

// ObservedRelease is an unpacked release.
type ObservedRelease struct {
	// Digest is the sha256 of its SHA256SUMS file: the release's identity.
	Digest string
	// Altered says that the tree is not as it was unpacked; Changes says how, as far
	// as that is known: "libs/x.jar is missing".
	Altered bool
	Changes []string
}

// Damage says why a manifest is not trusted.
type Damage struct {
	Reason string
	// Cluster is the cluster that the manifest names, where it could be read.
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
  else changes=$(tree "$1" | comm -3 "$1.tree" - 2>/dev/null | head -c 16384 | base64 -w0); fi
  row "$1" "$changes"
}
`)
	var dirs []string
	for _, r := range s.Releases { // components share trees
		dirs = append(dirs, r.Dir())
	}
	for _, dir := range unique(dirs) {
		fmt.Fprintf(b, "release %s\n", remote.Quote(dir))
	}
}

// treeFunction prints a fingerprint of a tree, a line for each thing in it with
// its name, kind, mode, owner, group, size and time: it finds what was changed
// by hand at the cost of a listing, where hashing 56 MB of jars at every look
// would cost a second a machine.
const treeFunction = `tree() { find "$1" -mindepth 1 -printf '%P\t%y\t%m\t%U\t%G\t%s\t%T@\n' | sort; }
`

// sums is the file of a release's tree that has the digests of all others, and is
// known by its own.
func sums(dir string) string { return dir + "/SHA256SUMS" }

// fingerprint is the file that holds what a release's tree was when it was unpacked.
func fingerprint(dir string) string { return dir + ".tree" }

// readReleases reads the identity of each release's tree and how it differs
// from what was unpacked.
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
		}
		o.Releases[f[0]] = r
	}
	return nil
}

// treeChanges reads the output of comm for two fingerprints: lines of the first, and lines
// of the second after a tab. A directory of which only the time changed is left out:
// something in it is listed.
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
			all = append(all, name+" was changed")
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
			step.Action, step.Detail = Change, "altered by hand: "+r.Dir()
			d.add(step)
		}
	}
}

// differs says that the tree is not the release's, or not as it was unpacked.
func (is ObservedRelease) differs(r Release) bool { return is.Altered || is.Digest != r.Digest }

func (d *drift) releases() {
	for _, r := range d.want.Releases {
		tree, ok := d.is.Releases[r.Dir()]
		switch {
		case !ok:
			d.add("release", r.Dir(), "missing", r.Name+" "+r.Version)
		case tree.differs(r):
			d.add("release", r.Dir(), strings.TrimSpace("altered by hand "+Several(tree.Changes)), r.Name+" "+r.Version)
		}
		switch link := d.is.Links[r.Link()]; link {
		case r.Dir():
		case "":
			d.add("link", r.Link(), "missing", "to "+r.Dir())
		default:
			d.add("link", r.Link(), "to "+link, "to "+r.Dir())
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
