package kafkaclient

import (
	"encoding/binary"
	"net"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// A response starts with its size and its correlation ID.
	sizeBytes, responseHeaderBytes = 4, 8
	// maxHandshakeBytes limits the recorded response. A Kafka 4 broker sends less than 1 KiB.
	maxHandshakeBytes = 64 << 10
	// handshakeVersion is the version of sarama's ApiVersions request. Version 4 has the same format.
	handshakeVersion = 3
)

// handshakeRecorder records the first response on a connection. Sarama requests the API versions when it connects,
// but does not expose them.
type handshakeRecorder struct {
	net.Conn
	received []byte
}

func (r *handshakeRecorder) Read(p []byte) (int, error) {
	n, err := r.Conn.Read(p)
	if r.response() == nil && len(r.received) < maxHandshakeBytes {
		r.received = append(r.received, p[:n]...)
	}
	return n, err
}

// response returns the body of the first response, or nil if it is incomplete.
func (r *handshakeRecorder) response() []byte {
	if len(r.received) < responseHeaderBytes {
		return nil
	}
	end := sizeBytes + int64(binary.BigEndian.Uint32(r.received))
	if end < responseHeaderBytes || end > int64(len(r.received)) {
		return nil
	}
	return r.received[responseHeaderBytes:end]
}

// versions returns the API versions in the first response, or nil if the broker has rejected the request.
func (r *handshakeRecorder) versions() []sarama.ApiVersionsResponseKey {
	response := kmsg.ApiVersionsResponse{Version: handshakeVersion}
	if response.ReadFrom(r.response()) != nil || response.ErrorCode != 0 {
		return nil
	}
	var all []sarama.ApiVersionsResponseKey
	for _, k := range response.ApiKeys {
		key := sarama.ApiVersionsResponseKey{ApiKey: k.ApiKey, MinVersion: k.MinVersion, MaxVersion: k.MaxVersion}
		all = append(all, key)
	}
	return all
}
