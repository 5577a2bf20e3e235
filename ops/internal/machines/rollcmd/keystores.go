package rollcmd

import (
	"fmt"
	"slices"

	"weir/ops/internal/inspect/status"
)

// skipCurrent returns the pending machines whose nodes must restart to load a certificate or a trust store, and records the
// others in Spared. That includes a trust store that may have changed, because only a restart makes its state known.
func (p *Part) skipCurrent(pending []string, nodes []status.RaftCertificate, listeners []status.TLSListener) (left []string) {
	for _, m := range pending {
		due := func(n status.RaftCertificate) bool {
			return n.Machine == m && n.Unit == p.Unit && (n.RestartReason != "" || n.Report().TrustUnknown)
		}
		outdated := func(l status.TLSListener) bool { return l.Machine == m && l.Unit == p.Unit && l.RestartReason() != "" }
		if slices.ContainsFunc(nodes, due) || slices.ContainsFunc(listeners, outdated) {
			left = append(left, m)
		} else {
			p.Spared = append(p.Spared, m)
		}
	}
	return left
}

// unresolved describes the skipped nodes whose restart deadline is unknown, or is close although no renewed certificate is installed.
func (p *Part) unresolved(nodes []status.RaftCertificate) (warnings []string) {
	for _, n := range nodes {
		switch {
		case n.Unit != p.Unit || !slices.Contains(p.Spared, n.Machine):
		case n.Report().Unreadable():
			warnings = append(warnings, fmt.Sprintf("cannot read the key store of %s on %s", n.Unit, n.Machine))
		case n.Overdue:
			warnings = append(warnings, fmt.Sprintf("the certificate of %s on %s has not been renewed: %s", n.Unit, n.Machine, n.Report().Expiry()))
		}
	}
	return warnings
}

// unresolvedListeners describes the listeners whose certificates are unknown, or need more than a restart.
func (p *Part) unresolvedListeners(listeners []status.TLSListener) (warnings []string) {
	for _, l := range listeners {
		switch {
		case l.Unit != p.Unit || !slices.Contains(p.began.Wanted, l.Machine) || l.RestartReason() != "":
		case l.Served == nil:
			warnings = append(warnings, fmt.Sprintf("%s: listener %s did not present a certificate: %v", l.Machine, l.Name, l.Err))
		case l.Defect() != "":
			warnings = append(warnings, l.Machine+": "+l.Defect())
		case l.Overdue():
			warnings = append(warnings, l.Machine+": "+l.Expiry()+", and has not been renewed")
		}
	}
	return warnings
}
