package roll

import (
	"slices"
	"testing"

	"weir/ops/internal/inspect/status"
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
