package verify

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/remote"
)

// evalStaleAddress reports a Kafka node whose host name has moved to another address since it started. Kafka resolves
// the name only when it binds its listeners.
func evalStaleAddress(c inventory.Cluster, s status.Machine, u status.Service, port int) []report.Finding {
	if _, err := netip.ParseAddr(s.Address); err == nil {
		return nil
	}
	var role, only string
	switch u.Component {
	case inventory.KafkaService:
		role, only = "broker", s.Name
	case inventory.ControllerService: // the machine's name could also select a broker
		role, only = "controller", fmt.Sprint(c.Kafka.Controllers.Members[s.Name])
	default:
		return nil
	}
	found, stale := s.Network.Misbound(s.Address, port)
	if !stale {
		return nil
	}
	return []report.Finding{{
		Kind: report.StaleAddress, Machine: s.Name, Cause: true, Persistent: true,
		Found:    fmt.Sprintf("the %s listens on %s, but %s is now %s", role, found.Bound, s.Address, found.Wanted),
		Expected: "a listener on " + found.Wanted.String(),
		Next:     "`ops roll --only " + remote.Quote(only) + "`",
	}}
}

// explainUnreachable returns a finding if an unreachable address of an external listener is one of its machine's own,
// to which the listener is not bound.
func (c *checker) explainUnreachable(ctx context.Context, to route) []report.Finding {
	states, _ := c.states(ctx, time.Time{}) // checkMachines reports the error
	i := slices.IndexFunc(states, func(s status.Machine) bool { return s.Name == to.machine })
	if i < 0 {
		return nil
	}
	return evalExternalBinding(states[i], to)
}

func evalExternalBinding(s status.Machine, to route) []report.Finding {
	host, port, _ := net.SplitHostPort(to.address)
	if port != strconv.Itoa(to.listener.Port) { // something else forwards the traffic
		return nil
	}
	if _, stale := s.Network.Misbound(s.Address, to.listener.Port); stale { // see evalStaleAddress
		return nil
	}
	found, misbound := s.Network.Misbound(host, to.listener.Port)
	if !misbound {
		return nil
	}
	wildcard := "0.0.0.0"
	if found.Wanted.Is6() {
		wildcard = `"::"`
	}
	return []report.Finding{{
		Machine: s.Name, Cause: true, Persistent: true, Tolerated: true,
		Found: fmt.Sprintf("listener %s is bound to %s, but advertises %s, which is another address of the machine",
			to.listener.Name, found.Bound, to.address),
		Expected: "a listener on " + found.Wanted.String(),
		Next:     "set bind: " + wildcard + " on the listener in the stack file, and run " + report.Up,
	}}
}
