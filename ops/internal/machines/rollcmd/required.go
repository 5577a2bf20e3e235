package rollcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/remote/parallel"
)

// selectRequired returns the pending machines whose servers must restart to load a JVM, a certificate or a trust store, and
// records the others in Spared. The warnings name the servers that could not be checked, or need more than a restart.
func (p *Part) selectRequired(ctx context.Context, s *opsconn.Session, pending []string) (left, warnings []string, err error) {
	machines := slices.DeleteFunc(slices.Clone(s.Cluster.Machines), func(m inventory.Machine) bool { return !slices.Contains(pending, m.Name) })
	left, warnings, err = p.withReplacedJava(parallel.Map(machines, func(m inventory.Machine) status.Machine { return status.Probe(ctx, s, m, nil) }))
	if err != nil {
		return nil, nil, err
	}
	rest := slices.DeleteFunc(slices.Clone(pending), func(m string) bool { return slices.Contains(left, m) })
	if p.Component != Kafka && p.Component != Controllers {
		p.Spared = rest
		return left, warnings, nil
	}
	nodes, errs := status.RaftCertificates(ctx, s)
	listeners, more := status.TLSListeners(ctx, s, false)
	left = append(left, p.skipCurrent(rest, nodes, listeners)...)
	slices.Sort(left)
	return left, slices.Concat(warnings, p.unresolved(nodes), p.unresolvedListeners(listeners)), errors.Join(append(errs, more...)...)
}

// withReplacedJava returns the machines on which the part's unit runs a JVM that an update has replaced.
func (p *Part) withReplacedJava(machines []status.Machine) (replaced, warnings []string, err error) {
	for _, m := range machines {
		err = errors.Join(err, m.Err)
		for _, v := range m.Services {
			switch {
			case v.Unit != p.Unit || !v.Running():
			case v.JavaReplaced():
				replaced = append(replaced, m.Name)
			case v.Process == nil || v.Process.Maps == 0:
				warnings = append(warnings, fmt.Sprintf("cannot check the JVM of %s on %s: /proc/%d/maps is unreadable", v.Unit, m.Name, v.PID))
			}
		}
	}
	return replaced, warnings, err
}
