package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka"
)

// leaderless is a dialer that simulates a quorum without a leader: DescribeQuorum requests time out, and all
// other requests reach the broker.
type leaderless struct{ net.Dialer }

func (d *leaderless) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := d.Dialer.DialContext(ctx, network, address)
	return &stallingConn{Conn: conn}, err
}

type stallingConn struct {
	net.Conn
	stalled bool
}

func (c *stallingConn) Write(p []byte) (int, error) {
	const key = 4 // offset of the API key, after the size field
	if c.stalled = len(p) > key+2 && int16(binary.BigEndian.Uint16(p[key:])) == (&kmsg.DescribeQuorumRequest{}).Key(); c.stalled {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func (c *stallingConn) Read(p []byte) (int, error) {
	if c.stalled {
		return 0, os.ErrDeadlineExceeded
	}
	return c.Conn.Read(p)
}

func TestChange_ReportsLeaderlessQuorum(t *testing.T) {
	for _, c := range []struct {
		name       string
		mode       kafka.Mode
		answer     sarama.KError
		leaderless bool
	}{
		{"timeout without a quorum leader", kafka.KRaft, sarama.ErrRequestTimedOut, true},
		{"rejection implies a leader", kafka.KRaft, sarama.ErrInvalidConfig, false},
		{"timeout in ZooKeeper mode", kafka.ZooKeeper, sarama.ErrRequestTimedOut, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			broker := sarama.NewMockBroker(t, 1)
			defer broker.Close()
			broker.SetHandlerByMap(map[string]sarama.MockResponse{
				"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{{ApiKey: 3, MaxVersion: 7}, {ApiKey: 19, MaxVersion: 4}}),
				"MetadataRequest":    sarama.NewMockMetadataResponse(t).SetController(1).SetBroker(broker.Addr(), 1),
				"CreateTopicsRequest": sarama.NewMockSequence(&sarama.CreateTopicsResponse{
					Version: 4, TopicErrors: map[string]*sarama.TopicError{"t": {Err: c.answer}},
				}),
			})
			version, _ := kafka.LookUp(kafka.DefaultVersion)
			admin, err := NewAdmin([]string{broker.Addr()}, version.In(c.mode), &leaderless{}, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer admin.Close()
			err = admin.Create(t.Context(), kafka.Topic{Name: "t", Partitions: 1, ReplicationFactor: 1})
			var none *LeaderlessError
			if errors.As(err, &none) != c.leaderless || !errors.Is(err, c.answer) {
				t.Errorf("got %v, want %v, and that no controller leads: %t", err, c.answer, c.leaderless)
			}
			if c.leaderless && (!strings.Contains(err.Error(), "`ops status`") || strings.Contains(err.Error(), c.answer.Error())) {
				t.Errorf("got %q, want what to look at, and not the client's words", err)
			}
		})
	}
}
