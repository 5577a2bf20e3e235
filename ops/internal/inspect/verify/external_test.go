package verify

import (
	"crypto/x509"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/security/certificate"
)

func loadBalanced() inventory.ExternalListener {
	return inventory.ExternalListener{Name: "EXTERNAL", Advertised: map[string]string{"a": "lb.example:19000", "b": "lb.example:19001"}}
}

func TestEvalRoute(t *testing.T) {
	now := time.Now()
	ca, err := certificate.NewCA("test", now)
	if err != nil {
		t.Fatal(err)
	}
	issue := func() *x509.Certificate {
		pair, err := ca.Issue("10.0.0.1", now, "lb.example")
		if err != nil {
			t.Fatal(err)
		}
		cert, _ := certificate.Parse(pair.Certificate)
		return cert
	}
	type byMachine = map[string]*x509.Certificate
	a, b := issue(), issue()
	both, toA := byMachine{"a": a, "b": b}, route{loadBalanced(), "a", "lb.example:19000"}
	for _, c := range []struct {
		name   string
		to     route
		cert   *x509.Certificate
		served byMachine
		at     time.Time
		want   string
	}{
		{"right broker", toA, a, both, now, "<nil>"},
		{"bootstrap address", route{loadBalanced(), "", "lb.example:9092"}, b, both, now, "<nil>"},
		{"swapped ports", toA, b, both, now, "leads to the broker on b"},
		{"terminated by the load balancer", toA, issue(), both, now, "leads to another server"},
		{"name missing", route{loadBalanced(), "a", "other.example:19000"}, a, both, now, "fails hostname verification"},
		{"expired", toA, a, both, now.AddDate(6, 0, 0), "valid only from"},
		{"shared certificate", toA, a, byMachine{"a": a, "b": a}, now, errUnidentified.Error()},
		{"own port did not respond", toA, a, byMachine{"b": b}, now, errUnidentified.Error()},
	} {
		if got := fmt.Sprint(evalRoute(c.to, c.cert, c.served, c.at)); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestEvalDescribed(t *testing.T) {
	other := adminapi.ConfigResult{Err: sarama.ErrInvalidRequest}
	own := func(address string) adminapi.ConfigResult {
		return adminapi.ConfigResult{Settings: []*sarama.ConfigEntry{{Value: "PLAINTEXT://10.0.0.1:9092,EXTERNAL://" + address}}}
	}
	for want, results := range map[string][]adminapi.ConfigResult{
		"<nil>":                    {own("lb.example:19000"), other},
		"leads to the broker on b": {other, own("lb.example:19001")},
		"does not advertise":       {own("elsewhere.example:19000"), other},
		errUnidentified.Error():    {{Err: sarama.ErrClusterAuthorizationFailed}, other},
	} {
		if got := fmt.Sprint(evalDescribed(route{loadBalanced(), "a", "lb.example:19000"}, []string{"a", "b"}, results)); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
