package registry

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/kafka/client/registry/registrytest"
)

const roundTrip = 100 * time.Millisecond

// distantEnsemble delivers each response one round trip after its request.
type distantEnsemble struct{ registrytest.Ensemble }

func (e *distantEnsemble) DialContext(context.Context, string, string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	responses := make(delayLine, 4096)
	go func() {
		defer close(responses)
		e.Serve(ours, responses)
	}()
	go func() {
		defer ours.Close()
		for r := range responses {
			time.Sleep(time.Until(r.arrival))
			_, _ = ours.Write(r.data) // the client may have closed the connection
		}
	}()
	return theirs, nil
}

type delayedWrite struct {
	data    []byte
	arrival time.Time
}

type delayLine chan delayedWrite

func (l delayLine) Write(data []byte) (int, error) {
	l <- delayedWrite{data: bytes.Clone(data), arrival: time.Now().Add(roundTrip)}
	return len(data), nil
}

// viewRoundTrips reads a cluster with the given number of brokers and of topics. Each topic has a partition with a
// leader, and one without a state znode.
func viewRoundTrips(t *testing.T, size int) int {
	t.Helper()
	ensemble := new(distantEnsemble)
	for _, parent := range []string{"/brokers/ids", "/brokers/topics"} {
		ensemble.Put(parent, "")
	}
	for i := range size {
		topic := fmt.Sprint("/brokers/topics/topic-", i)
		ensemble.Put(fmt.Sprint("/brokers/ids/", i), `{"host":"broker","port":9092}`)
		ensemble.Put(topic, fmt.Sprintf(`{"partitions":{"0":[%d],"1":[0]}}`, i))
		ensemble.Put(topic+"/partitions/0/state", fmt.Sprintf(`{"leader":%d,"isr":[%[1]d]}`, i))
	}
	start := time.Now()
	v, err := Registry{ZooKeeper: []string{"zk:2181"}, Dialer: ensemble}.View(t.Context())
	if err != nil || len(v.Brokers) != size || len(v.Partitions) != 2*size {
		t.Fatalf("size %d: got %d brokers, %d partitions and error %v", size, len(v.Brokers), len(v.Partitions), err)
	}
	for _, p := range v.Partitions {
		hasOwnState := p.Leader == p.Replicas[0] && slices.Equal(p.ISR, p.Replicas)
		if (p.ID == 0 && !hasOwnState) || (p.ID == 1 && p.Leader != -1) {
			t.Errorf("got %+v, want a leader only for partition 0, on its replica", p)
		}
	}
	return int(time.Since(start) / roundTrip)
}

func TestView_RoundTripsDoNotGrowWithCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		small := viewRoundTrips(t, 1)
		if large := viewRoundTrips(t, 15); large != small {
			t.Errorf("got %d round trips for 15 brokers and topics, want %d as for one", large, small)
		}
		time.Sleep(time.Hour) // let the library close its connections
	})
}
