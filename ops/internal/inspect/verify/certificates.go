package verify

import (
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"sync"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/address"
	"weir/provision/certificate"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/timeout"
)

// overdue reports whether a certificate should have been renewed by now.
func overdue(c *x509.Certificate) bool {
	return certificate.ValidityOf(c).Reached(certificate.OverdueThreshold(), time.Now())
}

// certificates connects to each registered broker as a TLS client and checks its certificate.
func (c *checker) certificates(ctx context.Context, registered map[string]status.Broker, r *recorder) {
	if len(c.cluster.Kafka.Listeners) > 0 {
		c.customCertificates(ctx, r)
	}
	if k := c.cluster.Kafka; k.TLS == nil || k.TLS.Authority == "" {
		return
	}
	ctx, cancel := timeout.Limit(ctx, connectLimit)
	defer cancel()
	var wg sync.WaitGroup
	for _, b := range registered {
		wg.Go(func() {
			address := c.cluster.Kafka.WithTLS(b.Address)
			f := report.Finding{Machine: b.Machine, Expected: "a valid certificate that clients trust", Next: "`ops up`"}
			switch cert, err := c.VerifiedCertificate(ctx, address); {
			case err != nil:
				f.Found = fmt.Sprintf("TLS connection to the broker at %s failed: %v", address, err)
			case overdue(cert):
				f.Found = fmt.Sprintf("the broker certificate expires on %s", cert.NotAfter.Format(time.DateOnly))
			default:
				return
			}
			r.fail(f)
		})
	}
	wg.Wait()
}

// customCertificates checks the certificates of user-defined listeners. These are renewed by external tools,
// often when a third of their validity period remains.
func (c *checker) customCertificates(ctx context.Context, r *recorder) {
	ctx, cancel := timeout.Limit(ctx, connectLimit)
	defer cancel()
	k := c.cluster.Kafka
	var wg sync.WaitGroup
	all := slices.Clone(k.Listeners)
	for _, l := range k.ExternalListeners {
		all = append(all, inventory.Listener{Name: l.Name, Protocol: l.Protocol, Port: l.Port})
	}
	for _, l := range all {
		if !kafka.Listener(l).Encrypted() {
			continue
		}
		for _, m := range c.cluster.Machines {
			_, has := k.Brokers[m.Name]
			if l.Name == kafka.ControllerListener {
				_, has = k.Voters()[m.Name]
			}
			if !has {
				continue
			}
			wg.Go(func() {
				f := report.Finding{Machine: m.Name, Expected: "a certificate that is not about to expire", Next: "renew the file configured in kafka.config; the machine reloads it within five minutes"}
				switch cert, err := c.PeerCertificate(ctx, address.WithPort(m.Address, l.Port)); {
				case err != nil:
					f.Found = fmt.Sprintf("listener %s did not present a certificate: %v", l.Name, err)
				case overdue(cert):
					f.Found = fmt.Sprintf("the certificate of listener %s expires in %d days, on %s", l.Name, int(time.Until(cert.NotAfter)/(24*time.Hour)), cert.NotAfter.Format(time.DateOnly))
				default:
					return
				}
				r.fail(f)
			})
		}
	}
	wg.Wait()
}
