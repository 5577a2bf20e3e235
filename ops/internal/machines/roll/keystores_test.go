package roll

import (
	"slices"
	"testing"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/provision/certificate"
	"weir/provision/kafka"
	"weir/provision/raftcert"
)

func TestSkipCurrent_KeepsNodesThatMustLoadStores(t *testing.T) {
	p := Part{Unit: kafka.Unit}
	left := p.skipCurrent([]string{"changed", "unknown", "current", "controller", "stopped"}, []status.RaftCertificate{
		status.NewRaftCertificate("changed", kafka.Unit, raftcert.Report{TrustChanged: true}),
		status.NewRaftCertificate("unknown", kafka.Unit, raftcert.Report{TrustUnknown: true}),
		status.NewRaftCertificate("current", kafka.Unit, raftcert.Report{}),
		status.NewRaftCertificate("controller", kafka.ControllerUnit, raftcert.Report{TrustChanged: true}),
	})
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
		p.skipCurrent([]string{"m1"}, nodes)
		if got := p.unresolved(nodes); len(got) != c.want {
			t.Errorf("%s: got %q, want %d warnings", name, got, c.want)
		}
	}
}
