package verify

import (
	"crypto/x509"
	"fmt"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/provision/inventory"
	"weir/provision/kafka/security/certificate"
	"weir/provision/kafka/security/raftcert"
	"weir/provision/kafka/security/servedcert"
)

func TestCertificates_ThresholdScales(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Now()
	for _, c := range []struct {
		period, left time.Duration
		overdue      bool
	}{
		{32 * day, 32 * day, false}, {32 * day, 6 * day, false}, {32 * day, 5 * day, true}, {32 * day, -day, true},
		{1825 * day, 61 * day, false}, {1825 * day, 59 * day, true},
	} {
		t.Run(fmt.Sprint(c.left, " left of ", c.period), func(t *testing.T) {
			cert := &x509.Certificate{NotBefore: now.Add(c.left - c.period), NotAfter: now.Add(c.left)}
			if got := (servedcert.Listener{Served: cert, Now: now}).Overdue(); got != c.overdue {
				t.Errorf("listener: overdue is %t, want %t", got, c.overdue)
			}
			var r recorder
			raft := raftcert.Report{Now: now, Validity: certificate.ValidityOf(cert), KeyStore: "key.pem"}
			checkRaftCertificate(inventory.Kafka{}, status.NewRaftCertificate("m1", "kafka.service", raft), &r)
			if text := fmt.Sprint(r.findings, r.evidence); r.failed() != c.overdue || !strings.Contains(text, raft.Deadline()) {
				t.Errorf("Raft client: got %s, want the deadline, and failure %t", text, c.overdue)
			}
		})
	}
}

func TestCertificates_UnknownTrustStoreWarns(t *testing.T) {
	var r recorder
	checkRaftCertificate(inventory.Kafka{}, status.NewRaftCertificate("m1", "kafka.service", raftcert.Report{TrustUnknown: true}), &r)
	if r.failed() || !strings.Contains(fmt.Sprint(r.warnings), "ops roll") {
		t.Errorf("got findings %v and warnings %q, want only a warning that names ops roll", r.findings, r.warnings)
	}
}
