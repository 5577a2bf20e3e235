//go:build soak

package e2e

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/workstation/runlog"
	"weir/testenv"
)

// target is a stack under test, together with its machines.
type target struct {
	project
	stack    string
	machines []testenv.Machine
}

// opsProcess is a running ops command that modifies a target.
type opsProcess struct {
	target
	cmd   *exec.Cmd
	res   bytes.Buffer
	ended chan error
}

// logPoll is the interval for polling the run log. It is much shorter than a step, so that few steps are
// missed.
const logPoll = 2 * time.Millisecond

// begin starts ops in the background.
func (g target) begin(t *testing.T, args ...string) *opsProcess {
	t.Helper()
	r := &opsProcess{target: g, cmd: g.command(t.Context(), args...), ended: make(chan error, 1)}
	r.cmd.Stdout, r.cmd.Stderr = &r.res, &r.res
	r.cmd.WaitDelay = time.Second // child processes may keep the pipes open if only ops is killed
	if err := r.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() { r.ended <- r.cmd.Wait() }()
	return r
}

// entries returns the entries that the run has logged so far.
func (r *opsProcess) entries() []runlog.Entry {
	run, entries, err := runlog.In(r.dir, r.stack).Find(runlog.Last)
	if err != nil || run.PID != r.cmd.Process.Pid {
		return nil // this run has no log yet
	}
	return entries
}

// await waits until when returns true or the run exits. In the first case, it describes the run's last log entry.
func (r *opsProcess) await(t *testing.T, when func([]runlog.Entry) bool) (last string, running bool) {
	t.Helper()
	for deadline := time.After(opsTimeout); ; {
		select {
		case <-r.ended:
			return "", false
		case <-deadline:
			_ = r.killAll()
			<-r.ended
			t.Fatalf("ops was still running after %v:\n%s", opsTimeout, r.res.String())
		case <-time.After(logPoll):
		}
		if entries := r.entries(); when(entries) {
			if all := interruptionPoints(entries); len(all) > 0 {
				last = describe(all[len(all)-1])
			}
			return last, true
		}
	}
}

// result returns the output and exit code of a run that has exited.
func (r *opsProcess) result() result {
	return result{stdout: r.res.String(), code: r.cmd.ProcessState.ExitCode()}
}

// interruptionPoints returns the log entries between which a run can be interrupted: work, steps and passed
// gates.
func interruptionPoints(entries []runlog.Entry) []runlog.Entry {
	return slices.DeleteFunc(slices.Clone(entries), func(e runlog.Entry) bool {
		return e.Work == nil && e.Step == nil && (e.Gate == nil || e.Gate.Phase != rollout.Finished)
	})
}

// describe returns a human-readable description of a log entry.
func describe(e runlog.Entry) string {
	switch {
	case e.Step != nil:
		return fmt.Sprintf("%s: %s: %s", e.Resource, e.Step.Machine, e.Step.Step)
	case e.Gate != nil:
		return fmt.Sprintf("%s: %s: %s", e.Resource, cmp.Or(e.Gate.Machine, "cluster"), e.Gate.Gate)
	case e.Work != nil && e.Work.Ended:
		return fmt.Sprintf("%s: end of %s", e.Resource, e.Work.Action)
	case e.Work != nil:
		return fmt.Sprintf("%s: begin of %s", e.Resource, e.Work.Action)
	}
	return "the beginning"
}

// fault abruptly kills a run or something that it depends on.
type fault struct {
	name   string
	inject func(t *testing.T, r *opsProcess)
}

// faults lists all faults, starting with the most common in practice.
var faults = []fault{
	{"ops is killed", func(t *testing.T, r *opsProcess) { // the engine and the provider run in the same process
		if err := r.killAll(); err != nil {
			t.Fatal(err)
		}
	}},
	{"the connections are cut", func(t *testing.T, r *opsProcess) {
		for _, m := range r.machines {
			on(t, m, `for p in $(pgrep -f '^sshd: .*(@|\[priv)'); do kill -KILL "$p" 2>/dev/null || true; done`)
		}
	}},
	{"a machine is rebooted", func(t *testing.T, r *opsProcess) { reboot(t, r.at()) }},
}

func faultOf(t *testing.T, name string) fault {
	t.Helper()
	i := slices.IndexFunc(faults, func(f fault) bool { return f.name == name })
	if i < 0 {
		t.Fatalf("there is no fault %q", name)
	}
	return faults[i]
}

// at returns the machine that the run most recently acted on, defaulting to the first machine.
func (r *opsProcess) at() testenv.Machine {
	for _, e := range slices.Backward(r.entries()) {
		name := ""
		if e.Step != nil {
			name = e.Step.Machine
		} else if e.Gate != nil {
			name = e.Gate.Machine
		}
		if i := slices.IndexFunc(r.machines, func(m testenv.Machine) bool { return m.Name == name }); i >= 0 {
			return r.machines[i]
		}
	}
	return r.machines[0]
}

