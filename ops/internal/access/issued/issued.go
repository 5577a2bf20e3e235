// Package issued keeps the list of the client certificates that ops has issued. The list is stored in a topic of the cluster,
// so every operator sees the same one, and it survives the loss of the stack's state.
package issued

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka/access"
	"weir/provision/kafka/security/certificate"
	"weir/provision/kafka/security/clientcert"
)

// The values of [Certificate.Status].
const (
	Valid     = "valid"
	Due       = "due"
	OldCA     = "old-ca"
	Expired   = "expired"
	Untrusted = "untrusted"
)

// Certificate is an issued client certificate. Its JSON form is stable: fields are only ever added.
type Certificate struct {
	clientcert.Record
	// Status is "valid", "due" (in the last third of its validity period), "old-ca" (valid until the CA rotation drops its
	// CA), "expired" or "untrusted" (its CA was dropped).
	Status string `json:"status"`
	// Authentication is the user's declared authentication method. It is empty if no declared user has this principal.
	Authentication string `json:"authentication,omitempty"`
}

// Works reports whether the brokers accept the certificate.
func (c Certificate) Works() bool { return c.Status != Expired && c.Status != Untrusted }

// Current reports whether a client is expected to use the certificate.
func (c Certificate) Current() bool { return c.ReplacedBy == "" && c.Authentication == access.MTLS }

// List returns the certificates that still work or still need a replacement, sorted by user and expiry.
func List(ctx context.Context, s *opsconn.Session, now time.Time) ([]Certificate, error) {
	records, err := read(ctx, s)
	if err != nil {
		return nil, fmt.Errorf("cannot list the client certificates: %w", err)
	}
	return evaluate(records, s.Cluster, now), nil
}

func read(ctx context.Context, s *opsconn.Session) ([]clientcert.Record, error) {
	view, err := s.AnyMetadata(ctx)
	if _, exists := view.Topics[clientcert.Topic]; err != nil || !exists {
		return nil, err
	}
	if partitions := view.Of(clientcert.Topic); len(partitions) > 0 && view.Registered(partitions[0].Leader) {
		return opsconn.Query(ctx, s, view.Brokers[partitions[0].Leader], clientcert.Read)
	}
	return nil, errors.New("topic " + clientcert.Topic + " has no leader")
}

func evaluate(records []clientcert.Record, cluster inventory.Cluster, now time.Time) []Certificate {
	var trusted []string
	if k := cluster.Kafka; k != nil && k.TLS != nil {
		cas, _ := certificate.ParseAll(k.TLS.Authority) // an invalid bundle trusts nothing
		for _, ca := range cas {
			trusted = append(trusted, clientcert.CAID(ca))
		}
	}
	all := []Certificate{}
	for _, r := range records {
		c := Certificate{Record: r, Status: status(r, trusted, now)}
		if i := slices.IndexFunc(cluster.Users, func(u inventory.User) bool { return u.KafkaName() == r.User }); i >= 0 {
			c.Authentication = cluster.Users[i].Method()
		}
		if c.Works() || c.Current() {
			all = append(all, c)
		}
	}
	return all
}

// status returns the status of a certificate. trusted starts with the CA that signs new certificates.
func status(r clientcert.Record, trusted []string, now time.Time) string {
	switch ca := slices.Index(trusted, r.CA); {
	case now.After(r.NotAfter):
		return Expired
	case ca < 0:
		return Untrusted
	case ca > 0:
		return OldCA
	case certificate.Validity{NotBefore: r.NotBefore, NotAfter: r.NotAfter}.Reached(certificate.RenewalThreshold(), now):
		return Due
	}
	return Valid
}

// Serial returns the serial number of a certificate as openssl prints it.
func Serial(c *x509.Certificate) string { return fmt.Sprintf("%X", c.SerialNumber.Bytes()) }
