package fetchtest

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Broker is an in-memory broker on a loopback port. It serves consumers without group membership, and producers
// without transactions. It is safe for concurrent use.
type Broker struct {
	listener net.Listener

	mu          sync.Mutex
	connections map[net.Conn]bool
	topics      map[string]*topic
	producers   map[string]*kmsg.InitProducerIDResponse
	lastID      int64
}

type topic struct {
	id      [16]byte
	logs    []*Log
	commits map[int32]kmsg.OffsetCommitRequestTopicPartition
}

// NewBroker starts a broker that stops when the test ends.
func NewBroker(t testing.TB) *Broker {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	b := &Broker{
		listener: listener, connections: map[net.Conn]bool{},
		topics: map[string]*topic{}, producers: map[string]*kmsg.InitProducerIDResponse{},
	}
	go b.accept()
	t.Cleanup(func() {
		_ = listener.Close()
		b.Restart(func() {})
	})
	return b
}

// Address returns the broker's host:port.
func (b *Broker) Address() string { return b.listener.Addr().String() }

// Do runs f while no request is being served. Create, Log and Metadata may be called only in f.
func (b *Broker) Do(f func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	f()
}

// Restart is like Do, and also closes all connections.
func (b *Broker) Restart(f func()) {
	b.Do(func() {
		for c := range b.connections {
			_ = c.Close()
		}
		clear(b.connections)
		f()
	})
}

// Create creates an empty topic with a new ID, replacing any topic of that name.
func (b *Broker) Create(name string, partitions int) {
	b.lastID++
	created := &topic{commits: map[int32]kmsg.OffsetCommitRequestTopicPartition{}}
	copy(created.id[:], fmt.Sprint(b.lastID))
	for range partitions {
		created.logs = append(created.logs, newLog())
	}
	b.topics[name] = created
}

// Log returns a partition, or nil if it does not exist.
func (b *Broker) Log(name string, partition int32) *Log {
	found := b.topics[name]
	if found == nil || int(partition) >= len(found.logs) {
		return nil
	}
	return found.logs[partition]
}

// Metadata returns the metadata of a partition's committed offset. All groups share their offsets.
func (b *Broker) Metadata(name string, partition int32) string {
	if text := b.topics[name].commits[partition].Metadata; text != nil {
		return *text
	}
	return ""
}

func (b *Broker) accept() {
	for {
		c, err := b.listener.Accept()
		if err != nil {
			return
		}
		b.Do(func() { b.connections[c] = true })
		go b.serve(c)
	}
}

func (b *Broker) serve(c net.Conn) {
	defer b.Do(func() { delete(b.connections, c) })
	defer c.Close()
	for {
		request, correlation, err := readRequest(c)
		if err != nil {
			return
		}
		if _, isFetch := request.(*kmsg.FetchRequest); isFetch {
			time.Sleep(2 * time.Millisecond) // instead of a long poll
		}
		var response kmsg.Response
		b.Do(func() {
			if b.connections[c] {
				response = b.handle(request)
			}
		})
		if response == nil {
			return
		}
		out := append(make([]byte, 4), correlation...)
		if response.IsFlexible() && response.Key() != kmsg.ApiVersions.Int16() {
			out = append(out, 0) // no tagged fields
		}
		out = response.AppendTo(out)
		binary.BigEndian.PutUint32(out, uint32(len(out)-4))
		if _, err := c.Write(out); err != nil {
			return
		}
	}
}

func readRequest(c net.Conn) (request kmsg.Request, correlation []byte, err error) {
	be := binary.BigEndian
	var size uint32
	if err := binary.Read(c, be, &size); err != nil {
		return nil, nil, err
	}
	data := make([]byte, size)
	if _, err := io.ReadFull(c, data); err != nil {
		return nil, nil, err
	}
	request = kmsg.RequestForKey(int16(be.Uint16(data)))
	request.SetVersion(int16(be.Uint16(data[2:])))
	body := data[10+max(0, int(int16(be.Uint16(data[8:])))):] // after the client ID
	if request.IsFlexible() {
		body = body[1:]
	}
	return request, data[4:8], request.ReadFrom(body)
}

