package model

import "slices"

// BadSetting is a static setting with which a broker registers, but fetches from no leader if its value is 1.
const BadSetting = "replica.socket.receive.buffer.bytes"

// RequestLimit is a static setting with which a broker follows its leaders, but serves no request about its replicas if
// its value is 100.
const RequestLimit = "socket.request.max.bytes"

func (c *config) rejectsRequests() bool { return c.settings[RequestLimit] == "100" }

func (c *config) hasBadSetting() bool { return c.settings[BadSetting] == "1" }

// isStuck reports whether a broker may stop without a full ISR: it does not fetch, or has only just begun to, and all
// other replicas of its partitions are in sync.
func (s *state) isStuck(n *node) bool {
	nodes, stuck := s.nodes(), false
	for _, p := range s.cluster.partitions {
		if !slices.Contains(p.replicas, n.id) {
			continue
		}
		if len(without(p.isr, n.id)) < len(p.replicas)-1 {
			return false
		}
		if leader := s.broker(p.leader, nodes); leader != nil && !slices.Contains(p.isr, n.id) {
			stuck = stuck || !s.fetches(n, leader) || s.now.Sub(n.machine.lagsUntil) < detectionDelay
		}
	}
	return stuck
}
