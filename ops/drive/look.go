package drive

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/auto/events"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
)

// Resource is a resource as a look found it.
type Resource struct {
	// Type is its last part, "Kafka"; Name is the resource's own.
	Type, Name string
	// Gone says that it is not there any more.
	Gone bool
	// Outputs holds the outputs that the provider read. The engine masks secrets.
	Outputs map[string]any
}

// Look asks the provider how every resource is, and saves nothing. The
// resources are in the order of their types and names.
func (s *Stack) Inspect(ctx context.Context, watch Observer) ([]Resource, error) {
	return s.refresh(ctx, inspectOperation, watch)
}

// Refresh is like Look, and also stores what it finds in the state.
func (s *Stack) Refresh(ctx context.Context, watch Observer) ([]Resource, error) {
	return s.refresh(ctx, refreshOperation, watch)
}

func (s *Stack) refresh(ctx context.Context, op operation, watch Observer) ([]Resource, error) {
	if !s.Exists() {
		return nil, s.noStackError()
	}
	var found refreshCollector
	_, err := s.run(ctx, op, found.observer(watch))
	return found.sorted(), err
}

// looked collects the resources that a refresh has read. The engine tells of each
// as of a step: "same", "update" or "delete".
type refreshCollector struct{ all []Resource }

// and returns an observer that collects events, and passes them to another one, which may be
// nil.
func (l *refreshCollector) observer(watch Observer) Observer {
	return func(e events.EngineEvent) {
		if out := e.ResOutputsEvent; out != nil {
			l.add(out.Metadata)
		}
		if watch != nil {
			watch(e)
		}
	}
}

func (l *refreshCollector) add(m apitype.StepEventMetadata) {
	if strings.HasPrefix(m.Type, "pulumi:") { // the engine's own
		return
	}
	r := Resource{Type: m.Type[strings.LastIndexByte(m.Type, ':')+1:], Name: m.URN[strings.LastIndexByte(m.URN, ':')+1:]}
	if r.Gone = m.Op == apitype.OpDelete || m.New == nil; !r.Gone {
		r.Outputs, _ = masked(m.New.Outputs).(map[string]any)
	}
	l.all = append(l.all, r)
}

// masked returns a value with a word in place of each secret, of which the engine shows an object with its signature.
func masked(value any) any {
	switch v := value.(type) {
	case map[string]any:
		if _, hidden := v[resource.SigKey]; hidden {
			return "[secret]"
		}
		v = maps.Clone(v)
		for key, item := range v {
			v[key] = masked(item)
		}
		return v
	case []any:
		v = slices.Clone(v)
		for i, item := range v {
			v[i] = masked(item)
		}
		return v
	}
	return value
}

func (l *refreshCollector) sorted() []Resource {
	slices.SortFunc(l.all, func(a, b Resource) int {
		return strings.Compare(a.Type+" "+a.Name, b.Type+" "+b.Name)
	})
	return l.all
}
