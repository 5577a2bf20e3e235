// Package appclient connects to any Kafka cluster with an application's credentials, whose ACLs may deny any request.
//
// This package is not part of weir's public API.
package appclient

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/login"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// connectTimeout bounds the connection to a broker, including the authentication, and its first responses.
const connectTimeout = 5 * time.Second

// Dialer opens authenticated connections.
type Dialer struct{ Identity login.Identity }

// DialContext implements [remote.Dialer].
func (d Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := timeout.Limit(ctx, connectTimeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	host, _, _ := net.SplitHostPort(address) // the dialer has parsed it
	return d.Identity.Authenticate(ctx, conn, host)
}

// Client is a restricted admin client.
type Client struct {
	*cluster.Admin
	ClusterID string
	brokers   []string
	identity  login.Identity

	mu sync.Mutex
	// onCluster holds the authorized operations that a broker has last reported.
	onCluster  int32
	userAccess *UserAccess
}

// Connect returns a client, which the caller must close.
func Connect(ctx context.Context, bootstrap []string, id login.Identity) (*Client, error) {
	access := adminapi.Access{Client: "weir", Version: sarama.V2_8_0_0, Negotiates: true, Dialer: Dialer{id}, Answer: connectTimeout}
	k, err := Discover(ctx, access, bootstrap, id)
	if err != nil {
		return nil, err
	}
	c := &Client{ClusterID: k.ClusterID, brokers: slices.Sorted(maps.Keys(k.Brokers)), identity: id}
	if c.Admin, err = cluster.NewAdmin(c.brokers, kafka.VersionOrDefault(k.Version).In(kafka.Mode(k.Mode)), access.Dialer, nil); err != nil {
		return nil, err
	}
	c.Restrict()
	return c, nil
}

// Discover describes a cluster from the first bootstrap server that responds, and names each broker by its advertised address.
// access must authenticate as id.
func Discover(ctx context.Context, access adminapi.Access, bootstrap []string, id login.Identity) (*inventory.Kafka, error) {
	k, errs := parallel.First(bootstrap, func(address string) (*inventory.Kafka, error) { return discover(ctx, access, address) })
	if errs == nil {
		return k, nil
	}
	i := max(0, slices.IndexFunc(errs, func(err error) bool { return !Unreachable(err) }))
	err := fmt.Errorf("cannot connect to %s: %w", bootstrap[i], errs[i])
	return nil, hint.Wrap(err, "%s", connectHint(err, id))
}

var errNoBrokers = errors.New("the metadata lists no brokers")

// Unreachable reports whether err means that no broker is serving, as opposed to one that refuses the client.
func Unreachable(err error) bool {
	op, isNetwork := errors.AsType[*net.OpError](err)
	if isNetwork && op.Timeout() {
		return true
	}
	if isNetwork && op.Op == "dial" {
		return isTransportFailure(op.Err)
	}
	return remote.Refused(err) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, errNoBrokers)
}

// isTransportFailure distinguishes the causes of a failed dial, which includes the TLS handshake and the
// authentication. A proxy without a backend accepts a connection and closes it.
func isTransportFailure(err error) bool {
	return errors.As(err, new(*os.SyscallError)) || errors.As(err, new(*net.DNSError)) ||
		errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, context.DeadlineExceeded)
}

// connectHint names the setting that most likely caused a failure to connect.
func connectHint(err error, id login.Identity) string {
	op, isNetwork := errors.AsType[*net.OpError](err)
	switch {
	case errors.Is(err, adminapi.ErrWrongPassword):
		return "check the credentials and the SASL mechanism; if the password was rotated, get new client files"
	case errors.Is(err, sarama.ErrUnsupportedVersion):
		return "without a stack, ops requires Kafka 2.4 or later; use the broker's own tools instead"
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "check that ssl.truststore.location or ssl.ca.location names this cluster's CA certificate"
	case isNetwork && op.Op == "remote error" && id.Certificate.Leaf == nil: // a TLS alert
		return "no client certificate is configured; add one, or connect to a listener that does not require mTLS"
	case !id.Plain && id.Password.Mechanism == "" && errors.Is(err, io.EOF):
		return "if the listener requires a password, set security.protocol to SASL_SSL; for mTLS, weir's clusters use port 9094"
	case id.Plain:
		return "check the address; if its listener uses TLS or SASL, set security.protocol to match (docs/applications.md#use-ops-with-the-clients-files)"
	}
	return "check the address, and that security.protocol and the other settings match its listener (docs/applications.md#use-ops-with-the-clients-files)"
}

// metadataVersion is the feature that only KRaft clusters finalize. Each Kafka series supports a higher level of it.
const metadataVersion = "metadata.version"

// discover returns the brokers, the mode, and the newest version that weir knows and the broker's release includes. For an
// older broker, sarama negotiates the version of each request.
func discover(ctx context.Context, access adminapi.Access, address string) (*inventory.Kafka, error) {
	features, err := access.Features(ctx, address) // first, because sarama trusts the response size of a server that is not Kafka
	if err != nil {
		return nil, err
	}
	resp, err := adminapi.WithConn(ctx, access.Config(ctx), address, func(b *sarama.Broker) (*sarama.MetadataResponse, error) {
		return b.GetMetadata(adminapi.MetadataWithoutTopics(access.Version))
	})
	if err != nil {
		return nil, err
	}
	view := cluster.ViewOf(resp)
	k := &inventory.Kafka{Version: kafka.DefaultVersion, ClusterID: view.ClusterID, Brokers: map[string]int32{}}
	for id, advertised := range view.Brokers {
		k.Brokers[advertised] = id
	}
	if len(k.Brokers) == 0 {
		return nil, errNoBrokers
	}
	if features.Finalised[metadataVersion] == 0 {
		return k, nil
	}
	k.Mode = string(kafka.KRaft)
	for _, v := range kafka.AllSeries() {
		if v.Runs(kafka.KRaft) && v.Levels[metadataVersion].Max <= features.Supported[metadataVersion].Max {
			k.Version = v.Name
		}
	}
	return k, nil
}

// KnownBrokers counts the running brokers, and the stopped brokers that hold a visible replica.
func KnownBrokers(v cluster.View) int {
	ids := slices.Collect(maps.Keys(v.Brokers))
	for _, p := range v.Partitions {
		ids = append(ids, p.Replicas...)
	}
	return len(slices.Compact(slices.Sorted(slices.Values(ids))))
}
