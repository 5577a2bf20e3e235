package recovery

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// MetadataLog summarizes one node's copy of the metadata log.
type MetadataLog struct {
	// Epoch is the leader epoch of the last record, and EndOffset is the offset after that record.
	Epoch     int32
	EndOffset int64

	// validBytes is the length of the active segment without a partially written batch at its end.
	validBytes int64
	// voters is the latest voter set. It is empty for a static quorum.
	voters []voterKey
	// hosts has the host of each voter's first endpoint.
	hosts      map[int32]string
	partitions []cluster.Partition
}

// voterKey identifies a voter. A node that gets a new disk is a different voter (KIP-853).
type voterKey struct {
	ID        int32  `json:"voterId"`
	Directory string `json:"voterDirectoryId"`
}

// compare orders logs as Raft does: by epoch, then by offset.
func (l MetadataLog) compare(other MetadataLog) int {
	return cmp.Or(cmp.Compare(l.Epoch, other.Epoch), cmp.Compare(l.EndOffset, other.EndOffset))
}

// dumpScript decodes log files with Kafka's own tool. An idle controller writes two batches per second, so the
// output is reduced on the machine to the records of interest and the last batch of each file.
const dumpScript = prelude + `cd %s
{ %s --cluster-metadata-decoder --files %s || echo "corrupt: kafka-dump-log.sh failed"; } | awk '
function flush() { if (batch != "") print batch; batch = "" }
/^Dumping / { flush(); print; next }
/^baseOffset: .* isvalid: true/ { batch = $0; next }
/^baseOffset: / { print "corrupt: invalid checksum at offset " $2; next }
/^corrupt: | KRaftVoters |"type":"(TOPIC|REMOVE_TOPIC|PARTITION|PARTITION_CHANGE)_RECORD"/ { print }
END { flush() }'
`

// maxDumpBytes allows for about two million partition records.
const maxDumpBytes = 1 << 30

// readLogs sets the Log of each node.
func (c Cluster) readLogs(ctx context.Context, nodes []*NodeState) error {
	return parallel.Each(nodes, func(n *NodeState) (err error) {
		n.Log, err = c.readLog(ctx, n)
		return err
	})
}

// readLog decodes the node's latest snapshot and the segments that follow it.
func (c Cluster) readLog(ctx context.Context, n *NodeState) (MetadataLog, error) {
	d := newDecoder(n.dir.Log)
	var decodeErr error
	_, err := n.disk.Machine.Run(ctx, remote.Script{
		Step: "read the metadata log", Root: true, Limit: maxDumpBytes,
		Text: fmt.Sprintf(dumpScript, remote.Quote(n.logDir()), remote.Quote(c.home+"/bin/kafka-dump-log.sh"), remote.Quote(strings.Join(d.files, ","))),
		Line: func(line string) { decodeErr = cmp.Or(decodeErr, d.decode(line)) },
	})
	if err != nil {
		return MetadataLog{}, err
	}
	if decodeErr != nil {
		return MetadataLog{}, hint.Wrap(fmt.Errorf("cannot read the metadata log of %s: %w", n, decodeErr),
			"back up %s, then restart %s on that machine; Kafka truncates a corrupt log at startup", n.logDir(), n.disk.Unit)
	}
	return d.result(), nil
}

// decoder replays the output of dumpScript.
type decoder struct {
	files    []string
	snapshot storage.LogFile
	// active is the name of the newest segment, and current is the file that is being decoded.
	active, current string

	log MetadataLog
	// topics maps topic ids to names.
	topics     map[string]string
	partitions map[partitionKey]*cluster.Partition
}

type partitionKey struct {
	topicID string
	id      int32
}

func newDecoder(in storage.LogFiles) *decoder {
	d := &decoder{active: in.ActiveSegment().Name, topics: map[string]string{}, partitions: map[partitionKey]*cluster.Partition{}}
	if len(in.Snapshots) > 0 {
		d.snapshot = in.Snapshots[len(in.Snapshots)-1]
		d.files = append(d.files, d.snapshot.Name)
		d.log.Epoch, d.log.EndOffset = d.snapshot.Epoch, d.snapshot.Offset
	}
	for i, segment := range in.Segments {
		if i == len(in.Segments)-1 || in.Segments[i+1].Offset > d.snapshot.Offset {
			d.files = append(d.files, segment.Name)
		}
	}
	return d
}

