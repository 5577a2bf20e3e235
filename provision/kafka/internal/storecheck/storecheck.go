// Package storecheck validates key stores and trust stores on a machine, with the Kafka release and the Java runtime that will
// load them. A check in Go would accept files that Java rejects, and the renewal timer has to work without ops.
//
// The checker is the Java source in this directory. Each machine compiles it once per boot.
package storecheck

import (
	"context"
	"embed"
	"fmt"
	"path"
	"strings"
	"sync"

	"weir/provision/kafka/internal/javasource"
	"weir/provision/kafka/security/raftcert"
	"weir/provision/remote"
	"weir/provision/remote/reply"
)

// CacheDir holds the compiled checker and its temporary files. It is in memory, because those include private keys.
const CacheDir = "/run/weir/storecheck"

// SourceFile is the name that the file with [Source] must have.
const SourceFile = "StoreCheck.java"

// NoCompiler is the exit code of store_check on a Java runtime without the module jdk.compiler. The packages of Linux
// distributions have it, even the headless JREs.
const NoCompiler = 4

//go:embed *.java
var sources embed.FS

// Source returns the checker as one Java file.
func Source() string { return source() }

var source = sync.OnceValue(func() string { return javasource.Join(sources, "*.java") })

// Checker checks the nodes of one machine.
type Checker struct {
	// Home is the directory of the Kafka release.
	Home string
	// CopyDir is the directory in which weir keeps copies of the user's own stores.
	CopyDir string
	// Units are the paths of the nodes' unit files. A file that the machine does not have is ignored.
	Units []string
}

// function gives Java two minutes for each step, which takes seconds: a checker that hangs would stop all renewals.
const function = `mkdir -p %[1]s
work=$(mktemp -d %[1]s/work.XXXXXX) || exit 1
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
store_check() { # MODE SOURCE: prints the findings, and fails only if it could not check
  jvm='timeout 120 java -Xmx96m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData'
  jars=$(printf '%%s:' %[2]s/libs/kafka-clients-*.jar %[2]s/libs/slf4j-api-*.jar)
  classes=%[1]s/$(sha256sum <"$2" | cut -c1-32)
  if [ ! -d "$classes" ]; then
    mkdir "$work/classes"
    if ! $jvm -m jdk.compiler/com.sun.tools.javac.Main -source 11 -target 11 -proc:none -cp "${jars%%:}" -d "$work/classes" "$2" >"$work/errors" 2>&1; then
      if grep -q 'jdk.compiler not found' "$work/errors"; then return %[6]d; fi
      tail -n 5 "$work/errors" >&2
      return 1
    fi
    mv -T "$work/classes" "$classes" 2>/dev/null || true # a concurrent run was faster
  fi
  if systemctl is-active --quiet %[3]s 2>/dev/null || [ -n "${peers_run:-}" ]; then running=true; else running=false; fi
  raft_loaded "$work" %[3]s
  $jvm -cp "$jars$classes" StoreCheck "$1" "$work" %[4]s "$running" %[5]s 2>"$work/errors" || { grep -v '^SLF4J' "$work/errors" | head -n 2 >&2; return 1; }
}
`

// Function returns shell code that creates the private directory $work, and defines store_check MODE SOURCE-FILE. StoreCheck.java
// describes the modes and the output. If $peers_run is set, new stores must work with the old ones even while the nodes are stopped.
func (c Checker) Function() string { return c.function(remote.Quote(c.Home)) }

// function takes the directory of the release as a shell word.
func (c Checker) function(home string) string {
	var names []string
	for _, unit := range c.Units {
		names = append(names, path.Base(unit))
	}
	return raftcert.LoadedFunction + fmt.Sprintf(function, CacheDir, home, remote.QuoteAll(names...), remote.Quote(c.CopyDir), remote.QuoteAll(c.Units...), NoCompiler)
}

// script brings its own source, so that it also works on a machine that an earlier version of weir set up.
func (c Checker) script(mode, home string) string {
	return "export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\numask 022\n" + c.function(home) +
		fmt.Sprintf("cat >\"$work/%[1]s\" <<'END_OF_SOURCE'\n%[2]sEND_OF_SOURCE\ncheck() { store_check %[3]s \"$work/%[1]s\"; }\n", SourceFile, Source(), mode)
}

// Precheck returns the script of a [machine.Precheck], which uses the plan's release instead of Home. It refuses only for a
// finding: if the checker itself fails, the gates still protect the cluster, and verify reports the failure.
func (c Checker) Precheck() string {
	return c.script("plan", `"$release"`) + `ln -s "$staged" "$work/staged"
check >"$work/findings" || exit 0
[ -s "$work/findings" ] || exit 0
cut -f2- "$work/findings" | head -n 10 | cut -c1-1000 >&2
echo 'hint: correct the file or its settings (docs/clients.md#certificates-in-files)' >&2
exit 1
`
}

// Report is the result of [Checker.Verify]. Each finding names the file, the cause and the listeners.
type Report struct {
	// Installed has the reasons why a node would not start, or not rejoin the cluster, with the stores that it is configured with.
	Installed []string
	// Rejected has the reasons why renewed files have not replaced their copies.
	Rejected []string
	// Unsupported is true if nothing was checked because Java has no compiler.
	Unsupported bool
}

// maxReportBytes is far more than a finding for every listener.
const maxReportBytes = 256 << 10

// Verify checks that the machine's nodes could restart with the files that are on disk now. It changes none of them.
func (c Checker) Verify(ctx context.Context, r remote.Runner) (report Report, err error) {
	text := c.script("verify", remote.Quote(c.Home)) + fmt.Sprintf("check || { [ $? = %d ] && echo unsupported; } || exit 1\necho end\n", NoCompiler)
	result, err := r.Run(ctx, remote.Script{Step: "check key stores", Text: text, Root: true, Limit: maxReportBytes})
	if err != nil {
		return report, err
	}
	lines, err := reply.Lines(result.Stdout, "end")
	for _, line := range lines {
		// The command is marked here, because the checker's source is also a file on the machines.
		line = strings.ReplaceAll(line, "run ops up first", "run `ops up` first")
		switch kind, cause, _ := strings.Cut(line, "\t"); kind {
		case "installed":
			report.Installed = append(report.Installed, remote.Plain(cause))
		case "new":
			report.Rejected = append(report.Rejected, remote.Plain(cause))
		case "unsupported":
			report.Unsupported = true
		}
	}
	return report, err
}
