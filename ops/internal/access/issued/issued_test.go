package issued

import (
	"slices"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/access"
	"weir/provision/kafka/security/certificate"
	"weir/provision/kafka/security/clientcert"
	"weir/testenv/golden"
)

// The exporter reads the topic under one name, and gets its ACL under the other.
func TestTopic_MatchesExporterACL(t *testing.T) {
	if clientcert.Topic != access.CertificatesTopic {
		t.Errorf("%s differs from %s", clientcert.Topic, access.CertificatesTopic)
	}
}

// inEveryState returns certificates of a cluster that is rotating its CA.
func inEveryState(t *testing.T) []Certificate {
	t.Helper()
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	var bundle string
	var ids []string
	for range 2 {
		ca, err := certificate.NewCA("test", now)
		if err != nil {
			t.Fatal(err)
		}
		parsed, _ := certificate.Parse(ca.Certificate)
		bundle, ids = bundle+ca.Certificate, append(ids, clientcert.CAID(parsed))
	}
	record := func(user, serial, ca string, daysLeft int, replacedBy string) clientcert.Record {
		end := now.AddDate(0, 0, daysLeft)
		return clientcert.Record{User: user, Serial: serial, CA: ca, NotBefore: end.AddDate(-1, 0, 0), NotAfter: end, IssuedBy: "anna@desk", ReplacedBy: replacedBy}
	}
	return evaluate([]clientcert.Record{
		record("shop", "01", ids[0], 300, ""), record("shop", "02", ids[0], 200, ""), record("shop", "03", ids[0], 100, ""),
		record("shop", "04", ids[0], -1, ""), record("shop", "05", ids[1], 300, ""), record("shop", "06", "dropped", 300, ""),
		record("shop", "07", ids[0], 10, "01"), record("shop", "08", ids[1], 10, "01"), record("shop", "09", ids[0], -1, "01"),
		record("audit", "0A", ids[0], 100, ""), record("gone", "0B", ids[0], 100, ""), record("gone", "0C", ids[0], -1, ""),
	}, inventory.Cluster{
		Kafka: &inventory.Kafka{TLS: &inventory.TLS{Authority: bundle}},
		Users: []inventory.User{{Name: "shop", Authentication: access.MTLS}, {Name: "audit", Password: true}},
	}, now)
}

func TestWrite_Golden(t *testing.T) {
	var text strings.Builder
	if err := Write(&text, inEveryState(t), table.Style{}); err != nil {
		t.Fatal(err)
	}
	golden.Compare(t, "list.txt", text.String())
}

func TestReplaced_KeepsOtherInstancesCurrent(t *testing.T) {
	var got []string
	for _, r := range replaced(inEveryState(t), clientcert.Record{User: "shop", Serial: "FF"}, "02") {
		got = append(got, r.Serial+">"+r.ReplacedBy)
	}
	if want := []string{"02>FF", "03>FF", "04>FF", "05>FF", "06>FF"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
