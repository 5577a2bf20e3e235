package reassign

import (
	"slices"

	"weir/provision/kafka/procedure/demotion"
)

// spreadLeads balances the preferred leaders by reordering replicas, which moves no data.
func (l *layout) spreadLeads() { l.spreadLeadsOf(l.parts, l.fixed) }

// spreadLost balances the preferred leaders of the topics that lose one to a removed broker.
func (l *layout) spreadLost() {
	for _, t := range l.topics {
		if slices.ContainsFunc(t.parts, func(p *part) bool { return !slices.Contains(l.targets, p.from[0]) }) {
			l.spreadLeadsOf(t.parts, nil)
		}
	}
}

// spreadLeadsOf balances the preferred leaders of some partitions among the brokers that are not demoted.
func (l *layout) spreadLeadsOf(parts []*part, fixed []demotion.Choice) {
	choices := make([]demotion.Choice, len(parts))
	for i, p := range parts {
		candidates, _ := l.splitDemoted(p.to)
		if len(candidates) == 0 {
			candidates = p.to[:1]
		}
		choices[i] = demotion.Choice{Topic: p.Topic, Brokers: candidates}
	}
	demotion.Spread(slices.Concat(choices, fixed))
	for i, p := range parts {
		l.changeLeader(p, choices[i].Brokers[0])
		p.to = slices.Concat(l.splitDemoted(p.to))
	}
}
