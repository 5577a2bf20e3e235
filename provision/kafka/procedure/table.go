package procedure

import "slices"

// Verdict is the effect of an unfinished procedure on a request.
type Verdict string

// The verdicts. A request that proceeds still has to pass its health gates.
const (
	Proceeds Verdict = "proceeds"
	Waits    Verdict = "waits"
	Refused  Verdict = "refused"
)

// Condition restricts a rule. The request proceeds if the condition does not hold.
type Condition string

// The conditions. [Observation.Check] evaluates votersChanged. For the others, the caller consults the table only if
// they hold.
const (
	votersChanged Condition = "once the voters have changed"
	losesVoter    Condition = "if a voter would lose its role"
	startsNode    Condition = "if it would start a node"
	brokerRuns    Condition = "if the replaced broker is still running"
	notAdopted    Condition = "if the machine still has its original server"
	foreignMoves  Condition = "if another tool or a running command started the moves"
)

// Rule is an entry of the table.
type Rule struct {
	Verdict Verdict
	// When is empty if the rule always applies.
	When Condition
	// Reason and Next are the message and its hint. Their uppercase words are placeholders; see [Check]. If both are
	// empty, the message names the unfinished procedure and the command that continues it.
	Reason, Next string
}

// Entry is a rule with the requests that it applies to.
type Entry struct {
	Rule
	Requests []Kind
}

func (r Rule) on(requests ...Kind) Entry { return Entry{r, requests} }

func refuse(reason, next string) Rule { return Rule{Verdict: Refused, Reason: reason, Next: next} }

func (r Rule) only(when Condition) Rule {
	r.When = when
	return r
}

// Procedures returns the rows of the table.
func Procedures() []Kind {
	return []Kind{
		Update, Expansion, Removal, Replacement, RoleChange, VoterChange, TLSSwitch, AuthenticationSwitch, OpenAccess, Upgrade,
		Migration, DualWrite, CARotation, Adoption, RollingRestart, Reassignment, Rebalance, Maintenance, Rebuild, Recovery, Restore,
	}
}

// Requests returns the columns of the table.
func Requests() []Kind {
	return append(updates(), Drain, RollingRestart, ControllerRestart, Reassignment, DiskRepair, Maintenance, Recovery)
}

// updates returns the requests that an update carries out.
func updates() []Kind {
	return []Kind{Update, Expansion, Removal, Replacement, RoleChange, VoterChange, TLSSwitch, AuthenticationSwitch, Upgrade, Migration, CARotation}
}

// Decide returns the rule for a request while a procedure is unfinished. Its verdict is empty if the table has no entry.
func Decide(unfinished, request Kind) Rule {
	for _, e := range Row(unfinished) {
		if slices.Contains(e.Requests, request) {
			return e.Rule
		}
	}
	return Rule{}
}

// AllowsRepair reports whether a machine whose broker is down can be replaced while a procedure is unfinished.
func AllowsRepair(unfinished Kind) bool {
	rule := Decide(unfinished, Replacement)
	return rule.Verdict == Proceeds || rule.When == brokerRuns
}

