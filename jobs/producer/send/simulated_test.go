package send

import (
	"cmp"
	"io"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

// replica simulates a partition as its leader keeps it: the log, and the state that
// Kafka 3.9 keeps of producers (ProducerAppendInfo, ProducerStateEntry). It
// outlives connections and leaders, like everything that all in-sync replicas have.
type replica struct {
	mu        sync.Mutex
	log       []string
	producers map[int64]*memory
	ids       int64
	// fate returns the outcome of the next request; nil lets all succeed.
	fault func() fault
	// refuse, where set, answers before anything is looked at.
	refuse       func(b batchID) error
	numInFlight  int // requests sent and not answered, and the most there were
	peakInFlight int
	// memory is the number of a producer's batches that are remembered; 0 for the window.
	cacheSize int
}

// memory holds a broker's record of a producer: the next sequence number, and the
// last five batches.
type memory struct {
	epoch int16
	next  int32
	last  []cachedBatch
}

type cachedBatch struct {
	first  int32
	offset int64
}

// fate determines the outcome of a request.
type fault int

const (
	noFault           fault = iota
	requestLost             // the connection breaks before the broker has read it
	responseLost            // the broker appends it, and the connection breaks
	delayed                 // the connection breaks, and the broker appends it later
	timedOut                // appended, but the followers are late
	notLeader               // this broker leads no longer: not appended
	notEnoughReplicas       // too few replicas: not appended
	numFaults               // how many there are
)

func (r *replica) connect(bool) (connection, error) {
	c := &fakeConn{replica: r, requests: make(chan request, maxInFlight), broken: make(chan struct{}), done: make(chan struct{})}
	go c.serve()
	return c, nil
}

// wire is one connection; it is answered in order.
type fakeConn struct {
	replica      *replica
	requests     chan request
	broken, done chan struct{}
}

// numbered holds the fields by which a broker recognises a batch.
type batchID struct {
	Identity
	sequence int32
	records  int
}

// request holds the parts of a batch as it was sent: the batch's memory is used again.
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

// serve answers in order; once broken, everything with an error.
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

// handle applies the outcome to a request; io.EOF is a connection that breaks.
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

// append handles a batch as a leader does.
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

// admit checks a batch's number; there is the offset of one that is in the log.
func (r *replica) admit(b batchID, offset int64) (dupOffset int64, err error) {
	m := r.producers[b.ID]
	if m == nil { // of an unknown producer any number is taken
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
