package storage

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"weir/provision/hint"
	"weir/provision/kafka/procedure"
	"weir/provision/remote"
)

// RecoveryFile exists in a controller's metadata directory while a quorum recovery has yet to elect the surviving
// brokers. Its first line lists the lost machines.
const RecoveryFile = "weir-quorum-recovery"

// RecoveryManual is the page that explains what to do after losing disks.
const RecoveryManual = "docs/disaster-recovery.md"

// RecoverCommand returns the command that recovers the quorum after these machines were lost.
func RecoverCommand(lost []string) string {
	command := "ops quorum recover"
	for _, machine := range lost {
		command += " --lost " + remote.Quote(remote.Plain(machine))
	}
	return command
}

// LostQuorumHint returns the next step when these machines have no metadata and the quorum cannot do without them.
func LostQuorumHint(lost []string) string {
	return fmt.Sprintf("restore the disks of %s; if they are permanently lost, see %s and run `%s --dry-run`", strings.Join(lost, ", "), RecoveryManual, RecoverCommand(lost))
}

// UnreachableQuorumHint is [LostQuorumHint] for lost machines of which some are unreachable. Those may only be down,
// and a recovery would give up their data.
func UnreachableQuorumHint(unreachable, lost []string) string {
	if len(unreachable) == 0 {
		return LostQuorumHint(lost)
	}
	return fmt.Sprintf("first start or reconnect %s, and run `ops repair`; if that is not possible, %s", strings.Join(unreachable, ", "), LostQuorumHint(lost))
}

// CheckNoRecovery returns an error while a quorum recovery is unfinished.
func (n MetadataDir) CheckNoRecovery() error {
	if n.Recovering == "" {
		return nil
	}
	return procedure.Check(procedure.Recovery, procedure.Update, "MACHINES", n.Machine, "COMMAND", RecoverCommand(strings.Fields(n.Recovering)))
}

// CheckControllersLost returns an error if no controller has the metadata log but a broker has a copy.
func CheckControllersLost(controllers, brokers []MetadataDir) error {
	hasLog := func(d MetadataDir) bool { return d.Records }
	if len(controllers) == 0 || slices.ContainsFunc(controllers, hasLog) || !slices.ContainsFunc(brokers, hasLog) {
		return nil
	}
	var lost []string
	for _, d := range slices.Concat(controllers, brokers) {
		if !d.Records {
			lost = append(lost, d.Machine)
		}
	}
	return hint.Wrap(errors.New("no controller has the cluster metadata, but some brokers have a copy; nothing was formatted"),
		"%s", LostQuorumHint(unique(lost)))
}
