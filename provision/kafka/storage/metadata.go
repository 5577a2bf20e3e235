package storage

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"weir/provision/hint"
	"weir/provision/machine"
	"weir/provision/remote"
)

// MetadataDir describes a machine's KRaft metadata directory.
type MetadataDir struct {
	Machine string
	ID      int32
	// Unreachable is true if the directory could not be inspected because its machine does not respond.
	Unreachable bool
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
	// ownVote is true if the node voted for itself in an election that it lost; see [Disk.ClearOwnVote].
	ownVote bool
	// misplaced is a directory that holds the metadata log but is not the first in log.dirs, where Kafka
	// expects it.
	misplaced string
	// unexpected describes the files in the first directory that belong to no cluster.
	unexpected string
	// bootstrap is the metadata.version in the first directory's bootstrap metadata, or 0 if there is none.
	bootstrap int16
}

// lost reports whether the node was installed but has lost its metadata.
func (n MetadataDir) lost() bool { return n.Installed && !n.Formatted && n.removedDirCluster == "" }

// metadataScript prints one tab-separated line for each fact about the node's directories and configuration. It
// follows ownVoteScript.
const metadataScript = `if own_vote; then echo voted; fi
value() { sed -n "s/^$1=//p" "$2" 2>/dev/null | head -n 1; }
records() {
  if [ -n "$(find "$1/__cluster_metadata-0" -name '*.log' -size +0c 2>/dev/null)" ]; then printf 'records\t%%s\n' "$1"; fi
}
set -f -- %s
config=%s
roles=$(value 'process\.roles' "$config")
for d in "$@"; do
  m=$d/meta.properties
  if [ -f "$m" ]; then
    id=$(value 'node\.id' "$m")
    if [ -z "$id" ] && [ -n "$roles" ]; then id=$(value 'broker\.id' "$m"); fi # it came from ZooKeeper
    printf 'formatted\t%%s\t%%s\t%%s\t%%s\n' "$d" "$(value 'cluster\.id' "$m")" "$id" "$(value 'directory\.id' "$m")"
    if [ -f "$d/` + RecoveryFile + `" ]; then printf 'recovering\t%%s\n' "$(head -n 1 -- "$d/` + RecoveryFile + `")"; fi
    if [ -z "$roles" ] && [ -f "$d/__cluster_metadata-0/leader-epoch-checkpoint" ] && [ ! -f "$d/__cluster_metadata-0/quorum-state" ]; then echo restored; fi
  else # a format that was cut off leaves these
    strange=$(ls "$d" 2>/dev/null | grep -vE '^(__cluster_metadata-0|bootstrap\.checkpoint.*|meta\.properties\..*)$' | head -n 3 | tr -c '[:graph:]' ' ')
    if [ -n "$strange" ]; then printf 'strange\t%%s\t%%s\n' "$d" "$strange"; fi
  fi
  records "$d"
  for f in ` + bootstrapFiles + `; do
    if [ -f "$d/$f" ]; then printf 'bootstrap\t%%s\t%%s\n' "$d" "$(head -c 8192 -- "$d/$f" | base64 -w 0)"; fi
  done
done
if [ -z "$roles" ]; then exit 0; fi
echo installed
if [ -n "$(value 'controller\.quorum\.voters' "$config")" ]; then echo listed; fi
now=$(value 'log\.dirs' "$config")
IFS=,
for d in $now; do
  for w in "$@"; do if [ "$w" = "$d" ]; then continue 2; fi; done
  if [ -f "$d/meta.properties" ]; then printf 'leaves\t%%s\t%%s\n' "$(value 'cluster\.id' "$d/meta.properties")" "$d"; fi
  records "$d"
done
`

// Metadata inspects a machine's metadata directory. Unexpected files are reported only if the directory is not
// formatted.
func (d Disk) Metadata(ctx context.Context, id int32) (MetadataDir, error) {
	n := MetadataDir{Machine: d.Machine.Machine(), ID: id}
	text := d.OwnVoteFunction(id) + fmt.Sprintf(metadataScript, remote.QuoteAll(d.Dirs()...), remote.Quote(d.Config))
	res, err := d.Machine.Run(ctx, remote.Script{Step: "inspect the metadata directory", Text: text, Root: true, Limit: maxMetadataOutput})
	if err != nil {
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
			n.ownVote = true
		case f[0] == "listed":
			n.StaticQuorum = true
		}
		if held != "" {
			n.data = strings.TrimPrefix(n.data+","+held, ",")
		}
	}
	n.needsFormat = others > 0
	return n, nil
}

// maxMetadataOutput limits the script's output, in bytes. It is ample even for a machine with a dozen disks.
const maxMetadataOutput = 64 << 10

// Check returns an error if the directory holds anything that this node must not use.
func (n MetadataDir) Check() error {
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
const foreignDataHint = "if the data is no longer needed, see " + RecoveryManual + "#data-of-another-cluster"
