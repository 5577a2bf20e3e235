package adopt

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// hostName is a name that may be asked for; an address is none.
var hostName = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9._-]{0,252}[A-Za-z0-9])?$`)

// sameHost says that two names are one host's, as a machine sees them.
func (j *evaluator) sameHost(machine, a, b string) bool {
	return strings.EqualFold(a, b) || slices.ContainsFunc(j.resolved(machine, a), func(ip string) bool {
		return slices.Contains(j.resolved(machine, b), ip)
	})
}

// sameMachine also says so where one of the names is the machine's own and a loopback address
// there, as Debian's /etc/hosts has it (127.0.1.1).
func (j *evaluator) sameMachine(machine, a, b string) bool {
	own := func(name string) bool {
		return j.loopback(machine, name) || slices.ContainsFunc(j.resolved(machine, name), func(ip string) bool {
			return slices.Contains(j.machines[machine].Own, ip)
		})
	}
	return j.sameHost(machine, a, b) || own(a) && own(b) && (j.loopback(machine, a) || j.loopback(machine, b))
}

// loopback says that a machine reaches only itself at a name.
func (j *evaluator) loopback(machine, name string) bool {
	all := j.resolved(machine, name)
	return len(all) > 0 && !slices.ContainsFunc(all, func(ip string) bool {
		parsed, err := netip.ParseAddr(ip)
		return err != nil || !parsed.IsLoopback()
	})
}

// resolved returns the addresses of a name, or an address itself, as a machine sees them.
func (j *evaluator) resolved(machine, name string) []string {
	if ip := addresses(name); len(ip) > 0 {
		return ip
	}
	return strings.Fields(j.machines[machine].Names[name])
}
