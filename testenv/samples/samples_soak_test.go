//go:build soak

package samples

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"image"
	"image/draw"
	"image/png"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"weir/jobs/popularity/web/webtest"
	"weir/provision/release"
	"weir/testenv"
)

var update = flag.Bool("update", false, "rewrite the samples, the recording and the picture")

const (
	stack         = "readme"
	subnet        = "172.30.143.0/24"
	dashboardFile = "../../docs/images/dashboard.png"
	// The README shows the plan for the edit from oldSetting to newSetting.
	oldSetting, newSetting = "queued.max.requests: 500", "queued.max.requests: 1000"
	// history is how long the cluster runs before the picture is taken, to fill most of the dashboard's five minutes.
	history = 4 * time.Minute
	// pageTimeout bounds the wait for the dashboard's graphs.
	pageTimeout = time.Minute
)

// Three nodes share this host, and the dashboard has only minutes of data.
var forOneHost = strings.NewReplacer(
	"    kafka:\n", "    kafka:\n      heap: 384m\n      jvmOptions: -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile="+testenv.SharedDir+"/kafka-4.4.0.jsa\n",
	"monitoring: {", "monitoring: {interval: 10s, allow: ["+subnet+"], ",
)

// planDetails matches the lines that the README omits, such as the steps for db-2 and db-3, which repeat the steps for db-1.
var planDetails = regexp.MustCompile(`(?m)(^  db-[23]\n(    .*\n)+|^  note: .*\n|^      (---|\+\+\+|@@| ).*\n|^    (create mark|at the end|\d\.|.*if needed:) .*\n)+`)

func TestSamples_MatchRealCluster_Soak(t *testing.T) {
	if !strings.Contains(stackFile.read(t), newSetting) {
		t.Fatalf("the README's stack file lacks %q", newSetting)
	}
	changed := forOneHost.Replace(stackFile.read(t))
	w := newWorkstation(t, changed)
	w.declare(t, strings.Replace(changed, newSetting, oldSetting, 1))
	w.ops(t, 0, "up", "--yes", "--no-verify") // its check `access` would cause failed authentications
	installed := time.Now()
	stopTraffic := w.traffic(t)

	w.declare(t, changed)
	plan.check(t, planDetails.ReplaceAllString(text(w.ops(t, 0, "preview")), ""))
	up := w.ops(t, 0, "up", "--yes", "--no-verify")
	receipt.check(t, regexp.MustCompile(`(?m)^receipt: .*\n`).FindString(text(up)))
	if *update {
		write(t, recordingFile, animate("ops up restarts three brokers, one at a time", up))
		time.Sleep(time.Until(installed.Add(history)))
		t.Run("dashboard", func(t *testing.T) { write(t, dashboardFile, dashboard(t, w.machines[0].Address)) })
	}
	w.checkRestartMetrics(t)
	verify.check(t, text(w.ops(t, 0, "verify")))
	w.checkRejectionsAreCounted(t)
	stopTraffic()

	if _, err := w.machines[2].Exec(t.Context(), "systemctl", "stop", "weir-kafka.service"); err != nil {
		t.Fatal(err)
	}
	status.check(t, text(w.ops(t, 10, "status")))
	doctor.check(t, text(w.ops(t, 10, "doctor")))
}

// check compares the sample with the output, or replaces it.
func (s sample) check(t *testing.T, output string) {
	t.Helper()
	before, shown, after := s.split(t)
	if *update {
		write(t, s.page, before+output+after)
	} else if s == receipt {
		if err := errors.Join(checkReceipt(shown), checkReceipt(output)); err != nil {
			t.Error(err)
		}
	} else if stale := unmatched(shown, output); len(stale) > 0 {
		t.Errorf("the sample %q has lines that ops does not print; run `make samples`:\n%s", s.name, strings.Join(stale, "\n"))
	}
}

func write(t *testing.T, path, content string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

// workstation is a home directory with SSH keys for the machines, and a project in ~/kafka.
type workstation struct {
	home, bin, cache string
	machines         []testenv.Machine
}

// newWorkstation starts a bare machine for each one that the stack file declares.
func newWorkstation(t *testing.T, file string) workstation {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	w := workstation{home: t.TempDir()}
	var err error
	w.bin, err = filepath.Abs("../../bin")
	must(err)
	w.cache, err = release.DefaultDir()
	must(err)
	_, err = testenv.Sweep(t.Context(), stack) // clean up after a killed run
	must(err)
	t.Cleanup(func() {
		_, err := testenv.Sweep(context.WithoutCancel(t.Context()), stack)
		must(err)
	})
	keys := t.TempDir()
	for _, m := range regexp.MustCompile(`name: (\S+), address: ([\d.]+)`).FindAllStringSubmatch(file, -1) {
		spec := testenv.Spec{Stack: stack, Name: m[1], Subnet: subnet, Address: m[2], KeysDir: keys, Shared: release.Shared(), Disposable: true}
		machine, err := testenv.Ensure(t.Context(), spec, nil)
		must(err)
		w.machines = append(w.machines, machine)
	}
	for to, from := range map[string]string{".ssh/id_ed25519": w.machines[0].PrivateKeyFile, ".ssh/known_hosts": w.machines[0].KnownHosts} {
		content, err := os.ReadFile(from)
		must(err)
		must(os.MkdirAll(filepath.Dir(filepath.Join(w.home, to)), 0o700))
		must(os.WriteFile(filepath.Join(w.home, to), content, 0o600))
	}
	must(os.Mkdir(filepath.Join(w.home, "kafka"), 0o755))
	w.ops(t, 0, "init", stack, "--user", "root", "--machine", w.machines[0].Address) // for Pulumi.yaml
	return w
}

// declare replaces the cluster in the stack file, and keeps the salt that ops has added.
func (w workstation) declare(t *testing.T, file string) {
	t.Helper()
	path := filepath.Join(w.home, "kafka", "Pulumi."+stack+".yaml")
	old, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	write(t, path, regexp.MustCompile(`(?m)^encryptionsalt: .*\n`).FindString(string(old))+file)
}

// command returns a command that runs ops as it is installed: from the PATH, with the stack selected.
func (w workstation) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(w.bin, "ops"), args...)
	cmd.Args[0], cmd.Dir = "ops", filepath.Join(w.home, "kafka")
	cmd.Env = append(os.Environ(), "HOME="+w.home, "PATH="+w.bin+":"+os.Getenv("PATH"), "WEIR_CACHE="+w.cache, "WEIR_ROOT=",
		"PULUMI_STACK="+stack, "NO_COLOR=1", "SSH_AUTH_SOCK=")
	return cmd
}

