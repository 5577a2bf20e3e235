package adminapi

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/IBM/sarama"
)

// AllLogDirs is the value of [Cordoned] that cordons a whole broker.
const AllLogDirs = "*"

// Cordon describes which log directories of a broker accept no new replicas (KIP-1066).
type Cordon struct {
	// Dirs are the cordoned log directories.
	Dirs []string
	// All is true if every log directory is cordoned. The controller then rejects every assignment that names the broker,
	// even if it already has the replica (ReplicationControlManager.validateManualPartitionAssignment in 4.4.0).
	All bool
	// ForMaintenance is true if the broker has the record [MaintenanceCordon].
	ForMaintenance bool
}

// CordonOf returns the effective cordon of the broker with the given id, whether it is static or dynamic.
func CordonOf(b *sarama.Broker, id int32) (Cordon, error) {
	const logDirs, logDir = "log.dirs", "log.dir"
	entries, err := SettingsOf(b, OneBroker(id), Cordoned, logDirs, logDir, MaintenanceCordon)
	if err != nil {
		return Cordon{}, err
	}
	values := map[string]string{}
	for _, e := range entries {
		values[e.Name] = e.Value
	}
	cordon := parseCordon(values[Cordoned], cmp.Or(values[logDirs], values[logDir]))
	cordon.ForMaintenance = values[MaintenanceCordon] != ""
	return cordon, nil
}

func parseCordon(cordoned, logDirs string) Cordon {
	dirs, all := splitPaths(cordoned), splitPaths(logDirs)
	if slices.Contains(dirs, AllLogDirs) {
		return Cordon{Dirs: all, All: true}
	}
	uncordoned := slices.ContainsFunc(all, func(dir string) bool { return !slices.Contains(dirs, dir) })
	return Cordon{Dirs: dirs, All: len(all) > 0 && !uncordoned}
}

func splitPaths(list string) (paths []string) {
	for entry := range strings.SplitSeq(list, ",") {
		if entry = strings.TrimSpace(entry); entry != "" {
			paths = append(paths, path.Clean(entry))
		}
	}
	return paths
}
