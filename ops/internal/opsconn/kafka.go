package opsconn

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/login"
	"weir/provision/kafka/cluster"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// kafkaTimeout bounds a single request to a broker. A broker that takes more than three seconds to return
	// metadata is too slow for its clients as well.
	kafkaTimeout = 3 * time.Second
	// clientID identifies the ops tool in broker logs and quotas.
	clientID = "weir-ops"
)

// ErrNoKafka is returned when the inventory does not declare a Kafka cluster.
var ErrNoKafka = errors.New("the stack file does not declare a Kafka cluster")

// Config returns the Kafka client config for this session. It uses the session's dialer, short timeouts and
// acks=all, and disables automatic topic creation.
func (s *Session) Config() *sarama.Config { return s.config(timeout.Factor(s.ctx)) }

// config is like Config, with all timeouts multiplied by factor.
func (s *Session) config(factor float64) *sarama.Config {
	ctx := timeout.With(s.ctx, factor)
	c := s.Access().Config(ctx)
	c.Admin.Retry.Max = 1
	c.Metadata.Retry.Max = 1
	c.Metadata.Retry.Backoff = 100 * time.Millisecond
	c.Metadata.Timeout = timeout.Scaled(ctx, 2*kafkaTimeout)
	c.Producer.RequiredAcks = sarama.WaitForAll
	c.Producer.Return.Successes = true
	c.Producer.Return.Errors = true
	c.Consumer.Offsets.AutoCommit.Enable = false
	if c.Version.IsAtLeast(sarama.V0_11_0_0) { // 0.11 introduced transactions
		c.Consumer.IsolationLevel = sarama.ReadCommitted
	}
	c.Consumer.Return.Errors = true
	return c
}

// Access returns this session's settings for connections to brokers.
func (s *Session) Access() adminapi.Access {
	version, negotiates := s.protocol()
	return adminapi.Access{Client: clientID, Version: version, Negotiates: negotiates, Dialer: s, Answer: kafkaTimeout}
}

// protocol returns the cluster's protocol version, or a default if it is unknown, and whether the brokers
// support API version negotiation.
func (s *Session) protocol() (version sarama.KafkaVersion, negotiates bool) {
	if s.Cluster.Kafka != nil {
		if v, ok := kafka.LookUp(s.Cluster.Kafka.Version); ok {
			return v.Protocol, v.Negotiates
		}
	}
	return sarama.V2_8_0_0, true
}

// Client returns the session's Kafka client, which is created on first use and closed with the session. Errors
// are not cached, so the next call tries again.
func (s *Session) Client(ctx context.Context) (sarama.Client, error) {
	if s.Cluster.Kafka == nil {
		return nil, ErrNoKafka
	}
	client, err := timeout.Bounded(ctx, func() (sarama.Client, error) {
		s.clients.mu.Lock()
		defer s.clients.mu.Unlock()
		defer s.clients.closeIfDone(s.ctx)
		if s.clients.client != nil {
			return s.clients.client, nil
		}
		client, err := sarama.NewClient(s.Bootstrap(), s.config(timeout.Factor(ctx)))
		if err != nil {
			return nil, err
		}
		s.clients.client = sharedClient{client, s.ctx}
		return s.clients.client, nil
	})
	if err != nil {
		return nil, fmt.Errorf("cannot connect to any of the brokers %v: %w", s.Bootstrap(), err)
	}
	return client, nil
}

func (s *Session) closeKafka() error {
	// A client that is still connecting holds the lock until it succeeds or times out. Don't wait for it;
	// closeIfDone closes it afterwards.
	if !s.clients.mu.TryLock() {
		return nil
	}
	defer s.clients.mu.Unlock()
	return s.clients.close()
}

// closeIfDone closes clients that finished connecting after the session was closed.
func (k *clients) closeIfDone(session context.Context) {
	if session.Err() != nil {
		_ = k.close()
	}
}

func (k *clients) close() (err error) {
	if k.client != nil {
		err = k.client.Close()
	}
	k.client = nil
	return err
}

// Metadata asks the broker of one machine, at its declared address, what it
// knows of the cluster: its id, brokers, controller and all topics. In KRaft mode the controller
// is -1, because brokers name a random broker instead; see [Session.Quorum].
func (s *Session) Metadata(ctx context.Context, machine string) (cluster.View, error) {
	return s.metadata(ctx, machine, allTopics)
}

