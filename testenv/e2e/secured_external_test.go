package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/security/certificate"
	"weir/testenv/child"
)

// The load balancer and the identity provider run on this host, at its address in the cluster's network.
const (
	securedGateway = "172.30.130.1"
	externalPort   = 9192
)

// externalAccess is a load balancer with one port per broker, and an identity provider, for the secured cluster.
type externalAccess struct {
	securedCluster
	idp      *kafkatest.IdentityProvider
	balancer []net.Listener
	// firstPort is the load balancer's port for broker 0.
	firstPort int
	// shift makes each port of the load balancer lead to another broker.
	shift atomic.Int32
}

// newExternalAccess starts the load balancer, but not the provider. The cluster's network must exist.
func newExternalAccess(t *testing.T, c securedCluster) *externalAccess {
	t.Helper()
	x := &externalAccess{securedCluster: c, idp: kafkatest.NewIdentityProvider(t, securedGateway, child.Port(t))}
	x.firstPort, x.balancer = listenOnConsecutivePorts(t, securedGateway, len(c.machines))
	for id, l := range x.balancer {
		go func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				go relayTo(conn, c.at(externalPort)[(id+int(x.shift.Load()))%len(c.machines)])
			}
		}()
	}
	return x
}

// listenOnConsecutivePorts opens n free ports, which are closed when the test ends. They lie above the range of
// child.Port, whose reservations they would otherwise take, and below the ephemeral range.
func listenOnConsecutivePorts(t *testing.T, host string, n int) (first int, all []net.Listener) {
	t.Helper()
	for port := 30000; len(all) < n; port++ {
		l, err := net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(port)))
		if errors.Is(err, syscall.EADDRINUSE) {
			all = nil
			continue
		} else if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = l.Close() })
		first, all = port-len(all), append(all, l)
	}
	return first, all
}

func relayTo(client net.Conn, address string) {
	defer client.Close()
	server, err := net.DialTimeout("tcp", address, 5*time.Second)
	if err != nil {
		return
	}
	go func() {
		defer server.Close()
		_, _ = io.Copy(server, client)
	}()
	_, _ = io.Copy(client, server)
}

func (x *externalAccess) addresses() (all []string) {
	for _, l := range x.balancer {
		all = append(all, l.Addr().String())
	}
	return all
}

type fixedToken string

func (f fixedToken) Token() (*sarama.AccessToken, error) {
	return &sarama.AccessToken{Token: string(f)}, nil
}

// withToken returns the configuration of a client that verifies the brokers' names and presents a token.
func (x *externalAccess) withToken(t *testing.T, subject string, changes map[string]any) *sarama.Config {
	t.Helper()
	config := loadConfig()
	config.Net.TLS.Enable, config.Net.TLS.Config = true, clientTLSConfig(t, x.ca(t), certificate.Pair{})
	sasl := &config.Net.SASL
	sasl.Enable, sasl.Version, sasl.Mechanism, sasl.TokenProvider = true, sarama.SASLHandshakeV1, sarama.SASLTypeOAuth, fixedToken(x.idp.Token(t, subject, changes))
	return config
}

// connectAll returns an error unless the client authenticates at every address.
func connectAll(config *sarama.Config, addresses []string) (err error) {
	for _, address := range addresses {
		b := sarama.NewBroker(address)
		_ = b.Open(config) // Connected reports the error
		_, failed := b.Connected()
		err = errors.Join(err, failed)
		_ = b.Close()
	}
	return err
}

// wantTokensAccepted waits until every broker accepts a token that is signed with the provider's current key.
func (x *externalAccess) wantTokensAccepted(t *testing.T) {
	t.Helper()
	config := x.withToken(t, "reports", nil)
	if err := rollout.Wait(t.Context(), settleTimeout, func(context.Context) error { return connectAll(config, x.addresses()) }, nil); err != nil {
		t.Fatal(err)
	}
}

