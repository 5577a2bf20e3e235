package popularity

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/behavior"
)

// sink returns a mock broker that accepts all messages for a topic.
func sink(t *testing.T, topic string) *sarama.MockBroker {
	b := sarama.NewMockBroker(t, 1)
	t.Cleanup(b.Close)
	b.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
			{ApiKey: 0, MaxVersion: 7}, {ApiKey: 3, MaxVersion: 7}, {ApiKey: 18}, {ApiKey: 22, MaxVersion: 1},
		}),
		"MetadataRequest":       sarama.NewMockMetadataResponse(t).SetBroker(b.Addr(), 1).SetLeader(topic, 0, 1),
		"InitProducerIDRequest": sarama.NewMockInitProducerIDResponse(t),
		"ProduceRequest":        sarama.NewMockProduceResponse(t).SetError(topic, 0, sarama.ErrNoError),
	})
	return b
}

// A calculator that fails while publishing must be able to start over, but sarama panics if a producer is
// closed during a send.
func TestEngineClose_WaitsForInFlightDelivery(t *testing.T) {
	b := sink(t, "s")
	p := publication{}
	pages := newIndex(0)
	for i := range 30_000 {
		slot, err := pages.slot(fmt.Appendf(nil, "page%d", i))
		if err != nil {
			t.Fatal(err)
		}
		p.pages = append(p.pages, change{slot: slot, sums: behavior.Sums{N: 1}})
	}
	p.names, p.marker.From = pages.names, unknownOffset
	for round := range 5 {
		o, err := newPublisher(Settings{Brokers: []string{b.Addr()}, SnapshotTopic: "s", DeadLetterTopic: "d", Topic: "t"})
		if err != nil {
			t.Fatal(err)
		}
		e := &engine{publisher: o}
		e.snapshots = newDelivery("snapshots", o.publish, counter(), discardLogger())
		ctx, stop := context.WithCancel(t.Context())
		e.delivering.Go(func() { e.snapshots.run(ctx) })
		e.snapshots.submit([]publication{p})
		time.Sleep(time.Duration(round) * 10 * time.Millisecond) // vary the point of failure
		stop()
		if closed, err := callWithTimeout(closeTimeout, e.close); !closed || err != nil {
			t.Fatalf("round %d: closed: %t, %v", round, closed, err)
		}
	}
}
