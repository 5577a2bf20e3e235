package preflight

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/machine"
	"weir/provision/machine/mount"
	"weir/provision/remote"
	"weir/provision/remote/reply"
)

// probeResult holds the parsed output of the probe script. The output is untrusted: numbers and addresses are
// validated, and anything that was not requested is ignored.
type probeResult struct {
	// minOffset and maxOffset bound the offset of the machine's clock from the local clock. The machine read
	// its clock at some point between the request and the response.
	minOffset, maxOffset time.Duration

	memory, swap int64 // in bytes
	// files is the highest open file limit that a service can get.
	files int
	// java is the path of the java command, or empty if there is none. javaVersion is the version that it
	// reports.
	java, javaVersion string
	// noCompiler is true if that Java is known not to have the module jdk.compiler.
	noCompiler bool
	// missingTools lists the required tools that are not installed.
	missingTools []string
	mounts       mount.Table
	addresses    []netip.Addr
	// paths maps each requested path to its nearest existing directory, with symlinks resolved.
	paths map[string]string
	// nonPartitionDirs maps each log directory to the subdirectories that would prevent a broker from starting.
	nonPartitionDirs map[string][]string
	// names maps each host name to its addresses. The list is empty if the name does not resolve.
	names map[string][]netip.Addr
	// synchronised is systemd's NTPSynchronized property: "yes", "no", or empty if unknown.
	synchronised string
	// timekeepers are the active time synchronization units.
	timekeepers []string
	// unsupported lists the directives that systemd does not know.
	unsupported []string
	// boot lists the sysctl.d files, in the order in which they were reported.
	boot []bootFile
}

// parseProbe parses the output of the probe script for s.
func parseProbe(output *reply.Recorder, s Subject) (probeResult, error) {
	a := probeResult{paths: map[string]string{}, nonPartitionDirs: map[string][]string{}, names: map[string][]netip.Addr{}}
	lines, err := output.Lines("end")
	if err != nil {
		return a, err
	}
	timed := false
	requested := sorted(s.data(), s.logs(), s.programs(), s.written(), s.names())
	for _, line := range lines {
		f := reply.Fields(line)
		switch {
		case len(f) < 2:
		case f[0] == "clock":
			timed = true
			a.minOffset, a.maxOffset, err = output.Offset(f[1])
		case f[0] == "memory" && len(f) == 3:
			err = a.readMemory(f[1], f[2])
		case f[0] == "files":
			a.readFiles(f[1])
		case f[0] == "java" && len(f) == 3:
			a.java, a.javaVersion = reply.Clip(f[1]), reply.Clip(f[2])
		case f[0] == "nomodule" && f[1] == "jdk.compiler":
			a.noCompiler = true
		case f[0] == "lacks" && slices.Contains(tools, f[1]):
			a.missingTools = append(a.missingTools, f[1])
		case f[0] == "unsupported":
			a.unsupported = append(a.unsupported, reply.Clip(f[1]))
		case f[0] == "mount":
			a.mounts.Add(f[1])
		case f[0] == "address":
			a.addresses = append(a.addresses, addresses(f[1:])...)
		case f[0] == "path" && len(f) == 3 && slices.Contains(requested, f[1]) && path.IsAbs(f[2]):
			a.paths[f[1]] = path.Clean(f[2])
		case f[0] == "stranger" && len(f) == 3 && slices.Contains(requested, f[1]):
			a.nonPartitionDirs[f[1]] = append(a.nonPartitionDirs[f[1]], reply.Clip(f[2]))
		case f[0] == "name" && slices.Contains(requested, f[1]):
			a.names[f[1]] = addresses(f[2:])
		case f[0] == "boot" && len(f) > 2:
			a.readBoot(f[1], f[2], strings.Join(f[3:], "\t"))
		case f[0] == "synchronised":
			a.readSynchronised(f[1:])
		}
		if err != nil {
			return a, err
		}
	}
	if !timed {
		return a, errors.New("the machine did not report its time")
	}
	return a, nil
}

// offset returns the best estimate of the clock offset and its margin of error.
func (a probeResult) offset() (offset, uncertain time.Duration) {
	uncertain = (a.maxOffset - a.minOffset) / 2
	return a.minOffset + uncertain, uncertain
}

func (a *probeResult) readMemory(key, text string) error {
	kb, err := strconv.ParseInt(text, 10, 50)
	if err != nil || kb < 0 {
		return fmt.Errorf("invalid %s value %q: expected a number of kB", key, text)
	}
	switch key {
	case "MemTotal:":
		a.memory = kb << 10
	case "SwapTotal:":
		a.swap = kb << 10
	}
	return nil
}

// readFiles keeps the lowest of the reported limits. "unlimited" is ignored.
func (a *probeResult) readFiles(text string) {
	n, err := strconv.Atoi(text)
	if err == nil && n > 0 && (a.files == 0 || n < a.files) {
		a.files = n
	}
}

// mountOf returns the file system that contains a requested path.
func (a probeResult) mountOf(requested string) (mount.Mount, bool) {
	dir, reported := a.paths[requested]
	m, found := a.mounts.Of(dir)
	return m, reported && found
}

func (a *probeResult) readSynchronised(fields []string) {
	if fields[0] == "yes" || fields[0] == "no" {
		a.synchronised = fields[0]
	}
	for _, unit := range fields[1:min(len(fields), 10)] {
		if unit != "" {
			a.timekeepers = append(a.timekeepers, reply.Clip(unit))
		}
	}
}

// addresses parses the valid IP addresses in texts and skips the rest.
func addresses(texts []string) []netip.Addr {
	var all []netip.Addr
	for _, text := range texts {
		if ip, err := netip.ParseAddr(text); err == nil {
			all = append(all, ip.Unmap())
		}
	}
	return all
}

