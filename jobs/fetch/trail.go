package fetch

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"strconv"
	"strings"
)

// maxSamples limits a trail. The gaps between its samples grow with their distance from the end, so a truncation is
// located with an error of about its own length.
const maxSamples = 20

// Sample identifies a record.
type Sample struct {
	Offset   int64
	Checksum uint32
}

// SampleOf returns the sample of a record. Compaction does not change it.
func SampleOf(r *Record) Sample {
	sum := crc32.Checksum(binary.BigEndian.AppendUint64(nil, uint64(r.Time)), castagnoli)
	sum = crc32.Update(sum, castagnoli, r.Key)
	return Sample{Offset: r.Offset, Checksum: crc32.Update(sum, castagnoli, r.Value)}
}

// Trail identifies the records that a reader has read. Leader epochs cannot replace it, because a broker that loses the
// end of a log in a crash can continue in the same epoch. The zero value is an empty trail, and values are immutable.
type Trail struct {
	// latest is not less than the timestamp of any record that was read after the first sample.
	latest int64
	// samples is in ascending order, and ends with the last record that was read.
	samples []Sample
}

// after returns the trail of a reader that has also read the chunk.
func (t Trail) after(c *Chunk) Trail {
	batches := c.memory.batches
	for i := range batches {
		t.latest = max(t.latest, batches[i].latest)
	}
	if len(batches) == 0 {
		return t
	}
	last, ok := batches[len(batches)-1].lastRecord()
	if !ok { // the consumer of the chunk reports a malformed batch
		return t
	}
	return t.with(SampleOf(&last))
}

// with appends a sample. If the trail is full, it drops the sample whose neighbors are closest to each other,
// relative to their distance from the end.
func (t Trail) with(s Sample) Trail {
	t = t.before(s.Offset)
	t.samples = append(slices.Clip(t.samples), s)
	if len(t.samples) <= maxSamples {
		return t
	}
	drop, smallest := 0, math.Inf(1)
	for i := 1; i < len(t.samples)-1; i++ {
		gap := t.samples[i+1].Offset - t.samples[i-1].Offset
		relative := float64(gap) / float64(s.Offset-t.samples[i].Offset)
		if relative < smallest {
			drop, smallest = i, relative
		}
	}
	t.samples = slices.Delete(t.samples, drop, drop+1)
	return t
}

// before returns the trail without the samples from an offset on.
func (t Trail) before(offset int64) Trail {
	for len(t.samples) > 0 && t.samples[len(t.samples)-1].Offset >= offset {
		t.samples = t.samples[:len(t.samples)-1]
	}
	return t
}

// String returns the text that [ParseTrail] reads: the latest timestamp, and OFFSET:CHECKSUM for each sample.
func (t Trail) String() string {
	if len(t.samples) == 0 {
		return ""
	}
	text := strconv.AppendInt(nil, t.latest, 10)
	for _, s := range t.samples {
		text = fmt.Appendf(text, " %d:%x", s.Offset, s.Checksum)
	}
	return string(text)
}

// ParseTrail returns an empty trail if the text is invalid, because that proves nothing about the log.
func ParseTrail(text string) Trail {
	fields := strings.Split(text, " ")
	latest, err := strconv.ParseInt(fields[0], 10, 64)
	if err != nil {
		return Trail{}
	}
	t := Trail{latest: latest}
	for _, field := range fields[1:] {
		var s Sample
		if _, err := fmt.Sscanf(field, "%d:%x", &s.Offset, &s.Checksum); err != nil {
			return Trail{}
		}
		t = t.with(s)
	}
	return t
}
