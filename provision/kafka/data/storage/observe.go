package storage

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/machine"
	"weir/provision/machine/unit"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

// Observation holds the facts on a machine about one Kafka node: its service, its properties file and its directories.
type Observation struct {
	Machine string
	ID      int32
	// Unreachable is true if the node could not be inspected because its machine does not respond.
	Unreachable bool
	Service
	Log LogFiles
	// Occupied is true if the first directory is not empty.
	Occupied bool
	// data is a comma-separated list of the directories that hold cluster data or unexpected files.
	data string
	// Formatted is true if the first directory belongs to a cluster. Cluster, nodeID and Directory are then the
	// cluster, node and directory IDs from its meta.properties.
	Formatted bool
	Cluster   string
	nodeID    string
	Directory string
	// needsFormat is true if one of the other directories is unformatted, as after adding a disk.
	needsFormat bool
	// removedDirCluster is the cluster ID of a directory that is in use but is being removed from log.dirs, or
	// "" if there is none.
	removedDirCluster string
	// Records is true if the node has metadata records. Installed is true if it has a KRaft server.properties,
	// which is written only after formatting.
	Records, Installed bool
	// Recovering lists the lost machines, separated by spaces, while the directory has a [RecoveryFile].
	Recovering string
	// Restored is true if a quorum recovery copied the metadata log here, and Kafka is not installed yet.
	Restored bool
	// StaticQuorum is true if its server.properties lists all voters.
	StaticQuorum bool
	// OwnVote is true if the node voted for itself in an election that it lost; see [Disk.ClearOwnVote].
	OwnVote bool
	// misplaced is a directory that holds the metadata log but is not the first in log.dirs, where Kafka
	// expects it.
	misplaced string
	// unexpected describes the files in the first directory that belong to no cluster.
	unexpected string
	// bootstrap is the metadata.version in the first directory's bootstrap metadata, or 0 if there is none.
	bootstrap int16
}

// Lost reports whether the node was installed but has lost its metadata.
func (n Observation) Lost() bool { return n.Installed && !n.Formatted && n.removedDirCluster == "" }

//go:embed observe.sh
var observeScript string

// Observe inspects the node with the given ID. Unexpected files are reported only if the first directory is not formatted.
func (d Disk) Observe(ctx context.Context, id int32) (Observation, error) {
	n := Observation{Machine: d.Machine.Machine(), ID: id}
	service := cmp.Or(d.Unit, kafka.Unit)
	text := d.voteScript(id) + fmt.Sprintf("config=%s unit=%s home=%s pending=%s recovery=%s bootstrap=%s\n", remote.Quote(d.Config), remote.Quote(service),
		remote.Quote(d.Home), remote.Quote(machine.PendingPath(service)), RecoveryFile, remote.Quote(bootstrapFiles)) + unit.WaitingFunction + observeScript
	res, err := d.Machine.Run(ctx, remote.Script{Step: "inspect the node", Text: text, Root: true, Limit: maxObservationBytes})
	if err != nil {
		_, n.Unreachable = errors.AsType[*remote.ConnectError](err)
		return n, err
	}
	others := len(d.ExtraDirs)
	for line := range strings.Lines(string(res.Stdout)) {
		f := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		held := ""
		switch {
		case f[0] == "formatted" && len(f) == 5 && f[1] != d.Dir:
			others--
			held = f[1]
		case f[0] == "formatted" && len(f) == 5:
			n.Formatted, n.Cluster, n.nodeID, n.Directory = true, f[2], f[3], f[4]
			held = f[1]
		case f[0] == "leaves" && len(f) == 3:
			n.removedDirCluster, held = f[1], f[2]
		case f[0] == "strange" && len(f) == 3 && f[1] == d.Dir:
			if names := slices.DeleteFunc(strings.Fields(f[2]), func(name string) bool { return name == machine.LostFound }); len(names) > 0 {
				n.unexpected, held = fmt.Sprintf("%s contains %s", d.Dir, strings.Join(names, ", ")), f[1]
			}
		case f[0] == "bootstrap" && len(f) == 3 && f[1] == d.Dir:
			n.bootstrap = max(n.bootstrap, bootstrapLevel(f[2]))
		case f[0] == "records" && len(f) == 2:
			n.Records = true
			if slices.Contains(d.ExtraDirs, f[1]) {
				n.misplaced = f[1]
			}
		case f[0] == "installed":
			n.Installed = true
		case f[0] == "recovering" && len(f) == 2:
			n.Recovering = f[1]
		case f[0] == "restored":
			n.Restored = true
		case f[0] == "voted":
			n.OwnVote = true
		case f[0] == "listed":
			n.StaticQuorum = true
		case f[0] == "occupied":
			n.Occupied = true
		default:
			if err := errors.Join(n.Service.parse(f), n.Log.parse(f)); err != nil {
				return n, fmt.Errorf("machine %s: inspect the node: unexpected %.20q line: %w", n.Machine, f[0], err)
			}
		}
		if held != "" {
			n.data = strings.TrimPrefix(n.data+","+held, ",")
		}
	}
	n.needsFormat = others > 0
	return n, nil
}

// maxObservationBytes is enough for a properties file and thousands of file names.
const maxObservationBytes = 4 << 20

// Check returns an error if the directory holds anything that this node must not use.
func (n Observation) Check() error {
	switch {
	case n.misplaced != "":
		return hint.Wrap(fmt.Errorf("machine %s: the cluster metadata is in %s, which must be the first entry of kafka.dataDirs", n.Machine, n.misplaced),
			"mount the disks in the same order as on the other machines, or list this directory first if all machines have their metadata there")
	case !n.Formatted && n.Records && n.removedDirCluster == "": // topic data may be next to the metadata log
		return hint.Wrap(fmt.Errorf("machine %s has cluster metadata but no meta.properties to identify the cluster; nothing was formatted", n.Machine),
			"restore meta.properties")
	case n.unexpected != "":
		return hint.Wrap(fmt.Errorf("machine %s: %s but no Kafka data; nothing was formatted", n.Machine, n.unexpected),
			"check that the correct disk is mounted; %s", foreignDataHint)
	case !n.Formatted:
		return nil
	case n.nodeID == "" && n.Cluster == "" && n.Records:
		return hint.Wrap(fmt.Errorf("machine %s: its meta.properties names no node or cluster", n.Machine), "restore that file (%s)", DamageManual)
	case n.nodeID == "":
		return hint.Wrap(fmt.Errorf("machine %s has data from a ZooKeeper-mode cluster", n.Machine),
			"to migrate it, keep the zookeeper section in the stack file and set kafka.mode: kraft (docs/upgrades.md)")
	case n.nodeID != strconv.Itoa(int(n.ID)):
		return hint.Wrap(fmt.Errorf("machine %s: its data belongs to node %s, but it is declared as node %d", n.Machine, n.nodeID, n.ID),
			"correct the id or the address in the stack file; %s", foreignDataHint)
	}
	return nil
}

// foreignDataHint points to the manual instead of printing a command, because the data may be the last copy of a cluster.
const foreignDataHint = "if the data is no longer needed, see " + remedy.RecoveryManual + "#data-of-another-cluster"
