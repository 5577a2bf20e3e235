package opsconn

import (
	"context"
	"errors"
	"net"
	"strings"
	"syscall"
	"testing"

	"github.com/IBM/sarama"
	"golang.org/x/crypto/ssh"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// sessionWithClusterID returns a session that expects the cluster ID known and whose broker returns the ID
// reported.
func sessionWithClusterID(t *testing.T, known, reported string) *Session {
	t.Helper()
	c := twoMachines()
	c.Kafka.ClusterID = known
	c.Machines[0].Address, c.Machines[1].Address = "127.0.0.2", "127.0.0.1"
	broker := sarama.NewMockBroker(t, 2)
	t.Cleanup(broker.Close)
	broker.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{{ApiKey: 3, MinVersion: 0, MaxVersion: 7}}),
		"MetadataRequest":    sarama.NewMockWrapper(&sarama.MetadataResponse{Version: 7, ClusterID: &reported}),
	})
	c.Kafka.Port = int(broker.Port())
	return open(t, c, Options{})
}

func TestVerifyClusterID_MismatchReportsBothIDs(t *testing.T) {
	_, err := sessionWithClusterID(t, "knownknownknown", "otherotherother").VerifyClusterID(t.Context())
	var wrong *WrongClusterError
	if !errors.As(err, &wrong) || !strings.Contains(err.Error(), "knownknownknown") || !strings.Contains(err.Error(), "otherotherother") {
		t.Errorf("got %v, want a refusal with both ids", err)
	}
}

func TestVerifyClusterID_AcceptsMatchingOrUnknownID(t *testing.T) {
	for name, known := range map[string]string{"matching id": "same", "unknown id": ""} {
		if id, err := sessionWithClusterID(t, known, "same").VerifyClusterID(t.Context()); id != "same" || err != nil {
			t.Errorf("%s: got %q, %v", name, id, err)
		}
	}
}

func TestRequireClusterID_ComparesBeforeOtherRequests(t *testing.T) {
	for name, c := range map[string]struct {
		reported string
		refused  bool
	}{
		"same cluster":  {reported: "ours"},
		"other cluster": {reported: "theirs", refused: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := sessionWithClusterID(t, "ours", c.reported)
			s.RequireClusterID("the advice")
			used := false
			_, err := WithBroker(t.Context(), s, "node2", func(*sarama.Broker) (bool, error) {
				used = true
				return true, nil
			})
			_, refused := errors.AsType[*WrongClusterError](err)
			if refused != c.refused || used == c.refused || refused != (err != nil) {
				t.Errorf("got %v and used=%t, want refused=%t", err, used, c.refused)
			}
			if c.refused && !strings.HasSuffix(err.Error(), "the advice") {
				t.Errorf("got %v, want the advice", err)
			}
		})
	}
}

func TestMayRunOnMachines(t *testing.T) {
	failing := func(err error) dialFunc {
		return func(context.Context, string, string) (net.Conn, error) { return nil, err }
	}
	leadingTo := func(id string) dialFunc {
		address, _ := sessionWithClusterID(t, "", id).BrokerAddress("node2")
		return func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, address)
		}
	}
	for name, c := range map[string]struct {
		tunnel dialFunc
		want   bool
	}{
		"recreated on the machines":   {leadingTo("new"), true},
		"the machines have the other": {leadingTo("ours"), false},
		"stopped on the machines":     {failing(syscall.ECONNREFUSED), false},
		"tunnels are forbidden":       {failing(&ssh.OpenChannelError{Reason: ssh.Prohibited}), true},
	} {
		t.Run(name, func(t *testing.T) {
			connect := func(_ context.Context, h remote.Host) (Connection, error) {
				return fakeMachine{remotetest.New(h.Name), c.tunnel}, nil
			}
			s := open(t, twoMachines(), Options{Direct: leadingTo("new"), Connect: connect})
			if got := s.MayRunOnMachines(t.Context(), "new"); got != c.want {
				t.Errorf("got %t, want %t", got, c.want)
			}
		})
	}
}
