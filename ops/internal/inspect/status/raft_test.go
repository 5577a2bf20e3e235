package status

import (
	"strings"
	"testing"

	"weir/ops/internal/ui/table"
	"weir/provision/kafka/security/raftcert"
)

func TestRaftBlock_UnknownTrustStore(t *testing.T) {
	c := NewRaftCertificate("m1", "kafka.service", raftcert.Report{TrustUnknown: true})
	var out strings.Builder
	if _, err := raftBlock([]RaftCertificate{c}, table.Style{}).WriteTo(&out); err != nil || c.Overdue || !strings.Contains(out.String(), "run `ops roll --if-required`") {
		t.Errorf("got %+v and %q (%v), want a warning that names ops roll", c, out.String(), err)
	}
}
