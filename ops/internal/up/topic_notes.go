package up

import (
	"context"

	"weir/ops/internal/components"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/up/plan"
	"weir/provision/inventory"
	"weir/provision/network"
)

// noteTopics shows the components' notes about the topics that a plan removes or creates.
func (a commands) noteTopics(ctx context.Context, d plan.Document) {
	topics := map[plan.Action][]string{}
	for _, one := range d.Resources {
		if one.Type == "Topic" {
			topics[one.Action] = append(topics[one.Action], one.Name)
		}
	}
	removed, created := append(topics[plan.Remove], topics[plan.Replace]...), topics[plan.Create]
	p, err := a.Project()
	if err != nil || len(removed)+len(created) == 0 || !p.State(a.Stack).Deployed() {
		return
	}
	s, err := a.UnverifiedSession(ctx)
	if err != nil {
		return // the notes are optional, and the update reports an unreadable state
	}
	defer s.Close()
	for _, note := range components.TopicNotes(ctx, s, removed, created) {
		a.Console.Note(note)
	}
}

// ReviewForPulumi returns the components' notes about a change, for the provider.
func ReviewForPulumi(ctx context.Context, n *network.Network, applied, declared inventory.Cluster) []string {
	s, err := opsconn.Open(ctx, applied, opsconn.Options{Network: n})
	if err != nil {
		return []string{"cannot check how the change affects the backups: " + err.Error()}
	}
	defer s.Close()
	notes := components.TopicNotes(ctx, s, topicsOnlyIn(applied, declared), topicsOnlyIn(declared, applied))
	return append(notes, components.JobWarnings(ctx, s, declared)...)
}

func topicsOnlyIn(c, other inventory.Cluster) (names []string) {
	known := map[string]bool{}
	for _, t := range other.Topics {
		known[t.Name] = true
	}
	for _, t := range c.Topics {
		if !known[t.Name] {
			names = append(names, t.Name)
		}
	}
	return names
}
