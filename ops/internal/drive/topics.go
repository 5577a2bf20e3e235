package drive

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"weir/ops/internal/drive/state"
)

// RecordTopicIDs updates the ids of the named topics in the state, so that the next refresh does not treat them as adopted. It ignores
// topics without a recorded id. currentID returns "" if it fails.
func (s *Stack) RecordTopicIDs(ctx context.Context, names []string, currentID func(name string) string) (unknown error) {
	ids := map[string]string{}
	saved, err := s.saved()
	for urn, name := range saved.IdentifiedTopics(s.Project.State(s.Name), s.Project.ClusterID(s.Name)) {
		if !slices.Contains(names, name) {
			continue
		}
		if ids[urn] = currentID(name); ids[urn] == "" {
			unknown = fmt.Errorf("no broker reported the id of topic %s", name)
		}
	}
	if len(ids) == 0 {
		return err
	}
	release, err := s.Store.Lock(ctx)
	if err != nil {
		return err
	}
	defer release()
	if _, err := s.Store.Edit(ctx, func(d state.Object) bool { return state.SetTopicIDs(d, ids) }); err != nil {
		return err
	}
	return errors.Join(unknown, s.Store.Saved(ctx))
}

// WatchTopicIDs returns an observer that sets found if a refresh reads a topic id that the state does not have now. It forwards the
// events to next, which may be nil.
func (s *Stack) WatchTopicIDs(found *bool, next Observer) Observer {
	recorded := s.State().TopicIDs()
	return func(e Event) {
		if out := e.ResOutputsEvent; out != nil && out.Metadata.New != nil {
			was, stored := recorded[out.Metadata.URN]
			id, _ := out.Metadata.New.Outputs[state.TopicIDOutput].(string)
			*found = *found || stored && id != "" && id != was
		}
		if next != nil {
			next(e)
		}
	}
}
