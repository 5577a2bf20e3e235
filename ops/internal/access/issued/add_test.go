package issued

import (
	"crypto/x509"
	"net/netip"
	"testing"
	"time"

	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka/access"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/security/certificate"
	"weir/provision/network/networktest"
)

func TestAdd_CreatesTopicAndRecordsRenewals_WithJVM(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	b, now := kafkatest.StartSecured(t), time.Now()
	s, err := opsconn.Open(t.Context(), inventory.Cluster{
		Machines: []inventory.Machine{{Name: "m1", Address: "127.0.0.1"}},
		Kafka:    &inventory.Kafka{Version: "4.4.0", Brokers: map[string]int32{"m1": 1}, Port: int(netip.MustParseAddrPort(b.Open).Port())},
		Users:    []inventory.User{{Name: "shop", Authentication: access.MTLS}},
	}, opsconn.Options{Network: networktest.New(t)})
	must(err)
	defer s.Close()
	if all, err := List(t.Context(), s, now); err != nil || len(all) > 0 {
		t.Fatalf("before the first certificate: got %v, %v", all, err)
	}
	ca, err := certificate.Parse(b.CA)
	must(err)
	var latest *x509.Certificate
	renews := ""
	for range 2 {
		pair, err := b.Issuer.IssueUser("shop", now)
		must(err)
		leaf, err := certificate.Parse(pair.Certificate)
		must(err)
		must(Add(t.Context(), s, leaf, ca, renews, now))
		latest, renews = leaf, Serial(leaf)
	}
	records, err := read(t.Context(), s)
	must(err)
	if len(records) != 2 || records[0].ReplacedBy+records[1].ReplacedBy != Serial(latest) || !records[0].NotAfter.Equal(latest.NotAfter) {
		t.Errorf("got %+v; want two certificates, one of them replaced by %s", records, Serial(latest))
	}
}
