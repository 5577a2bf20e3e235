package opsconn

import (
	"context"
	"fmt"
	"net"
	"strconv"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// WrongClusterError is returned when the brokers at the cluster's addresses belong to a different cluster.
type WrongClusterError struct {
	// Cluster is the cluster's name, Want is its recorded ID, and Found is the ID that the brokers report.
	Cluster, Want, Found string
}

func (e *WrongClusterError) Error() string {
	const format = "the brokers at the addresses of cluster %s belong to a different cluster: expected cluster id %s, got %s"
	return fmt.Sprintf(format, e.Cluster, e.Want, e.Found)
}

// VerifyClusterID fetches and returns the cluster ID. If it differs from the ID in the inventory, the error is
// a *WrongClusterError. The ID is empty if no Kafka is declared or the brokers predate 0.10.1, which introduced
// cluster IDs.
func (s *Session) VerifyClusterID(ctx context.Context) (id string, err error) {
	if s.Cluster.Kafka == nil {
		return "", nil
	}
	view, err := s.firstMetadata(ctx, adminapi.MetadataWithoutTopics, nil)
	if view.ClusterID == "" {
		return "", err
	}
	return view.ClusterID, s.checkClusterID(view.ClusterID)
}

func (s *Session) checkClusterID(found string) error {
	if want := s.Cluster.Kafka.ClusterID; want != "" && want != found {
		return &WrongClusterError{Cluster: s.Cluster.Name, Want: want, Found: found}
	}
	return nil
}

// idCheck is a comparison of the cluster IDs that is still due.
type idCheck struct {
	// advice follows the error about a different cluster.
	advice string
}

// RequireClusterID makes the session compare the cluster ID before it connects to a broker, until the first broker
// has reported the recorded one. It is for a caller whose [Session.VerifyClusterID] got no response. Comparing at the
// connection covers every request, so no command has to know which of its steps make changes.
func (s *Session) RequireClusterID(advice string) {
	if s.Cluster.Kafka != nil && s.Cluster.Kafka.ClusterID != "" {
		s.unverified.Store(&idCheck{advice: advice})
	}
}

// compareClusterID returns an error if a comparison is due, and the broker at address does not pass it.
func (s *Session) compareClusterID(ctx context.Context, address string) error {
	due := s.unverified.Load()
	if due == nil || !s.isBroker(address) {
		return nil
	}
	access := s.Access()
	access.Dialer = s.brokers()
	metadata, err := adminapi.WithConn(ctx, access.Config(ctx), address,
		func(b *sarama.Broker) (*sarama.MetadataResponse, error) {
			return b.GetMetadata(adminapi.MetadataWithoutTopics(access.Version))
		})
	if err != nil {
		return err
	}
	if err := s.checkClusterID(cluster.ViewOf(metadata).ClusterID); err != nil {
		return fmt.Errorf("%w; %s", err, due.advice)
	}
	s.unverified.Store(nil)
	return nil
}

// isBroker reports whether address has a port at which the session connects to brokers. A controller's listener does
// not serve metadata requests.
func (s *Session) isBroker(address string) bool {
	_, port, _ := net.SplitHostPort(address) // the dialer reports an invalid address
	k := s.Cluster.Kafka
	return port == strconv.Itoa(k.Port) || (k.TLS != nil && port == strconv.Itoa(k.TLS.BrokersPort))
}

// MayRunOnMachines reports whether the cluster with an ID is the one that responds on the machines themselves. It is
// also true if that cannot be checked, because the machines allow no tunnels.
func (s *Session) MayRunOnMachines(ctx context.Context, id string) bool {
	options := s.opts
	options.OnlySSH = true
	tunneled, err := Open(ctx, s.Cluster, options)
	if err != nil { // s has passed the same validation
		return false
	}
	defer tunneled.Close()
	ctx, cancel := timeout.Limit(ctx, queryTimeout)
	defer cancel()
	if found, _ := tunneled.VerifyClusterID(ctx); found != "" {
		return found == id
	}
	for machine := range s.Cluster.Kafka.Brokers {
		address, _ := s.BrokerAddress(machine) // Open has checked the name
		if !remote.ForwardingDenied(remote.Probe(ctx, s.On(machine), address)) {
			return false
		}
	}
	return true
}
