// Package remedy describes an operator's next step for a problem with the controller quorum. A check chooses a
// [Remedy], and only this package puts it into words.
//
// This package is not part of weir's public API.
package remedy

import (
	"fmt"
	"strings"

	"weir/provision/message/hint"
	"weir/provision/remote"
)

// RecoveryManual is the page that explains what to do after losing disks.
const RecoveryManual = "docs/disaster-recovery.md"

const damageManual = "docs/troubleshooting.md#a-controller-runs-without-its-data"

// Action is a kind of remedy.
type Action int

const (
	// StartNodes starts the stopped nodes with the files that they have.
	StartNodes Action = iota + 1
	// RecoverQuorum restores the disks of the machines, or else recovers the quorum without them.
	RecoverQuorum
	// Repair applies the last finished update again.
	Repair
	// Revert finishes the earlier work before the change is applied again.
	Revert
	// PostponeReplacement declares a replaced machine again until the cluster is healthy.
	PostponeReplacement
	// Redeclare declares removed nodes again until the cluster is running, because the quorum may need their votes.
	Redeclare
	// StopBroker stops a broker that cannot find the quorum, so that the next update starts it with the current voters' addresses.
	StopBroker
	// RebuildController stops a controller that runs without its data, so that a repair formats its directory.
	RebuildController
	// RebuildCombinedNode is RebuildController for a controller that is also a broker.
	RebuildCombinedNode
	// KeepController leaves such a controller running until the other voters are a majority.
	KeepController
	// RestoreIdentity writes the meta.properties of a controller that still has its metadata log.
	RestoreIdentity
	// RepairFiles follows the fix for a damaged file, which depends on that file.
	RepairFiles
	// AddController gives a quorum of one voter a second one.
	AddController
)

// Remedy is an operator's next step.
type Remedy struct {
	Action Action
	// Machines lists the machines that the action applies to, if it names any.
	Machines []string
	// Unreachable lists the machines to try first instead of RecoverQuorum. They may only be down, and a recovery would give
	// up their data.
	Unreachable []string
}

// For returns the remedy that applies an action to the machines.
func For(a Action, machines ...string) Remedy { return Remedy{Action: a, Machines: machines} }

// Wrap attaches the remedy, unless it is the zero value, to err as its hint. It returns nil if err is nil.
func (r Remedy) Wrap(err error) error {
	if r.Action == 0 {
		return err
	}
	return hint.Wrap(err, "%s", r)
}

// String returns the text of the hint.
func (r Remedy) String() string {
	machines := strings.Join(r.Machines, ", ")
	switch r.Action {
	case StartNodes:
		// The shell lists the enabled units. systemctl would match the pattern only against loaded ones, and it unloads stopped units.
		return "if nodes are stopped, start them as they are with `ops exec --root -- sh -c 'cd /etc/systemd/system/multi-user.target.wants && systemctl start weir-kafka*'`; " +
			"they can take minutes to start, so try again once `ops status` shows a serving broker; if most controllers have lost their disks, see " + RecoveryManual
	case RecoverQuorum:
		text := fmt.Sprintf("restore the disks of %s; if they are permanently lost, see %s and run `%s --dry-run`", machines, RecoveryManual, RecoverCommand(r.Machines))
		if len(r.Unreachable) == 0 {
			return text
		}
		return fmt.Sprintf("first start or reconnect %s, and run `ops repair`; if that is not possible, %s", strings.Join(r.Unreachable, ", "), text)
	case Repair:
		return "add it to the quorum with `ops repair`"
	case Revert:
		return "revert this change, run `ops up`, then apply it again"
	case PostponeReplacement:
		return "add " + machines + " back to the stack file, run `ops up`, then replace it again"
	case Redeclare:
		return "declare the node on " + machines + " again, start the cluster with `ops up`, then remove it; " +
			"if that would exceed five controllers, log in there and start its Kafka service with systemctl instead"
	case StopBroker:
		return "if it cannot find the controllers, stop it with `ops exec " + strings.Join(r.Machines, " ") + " --root -- systemctl stop weir-kafka`, then run `ops up`"
	case RebuildController:
		return "stop it with `ops exec " + strings.Join(r.Machines, " ") + " --root -- systemctl stop weir-kafka-controller`, then run `ops repair`"
	case RebuildCombinedNode:
		return "stop it with `ops exec " + strings.Join(r.Machines, " ") + " --root -- systemctl stop weir-kafka`, then run `ops repair`"
	case KeepController:
		return "keep " + machines + " running, because the other voters are not a majority; first start them with `ops repair`, or declare more (" + damageManual + ")"
	case RestoreIdentity:
		return "keep " + machines + " running, restore that file, and check it with `ops verify` (" + damageManual + ")"
	case RepairFiles:
		return "apply the fix that `ops doctor` shows"
	case AddController:
		return "declare a controller on another machine as well, and run `ops up`; after a quorum recovery, revert this change until the lost nodes are rebuilt"
	}
	return ""
}

// RecoverCommand returns the command that recovers the quorum after these machines were lost.
func RecoverCommand(lost []string) string {
	command := "ops quorum recover"
	for _, machine := range lost {
		command += " --lost " + remote.Quote(remote.Plain(machine))
	}
	return command
}
