package up

import (
	"context"

	"weir/ops/internal/components"
	"weir/ops/internal/up/plan"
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