// ops runs a command, and returns it and its output as a terminal shows them.
func (w workstation) ops(t *testing.T, code int, args ...string) []line {
	t.Helper()
	cmd := w.command(t.Context(), args...)
	out, err := cmd.StdoutPipe()
	if err == nil {
		cmd.Stderr = cmd.Stdout
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	began, lines := time.Now(), []line{{text: "$ ops " + strings.Join(args, " ")}}
	t.Log(lines[0].text)
	local := strings.NewReplacer(w.home, "~", w.cache, "~/.cache/weir", w.bin, "/usr/lib/weir")
	for scanner := bufio.NewScanner(out); scanner.Scan(); {
		l := line{time.Since(began), local.Replace(scanner.Text())}
		t.Logf("%6.2f %s", l.at.Seconds(), l.text)
		lines = append(lines, l)
	}
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != code {
		t.Fatalf("%s: got %v, want exit code %d", lines[0].text, err, code)
	}
	return lines
}

// progress matches the lines that ops prints while it waits, which a terminal would overwrite.
var progress = regexp.MustCompile(`^ *[\dm.]+s `)

// text joins the lines, without the progress reports.
func text(lines []line) string {
	var all strings.Builder
	for _, l := range lines {
		if !progress.MatchString(l.text) {
			all.WriteString(l.text + "\n")
		}
	}
	return all.String()
}

// traffic produces and consumes up to 190 records a second, so that the dashboard has something to show.
func (w workstation) traffic(t *testing.T) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	producer := w.command(ctx, "console", "producer", "orders")
	consumer := w.command(ctx, "exec", "db-1", "--root", "--timeout", "20m", "--", "/opt/weir/kafka/current/bin/kafka-console-consumer.sh --topic orders "+
		"--group billing --bootstrap-server "+w.machines[0].Address+":9091 --consumer.config /etc/weir/kafka/login.properties >/dev/null")
	records, err := producer.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	for _, cmd := range []*exec.Cmd{producer, consumer} {
		var stderr strings.Builder
		cmd.Stderr = &stderr
		running.Go(func() {
			if err := cmd.Run(); ctx.Err() == nil {
				t.Errorf("%v exited early: %v\n%s", cmd.Args, err, &stderr)
			}
		})
	}
	running.Go(func() {
		tick := time.NewTicker(time.Second)
		defer tick.Stop()
		for second := 0.0; ctx.Err() == nil; second++ {
			batch := strings.Repeat(fmt.Sprintf("%0200.0f\n", second), int(120+70*math.Sin(second/15)))
			if _, err := io.WriteString(records, batch); err != nil {
				return // the producer has exited
			}
			<-tick.C
		}
	})
	stop = func() { cancel(); running.Wait() }
	t.Cleanup(stop)
	return stop
}

// dashboard returns a PNG image of the first two rows. The others need hours of data.
func dashboard(t *testing.T, address string) string {
	b := webtest.Open(t, 1360, address)
	for _, timeRange := range []string{"7d", "1d", "6h", "1h", "5m"} {
		b.Navigate("about:blank") // a new fragment would reload the page in the background
		b.Navigate("http://" + address + ":9090/consoles/weir.html#" + timeRange)
		b.Await(pageTimeout, "document.body.dataset.state === 'live'")
		checkGraphs(t, b, timeRange)
	}
	height, err := strconv.Atoi(b.Value("document.querySelectorAll('section')[2].offsetTop"))
	if err != nil {
		t.Fatal(err)
	}
	screen, err := png.Decode(bytes.NewReader(b.Screenshot()))
	if err != nil {
		t.Fatal(err)
	}
	top := image.NewRGBA(image.Rect(0, 0, screen.Bounds().Dx(), height))
	draw.Draw(top, top.Bounds(), screen, image.Point{}, draw.Src)
	var picture strings.Builder
	if err := png.Encode(&picture, top); err != nil {
		t.Fatal(err)
	}
	return picture.String()
}
