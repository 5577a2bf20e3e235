package mirror

import (
	"context"
	"fmt"
	"hash/maphash"
	"time"

	"weir/provision/connect/lag"
	"weir/provision/kafka/data/logcompare"
)

// clockSkew is how far the clocks of the source's brokers, which apply its retention, may be ahead of this host's.
const clockSkew = 10 * time.Minute

// pair is a partition in both clusters, with the differences that their settings explain.
type pair struct {
	source, copied logcompare.Range
	logcompare.Options
}

func (o observation) pair(p lag.Partition) pair {
	seed, source, target := maphash.MakeSeed(), o.source.ranges[p], o.target.ranges[p]
	return pair{
		logcompare.Range{Log: o.source.open(p, seed), Start: source.Start, End: source.End},
		logcompare.Range{Log: o.target.open(p, seed), Start: target.Start, End: target.End},
		logcompare.Options{Compacted: o.source.topics[p.Topic].settings.compacts(), Required: source.End, Shared: o.shared(p.Topic)},
	}
}

// retainedPair also allows for the source's retention, which each cluster applies on its own schedule.
func (o observation) retainedPair(ctx context.Context, p lag.Partition) (pair, error) {
	c, there, here := o.pair(p), o.source.topics[p.Topic].settings, o.target.topics[p.Topic].settings
	expiry, maxBytes := o.now.UnixMilli()-there.retention("retention.ms"), there.retention("retention.bytes")
	if maxBytes == unlimited {
		c.RetainedSince = max(1, expiry+clockSkew.Milliseconds())
	}
	if c.copied.Start == 0 {
		return c, nil
	}
	c.Since = max(0, expiry)
	if maxBytes == unlimited || c.source.Start == 0 || here.retention("retention.bytes") < maxBytes {
		return c, nil
	}
	size, err := o.target.open(p, maphash.MakeSeed()).Size(ctx)
	c.TrimmedBySize = size >= maxBytes // Kafka deletes a segment only if the log still reaches the limit without it
	return c, err
}

func (c pair) compare(ctx context.Context) (logcompare.Result, error) {
	return logcompare.Compare(ctx, c.source, c.copied, c.Options)
}

// describe returns the difference in a result, or "".
func (o observation) describe(p lag.Partition, r logcompare.Result) string {
	switch {
	case r.Restamped:
		return fmt.Sprintf("the record at offset %d of %s in the source has another timestamp in the copy, which was written with message.timestamp.type=LogAppendTime; %s",
			r.Missing.Offset, p, o.recopyHint(p.Topic))
	case r.Missing != nil && r.Missing.Offset >= o.copied[p]:
		return fmt.Sprintf("the record at offset %d of %s in the source has not been copied yet", r.Missing.Offset, p)
	case r.Missing != nil:
		return fmt.Sprintf("the record at offset %d of %s in the source is missing from the copy; %s", r.Missing.Offset, p, o.recopyHint(p.Topic))
	case r.Extra != nil:
		return fmt.Sprintf("the record at offset %d of %s in this cluster %s; %s", r.Extra.Offset, p, o.extraCause(p, r), o.recopyHint(p.Topic))
	}
	return ""
}

// extraCause explains a record that only the copy has. The mirror wrote it if its producer also wrote matching records.
func (o observation) extraCause(p lag.Partition, r logcompare.Result) string {
	const deleted, expired = "has a key that was deleted in the source", "by a tombstone that expired before the mirror copied it"
	switch {
	case !o.source.topics[p.Topic].settings.compacts():
		return "is a duplicate, or was not written by the mirror"
	case !r.Copiers[r.Extra.Producer]:
		return "was not written by the mirror, or " + deleted
	case o.source.ranges[p].Start > 0:
		return deleted + ", with the start of the log or " + expired
	}
	return deleted + " " + expired
}
