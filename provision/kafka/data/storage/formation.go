package storage

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/message/hint"
)

// Formation describes how the nodes get their metadata. The nodes of a new cluster are formatted with the same
// initial voters, and nodes that join an existing cluster replicate its metadata.
type Formation struct {
	// Cluster is the Kafka cluster ID, or "" if no machine has one yet.
	Cluster string
	// HasMetadata is true if any node has metadata, in which case empty nodes must replicate it. A former voter that
	// started over under its old identity could make the quorum lose committed records.
	HasMetadata bool
	// Unformatted lists the machines that need to be formatted.
	Unformatted []string
}

// form evaluates the machines' metadata directories. voters lists the initial voters of a new cluster.
func form(nodes []Observation, voters string) (Formation, error) {
	return formWith(nodes, func(cluster string) bool { return beganWith(cluster, voters) })
}

// formWith is like form, but calls began to check whether a partially formatted cluster has the same initial
// voters.
func formWith(nodes []Observation, began func(cluster string) bool) (Formation, error) {
	var f Formation
	var errs []error
	var lost []string
	holders := map[string][]Observation{} // keyed by cluster ID
	for _, n := range nodes {
		errs = append(errs, n.Check(), n.CheckNoRecovery())
		f.HasMetadata = f.HasMetadata || n.Records
		if cluster := cmp.Or(n.Cluster, n.removedDirCluster); cluster != "" {
			if holders[cluster] == nil {
				f.Cluster = cluster
			}
			holders[cluster] = append(holders[cluster], n)
		}
		if !n.Formatted {
			f.Unformatted = append(f.Unformatted, n.Machine)
		}
		if n.Lost() {
			lost = append(lost, n.Machine)
		}
	}
	switch {
	case len(holders) > 1:
		errs = append(errs, clusterMismatchError(holders))
	case !f.HasMetadata && len(lost) > 0:
		errs = append(errs, hint.Wrap(fmt.Errorf("no declared machine has the cluster metadata, which was previously on %s; nothing was formatted", strings.Join(lost, ", ")),
			"remount the disks; if they are permanently lost, see %s", remedy.RecoveryManual))
	case !f.HasMetadata && len(f.Unformatted) > 0 && f.Cluster != "" && !began(f.Cluster):
		errs = append(errs, hint.Wrap(fmt.Errorf("cluster %s was partially formatted with different machines or addresses", f.Cluster),
			"revert them in the stack file, and change them after the cluster is running"))
	}
	return f, errors.Join(errs...)
}

// clusterMismatchError returns the error for machines that hold data from different clusters, as when a server
// is reused.
func clusterMismatchError(holders map[string][]Observation) error {
	var all []string
	for id, nodes := range holders {
		var places []string
		for _, n := range nodes {
			places = append(places, n.Machine+":"+n.data)
		}
		all = append(all, id+" in "+strings.Join(places, " and "))
	}
	slices.Sort(all)
	return hint.Wrap(fmt.Errorf("the machines have data from different clusters (%s); nothing was formatted", strings.Join(all, ", ")),
		"check the addresses and the mounted disks; %s", foreignDataHint)
}

// newCluster generates the ID of a cluster with the given initial voters. Its last bytes are a hash of the
// voters, so that a resumed run can detect that the list has changed. Formatting the remaining nodes with a
// different list could create two disjoint majorities.
func newCluster(random io.Reader, voters string) (string, error) {
	for {
		var id adminapi.DirectoryID
		if _, err := io.ReadFull(random, id[:]); err != nil {
			return "", err
		}
		copy(id[len(id)-signatureLen:], signature(voters))
		if text := asUUID(id); text[0] != '-' { // tools would parse a leading dash as a flag
			return text, nil
		}
	}
}

// signatureLen is the number of bytes in a cluster ID that are derived from its initial voters.
const signatureLen = 4

func signature(voters string) []byte {
	sum := sha256.Sum256([]byte(voters))
	return sum[:signatureLen]
}

func beganWith(cluster, voters string) bool {
	id, err := adminapi.ParseDirectoryID(cluster)
	return err == nil && slices.Equal(id[len(id)-signatureLen:], signature(voters))
}

// asUUID formats an ID as Kafka formats a random UUID (RFC 9562, version 4).
func asUUID(id adminapi.DirectoryID) string {
	id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80
	return id.String()
}

// firstDirectory returns the directory ID of a node in a new cluster. It is deterministic, because every node
// needs the others' IDs before their directories exist, possibly in a later run.
func firstDirectory(cluster, id string) string {
	for n := 0; ; n++ {
		var directory adminapi.DirectoryID
		sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %d", cluster, id, n))
		copy(directory[:], sum[:])
		if text := asUUID(directory); text[0] != '-' {
			return text
		}
	}
}

// Unformatted returns the machines that have at least one unformatted directory, including an added JBOD disk.
func Unformatted(nodes []Observation) (machines []string) {
	for _, n := range nodes {
		if !n.Formatted || n.needsFormat {
			machines = append(machines, n.Machine)
		}
	}
	return machines
}

// CheckBrokers returns an error if a broker's data belongs to a different cluster than the controllers'. New
// controllers know no topics, so that data would be lost.
func (f Formation) CheckBrokers(brokers []Observation) error {
	var errs []error
	for _, b := range brokers {
		err := b.Check()
		if is := cmp.Or(b.Cluster, b.removedDirCluster); err == nil && is != "" && is != f.Cluster {
			err = fmt.Errorf("machine %s: the broker has data from cluster %s, but %s; nothing was formatted; remount "+
				"the controllers' disks, or list the machines that have them under kafka.controllers", b.Machine, is, f.describeControllers())
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (f Formation) describeControllers() string {
	if f.Cluster == "" {
		return "no controller has that cluster's metadata"
	}
	return "the controllers belong to cluster " + f.Cluster
}
