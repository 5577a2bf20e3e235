package status

import (
	"context"
	"fmt"

	"weir/ops/internal/connection"
	"weir/provision/inventory"
	"weir/provision/parallel"
	"weir/provision/remote"
	"weir/provision/reply"
	"weir/provision/servedcert"
	"weir/provision/timeout"
)

// maxListenersBytes allows for a long certificate chain on each of many listeners.
const maxListenersBytes = 1 << 20

// TLSListener is a TLS listener on a machine.
type TLSListener struct {
	Machine string
	servedcert.Listener
}

// TLSListeners connects to every TLS listener of the running nodes, in the order of the inventory. allStores is as for
// [servedcert.Script]. The second result has an entry for each machine, which is nil if it was inspected.
func TLSListeners(ctx context.Context, s *connection.Session, allStores bool) (all []TLSListener, errs []error) {
	if k := s.Cluster.Kafka; k == nil || !k.UsesTLS() {
		return nil, nil
	}
	type result struct {
		found []servedcert.Listener
		err   error
	}
	for i, r := range parallel.Map(s.Cluster.Machines, func(m inventory.Machine) result {
		found, err := tlsListenersOn(ctx, s, m.Name, allStores)
		return result{servedcert.Probe(ctx, s.PeerCertificate, m.Address, found), err}
	}) {
		for _, l := range r.found {
			all = append(all, TLSListener{s.Cluster.Machines[i].Name, l})
		}
		errs = append(errs, r.err)
	}
	return all, errs
}

func tlsListenersOn(ctx context.Context, s *connection.Session, machine string, allStores bool) ([]servedcert.Listener, error) {
	nodes := raftNodes(s.Cluster.Kafka, machine)
	if len(nodes) == 0 {
		return nil, nil
	}
	ctx, cancel := timeout.Limit(ctx, machineTimeout)
	defer cancel()
	result, err := s.Run(ctx, machine, remote.Script{Step: "inspect TLS listeners", Text: servedcert.Script(nodes, allStores) + "\necho end\n", Root: true, Limit: maxListenersBytes})
	if err != nil {
		return nil, err
	}
	lines, err := reply.Lines(result.Stdout, "end")
	if err != nil {
		return nil, fmt.Errorf("machine %s: %w", machine, err)
	}
	return servedcert.Parse(lines)
}
