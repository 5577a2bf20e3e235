package probe

import (
	"encoding/binary"
	"io"
	"net"
	"sync"
	"testing"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/brokertest"
	"weir/provision/remote/remotetest"
)

// fakeBroker is a single-partition broker on a local port. It implements only the requests that a probe sends.
type fakeBroker struct {
	t             *testing.T
	listener      *remotetest.Listener
	mu            sync.Mutex
	log           [][]byte // single-record batches, indexed by offset
	start         int64
	produceErr    error // the error returned to produce requests; nil accepts them
	uncommitted   int64 // the number of records above the high watermark
	dropResponses int   // the number of produce responses to drop
	sessions      []net.Conn
	// duringFetch, if set, is called between reading the log for a fetch and sending the response.
	duringFetch func()
}

func startFakeBroker(t *testing.T) *fakeBroker {
	listener := brokertest.InMemory()
	k := &fakeBroker{t: t, listener: listener}
	var serving sync.WaitGroup
	serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			k.mu.Lock()
			k.sessions = append(k.sessions, conn)
			k.mu.Unlock()
			serving.Go(func() {
				defer conn.Close()
				for k.serve(conn) == nil {
				}
			})
		}
	})
	t.Cleanup(func() {
		listener.Close()
		k.mu.Lock()
		for _, conn := range k.sessions {
			conn.Close()
		}
		k.mu.Unlock()
		serving.Wait()
	})
	return k
}

// client returns a sarama client connected to the broker.
func (k *fakeBroker) client() sarama.Client {
	c := sarama.NewConfig()
	c.Version, c.ApiVersionsRequest, c.Metadata.Retry.Max = sarama.V2_1_0_0, false, 0
	c.Net.Proxy.Enable, c.Net.Proxy.Dialer = true, k.listener
	client, err := sarama.NewClient([]string{k.listener.Addr().String()}, c)
	if err != nil {
		k.t.Fatal(err)
	}
	return client
}

// serve handles one request. It supports only versions without tagged fields.
func (k *fakeBroker) serve(conn net.Conn) error {
	var size int32
	if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
		return err
	}
	text := make([]byte, size)
	if _, err := io.ReadFull(conn, text); err != nil {
		return err
	}
	request := kmsg.RequestForKey(int16(binary.BigEndian.Uint16(text)))
	request.SetVersion(int16(binary.BigEndian.Uint16(text[2:])))
	const fixed = 10 // API key, version, correlation ID and client ID length
	if err := request.ReadFrom(text[fixed+binary.BigEndian.Uint16(text[8:]):]); err != nil {
		k.t.Errorf("a request cannot be read: %v", err)
		return err
	}
	resp := k.handle(request)
	if resp == nil {
		return io.EOF
	}
	k.mu.Lock()
	duringFetch := k.duringFetch
	k.mu.Unlock()
	if _, fetches := request.(*kmsg.FetchRequest); fetches && duringFetch != nil {
		duringFetch()
	}
	body := resp.AppendTo(append(make([]byte, 4), text[4:8]...))
	binary.BigEndian.PutUint32(body, uint32(len(body)-4))
	_, err := conn.Write(body)
	return err
}

// handle returns the response to a request, or nil to close the connection.
func (k *fakeBroker) handle(request kmsg.Request) kmsg.Response {
	k.mu.Lock()
	defer k.mu.Unlock()
	switch r := request.(type) {
	case *kmsg.MetadataRequest:
		return k.metadata(r)
	case *kmsg.ProduceRequest:
		return k.produce(r)
	case *kmsg.FetchRequest:
		return k.fetch(r)
	case *kmsg.ListOffsetsRequest:
		resp := r.ResponseKind().(*kmsg.ListOffsetsResponse)
		resp.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: r.Topics[0].Topic, Partitions: []kmsg.ListOffsetsResponseTopicPartition{{Offset: k.start}}}}
		return resp
	}
	k.t.Errorf("unexpected request %T", request)
	return nil
}

func (k *fakeBroker) metadata(r *kmsg.MetadataRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.MetadataResponse)
	resp.Brokers = []kmsg.MetadataResponseBroker{{NodeID: 1, Host: brokertest.Host, Port: brokertest.Port}}
	name := "kept"
	resp.Topics = []kmsg.MetadataResponseTopic{{Topic: &name, Partitions: []kmsg.MetadataResponseTopicPartition{{Leader: 1, Replicas: []int32{1}, ISR: []int32{1}}}}}
	return resp
}

func (k *fakeBroker) produce(r *kmsg.ProduceRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.ProduceResponse)
	partition := kmsg.ProduceResponseTopicPartition{BaseOffset: int64(len(k.log))}
	if code, refused := k.produceErr.(sarama.KError); refused {
		partition.ErrorCode = int16(code)
	} else {
		batch := r.Topics[0].Partitions[0].Records
		binary.BigEndian.PutUint64(batch, uint64(len(k.log)))
		k.log = append(k.log, batch)
	}
	resp.Topics = []kmsg.ProduceResponseTopic{{Topic: "kept", Partitions: []kmsg.ProduceResponseTopicPartition{partition}}}
	if k.dropResponses > 0 {
		k.dropResponses--
		return nil
	}
	return resp
}

func (k *fakeBroker) fetch(r *kmsg.FetchRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.FetchResponse)
	from := r.Topics[0].Partitions[0].FetchOffset
	partition := kmsg.FetchResponseTopicPartition{LogStartOffset: k.start, HighWatermark: int64(len(k.log)) - k.uncommitted, RecordBatches: []byte{}}
	if from < k.start || from > int64(len(k.log)) {
		partition.ErrorCode = int16(sarama.ErrOffsetOutOfRange)
	} else {
		for _, batch := range k.log[from:max(from, min(from+7, partition.HighWatermark))] { // return at most 7 records, to force several fetches
			partition.RecordBatches = append(partition.RecordBatches, batch...)
		}
	}
	resp.Topics = []kmsg.FetchResponseTopic{{Topic: "kept", Partitions: []kmsg.FetchResponseTopicPartition{partition}}}
	return resp
}
