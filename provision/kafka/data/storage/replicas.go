package storage

import (
	"cmp"
	"context"
	_ "embed"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka"
	"weir/provision/remote"
)

// Replica is a partition's directory on a broker.
type Replica struct {
	// Dir is the log directory. Name is the partition, such as "orders-0", unless Deleted is true.
	Dir, Name string
	// Bytes is the size of its segments, without the unallocated parts of sparse files.
	Bytes int64
	// Deleted is true if the directory is marked for deletion, which the broker completes once it runs.
	Deleted bool
}

var (
	//go:embed replicas.sh
	replicasScript string
	//go:embed delete_replicas.sh
	deleteReplicasScript string

	// deletedDir matches the name that Kafka gives to a replica before it deletes the files.
	deletedDir = regexp.MustCompile(`^[A-Za-z0-9._-]+-[0-9]+\.[0-9a-f]{32}-delete$`)
)

// metadataLog is the directory of the KRaft metadata log.
const metadataLog = "__cluster_metadata-0"

// Replicas returns the replicas in the log directories, sorted by path. It omits the metadata log, and needs no running broker.
func (d Disk) Replicas(ctx context.Context) ([]Replica, error) {
	all, err := d.measure(ctx)
	return slices.DeleteFunc(all, func(r Replica) bool { return r.Name == metadataLog || !r.Deleted && !partitionDir.MatchString(r.Name) }), err
}

// measure returns every subdirectory of the log directories that has a segment, sorted by path.
func (d Disk) measure(ctx context.Context) (all []Replica, err error) {
	res, err := d.Machine.Run(ctx, remote.Script{Step: "measure the replicas", Text: d.dirArguments() + replicasScript, Root: true, Limit: maxListingBytes})
	if err != nil {
		return nil, err
	}
	for _, line := range slices.Sorted(strings.Lines(string(res.Stdout))) {
		at, size, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		bytes, err := strconv.ParseUint(size, 10, 50)
		r := Replica{Dir: path.Dir(at), Name: path.Base(at), Bytes: int64(bytes), Deleted: deletedDir.MatchString(path.Base(at))}
		if err == nil && slices.Contains(d.Dirs(), r.Dir) {
			all = append(all, r)
		}
	}
	return all, nil
}

// DeleteReplicas deletes replicas of a stopped broker, and fails if it is running. The caller must have checked that the cluster
// does not rely on them. After an interruption, each replica is either a valid log or is marked for deletion.
func (d Disk) DeleteReplicas(ctx context.Context, replicas []Replica) error {
	var paths []string
	for _, r := range replicas {
		paths = append(paths, r.Dir+"/"+r.Name)
	}
	text := "unit=" + remote.Quote(cmp.Or(d.Unit, kafka.Unit)) + "\nset -- " + remote.QuoteAll(paths...) + "\n" + deleteReplicasScript
	_, err := d.Machine.Run(ctx, remote.Script{Step: "delete the replicas", Text: text, Root: true})
	return err
}
