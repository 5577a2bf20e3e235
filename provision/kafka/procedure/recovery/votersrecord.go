package recovery

import (
	"encoding/binary"
	"hash/crc32"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/adminapi"
)

// Constants of the log format; see ControlRecordType and DefaultRecordBatch in Kafka.
const (
	kraftVotersType  = 6
	controlBatchFlag = 0x20
	batchMagic       = 2
	// The batch length counts the bytes from lengthEnd, and the checksum covers those from crcEnd.
	lengthEnd = 12
	crcEnd    = 21
)

// votersBatch encodes a control batch with one VotersRecord, which makes v the only voter.
func votersBatch(v adminapi.Voter, offset int64, epoch int32, now time.Time) []byte {
	record := kmsg.Record{Key: []byte{0, 0, 0, kraftVotersType}, Value: votersRecord(v)}
	record.Length = int32(len(record.AppendTo(nil)) - 1) // a length of zero takes one byte
	batch := kmsg.RecordBatch{
		FirstOffset: offset, PartitionLeaderEpoch: epoch, Magic: batchMagic, Attributes: controlBatchFlag,
		FirstTimestamp: now.UnixMilli(), MaxTimestamp: now.UnixMilli(), ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1,
		NumRecords: 1, Records: record.AppendTo(nil),
	}
	draft := batch.AppendTo(nil)
	batch.Length = int32(len(draft) - lengthEnd)
	batch.CRC = int32(crc32.Checksum(draft[crcEnd:], crc32.MakeTable(crc32.Castagnoli)))
	return batch.AppendTo(nil)
}

// votersRecord encodes version 0 of VotersRecord.json (KIP-853), which kmsg does not have.
func votersRecord(v adminapi.Voter) []byte {
	const oneElement, noTaggedFields = 2, 0 // a compact array stores its length plus one
	compactString := func(b []byte, s string) []byte { return append(binary.AppendUvarint(b, uint64(len(s)+1)), s...) }

	b := []byte{0, 0, oneElement} // version, voters
	b = binary.BigEndian.AppendUint32(b, uint32(v.ID))
	b = append(b, v.Directory[:]...)
	b = append(b, oneElement) // endpoints
	b = compactString(compactString(b, v.Listener), v.Host)
	b = append(binary.BigEndian.AppendUint16(b, v.Port), noTaggedFields)
	b = append(b, 0, 0, 0, 1, noTaggedFields) // supports kraft.version 0 to 1
	return append(b, noTaggedFields, noTaggedFields)
}