var (
	batchLine  = regexp.MustCompile(`^baseOffset: \d+ lastOffset: (\d+) .* partitionLeaderEpoch: (\d+) .* position: (\d+) .* size: (\d+) `)
	recordLine = regexp.MustCompile(`^\| offset: (\d+) .*? (KRaftVoters|payload:) (\{.*)$`)
)

func (d *decoder) decode(line string) error {
	if file, ok := strings.CutPrefix(line, "Dumping "); ok {
		d.current = file
		return nil
	}
	if cause, ok := strings.CutPrefix(line, "corrupt: "); ok {
		return errors.New(remote.Plain(cause))
	}
	inSnapshot := d.current == d.snapshot.Name
	if m := batchLine.FindStringSubmatch(line); m != nil {
		if inSnapshot {
			return nil
		}
		return d.lastBatch(m[1:])
	}
	m := recordLine.FindStringSubmatch(line)
	if m == nil {
		return fmt.Errorf("unexpected output %.80q", line)
	}
	offset, err := strconv.ParseInt(m[1], 10, 64)
	switch {
	case err != nil || !inSnapshot && offset < d.snapshot.Offset:
		return err
	case m[2] == "KRaftVoters":
		return d.setVoters(m[3])
	}
	return d.replay(m[3])
}

func (d *decoder) setVoters(text string) error {
	var record struct {
		Voters []struct {
			voterKey
			Endpoints []struct{ Host string }
		}
	}
	err := json.Unmarshal([]byte(text), &record)
	d.log.voters, d.log.hosts = nil, map[int32]string{}
	for _, v := range record.Voters {
		if d.log.voters = append(d.log.voters, v.voterKey); len(v.Endpoints) > 0 {
			d.log.hosts[v.ID] = v.Endpoints[0].Host
		}
	}
	return err
}

// lastBatch records the end of a segment, given the batch's last offset, epoch, position and size.
func (d *decoder) lastBatch(fields []string) error {
	var numbers [4]int64
	for i, field := range fields {
		var err error
		if numbers[i], err = strconv.ParseInt(field, 10, 64); err != nil {
			return err
		}
	}
	lastOffset, epoch, position, size := numbers[0], numbers[1], numbers[2], numbers[3]
	if lastOffset >= d.log.EndOffset {
		d.log.Epoch, d.log.EndOffset = int32(epoch), lastOffset+1
	}
	if d.current == d.active {
		d.log.validBytes = position + size
	}
	return nil
}

// metadataRecord has the fields of topic and partition records. A change record omits the lists that do not change.
type metadataRecord struct {
	Type string
	Data struct {
		Name, TopicID                         string
		PartitionID                           int32
		Replicas, ISR, EligibleLeaderReplicas *[]int32
	}
}

func (d *decoder) replay(payload string) error {
	var r metadataRecord
	if err := json.Unmarshal([]byte(payload), &r); err != nil {
		return err
	}
	key := partitionKey{r.Data.TopicID, r.Data.PartitionID}
	switch r.Type {
	case "TOPIC_RECORD":
		d.topics[key.topicID] = r.Data.Name
		return nil
	case "REMOVE_TOPIC_RECORD":
		maps.DeleteFunc(d.partitions, func(k partitionKey, _ *cluster.Partition) bool { return k.topicID == key.topicID })
		return nil
	case "PARTITION_RECORD":
		d.partitions[key] = &cluster.Partition{Topic: d.topics[key.topicID], ID: key.id}
	}
	p := d.partitions[key]
	if p == nil {
		return fmt.Errorf("%.40q refers to an unknown partition", r.Type)
	}
	p.Replicas, p.ISR, p.ELR = *cmp.Or(r.Data.Replicas, &p.Replicas), *cmp.Or(r.Data.ISR, &p.ISR), *cmp.Or(r.Data.EligibleLeaderReplicas, &p.ELR)
	return nil
}

func (d *decoder) result() MetadataLog {
	var v cluster.View
	for p := range maps.Values(d.partitions) {
		v.Partitions = append(v.Partitions, *p)
	}
	v.Sort()
	d.log.partitions = slices.Clip(v.Partitions)
	return d.log
}
