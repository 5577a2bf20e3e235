package storage

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"weir/provision/broker"
)

// Formation tells how nodes get their metadata: those of a new cluster begin with the same list of
// voters, and those that join an existing one copy from it.
type Formation struct {
	// Cluster is Kafka's id of it; "" where no machine has any yet.
	Cluster string
	// Begun says that some node has metadata: a node without any must copy it. A node that
	// voted before and begins anew under its old identity could have the others forget what
	// they agreed on.
	Begun bool
	// Unformatted has the machines to format.
	Unformatted []string
}

// form judges what the machines hold; voters are all that a new cluster begins with.
func form(nodes []MetadataDir, voters string) (Formation, error) {
	return formWith(nodes, func(cluster string) bool { return beganWith(cluster, voters) })
}

// formed is form where began says whether an unfinished cluster began with these voters.
func formWith(nodes []MetadataDir, began func(cluster string) bool) (Formation, error) {
	var f Formation
	var errs []error
	var lost []string
	holders := map[string][]MetadataDir{} // by cluster
	for _, n := range nodes {
		errs = append(errs, n.Check(), n.checkNoRecovery())
		f.Begun = f.Begun || n.Records
		if cluster := cmp.Or(n.Cluster, n.removedDirCluster); cluster != "" {
			if holders[cluster] == nil {
				f.Cluster = cluster
			}
			holders[cluster] = append(holders[cluster], n)
		}
		if !n.Formatted {
			f.Unformatted = append(f.Unformatted, n.Machine)
		}
		if n.lost() {
			lost = append(lost, n.Machine)
		}
	}
	switch {
	case len(holders) > 1:
		errs = append(errs, clusterMismatchError(holders))
	case !f.Begun && len(lost) > 0:
		errs = append(errs, fmt.Errorf("no machine has the cluster's metadata, and %s had it: nothing was formatted\nhint: mount the disks again; if they are lost for good, see %s", strings.Join(lost, ", "), RecoveryManual))
	case !f.Begun && len(f.Unformatted) > 0 && f.Cluster != "" && !began(f.Cluster):
		errs = append(errs, fmt.Errorf("cluster %s was begun with other machines, or addresses, and not finished: set them back, and change them once it runs", f.Cluster))
	}
	return f, errors.Join(errs...)
}

// differ returns the error for machines with data of different clusters, as where a server
// was used before.
func clusterMismatchError(holders map[string][]MetadataDir) error {
	var all []string
	for id, nodes := range holders {
		var places []string
		for _, n := range nodes {
			places = append(places, n.Machine+":"+n.data)
		}
		all = append(all, id+" in "+strings.Join(places, " and "))
	}
	slices.Sort(all)
	return fmt.Errorf("the machines hold data of different clusters (%s); nothing was formatted\nhint: check the addresses and the mounted disks; %s", strings.Join(all, ", "), foreignDataHint)
}

// newCluster chooses the id of a cluster that begins with these voters. Its last bytes
// follow from them: a run that goes on with an interrupted one, by another list, would
// have two majorities that do not meet, and sees by the id alone that the list is another.
func newCluster(random io.Reader, voters string) (string, error) {
	for {
		var id broker.DirectoryID
		if _, err := io.ReadFull(random, id[:]); err != nil {
			return "", err
		}
		copy(id[len(id)-signatureLen:], signature(voters))
		if text := asUUID(id); text[0] != '-' { // which tools would take for a flag
			return text, nil
		}
	}
}

// signed is the number of bytes of a cluster's id that are derived from its first voters.
const signatureLen = 4

func signature(voters string) []byte {
	sum := sha256.Sum256([]byte(voters))
	return sum[:signatureLen]
}

func beganWith(cluster, voters string) bool {
	id, err := broker.ParseDirectoryID(cluster)
	return err == nil && slices.Equal(id[len(id)-signatureLen:], signature(voters))
}

// asUUID is an id as Kafka writes a random one (RFC 9562, version 4).
func asUUID(id broker.DirectoryID) string {
	id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80
	return id.String()
}

// firstDirectory returns the id of a node's directory in a new cluster. Every node needs
// the ids of the others before their directories exist, in one run or in two.
func firstDirectory(cluster, id string) string {
	for n := 0; ; n++ {
		var directory broker.DirectoryID
		sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %d", cluster, id, n))
		copy(directory[:], sum[:])
		if text := asUUID(directory); text[0] != '-' {
			return text
		}
	}
}

// Unformatted are the nodes that have a directory to format, be it that of a further disk.
func Unformatted(nodes []MetadataDir) (machines []string) {
	for _, n := range nodes {
		if !n.Formatted || n.needsFormat {
			machines = append(machines, n.Machine)
		}
	}
	return machines
}

// CheckBrokers refuses brokers with another cluster's data than the controllers': with new
// controllers, which know of no topic, theirs would be lost.
func (f Formation) CheckBrokers(brokers []MetadataDir) error {
	var errs []error
	for _, b := range brokers {
		err := b.Check()
		if is := cmp.Or(b.Cluster, b.removedDirCluster); err == nil && is != "" && is != f.Cluster {
			err = fmt.Errorf("machine %s: its broker has data of cluster %s, and %s: nothing was formatted; mount the controllers' disks again, or name the machines that have them", b.Machine, is, f.describeControllers())
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (f Formation) describeControllers() string {
	if f.Cluster == "" {
		return "no controller has its metadata"
	}
	return "the controllers are those of " + f.Cluster
}
