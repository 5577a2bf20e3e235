package report

import (
	"fmt"
	"strings"

	"weir/provision/inventory"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

// Common next steps. Repair applies no edits, so Up is only for a change or an unfinished update.
const (
	Repair = "`ops repair`"
	Up     = "`ops up`"
	Doctor = "`ops doctor`"
	// RevertTopics is for a manual change of a topic, which Repair keeps.
	RevertTopics = "`ops repair --revert-topics`"
	// Resync is for ZooKeeper's data, which Repair also restores while an update is unfinished.
	Resync = hint.DirectRepair + " before any ZooKeeper member restarts"
)

// DuringUpdate adapts a next step to a stack whose last update has not finished, and that therefore cannot be repaired.
func DuringUpdate(next string) string {
	const rebuild = hint.DirectRepair + " before" // replicas and ZooKeeper members are also repaired during an update
	return strings.NewReplacer(rebuild, rebuild, Repair, Up, hint.DirectRepair, Up, RevertTopics, Up, "`ops repair --certificates`", Up).Replace(next)
}

// SSHTo returns the command line that an operator would type to run command on a machine as root. If command is
// empty, it returns the ssh command to log in.
func SSHTo(m inventory.Machine, command string) string {
	if command == "" {
		return m.Host.SSHCommand("")
	}
	return "`ops exec --machine " + remote.Quote(m.Name) + " --root -- " + remote.Quote(command) + "`"
}

// LogOf returns a command that shows the relevant part of a unit's log. It filters out the hundreds of INFO and
// config lines that a server prints on every restart.
func LogOf(m inventory.Machine, unit string) string {
	return SSHTo(m, "journalctl -u "+remote.Quote(unit)+" -n 1000 --no-pager | grep -vE ' INFO |[[:space:]][[:alnum:]._-]+ =( |$)' | tail -n 50")
}

// UnitFinding returns a finding whose next step is to read the log of a unit on a machine. The machine need not
// be declared.
func UnitFinding(c inventory.Cluster, machine, unit, expected, found string, args ...any) Finding {
	return Finding{Machine: machine, Found: fmt.Sprintf(found, args...), Expected: expected, Next: LogOf(MachineOf(c, machine), unit)}
}

// JobFinding returns a finding about a job on its machine.
func JobFinding(c inventory.Cluster, job inventory.Job, expected, found string, args ...any) Finding {
	return UnitFinding(c, job.Machine, job.Unit, expected, "job %s: %s", job.Name, fmt.Sprintf(found, args...))
}

// MachineOf returns the named machine. If it is not declared, it returns a Machine with only the name set, so
// that the finding can still be reported.
func MachineOf(c inventory.Cluster, name string) inventory.Machine {
	m, err := c.Machine(name)
	if err != nil {
		m.Name = name
	}
	return m
}
