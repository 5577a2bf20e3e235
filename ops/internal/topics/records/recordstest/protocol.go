package recordstest

import (
	"encoding/binary"
	"io"
	"net"
	"time"

	"github.com/IBM/sarama"
)

// The supported API keys and the version offered for each. See the Kafka protocol guide.
const (
	fetchKey, fetchVersion       = 1, 4
	offsetsKey, offsetsVersion   = 2, 1
	metadataKey, metadataVersion = 3, 1
	versionsKey                  = 18
	// flexible is the first ApiVersions version that uses the compact encoding.
	flexible = 3
)

// idle is how long the broker waits before it responds to a fetch that finds no records.
const idle = 20 * time.Millisecond

var be = binary.BigEndian

func (b *broker) serve(c net.Conn) {
	defer c.Close()
	for {
		var size [4]byte
		if _, err := io.ReadFull(c, size[:]); err != nil {
			return
		}
		r := make(request, be.Uint32(size[:]))
		if _, err := io.ReadFull(c, r); err != nil {
			return
		}
		key, version, correlation := r.int16(), r.int16(), r.int32()
		r.text() // client ID
		resp := be.AppendUint32(nil, uint32(correlation))
		switch key {
		case versionsKey:
			resp = versions(resp, version)
		case metadataKey:
			resp = b.metadata(resp)
		case offsetsKey:
			resp = b.offsets(resp, r)
		case fetchKey:
			resp = b.fetch(resp, r)
		}
		if key != versionsKey { // see brokertest.InMemory
			b.maybePause(-1)
		}
		if _, err := c.Write(append(be.AppendUint32(nil, uint32(len(resp))), resp...)); err != nil {
			return
		}
	}
}

func versions(a []byte, version int16) []byte {
	all := []struct{ key, minVersion, maxVersion uint16 }{
		{fetchKey, fetchVersion, fetchVersion}, {offsetsKey, offsetsVersion, offsetsVersion},
		{metadataKey, metadataVersion, metadataVersion}, {versionsKey, 0, flexible},
	}
	a = be.AppendUint16(a, 0)
	if version >= flexible {
		a = append(a, byte(len(all)+1))
	} else {
		a = be.AppendUint32(a, uint32(len(all)))
	}
	for _, one := range all {
		a = be.AppendUint16(be.AppendUint16(a, one.key), one.minVersion)
		a = be.AppendUint16(a, one.maxVersion)
		if version >= flexible {
			a = append(a, 0)
		}
	}
	if version > 0 {
		a = be.AppendUint32(a, 0) // throttle time
	}
	if version >= flexible {
		a = append(a, 0)
	}
	return a
}

func (b *broker) metadata(a []byte) []byte {
	a = text(be.AppendUint32(be.AppendUint32(a, 1), 1), b.host) // one broker, with ID 1
	a = be.AppendUint32(a, uint32(b.port))
	a = be.AppendUint16(a, 0xffff)                   // null rack
	a = be.AppendUint32(a, 1)                        // controller ID
	a = be.AppendUint16(be.AppendUint32(a, 1), 0)    // one topic, no error
	a = append(text(a, Topic), 0)                    // not internal
	a = be.AppendUint16(be.AppendUint32(a, 1), 0)    // one partition, no error
	a = be.AppendUint32(be.AppendUint32(a, 0), 1)    // partition 0, leader 1
	a = be.AppendUint32(be.AppendUint32(a, 1), 1)    // replicas: [1]
	return be.AppendUint32(be.AppendUint32(a, 1), 1) // ISR: [1]
}

func (b *broker) offsets(a []byte, r request) []byte {
	r.int32()
	r.int32()
	r.text()
	r.int32()
	r.int32()
	const newest = -1
	offset, code := int64(0), sarama.ErrNoError
	if r.int64() == newest {
		if offset = b.End; time.Since(b.started) < b.CatchUp {
			offset, code = -1, sarama.ErrOffsetNotAvailable
		}
	}
	a = partition(a)
	a = be.AppendUint64(be.AppendUint16(a, uint16(code)), 0) // no timestamp
	return be.AppendUint64(a, uint64(offset))
}

// fetch responds with one batch, limited to the last stable offset for read_committed. If there is no such
// batch, it waits briefly and responds without records.
func (b *broker) fetch(a []byte, r request) []byte {
	r.int32()
	r.int32()
	r.int32()
	r.int32()
	isolation := r[0]
	r = r[1:]
	r.int32()
	r.text()
	r.int32()
	r.int32()
	offset := r.int64()
	b.maybePause(offset)
	end := b.End
	if isolation == 1 {
		end = b.Stable
	}
	var records []byte
	for _, batch := range b.Batches {
		if batch.Last >= offset && batch.Last < end {
			records = batch.Bytes()
			break
		}
	}
	if records == nil {
		time.Sleep(idle)
	}
	a = partition(be.AppendUint32(a, 0)) // throttle time
	a = be.AppendUint64(be.AppendUint16(a, 0), uint64(b.End))
	a = be.AppendUint64(a, uint64(b.Stable))
	a = be.AppendUint32(a, uint32(len(b.Aborted)))
	for producer, first := range b.Aborted {
		a = be.AppendUint64(be.AppendUint64(a, uint64(producer)), uint64(first))
	}
	return append(be.AppendUint32(a, uint32(len(records))), records...)
}

// partition appends the header of a response for one partition of one topic.
func partition(a []byte) []byte {
	a = text(be.AppendUint32(a, 1), Topic)
	return be.AppendUint32(be.AppendUint32(a, 1), 0)
}

func text(a []byte, s string) []byte { return append(be.AppendUint16(a, uint16(len(s))), s...) }

// request holds the unread part of a request.
type request []byte

func (r *request) take(n int) []byte {
	taken := (*r)[:n]
	*r = (*r)[n:]
	return taken
}

func (r *request) int16() int16 { return int16(be.Uint16(r.take(2))) }
func (r *request) int32() int32 { return int32(be.Uint32(r.take(4))) }
func (r *request) int64() int64 { return int64(be.Uint64(r.take(8))) }
func (r *request) text()        { r.take(int(max(r.int16(), 0))) }
