package fetch

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/kafkaclient"
	"weir/provision/kafka/client/rawrequest"
)

// noDeadline is a connection that only accepts deadlines.
type noDeadline struct{ net.Conn }

func (noDeadline) SetDeadline(time.Time) error { return nil }

// replay fetches r from a broker that responds with frame. It also returns the bytes that were sent.
func replay(r request, version int16, frame []byte) (got response, sent []byte, err error) {
	var out bytes.Buffer
	c := conn{Connection: &kafkaclient.Connection{Conn: noDeadline{}}, version: version, client: rawrequest.NewClient(struct {
		io.Reader
		io.Writer
	}{bytes.NewReader(sizePrefixed(frame)), &out}, "id", maxResponse)}
	got, err = c.fetch(r, new(buffer))
	return got, out.Bytes(), err
}

// parse returns the part of a response that is about partition 3.
func parse(frame []byte, version int16) (response, error) {
	got, _, err := replay(request{partition: 3}, version, frame)
	return got, err
}

func TestRequest_EncodingMatchesProtocolGuide(t *testing.T) {
	r := request{topic: "to", partition: 3, offset: 0x0102, leaderEpoch: 5, lastEpoch: 4, maxBytes: 0x1000}
	for _, c := range []struct {
		version int16
		want    string
	}{
		{4, "0001 0004 00000001 0002 6964 | ffffffff 000000fa 00000001 00001000 01 | 00000001 0002 746f 00000001 00000003 0000000000000102 00001000"},
		{5, "0001 0005 00000001 0002 6964 | ffffffff 000000fa 00000001 00001000 01 | 00000001 0002 746f 00000001 00000003 0000000000000102 ffffffffffffffff 00001000"},
		{11, "0001 000b 00000001 0002 6964 | ffffffff 000000fa 00000001 00001000 01 00000000 ffffffff | 00000001 0002 746f 00000001 00000003 00000005 0000000000000102 ffffffffffffffff 00001000 | 00000000 | 0000"},
		{12, "0001 000c 00000001 0002 6964 00 | ffffffff 000000fa 00000001 00001000 01 00000000 ffffffff | 02 03 746f 02 00000003 00000005 0000000000000102 00000004 ffffffffffffffff 00001000 00 00 | 01 | 01 00"},
	} {
		want := strings.NewReplacer(" ", "", "|", "").Replace(c.want)
		_, got, _ := replay(r, c.version, nil)
		if hex.EncodeToString(got[4:]) != want || int(binary.BigEndian.Uint32(got)) != len(got)-4 {
			t.Errorf("version %d:\n got %x\nwant %s", c.version, got[4:], want)
		}
	}
}

// encodeResponse encodes a Fetch response of the given version that contains p and one unrelated partition.
func encodeResponse(version int16, p kmsg.FetchResponseTopicPartition) []byte {
	all := kmsg.NewFetchResponse()
	all.Version, all.ThrottleMillis = version, 3
	topic, other := kmsg.NewFetchResponseTopic(), kmsg.NewFetchResponseTopicPartition()
	other.Partition = p.Partition + 1
	topic.Topic, topic.Partitions = "to", []kmsg.FetchResponseTopicPartition{other, p}
	all.Topics = []kmsg.FetchResponseTopic{topic}
	frame := []byte{0, 0, 0, 1}
	if version >= 12 {
		frame = append(frame, 0)
	}
	return all.AppendTo(frame)
}

func partition() kmsg.FetchResponseTopicPartition {
	p := kmsg.NewFetchResponseTopicPartition()
	p.Partition, p.ErrorCode = 3, int16(sarama.ErrOffsetOutOfRange)
	p.HighWatermark, p.LastStableOffset, p.LogStartOffset = 12, 11, 2
	p.AbortedTransactions = []transaction{{ProducerID: 5, FirstOffset: 6}, {ProducerID: 7, FirstOffset: 8}}
	p.RecordBatches = []byte("records")
	p.DivergingEpoch.Epoch, p.DivergingEpoch.EndOffset = 2, 9
	return p
}

func TestParseResponse_AllVersions(t *testing.T) {
	for version := int16(oldestFetch); version <= newestFetch; version++ {
		want := response{
			throttle: 3, present: true, err: sarama.ErrOffsetOutOfRange, highWater: 12, lastStable: 11, logStart: 2,
			aborted: partition().AbortedTransactions, records: []byte("records"),
		}
		if version < 5 {
			want.logStart = -1
		}
		if version >= 12 {
			want.diverges, want.divergedAt = true, 9
			want.divergedEpoch = partition().DivergingEpoch.Epoch
		}
		frame := encodeResponse(version, partition())
		got, err := parse(frame, version)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("version %d: %+v, %v; want %+v", version, got, err, want)
		}
		for cut := range frame {
			if _, err := parse(frame[:cut], version); err == nil {
				t.Fatalf("version %d, %d bytes of %d are read as a response", version, cut, len(frame))
			}
		}
		frame[3] = 7 // the correlation ID
		if _, err := parse(frame, version); err == nil || !strings.Contains(err.Error(), "correlation id mismatch: got 7, expected 1") {
			t.Errorf("version %d: the answer to another request gave %v", version, err)
		}
	}
}

func FuzzResponse(f *testing.F) {
	for version := int16(oldestFetch); version <= newestFetch; version++ {
		f.Add(encodeResponse(version, partition()), version)
	}
	f.Fuzz(func(_ *testing.T, frame []byte, version int16) {
		if version != 0 { // sarama decodes version 0
			_, _ = parse(frame, version) // must terminate without excessive allocation
		}
	})
}

func ExampleRecord_Header() {
	r := Record{headers: []byte("\x02\x02a\x021")}
	fmt.Printf("%s", r.Header("a"))
	// Output: 1
}
