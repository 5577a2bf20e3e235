package fetch

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"testing"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// dialFake connects to a fake broker on the loopback interface, whose Fetch responses all contain recordBytes
// bytes of records for partition 3.
func dialFake(t testing.TB, recordBytes int) *conn {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	p := partition()
	p.AbortedTransactions, p.RecordBatches = nil, make([]byte, recordBytes)
	versions := kmsg.ApiVersionsResponse{ApiKeys: []kmsg.ApiVersionsResponseApiKey{{ApiKey: fetchKey, MaxVersion: newestFetch + 1}}}
	go serve(listener, map[int16][]byte{
		versions.Key(): sizePrefixed(versions.AppendTo(make([]byte, 4))),
		fetchKey:       sizePrefixed(encodeResponse(newestFetch, p)),
	})
	config := sarama.NewConfig()
	config.ApiVersionsRequest = false
	c, err := dial(t.Context(), listener.Addr().String(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.close)
	return c
}

// serve replies to the requests on one connection with the response for their API key. It does not allocate per
// request, so that a benchmark counts only the client's allocations.
func serve(listener net.Listener, responses map[int16][]byte) {
	c, err := listener.Accept()
	if err != nil {
		return
	}
	defer c.Close()
	request := make([]byte, 1<<10)
	for {
		if _, err := io.ReadFull(c, request[:4]); err != nil {
			return
		}
		if _, err := io.ReadFull(c, request[:binary.BigEndian.Uint32(request)]); err != nil {
			return
		}
		response := responses[int16(binary.BigEndian.Uint16(request))]
		copy(response[4:8], request[4:8]) // the correlation ID
		if _, err := c.Write(response); err != nil {
			return
		}
	}
}

func sizePrefixed(frame []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...)
}

func TestConn_FetchReusesBufferWithoutCopyingRecords(t *testing.T) {
	c, into := dialFake(t, 100), new(buffer)
	var records [2][]byte
	for i := range records {
		into.scratch = append(into.scratch, "decompressed records"...)
		got, err := c.fetch(request{topic: "to", partition: 3}, into)
		if err != nil || len(got.records) != 100 || len(into.scratch) != 0 {
			t.Fatalf("fetch %d: got %d bytes of records, scratch %q and %v; want 100 bytes and no scratch", i, len(got.records), into.scratch, err)
		}
		records[i] = got.records
	}
	if &records[0][0] != &records[1][0] {
		t.Error("the second response does not reuse the memory of the first")
	}
}

func BenchmarkFetch(b *testing.B) {
	for _, size := range []int{1 << 10, 1 << 20} {
		b.Run(fmt.Sprintf("%dKiB", size>>10), func(b *testing.B) {
			c, into := dialFake(b, size), new(buffer)
			fetch := func() {
				if got, err := c.fetch(request{topic: "to", partition: 3, maxBytes: maxBytes}, into); err != nil || len(got.records) != size {
					b.Fatalf("got %d bytes of records and %v, want %d bytes", len(got.records), err, size)
				}
			}
			fetch() // allocates the buffer
			b.ReportAllocs()
			for b.Loop() {
				fetch()
			}
		})
	}
}
