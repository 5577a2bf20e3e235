package provider

import (
	"slices"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/kafka/security/certificate"
)

func (s *caStack) advertise(pattern string) {
	s.inputs["externalListeners"] = list(property.New(object{"name": text("EXTERNAL"), "port": property.New(9192.0), "advertised": text(pattern)}))
}

func TestCertify_FollowsAdvertisedNames(t *testing.T) {
	for name, tls := range map[string]object{"generated CA": {}, "own CA": {"authority": text("a/kept.pem")}} {
		t.Run(name, func(t *testing.T) {
			s := newCAStack(t, tls)
			wantNames := func(want ...string) {
				t.Helper()
				leaf, err := certificate.Parse(s.up(Options{}).Certificates["m1"].Certificate)
				if err != nil || !slices.Equal(leaf.DNSNames, want) || leaf.VerifyHostname("10.0.0.1") != nil {
					t.Fatalf("got %v, %v; want %v and the machine's address", leaf.DNSNames, err, want)
				}
			}
			s.advertise("{machine}.example.com")
			wantNames("m1.example.com")
			s.advertise("lb.example.com:{19000+id}")
			wantNames("lb.example.com")
			delete(s.inputs, "externalListeners")
			wantNames()
		})
	}
}

func TestCertify_RefusesNewNamesDuringRotation(t *testing.T) {
	s := newCAStack(t, object{})
	s.inputs["tls"] = property.New(object{"authority": text("a/kept.pem")})
	s.up(Options{})
	s.advertise("{machine}.example.com")
	if _, err := s.check(Options{}); err == nil || !strings.Contains(err.Error(), "during a CA rotation") {
		t.Errorf("got %v, want a refusal", err)
	}
}
