package storage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka/procedure/remedy"
	"weir/provision/message/phrase"
)

// CheckMajority returns an error if too few machines have the cluster's data to form a controller majority, as
// when a machine comes back after its cluster was deleted. It is relevant when no broker responds. certain is
// true if waiting cannot help, because the cluster was formed with the declared controllers.
func (n Nodes) CheckMajority(dirs []Observation) (certain bool, err error) {
	if dirs, _ = n.byRole(dirs); len(dirs) < len(n.voters()) {
		return false, nil // the machines that were not inspected may have the rest
	}
	var has, lack, places, voters []string
	cluster := ""
	for _, d := range dirs {
		if d.Restored { // it is the only voter
			return false, nil
		}
		of := cmp.Or(d.Cluster, d.removedDirCluster)
		if of == "" {
			lack = append(lack, d.Machine)
			continue
		}
		cluster = of
		has, places = append(has, d.Machine), append(places, d.data)
		voters = append(voters, n.Formats[d.Machine].Voter)
	}
	slices.Sort(voters)
	if len(has) == 0 || len(has) > len(lack) || beganWith(cluster, strings.Join(voters, ",")) { // these machines were all of the initial voters
		return false, nil
	}
	return beganWith(cluster, strings.Join(n.voters(), ",")), fmt.Errorf("the controllers cannot form a majority: the metadata of cluster %s is only on %s, in %s; %s",
		cluster, phrase.JoinTruncated(has, maxNamedMachines), strings.Join(unique(places), " or "), remedy.For(remedy.RecoverQuorum, lack...))
}

// maxNamedMachines is the maximum number of machines listed in a message.
const maxNamedMachines = 5

// unique returns the strings sorted and without duplicates.
func unique(texts []string) []string { return slices.Compact(slices.Sorted(slices.Values(texts))) }
