package restore

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"sync"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
	"weir/jobs/fetch"
)

// readBackBytes is the size of a fetch. It holds several batches, because the last one is usually truncated.
const readBackBytes = 8 * batchBytes

// checksum holds the memory for computing the checksum of a partition. Comparing checksums avoids downloading the backup twice.
type checksum struct {
	header [3 * binary.MaxVarintLen64]byte
}

// add extends a sum by everything in a record except its offset.
func (c *checksum) add(sum uint32, r *fetch.Record) uint32 {
	header := appendLength(appendLength(binary.AppendVarint(c.header[:0], r.Time), r.Key), r.Value)
	for _, part := range [...][]byte{header, r.Key, r.Value, r.EncodedHeaders()} {
		sum = crc32.Update(sum, castagnoli, part)
	}
	return sum
}

// readBack compares all records of the topic with the records that were read from the backup.
func (c *topicCopy) readBack(ctx context.Context, progress func(done float64)) error {
	m := c.topic.marker
	if m.ReadBack {
		return nil
	}
	var mu sync.Mutex
	var read int64
	report := func(records int64) {
		mu.Lock()
		defer mu.Unlock()
		read += records
		progress(float64(read) / float64(c.topic.Records))
	}
	g, failed := errgroup.WithContext(ctx)
	g.SetLimit(maxWorkers)
	for _, p := range c.partitions {
		g.Go(func() error { return c.readPartitionBack(failed, p, report) })
	}
	if err := g.Wait(); err != nil {
		return fmt.Errorf("read the records back: %w", err)
	}
	m.ReadBack = true
	return m.save(ctx, c.client, c.topic.Target)
}

func (c *topicCopy) readPartitionBack(ctx context.Context, p *partitionCopy, report func(records int64)) error {
	var w worker
	fetcher, target := client.Fetcher{Client: c.client}, *c.target.Load()
	next, sum := p.Base, uint32(0)
	add := func(r *fetch.Record, _ int16) error {
		next, sum = next+1, w.checksum.add(sum, r)
		return nil
	}
	for from := next; next < p.Next; from = next {
		response, err := fetcher.FetchOne(ctx, &target, p.id, from, readBackBytes)
		if errors.Is(err, sarama.ErrOffsetOutOfRange) {
			break
		} else if err != nil {
			return err
		}
		raw, err := fetch.Committed(response, from)
		for i := 0; err == nil && i < len(raw.Batches); i++ {
			err = w.decoder.Each(raw.Batches[i], add)
		}
		if err != nil {
			return err
		} else if next == from || next != raw.Next {
			break
		}
		report(next - from)
	}
	if next != p.Next || sum != p.Checksum {
		return fmt.Errorf("partition %d: %w", p.id, errModified)
	}
	return nil
}

// readGroupsBack compares the committed offsets with the translated ones.
func (c *topicCopy) readGroupsBack(ctx context.Context) error {
	all, err := client.Retry(ctx, func() (map[string][]archive.GroupOffset, error) { return c.client.Committed(ctx, c.topic.Groups...) })
	if err != nil {
		return fmt.Errorf("read the groups' offsets back: %w", err)
	}
	committed := map[archive.GroupOffset]bool{}
	for _, o := range all[c.topic.Target] {
		committed[o] = true
	}
	for _, p := range c.partitions {
		for _, o := range p.translated {
			if !committed[o] {
				return refuse("stop its consumers, and run the command again", "group %q is not at its restored offset %d in partition %d", o.Group, o.Offset, o.Partition)
			}
		}
	}
	c.topic.Verified = true
	return nil
}
