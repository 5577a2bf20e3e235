package verify

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/login"
	"weir/provision/kafka/security/certificate"
	"weir/provision/remote"
	"weir/provision/remote/address"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// externalLimit allows for a connection and a handshake on a busy broker.
const externalLimit = 2 * connectLimit

// route is an address of an external listener.
type route struct {
	listener inventory.ExternalListener
	// machine runs the broker that the address must lead to. It is empty for the bootstrap address.
	machine, address string
}

func routesOf(l inventory.ExternalListener) (all []route) {
	for _, machine := range slices.Sorted(maps.Keys(l.Advertised)) {
		all = append(all, route{l, machine, l.Advertised[machine]})
	}
	if l.Bootstrap != "" {
		all = append(all, route{l, "", l.Bootstrap})
	}
	return all
}

// The outcomes of following a route that are not failures.
var (
	errUnreachable  = errors.New("not reachable from this host")
	errUnidentified = errors.New("reachable, but weir cannot tell which broker responds")
)

// directDialer connects from this host, like an external client, and never through SSH.
type directDialer struct{ *checker }

func (d directDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return d.DialDirect(ctx, network, address)
}

// externalListeners follows every advertised address of the external listeners from this host. An address that
// cannot be reached is only a warning, because it may be meant for another network. It returns how many were verified.
func (c *checker) externalListeners(ctx context.Context, r *recorder) (verified int) {
	counts := parallel.Map(c.cluster.Kafka.ExternalListeners, func(l inventory.ExternalListener) (n int) {
		routes, skipped := routesOf(l), map[error][]string{}
		for i, err := range c.followAll(ctx, l, routes) {
			var explained []report.Finding
			if errors.Is(err, errUnreachable) {
				explained = c.explainUnreachable(ctx, routes[i])
			}
			switch to := routes[i]; {
			case err == nil:
				n++
			case len(explained) > 0:
				r.fail(explained...)
			case errors.Is(err, errUnreachable), errors.Is(err, errUnidentified):
				skipped[err] = append(skipped[err], to.address)
			default:
				r.fail(report.Finding{
					Machine: to.machine, Found: fmt.Sprintf("listener %s at %s %v", l.Name, to.address, err), Expected: c.destination(to),
					Next: "check the DNS record, NAT rule or load balancer for this address (docs/listeners.md#verify-the-addresses)",
				})
			}
		}
		for _, reason := range []error{errUnreachable, errUnidentified} {
			if len(skipped[reason]) > 0 {
				r.warn(fmt.Sprintf("listener %s was not verified at %s: %v", l.Name, strings.Join(skipped[reason], ", "), reason))
			}
		}
		return n
	})
	for _, n := range counts {
		verified += n
	}
	return verified
}

func (c *checker) destination(to route) string {
	if to.machine == "" {
		return fmt.Sprintf("port %d of any broker", to.listener.Port)
	}
	return fmt.Sprintf("broker %d at %s", c.cluster.Kafka.Brokers[to.machine], address.WithPort(c.machine(to.machine).Address, to.listener.Port))
}

// followAll returns the outcome of each route of one listener.
func (c *checker) followAll(ctx context.Context, l inventory.ExternalListener, routes []route) []error {
	var served map[string]*x509.Certificate
	encrypted := kafka.Listener{Protocol: l.Protocol}.Encrypted()
	if encrypted {
		served = c.servedCertificates(ctx, l)
	}
	return parallel.Map(routes, func(to route) error {
		if c.dialDirect(ctx, to.address) != nil {
			return errUnreachable
		}
		ctx, cancel := timeout.Limit(ctx, externalLimit)
		defer cancel()
		switch {
		case encrypted:
			cert, err := login.PeerCertificate(ctx, directDialer{c}, to.address)
			if err != nil {
				return fmt.Errorf("does not complete a TLS handshake: %w", err)
			}
			return evalRoute(to, cert, served, time.Now())
		case l.Protocol == kafka.Plaintext:
			return c.followPlaintext(ctx, to)
		}
		return errUnidentified // before SASL, a broker reveals nothing about itself
	})
}

func (c *checker) dialDirect(ctx context.Context, address string) error {
	ctx, cancel := timeout.Limit(ctx, connectLimit)
	defer cancel()
	conn, err := c.DialDirect(ctx, "tcp", address)
	if err == nil {
		conn.Close()
	}
	return err
}

// servedCertificates returns the certificate that each broker presents on the listener's own port, by machine.
// A broker that does not respond is omitted; other checks report it.
func (c *checker) servedCertificates(ctx context.Context, l inventory.ExternalListener) map[string]*x509.Certificate {
	ctx, cancel := timeout.Limit(ctx, connectLimit)
	defer cancel()
	names, all := brokerMachines(c.cluster), map[string]*x509.Certificate{}
	for i, cert := range parallel.Map(names, func(name string) *x509.Certificate {
		cert, _ := c.PeerCertificate(ctx, address.WithPort(c.machine(name).Address, l.Port))
		return cert
	}) {
		if cert != nil {
			all[names[i]] = cert
		}
	}
	return all
}

