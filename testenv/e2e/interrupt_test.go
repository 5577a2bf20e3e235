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

	"weir/provision/rollout"
	"weir/provision/runlog"
	"weir/testenv"
)

// target is a stack that a run changes, with its machines.
type target struct {
	project
	stack    string
	machines []testenv.Machine
}

// running is an ops process that changes a target.
type opsProcess struct {
	target
	cmd   *exec.Cmd
	res   bytes.Buffer
	ended chan error
}

// logPoll is short beside a step on a machine, so that few pass unseen.
const logPoll = 2 * time.Millisecond

// begin begins an ops.
func (g target) begin(t *testing.T, args ...string) *opsProcess {
	t.Helper()
	r := &opsProcess{target: g, cmd: g.command(t.Context(), args...), ended: make(chan error, 1)}
	r.cmd.Stdout, r.cmd.Stderr = &r.res, &r.res
	r.cmd.WaitDelay = time.Second // for what outlives an ops that was killed alone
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
		return nil // it has not begun to be logged
	}
	return entries
}

// points returns the entries between which a run may be interrupted: those of work,
// steps, and gates that opened.
func interruptionPoints(entries []runlog.Entry) []runlog.Entry {
	return slices.DeleteFunc(slices.Clone(entries), func(e runlog.Entry) bool {
		return e.Work == nil && e.Step == nil && (e.Gate == nil || e.Gate.Phase != rollout.Finished)
	})
}

// describe returns a text by which a person finds an entry again.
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

// fault ends a run, or something that it needs, without a warning.
type fault struct {
	name   string
	inject func(t *testing.T, r *opsProcess)
}

