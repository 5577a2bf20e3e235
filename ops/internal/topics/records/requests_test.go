package records

import (
	"context"
	"encoding/binary"
	"errors"
	"maps"
	"net"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/fetch"
	"weir/ops/internal/topics/records/recordstest"
)

// counter is a dialer that counts the requests on its connections by API key.
type counter struct {
	dial func(network, address string) (net.Conn, error)

	mu       sync.Mutex
	dials    int
	requests map[kmsg.Key]int
}

func (c *counter) Dial(network, address string) (net.Conn, error) {
	conn, err := c.dial(network, address)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.dials++
	return countedConn{conn, c}, nil
}

func (c *counter) counts() (dials int, requests map[kmsg.Key]int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.dials, maps.Clone(c.requests)
}

type countedConn struct {
	net.Conn
	counter *counter
}

func (c countedConn) Write(request []byte) (int, error) {
	c.counter.mu.Lock()
	c.counter.requests[kmsg.Key(binary.BigEndian.Uint16(request[4:]))]++
	c.counter.mu.Unlock()
	return c.Conn.Write(request)
}

func countedClient(
	t *testing.T, address string, dial func(network, address string) (net.Conn, error),
) (sarama.Client, *counter) {
	t.Helper()
	c := &counter{dial: dial, requests: map[kmsg.Key]int{}}
	config := sarama.NewConfig()
	config.Version = sarama.V2_1_0_0
	config.Consumer.Return.Errors = true
	config.Net.Proxy.Enable, config.Net.Proxy.Dialer = true, c
	client, err := sarama.NewClient([]string{address}, config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return client, c
}

// serveTopic starts two brokers that lead the partitions of a topic in turn. Partition p has the offsets p to 100+p.
// They reject every fetch as out of range.
func serveTopic(t *testing.T, topic string, partitions int32) (address string) {
	brokers := []*sarama.MockBroker{sarama.NewMockBroker(t, 0), sarama.NewMockBroker(t, 1)}
	metadata, offsets := sarama.NewMockMetadataResponse(t), sarama.NewMockOffsetResponse(t)
	for p := range partitions {
		metadata.SetLeader(topic, p, p%2)
		offsets.SetOffset(topic, p, sarama.OffsetOldest, int64(p))
		offsets.SetOffset(topic, p, sarama.OffsetNewest, int64(100+p))
	}
	outOfRange := &sarama.FetchResponse{Version: 4}
	outOfRange.AddError(topic, 0, sarama.ErrOffsetOutOfRange)
	versions := sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
		{ApiKey: kmsg.Fetch.Int16(), MaxVersion: 4},
		{ApiKey: kmsg.ListOffsets.Int16(), MaxVersion: 4},
		{ApiKey: kmsg.Metadata.Int16(), MaxVersion: 7},
	})
	for _, b := range brokers {
		t.Cleanup(b.Close)
		metadata.SetBroker(b.Addr(), b.BrokerID())
		b.SetHandlerByMap(map[string]sarama.MockResponse{
			"ApiVersionsRequest": versions, "MetadataRequest": metadata, "OffsetRequest": offsets,
			"FetchRequest": sarama.NewMockWrapper(outOfRange),
		})
	}
	return brokers[0].Addr()
}

func TestReadBounds_SendsTwoRequestsToEachLeader(t *testing.T) {
	const partitions = 12
	client, counter := countedClient(t, serveTopic(t, "orders", partitions), net.Dial)
	bounds, err := ReadBounds(t.Context(), client, "orders")
	if err != nil {
		t.Fatal(err)
	}
	for p := range int32(partitions) {
		if bounds.Start[p] != int64(p) || bounds.End[p] != int64(100+p) {
			t.Errorf("partition %d: got %d to %d, want %d to %d", p, bounds.Start[p], bounds.End[p], p, 100+p)
		}
	}
	if _, requests := counter.counts(); requests[kmsg.ListOffsets] != 4 {
		t.Errorf("got %d ListOffsets requests, want 4", requests[kmsg.ListOffsets])
	}
}

func TestRead_ReportsDeletedOffset(t *testing.T) {
	client, _ := countedClient(t, serveTopic(t, "orders", 1), net.Dial)
	err := Range{"orders", 0, 5, 10}.Read(t.Context(), client, func(*sarama.ConsumerMessage) {})
	if !IsOffsetDeleted(err) {
		t.Errorf("got %v, want an offset that is out of range", err)
	}
}

func TestRead_ListsNoOffsets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener := recordstest.ServeInMemory(t, recordstest.Log{Batches: recordstest.Values(1, 10), End: 10})
		client, counter := countedClient(t, listener.Addr().String(), listener.Dial)
		read := 0
		err := Range{recordstest.Topic, 0, 0, 10}.Read(t.Context(), client, func(*sarama.ConsumerMessage) { read++ })
		if _, requests := counter.counts(); err != nil || read != 10 || requests[kmsg.ListOffsets] != 0 {
			t.Errorf("got %d records, %v and requests %v, want 10 records and no ListOffsets", read, err, requests)
		}
	})
}

func TestFetchRange_SendsOnlyHandshakeAndNecessaryFetches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener := recordstest.ServeInMemory(t, recordstest.Log{Batches: recordstest.Values(2, 10), End: 20})
		client, counter := countedClient(t, listener.Addr().String(), listener.Dial)
		read := 0
		err := fetch.Range(t.Context(), client, recordstest.Topic, 0, 0, 20, func(*fetch.Record) { read++ })
		if err != nil || read != 20 {
			t.Fatalf("got %d records and %v, want 20", read, err)
		}
		synctest.Wait()
		if dials, requests := counter.counts(); requests[kmsg.ApiVersions] != dials || requests[kmsg.Fetch] != 2 {
			t.Errorf("got %v on %d connections, want one ApiVersions on each, and two fetches", requests, dials)
		}
	})
}

func TestEnd_RetriesOnceAfterConnectionFailure(t *testing.T) {
	errDown := errors.New("the broker is down")
	for failures, want := range []error{nil, nil, errDown} {
		down, fail := context.WithCancel(t.Context())
		remaining := make(chan struct{}, failures)
		client, _ := countedClient(t, serveTopic(t, "orders", 1), func(network, address string) (net.Conn, error) {
			if down.Err() != nil {
				select {
				case remaining <- struct{}{}:
					return nil, errDown
				default:
				}
			}
			return net.Dial(network, address)
		})
		for _, b := range client.Brokers() { // only End's own connections may fail
			_ = b.Open(client.Config())
			_, _ = b.Connected()
		}
		fail()
		if _, err := End(t.Context(), client, "orders", 0); !errors.Is(err, want) {
			t.Errorf("after %d failures: got %v, want %v", failures, err, want)
		}
	}
}
