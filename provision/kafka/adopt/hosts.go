package adopt

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// hostName matches names that are safe to pass to a DNS lookup.
var hostName = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9._-]{0,252}[A-Za-z0-9])?$`)

// sameHost reports whether two names resolve to the same host on the given machine.
func (j *evaluator) sameHost(machine, a, b string) bool {
	return strings.EqualFold(a, b) || slices.ContainsFunc(j.resolved(machine, a), func(ip string) bool {
		return slices.Contains(j.resolved(machine, b), ip)
	})
}

// sameMachine is like sameHost, but also accepts a machine's own name that resolves to a loopback address
// there, as in Debian's /etc/hosts (127.0.1.1).
func (j *evaluator) sameMachine(machine, a, b string) bool {
	own := func(name string) bool {
		return j.loopback(machine, name) || slices.ContainsFunc(j.resolved(machine, name), func(ip string) bool {
			return slices.Contains(j.machines[machine].LocalAddresses, ip)
		})
	}
	return j.sameHost(machine, a, b) || own(a) && own(b) && (j.loopback(machine, a) || j.loopback(machine, b))
}

// loopback reports whether a name resolves only to loopback addresses on the given machine.
func (j *evaluator) loopback(machine, name string) bool {
	all := j.resolved(machine, name)
	return len(all) > 0 && !slices.ContainsFunc(all, func(ip string) bool {
		parsed, err := netip.ParseAddr(ip)
		return err != nil || !parsed.IsLoopback()
	})
}

// resolved returns the addresses that a name resolves to on the given machine. An IP address resolves to
// itself.
func (j *evaluator) resolved(machine, name string) []string {
	if ip := addresses(name); len(ip) > 0 {
		return ip
	}
	return strings.Fields(j.machines[machine].Names[name])
}
