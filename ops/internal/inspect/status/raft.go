package status

import (
	"context"
	"fmt"
	"slices"
	"time"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/security/certificate"
	"weir/provision/kafka/security/raftcert"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/reply"
	"weir/provision/remote/timeout"
)

// RaftCertificate describes the certificate that the Raft client of a running node loaded at startup.
type RaftCertificate struct {
	Machine string `json:"machine"`
	Unit    string `json:"unit"`
	// RestartBy is when that certificate expires. It is omitted if the node presents no certificate, or its key store is unreadable.
	RestartBy *time.Time `json:"restartBy,omitempty"`
	// Estimated is true if the certificate is unknown, and RestartBy was derived from the start time.
	Estimated bool `json:"estimated,omitempty"`
	// RestartReason is set if the next ops up restarts the node.
	RestartReason string `json:"restartReason,omitempty"`
	// Overdue is true if the deadline is close or the trust store has changed; verify fails then.
	Overdue bool `json:"overdue,omitempty"`

	report raftcert.Report
}

// Report returns the details.
func (c RaftCertificate) Report() raftcert.Report { return c.report }

// RaftCertificates inspects all running nodes whose controller listener uses TLS, in the order of the inventory. The
// second result is empty without TLS, and otherwise holds an error or nil for each machine.
func RaftCertificates(ctx context.Context, s *opsconn.Session) ([]RaftCertificate, []error) {
	k := s.Cluster.Kafka
	encrypted := func(l inventory.Listener) bool {
		return l.Name == kafka.ControllerListener && kafka.Listener(l).Encrypted()
	}
	if k == nil || !k.Closed() && !slices.ContainsFunc(k.Listeners, encrypted) {
		return nil, nil
	}
	found, errs := parallel.Try(s.Cluster.Machines, func(m inventory.Machine) ([]RaftCertificate, error) { return raftCertificatesOn(ctx, s, m.Name) })
	return slices.Concat(found...), errs
}

func raftCertificatesOn(ctx context.Context, s *opsconn.Session, machine string) (all []RaftCertificate, err error) {
	nodes := raftNodes(s.Cluster.Kafka, machine)
	lines, err := inspectNodes(ctx, s.On(machine), nodes, "inspect Raft certificates", raftcert.Script(nodes))
	reports := raftcert.Parse(lines)
	for _, n := range nodes {
		if r, running := reports[n.Unit]; running {
			all = append(all, NewRaftCertificate(machine, n.Unit, r))
		}
	}
	return all, err
}

// maxCertificateBytes allows for a long certificate chain on each of many listeners.
const maxCertificateBytes = 1 << 20

// inspectNodes runs a script about the certificates of a machine's nodes, if it has any.
func inspectNodes(ctx context.Context, on remote.Runner, nodes []raftcert.Node, step, script string) ([]string, error) {
	if len(nodes) == 0 {
		return nil, nil
	}
	ctx, cancel := timeout.Limit(ctx, MachineTimeout)
	defer cancel()
	result, err := on.Run(ctx, remote.Script{Step: step, Text: script + "\necho end\n", Root: true, Limit: maxCertificateBytes})
	if err != nil {
		return nil, err
	}
	lines, err := reply.Lines(result.Stdout, "end")
	if err != nil {
		return nil, fmt.Errorf("machine %s: %w", on.Machine(), err)
	}
	return lines, nil
}

func raftNodes(k *inventory.Kafka, machine string) (nodes []raftcert.Node) {
	if _, ok := k.Brokers[machine]; ok {
		nodes = append(nodes, raftcert.Node{Unit: k.Unit, Config: k.ConfigFile})
	}
	if k.Controllers.Has(machine) {
		nodes = append(nodes, raftcert.Node{Unit: k.Controllers.Unit, Config: k.Controllers.ConfigFile})
	}
	return nodes
}

// NewRaftCertificate evaluates the report of a node.
func NewRaftCertificate(machine, unit string, r raftcert.Report) RaftCertificate {
	c := RaftCertificate{
		Machine: machine, Unit: unit, Estimated: r.Estimated, RestartReason: r.RestartReason(),
		Overdue: r.TrustChanged || r.Reached(certificate.OverdueThreshold()), report: r,
	}
	if !r.Validity.NotAfter.IsZero() {
		c.RestartBy = &r.Validity.NotAfter
	}
	return c
}

func raftBlock(all []RaftCertificate, style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("RAFT CLIENT", "MACHINE", "RESTART BY", "STATE")
	for _, c := range all {
		add, deadline, state := t.Row, "-", "ok"
		if c.RestartBy != nil {
			deadline = c.report.Deadline()
			if c.Estimated {
				deadline += " (estimated)"
			}
		}
		switch {
		case c.report.Stale():
			state = "expired: run `ops roll --if-required`"
		case c.report.TrustChanged:
			state = "trust store changed: run `ops repair`"
		case c.RestartReason != "":
			state = "restart due: run `ops repair`"
		case c.report.TrustUnknown:
			state = "trust store may have changed: run `ops roll --if-required`"
		case c.report.Unreadable():
			state = "unknown: cannot read the key store"
		case c.report.Reached(certificate.RenewalThreshold()):
			state = "certificate renewal due"
		}
		if c.Overdue {
			add = t.BadRow
		}
		add(c.Unit, c.Machine, deadline, state)
	}
	return t
}
