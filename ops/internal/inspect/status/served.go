package status

import (
	"cmp"
	"context"
	"slices"

	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka/security/servedcert"
	"weir/provision/remote/parallel"
)

// TLSListener is a TLS listener on a machine.
type TLSListener struct {
	Machine string
	servedcert.Listener
}

// TLSListeners connects to every TLS listener of the running nodes, in the order of the inventory. allStores is as for
// [servedcert.Script]. The second result has an entry for each machine, which is nil if it was inspected.
func TLSListeners(ctx context.Context, s *opsconn.Session, allStores bool) ([]TLSListener, []error) {
	if k := s.Cluster.Kafka; k == nil || !k.UsesTLS() {
		return nil, nil
	}
	found, errs := parallel.Try(s.Cluster.Machines, func(m inventory.Machine) (all []TLSListener, err error) {
		nodes := raftNodes(s.Cluster.Kafka, m.Name)
		lines, err := inspectNodes(ctx, s.On(m.Name), nodes, "inspect TLS listeners", servedcert.Script(nodes, allStores))
		listeners, invalid := servedcert.Parse(lines)
		for _, l := range servedcert.Probe(ctx, s.PeerCertificate, m.Address, listeners) {
			all = append(all, TLSListener{m.Name, l})
		}
		return all, cmp.Or(err, invalid)
	})
	return slices.Concat(found...), errs
}
