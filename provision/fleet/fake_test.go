package fleet

import (
	"context"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"

	"golang.org/x/crypto/ssh"
)

// fakeMachine is an SSH server that does not run scripts. It recognizes and records each kind of script and
// returns a plausible response.
type fakeMachine struct {
	server   *remotetest.Server
	listener *remotetest.Listener

	mu sync.Mutex
	// holder is the current holder of the machine's lock, or empty if it is free.
	holder string
	// alias makes the lock held by the same run under another name.
	alias bool
	// locked is true while a session holds the lock.
	locked bool
	arch   string
	// broken makes the first modifying script fail.
	broken bool
	// unit is the systemctl output returned for any unit.
	unit string
	// up is the name of a unit that is reported as running.
	up string
	// boot is the current boot ID. If stuck is set, the machine never comes back from a reboot.
	boot     string
	stuck    bool
	received []string
	log      func(what string)
}

// startFake starts a fake x86_64 machine with the given name. It listens in memory, so it also works with
// the fake clock of testing/synctest.
func startFake(t *testing.T, name string) *fakeMachine {
	t.Helper()
	m := &fakeMachine{listener: remotetest.NewListener(name + ".invalid:22"), arch: "x86_64"}
	m.server = remotetest.Start(t, remotetest.Config{Name: name, Listener: m.listener})
	m.server.InjectFault(m.handle)
	return m
}

// requests returns the kinds of scripts received so far, such as "lock observe stage".
func (m *fakeMachine) requests() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return strings.Join(m.received, " ")
}

func (m *fakeMachine) set(change func(*fakeMachine)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change(m)
}

// lockScriptEnd is the end of the lock script, whose stdin stays open afterwards.
const lockScriptEnd = "\ndisconnect $$\n"

func (m *fakeMachine) handle(channel ssh.Channel, _ <-chan struct{}) {
	var script strings.Builder
	chunk := make([]byte, 32<<10)
	for !strings.HasSuffix(script.String(), lockScriptEnd) {
		n, err := channel.Read(chunk)
		script.Write(chunk[:n])
		if err != nil {
			break
		}
	}
	m.mu.Lock()
	boot, down := m.boot, m.stuck && slices.Contains(m.received, "reboot")
	m.mu.Unlock()
	_, text, _ := strings.Cut(script.String(), "\n") // the first line has the length
	switch {
	case down: // the script may be truncated, because the caller's timeout can expire while it is being sent
		m.server.DropConnections()
	case text == "true\n":
		exit(channel, 0)
	case strings.Contains(text, "weir/holder"):
		m.lock(channel)
	case strings.Contains(text, "echo @facts"):
		m.mu.Lock()
		services := ""
		if m.up != "" {
			services = "@services\nId=" + m.up + "\nLoadState=loaded\nActiveState=active\nSubState=running\n"
		}
		m.mu.Unlock()
		m.respond(channel, "observe", "@facts\nID\tdebian\narch\t"+m.arch+"\nsystemd\tyes\n"+services+"@end\n", 0)
	case strings.Contains(text, "--signal=KILL"):
		m.respond(channel, "kill", "", 0)
	case strings.HasPrefix(text, "systemctl stop"):
		m.respond(channel, "stop", "", 0)
	case strings.Contains(text, "--property=InvocationID"):
		m.mu.Lock()
		unit := m.unit
		m.mu.Unlock()
		m.respond(channel, "look", unit, 0)
	case strings.Contains(text, "systemctl reboot"):
		m.reboot(channel, text)
	case strings.Contains(text, "/proc/1/stat"):
		m.respond(channel, "boot", boot+" no\n", 0)
	default:
		m.change(channel, text)
	}
}

