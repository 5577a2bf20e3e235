package stacks

import (
	"strings"
	"testing"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/provision/kafka/security/certificate"
)

func TestRootsOf_NamesBrokersWithUnknownRoot(t *testing.T) {
	ca, err := certificate.NewCA("public", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := ca.Issue("192.0.2.1", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	var complete, partial status.TLSListener
	if complete.Store.Certificates, err = certificate.ParseAll(leaf.Certificate + ca.Certificate); err != nil {
		t.Fatal(err)
	}
	partial.Store.Certificates = complete.Store.Certificates[:1]
	if roots, notes := rootsOf([]status.TLSListener{complete, complete}, 2); roots != ca.Certificate || len(notes) > 0 {
		t.Errorf("complete chains: got %q and %q", roots, notes)
	}
	if _, notes := rootsOf([]status.TLSListener{complete, partial}, 3); len(notes) != 1 || !strings.Contains(notes[0], "unknown on 2 of 3") {
		t.Errorf("a partial chain and a stopped broker: got %q", notes)
	}
}
