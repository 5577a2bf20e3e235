package send

import (
	"cmp"
	"io"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

// replica simulates a partition leader: the log, plus the producer state that Kafka 3.9 keeps
// (ProducerAppendInfo and ProducerStateEntry). Like fully replicated data, it survives reconnects and leader
// changes.
type replica struct {
	mu        sync.Mutex
	log       []string
	producers map[int64]*memory
	ids       int64
	// fault returns the fault to inject into the next request. If it is nil, all requests succeed.
	fault func() fault
	// refuse, if set, can reject a batch before any validation.
	refuse       func(b batchID) error
	numInFlight  int // current number of in-flight requests; peakInFlight is the maximum
	peakInFlight int
	// cacheSize is the number of batches cached per producer. Zero means maxInFlight.
	cacheSize int
}

// memory is a broker's state for one producer: its epoch, the next sequence number and the last five batches.
type memory struct {
	epoch int16
	next  int32
	last  []cachedBatch
}

type cachedBatch struct {
	first  int32
	offset int64
}

// fault is a failure that is injected into a request.
type fault int

const (
	noFault           fault = iota
	requestLost             // the connection breaks before the broker reads the request
	responseLost            // the batch is appended, and then the connection breaks
	delayed                 // the connection breaks, and the batch is appended later
	timedOut                // the batch is appended, but replication times out
	notLeader               // the broker is no longer the leader; not appended
	notEnoughReplicas       // the ISR is too small; not appended
	numFaults
)

func (r *replica) connect(int) (connection, error) {
	c := &fakeConn{replica: r, requests: make(chan request, maxInFlight), broken: make(chan struct{}), done: make(chan struct{})}
	go c.serve()
	return c, nil
}

// fakeConn is a simulated connection that processes requests in order.
type fakeConn struct {
	replica      *replica
	requests     chan request
	broken, done chan struct{}
}

// batchID holds the fields that a broker uses to detect duplicate batches.
type batchID struct {
	Identity
	sequence int32
	records  int
}

// request is a copy of a batch's contents, which is needed because batches are reused.
type request struct {
	batch    batchID
	values   []string
	callback func(int64, error)
}

func (c *fakeConn) produce(b *Batch, callback func(int64, error)) error {
	req := request{batch: batchID{b.id, b.sequence, b.Len()}, callback: callback}
	for i := range b.Len() {
		req.values = append(req.values, string(b.Value(i)))
	}
	c.replica.count(1)
	c.requests <- req
	return nil
}

func (c *fakeConn) producerID() (Identity, error) {
	c.replica.mu.Lock()
	defer c.replica.mu.Unlock()
	c.replica.ids++
	return Identity{c.replica.ids - 1, 0}, nil
}

func (c *fakeConn) remembers() int { return cmp.Or(c.replica.cacheSize, maxInFlight) }

func (c *fakeConn) close() {
	close(c.broken)
	close(c.requests)
	<-c.done
}

// serve processes requests in order. Once the connection is broken, all remaining requests fail.
func (c *fakeConn) serve() {
	defer close(c.done)
	broken := false
	for r := range c.requests {
		select {
		case <-c.broken:
			broken = true
		case <-time.After(time.Millisecond):
		}
		offset, err := int64(-1), io.ErrUnexpectedEOF
		if !broken {
			offset, err = c.replica.handle(r)
			broken = err == io.EOF
		}
		c.replica.count(-1)
		r.callback(offset, err)
	}
}

func (r *replica) count(n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.numInFlight += n
	r.peakInFlight = max(r.peakInFlight, r.numInFlight)
}

// handle processes a request, injecting the next fault. io.EOF represents a broken connection.
func (r *replica) handle(req request) (int64, error) {
	what := noFault
	if r.fault != nil {
		what = r.fault()
	}
	switch what {
	case requestLost:
		return -1, io.EOF
	case responseLost:
		_, _ = r.append(req)
		return -1, io.EOF
	case delayed:
		time.AfterFunc(rand.N(time.Second), func() { _, _ = r.append(req) })
		return -1, io.EOF
	case timedOut:
		if _, err := r.append(req); err != nil {
			return -1, err
		}
		return -1, sarama.ErrRequestTimedOut
	case notLeader:
		return -1, sarama.ErrNotLeaderForPartition
	case notEnoughReplicas:
		return -1, sarama.ErrNotEnoughReplicas
	}
	return r.append(req)
}

// append validates a batch and appends it to the log, like a partition leader.
func (r *replica) append(req request) (offset int64, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.refuse != nil {
		if err := r.refuse(req.batch); err != nil {
			return -1, err
		}
	}
	offset = int64(len(r.log))
	if req.batch.ID >= 0 {
		if dupOffset, err := r.admit(req.batch, offset); err != nil || dupOffset >= 0 {
			return dupOffset, err
		}
	}
	r.log = append(r.log, req.values...)
	return offset, nil
}

// admit validates a batch's epoch and sequence number. For a duplicate it returns the original offset, and
// otherwise -1.
func (r *replica) admit(b batchID, offset int64) (dupOffset int64, err error) {
	m := r.producers[b.ID]
	if m == nil { // an unknown producer may start at any sequence number
		if r.producers == nil {
			r.producers = map[int64]*memory{}
		}
		m = &memory{epoch: b.Epoch, next: b.sequence}
		r.producers[b.ID] = m
	}
	switch {
	case b.Epoch < m.epoch:
		return -1, sarama.ErrInvalidProducerEpoch
	case b.Epoch > m.epoch && b.sequence != 0:
		return -1, sarama.ErrOutOfOrderSequenceNumber
	case b.Epoch > m.epoch:
		*m = memory{epoch: b.Epoch}
	}
	for _, known := range m.last {
		if known.first == b.sequence {
			return known.offset, nil
		}
	}
	if b.sequence != m.next {
		return -1, sarama.ErrOutOfOrderSequenceNumber
	}
	m.next = advance(b.sequence, b.records)
	m.last = append(m.last, cachedBatch{b.sequence, offset})
	m.last = m.last[max(0, len(m.last)-cmp.Or(r.cacheSize, maxInFlight)):]
	return -1, nil
}
