package e2e

import (
	"context"
	"strings"
	"testing"

	provision "weir/provision/machine"
	"weir/provision/remote"
	"weir/testenv"
)

// endStateScript lists everything that a run leaves on a machine, except details that differ between equivalent
// runs: timestamps, UIDs and service data. Under /run, which a reboot clears, it lists only the pending restart
// markers.
const endStateScript = `
find /etc /home /opt /root /srv /usr/local /var/lib /var/log/weir /run/weir/restart \( \
    -path /var/lib/apt -o -path /var/lib/sudo -o -path /var/lib/systemd -o -path /var/lib/dpkg -o -path '/var/lib/weir/*/*' -not -path '/var/lib/weir/manifest/*' -o -path '/var/log/weir/*/*' -o -path '/home/fams/kafka-logs/*' -o -path '/home/fams/zk_data/*' \
  \) -prune -o -not -path /run/weir/restart -printf '%p %y %m %u:%g %l\n' 2>/dev/null | sort
find /home/fams/kafka-logs /home/fams/zk_data -mindepth 1 -printf 'all below %H %u:%g\n' 2>/dev/null | sort -u
find /etc/weir /etc/sysctl.d /etc/systemd/system /var/lib/weir/manifest -type f 2>/dev/null | sort | xargs -r sha256sum
find /opt/weir/releases -name '*.tree' 2>/dev/null | sort | while read -r list; do
  find "${list%.tree}" -mindepth 1 -printf '%P\t%y\t%m\t%U\t%G\t%s\t%T@\n' | sort | cmp - "$list" && echo "$list is true"
done
getent passwd | cut -d: -f1,6,7 | sort
dpkg-query --show
systemctl show --property=NeedDaemonReload 'weir-*' | grep yes | sort -u
systemctl daemon-reload # a unit is loaded when it is first asked about, or after a reboot
systemctl list-units --no-legend --no-pager --plain --all --type=service 'weir-*' | sort` // sorted because the order of list-units changes after a reboot

// endState returns the output of endStateScript for a machine, one item per line.
func endState(t *testing.T, m testenv.Machine) string {
	t.Helper()
	return on(t, m, endStateScript)
}

// wantEndState checks that a machine is in the same state as after an uninterrupted run.
func wantEndState(t *testing.T, m testenv.Machine, want string) {
	t.Helper()
	if got := endState(t, m); got != want {
		t.Errorf("machine %s is not as after a run that nothing interrupted:\n%s", m.Name, difference(want, got))
	}
}

// transition is a change from one machine state to another, for a test to interrupt.
type transition struct {
	name string
	p    machineConn
	// was is the initial state, or nil if the component is not installed yet.
	was *provision.State
	now provision.State
	end string // the machine's endState after an uninterrupted run
}

