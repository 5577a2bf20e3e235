package up

import (
	"context"
	"slices"

	"weir/ops/internal/components"
	"weir/ops/internal/up/plan"
)

// noteRemovedTopics shows the components' notes about the topics that the plan removes.
func (r *run) noteRemovedTopics(ctx context.Context) {
	var topics []string
	for _, one := range r.planned.Resources {
		if one.Type == "Topic" && slices.Contains([]plan.Action{plan.Remove, plan.Replace}, one.Action) {
			topics = append(topics, one.Name)
		}
	}
	if len(topics) == 0 {
		return
	}
	s, err := r.UnverifiedSession(ctx)
	if err != nil {
		return // the notes are optional, and the update reports an unreadable state
	}
	defer s.Close()
	for _, note := range components.DeletionNotes(ctx, s, topics...) {
		r.Console.Note(note)
	}
}
