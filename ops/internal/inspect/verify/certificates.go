package verify

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/kafka"
	"weir/provision/remote/timeout"
)

const renewCertificates = "`ops repair --certificates`"

// certificates checks the certificate that each TLS listener serves.
func (c *checker) certificates(ctx context.Context, registered map[string]status.Broker, r *recorder) {
	var wg sync.WaitGroup
	if k := c.cluster.Kafka; k.TLS != nil && k.TLS.Authority != "" && !slices.Contains(k.OwnKeyStores, kafka.ClientsListener) {
		for _, b := range registered {
			wg.Go(func() { c.trustedCertificate(ctx, b, r) })
		}
	}
	all, errs := status.TLSListeners(ctx, c.Session, false)
	for i, err := range errs {
		if err != nil {
			r.fail(c.unprobedMachines([]status.Machine{{Name: c.cluster.Machines[i].Name, Err: err}})...)
		}
	}
	due := map[string]bool{}
	for _, l := range all {
		checkServed(l, r)
		if l.Due() && !l.Overdue() && !l.Store.Own && !due[l.Machine] {
			due[l.Machine] = true
			r.warn(fmt.Sprintf("%s: %s; renew it with %s", l.Machine, l.Expiry(), renewCertificates))
		}
	}
	wg.Wait()
}

// trustedCertificate connects to a broker as a client that trusts the cluster's CA.
func (c *checker) trustedCertificate(ctx context.Context, b status.Broker, r *recorder) {
	ctx, cancel := timeout.Limit(ctx, connectLimit)
	defer cancel()
	address := c.cluster.Kafka.WithTLS(b.Address)
	if _, err := c.VerifiedCertificate(ctx, address); err != nil {
		r.fail(report.Finding{
			Machine: b.Machine, Found: fmt.Sprintf("TLS connection to the broker at %s failed: %v", address, err),
			Expected: "a valid certificate that clients trust", Next: "`ops repair`",
		})
	}
}

func checkServed(l status.TLSListener, r *recorder) {
	fail := func(found, expected, next string) {
		// A listener that already serves its key store's certificate has no reload to wait for.
		r.fail(report.Finding{Machine: l.Machine, Found: found, Expected: expected, Next: next, Persistent: l.Served != nil && !l.Outdated()})
	}
	const current, reloads = "a certificate that is not about to expire", "; the machine reloads it within five minutes"
	restart, renew := "`ops roll --if-required`", renewCertificates
	if l.Store.Own {
		restart, renew = renewCertificates, "renew the key store "+l.Store.Path+reloads
	}
	switch {
	case l.Served == nil:
		fail(fmt.Sprintf("listener %s did not present a certificate: %v", l.Name, l.Err), "a TLS handshake", "`ops doctor`")
	case l.Defect() != "":
		fail(l.Defect(), "a certificate that clients accept", "correct the file"+reloads)
	case l.RestartReason() != "":
		fail(l.RestartReason(), "the certificate of the key store", restart+" restarts the node")
	case l.Overdue():
		fail(l.Expiry(), current, renew)
	case l.Outdated() && l.Store.Own:
		r.warn(fmt.Sprintf("listener %s on %s has not loaded the renewed certificate in %s yet; if this lasts more than five minutes, run `ops repair`", l.Name, l.Machine, l.Store.Path))
	}
}