func sorted(lists ...[]string) []string {
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all)
}

// tools are the programs that weir's scripts need in addition to the shell. Most are preinstalled as part of
// coreutils, findutils, util-linux, procps and bash.
var tools = []string{
	"awk", "base64", "bash", "comm", "dd", "find", "flock", "getent", "journalctl", "sed", "sha256sum",
	"stat", "sysctl", "systemctl", "tar", "timeout", "useradd",
}

// probePrelude collects the facts that do not depend on the machine's components. It prints the clock first,
// because the arrival time of that line is used to compute the offset. It starts java only if the version or
// the modules are not available from the release file.
const probePrelude = `export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
tab=$(printf '\t')
row() { # FIELD...: a line in one write, as others write at the same time
  line=$1
  shift
  for field do line=$line$tab$field; done
  printf '%s\n' "$line"
}
row clock "$(date +%s.%N)"
while read -r k v _; do
  case $k in MemTotal:|SwapTotal:) row memory "$k" "$v" ;; esac
done </proc/meminfo
row files "$(cat /proc/sys/fs/nr_open)"
while read -r a b c _ hard _; do
  case "$a $b $c" in 'Max open files') row files "$hard" ;; esac
done </proc/1/limits
` + machine.JavaFunction + `find_java java
if [ -n "$java" ]; then
  [ -n "$version" ] || version=$(timeout $((10 * times)) java -version 2>&1 | sed -n 's/.* version "\([^"]*\)".*/\1/p' | head -n 1)
  row java "$java" "$version"
  modules=$(grep -s ^MODULES= "$home/release" || timeout $((10 * times)) java -Xmx32m --list-modules 2>/dev/null)
  case $modules in *jdk.compiler*) ;; *java.base*) row nomodule jdk.compiler ;; esac
fi
sed -n '1,4000s/^/mount\t/p' /proc/self/mountinfo
ip -o address show 2>/dev/null | awk '{ sub("/.*", "", $4); print "address\t" $4 }' | head -n 1000
path() {
  p=$1
  while [ ! -d "$p" ]; do p=${p%/*}; p=${p:-/}; done
  row path "$1" "$(cd -P "$p" && pwd)"
}
logs() { # PATH: directories in it that are no partition's log (LogManager.loadLogs)
  for d in "$1"/*/ "$1"/.[!.]*/; do
    d=${d%/} n=${d##*/}
    case $n in
    ?*-[0-9]*.*-delete | ?*-[0-9]*.*-future | ?*-[0-9]*.*-stray | remote-log-index-cache) continue ;;
    ?*-[0-9]*) case ${n##*-} in '' | *[!0-9]*) ;; *) continue ;; esac ;;
    esac
    [ ! -d "$d" ] || row stranger "$1" "$n"
  done | head -n 20
}
boot() { # REGEXP [ROOT]: each file that sets the kernel at boot, where it really is, and its lines that match
  for f in "${2-}"/etc/sysctl.d/*.conf "${2-}"/run/sysctl.d/*.conf "${2-}"/usr/local/lib/sysctl.d/*.conf "${2-}"/usr/lib/sysctl.d/*.conf "${2-}"/lib/sysctl.d/*.conf; do
    [ -e "$f" ] || continue
    is=$f
    [ ! -L "$f" ] || is=$(readlink -f -- "$f")
    row boot "$f" "$is"
    [ ! -f "$f" ] || grep -nE -- "$1" "$f" | tail -n 100 | while IFS= read -r l; do row boot "$f" "$is" "$l"; done
  done
}
name() { row name "$1" $({ timeout $((5 * times)) getent ahosts "$1" || timeout $((5 * times)) getent hosts "$1"; } | awk '!seen[$1]++ { print $1 }' | head -n 20); }
synchronised() {
  [ -w /proc/sys/vm/swappiness ] || return 0 # a container: its clock is the computer's
  row synchronised "$(timeout $((5 * times)) timedatectl show --property=NTPSynchronized --value 2>/dev/null)" \
    $(systemctl list-units --plain --no-legend --state=active 'chrony*' 'ntp*' 'openntpd*' 'systemd-timesyncd*' 2>/dev/null | awk '{ print $1 }')
}
`

// probeScript returns the read-only script that collects the facts that package machine does not observe. Each
// output line holds a kind followed by tab-separated fields. The script's internal timeouts are multiplied by
// factor.
func (s Subject) probeScript(factor float64) string {
	var b strings.Builder
	fmt.Fprintf(&b, "times=%.0f\n", math.Ceil(factor))
	b.WriteString(probePrelude)
	fmt.Fprintf(&b, "for c in %s; do command -v \"$c\" >/dev/null || row lacks \"$c\"; done\n", strings.Join(tools, " "))
	for _, p := range sorted(s.data(), s.programs(), s.written()) {
		fmt.Fprintf(&b, "path %s\n", remote.Quote(p))
	}
	for _, p := range s.logs() {
		fmt.Fprintf(&b, "logs %s\n", remote.Quote(p))
	}
	if keys := bootKeys(s.combinedState()); keys != "" {
		fmt.Fprintf(&b, "boot %s\n", remote.Quote(keys))
	}
	if used := s.collect(directivesOf); len(used) > 0 {
		fmt.Fprintf(&b, "%sdirectives %s\n", directivesFunction, remote.QuoteAll(used...))
	}
	// Run the potentially slow lookups concurrently. Each line is a single write and short enough not to be
	// interleaved.
	b.WriteString("synchronised &\n")
	for _, n := range s.names() {
		fmt.Fprintf(&b, "name %s &\n", remote.Quote(n))
	}
	b.WriteString("wait\necho end\n")
	return b.String()
}
