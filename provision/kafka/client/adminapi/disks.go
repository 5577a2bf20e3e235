package adminapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/rawrequest"
)

// moveLogsVersion is the first AlterReplicaLogDirs version with tagged fields (Kafka 2.4), which Exchange
// requires.
const moveLogsVersion = 2

// Place assigns a broker's replica of a partition to a log directory.
type Place struct {
	Topic string
	ID    int32
	Dir   string
}

// MoveLogs asks the broker at address (host:port) to move replicas between its log directories. It returns once
// the move has started; the broker switches to each copy when it is complete. Assigning a replica to its
// current directory cancels its move.
func (a Access) MoveLogs(ctx context.Context, address string, to ...Place) error {
	request := &kmsg.AlterReplicaLogDirsRequest{Version: moveLogsVersion}
	for _, p := range to {
		request.Dirs = append(request.Dirs, kmsg.AlterReplicaLogDirsRequestDir{
			Dir: p.Dir, Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: p.Topic, Partitions: []int32{p.ID}}},
		})
	}
	resp, err := Call[*kmsg.AlterReplicaLogDirsResponse](ctx, a, address, request)
	if err != nil {
		return err
	}
	var refused []error
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			// Ignore topics that have been deleted in the meantime.
			if code := sarama.KError(p.ErrorCode); code != sarama.ErrNoError && code != sarama.ErrUnknownTopicOrPartition {
				refused = append(refused, fmt.Errorf("%s-%d: %w", t.Topic, p.Partition, code))
			}
		}
	}
	return errors.Join(refused...)
}

// Disk holds the replicas and log directories of one broker.
type Disk struct {
	// Partitions holds the broker's current replicas. Copies holds the future replicas that are being created
	// in another log directory to replace them.
	Partitions, FutureReplicas map[rawrequest.Partition]Replica
	// Dirs lists the broker's log directories.
	Dirs []Dir
}

// Replica is one broker's copy of a partition.
type Replica struct {
	// Dir is the log directory that holds the replica.
	Dir   string
	Bytes int64
	// Lag is the number of records by which the replica lags behind the high watermark.
	Lag int64
}

// Dir is a log directory. Its sizes are -1 for brokers before Kafka 3.3, which do not report them.
type Dir struct {
	Path        string `json:"path"`
	TotalBytes  int64  `json:"totalBytes"`
	UsableBytes int64  `json:"usableBytes"`
	Error       string `json:"error,omitempty"`
	// Cordoned is true if the directory accepts no new replicas. Only the planning of moves sets it.
	Cordoned bool `json:"-"`
	// MaxUsage replaces [MaxDiskUsage] unless it is 0. Only the planning of moves sets it.
	MaxUsage float64 `json:"-"`
}

// MaxDiskUsage is the fraction of a disk up to which weir fills it with replicas.
const MaxDiskUsage = 0.85

// Room returns the number of bytes that new replicas may take, or -1 if the broker does not report the free space.
func (d Dir) Room() int64 {
	if d.UsableBytes < 0 {
		return -1
	}
	return max(0, d.UsableBytes-int64((1-cmp.Or(d.MaxUsage, MaxDiskUsage))*float64(d.TotalBytes)))
}

// ReadDirs returns a broker's log directories. Its cost does not depend on the number of replicas.
func ReadDirs(b *sarama.Broker) (Disk, error) {
	return ReadDisk(b, rawrequest.Partition{Topic: NoTopic})
}

// ReadDisk returns a broker's log directories with the given replicas, or with all if none is given. The replicas must be
// grouped by topic.
func ReadDisk(b *sarama.Broker, partitions ...rawrequest.Partition) (Disk, error) {
	var topics []sarama.DescribeLogDirsRequestTopic
	for _, p := range partitions {
		if len(topics) == 0 || topics[len(topics)-1].Topic != p.Topic {
			topics = append(topics, sarama.DescribeLogDirsRequestTopic{Topic: p.Topic})
		}
		last := &topics[len(topics)-1]
		last.PartitionIDs = append(last.PartitionIDs, p.ID)
	}
	dirs, err := LogDirs(b, topics...)
	disk := Disk{Partitions: map[rawrequest.Partition]Replica{}, FutureReplicas: map[rawrequest.Partition]Replica{}}
	for _, d := range dirs {
		dir := Dir{Path: d.Path, TotalBytes: d.TotalBytes, UsableBytes: d.UsableBytes}
		if d.ErrorCode != sarama.ErrNoError {
			dir.Error = d.ErrorCode.Error()
		}
		disk.Dirs = append(disk.Dirs, dir)
		for _, t := range d.Topics {
			for _, p := range t.Partitions {
				of := disk.Partitions
				if p.IsTemporary {
					of = disk.FutureReplicas
				}
				of[rawrequest.Partition{Topic: t.Topic, ID: p.PartitionID}] = Replica{d.Path, p.Size, p.OffsetLag}
			}
		}
	}
	slices.SortFunc(disk.Dirs, func(a, b Dir) int { return cmp.Compare(a.Path, b.Path) })
	return disk, err
}

// Used returns the size of all replicas in bytes.
func (d Disk) Used() (bytes int64) {
	for _, r := range d.Partitions {
		bytes += r.Bytes
	}
	return bytes
}
