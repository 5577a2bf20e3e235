package verify

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"weir/ops/connect"
	"weir/ops/inspect/verify/report"
	"weir/ops/ui/table"
	"weir/provision/certificate"
)

// accessLimit allows for several concurrent connections to each broker, tunneled through SSH if needed.
const accessLimit = 16 * time.Second

// attempt is an unauthenticated connection that a secured cluster must reject.
type attempt struct {
	who  string
	port int
	as   connect.ExternalClient
}

// checkAccess passes if every broker of a secured cluster rejects clients that have no certificate, no password
// or a certificate from another CA, and accepts users with their passwords.
func checkAccess(ctx context.Context, c *checker, r *recorder) {
	t := c.cluster.Kafka.TLS
	if t.Open {
		r.summarize("everybody is still served: the next ops up closes the cluster, once its clients log in")
		return
	}
	untrusted, err := untrustedCertificate()
	if err != nil {
		r.note("no certificate of another authority could be made: %v", err)
		return
	}
	attempts := []attempt{
		{"without a certificate, as a broker", t.BrokersPort, c.ExternalClient(true, nil)},
		{"without a certificate", t.Port, c.ExternalClient(true, nil)},
		{"with a certificate of another authority", t.Port, c.ExternalClient(true, untrusted)},
		{"without encryption", t.Port, c.ExternalClient(false, nil)},
		{"without a password", t.PasswordsPort, c.ExternalClient(true, nil)},
	}
	r.setActivity("waiting for brokers to refuse strangers")
	var wg sync.WaitGroup
	var refused, unreached atomic.Int32
	names := brokerMachines(c.cluster)
	r.addMachines(names...)
	for _, name := range names {
		for _, a := range attempts {
			wg.Go(func() {
				address := net.JoinHostPort(c.machine(name).Address, strconv.Itoa(a.port))
				switch err := a.as.Probe(ctx, address); {
				case err == nil:
					r.fail(report.Finding{
						Machine: name, Found: fmt.Sprintf("its broker answers at %s %s", address, a.who), Expected: "it refuses", Next: "ops preview",
					})
				case inconclusive(ctx, err):
					unreached.Add(1)
				default:
					c.anyResponded.Store(true)
					refused.Add(1)
				}
			})
		}
	}
	wg.Wait()
	switch n := unreached.Load(); {
	case n == int32(len(names)*len(attempts)):
		r.fail(report.Finding{Machine: strings.Join(names, ", "), Found: "no broker was reached", Expected: "each refuses who has no key", Next: "ops status", Late: report.AllBrokers})
		return
	case n > 0:
		r.note("%d attempts reached no broker: other checks say why", n)
	}
	r.summarize("%d attempts without a key refused%s", refused.Load(), c.checkPasswords(ctx, r))
}

// checkPasswords authenticates with each known user password. It returns a suffix for the summary with the
// number tried.
func (c *checker) checkPasswords(ctx context.Context, r *recorder) string {
	r.setActivity("waiting for brokers to let users in")
	refused, tried, err := c.TryPasswords(ctx)
	if err != nil {
		r.note("no password of a user was tried: %v", err)
		return ""
	}
	for _, x := range refused {
		r.fail(report.Finding{Machine: x.Machine, Found: "its broker refuses the password of user " + x.User, Expected: "the password that ops env --client hands out", Next: "ops up"})
	}
	if tried == 0 {
		return ""
	}
	return ", " + table.Count(tried, "password") + " tried"
}

// inconclusive reports whether an attempt failed for a reason other than rejection by a broker.
func inconclusive(ctx context.Context, err error) bool {
	var netErr net.Error
	return ctx.Err() != nil || errors.Is(err, connect.ErrNotReached) || errors.As(err, &netErr) && netErr.Timeout()
}

// untrustedCertificate returns a client certificate signed by a throwaway CA that no cluster trusts.
func untrustedCertificate() (*tls.Certificate, error) {
	now := time.Now()
	ca, err := certificate.NewCA("nobody", now)
	if err != nil {
		return nil, err
	}
	issued, err := ca.IssueUser("nobody", now)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair([]byte(strings.TrimSpace(issued.Certificate)), []byte(issued.Key))
	return &pair, err
}
