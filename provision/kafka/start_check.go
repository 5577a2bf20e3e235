package kafka

import (
	"weir/provision/kafka/startcheck"
	"weir/provision/machine"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
)

// Limits for [Spec.StartWaitSeconds].
const (
	// minStartWait outlasts the session of a crashed broker, before whose end no other broker can take over.
	minStartWait = 30
	maxStartWait = 7 * 24 * 60 * 60
)

// checksStarts reports whether the nodes get the start check. A plain cluster stays as the article has it, and Kafka 0.8 has no admin client.
func (s Spec) checksStarts() bool { return !s.Plain && s.version().Features.Has(AdminProtocol) }

// addStartCheck adds the start check of a node with the given unit to the state of its machine.
func (s Spec) addStartCheck(state *machine.State, n Node, unit systemd.Service) {
	if !s.checksStarts() {
		return
	}
	check := startcheck.Node{Unit: n.Unit(), Command: unit.Command, Release: s.Release.Link(), Dir: s.Layout.ConfigDir}
	if n.IsBroker() {
		check.Broker = &startcheck.Broker{ZooKeeperMode: s.Phase() < Migrated, WaitSeconds: s.StartWaitSeconds}
		if len(s.loginFiles()) > 0 {
			check.Broker.Login = s.loginFile()
		}
		for _, b := range s.Brokers {
			if b.ID != n.ID {
				check.Broker.Peers = append(check.Broker.Peers, s.adminAddress(s.BrokerNode(b)))
			}
		}
	}
	check.AddTo(state)
}

func validateStartWait(s Spec, p *problem.List) {
	switch n := s.StartWaitSeconds; {
	case n == 0:
	case n != startcheck.Forever && (n < minStartWait || n > maxStartWait):
		p.Add("startWaitSeconds", "invalid value %d: must be between %d and %d seconds, or %d for no limit", n, minStartWait, maxStartWait, startcheck.Forever)
	case !s.checksStarts():
		p.Add("startWaitSeconds", "has no effect with plain or with Kafka 0.8, whose brokers start unchecked; remove it")
	}
}
