package send

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/kafkaclient"
	"weir/provision/kafka/client/rawrequest"
)

// The Produce API key and the supported versions (see "Produce API" in the Kafka protocol guide). Version 3
// added record batches and version 7 added zstd (KIP-110). The request encoding is the same for all of them.
const (
	produceKey    = 0
	oldestProduce = 3
	newestProduce = 7
)

// produceConn is a connection for Produce requests. It writes batches directly from their buffers.
type produceConn struct {
	partition
	conn        *kafkaclient.Connection
	version     int16
	clientID    string
	timeout     time.Duration // write and read timeout for each request
	correlation int32
	head        []byte // reusable buffer for the request header
	pending     chan pendingRequest
	done        chan struct{} // closed when every request has completed
}

// pendingRequest is a request that is awaiting its response.
type pendingRequest struct {
	correlation int32
	callback    func(offset int64, err error)
}

func newProduceConn(p partition, conn *kafkaclient.Connection, version int16, config *sarama.Config) *produceConn {
	l := &produceConn{
		partition: p, conn: conn, version: version, clientID: config.ClientID, timeout: config.Net.ReadTimeout,
		pending: make(chan pendingRequest, maxInFlight), done: make(chan struct{}),
	}
	go l.readResponses()
	return l
}

// produce sends a batch. It does not back off when throttled, because the broker stops reading from the
// connection for that time (KIP-219).
func (l *produceConn) produce(b *Batch, answer func(offset int64, err error)) error {
	l.correlation++
	records := b.sealed()
	l.head = l.appendHead(l.head[:0], len(records))
	if err := l.conn.SetWriteDeadline(time.Now().Add(l.timeout)); err != nil {
		return err
	}
	request := net.Buffers{l.head, records}
	if _, err := request.WriteTo(l.conn.Conn); err != nil {
		return err
	}
	if l.acks == sarama.NoResponse {
		answer(-1, nil)
		return nil
	}
	l.pending <- pendingRequest{l.correlation, answer}
	return nil
}

// appendHead appends the part of a Produce request that precedes a batch of the given size.
func (l *produceConn) appendHead(dst []byte, size int) []byte {
	be := binary.BigEndian
	dst = append(dst, 0, 0, 0, 0) // size placeholder, filled in below
	dst = be.AppendUint16(dst, produceKey)
	dst = be.AppendUint16(dst, uint16(l.version))
	dst = be.AppendUint32(dst, uint32(l.correlation))
	dst = appendString(dst, l.clientID)
	dst = be.AppendUint16(dst, 0xffff) // null transactional ID
	dst = be.AppendUint16(dst, uint16(l.acks))
	dst = be.AppendUint32(dst, uint32(produceTimeout.Milliseconds()))
	dst = be.AppendUint32(dst, 1) // topic count
	dst = appendString(dst, l.topic)
	dst = be.AppendUint32(dst, 1) // partition count
	dst = be.AppendUint32(dst, uint32(l.id))
	dst = be.AppendUint32(dst, uint32(size))
	be.PutUint32(dst, uint32(len(dst)-4+size))
	return dst
}

func appendString(dst []byte, text string) []byte {
	return append(binary.BigEndian.AppendUint16(dst, uint16(len(text))), text...)
}

// readResponses reads the responses in request order. After a read error, all remaining requests fail with the
// same error.
func (l *produceConn) readResponses() {
	defer close(l.done)
	var buf []byte
	var broken error
	for u := range l.pending {
		offset := int64(-1)
		err := broken
		if err == nil {
			if buf, err = l.read(buf); err != nil {
				broken = fmt.Errorf("read response from %s: %w", l.conn.Broker.Addr(), err)
				err = broken
			} else {
				offset, err = l.outcome(buf, u.correlation)
			}
		}
		u.callback(offset, err)
	}
}

// maxResponseBytes is the maximum response size. A normal response is about 50 bytes plus the topic name.
const maxResponseBytes = 1 << 16

// read reads one response, reusing buf if it is large enough.
func (l *produceConn) read(buf []byte) ([]byte, error) {
	if err := l.conn.SetReadDeadline(time.Now().Add(l.timeout)); err != nil {
		return buf, err
	}
	return rawrequest.ReadFrame(l.conn, buf, maxResponseBytes)
}

// outcome decodes a response for a single topic and partition.
func (l *produceConn) outcome(answer []byte, correlation int32) (int64, error) {
	before := 4 + 4 + 2 + len(l.topic) + 4 // correlation ID, topic count, topic name and partition count
	const partition = 4 + 2 + 8            // partition index, error code and base offset; the rest is ignored
	if len(answer) < before+partition {
		return -1, sarama.ErrIncompleteResponse
	}
	be := binary.BigEndian
	if got := int32(be.Uint32(answer)); got != correlation {
		return -1, fmt.Errorf("correlation id mismatch in response from %s: got %d, expected %d", l.conn.Broker.Addr(), got, correlation)
	}
	if string(answer[10:before-4]) != l.topic || int32(be.Uint32(answer[before:])) != l.id {
		return -1, sarama.ErrIncompleteResponse
	}
	answer = answer[before+4:]
	if err := sarama.KError(be.Uint16(answer)); !errors.Is(err, sarama.ErrNoError) {
		return -1, err
	}
	return int64(be.Uint64(answer[2:])), nil
}

// remembers infers the broker's duplicate cache size from its Produce version. Version 5 was introduced in
// Kafka 1.0.
func (l *produceConn) remembers() int {
	if l.version < 5 {
		return 1
	}
	return maxInFlight
}

// producerID requests a new producer ID. No produce request may be in flight.
func (l *produceConn) producerID() (Identity, error) { return initProducerID(l.conn.Broker) }

func initProducerID(broker *sarama.Broker) (Identity, error) {
	r, err := broker.InitProducerID(&sarama.InitProducerIDRequest{Version: 1})
	if err == nil && !errors.Is(r.Err, sarama.ErrNoError) {
		err = r.Err
	}
	if err != nil {
		return noIdentity, fmt.Errorf("get producer id from %s: %w", broker.Addr(), err)
	}
	return Identity{r.ProducerID, r.ProducerEpoch}, nil
}

// close fails all in-flight requests, which makes the writer resend them.
func (l *produceConn) close() {
	_ = l.conn.Close()
	close(l.pending)
	<-l.done
}
