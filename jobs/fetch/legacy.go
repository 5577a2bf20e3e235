package fetch

import (
	"encoding/binary"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/rawrequest"
)

// fetchOld fetches from a broker older than 0.10 through sarama, whose message set decoding is adequate for the
// volume of such a cluster.
func (c *conn) fetchOld(r request) (response, error) {
	block, err := rawrequest.Fetch{Topic: r.topic, ID: r.partition, Offset: r.offset, MaxBytes: r.maxBytes, MaxWait: maxWait}.From(c.Broker)
	if err != nil {
		return response{}, err
	}
	found := response{present: true, highWater: block.HighWaterMarkOffset, lastStable: block.HighWaterMarkOffset}
	for _, set := range block.RecordsSet {
		if set.MsgSet != nil {
			found.old = appendMessages(found.old, set.MsgSet.Messages)
		}
	}
	return found, nil
}

// appendMessages appends blocks to all, flattening compressed wrapper messages.
func appendMessages(all []*sarama.MessageBlock, blocks []*sarama.MessageBlock) []*sarama.MessageBlock {
	for _, b := range blocks {
		if b.Msg != nil && b.Msg.Set != nil {
			all = appendMessages(all, b.Msg.Set.Messages)
			continue
		}
		all = append(all, b)
	}
	return all
}

// newOldChunk converts legacy messages to a chunk with a single v2 batch whose records have no timestamps.
func newOldChunk(messages []*sarama.MessageBlock, from int64, memory *buffer) Chunk {
	c := Chunk{From: from, Next: from, LeaderEpoch: noEpoch, memory: memory}
	memory.batches, memory.scratch = memory.batches[:0], memory.scratch[:0]
	b := batch{base: from, leaderEpoch: noEpoch, first: NoTime, latest: NoTime}
	for _, m := range messages {
		if m.Offset < from || m.Msg == nil { // a compressed message set may start before the fetch offset
			continue
		}
		memory.scratch = appendRecord(memory.scratch, m.Offset-from, m.Msg.Key, m.Msg.Value)
		b.last, b.count = m.Offset, b.count+1
	}
	if b.count > 0 {
		b.records = memory.scratch
		memory.batches = append(memory.batches, b)
		c.Next = b.last + 1
	}
	return c
}

// appendRecord encodes a v2 record without timestamp or headers.
func appendRecord(dst []byte, offset int64, key, value []byte) []byte {
	body := []byte{0, 0} // attributes and timestamp delta
	body = binary.AppendVarint(body, offset)
	body = appendField(appendField(body, key), value)
	body = append(body, 0) // header count
	return append(binary.AppendVarint(dst, int64(len(body))), body...)
}

func appendField(dst, data []byte) []byte {
	if data == nil {
		return binary.AppendVarint(dst, -1)
	}
	return append(binary.AppendVarint(dst, int64(len(data))), data...)
}
