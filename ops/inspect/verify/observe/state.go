// Package observe asks a machine for the state of its services, processes and disks, in one script
// that changes nothing.
package observe

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"weir/provision/machine"
	"weir/provision/reply"
	"weir/provision/unit"
)

const (
	// AnswerLimit bounds a machine's answer in bytes; it sends some 300 a unit.
	MaxOutputBytes = 256 << 10
	// wordLimit bounds one word of it: longer than any that systemd has, and than
	// a cluster's id.
	wordLimit = 64
)

// State is the answer of one machine. It is distrusted: what was not asked for is left out, and
// every number is checked.
type State struct {
	Machine string
	// Err says why the machine did not answer; nothing else is set then.
	Err error
	// Clock is the time by which its clock is ahead of this computer's.
	Clock Offset
	// Files is the highest limit of open files that a service can have, and Maps the limit of
	// memory maps of a process. 0 is unknown.
	Files, Maps int64
	Units       []Unit
	Disks       []Disk
	Ports       map[int]bool
	// Jobs are the units of all jobs that weir has set up there.
	Jobs []string
	// MyID is the content of ZooKeeper's file myid.
	MyID string
	// ClusterID and BrokerID are those in Kafka's meta.properties.
	ClusterID, BrokerID string
}

// Unit is a systemd unit and its main process.
type Unit struct {
	Service
	Load, Active, Sub, Result, Enabled string
	PID, Restarts                      int64
	// Since is the time for which it has been active; 0 where that is not known.
	Since   time.Duration
	Process *Process
}

// Process is the main process of a unit, by /proc.
type Process struct {
	// State is the letter in /proc/PID/stat; "T" is a process stopped by a signal.
	State              string
	User               int64
	Limit, Files, Maps int64
	// Version is that of the Kafka jar that the process has open, or empty.
	Version string
}

// Disk is the file system of a data directory, as its unit sees it.
type Disk struct {
	Path               string
	Component          string
	Total, Free        int64 // bytes
	Inodes, FreeInodes int64
	Owner              int64
	Mode               int64
	Writable           bool
	User               int64 // of the unit's process; -1 where there is none
}

// Running reports whether the unit is active and has a process.
func (u Unit) Running() bool { return u.Active == "active" && u.Sub == "running" && u.PID > 0 }

// Restarting reports whether the unit has crashed and has not run long enough since to count as stable.
// It covers every state that a crash loop passes through.
func (u Unit) Restarting() bool {
	switch u.Active {
	case "activating":
		return u.Restarts > 0 || strings.HasPrefix(u.Sub, "auto-restart")
	case "deactivating":
		return u.Result != "" && u.Result != "success"
	}
	return u.Running() && u.Since > 0 && !unit.Steady(int(u.Restarts), u.Since)
}

// State returns the unit's state in a few words.
func (u Unit) State() string {
	switch {
	case u.Active == "":
		return "unknown to systemd"
	case u.Load != "loaded":
		return u.Load
	case u.Running():
		return "active"
	case u.Result != "" && u.Result != "success":
		return fmt.Sprintf("%s (%s, %s)", u.Active, u.Sub, u.Result)
	}
	return fmt.Sprintf("%s (%s)", u.Active, u.Sub)
}

// Unit returns the unit of a component.
func (s State) Unit(component string) (Unit, bool) {
	for _, u := range s.Units {
		if u.Component == component {
			return u, true
		}
	}
	return Unit{}, false
}

