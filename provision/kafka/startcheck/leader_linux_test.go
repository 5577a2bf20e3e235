package startcheck

import (
	"encoding/binary"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// leaderLog describes the partitions of a topic on a fakeLeader. They are equal, and there is at least one.
type leaderLog struct {
	partitions int32
	// epochs holds the first offset of each leader epoch.
	epochs map[int32]int64
	end    int64
	// id is the topic's ID. offline leaves the partition without a leader.
	id      [16]byte
	offline bool
	// refusals is the number of requests for which the broker is not yet the leader.
	refusals int
}

// endOf follows LeaderEpochFileCache.endOffsetFor.
func (l *leaderLog) endOf(epoch int32) (int32, int64) {
	known := slices.Sorted(maps.Keys(l.epochs))
	higher := slices.IndexFunc(known, func(e int32) bool { return e > epoch })
	switch {
	case epoch == known[len(known)-1]:
		return epoch, l.end
	case higher < 0:
		return -1, -1
	case higher == 0:
		return epoch, l.epochs[known[0]]
	}
	return known[higher-1], l.epochs[known[higher]]
}

// fakeLeader is broker 2. It responds to the two requests with which the check compares logs.
type fakeLeader struct {
	address *net.TCPAddr
	mu      sync.Mutex
	logs    map[string]*leaderLog
}

func newFakeLeader(t testing.TB, logs map[string]*leaderLog) *fakeLeader {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	l := &fakeLeader{address: listener.Addr().(*net.TCPAddr), logs: logs}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go l.serve(conn)
		}
	}()
	return l
}

// serve closes the connection after a request that it cannot read, as a broker does.
func (l *fakeLeader) serve(conn net.Conn) {
	defer conn.Close()
	for {
		var size uint32
		if binary.Read(conn, binary.BigEndian, &size) != nil {
			return
		}
		frame := make([]byte, size)
		if _, err := io.ReadFull(conn, frame); err != nil {
			return
		}
		request := kmsg.RequestForKey(int16(binary.BigEndian.Uint16(frame)))
		request.SetVersion(int16(binary.BigEndian.Uint16(frame[2:])))
		body := frame[10+binary.BigEndian.Uint16(frame[8:])+1:] // after the client ID and the header's empty tags
		if request.ReadFrom(body) != nil {
			return
		}
		header := slices.Clone(frame[4:8])
		if request.Key() != kmsg.ApiVersions.Int16() {
			header = append(header, 0)
		}
		response := l.respond(request).AppendTo(header)
		length := binary.BigEndian.AppendUint32(nil, uint32(len(response)))
		if _, err := conn.Write(append(length, response...)); err != nil {
			return
		}
	}
}

func (l *fakeLeader) respond(request kmsg.Request) kmsg.Response {
	l.mu.Lock()
	defer l.mu.Unlock()
	if metadata, is := request.(*kmsg.MetadataRequest); is {
		return l.metadata(metadata)
	}
	response, is := request.ResponseKind().(*kmsg.OffsetForLeaderEpochResponse)
	if !is { // without API versions, an admin client gives up at once
		return request.ResponseKind()
	}
	for _, topic := range request.(*kmsg.OffsetForLeaderEpochRequest).Topics {
		log, ends := l.logs[topic.Topic], kmsg.OffsetForLeaderEpochResponseTopic{Topic: topic.Topic}
		for _, asked := range topic.Partitions {
			end := kmsg.OffsetForLeaderEpochResponseTopicPartition{Partition: asked.Partition}
			end.LeaderEpoch, end.EndOffset = log.endOf(asked.LeaderEpoch)
			if log.refusals > 0 {
				log.refusals--
				end.ErrorCode = kerr.NotLeaderForPartition.Code
			}
			ends.Partitions = append(ends.Partitions, end)
		}
		response.Topics = append(response.Topics, ends)
	}
	return response
}

func (l *fakeLeader) metadata(request *kmsg.MetadataRequest) kmsg.Response {
	response := request.ResponseKind().(*kmsg.MetadataResponse)
	response.Brokers = []kmsg.MetadataResponseBroker{{NodeID: 2, Host: "127.0.0.1", Port: int32(l.address.Port)}}
	for _, asked := range request.Topics {
		topic := kmsg.MetadataResponseTopic{Topic: asked.Topic, ErrorCode: kerr.UnknownTopicOrPartition.Code}
		if log := l.logs[*asked.Topic]; log != nil {
			partition := kmsg.MetadataResponseTopicPartition{Leader: 2, ISR: []int32{2}}
			if log.offline {
				partition = kmsg.MetadataResponseTopicPartition{Leader: -1, ISR: []int32{1}}
			}
			topic.ErrorCode, topic.TopicID = 0, log.id
			for id := range max(1, log.partitions) {
				partition.Partition = id
				topic.Partitions = append(topic.Partitions, partition)
			}
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}
