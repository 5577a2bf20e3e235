package storage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"weir/provision/phrase"
)

// CheckMajority returns an error where so few machines have data of the cluster that its controllers lack a majority, as
// where a server comes back whose cluster was deleted meanwhile. It matters where no cluster answers. Sure says that
// waiting cannot help: the cluster began with the declared controllers.
func (n Nodes) CheckMajority(dirs []MetadataDir) (certain bool, err error) {
	if len(dirs) < len(n.Formats) {
		return false, nil // those that were not looked at may have the rest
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
	if len(has) == 0 || len(has) > len(lack) || beganWith(cluster, strings.Join(voters, ",")) { // they are all that it had
		return false, nil
	}
	return beganWith(cluster, strings.Join(n.voters(), ",")), fmt.Errorf("the controllers have no majority: the metadata of cluster %s is only on %s, in %s\nhint: %s",
		cluster, phrase.Few(has, maxNamedMachines), strings.Join(unique(places), " or "), LostQuorumHint(lack))
}

// named is the number of machines that a message names.
const maxNamedMachines = 5

// unique are the texts, sorted, each once.
func unique(texts []string) []string { return slices.Compact(slices.Sorted(slices.Values(texts))) }
