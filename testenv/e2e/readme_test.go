package e2e

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"weir/testenv"
)

const (
	readmeStack   = "e2e-readme"
	readmeNetwork = "172.30.122."

	maxFirstUpLines     = 200
	maxDiagnosticsLines = 35
	maxUnchangedLines   = 40
)

// uncountedLines matches the lines whose number depends on the speed of the host.
var uncountedLines = regexp.MustCompile(`(?m)^(@ .*|.* elapsed\).*)\n`)

// transientLines matches the progress of a refresh, which a terminal shows in place, and the warning about the tests'
// language host.
var transientLines = regexp.MustCompile(`(?m)^( ~ .* refresh|.*using pulumi-language-go from).*\n`)

// readme follows the README's pulumi up, with the default stack file under other names and addresses.
type readme struct{ project }

func testReadme_PulumiUp(t *testing.T) {
	r := readme{newProject(t, readmeStack).withContainers(t, "readme-", 3).withEnv("WEIR_SLOW=" + busyHost)}
	r.rewrite(t, "../../docs/examples/Pulumi.local.yaml", "172.30.77.", readmeNetwork, "weir-", "readme-",
		"    machines:", "    containers: {subnet: "+readmeNetwork+"0/24}\n    machines:")
	step(t, "install", r.install)
	step(t, "ops verify", r.verify)
	step(t, "no changes", r.updateWithoutChanges)
	step(t, "preview of a replacement", r.previewReplacement)
	step(t, "rolling restart", r.restart)
	step(t, "power failure", r.bootWithEmptyBroker)
	step(t, "destroy", r.destroy)
}

// rewrite writes the stack file from a file and pairs of replacements.
func (r readme) rewrite(t *testing.T, from string, pairs ...string) {
	t.Helper()
	text, err := os.ReadFile(from)
	if err != nil {
		t.Fatal(err)
	}
	r.setFile(t, strings.NewReplacer(pairs...).Replace(string(text)))
}

func (r readme) install(t *testing.T) {
	out := r.shell(t, 0, "pulumi stack select --create "+readmeStack+" && pulumi up --yes").stdout
	_, update, _ := strings.Cut(out, "\nUpdating (")
	_, diagnostics, _ := strings.Cut(update, "\nDiagnostics:")
	diagnostics, _, _ = strings.Cut(diagnostics, "\nOutputs:")
	wantAll(t, diagnostics, "the checks passed", "2 jobs running")
	if got := strings.Count(diagnostics, "\n"); got > maxDiagnosticsLines {
		t.Errorf("got %d lines of diagnostics, want at most %d", got, maxDiagnosticsLines)
	}
	if got := strings.Count(uncountedLines.ReplaceAllString(out, ""), "\n"); got > maxFirstUpLines {
		t.Errorf("got %d lines, want at most %d", got, maxFirstUpLines)
	}
	wantAll(t, r.shell(t, 0, "ops runs show last").stdout, "/myid")
	wantAll(t, strings.ReplaceAll(r.shell(t, 0, "pulumi stack output --json").stdout, readmeNetwork, "NET."),
		`"bootstrapServers": "NET.11:9092,NET.12:9092,NET.13:9092"`, `"rankingUrl": "http://NET.12:9480/"`, `"dashboardUrl": "http://NET.11:9090/consoles/weir.html"`)
}

func (r readme) verify(t *testing.T) {
	wantAll(t, r.shell(t, 0, "ops verify --exit-when-healthy").stdout, "2 of 2 followers", "2 jobs running", "is healthy")
}

func (r readme) updateWithoutChanges(t *testing.T) {
	out := r.shell(t, 0, "pulumi up --yes --skip-preview --expect-no-changes").stdout
	out = transientLines.ReplaceAllString(uncountedLines.ReplaceAllString(out, ""), "")
	if got := strings.Count(out, "\n"); got > maxUnchangedLines {
		t.Errorf("got %d lines, want at most %d:\n%s", got, maxUnchangedLines, out)
	}
	wantAll(t, r.shell(t, 0, "ops repair --dry-run").stdout, "no changes")
	wantAll(t, r.shell(t, 0, "ops up --yes --no-verify").stdout, "no changes")
}

