// Package procedure determines which multi-step procedures of a cluster are unfinished, and which requests may
// proceed in the meantime.
//
// It has no I/O and stores nothing. The caller collects [Facts] from the cluster and the stack's state, and
// [Observe] interprets them. [Row] holds the rules.
//
// The subpackages carry out the procedures. Package restartgate has the gates that every restart passes, and package policy
// selects the procedures that a change needs.
//
// To add a procedure, add a [Kind], and an entry in table.go for each pair with the other kinds. Detect the procedure in
// observe.go. Code that meets another procedure calls [Check] instead of writing its own refusal. Then add the procedure to
// the list named procedures in ops/internal/simulator, and regenerate docs/reference.
//
// This package is not part of weir's public API.
package procedure

import (
	"fmt"

	"weir/provision/message/hint"
)

// Kind identifies a procedure or a request. Its values appear in JSON documents.
type Kind string

// The procedures and requests.
const (
	// Update is any change by ops up that no other kind describes, including every repair.
	Update Kind = "update"
	// Expansion adds brokers, Removal removes them, and Replacement moves a broker's ID to another machine, which
	// may have the same name.
	Expansion   Kind = "expansion"
	Removal     Kind = "removal"
	Replacement Kind = "replacement"
	// RoleChange switches between combined mode and dedicated controllers.
	RoleChange Kind = "role-change"
	// VoterChange adds or removes the controller role of existing brokers in combined mode.
	VoterChange Kind = "voter-change"
	// TLSSwitch and AuthenticationSwitch enable or disable kafka.tls and kafka.security.
	TLSSwitch            Kind = "tls-switch"
	AuthenticationSwitch Kind = "authentication-switch"
	// OpenAccess is the phase of enabling authentication in which the cluster still accepts anonymous clients.
	OpenAccess Kind = "open-access"
	// Upgrade changes the Kafka version, in either direction.
	Upgrade Kind = "upgrade"
	// Migration moves the cluster to another phase between ZooKeeper and KRaft. DualWrite is the phase in which it
	// waits to be finalized or rolled back.
	Migration Kind = "migration"
	DualWrite Kind = "dual-write"
	// CARotation replaces the cluster's CA.
	CARotation Kind = "ca-rotation"
	// Adoption takes over the servers of an existing cluster.
	Adoption Kind = "adoption"
	// RollingRestart restarts the brokers or reboots their machines, and ControllerRestart restarts dedicated
	// controllers. Both belong to ops roll.
	RollingRestart    Kind = "rolling-restart"
	ControllerRestart Kind = "controller-restart"
	// Reassignment moves replicas. Drain is the reassignment with which ops up begins a Removal. An unfinished
	// drain has that kind while no replica moves, and conflicts with nothing.
	Reassignment Kind = "reassignment"
	Drain        Kind = "drain"
	// Rebalance is like an unfinished Drain, for the moves to new brokers.
	Rebalance Kind = "rebalance"
	// DiskRepair deletes replicas from a full disk, and restarts their broker.
	DiskRepair Kind = "disk-repair"
	// Maintenance keeps leadership off a broker. As a request, it also covers ending that.
	Maintenance Kind = "maintenance"
	// Rebuild copies the replicas that a broker has lost, while it is throttled and demoted.
	Rebuild Kind = "rebuild"
	// Recovery restores a lost controller quorum.
	Recovery Kind = "quorum-recovery"
	// Restore writes topics from a backup.
	Restore Kind = "restore"
)

// Title names the procedure. It is empty for a kind that is only a request.
func (k Kind) Title() string { return k.words()[0] }

// Request describes the request as a verb phrase. It is empty for a kind that cannot be requested.
func (k Kind) Request() string { return k.words()[1] }

func (k Kind) words() [2]string {
	return map[Kind][2]string{
		Update:               {"update of other settings", "repair the cluster or change other settings"},
		Expansion:            {"addition of brokers", "add brokers"},
		Removal:              {"removal of brokers", "remove brokers"},
		Replacement:          {"replacement of a machine", "replace a machine"},
		RoleChange:           {"move to or from dedicated controllers", "move to or from dedicated controllers"},
		VoterChange:          {"change of voters", "change the voters in combined mode"},
		TLSSwitch:            {"TLS switch", "enable or disable TLS"},
		AuthenticationSwitch: {"authentication switch", "enable or disable authentication"},
		OpenAccess:           {"wait for clients to authenticate", ""},
		Upgrade:              {"upgrade or downgrade", "change the Kafka version"},
		Migration:            {"migration step", "begin, finalize or roll back the migration to KRaft"},
		DualWrite:            {"migration in dual-write mode", ""},
		CARotation:           {"CA rotation", "take the next step of a CA rotation"},
		Adoption:             {"adoption", ""},
		RollingRestart:       {"rolling restart", "restart brokers or reboot machines with `ops roll`"},
		ControllerRestart:    {"", "restart dedicated controllers with `ops roll`"},
		Reassignment:         {"partition reassignment", "reassign partitions"},
		Rebalance:            {"rebalance onto new brokers", ""},
		Drain:                {"", "drain brokers in `ops up`"},
		DiskRepair:           {"", "free a full disk with `ops disk free`"},
		Maintenance:          {"maintenance of a broker", "enable or disable maintenance"},
		Rebuild:              {"rebuild of a broker", ""},
		Recovery:             {"quorum recovery", "recover the quorum"},
		Restore:              {"restore from a backup", ""},
	}[k]
}

// Unfinished is a procedure that has begun but has not finished.
type Unfinished struct {
	// Kind identifies the procedure, such as "role-change", "upgrade" or "quorum-recovery".
	Kind Kind `json:"kind"`
	// Name describes the procedure, such as "move to dedicated controllers".
	Name string `json:"name"`
	// Remaining lists the remaining steps in order. A step that may be partly done is included.
	Remaining []string `json:"remaining"`
	// Next explains how to continue the procedure.
	Next string `json:"next"`
}

// Lines describes the procedure, its remaining steps and how to continue it.
func (u Unfinished) Lines() []string {
	lines := []string{u.String() + "; remaining steps:"}
	for i, step := range u.Remaining {
		lines = append(lines, fmt.Sprintf("  %d. %s", i+1, step))
	}
	return append(lines, hint.Line(u.Next))
}

// String states in one line that the procedure is unfinished.
func (u Unfinished) String() string { return "the " + u.Name + " has not finished" }
