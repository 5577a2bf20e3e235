// Package recordstest provides a fake broker that serves one partition over the Kafka protocol, with Kafka's
// transaction semantics. The broker can be paused to simulate a stopped process.
package recordstest

import (
	"net"
	"strconv"
	"sync"
	"testing"
	"time"

	"weir/jobs/fetch/fetchtest"
	"weir/provision/kafka/client/brokertest"
	"weir/provision/remote/remotetest"
)

// Topic is the name of the topic whose partition 0 is served.
const Topic = "t"

// Log holds the content of a partition.
type Log struct {
	Batches []fetchtest.Batch
	// End is the high watermark. Stable is the last stable offset if a transaction is open, and defaults to
	// End.
	End, Stable int64
	// Aborted maps producer IDs to the first offset of their aborted transactions.
	Aborted map[int64]int64
	// Pause is how long the broker stops responding to all clients once offset PauseAt is fetched. Zero
	// disables the pause.
	Pause   time.Duration
	PauseAt int64
	// CatchUp is how long after its start the broker refuses to return the end offset, like a new leader.
	CatchUp time.Duration
}

// Values returns the given number of batches, each with the given number of records, starting at offset 0. Each
// record's value is its offset.
func Values(batches, records int) (all []fetchtest.Batch) {
	for b := range batches {
		values := make([]string, records)
		for i := range values {
			values[i] = strconv.Itoa(b*records + i)
		}
		all = append(all, fetchtest.Values(int64(b*records), 1, values...))
	}
	return all
}

// broker is a fake broker that leads the partition.
type broker struct {
	Log
	host    string
	port    int
	started time.Time
	// pause has an element while the broker is paused. Waiting for a mutex would stop the clock of a synctest bubble.
	pause chan struct{}
}

// Serve serves the log on 127.0.0.1 until the test ends, and returns the port.
func Serve(t *testing.T, l Log) (port int) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port = listener.Addr().(*net.TCPAddr).Port
	start(t, l, listener, "127.0.0.1", port)
	return port
}

// ServeInMemory is like Serve, for a synctest bubble. The broker's address is brokertest.Host and brokertest.Port.
func ServeInMemory(t *testing.T, l Log) *remotetest.Listener {
	listener := brokertest.InMemory()
	t.Cleanup(func() { time.Sleep(time.Minute) }) // sarama's consumers end in the background, after a backoff
	start(t, l, listener, brokertest.Host, brokertest.Port)
	return listener
}

func start(t *testing.T, l Log, listener net.Listener, host string, port int) {
	if l.Stable == 0 {
		l.Stable = l.End
	}
	b := &broker{Log: l, host: host, port: port, started: time.Now(), pause: make(chan struct{}, 1)}
	var wg sync.WaitGroup
	var open sync.Map
	t.Cleanup(func() {
		listener.Close()
		open.Range(func(c, _ any) bool { c.(net.Conn).Close(); return true })
		wg.Wait()
	})
	wg.Go(func() {
		for {
			c, err := listener.Accept()
			if err != nil {
				return
			}
			open.Store(c, nil)
			wg.Go(func() { b.serve(c) })
		}
	})
}

// maybePause pauses the broker once offset reaches PauseAt. All connections block during the pause.
func (b *broker) maybePause(offset int64) {
	b.pause <- struct{}{}
	defer func() { <-b.pause }()
	if b.Pause > 0 && offset >= b.PauseAt {
		time.Sleep(b.Pause)
		b.Pause = 0
	}
}
