package model

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// machine is a Linux machine with systemd.
type machine struct {
	number        int
	name, address string
	// lost is true if the machine is off.
	lost bool
	// partition is the fault of its network, if any. Its broker does not keep up with the leaders until lagsUntil.
	partition Fault
	lagsUntil time.Time
	// awaitsElection is true from when weir stops the broker until weir elects it.
	awaitsElection bool
	// files holds regular files, directories and links by path. Entries are replaced, never modified.
	files map[string]*file
	users []string
	units map[string]*unit
	// dirs holds the formatted log directories by path.
	dirs map[string]*logDir
	disks
	restartRecords
	// memberEpoch is the currentEpoch of the ZooKeeper member, or 0 if it has no data.
	memberEpoch  int
	memberDamage memberDamage
	// reboots is part of the boot ID.
	reboots int
	defect  Defect
	lockState
}

// file is an entry of the file system. content is the target if it is a link.
type file struct {
	kind               string
	owner, group, mode string
	content, sum       string
	modified           time.Time
}

// The kinds of files, as stat names them.
const (
	regularFile = "regular file"
	directory   = "directory"
	symlink     = "symbolic link"
)

// unit is the state of a systemd unit.
type unit struct {
	enabled, active, restartPending, frozen bool
	// pid and started describe the current invocation.
	pid     int
	started time.Time
	// requested is the time of the last start that was not one of systemd's automatic restarts.
	requested time.Time
	// restarts counts the automatic restarts. exited is the time of the last crash, while systemd waits to restart it.
	restarts  int
	exited    time.Time
	lastError string
	// node is nil if the unit is not running Kafka.
	node  *node
	check startCheck
	// member is set if the unit runs ZooKeeper.
	member *memberConfig
}

func newMachine(n int) *machine {
	return &machine{number: n, name: Name(n), address: Address(n), files: map[string]*file{}, units: map[string]*unit{}, dirs: map[string]*logDir{}}
}

func (m *machine) clone() *machine {
	c := *m
	c.files, c.users, c.units, c.dirs = maps.Clone(m.files), slices.Clip(m.users), cloneMap(m.units), cloneMap(m.dirs)
	for _, u := range c.units {
		if u.node != nil {
			n := *u.node
			u.node, n.machine = &n, &c
		}
	}
	for _, d := range c.dirs {
		d.logs = maps.Clone(d.logs)
	}
	return &c
}

// machineAt returns the machine at an [Address], or nil for any other address.
func (s *state) machineAt(address string) *machine {
	number, _ := strings.CutPrefix(address, subnet)
	n, err := strconv.Atoi(number)
	if err != nil || n < 1 {
		return nil
	}
	for len(s.machines) < n {
		s.machines = append(s.machines, newMachine(len(s.machines)+1))
	}
	return s.machines[n-1]
}

func (s *state) machineNamed(name string) *machine { return s.machineAt(subnet + name[1:]) }

// read returns the content of a file, or "" if it is missing.
func (m *machine) read(path string) string {
	if f := m.files[path]; f != nil {
		return f.content
	}
	return ""
}

// write replaces the content of an existing file.
func (m *machine) write(path, content string, now time.Time) {
	f := *m.files[path]
	f.content, f.sum, f.modified = content, digest(content), now
	m.files[path] = &f
}

func digest(content string) string {
	sum := sha256.Sum256([]byte(content))
	return hex.EncodeToString(sum[:])
}

const unitDir = "/etc/systemd/system/"

func (m *machine) unit(name string) *unit {
	if m.units[name] == nil {
		m.units[name] = &unit{}
	}
	return m.units[name]
}

// subState returns systemd's ActiveState and SubState.
func (u *unit) subState() (active, sub string) {
	switch {
	case !u.active:
		return "inactive", "dead"
	case !u.exited.IsZero():
		return "activating", "auto-restart"
	}
	return "active", "running"
}

// startUnit starts a unit with the current files of its machine, unless it is running.
func (s *state) startUnit(m *machine, name string) {
	u := m.unit(name)
	u.restarts, u.restartPending = 0, false
	if !u.active || !u.exited.IsZero() || u.statusText() != "" {
		u.requested = s.now
		s.launch(m, name)
	}
}

