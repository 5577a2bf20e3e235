// Package recordstest serves a partition to tests, over Kafka's protocol and by Kafka's
// rules for transactions. Its broker can be paused, as a process that is stopped.
package recordstest

import (
	"net"
	"strconv"
	"sync"
	"testing"
	"time"

	"weir/jobs/popularity/fetch/fetchtest"
)

// Topic names the topic whose partition 0 is served.
const Topic = "t"

// Log holds the content of a partition.
type Log struct {
	Batches []fetchtest.Batch
	// End is the high watermark. Stable is the last stable offset, where a transaction
	// is open; 0 is End.
	End, Stable int64
	// Aborted are transactions that were given up, the first offset by producer.
	Aborted map[int64]int64
	// Pause is the time for which the broker answers nobody once it is asked for offset
	// PauseAt; 0 is no pause.
	Pause   time.Duration
	PauseAt int64
}

// Values returns batches with so many records each, from offset 0 on. The value of each record
// is its offset.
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

// broker is a broker that leads the partition.
type broker struct {
	Log
	port  int
	pause sync.Mutex // held while the broker is stopped
}

// Serve serves the log on 127.0.0.1 until the test ends, and returns the port.
func Serve(t *testing.T, l Log) (port int) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if l.Stable == 0 {
		l.Stable = l.End
	}
	b := &broker{Log: l, port: listener.Addr().(*net.TCPAddr).Port}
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
	return b.port
}

// stop makes the pause, which all connections share.
func (b *broker) maybePause(offset int64) {
	b.pause.Lock()
	defer b.pause.Unlock()
	if b.Pause > 0 && offset >= b.PauseAt {
		time.Sleep(b.Pause)
		b.Pause = 0
	}
}
