// Package backuptest provides an in-memory cluster and store, in which tests can fail every single write.
//
// This package is not part of weir's public API.
package backuptest

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
	"weir/jobs/fetch"
	"weir/jobs/fetch/fetchtest"
)

// Cluster is a broker. Only its requests are safe for concurrent use.
type Cluster struct {
	ID     string
	Now    time.Time
	Topics map[string]*Topic
	// Members holds the groups that have members.
	Members map[string]bool
	// Denials counts the unauthorized topics in offset requests, which a broker logs.
	Denials int
	// Before, if it is not nil, runs before each request, and After after it. An error fails the request.
	Before, After func(kmsg.Request) error

	mu     sync.Mutex
	nextID int64
}

// Topic is a topic with the offsets of its groups.
type Topic struct {
	id         [16]byte
	Settings   map[string]string
	Partitions []*Log
	Groups     map[string]map[int32]archive.GroupOffset
	// Denied makes the topic unauthorized.
	Denied bool
}

// Log is a partition.
type Log struct {
	Start, End int64
	// Unreplicated is the number of offsets between the high watermark and End.
	Unreplicated int64
	// expired is the offset before which the producers' state has expired.
	expired int64
	batches []batch
}

type batch struct {
	first, last int64
	data        []byte
	// producer and sequence are set for a produced batch, and producer also for a transactional one.
	producer               int64
	sequence               int32
	open, aborted, control bool
}

// NewCluster returns a cluster that has only the offsets topic.
func NewCluster(id string) *Cluster {
	c := &Cluster{ID: id, Now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), Topics: map[string]*Topic{}, Members: map[string]bool{}}
	c.Create(archive.OffsetsTopic, 1, map[string]string{"cleanup.policy": "compact"})
	return c
}

// Client returns a client for the cluster.
func (c *Cluster) Client() *client.Client { return client.New(c, []string{"broker:1"}) }

// Clock returns c.Now.
func (c *Cluster) Clock() time.Time { return c.Now }

// Sleep advances the clock.
func (c *Cluster) Sleep(d time.Duration) { c.Now = c.Now.Add(d) }

// Create creates a topic with a new id.
func (c *Cluster) Create(name string, partitions int, settings map[string]string) *Topic {
	c.nextID++
	t := &Topic{Settings: map[string]string{}, Groups: map[string]map[int32]archive.GroupOffset{}}
	copy(t.id[:], fmt.Sprint(c.nextID, c.ID))
	maps.Copy(t.Settings, settings)
	for range partitions {
		t.Partitions = append(t.Partitions, new(Log))
	}
	c.Topics[name] = t
	return t
}

// Delete deletes a topic and its committed offsets.
func (c *Cluster) Delete(name string) {
	for group, offsets := range c.Topics[name].Groups {
		for partition := range offsets {
			c.logCommit(kmsg.OffsetCommitKey{Version: 1, Group: group, Topic: name, Partition: partition}, nil)
		}
	}
	delete(c.Topics, name)
}

// Commit commits an offset.
func (c *Cluster) Commit(topic string, o archive.GroupOffset) {
	groups := c.Topics[topic].Groups
	if groups[o.Group] == nil {
		groups[o.Group] = map[int32]archive.GroupOffset{}
	}
	groups[o.Group][o.Partition] = o
	value := kmsg.OffsetCommitValue{Version: 3, Offset: o.Offset, Metadata: o.Metadata}
	c.logCommit(kmsg.OffsetCommitKey{Version: 1, Group: o.Group, Topic: topic, Partition: o.Partition}, value.AppendTo(nil))
}

func (c *Cluster) logCommit(key kmsg.OffsetCommitKey, value []byte) {
	log := c.Topics[archive.OffsetsTopic].Partitions[0]
	b := fetchtest.Values(log.End, c.Now.UnixMilli(), "")
	b.Records[0].Key, b.Records[0].Value = key.AppendTo(nil), value
	log.Append(b, false)
}

// Produce appends one batch to the first partition of a topic, and advances the clock.
func (c *Cluster) Produce(topic string, values ...string) {
	c.Sleep(10 * time.Millisecond)
	log := c.Topics[topic].Partitions[0]
	log.Append(fetchtest.Values(log.End, c.Now.UnixMilli(), values...), false)
	c.Sleep(10 * time.Millisecond)
}

// Append appends a batch. A transactional one is followed by its commit or abort marker.
func (l *Log) Append(b fetchtest.Batch, abort bool) {
	if l.Write(b); b.Attributes&fetchtest.Transactional != 0 {
		l.EndTransaction(b.Producer, b.LatestTime, abort)
	}
}

// Write appends a batch, and leaves its transaction open.
func (l *Log) Write(b fetchtest.Batch) {
	l.add(batch{first: b.First, last: b.Last, data: b.Bytes(), producer: b.Producer, open: b.Attributes&fetchtest.Transactional != 0})
}

// EndTransaction appends a producer's commit or abort marker.
func (l *Log) EndTransaction(producer, timestamp int64, abort bool) {
	for i, b := range l.batches {
		if b.open && b.producer == producer {
			l.batches[i].open, l.batches[i].aborted = false, abort
		}
	}
	marker := fetchtest.Values(l.End, timestamp, "")
	marker.Attributes, marker.Producer, marker.Records[0].Key = fetchtest.Transactional|fetchtest.Control, producer, []byte{0, 0, 0, 1}
	if abort {
		marker.Records[0].Key[3] = 0
	}
	l.add(batch{first: l.End, last: l.End, data: marker.Bytes(), control: true})
}

// Stable returns the last stable offset.
func (l *Log) Stable() int64 {
	if i := slices.IndexFunc(l.batches, func(b batch) bool { return b.open }); i >= 0 {
		return max(l.Start, l.batches[i].first)
	}
	return l.End - l.Unreplicated
}

// ExpireProducers forgets all sequence numbers, as Kafka does if a producer's last record has an old timestamp.
func (l *Log) ExpireProducers() { l.expired = l.End }

func (l *Log) add(b batch) { l.batches, l.End = append(l.batches, b), b.last+1 }

// Remove removes the batches that start in [from, until), as compaction or a truncation does.
func (l *Log) Remove(from, until int64) {
	l.batches = slices.DeleteFunc(l.batches, func(b batch) bool { return b.first >= from && b.first < until })
}

// Read describes each committed record from an offset on, without its offset.
func (l *Log) Read(from int64) (records []string) {
	for _, b := range l.batches {
		if b.open || b.aborted || b.control || b.last < from {
			continue
		}
		if err := new(fetch.Decoder).Each(b.data, func(r *fetch.Record, _ int16) error {
			if r.Offset >= max(from, l.Start) {
				records = append(records, fmt.Sprintf("%s null=%t key=%q null=%t time=%d headers=%x", r.Value, r.Value == nil, r.Key, r.Key == nil, r.Time, r.EncodedHeaders()))
			}
			return nil
		}); err != nil {
			panic(err)
		}
	}
	return records
}

// Contents returns the records of each partition that has any, and the metadata and remaining records of each group.
func (t *Topic) Contents() map[string][]string {
	all := map[string][]string{}
	for p, log := range t.Partitions {
		if records := log.Read(0); len(records) > 0 {
			all[fmt.Sprint(p)] = records
		}
	}
	for group, offsets := range t.Groups {
		for p, o := range offsets {
			all[fmt.Sprint(group, "/", p)] = append([]string{o.Metadata}, t.Partitions[p].Read(o.Offset)...)
		}
	}
	return all
}
