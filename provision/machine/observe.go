package machine

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"weir/provision/remote"
)

// Observe collects the actual state of everything in s. It takes one round trip and changes nothing.
func Observe(ctx context.Context, r remote.Runner, s State) (Observed, error) {
	seen, err := ObserveTogether(ctx, r, s)
	if err != nil {
		return Observed{}, err
	}
	return seen[0], nil
}

// observePrelude collects the facts that do not depend on the state. It prefers shell builtins, because each
// process costs about 1 ms on a small machine and the script runs on every preview. The size of the output is
// limited by the receiver.
const observePrelude = `export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
row() { printf '%s' "$1"; shift; printf '\t%s' "$@"; printf '\n'; }
entry() { # PATH, in base64 where its characters are not plain
  case $1 in *[!A-Za-z0-9._/@:+-]*) row encoded "$(printf '%s' "$1" | base64 -w0)" ;; *) row found "$1" ;; esac
}
entries() { # DIR: what is directly in it
  n=0
  for f in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    if [ -e "$f" ] || [ -L "$f" ]; then entry "$f"; n=$((n + 1)); fi
    if [ "$n" -eq 1000 ]; then break; fi
  done
}
echo @facts
release=/etc/os-release
[ -r "$release" ] || release=/usr/lib/os-release
while IFS='=' read -r k v || [ -n "$k" ]; do
  case $k in ID|ID_LIKE|VERSION_ID) row "$k" "$v" ;; esac
done <"$release"
while read -r k v _; do
  case $k in MemTotal:) row memory "$v"; break ;; esac
done </proc/meminfo
row arch "$(uname -m)"
row clock "$(date +%s)"
read -r up _ </proc/uptime && row uptime "${up%.*}"
[ -d /run/systemd/system ] && row systemd yes
[ -w /proc/sys/vm/swappiness ] || row container yes
for c in apt-get dnf yum zypper pacman; do
  if command -v "$c" >/dev/null; then row packages "$c"; fi
done
echo @manifests
set --
for f in ` + ManifestDir + `/*.json; do
  if [ -f "$f" ]; then printf '%s\n' "$f"; set -- "$@" "$f"; fi
done
[ $# -eq 0 ] || { sed -s '1F;s/^/\t/' -- "$@"; echo; } # the last one may end in the middle of a line
`

// ObserveScript returns the read-only script that Observe runs.
func ObserveScript(s State) string {
	var b strings.Builder
	b.WriteString(observePrelude)
	observePackages(&b, s)
	observeUsers(&b, s)
	observePaths(&b, s)
	observeReleases(&b, s)
	observeServices(&b, s)
	observeDropIns(&b, s)
	observeRestartChecks(&b, s)
	observeServers(&b, s)
	observeSysctls(&b, s)
	observeSpace(&b, s)
	observeMounts(&b, s)
	observeReserve(&b, s)
	if len(s.Requires.Files) > 0 {
		fmt.Fprintf(&b, "echo @absent\nfor f in %s; do if [ ! -s \"$f\" ]; then row \"$f\" absent; fi; done\n", remote.QuoteAll(s.Requires.Files...))
	}
	observeJava(&b, s)
	b.WriteString("echo @end\n")
	return b.String()
}

func unique(paths []string) []string {
	slices.Sort(paths)
	return slices.Compact(paths)
}

// observeSpace queries the available space, as shown by df, on the file system that contains or will contain
// each path.
func observeSpace(b *strings.Builder, s State) {
	if len(s.Requires.Space) == 0 {
		return
	}
	paths := make([]string, len(s.Requires.Space))
	for i, sp := range s.Requires.Space {
		paths[i] = sp.Path
	}
	fmt.Fprintf(b, `echo @places
set --
for path in %s; do
  p=$path
  while [ ! -d "$p" ]; do p=${p%%/*}; p=${p:-/}; done
  row "$path" "$p"
  set -- "$@" "$p"
done
echo @space
stat -f --printf='%%n\t%%a\t%%S\n' -- "$@" 2>/dev/null
`, remote.QuoteAll(paths...))
}

// AllFiles returns s.Files plus the files that weir derives from the state.
func (s State) AllFiles() []File {
	return append(slices.Clip(s.Files), s.sysctlFiles()...)
}

// PendingPath returns the path of the marker for a service that has not been restarted since a watched file
// changed. The marker is on a tmpfs, because a reboot restarts the service with the current files anyway.
func PendingPath(unit string) string { return "/run/weir/restart/" + unit }

// StartedPath returns the file whose modification time is when weir last started a unit. A reboot removes it.
func StartedPath(unit string) string { return "/run/weir/started/" + unit }

// Digest returns the hex SHA-256 of content.
func Digest(content string) string {
	d := sha256.Sum256([]byte(content))
	return hex.EncodeToString(d[:])
}
