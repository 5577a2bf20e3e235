package policy

import (
	"context"
	"errors"
	"maps"
	"strings"
	"sync"
	"testing"

	"weir/provision/kafka"
	"weir/provision/machine"
)

// overrides maps topics to their topic-level min.insync.replicas, or to "".
type overrides struct {
	mu     sync.Mutex
	values map[string]string
}

func (o *overrides) Describe(_ context.Context, name string) (kafka.Topic, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch value, exists := o.values[name]; {
	case name == "failing":
		return kafka.Topic{}, errors.New("timed out")
	case exists:
		return kafka.Topic{Name: name, Config: map[string]string{kafka.MinISRKey: value}}, nil
	}
	return kafka.Topic{}, kafka.ErrNoTopic
}

func (o *overrides) Change(_ context.Context, name string, c kafka.TopicChange) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.values[name] = c.Set[kafka.MinISRKey]
	return nil
}

func TestRelaxTopics_OnlyLowersDeclaredOverrides(t *testing.T) {
	admin := &overrides{values: map[string]string{"lowered": "3", "raised": "1", "same": "2", "default": "", "undeclared": "3"}}
	var warnings, steps []string
	Change{
		TopicMinISR: map[string]int{"lowered": 2, "raised": 2, "same": 2, "default": 1, "new": 1, "failing": 1},
		Warn:        func(text string) { warnings = append(warnings, text) },
		OnEvent:     func(e machine.Event) { steps = append(steps, e.Step.Target) },
	}.relaxTopics(t.Context(), admin)
	if want := map[string]string{"lowered": "2", "raised": "1", "same": "2", "default": "", "undeclared": "3"}; !maps.Equal(admin.values, want) {
		t.Errorf("got %v, want %v", admin.values, want)
	}
	if len(steps) != 1 || len(warnings) != 1 || !strings.Contains(warnings[0], "topic failing") {
		t.Errorf("got steps for %q and the warnings %q, want one of each", steps, warnings)
	}
}