func (s *state) launch(m *machine, name string) {
	s.serial++
	u := m.unit(name)
	u.active, u.exited, u.pid, u.started, s.changed = true, time.Time{}, 1000+s.serial, s.now, s.now
	u.check.waiting = false
	command := m.command(name)
	if home, config, isKafka := strings.Cut(command, kafkaScript); isKafka {
		u.node = newNode(m, name, u.pid, m.read(home), m.read(config), s.now)
	} else if _, config, isMember := strings.Cut(command, "/bin/zookeeper-server-start.sh "); isMember {
		if u.member = newMemberConfig(m, m.read(config)); m.memberDamage.unreadable {
			u.member = nil
		}
	}
}

// kafkaScript separates the release from the properties file in a node's command.
const kafkaScript = "/bin/kafka-server-start.sh "

// command returns a unit's ExecStart.
func (m *machine) command(unit string) string {
	_, command, _ := strings.Cut(m.read(unitDir+unit), "\nExecStart=")
	command, _, _ = strings.Cut(command, "\n")
	return command
}

// disable stops a unit, and keeps it from starting at boot.
func (s *state) disable(m *machine, name string) {
	s.stopUnit(m, name)
	m.units[name].enabled, m.units[name].restartPending = false, false
}

// stopUnit stops a unit gracefully.
func (s *state) stopUnit(m *machine, name string) {
	u := m.unit(name)
	if u.frozen = false; u.node != nil { // systemd sends SIGCONT after SIGTERM
		s.shutDown(u.node)
	}
	if u.node != nil && u.node.disk() != nil && u.node.disk().deleted {
		delete(m.dirs, u.node.dir)
	} else if u.node != nil && u.node.disk() != nil { // it fetches the log again at its next start
		u.node.disk().logDeleted = false
	}
	u.active, u.exited, u.node = false, time.Time{}, nil
	s.checkQuorum()
}

// exit ends a node's process abruptly. systemd restarts it after a delay.
func (s *state) exit(n *node, why string) {
	u := n.machine.units[n.unit]
	if u.lastError != why || u.restarts == 0 {
		s.note("%s exited: %s", n, why)
	}
	u.node, u.frozen, u.exited, u.lastError, s.changed = nil, false, s.now, why, s.now
	s.checkQuorum()
}

// superviseUnits restarts the units that have exited, and completes the startup of new nodes.
func (s *state) superviseUnits() {
	for _, m := range s.machines {
		for _, name := range nodeUnits {
			switch u := m.units[name]; {
			case u == nil || !u.active || u.frozen:
			case !u.exited.IsZero() && s.now.Sub(u.exited) >= restartDelay:
				u.restarts++
				s.launch(m, name)
			case u.node != nil && !u.node.ready && s.now.Sub(u.started) >= startupDelay && !s.holdsBack(u.node):
				s.boot(u.node)
			}
		}
	}
}

// Lose turns a machine off for good.
func (w *World) Lose(machine string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lose(machine)
}

func (s *state) lose(name string) {
	s.wipe(name).lost = true
	s.note("%s is lost", name)
}

// PowerOff turns a machine off until [World.PowerOn], and keeps its disks.
func (w *World) PowerOff(machine string) {
	w.Stop(machine)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.machineNamed(machine).lost = true
}

// PowerOn boots a machine, which starts its enabled nodes.
func (w *World) PowerOn(machine string) {
	w.mu.Lock()
	w.machineNamed(machine).lost = false
	w.mu.Unlock()
	w.Start(machine)
}

// Wipe reinstalls a machine's operating system on empty disks.
func (w *World) Wipe(machine string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.wipe(machine)
	w.note("%s is wiped", machine)
}

func (s *state) wipe(name string) *machine {
	m := s.machineNamed(name)
	*m = *newMachine(m.number)
	s.checkQuorum()
	return m
}

// Crash kills the nodes on a machine. systemd restarts them.
func (w *World) Crash(machine string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, u := range nodeUnits {
		if n := w.machineNamed(machine).unit(u).node; n != nil {
			w.exit(n, "killed")
		}
	}
}

// Stop stops the nodes on a machine, as an administrator would.
func (w *World) Stop(machine string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, u := range nodeUnits {
		w.stopUnit(w.machineNamed(machine), u)
	}
	w.note("the nodes on %s are stopped", machine)
}

// Disable stops and disables a unit, as an administrator would.
func (w *World) Disable(machine, unit string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.disable(w.machineNamed(machine), unit)
}

// Start starts weir's enabled nodes on a machine, as an administrator would.
func (w *World) Start(machine string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	m := w.machineNamed(machine)
	for _, u := range nodeUnits {
		if u != manualUnit && m.files[unitDir+u] != nil && m.unit(u).enabled && m.unit(u).node == nil {
			w.startUnit(m, u)
		}
	}
}
