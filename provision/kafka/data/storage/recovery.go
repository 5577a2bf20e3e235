package storage

import (
	"errors"
	"slices"
	"strings"

	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/remedy"
)

// RecoveryFile exists in a controller's metadata directory while a quorum recovery has yet to elect the surviving
// brokers. Its first line lists the lost machines.
const RecoveryFile = "weir-quorum-recovery"

// CheckNoRecovery returns an error while a quorum recovery is unfinished.
func (n Observation) CheckNoRecovery() error {
	if n.Recovering == "" {
		return nil
	}
	return procedure.Check(procedure.Recovery, procedure.Update, "MACHINES", n.Machine, "COMMAND", remedy.RecoverCommand(strings.Fields(n.Recovering)))
}

// ErrControllersLost is the error that [CheckControllersLost] wraps.
var ErrControllersLost = errors.New("no controller has the cluster metadata, but some brokers have a copy; nothing was formatted")

// CheckControllersLost returns an error if no controller has the metadata log but a broker has a copy.
func CheckControllersLost(controllers, brokers []Observation) error {
	hasLog := func(d Observation) bool { return d.Records }
	if len(controllers) == 0 || slices.ContainsFunc(controllers, hasLog) || !slices.ContainsFunc(brokers, hasLog) {
		return nil
	}
	var lost []string
	for _, d := range slices.Concat(controllers, brokers) {
		if !d.Records {
			lost = append(lost, d.Machine)
		}
	}
	return remedy.For(remedy.RecoverQuorum, unique(lost)...).Wrap(ErrControllersLost)
}