func (m *fakeMachine) lock(channel ssh.Channel) {
	m.mu.Lock()
	holder, alias := m.holder, m.alias
	m.mu.Unlock()
	if alias {
		m.respond(channel, "lock", "alias\n", 0)
		return
	}
	if holder != "" {
		m.respond(channel, "lock", "held 60 2 "+holder+"\n", 0)
		return
	}
	m.record("lock")
	m.set(func(m *fakeMachine) { m.locked = true })
	_, _ = channel.Write([]byte("locked\n"))
	_, _ = io.Copy(io.Discard, channel) // block until the lock is released
	m.set(func(m *fakeMachine) { m.locked = false })
	exit(channel, 0)
}

func (m *fakeMachine) isLocked() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.locked
}

// reboot simulates a reboot by changing the boot ID and dropping all connections.
func (m *fakeMachine) reboot(channel ssh.Channel, script string) {
	m.mu.Lock()
	again := strings.Contains(script, m.boot)
	if again {
		m.boot += "1"
	}
	m.mu.Unlock()
	if !again {
		m.respond(channel, "left", "rebooted\n", 0)
		return
	}
	m.record("reboot")
	m.server.DropConnections()
}

var stepMarker = regexp.MustCompile(`(?m)^echo ((?:begin|done) [0-9]+)$`)

// change reports progress for each step without executing it.
func (m *fakeMachine) change(channel ssh.Channel, script string) {
	m.mu.Lock()
	broken := m.broken
	m.mu.Unlock()
	var lines strings.Builder
	for _, line := range stepMarker.FindAllStringSubmatch(script, -1) {
		lines.WriteString(line[1] + "\n")
	}
	what := "stage"
	if strings.Contains(script, "\nput /etc/weir/test.conf ") {
		what = "switch"
	}
	if broken {
		m.respond(channel, what, "begin 0\n", 1)
		return
	}
	m.respond(channel, what, lines.String(), 0)
}

func (m *fakeMachine) respond(channel ssh.Channel, kind, answer string, code uint32) {
	m.record(kind)
	_, _ = channel.Write([]byte(answer))
	exit(channel, code)
}

func (m *fakeMachine) record(kind string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.received = append(m.received, kind)
	if m.log != nil {
		m.log(kind)
	}
}

func exit(channel ssh.Channel, code uint32) {
	_, _ = channel.SendRequest("exit-status", false, ssh.Marshal(struct{ Code uint32 }{code}))
}

// wanted returns a desired state that has both a stage step and a switch step.
func wanted() machine.State {
	return machine.State{
		Cluster: "test", Component: "test",
		Directories: []machine.Directory{{Path: "/etc/weir", Owner: "root", Group: "root", Mode: 0o755}},
		Files:       []machine.File{{Path: "/etc/weir/test.conf", Owner: "root", Group: "root", Mode: 0o644, Content: "a\n"}},
		Requires:    machine.Requirements{Architecture: "amd64"},
	}
}

// fleetOf returns a Fleet and a target with the same desired state for each machine.
func fleetOf(t *testing.T, machines ...*fakeMachine) (*Fleet, map[string]Target) {
	t.Helper()
	var network remotetest.Network
	targets := map[string]Target{}
	for _, m := range machines {
		h := m.server.Host()
		targets[h.Name], network = Target{Host: h, State: wanted()}, append(network, m.listener)
	}
	return fleetOn(t, network), targets
}

// fleetOn returns a Fleet that connects through dialer.
func fleetOn(t *testing.T, dialer remote.Dialer) *Fleet {
	pool := remote.NewPool(remote.WithDialer(dialer))
	t.Cleanup(func() { _ = pool.Close() })
	return &Fleet{Pool: pool, Holder: "a test"}
}

// permissive is a guard that allows everything. Tests embed it and override the methods that they examine.
type permissive struct{ Defaults }

func (permissive) Order(_ context.Context, pending []string) ([]rollout.Turn, error) {
	return []rollout.Turn{{Machine: pending[0]}}, nil
}
func (permissive) CanStop(context.Context, string) error       { return nil }
func (permissive) CheckRejoined(context.Context, string) error { return nil }
func (permissive) Joined(context.Context) error                { return nil }
func (permissive) Healthy(context.Context) error               { return nil }
func (permissive) Conditions() rollout.Conditions              { return rollout.Conditions{} }
