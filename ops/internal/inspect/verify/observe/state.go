// Package observe collects the state of a machine's services, processes and disks with a single read-only
// script.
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
	// MaxOutputBytes limits the output of the probe script, which prints about 300 bytes per unit.
	MaxOutputBytes = 256 << 10
	// wordLimit is the maximum length of one field. It is longer than any systemd state name or cluster ID.
	wordLimit = 64
)

// State is the observed state of one machine. The machine's output is untrusted, so unrequested items are
// ignored and every number is validated.
type State struct {
	Machine string
	// Err is set if the machine could not be probed, in which case there is no other data.
	Err error
	// Clock is the offset of the machine's clock from this host's clock.
	Clock Offset
	// Files is the highest open file limit that a service can have, and Maps is the per-process limit on memory
	// maps. Zero means unknown.
	Files, Maps int64
	Units       []Unit
	Disks       []Disk
	Ports       map[int]bool
	// Jobs lists the units of all jobs that weir has installed on the machine.
	Jobs []string
	// MyID is the content of ZooKeeper's myid file.
	MyID string
	// ClusterID and BrokerID come from Kafka's meta.properties.
	ClusterID, BrokerID string
}

// Unit is a systemd unit and its main process.
type Unit struct {
	Service
	Load, Active, Sub, Result, Enabled string
	PID, Restarts                      int64
	// Since is how long the unit has been active, or 0 if unknown.
	Since   time.Duration
	Process *Process
	// CgroupFrozen is true after systemctl freeze.
	CgroupFrozen bool
}

// Process describes a unit's main process, as read from /proc.
type Process struct {
	// State is the state letter in /proc/PID/stat. "T" means that the process was stopped by a signal.
	State              string
	User               int64
	Limit, Files, Maps int64
	// Version is the version of the Kafka jar that the process has open, if any.
	Version string
}

// Disk describes the file system of a data directory, as seen by its unit.
type Disk struct {
	Path               string
	Component          string
	Total, Free        int64 // in bytes
	Inodes, FreeInodes int64
	Owner              int64
	Mode               int64
	Writable           bool
	User               int64 // UID of the unit's process, or -1 if there is none
}

// Running reports whether the unit is active and has a process.
func (u Unit) Running() bool { return u.Active == "active" && u.Sub == "running" && u.PID > 0 }

// Frozen reports whether the process is suspended. systemd still reports its unit as running.
func (u Unit) Frozen() bool { return u.CgroupFrozen || u.Process != nil && u.Process.State == "T" }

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

// State returns a short description of the unit's state.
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

// Parse parses the output of a probe's script.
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
			uptime, _ = strconv.ParseFloat(rest, 64) // 0 on a parse error
		case kind == "most" && len(f) == 3:
			s.Files, s.Maps = MinKnown(number(f[0]), number(f[1])), number(f[2])
		case kind == "listens":
			if port, err := strconv.ParseUint(rest, 16, 16); err == nil {
				s.Ports[int(port)] = true
			}
		case kind == "job":
			s.Jobs = append(s.Jobs, Sanitize(rest))
		case kind == "unit" && rest == "":
			s.parseUnit(props, uptime)
			props = map[string]string{}
		case kind == "unit":
			key, value, _ := strings.Cut(rest, "=")
			props[key] = Sanitize(value)
		case kind == "process" && len(f) == 7:
			processes[number(f[0])] = &Process{
				State: Sanitize(f[1]), User: number(f[2]), Limit: number(f[3]), Files: number(f[4]), Maps: number(f[5]), Version: Sanitize(f[6]),
			}
		case kind == "disk" && len(f) == 9:
			s.parseDisk(q, f)
		case kind == "myid":
			s.MyID = Sanitize(rest)
		case kind == "meta" && len(f) == 2 && f[0] == "cluster.id":
			s.ClusterID = Sanitize(f[1])
		case kind == "meta" && len(f) == 2:
			s.BrokerID = Sanitize(f[1])
		}
	}
	return s, s.complete(q, processes)
}

// parseUnit stores the systemd properties of a unit, if the probe requested that unit.
func (s *State) parseUnit(props map[string]string, uptime float64) {
	for i := range s.Units {
		if u := &s.Units[i]; u.Unit == props["Id"] {
			u.Load, u.Active, u.Sub = props["LoadState"], props["ActiveState"], props["SubState"]
			u.Result, u.Enabled = props["Result"], props["UnitFileState"]
			u.CgroupFrozen = strings.HasPrefix(props["FreezerState"], "frozen")
			u.PID, u.Restarts = number(props["MainPID"]), number(props["NRestarts"])
			u.Since = unit.Age(uptime, number(props["ActiveEnterTimestampMonotonic"]))
		}
	}
}

// parseDisk parses the fields "index blocksize blocks available inodes free owner mode rw".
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

// complete attaches processes to their units. It returns an error if the output omits a requested unit.
func (s *State) complete(q Probe, processes map[int64]*Process) error {
	for i := range s.Units {
		u := &s.Units[i]
		if u.Active == "" {
			return fmt.Errorf("systemd did not report the state of unit %s", u.Unit)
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

// number parses a non-negative integer of at most 53 bits. It returns 0 for invalid input and the maximum for
// "unlimited".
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

// MinKnown returns the smaller of a and b, ignoring a value of 0, which means unknown.
func MinKnown(a, b int64) int64 {
	if a == 0 || b > 0 && b < a {
		return b
	}
	return a
}

// Sanitize sanitizes and truncates text from a machine so that it is safe to print.
func Sanitize(text string) string {
	text = machine.Printable(text)
	return text[:min(len(text), wordLimit)]
}