// evalRoute identifies the broker behind an address by its certificate, which needs no credentials, and checks that
// the certificate is valid for the address.
func evalRoute(to route, cert *x509.Certificate, served map[string]*x509.Certificate, now time.Time) error {
	var owners []string
	for _, machine := range slices.Sorted(maps.Keys(served)) {
		if served[machine].Equal(cert) {
			owners = append(owners, machine)
		}
	}
	complete := served[to.machine] != nil || len(served) == len(to.listener.Advertised)
	host, _, _ := net.SplitHostPort(to.address)
	switch mismatch := certificate.MatchHost(cert, host); {
	case len(owners) == 0 && complete:
		return fmt.Errorf("leads to another server, with a certificate for %q from %q", cert.Subject, cert.Issuer)
	case len(owners) > 0 && served[to.machine] != nil && !slices.Contains(owners, to.machine):
		return fmt.Errorf("leads to the broker on %s", strings.Join(owners, " or "))
	case mismatch != nil:
		return fmt.Errorf("fails hostname verification: %w", mismatch)
	case now.After(cert.NotAfter) || now.Before(cert.NotBefore):
		return fmt.Errorf("presents a certificate that is valid only from %s to %s", cert.NotBefore.Format(time.DateOnly), cert.NotAfter.Format(time.DateOnly))
	case len(owners) == 0 || to.machine != "" && !slices.Equal(owners, []string{to.machine}): // such as a shared wildcard certificate
		return errUnidentified
	}
	return nil
}

// followPlaintext identifies the broker behind an address. A broker describes its own settings, and rejects the
// request for any other ID.
func (c *checker) followPlaintext(ctx context.Context, to route) error {
	access := c.Access()
	access.Dialer = directDialer{c}
	var queries []adminapi.ConfigQuery
	names := brokerMachines(c.cluster)
	for _, name := range names {
		queries = append(queries, adminapi.ConfigQuery{Subject: adminapi.OneBroker(c.cluster.Kafka.Brokers[name]), Names: []string{"advertised.listeners"}})
	}
	results, err := adminapi.WithConn(ctx, access.Config(ctx), to.address, func(b *sarama.Broker) ([]adminapi.ConfigResult, error) { return adminapi.Settings(b, queries...) })
	if err != nil {
		return fmt.Errorf("does not respond to Kafka requests: %w", err)
	}
	return evalDescribed(to, names, results)
}

// evalDescribed checks a broker's response to a request for advertised.listeners of the brokers on the named machines.
func evalDescribed(to route, names []string, results []adminapi.ConfigResult) error {
	for i, result := range results {
		if errors.Is(result.Err, sarama.ErrClusterAuthorizationFailed) {
			return errUnidentified
		}
		entry := to.listener.Name + "://" + to.listener.Advertised[names[i]]
		if !slices.ContainsFunc(result.Settings, func(e *sarama.ConfigEntry) bool { return slices.Contains(strings.Split(e.Value, ","), entry) }) {
			continue
		}
		if names[i] != cmp.Or(to.machine, names[i]) {
			return fmt.Errorf("leads to the broker on %s", names[i])
		}
		return nil
	}
	return errors.New("leads to a broker that does not advertise this listener")
}

// staleKeysAge is three times the interval at which a broker fetches the identity provider's keys.
const staleKeysAge = 15 * time.Minute

// signingKeys checks that each broker has the identity provider's keys. A broker starts without them, so a wrong URL
// would otherwise show only as rejected tokens.
func (c *checker) signingKeys(ctx context.Context, r *recorder) {
	o := c.cluster.Kafka.OAuth
	if o == nil {
		return
	}
	ctx, cancel := c.bounded(ctx, remoteConnectLimit, "no response within")
	defer cancel()
	text := "if saved=$(stat -c %Y " + remote.Quote(o.KeysFile) + " 2>/dev/null); then echo $(($(date +%s) - saved)); else echo none; fi\n"
	_ = parallel.Each(brokerMachines(c.cluster), func(name string) error {
		result, err := c.Run(ctx, name, remote.Script{Step: "check the signing keys", Text: text, Root: true, Limit: status.MaxOutputBytes})
		if err != nil {
			r.fail(c.unprobedMachines([]status.Machine{{Name: name, Err: err}})...)
			return nil
		}
		seconds, err := strconv.Atoi(strings.TrimSpace(string(result.Stdout)))
		if age := time.Duration(seconds) * time.Second; err != nil {
			r.fail(report.Finding{
				Machine: name, Found: "the broker has no signing keys from " + o.JWKSURL + ", so it rejects all tokens", Expected: "the identity provider to be reachable from the machine",
				Next: report.SSHTo(c.machine(name), "journalctl -u "+c.cluster.Kafka.Unit+" | grep 'signing keys' | tail -n 3"),
			})
		} else if age > staleKeysAge {
			r.warn(fmt.Sprintf("%s has not reached %s for %d minutes, and accepts only tokens that are signed with the keys that it saved", name, o.JWKSURL, int(age.Minutes())))
		}
		return nil
	})
}
