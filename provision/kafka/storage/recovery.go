package storage

import (
	"fmt"
	"slices"
	"strings"

	"weir/provision/remote"
)

// RecoveryFile exists in a controller's metadata directory while a quorum recovery has yet to elect the surviving
// brokers. Its first line lists the lost machines.
const RecoveryFile = "weir-quorum-recovery"

// RecoveryManual is the page that explains what to do after losing disks.
const RecoveryManual = "docs/disaster-recovery.md"

// RecoverCommand returns the command that recovers the quorum after these machines were lost.
func RecoverCommand(lost []string) string {
	command := "bin/ops quorum recover"
	for _, machine := range lost {
		command += " --lost " + remote.Quote(remote.Plain(machine))
	}
	return command
}

// LostQuorumHint returns the next step when these machines have no metadata and the quorum cannot do without them.
func LostQuorumHint(lost []string) string {
	return fmt.Sprintf("bring back the disks of %s; if they are lost for good, see %s and run %s --dry-run", strings.Join(lost, ", "), RecoveryManual, RecoverCommand(lost))
}

// checkNoRecovery returns an error while a quorum recovery is unfinished, because an empty broker could become a leader.
func (n MetadataDir) checkNoRecovery() error {
	if n.Recovering == "" {
		return nil
	}
	return fmt.Errorf("the quorum recovery on %s has not finished, so no node was started\nhint: resume it with %s", n.Machine, RecoverCommand(strings.Fields(n.Recovering)))
}

// CheckControllersLost returns an error if no dedicated controller has the metadata log but a broker has a copy.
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
	return fmt.Errorf("no controller has the cluster's metadata, but brokers have a copy; nothing was formatted\nhint: %s", LostQuorumHint(unique(lost)))
}