// reboot power-cycles a machine and waits for sshd to start.
func reboot(t *testing.T, m testenv.Machine) {
	t.Helper()
	if err := m.Kill(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := m.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	eventually(t, m.Name+" lets people log in after its reboot", func() bool {
		_, err := m.Exec(t.Context(), "systemctl", "is-active", "ssh.service")
		return err == nil
	})
}

// endTimeout bounds how long a run may continue after a fault. A run closes an unresponsive connection after
// 35s, and waits for a rebooted broker to finish log recovery.
const endTimeout = 3 * time.Minute

// interrupted runs ops until when returns true, then injects f. It returns the run's result and its last log
// entry before the fault. If the run finishes first, it must succeed, and injected is false.
func (g target) interrupted(t *testing.T, f fault, when func([]runlog.Entry) bool, args ...string) (res result, last string, injected bool) {
	t.Helper()
	r := g.begin(t, args...)
	last, running := r.await(t, when)
	if !running {
		if res = r.result(); res.code != 0 {
			t.Fatalf("ops %s exited with %d before %s:\n%s", strings.Join(args, " "), res.code, f.name, res.all())
		}
		return res, "", false
	}
	f.inject(t, r)
	select {
	case <-r.ended:
	case <-time.After(endTimeout):
		_ = r.killAll()
		<-r.ended
		t.Fatalf("%v after that %s behind %q, ops was still at work:\n%s", endTimeout, f.name, last, r.res.String())
	}
	return r.result(), last, true
}

// wantResumed runs up to complete an interrupted run, then checks that there is nothing left to do.
func (g target) wantResumed(t *testing.T) {
	t.Helper()
	first := g.mustOps(t, 0, "up", "--yes", "--stack", g.stack, "--no-verify")
	r := g.mustOps(t, 0, "up", "--yes", "--stack", g.stack, "--no-verify")
	wantAll(t, r.stdout, "no changes, checked in")
	if t.Failed() {
		t.Logf("the up before that said:\n%s", first.all())
	}
	for _, m := range g.machines {
		if left := on(t, m, `find / -xdev \( -name '.weir-new.*' -o -name '.new-*' -o -name '*.tree.new' -o -path '/opt/weir/*.old' -o -path '/run/weir/restart/*' \) -not -path '/proc/*'; ls -A /var/lib/weir/aside 2>/dev/null || true`); left != "" {
			t.Errorf("what was interrupted left on %s:\n%s", m.Name, left)
		}
	}
}

// smallStack is the config of a complete single-machine cluster.
const smallStack = `config:
  weir:cluster:
    machines:
      - {name: {{.machine.Name}}, address: {{.machine.Address}}, hostKey: {{.machine.HostKey}}}
    ssh: {privateKeyFile: {{.machine.PrivateKeyFile}}}
    zookeeper: {heap: 128m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"}
    kafka: {allowAnonymous: true,
      heap: 256m, config: {queued.max.requests: {{.queued}}, log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3}, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"}
    topics:
      - {name: clicks, partitions: 1, replicationFactor: 1}
    jobs:
      - {name: popularity, kind: popularity, machine: {{.machine.Name}}, topic: clicks}
`

const smallName = "small"

// newSmall returns a target for a single-machine cluster on a fresh machine. The machine always has the same
// name and address.
func newSmall(t *testing.T, number int) target {
	t.Helper()
	name := fmt.Sprintf("bare-%d", number)
	remove := func() error { return testenv.Remove(cleanupContext(t), bareStack, name) }
	if err := remove(); err != nil {
		t.Fatal(err)
	}
	g := target{project: newTestProject(t), stack: smallName, machines: []testenv.Machine{bareMachine(t, number)}}
	on(t, g.machines[0], `for pack in /var/cache/weir/*.tar; do [ ! -f "$pack" ] || mount --bind /dev/null "$pack"; done`) // hide the shared cache so that releases are uploaded, as on a real machine
	t.Cleanup(func() {
		if err := errors.Join(g.killAll(), remove()); err != nil {
			t.Error(err)
		}
	})
	g.declare(t, 500)
	return g
}

// declare writes the single-machine config with the given queued.max.requests, a setting that requires a broker
// restart.
func (g target) declare(t *testing.T, queued int) {
	t.Helper()
	if err := g.write(g.stack, fill(t, smallStack, map[string]any{"machine": g.machines[0], "queued": queued})); err != nil {
		t.Fatal(err)
	}
}

// stepDone returns a condition that holds once the run has completed a step for the given resource and target.
func stepDone(resource, target string) func([]runlog.Entry) bool {
	return func(entries []runlog.Entry) bool {
		return slices.ContainsFunc(entries, func(e runlog.Entry) bool {
			return e.Resource == resource && e.Step != nil && e.Step.Target == target
		})
	}
}

// dropOutputs removes the stack outputs from the state. Outputs are recorded last, so this simulates a run that
// was killed just after its final change.
func (g target) dropOutputs(t *testing.T) {
	t.Helper()
	file := filepath.Join(g.dir, ".weir/state/.pulumi/stacks/weir", g.stack+".json")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var state map[string]any
	if err := json.Unmarshal(text, &state); err != nil {
		t.Fatal(err)
	}
	latest := state["checkpoint"].(map[string]any)["latest"].(map[string]any)
	for _, r := range latest["resources"].([]any) {
		if r := r.(map[string]any); r["type"] == "pulumi:pulumi:Stack" {
			delete(r, "outputs")
		}
	}
	if text, err = json.Marshal(state); err == nil {
		err = os.WriteFile(file, text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	wantAll(t, g.mustOps(t, 0, "status", "--stack", g.stack).all(), "has not been fully deployed")
}