// produceWith writes one record to the topic orders through the load balancer.
func (x *externalAccess) produceWith(config *sarama.Config) error {
	config.Producer.Return.Successes, config.Producer.Idempotent = true, false
	producer, err := sarama.NewSyncProducer(x.addresses(), config)
	if err != nil {
		return err
	}
	defer producer.Close()
	_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder("x")})
	return err
}

// createTopicWith sends a request that the broker forwards to the controller, together with the client's principal.
func (x *externalAccess) createTopicWith(config *sarama.Config, topic string) error {
	admin, err := sarama.NewClusterAdmin(x.addresses(), config)
	if err != nil {
		return err
	}
	defer admin.Close()
	return admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 3}, true)
}

// testAdd adds an external listener and OAuth in one rolling restart, while the identity provider is down.
func (x *externalAccess) testAdd(t *testing.T, seller adminapi.Login) {
	o := x.idp.OAuth
	x.editFile(t, "security: {}, ", fmt.Sprintf(`security: {oauth: {issuer: %q, jwksUrl: %q, audience: %s, caCertificate: %q}}, externalListeners: [{name: EXTERNAL, port: %d, advertised: "%s:{%d+id}"}], `,
		o.Issuer, o.JWKSURL, o.Audience, o.CACertificate, externalPort, securedGateway, x.firstPort))
	x.editFile(t, "    users:\n", "    users:\n      reports: {authentication: oauth, write: [orders], acls: [{allow: [Create], topics: [reports]}]}\n")
	x.mustOps(t, 0, "up", "--no-verify")
	wantAll(t, x.mustOps(t, 10, "verify", "--only", "listeners").stdout, "has no signing keys")
	user, err := kafkatest.Connect(t, &net.Dialer{}, seller, x.addresses()...)
	if err == nil {
		err = user.Write("orders")
	}
	if err != nil {
		t.Errorf("a password through the load balancer: %v", err)
	}
	x.idp.Start(t)
	x.wantTokensAccepted(t)
}

// testTokens checks that a token has only its user's ACLs, and that key rotation needs no restart.
func (x *externalAccess) testTokens(t *testing.T) {
	reports := x.withToken(t, "reports", nil)
	if err := errors.Join(x.produceWith(reports), x.createTopicWith(reports, "reports"), connectAll(reports, x.at(9096))); err != nil {
		t.Errorf("a declared user: %v", err)
	}
	for _, subject := range []string{"CN=broker", "CN=weir", "seller"} {
		config := x.withToken(t, subject, nil)
		if err := x.produceWith(config); !errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
			t.Errorf("producing with a token for %s: got %v, want an authorization error", subject, err)
		}
		if err := x.createTopicWith(config, "reports"); !errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
			t.Errorf("creating a topic with a token for %s: got %v, want an authorization error", subject, err)
		}
	}
	if connectAll(x.withToken(t, "reports", map[string]any{"aud": "mail"}), x.addresses()[:1]) == nil {
		t.Error("got a connection with a token for another audience, want an error")
	}
	x.idp.Rotate(t)
	x.wantTokensAccepted(t)
}

// testVerify checks the load balancer when it is correct, when its ports are mixed up, and when one is closed.
func (x *externalAccess) testVerify(t *testing.T) {
	verify := func(code int, checks string) string {
		return x.mustOps(t, code, "verify", "--only", checks).all()
	}
	wantAll(t, verify(0, "listeners,access"), "3 external addresses verified")
	x.shift.Store(1)
	_ = x.balancer[2].Close()
	wantAll(t, verify(10, "listeners"), x.addresses()[0]+" leads to the broker on closed-2", "not verified at "+x.addresses()[2])
}

// wantSavedKeysUsed checks brokers that have started while the identity provider is down.
func (x *externalAccess) wantSavedKeysUsed(t *testing.T) {
	if err := connectAll(x.withToken(t, "reports", nil), x.at(9096)); err != nil {
		t.Error(err)
	}
}