// faults lists all faults, the most frequent in practice first.
var faults = []fault{
	{"all processes are killed", func(t *testing.T, r *opsProcess) { r.kill(t, "") }},
	{"the provider is killed", func(t *testing.T, r *opsProcess) { r.kill(t, "pulumi-resource-weir") }},
	{"ops is killed", func(t *testing.T, r *opsProcess) { _ = r.cmd.Process.Kill() }},
	{"the connections are cut", func(t *testing.T, r *opsProcess) {
		for _, m := range r.machines {
			on(t, m, `for p in $(pgrep -f '^sshd: .*(@|\[priv)'); do kill -KILL "$p" 2>/dev/null || true; done`)
		}
	}},
	{"the engine is killed", func(t *testing.T, r *opsProcess) { r.kill(t, "pulumi") }},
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

// at returns the machine on which the run did something last, or the first one.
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

// reboot pulls a machine's plug and puts it in again.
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

// kill kills the processes of the run that have a program's name; of all names
// where it is empty.
func (r *opsProcess) kill(t *testing.T, program string) {
	t.Helper()
	if err := r.project.kill(program); err != nil {
		t.Fatal(err)
	}
}

// endTimeout limits how long a run may continue after a fault: it closes a silent
// connection after 35 s, and it waits for a broker whose machine was rebooted until
// that has checked its logs.
const endTimeout = 3 * time.Minute

// interrupted runs ops until when holds, and then causes a fault. It returns the
// output of the run, and its last entry before the fault; struck is false if the
// run ended before, which must have been successful.
func (g target) interrupted(t *testing.T, f fault, when func([]runlog.Entry) bool, args ...string) (res result, last string, injected bool) {
	t.Helper()
	r := g.begin(t, args...)
	for {
		entries := r.entries()
		if when(entries) {
			if all := interruptionPoints(entries); len(all) > 0 {
				last = describe(all[len(all)-1])
			}
			break
		}
		select {
		case err := <-r.ended:
			if err != nil {
				t.Fatalf("ops %s ended before %s: %v\n%s", strings.Join(args, " "), f.name, err, r.res.String())
			}
			return result{stdout: r.res.String()}, "", false
		case <-time.After(logPoll):
		}
	}
	f.inject(t, r)
	select {
	case <-r.ended:
	case <-time.After(endTimeout):
		_ = r.killAll()
		<-r.ended
		t.Fatalf("%v after that %s behind %q, ops was still at work:\n%s", endTimeout, f.name, last, r.res.String())
	}
	return result{stdout: r.res.String(), code: r.cmd.ProcessState.ExitCode()}, last, true
}

// finished makes the next run do the rest, and expects that nothing is left to do.
func (g target) wantResumed(t *testing.T) {
	t.Helper()
	first := g.mustOps(t, 0, "up", "--stack", g.stack, "--no-verify")
	r := g.mustOps(t, 0, "up", "--stack", g.stack, "--no-verify")
	wantAll(t, r.stdout, "nothing to change")
	if t.Failed() {
		t.Logf("the up before that said:\n%s", first.all())
	}
	for _, m := range g.machines {
		if left := on(t, m, `find / -xdev \( -name '.weir-new.*' -o -name '.new-*' -o -name '*.tree.new' -o -path '/opt/weir/*.old' -o -path '/run/weir/restart/*' \) -not -path '/proc/*'; ls -A /var/lib/weir/aside 2>/dev/null || true`); left != "" {
			t.Errorf("what was interrupted left on %s:\n%s", m.Name, left)
		}
	}
}

// smallStack is a whole cluster on one machine.
const smallStack = `config:
  weir:cluster:
    machines:
      - {name: {{.machine.Name}}, address: {{.machine.Address}}, hostKey: {{.machine.HostKey}}}
    ssh: {privateKeyFile: {{.machine.PrivateKeyFile}}}
    zookeeper: {heap: 128m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"}
    kafka: {heap: 256m, config: {queued.max.requests: {{.queued}}, log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3}, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"}
    topics:
      - {name: clicks, partitions: 1, replicationFactor: 1}
    jobs:
      - {name: popularity, kind: popularity, machine: {{.machine.Name}}, topic: clicks}
`

const smallName = "small"

// newSmall returns a project for a cluster on one machine that has nothing yet. The
// machine has the same name and address each time.
func newSmall(t *testing.T, number int) target {
	t.Helper()
	name := fmt.Sprintf("bare-%d", number)
	remove := func() error { return testenv.Remove(cleanupContext(t), bareStack, name) }
	if err := remove(); err != nil {
		t.Fatal(err)
	}
	g := target{project: newTestProject(t), stack: smallName, machines: []testenv.Machine{bareMachine(t, number)}}
	on(t, g.machines[0], `for pack in /var/cache/weir/*.tar; do [ ! -f "$pack" ] || mount --bind /dev/null "$pack"; done`) // it is sent them, as others are
	t.Cleanup(func() {
		if err := errors.Join(g.killAll(), remove()); err != nil {
			t.Error(err)
		}
	})
	g.declare(t, 500)
	return g
}

// declare writes the config of a cluster on one machine, with a setting that
// brokers are restarted for.
func (g target) declare(t *testing.T, queued int) {
	t.Helper()
	if err := g.write(g.stack, fill(t, smallStack, map[string]any{"machine": g.machines[0], "queued": queued})); err != nil {
		t.Fatal(err)
	}
}

// done returns a condition: a step of a run is done on a machine.
func stepDone(resource, target string) func([]runlog.Entry) bool {
	return func(entries []runlog.Entry) bool {
		return slices.ContainsFunc(entries, func(e runlog.Entry) bool {
			return e.Resource == resource && e.Step != nil && e.Step.Target == target
		})
	}
}

// The test interrupts at the most dangerous moments; `make soak` does so after each step.
func TestInstall_ResumesWhenInterrupted(t *testing.T) {
	whole := newSmall(t, 31)
	whole.mustOps(t, 0, "up", "--stack", smallName, "--no-verify")
	want := endState(t, whole.machines[0])

	g := newSmall(t, 31)
	for _, c := range []struct {
		fault, moment string
		when          func([]runlog.Entry) bool
	}{
		{"the provider is killed", "while the release is sent", func([]runlog.Entry) bool {
			_, err := g.machines[0].Exec(t.Context(), "sh", "-c", "ls -d /opt/weir/releases/.new-kafka*")
			return err == nil
		}},
		{"a machine is rebooted", "before the broker is started", stepDone("Kafka kafka", "/etc/weir/kafka/server.properties")},
		{"ops is killed", "while the broker comes up", stepDone("Kafka kafka", "weir-kafka.service")},
	} {
		res, last, injected := g.interrupted(t, faultOf(t, c.fault), c.when, "up", "--stack", smallName, "--no-verify")
		if !injected {
			t.Fatalf("%s: the run ended before %s:\n%s", c.moment, c.fault, res.all())
		}
		wantCleanOutput(t, res, nil)
		t.Logf("%s %s, behind %q; it said:\n%s", c.moment, c.fault, last, res.all())
	}
	g.wantResumed(t)
	g.mustOps(t, 0, "verify", "--stack", smallName)
	wantEndState(t, g.machines[0], want)
	g.dropOutputs(t)
	g.wantResumed(t)
	g.mustOps(t, 0, "status", "--stack", smallName)
}

// unsay removes the stack's outputs from the state. A run records them last, so one
// that was killed after its last change has not recorded them.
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
	wantAll(t, g.mustOps(t, 0, "status", "--stack", g.stack).all(), "was not brought up completely")
}
