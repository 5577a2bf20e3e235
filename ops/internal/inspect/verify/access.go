package verify

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"weir/ops/internal/access/issued"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/provision/kafka/access"
	"weir/provision/kafka/security/certificate"
	"weir/provision/message/phrase"
)

// accessLimit allows for several concurrent connections to each broker, tunneled through SSH if needed.
const accessLimit = 16 * time.Second

// attempt is an unauthenticated connection that a secured cluster must reject.
type attempt struct {
	who  string
	port int
	as   opsconn.ExternalClient
}

// checkAccess passes if every broker of a secured cluster rejects clients that have no certificate, no password
// or a certificate from another CA, and accepts the passwords of the first 200 users. No removed user may have both a valid
// certificate and ACLs.
func checkAccess(ctx context.Context, c *checker, r *recorder) {
	t := c.cluster.Kafka.TLS
	if t.Open {
		_, _ = c.queryBrokers(ctx, time.Time{}) // called only to record which brokers respond
		r.summarize("authentication is not enforced yet")
		r.fail(report.Finding{
			Machine: strings.Join(brokerMachines(c.cluster), ", "), Found: "unauthenticated clients are still accepted, and are super users",
			Expected: "every broker to reject them", Next: "once all clients authenticate, enforce authentication with `ops up`",
			Cause: true, Persistent: true,
		})
		return
	}
	untrusted, err := untrustedCertificate()
	if err != nil {
		r.fail(report.Unchecked("", "the rejection of untrusted certificates", err))
		return
	}
	attempts := []attempt{
		{"without a certificate on the inter-broker listener", t.BrokersPort, c.ExternalClient(true, nil)},
		{"without a certificate", t.Port, c.ExternalClient(true, nil)},
		{"with a certificate from an untrusted CA", t.Port, c.ExternalClient(true, untrusted)},
		{"without encryption", t.Port, c.ExternalClient(false, nil)},
		{"without a password", t.PasswordsPort, c.ExternalClient(true, nil)},
	}
	for _, l := range c.cluster.Kafka.ExternalListeners {
		attempts = append(attempts, attempt{"without credentials on listener " + l.Name, l.Port, c.ExternalClient(true, nil)})
	}
	r.setActivity("waiting for brokers to reject unauthenticated connections")
	var wg sync.WaitGroup
	var refused, unreached atomic.Int32
	names := brokerMachines(c.cluster)
	r.addMachines(names...)
	for _, name := range names {
		var once sync.Once
		for _, a := range attempts {
			wg.Go(func() {
				address := net.JoinHostPort(c.machine(name).Address, strconv.Itoa(a.port))
				switch err := a.as.Probe(ctx, address); {
				case err == nil:
					r.fail(report.Finding{
						Machine: name, Found: fmt.Sprintf("the broker at %s accepts connections %s", address, a.who), Expected: "the connection to be rejected", Next: "`ops preview`",
					})
				case inconclusive(ctx, err):
					unreached.Add(1)
					once.Do(func() { r.fail(uncheckedBroker(name, "whether "+address+" rejects connections "+a.who, err)) })
				default:
					c.anyResponded.Store(true)
					refused.Add(1)
				}
			})
		}
	}
	wg.Wait()
	if int(unreached.Load()) == len(names)*len(attempts) {
		r.fail(report.Finding{Machine: strings.Join(names, ", "), Found: "no broker is reachable", Expected: "every broker to reject unauthenticated clients", Next: "`ops status`", Late: report.AllBrokers})
		return
	}
	r.summarize("%d unauthenticated connections rejected%s", refused.Load(), c.checkPasswords(ctx, r))
	certificates, err := issued.List(ctx, c.Session, time.Now())
	if err != nil {
		r.fail(c.uncheckedCluster("the certificates of removed users", err))
	}
	warnOfClientCertificates(r, certificates, time.Now())
	c.checkUndeclaredACLs(ctx, r, certificates)
}

// warnOfClientCertificates points out the issued certificates that need attention. They do not fail the check, because the
// cluster is healthy, and ops up cannot replace them.
func warnOfClientCertificates(r *recorder, all []issued.Certificate, now time.Time) {
	for _, one := range all {
		overdue := certificate.Validity{NotBefore: one.NotBefore, NotAfter: one.NotAfter}.Reached(certificate.OverdueThreshold(), now)
		switch {
		case one.Current() && (overdue || !one.Works()):
			r.warn(fmt.Sprintf("certificate %s of user %s is %s; renew it with `ops user credentials %[2]s`", one.Serial, one.User, one.Describe()))
		case one.Authentication == access.SCRAM:
			r.warn(fmt.Sprintf("user %s is declared for scram, but its certificate %s is valid until %s (docs/users.md#revoke-a-client-certificate)",
				one.User, one.Serial, one.NotAfter.UTC().Format(time.DateOnly)))
		}
	}
}

// checkPasswords authenticates with each known user password. It returns a suffix for the summary with the
// number tried.
func (c *checker) checkPasswords(ctx context.Context, r *recorder) string {
	r.setActivity("waiting for brokers to authenticate users")
	results, err := c.TryPasswords(ctx)
	if err != nil {
		r.fail(report.Unchecked("", "the users' passwords", err))
		return ""
	}
	for _, machine := range slices.Sorted(maps.Keys(results.Failed)) {
		r.fail(uncheckedBroker(machine, "the users' passwords", results.Failed[machine]))
	}
	for _, x := range results.Refused {
		r.fail(report.Finding{Machine: x.Machine, Found: "the broker rejects the password of user " + x.User, Expected: "the broker to accept the password provided by `ops user credentials`", Next: report.Repair})
	}
	if results.Users == 0 {
		return ""
	}
	return ", " + phrase.Count(results.Users, "password") + " tested"
}

// inconclusive reports whether an attempt failed for a reason other than rejection by a broker.
func inconclusive(ctx context.Context, err error) bool {
	var netErr net.Error
	return ctx.Err() != nil || errors.Is(err, opsconn.ErrNotReached) || errors.As(err, &netErr) && netErr.Timeout()
}

// untrustedCertificate returns a client certificate signed by a throwaway CA that no cluster trusts.
func untrustedCertificate() (*tls.Certificate, error) {
	now := time.Now()
	ca, err := certificate.NewCA("nobody", now)
	if err != nil {
		return nil, err
	}
	own, err := ca.IssueUser("nobody", now)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair([]byte(strings.TrimSpace(own.Certificate)), []byte(own.Key))
	return &pair, err
}
