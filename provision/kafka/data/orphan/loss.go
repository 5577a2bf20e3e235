package orphan

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"weir/provision/kafka"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

// LossManual explains the recovery of an ensemble that has lost all its data.
const LossManual = "docs/disaster-recovery.md#zookeeper-has-lost-all-its-data"

// Loss means that ZooKeeper does not have the cluster id of the brokers' disks. The brokers then refuse to start.
type Loss struct {
	// ClusterID is the id on the disks. Found is the one in ZooKeeper, or "" if it has none.
	ClusterID, Found string
	// foreign is a topic in ZooKeeper that no broker has, if there is one. The ensemble then serves another cluster.
	foreign  string
	machines []string
}

func (l *Loss) String() string {
	switch {
	case l.foreign != "":
		return fmt.Sprintf("ZooKeeper belongs to another cluster: it has the cluster id %s instead of %s, and the topic %s",
			l.Found, l.ClusterID, l.foreign)
	case l.Found == "":
		return "ZooKeeper has lost its data: it has no cluster id, but the brokers' disks have " + l.ClusterID
	}
	return fmt.Sprintf("ZooKeeper has lost its data: it has the new cluster id %s, but the brokers' disks have %s",
		l.Found, l.ClusterID)
}

// Fix returns the way forward.
func (l *Loss) Fix() string {
	if l.foreign != "" {
		return "correct the brokers' ensemble or its chroot in the stack file, and run `ops up`"
	}
	return fmt.Sprintf("to restore the id and all topics from the disks (%s), stop all brokers with %s, "+
		"run `ops topic recover`, and then `ops repair --revert-topics`",
		LossManual, opsExec(l.machines, "systemctl stop "+kafka.Unit))
}

// Err returns the description as an error, with the fix as its hint.
func (l *Loss) Err() error { return hint.Wrap(errors.New(l.String()), "%s", l.Fix()) }

// loss returns nil if any disk has ZooKeeper's cluster id. A broker that differs from the others is only damaged, and
// those before Kafka 2.4 record no id.
func (l listing) loss(ctx context.Context) (*Loss, error) {
	if len(l.clusterIDs) != 1 || len(l.ensemble.ZooKeeper) == 0 {
		return nil, nil
	}
	found, err := l.ensemble.Identity(ctx)
	if err != nil || found.ClusterID == l.clusterIDs[0] {
		return nil, err
	}
	loss := &Loss{ClusterID: l.clusterIDs[0], Found: validID.FindString(found.ClusterID), machines: l.machines}
	unknown := slices.IndexFunc(found.Topics, func(name string) bool { return len(l.byTopic[name]) == 0 })
	if unknown >= 0 && loss.Found != "" && l.err == nil {
		loss.foreign = remote.Plain(found.Topics[unknown])
	}
	return loss, nil
}
