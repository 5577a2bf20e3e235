package kafka

import (
	"fmt"
	"maps"
	"slices"

	"weir/provision/message/hint"
)

// Operation is something that only some Kafka versions or feature levels support. [Operations] lists them all, and
// docs/reference/versions.md is generated from that list.
type Operation struct {
	// Name starts with a verb and continues "cannot ...", such as "cordon a broker".
	Name string
	// Needs holds the features that the version must have.
	Needs Feature
	// Levels holds the minimum finalized level of each feature that the operation depends on.
	Levels map[string]int16
	// Otherwise describes, for the manual, the fallback on an unsupported cluster. If it is empty, weir
	// refuses.
	Otherwise string
}

// The operations that code checks by name.
var (
	SwitchAuthentication = Operation{Name: "enable or disable authentication on a running cluster", Needs: MovableControllers}
	ConvertQuorum        = Operation{Name: "convert a static quorum to a dynamic one", Needs: StaticQuorumUpgrade}
	RecoverQuorum        = Operation{Name: "recover a lost quorum", Needs: QuorumRecovery, Levels: map[string]int16{KRaftVersion: 1}}
	ChangeVoters         = Operation{Name: "add, remove or replace a controller (KIP-853)", Needs: KRaftMode, Levels: map[string]int16{KRaftVersion: 1}}
	PromoteBroker        = Operation{Name: "add the controller role to a broker", Needs: KRaftMode, Levels: map[string]int16{KRaftVersion: 1}}
	ChangeRoles          = Operation{Name: "move the controller role to other nodes", Needs: RoleChanges, Levels: map[string]int16{KRaftVersion: 1}}
	DemoteBroker         = Operation{Name: "keep leadership off a broker", Needs: ReplicaMoves}
	UnregisterController = Operation{Name: "unregister a removed controller", Needs: ControllerUnregistration, Levels: map[string]int16{MetadataVersion: 33},
		Otherwise: "The registration remains, and is updated so that it does not block an upgrade"}
)

// Operations returns the rows of the manual's table.
func Operations() []Operation {
	return []Operation{
		{Name: "run with ZooKeeper", Needs: ZooKeeperMode},
		{Name: "run in KRaft mode", Needs: KRaftMode},
		{Name: "migrate from ZooKeeper to KRaft", Needs: ZooKeeperMode | KRaftMode},
		{Name: "reassign partitions and change settings at runtime", Needs: ReplicaMoves},
		DemoteBroker,
		{Name: "change log levels without a restart (KIP-412)", Needs: LiveLogLevels, Otherwise: "Declared levels cause a rolling restart"},
		{Name: "spread replicas across racks", Needs: Racks},
		ChangeVoters,
		PromoteBroker,
		ChangeRoles,
		UnregisterController,
		SwitchAuthentication,
		{Name: "add, change or remove an external listener", Needs: Listeners},
		{Name: "accept OAuth tokens in a secured cluster", Needs: KRaftMode},
		ConvertQuorum,
		{Name: "cordon a broker while it is drained (KIP-1066)", Needs: CordonedLogDirs, Levels: map[string]int16{MetadataVersion: CordonLevel},
			Otherwise: "The drain is repeated until no replica remains"},
		{Name: "reload your own key stores on a dedicated controller of a dynamic quorum", Needs: ControllerConfigs,
			Otherwise: "The controller keeps its certificate until it restarts"},
		RecoverQuorum,
		{Name: "use a subnet as the host of an ACL (KIP-1276)", Needs: HostNetworks, Levels: map[string]int16{MetadataVersion: HostNetworksLevel}},
	}
}

// SupportedBy reports whether the version's software supports the operation, whatever the cluster's feature levels.
func (o Operation) SupportedBy(v Version) bool { return v.Features.Has(o.Needs) }

// Versions describes the versions that support the operation, such as "4.1 or later" or "3.9.x".
func (o Operation) Versions() string {
	all := AllSeries()
	some := slices.DeleteFunc(slices.Clone(all), func(v Version) bool { return !o.SupportedBy(v) })
	if len(some) > 0 && o.SupportedBy(all[len(all)-1]) {
		return some[0].Series + " or later"
	}
	return patterns(some)
}

// Check returns an error with a hint unless the version's software supports the operation.
func (o Operation) Check(v Version) error {
	if o.SupportedBy(v) {
		return nil
	}
	return hint.Wrap(fmt.Errorf("cannot %s with Kafka %s: that requires Kafka %s", o.Name, v.Name, o.Versions()),
		"revert this change, and set kafka.version in a separate run first (docs/reference/versions.md)")
}

// CheckLevels returns an error with a hint unless the cluster's finalized feature levels support the operation.
func (o Operation) CheckLevels(finalized map[string]int16) error {
	for _, name := range slices.Sorted(maps.Keys(o.Levels)) {
		if finalized[name] >= o.Levels[name] {
			continue
		}
		next := "revert this change, and finalize the upgrade with `ops up --yes-finalize` first"
		if name == KRaftVersion {
			next = "revert this change, and convert the static quorum first (docs/adopt.md#static-quorums)"
		}
		return hint.Wrap(fmt.Errorf("cannot %s: that requires %s %d, but the cluster is at %d", o.Name, name, o.Levels[name], finalized[name]), "%s", next)
	}
	return nil
}
