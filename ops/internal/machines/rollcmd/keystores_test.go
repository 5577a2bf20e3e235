package rollcmd

import (
	"crypto/x509"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/provision/kafka"
	"weir/provision/kafka/security/certificate"
	"weir/provision/kafka/security/raftcert"
	"weir/provision/kafka/security/servedcert"
)

func TestSkipCurrent_KeepsNodesThatMustLoadStores(t *testing.T) {
	p := Part{Unit: kafka.Unit}
	left := p.skipCurrent([]string{"changed", "unknown", "current", "controller", "stopped"}, []status.RaftCertificate{
		status.NewRaftCertificate("changed", kafka.Unit, raftcert.Report{TrustChanged: true}),
		status.NewRaftCertificate("unknown", kafka.Unit, raftcert.Report{TrustUnknown: true}),
		status.NewRaftCertificate("current", kafka.Unit, raftcert.Report{}),
		status.NewRaftCertificate("controller", kafka.ControllerUnit, raftcert.Report{TrustChanged: true}),
	}, nil)
	if !slices.Equal(left, []string{"changed", "unknown"}) || !slices.Equal(p.Spared, []string{"current", "controller", "stopped"}) {
		t.Errorf("got %v to restart and %v to skip", left, p.Spared)
	}
}

func TestUnresolved_NamesUnreadableAndOverdueCertificates(t *testing.T) {
	now := time.Now()
	expiring := func(in time.Duration) raftcert.Report {
		return raftcert.Report{Now: now, Validity: certificate.Validity{NotBefore: now.Add(-1000 * time.Hour), NotAfter: now.Add(in)}}
	}
	for name, c := range map[string]struct {
		report raftcert.Report
		want   int
	}{"unreadable": {raftcert.Report{KeyStore: "/k"}, 1}, "overdue": {expiring(time.Hour), 1}, "current": {expiring(9000 * time.Hour), 0}} {
		p, nodes := Part{Unit: kafka.Unit}, []status.RaftCertificate{status.NewRaftCertificate("m1", kafka.Unit, c.report)}
		p.skipCurrent([]string{"m1"}, nodes, nil)
		if got := p.unresolved(nodes); len(got) != c.want {
			t.Errorf("%s: got %q, want %d warnings", name, got, c.want)
		}
	}
}

func TestSkipCurrent_RestartsOnlyForRenewedListeners(t *testing.T) {
	now := time.Now()
	old := &x509.Certificate{Raw: []byte("old"), NotBefore: now.AddDate(0, 0, -88), NotAfter: now.AddDate(0, 0, 2)}
	next := &x509.Certificate{Raw: []byte("next"), NotBefore: now, NotAfter: now.AddDate(0, 0, 90)}
	p, listeners := Part{Unit: kafka.Unit}, []status.TLSListener{}
	p.began.Wanted = []string{"renewed", "expiring", "current"}
	for i, pair := range [][]*x509.Certificate{{old, next}, {old, old}, {next, next}} {
		store := servedcert.Store{Own: true, Replaced: true, Certificates: pair[1:]}
		listeners = append(listeners, status.TLSListener{Machine: p.began.Wanted[i], Listener: servedcert.Listener{Unit: kafka.Unit, Now: now, Served: pair[0], Store: store}})
	}
	left, warnings := p.skipCurrent(p.began.Wanted, nil, listeners), p.unresolvedListeners(listeners)
	if !slices.Equal(left, []string{"renewed"}) || len(warnings) != 1 || !strings.HasPrefix(warnings[0], "expiring: ") {
		t.Errorf("got %v to restart, and the warnings %q", left, warnings)
	}
}