// The new container does not exist yet, and the old one is still serving under its broker ID.
func (r readme) previewReplacement(t *testing.T) {
	const old, successor = "name: readme-3, address: " + readmeNetwork + "13", "name: readme-4, replaces: readme-3, address: " + readmeNetwork + "14"
	r.rewrite(t, r.filePath(), old, successor)
	wantAll(t, r.shell(t, 0, "ops preview").all(), "Machine readme-4")
	r.rewrite(t, r.filePath(), successor, old)
}

func (r readme) restart(t *testing.T) {
	invocation := func(name string) string {
		return on(t, testenv.Machine{Stack: readmeStack, Name: name}, "systemctl show -p InvocationID weir-kafka.service")
	}
	before := map[string]string{}
	for _, name := range []string{"readme-1", "readme-2", "readme-3"} {
		before[name] = invocation(name)
	}
	r.rewrite(t, r.filePath(), "config: {", "config: {queued.max.requests: 1000, ")
	out := r.shell(t, 0, "pulumi up --yes").stdout
	wantAll(t, out, "rolling restart order", "receipt: ", "the checks passed")
	r.wantReceipt(t)
	for name, was := range before {
		if invocation(name) == was {
			t.Errorf("%s: got the same broker process, want a restart", name)
		}
	}
}

// bootWithEmptyBroker starts the empty broker first. Unchecked, it would lead every partition, and the others would truncate their logs.
// The others also lose the ends of the calculator's input and, to a lesser extent, of its snapshot topic.
func (r readme) bootWithEmptyBroker(t *testing.T) {
	l := newLedger("numbers", []string{readmeNetwork + "12:9092", readmeNetwork + "13:9092"}, loadConfig())
	visits, intact := visitTopic{l.brokers, behaviorTopic}, outage{l, r.machines[1:]}
	shorten := intact.shortenLater(t, behaviorTopic+"-?")
	visits.count(t, 0, "lost")
	shorten += intact.shortenLater(t, behaviorTopic+".popularity-0")
	visits.send(t, 0, "lost-twice")
	o := newOutage(t, r.machines, l, 3)
	before := visits.count(t, 1, "last")
	o.cut(t, map[int]string{0: emptyDirectory, 1: shorten + beforeCheckpoint, 2: shorten + beforeCheckpoint}, 1, 2)
	o.awaitISR(t, 3)
	o.check(t)
	r.wantTotalsKept(t, visits, before)
	r.awaitOps(t, 0, "ok", "verify", "--only", "partitions")
	r.mustOps(t, 0, "topic", "elect", "--yes") // Kafka would take five minutes to return the leadership
	r.verify(t)
}

// beforeCheckpoint makes the demo's lost records later than the high-watermark checkpoint. Otherwise, the brokers would
// wait two minutes for a complete replica.
const beforeCheckpoint = `sed -i -E 's/^(` + behaviorTopic + `[^ ]* [0-9]+) [0-9]+$/\1 0/' replication-offset-checkpoint`

// wantTotalsKept checks that the calculator counts again without any command, and has lost no visit.
func (r readme) wantTotalsKept(t *testing.T, visits visitTopic, before publishedVisits) {
	after := visits.count(t, 0, "new")
	for page, n := range before.pages {
		if after.pages[page] < n {
			t.Errorf("page %s: got %d visits, want at least %d", page, after.pages[page], n)
		}
	}
	r.awaitOps(t, 0, "was truncated, and counting continued", "top")
}

func (r readme) destroy(t *testing.T) {
	r.shell(t, 0, "pulumi destroy --yes --skip-preview")
	if left := removeContainers(t, readmeStack); len(left) > 0 {
		t.Errorf("after pulumi destroy: got %v, want no containers or networks", left)
	}
}