// begin resets the machine to the initial state and returns the plan for the transition.
func (g *transition) begin(t *testing.T) provision.Plan {
	t.Helper()
	if g.was != nil {
		g.p.converge(t, *g.was)
	} else {
		removal, err := provision.Removal(g.p.at.Name, g.now, g.p.observe(t, g.now), true)
		if err == nil {
			err = g.p.apply(t.Context(), removal)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return g.p.diff(t, g.now)
}

// finish completes the transition with another run and checks the end state.
func (g *transition) finish(t *testing.T) {
	t.Helper()
	g.p.converge(t, g.now)
	wantEndState(t, g.p.at, g.end)
}

// transitions returns a fresh installation and an update that touches every kind of resource.
func transitions(t *testing.T) []transition {
	t.Helper()
	p := connect(t)
	first, second := sleeper("halfway"), sleeper("halfway")
	first.Releases = []provision.Release{p.pack(t, "#!/bin/sh\necho first\n")}
	first.Releases[0].Root = "/opt/weir/halfway"
	second.Releases = []provision.Release{p.pack(t, "#!/bin/sh\necho second\n")}
	second.Releases[0].Root = "/opt/weir/halfway"
	first.Services[0].Watches = append(first.Services[0].Watches, first.Releases[0].Link())
	second.Services = append([]provision.Service(nil), first.Services...)
	second.Files[0].Content, second.Files[0].Mode = "2\n", 0o600
	second.Files[1] = rootFile("/etc/weir/halfway/another", "new\n") // replaces the file "ignored", which is no longer declared
	second.Directories = append(second.Directories, provision.Directory{Path: "/etc/weir/halfway-too", Owner: "weir-halfway", Group: "root", Mode: 0o750})
	all := []transition{{name: "an installation", p: p, now: first}, {name: "a change", p: p, was: &first, now: second}}
	p.install(t, second) // registers the cleanup that removes the component
	for i := range all {
		all[i].begin(t)
		p.converge(t, all[i].now)
		all[i].end = endState(t, p.at)
	}
	return all
}

// A run may stop after any number of steps. The next run must reach the same state as an uninterrupted one,
// with no leftovers.
func testApply_RecoversWhenCutOffAfterAnyStep(t *testing.T) { cutOffAfterSteps(t, isSampledStep) }

// isSampledStep reports whether the suite cuts off a run after this many steps. A soak test covers the other counts.
func isSampledStep(done int) bool { return done%4 == 1 }

func cutOffAfterSteps(t *testing.T, selected func(done int) bool) {
	for _, g := range transitions(t) {
		t.Run(g.name, func(t *testing.T) {
			steps := len(g.begin(t).Steps)
			if steps < 8 {
				t.Fatalf("the plan has only %d steps: that proves little", steps)
			}
			for done := range steps {
				if !selected(done) {
					continue
				}
				cut := g.begin(t)
				cut.Steps = cut.Steps[:done]
				if err := g.p.apply(t.Context(), cut); err != nil {
					t.Fatalf("the first %d steps: %v", done, err)
				}
				g.finish(t)
				if t.Failed() {
					t.Fatalf("cut off behind %d of %d steps, the last done: %s", done, steps, lastStep(cut))
				}
			}
		})
	}
}

func lastStep(p provision.Plan) string {
	if len(p.Steps) == 0 {
		return "none"
	}
	return p.Steps[len(p.Steps)-1].String()
}

// crashingRunner simulates a power failure during an apply script. It kills the script with SIGKILL the first
// time it reaches a given line, so no cleanup runs.
type crashingRunner struct {
	remote.Runner
	before int
}

func (d crashingRunner) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	if s.Step == "apply" {
		lines := strings.Split(s.Text, "\n")
		s.Text = strings.Join(append(append(append([]string(nil), lines[:d.before]...), "kill -KILL $$"), lines[d.before:]...), "\n")
	}
	return d.Runner.Run(ctx, s)
}

// crashPoints returns the lines before which a script can be killed, keyed by line number. These are the bodies
// of the functions that modify the machine, excluding continuation lines.
func crashPoints(script string) map[int]string {
	found := map[int]string{}
	lines := strings.Split(script, "\n")
	for i, line := range lines {
		if strings.HasPrefix(line, "  ") && !strings.HasSuffix(lines[i-1], `\`) && !strings.HasPrefix(line, "  fi") {
			found[i] = strings.TrimSpace(line)
		}
	}
	return found
}

// scriptOf returns the script that would be sent to the machine for one phase of a plan.
func (p machineConn) scriptOf(t *testing.T, plan provision.Plan, phase provision.Phase) string {
	t.Helper()
	scripts, err := provision.Scripts(t.Context(), plan, "nobody", p.packs)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range scripts {
		if s.Step == phase.String() {
			return s.Text
		}
	}
	t.Fatalf("the plan has nothing to do in the phase %s", phase)
	return ""
}

// A script can also die in the middle of a step, for example between writing a file and renaming it, or between
// writing a release's file list and renaming its directory.
func testApply_RecoversWhenScriptDiesWithinStep(t *testing.T) { dieWithinSteps(t, isSampledLine) }

// isSampledLine reports whether the suite kills a script before line. It uses only the update, which has every kind of
// step in the installation. A soak test covers the other lines.
func isSampledLine(g transition, line string) bool { return g.was != nil && isCriticalLine(line) }

func dieWithinSteps(t *testing.T, selected func(g transition, line string) bool) {
	died := 0
	for _, g := range transitions(t) {
		for _, phase := range []provision.Phase{provision.Stage, provision.Switch} {
			script := g.p.scriptOf(t, g.begin(t), phase)
			lines := crashPoints(script)
			for line := range strings.Count(script, "\n") {
				if text, may := lines[line]; may && selected(g, text) {
					died += g.die(t, phase, line, text)
				}
			}
		}
	}
	if died < 4 {
		t.Errorf("only %d scripts died: that proves little", died)
	}
	t.Logf("%d scripts died within a step", died)
}

// isCriticalLine reports whether a crash before line could leave a file or directory written but not yet
// renamed, or renamed but incomplete.
func isCriticalLine(line string) bool {
	return line == `sync "$new"` || strings.HasPrefix(line, "mv ") || strings.HasPrefix(line, "tree ")
}

// die kills the phase's script before the given line and checks that the next run recovers. It returns 1 if the
// script was killed, or 0 if it never reached the line.
func (g *transition) die(t *testing.T, phase provision.Phase, line int, text string) (died int) {
	t.Helper()
	plan := g.begin(t)
	// Both phases' scripts start with the same lines, so wrap only the runner of the phase under test.
	runners := map[provision.Phase]remote.Runner{provision.Stage: g.p.Client, provision.Switch: g.p.Client}
	runners[phase] = crashingRunner{g.p.Client, line}
	err := provision.Apply(t.Context(), runners[provision.Stage], plan, provision.Stage, g.p.packs, nil)
	if err == nil {
		err = provision.Apply(t.Context(), runners[provision.Switch], plan, provision.Switch, g.p.packs, nil)
	}
	if err == nil {
		return 0
	}
	g.finish(t)
	if t.Failed() {
		t.Fatalf("%s: died in the phase %s before line %d, %q: %v", g.name, phase, line, text, err)
	}
	return 1
}