// metadataRequest returns a new request for a protocol version.
type metadataRequest func(sarama.KafkaVersion) *sarama.MetadataRequest

func allTopics(version sarama.KafkaVersion) *sarama.MetadataRequest {
	return sarama.NewMetadataRequest(version, nil)
}

func (s *Session) metadata(ctx context.Context, machine string, request metadataRequest) (cluster.View, error) {
	resp, err := WithBroker(ctx, s, machine, func(broker *sarama.Broker) (*sarama.MetadataResponse, error) {
		return broker.GetMetadata(request(s.Config().Version))
	})
	if err != nil {
		return cluster.View{}, err
	}
	v := cluster.ViewOf(resp)
	if v.Partial = s.IsClient(); s.IsKRaft() && !s.IsClient() {
		v.Controller = -1
	}
	err = s.completeMetadata(ctx, &v)
	return v, err
}

// AnyMetadata queries all declared brokers concurrently and returns the first response, so a dead broker
// costs no time. In KRaft mode it names the active controller, or -1 if none was found, and skips
// brokers that are cut off from that controller. A client's session names a broker that forwards to the controller instead.
func (s *Session) AnyMetadata(ctx context.Context) (cluster.View, error) {
	if !s.IsKRaft() || s.IsClient() {
		return s.firstMetadata(ctx, allTopics, nil)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var status QuorumStatus
	described := make(chan struct{}) // not a sync.Once, because waiting for a mutex stops the simulator's clock
	go func() {
		defer close(described)
		status = s.Quorum(ctx)
	}()
	quorum := func() QuorumStatus {
		<-described
		return status
	}
	response, err := s.firstMetadata(ctx, allTopics, func(id int32) bool { return quorum().Quorum != nil && !quorum().Current(id) })
	if err == nil {
		response.Controller = quorum().Leader()
	}
	return response, err
}

// firstMetadata returns the first response of any declared broker. The response of a stale broker
// is used only if no other broker responds; stale may be nil.
func (s *Session) firstMetadata(ctx context.Context, request metadataRequest, stale func(id int32) bool) (cluster.View, error) {
	if s.Cluster.Kafka == nil {
		return cluster.View{}, ErrNoKafka
	}
	var fallback atomic.Pointer[cluster.View]
	view, errs := parallel.First(slices.Collect(maps.Keys(s.Cluster.Kafka.Brokers)), func(machine string) (cluster.View, error) {
		v, err := s.metadata(ctx, machine, request)
		if err == nil && stale != nil && stale(s.Cluster.Kafka.Brokers[machine]) {
			fallback.Store(&v)
			err = errors.New("stale metadata")
		}
		return v, err
	})
	if errs == nil {
		return view, nil
	} else if v := fallback.Load(); v != nil {
		return *v, nil
	}
	var failed []string
	for _, err := range errs {
		failed = append(failed, err.Error())
	}
	slices.Sort(failed)
	return view, fmt.Errorf("no broker responded: %s", strings.Join(failed, "; "))
}

// BrokerAddress returns the declared address, host:port, of a machine's broker.
func (s *Session) BrokerAddress(machine string) (string, error) {
	if s.Cluster.Kafka == nil {
		return "", ErrNoKafka
	}
	if s.IsClient() {
		return machine, nil
	}
	m, err := s.Cluster.Machine(machine)
	if err != nil {
		return "", err
	}
	return net.JoinHostPort(m.Address, strconv.Itoa(s.Cluster.Kafka.Port)), nil
}

// BrokerAddresses returns the declared addresses of all brokers, by ID. The cluster must have Kafka.
func (s *Session) BrokerAddresses() map[int32]string {
	all := map[int32]string{}
	for machine, id := range s.Cluster.Kafka.Brokers {
		all[id], _ = s.BrokerAddress(machine) // Open has checked the name
	}
	return all
}

// tlsConfig returns a TLS config that verifies brokers against the cluster's CA, or nil if there is no CA. It
// presents a client certificate if a broker requests one, as the brokers of a secured cluster do.
func (s *Session) tlsConfig() *tls.Config {
	k, roots := s.Cluster.Kafka, x509.NewCertPool()
	if k == nil || k.TLS == nil || !roots.AppendCertsFromPEM([]byte(k.TLS.Authority)) {
		return nil
	}
	operator := s.login.Operator
	return &tls.Config{
		RootCAs: roots, MinVersion: tls.VersionTLS12, ClientSessionCache: tls.NewLRUClientSessionCache(0),
		GetClientCertificate: func(info *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			id, err := operator.Identity(cmp.Or(info.Context(), s.ctx)) // a [login.Resumer] has no handshake context
			return &id.Certificate, err
		},
	}
}

// BrokersUser returns the SASL user for inter-broker authentication, or "" if the brokers use only
// certificates.
func (s *Session) BrokersUser(ctx context.Context) (string, error) {
	if s.login.Operator == nil {
		return "", nil
	}
	id, err := s.login.Operator.Identity(ctx)
	return id.Password.User, err
}

// operatorLogin returns a dialer that authenticates to brokers and controllers with the brokers' own
// credentials.
func (s *Session) operatorLogin() login.Dialer {
	k := s.Cluster.Kafka
	if k == nil {
		return login.Dialer{}
	}
	var machines []login.Machine
	for _, name := range slices.Sorted(maps.Keys(k.Brokers)) {
		machines = append(machines, login.Machine{Runner: s.On(name), Config: cmp.Or(k.LoginFrom(), k.ConfigFile)})
	}
	if k.Login != "" {
		return login.NewCustomDialer(nil, strconv.Itoa(k.Port), machines...)
	}
	return login.Dialer{Operator: login.NewOperator(machines...), Ports: []string{strconv.Itoa(k.Port)}}
}

// dialTLS connects to a broker's inter-broker listener, regardless of which of its listeners address refers to.
// It returns nil, nil if address does not belong to a broker, or if that listener is closed (for example, while
// it is being removed) and a plaintext listener exists as well.
func (s *Session) dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, _ := net.SplitHostPort(address)
	k := s.Cluster.Kafka
	if k != nil && k.Login != "" && slices.ContainsFunc(k.Listeners, func(l inventory.Listener) bool {
		return port == strconv.Itoa(l.Port) && (l.Port == k.Port || l.Name == kafka.ControllerListener)
	}) {
		d := s.login
		d.Dialer = s.dialerFor(host)
		return d.DialContext(ctx, network, address)
	}
	if k == nil || k.TLS == nil || s.tls == nil && !k.Closed() {
		return nil, nil
	}
	ports := []string{strconv.Itoa(k.Port), strconv.Itoa(k.TLS.BrokersPort)}
	target := net.JoinHostPort(host, strconv.Itoa(k.TLS.BrokersPort))
	if k.Closed() && port == strconv.Itoa(kafka.DefaultControllersPort) { // controllers accept a broker's certificate
		ports, target = append(ports, port), address
	}
	if !slices.Contains(ports, port) {
		return nil, nil
	}
	if s.tls == nil { // the stack's state is lost, so get the CA from the machines
		return login.Dialer{Dialer: s.dialerFor(host), Operator: s.login.Operator, Ports: ports}.DialContext(ctx, network, address)
	}
	conn, err := s.dialerFor(host).DialContext(ctx, network, target)
	if remote.Refused(err) && !s.Cluster.Kafka.Closed() {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return login.Secure(ctx, conn, host, s.tls)
}

// VerifiedCertificate connects to a broker as clients with TLS do, by one of
// [inventory.Cluster.BootstrapTLS], and returns its certificate.
func (s *Session) VerifiedCertificate(ctx context.Context, address string) (*x509.Certificate, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	conn, err := s.dialerFor(host).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	if conn, err = login.Secure(ctx, conn, host, s.tls); err != nil {
		return nil, err
	}
	defer conn.Close() // nothing was written, so a close error is harmless
	return conn.(*tls.Conn).ConnectionState().PeerCertificates[0], nil
}

// PeerCertificate returns the certificate that the server at address presents, without verifying it.
func (s *Session) PeerCertificate(ctx context.Context, address string) (*x509.Certificate, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	return login.PeerCertificate(ctx, s.dialerFor(host), address)
}