func (b *Broker) handle(request kmsg.Request) kmsg.Response {
	response := request.ResponseKind()
	switch r := response.(type) {
	case *kmsg.ApiVersionsResponse:
		versions := map[kmsg.Key]int16{
			kmsg.Produce: 7, kmsg.Fetch: 12, kmsg.ListOffsets: 4, kmsg.Metadata: 10, kmsg.OffsetCommit: 2,
			kmsg.OffsetFetch: 5, kmsg.FindCoordinator: 2, kmsg.ApiVersions: 3, kmsg.InitProducerID: 4,
		}
		for key, version := range versions {
			r.ApiKeys = append(r.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key.Int16(), MaxVersion: version})
		}
	case *kmsg.MetadataResponse:
		b.metadata(request.(*kmsg.MetadataRequest), r)
	case *kmsg.FindCoordinatorResponse:
		r.Host, r.Port = b.hostPort()
	case *kmsg.InitProducerIDResponse:
		r.ProducerID, r.ProducerEpoch = b.initProducer(request.(*kmsg.InitProducerIDRequest).TransactionalID)
	case *kmsg.ProduceResponse:
		b.produce(request.(*kmsg.ProduceRequest), r)
	case *kmsg.FetchResponse:
		b.fetch(request.(*kmsg.FetchRequest), r)
	case *kmsg.ListOffsetsResponse:
		b.listOffsets(request.(*kmsg.ListOffsetsRequest), r)
	case *kmsg.OffsetCommitResponse:
		for _, t := range request.(*kmsg.OffsetCommitRequest).Topics {
			for _, p := range t.Partitions {
				b.topics[t.Topic].commits[p.Partition] = p
			}
		}
	case *kmsg.OffsetFetchResponse:
		b.fetchOffsets(request.(*kmsg.OffsetFetchRequest), r)
	default:
		panic(fmt.Sprintf("unknown request %T", request))
	}
	return response
}

func (b *Broker) hostPort() (string, int32) {
	address := b.listener.Addr().(*net.TCPAddr)
	return address.IP.String(), int32(address.Port)
}

func (b *Broker) metadata(request *kmsg.MetadataRequest, r *kmsg.MetadataResponse) {
	host, port := b.hostPort()
	r.Brokers = []kmsg.MetadataResponseBroker{{Host: host, Port: port}}
	r.ClusterID = new("cluster")
	for _, wanted := range request.Topics {
		t := kmsg.MetadataResponseTopic{Topic: wanted.Topic, ErrorCode: int16(sarama.ErrUnknownTopicOrPartition)}
		if found := b.topics[*wanted.Topic]; found != nil {
			t.ErrorCode = 0
			t.TopicID = found.id
			for p, l := range found.logs {
				t.Partitions = append(t.Partitions, kmsg.MetadataResponseTopicPartition{
					Partition: int32(p), Leader: l.Leader, LeaderEpoch: l.Epoch, Replicas: []int32{0}, ISR: []int32{0},
				})
			}
		}
		r.Topics = append(r.Topics, t)
	}
}

func (b *Broker) initProducer(transactionalID *string) (int64, int16) {
	b.lastID++
	if transactionalID == nil {
		return b.lastID, 0
	}
	known := b.producers[*transactionalID]
	if known == nil {
		known = &kmsg.InitProducerIDResponse{ProducerID: b.lastID}
		b.producers[*transactionalID] = known
	}
	known.ProducerEpoch++
	return known.ProducerID, known.ProducerEpoch
}

func (b *Broker) produce(request *kmsg.ProduceRequest, r *kmsg.ProduceResponse) {
	for _, t := range request.Topics {
		results := kmsg.ProduceResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			l := b.Log(t.Topic, p.Partition)
			id, epoch := int64(binary.BigEndian.Uint64(p.Records[43:])), int16(binary.BigEndian.Uint16(p.Records[51:]))
			result := kmsg.NewProduceResponseTopicPartition()
			result.Partition = p.Partition
			if epoch < l.producers[id] {
				result.ErrorCode = int16(sarama.ErrInvalidProducerEpoch)
			} else {
				l.producers[id] = epoch
				result.BaseOffset = l.append(p.Records)
			}
			results.Partitions = append(results.Partitions, result)
		}
		r.Topics = append(r.Topics, results)
	}
}

