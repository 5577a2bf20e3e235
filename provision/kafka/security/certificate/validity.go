package certificate

import (
	"crypto/x509"
	"time"
)

// Threshold is a lead time before a certificate expires. It scales with the validity period, so that
// it suits certificates that last minutes as well as those that last years.
type Threshold struct {
	// Divisor selects the last part of the validity period: 3 is the last third.
	Divisor int
	// Max caps the lead time of long-lived certificates.
	Max time.Duration
}

// RenewalThreshold is when ops up renews a certificate, and restarts nodes that still hold the old one.
func RenewalThreshold() Threshold { return Threshold{Divisor: 3, Max: year} }

// OverdueThreshold is when a certificate should have been renewed: verify fails and status highlights it.
func OverdueThreshold() Threshold { return Threshold{Divisor: 6, Max: 60 * day} }

// AlertThreshold is when Prometheus alerts fire.
func AlertThreshold() Threshold { return Threshold{Divisor: 6, Max: 21 * day} }

// Validity is the validity period of a certificate.
type Validity struct{ NotBefore, NotAfter time.Time }

// ValidityOf returns the validity period of c.
func ValidityOf(c *x509.Certificate) Validity { return Validity{c.NotBefore, c.NotAfter} }

// LeadTime returns how long before NotAfter the threshold is reached.
func (v Validity) LeadTime(t Threshold) time.Duration {
	return min(t.Max, v.NotAfter.Sub(v.NotBefore)/time.Duration(t.Divisor))
}

// Reached reports whether the threshold has been reached at now. An expired certificate has reached every threshold.
func (v Validity) Reached(t Threshold, now time.Time) bool {
	return !now.Before(v.NotAfter.Add(-v.LeadTime(t)))
}
