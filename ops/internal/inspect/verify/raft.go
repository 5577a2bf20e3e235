package verify

import (
	"context"
	"fmt"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
)

// raftCertificates checks the certificates that the Raft clients loaded at startup, which no listener presents.
func (c *checker) raftCertificates(ctx context.Context, r *recorder) {
	all, errs := status.RaftCertificates(ctx, c.Session)
	for i, err := range errs {
		if err != nil {
			r.fail(report.Unchecked(c.cluster.Machines[i].Name, "the Raft certificates", err))
		}
	}
	for _, node := range all {
		checkRaftCertificate(*c.cluster.Kafka, node, r)
	}
}

func checkRaftCertificate(k inventory.Kafka, node status.RaftCertificate, r *recorder) {
	raft := node.Report()
	f := report.Finding{Machine: node.Machine, Expected: "a node that can reconnect after a controller failover", Next: report.Repair}
	if raft.Stale() {
		f.Next = "`ops roll --if-required`"
	}
	if raft.TrustUnknown && node.RestartReason == "" {
		r.warn(fmt.Sprintf("%s on %s started before its trust store was replaced, so its Raft client may trust outdated CAs; restart it with `ops roll --if-required`", node.Unit, node.Machine))
	}
	switch {
	case raft.TrustChanged:
		f.Found = node.Unit + ": " + node.RestartReason
		r.fail(f)
	case node.Overdue:
		f.Found = node.Unit + ": " + raft.Expiry()
		if !raft.Renewed() && k.TLS == nil {
			f.Next = "renew the key store configured in kafka.config, then run `ops repair --certificates`"
		}
		r.fail(f)
	case node.RestartReason != "":
		r.warn(fmt.Sprintf("%s on %s will be restarted by the next `ops repair` or `ops up`: %s", node.Unit, node.Machine, node.RestartReason))
	case raft.Unreadable():
		r.fail(report.Unsupported(node.Machine, "the restart deadline of "+node.Unit, "its key store is unreadable",
			"make sure that keytool can list the key store; until then, run `ops roll` after each renewal"))
	case node.RestartBy != nil:
		r.note("%s: %s: %s", node.Machine, node.Unit, raft.Expiry())
	}
}