// fetch follows Partition.readRecords.
func (b *Broker) fetch(request *kmsg.FetchRequest, r *kmsg.FetchResponse) {
	name, p := request.Topics[0].Topic, request.Topics[0].Partitions[0]
	result := kmsg.NewFetchResponseTopicPartition()
	result.Partition = p.Partition
	result.ErrorCode = int16(sarama.ErrUnknownTopicOrPartition)
	if l := b.Log(name, p.Partition); l != nil {
		result.ErrorCode = int16(l.fetch(p, &result))
	}
	r.Topics = []kmsg.FetchResponseTopic{{Topic: name, Partitions: []kmsg.FetchResponseTopicPartition{result}}}
}

func (l *Log) fetch(p kmsg.FetchRequestTopicPartition, result *kmsg.FetchResponseTopicPartition) sarama.KError {
	if p.CurrentLeaderEpoch >= 0 && p.CurrentLeaderEpoch != l.Epoch {
		return sarama.ErrFencedLeaderEpoch
	}
	if p.FetchOffset < l.Start {
		return sarama.ErrOffsetOutOfRange
	}
	result.HighWatermark = l.end
	result.LastStableOffset = l.end
	result.LogStartOffset = l.Start
	if p.LastFetchedEpoch >= 0 {
		epoch, end := l.endOfEpoch(p.LastFetchedEpoch)
		if end < 0 {
			return sarama.ErrOffsetOutOfRange
		}
		if epoch < p.LastFetchedEpoch || end < p.FetchOffset {
			result.DivergingEpoch = kmsg.FetchResponseTopicPartitionDivergingEpoch{Epoch: epoch, EndOffset: end}
			return sarama.ErrNoError
		}
	}
	if p.FetchOffset > l.end {
		return sarama.ErrOffsetOutOfRange
	}
	for _, stored := range l.batches {
		if stored.next > p.FetchOffset && len(result.RecordBatches) < int(p.PartitionMaxBytes) {
			result.RecordBatches = append(result.RecordBatches, stored.data...)
		}
	}
	return sarama.ErrNoError
}

func (b *Broker) listOffsets(request *kmsg.ListOffsetsRequest, r *kmsg.ListOffsetsResponse) {
	name, p := request.Topics[0].Topic, request.Topics[0].Partitions[0]
	result := kmsg.ListOffsetsResponseTopicPartition{Partition: p.Partition}
	if l := b.Log(name, p.Partition); l != nil {
		result.Offset = l.offsetAt(p.Timestamp)
	} else {
		result.ErrorCode = int16(sarama.ErrUnknownTopicOrPartition)
	}
	partitions := []kmsg.ListOffsetsResponseTopicPartition{result}
	r.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: name, Partitions: partitions}}
}

func (l *Log) offsetAt(timestamp int64) int64 {
	switch timestamp {
	case sarama.OffsetOldest:
		return l.Start
	case sarama.OffsetNewest:
		return l.end
	}
	for _, stored := range l.batches {
		if stored.next > l.Start && stored.latestTime >= timestamp {
			return max(stored.first, l.Start)
		}
	}
	return -1
}

func (b *Broker) fetchOffsets(request *kmsg.OffsetFetchRequest, r *kmsg.OffsetFetchResponse) {
	for _, t := range request.Topics {
		results := kmsg.OffsetFetchResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			result := kmsg.OffsetFetchResponseTopicPartition{Partition: p, Offset: -1}
			if commit, found := b.topics[t.Topic].commits[p]; found {
				result.Offset = commit.Offset
			}
			results.Partitions = append(results.Partitions, result)
		}
		r.Topics = append(r.Topics, results)
	}
}
