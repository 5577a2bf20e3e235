package storage

import (
	"context"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"weir/provision/kafka/cluster"
	"weir/provision/remote"
)

// Partitions lists the partitions on the disks of a JBOD broker.
type Partitions struct {
	// Kept holds the partitions on the disks that the broker keeps. Left holds the partitions on each disk
	// that is being removed.
	Kept           map[string]bool
	OnRemovedDisks map[string][]string
	// KeepsUsedDisk is true if the broker keeps at least one disk that is in use.
	KeepsUsedDisk bool
}

// Copied reports whether the broker switches to entirely new disks that hold every partition from the old ones.
func (h Partitions) Copied() bool {
	for _, partitions := range h.OnRemovedDisks {
		if slices.ContainsFunc(partitions, func(p string) bool { return !h.Kept[p] }) {
			return false
		}
	}
	return !h.KeepsUsedDisk && len(h.OnRemovedDisks) > 0
}

const (
	// maxListingBytes limits the script's output. It is far more than the 4,000 partitions of a large broker
	// need.
	maxListingBytes = 8 << 20
	// listPartitionsScript prints a line for each directory that may belong to a partition.
	listPartitionsScript = `export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
list() { # WORD DIR
  set +f
  for p in "$2"/*-[0-9]*; do
    if [ -d "$p" ]; then printf '%%s\t%%s\t%%s\n' "$1" "$2" "${p##*/}"; fi
  done
  set -f
}
set -f -- %s
for d in "$@"; do list stays "$d"; done
` + dirsInUse + `
IFS=,
for d in $now; do
  for w in "$@"; do if [ "$w" = "$d" ]; then echo same; continue 2; fi; done
  list left "$d"
done
`
)

// partitionDir matches the name of a partition directory. Directories that are being deleted or moved between
// disks have a suffix and do not match.
var partitionDir = regexp.MustCompile(`^.+-[0-9]+$`)

// Partitions lists the partitions on the disks that the broker keeps and on those that are being removed.
func (d Disk) Partitions(ctx context.Context) (Partitions, error) {
	h := Partitions{Kept: map[string]bool{}, OnRemovedDisks: map[string][]string{}}
	text := fmt.Sprintf(listPartitionsScript, remote.QuoteAll(d.Dirs()...), remote.Quote(d.Config))
	res, err := d.Machine.Run(ctx, remote.Script{Step: "list the partitions on the broker's disks", Text: text, Root: true, Limit: maxListingBytes})
	if err != nil {
		return h, err
	}
	for line := range strings.Lines(string(res.Stdout)) {
		f := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		switch {
		case f[0] == "same":
			h.KeepsUsedDisk = true
		case len(f) != 3 || !partitionDir.MatchString(f[2]):
		case f[0] == "stays":
			h.Kept[f[2]] = true
		default:
			h.OnRemovedDisks[f[1]] = append(h.OnRemovedDisks[f[1]], f[2])
		}
	}
	return h, nil
}

// MissesElectable reports whether the broker is electable for a partition that is on none of its disks, as after a failed
// disk was replaced with an empty one.
func (h Partitions) MissesElectable(v cluster.View, id int32) bool {
	return slices.ContainsFunc(v.Partitions, func(p cluster.Partition) bool {
		return slices.Contains(p.Electable(), id) && !h.Kept[p.String()]
	})
}

// topicIDScript prints the topic ID stored in each partition directory (KIP-516, 2.8).
const topicIDScript = `export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
find -H %s -mindepth 2 -maxdepth 2 -name partition.metadata -exec grep -H '^topic_id: ' {} + 2>/dev/null || true
`

// TopicIDs returns the topic ID of each partition on disk, by partition directory.
func (d Disk) TopicIDs(ctx context.Context) (map[string]string, error) {
	text := fmt.Sprintf(topicIDScript, remote.QuoteAll(d.Dirs()...))
	res, err := d.Machine.Run(ctx, remote.Script{Step: "read the topic ids", Text: text, Root: true, Limit: maxListingBytes})
	if err != nil {
		return nil, err
	}
	ids := map[string]string{}
	for line := range strings.Lines(string(res.Stdout)) {
		file, id, found := strings.Cut(strings.TrimSpace(line), ":topic_id: ")
		if dir := path.Dir(file); found && partitionDir.MatchString(path.Base(dir)) {
			ids[dir] = id
		}
	}
	return ids, nil
}
