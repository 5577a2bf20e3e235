package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/crypto/ssh"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/remote/timeout"
)

// During a first installation, all connections are refused until the brokers have started.
func TestUnreachableError_ReportsStartingBrokers(t *testing.T) {
	here := fmt.Errorf("broker 1: %w", syscall.ECONNREFUSED)
	there := &ssh.OpenChannelError{Reason: ssh.ConnectionFailed, Message: "Connection refused"}
	for _, c := range []struct {
		name   string
		step   rollout.Step
		phase  rollout.Phase
		causes []error
		starts bool
	}{
		{"connection refused", rollout.Healthy, rollout.Waiting, []error{sarama.ErrOutOfBrokers, here, there}, true},
		{"broker is restarting", rollout.After, rollout.Waiting, []error{here}, true},
		{"machine is unreachable", rollout.Healthy, rollout.Waiting, []error{here, syscall.EHOSTUNREACH}, false},
		{"before a change", rollout.Before, rollout.Waiting, []error{here}, false},
		{"wait timed out", rollout.Healthy, rollout.Failed, []error{here}, false},
	} {
		err := fmt.Errorf("fetching cluster metadata: %w", &UnreachableError{Addresses: []string{"a:9092"}, Err: errors.Join(c.causes...)})
		want := err.Error()
		if c.starts {
			want = "the servers are still starting"
		}
		if got := (rollout.Event{Step: c.step, Phase: c.phase, Err: err}).Reason(); got != want {
			t.Errorf("%s: got %q, want %q", c.name, got, want)
		}
	}
}

// onlyAt is a dialer that can reach a single address. Other dials hang, as they do when a machine is powered
// off.
type onlyAt string

func (at onlyAt) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if address != string(at) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

func TestConnect_DoesNotWaitForOfflineMachines(t *testing.T) {
	b := sarama.NewMockBroker(t, 1)
	defer b.Close()
	b.SetHandlerByMap(map[string]sarama.MockResponse{"MetadataRequest": sarama.NewMockMetadataResponse(t).SetBroker(b.Addr(), 1).SetController(1)})
	version := kafka.VersionOrDefault(kafka.DefaultVersion)
	version.Negotiates = false
	bootstrap := []string{b.Addr()}
	for i := range 9 {
		bootstrap = append(bootstrap, fmt.Sprintf("off-%d:9092", i))
	}
	admin, err := NewAdmin(bootstrap, version, onlyAt(b.Addr()), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	ctx, cancel := context.WithTimeout(timeout.With(t.Context(), 100), time.Minute) // ends long before the dial timeout
	defer cancel()
	if err := admin.do(ctx, "connecting", func(sarama.Client, sarama.ClusterAdmin) error { return nil }); err != nil {
		t.Error(err)
	}
}

// refusedExcept is a dialer that can reach a single address, and is refused at all others.
type refusedExcept string

func (at refusedExcept) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if address != string(at) {
		return nil, syscall.ECONNREFUSED
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

func TestReassigning_AvoidsUnreachableKRaftBroker(t *testing.T) {
	b := sarama.NewMockBroker(t, 1)
	defer b.Close()
	metadata := sarama.NewMockMetadataResponse(t).SetBroker(b.Addr(), 1).SetBroker("moved:9092", 2).SetController(2)
	b.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
			{ApiKey: 3, MaxVersion: 7}, {ApiKey: 46},
		}),
		"MetadataRequest":                   metadata,
		"ListPartitionReassignmentsRequest": sarama.NewMockListPartitionReassignmentsResponse(t),
	})
	version := kafka.VersionOrDefault("4.4.0").In(kafka.KRaft)
	admin, err := NewAdmin([]string{b.Addr()}, version, refusedExcept(b.Addr()), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	if _, err := admin.Reassigning(t.Context()); err != nil {
		t.Errorf("got %v, want the response of broker 1", err)
	}
}