// Parse reads the answer to a question.
func Parse(h *reply.Recorder, q Probe) (State, error) {
	s := State{Machine: q.machine, Ports: map[int]bool{}}
	lines, err := h.Lines("end")
	if err != nil {
		return s, err
	}
	for _, u := range q.units {
		s.Units = append(s.Units, Unit{Service: u})
	}
	props, uptime := map[string]string{}, 0.0
	processes := map[int64]*Process{}
	for _, line := range lines {
		kind, rest, _ := strings.Cut(line, "\t")
		f := reply.Fields(rest)
		switch {
		case kind == "clock":
			s.Clock = clockOf(h, rest)
		case kind == "uptime":
			uptime, _ = strconv.ParseFloat(rest, 64) // 0 where it is no number
		case kind == "most" && len(f) == 3:
			s.Files, s.Maps = MinKnown(number(f[0]), number(f[1])), number(f[2])
		case kind == "listens":
			if port, err := strconv.ParseUint(rest, 16, 16); err == nil {
				s.Ports[int(port)] = true
			}
		case kind == "job":
			s.Jobs = append(s.Jobs, Word(rest))
		case kind == "unit" && rest == "":
			s.parseUnit(props, uptime)
			props = map[string]string{}
		case kind == "unit":
			key, value, _ := strings.Cut(rest, "=")
			props[key] = Word(value)
		case kind == "process" && len(f) == 7:
			processes[number(f[0])] = &Process{
				State: Word(f[1]), User: number(f[2]), Limit: number(f[3]), Files: number(f[4]), Maps: number(f[5]), Version: Word(f[6]),
			}
		case kind == "disk" && len(f) == 9:
			s.parseDisk(q, f)
		case kind == "myid":
			s.MyID = Word(rest)
		case kind == "meta" && len(f) == 2 && f[0] == "cluster.id":
			s.ClusterID = Word(f[1])
		case kind == "meta" && len(f) == 2:
			s.BrokerID = Word(f[1])
		}
	}
	return s, s.complete(q, processes)
}

// takeUnit keeps what systemd says of a unit that was asked for.
func (s *State) parseUnit(props map[string]string, uptime float64) {
	for i := range s.Units {
		if u := &s.Units[i]; u.Unit == props["Id"] {
			u.Load, u.Active, u.Sub = props["LoadState"], props["ActiveState"], props["SubState"]
			u.Result, u.Enabled = props["Result"], props["UnitFileState"]
			u.PID, u.Restarts = number(props["MainPID"]), number(props["NRestarts"])
			u.Since = unit.Age(uptime, number(props["ActiveEnterTimestampMonotonic"]))
		}
	}
}

// takeDisk reads "index blocksize blocks available inodes free owner mode rw".
func (s *State) parseDisk(q Probe, f []string) {
	var n [8]int64
	for i := range n {
		base := 10
		if i == 7 {
			base = 8
		}
		v, err := strconv.ParseInt(f[i], base, 64)
		if err != nil || v < 0 {
			return
		}
		n[i] = v
	}
	if n[0] >= int64(len(q.Disks)) || n[1] == 0 || n[2] > math.MaxInt64/n[1] || n[3] > n[2] {
		return
	}
	d := Disk{
		Path: q.Disks[n[0]].Path, Total: n[2] * n[1], Free: n[3] * n[1], Inodes: n[4], FreeInodes: n[5],
		Owner: n[6], Mode: n[7], Writable: f[8] == "rw", User: -1,
	}
	if i := q.Disks[n[0]].unit; i >= 0 {
		d.Component = q.units[i].Component
	}
	s.Disks = append(s.Disks, d)
}

// complete joins processes with units, and refuses an answer that says nothing of
// what was asked.
func (s *State) complete(q Probe, processes map[int64]*Process) error {
	for i := range s.Units {
		u := &s.Units[i]
		if u.Active == "" {
			return fmt.Errorf("systemd said nothing of unit %s", u.Unit)
		}
		if u.PID > 0 {
			u.Process = processes[u.PID]
		}
	}
	for i := range s.Disks {
		if u, ok := s.Unit(s.Disks[i].Component); ok && u.Process != nil {
			s.Disks[i].User = u.Process.User
		}
	}
	return nil
}

// number returns a whole number of at most 53 bits, 0 where it is none; "unlimited" is
// the largest.
func number(text string) int64 {
	v, err := strconv.ParseInt(text, 10, 64)
	switch {
	case text == "unlimited":
		return 1 << 53
	case err != nil || v < 0 || v > 1<<53:
		return 0
	}
	return v
}

// Least returns the smaller of two numbers; 0 means unknown, and does not count.
func MinKnown(a, b int64) int64 {
	if a == 0 || b > 0 && b < a {
		return b
	}
	return a
}

// Word returns a machine's text in a form that is safe to show.
func Word(text string) string {
	text = machine.Printable(text)
	return text[:min(len(text), wordLimit)]
}