// Row returns the entries for an unfinished procedure. Each row lists every request, so that a new procedure or
// request needs a decision for each pair.
//
// An update cannot tell a procedure that it resumes from one that it begins, so the rules between the kinds in
// [updates] are symmetric, and also apply to two changes in the same run.
func Row(unfinished Kind) []Entry {
	const revertNewer = "revert the newer of the two changes, run `ops up`, then apply it again"
	separately := func(other string) Rule {
		return refuse("cannot change the controllers and "+other+" in the same run",
			revertNewer+" (docs/machines.md#change-roles)")
	}
	var (
		proceed     = Rule{Verdict: Proceeds}
		finishFirst = Rule{Verdict: Refused}
		// The gates of a rolling restart expect the voters of the last finished update.
		sameVoters = finishFirst.only(votersChanged)

		rolesAndVersion     = separately("change kafka.version")
		rolesAndReplacement = separately("replace a machine").only(brokerRuns)
		rolesAndRemoval     = separately("remove brokers")
		rolesAndListeners   = separately("change kafka.tls or kafka.security")

		tlsAndMachines      = refuse("cannot add or remove machines while the inter-broker listener is changing", revertNewer)
		securityAndMachines = refuse("cannot add or remove machines while kafka.security is changing", revertNewer)
		expansionAndDrain   = refuse("cannot drain brokers while other brokers are being added",
			"add the new machines and run `ops up` first, then remove the old ones from the stack file")

		migrationAndRemoval = refuse("cannot remove machines while migrating between ZooKeeper and KRaft", revertNewer)
		// Each of the two changes can be rolled back, but their combination cannot.
		migrationAndVersion = refuse("cannot change kafka.version and the metadata mode (ZooKeeper or KRaft) in the same run; no changes were made",
			"set kafka.version back to VERSION, run `ops up`, then change the version in a separate run")
		dualWriteAndVersion = refuse("cannot change kafka.version during a migration to KRaft; no changes were made",
			"set kafka.version back to VERSION, and finalize or roll back the migration first (docs/upgrades.md#from-zookeeper-to-kraft)")
		migrationAndRoles = refuse("cannot add dedicated controllers to a cluster that still uses ZooKeeper; no changes were made",
			"remove kafka.controllers until the migration is finalized (docs/upgrades.md)")
		migrationAndVoters = refuse("cannot remove the controller on MACHINES during the migration from ZooKeeper; no changes were made",
			"set kafka.voters: [VOTERS] until the migration is finalized").only(losesVoter)
		migrationAndTLS = refuse("cannot enable TLS before the migration from ZooKeeper is finalized",
			"remove kafka.tls from the stack file, run `ops up`, then add it again")
		migrationAndRecovery = refuse("quorum recovery is not supported during a migration from ZooKeeper", "see docs/disaster-recovery.md")

		adoptionFirst = refuse("cannot change the controllers or remove a machine until the servers on MACHINES have been adopted",
			"revert this change, run `ops up`, then apply it again")

		// Replicas copy their data from the brokers that would restart.
		afterMoves = Rule{Verdict: Waits, Reason: "a partition reassignment is in progress: PARTITIONS", Next: "to see its progress, run `ops status`"}
		otherMoves = refuse("another tool, or ops on another host, is reassigning PARTITIONS",
			"wait for that reassignment to finish; to see its progress, run `ops status`").only(foreignMoves)
		// An empty broker could become a leader, and the surviving replicas would then truncate their logs.
		recoveryFirst = refuse("the quorum recovery on MACHINES has not finished, so no node was started", "resume it with `COMMAND`").only(startsNode)
	)
	switch unfinished {
	case Adoption:
		return []Entry{
			adoptionFirst.on(RoleChange, VoterChange), adoptionFirst.only(notAdopted).on(Removal, Replacement), sameVoters.on(RollingRestart),
			proceed.on(Update, Expansion, TLSSwitch, AuthenticationSwitch, Upgrade, Migration, CARotation, Drain, ControllerRestart, Reassignment, Recovery, DiskRepair, Maintenance),
		}
	case Update:
		return []Entry{
			sameVoters.on(RollingRestart),
			proceed.on(Update, Expansion, Removal, Replacement, RoleChange, VoterChange, TLSSwitch, AuthenticationSwitch, Upgrade, Migration, CARotation,
				Drain, ControllerRestart, Reassignment, Recovery, DiskRepair, Maintenance),
		}
	case Expansion:
		return []Entry{
			tlsAndMachines.on(TLSSwitch), securityAndMachines.on(AuthenticationSwitch), expansionAndDrain.on(Drain), sameVoters.on(RollingRestart),
			proceed.on(Update, Expansion, Removal, Replacement, RoleChange, VoterChange, Upgrade, Migration, CARotation, ControllerRestart, Reassignment, Recovery, DiskRepair, Maintenance),
		}
	case Removal:
		return []Entry{
			rolesAndRemoval.on(RoleChange), tlsAndMachines.on(TLSSwitch), securityAndMachines.on(AuthenticationSwitch), migrationAndRemoval.on(Migration),
			sameVoters.on(RollingRestart),
			proceed.on(Update, Expansion, Removal, Replacement, VoterChange, Upgrade, CARotation, Drain, ControllerRestart, Reassignment, Recovery, DiskRepair, Maintenance),
		}
	case Replacement:
		return []Entry{
			rolesAndReplacement.on(RoleChange, VoterChange), tlsAndMachines.only(brokerRuns).on(TLSSwitch),
			securityAndMachines.only(brokerRuns).on(AuthenticationSwitch),
			migrationAndRemoval.only(brokerRuns).on(Migration), sameVoters.on(RollingRestart),
			proceed.on(Update, Expansion, Removal, Replacement, Upgrade, CARotation, Drain, ControllerRestart, Reassignment, Recovery, DiskRepair, Maintenance),
		}
	case RoleChange:
		return []Entry{
			rolesAndRemoval.on(Removal, Drain), rolesAndReplacement.on(Replacement), rolesAndListeners.on(TLSSwitch, AuthenticationSwitch),
			rolesAndVersion.on(Upgrade), migrationAndRoles.on(Migration), sameVoters.on(RollingRestart, ControllerRestart),
			proceed.on(Update, Expansion, RoleChange, VoterChange, CARotation, Reassignment, Recovery, DiskRepair, Maintenance),
		}
	case VoterChange:
		return []Entry{
			rolesAndReplacement.on(Replacement), rolesAndListeners.on(TLSSwitch, AuthenticationSwitch), rolesAndVersion.on(Upgrade),
			migrationAndVoters.on(Migration), sameVoters.on(RollingRestart, ControllerRestart),
			proceed.on(Update, Expansion, Removal, RoleChange, VoterChange, CARotation, Drain, Reassignment, Recovery, DiskRepair, Maintenance),
		}
	case TLSSwitch:
		return []Entry{
			tlsAndMachines.on(Expansion, Removal, Drain), tlsAndMachines.only(brokerRuns).on(Replacement),
			rolesAndListeners.on(RoleChange, VoterChange), migrationAndTLS.on(Migration),
			sameVoters.on(RollingRestart),
			proceed.on(Update, TLSSwitch, AuthenticationSwitch, Upgrade, CARotation, ControllerRestart, Reassignment, Recovery, DiskRepair, Maintenance),
		}
	case AuthenticationSwitch:
		return []Entry{
			securityAndMachines.on(Expansion, Removal, Drain), securityAndMachines.only(brokerRuns).on(Replacement),
			rolesAndListeners.on(RoleChange, VoterChange), migrationAndTLS.on(Migration),
			sameVoters.on(RollingRestart),
			proceed.on(Update, TLSSwitch, AuthenticationSwitch, Upgrade, CARotation, ControllerRestart, Reassignment, Recovery, DiskRepair, Maintenance),
		}
	case Upgrade:
		return []Entry{
			rolesAndVersion.on(RoleChange, VoterChange), migrationAndVersion.on(Migration), sameVoters.on(RollingRestart),
			proceed.on(Update, Expansion, Removal, Replacement, TLSSwitch, AuthenticationSwitch, Upgrade, CARotation, Drain, ControllerRestart, Reassignment, Recovery, DiskRepair, Maintenance),
		}
	case Migration:
		return []Entry{
			migrationAndRemoval.on(Removal, Drain), migrationAndRemoval.only(brokerRuns).on(Replacement),
			migrationAndRoles.on(RoleChange), migrationAndVoters.on(VoterChange),
			migrationAndTLS.on(TLSSwitch, AuthenticationSwitch), migrationAndVersion.on(Upgrade), sameVoters.on(RollingRestart, ControllerRestart),
			migrationAndRecovery.on(Recovery),
			proceed.on(Update, Expansion, Migration, CARotation, Reassignment, DiskRepair, Maintenance),
		}
	case DualWrite:
		return []Entry{
			migrationAndRoles.on(RoleChange), migrationAndVoters.on(VoterChange), migrationAndTLS.on(TLSSwitch, AuthenticationSwitch),
			dualWriteAndVersion.on(Upgrade), migrationAndRecovery.on(Recovery),
			proceed.on(Update, Expansion, Removal, Replacement, Migration, CARotation, Drain, RollingRestart, ControllerRestart, Reassignment, DiskRepair, Maintenance),
		}
	case OpenAccess, CARotation, RollingRestart, Rebalance, Maintenance, Rebuild, Restore:
		return []Entry{
			proceed.on(Update, Expansion, Removal, Replacement, RoleChange, VoterChange, TLSSwitch, AuthenticationSwitch, Upgrade, Migration, CARotation,
				Drain, RollingRestart, ControllerRestart, Reassignment, Recovery, DiskRepair, Maintenance),
		}
	case Reassignment:
		return []Entry{
			afterMoves.on(RollingRestart), otherMoves.on(Drain, Reassignment),
			proceed.on(Update, Expansion, Removal, Replacement, RoleChange, VoterChange, TLSSwitch, AuthenticationSwitch, Upgrade, Migration, CARotation,
				ControllerRestart, Recovery, DiskRepair, Maintenance),
		}
	case Recovery:
		return []Entry{
			recoveryFirst.on(Update, Expansion, Removal, Replacement, RoleChange, VoterChange, TLSSwitch, AuthenticationSwitch, Upgrade, Migration, CARotation),
			finishFirst.on(Drain, RollingRestart, ControllerRestart, Reassignment, DiskRepair, Maintenance),
			proceed.on(Recovery),
		}
	}
	return nil
}
