package connect

import (
	"context"
	"errors"
	"maps"
	"slices"

	"weir/ops/internal/inspect/verify/report"
	"weir/provision/connect/rest"
)

// sources tracks the connectors that had no connection to their database at the start of the check.
type sources struct {
	view    rest.View
	waiting []string
}

func watchSources(v rest.View) *sources {
	s := &sources{view: v}
	for _, c := range v.Connectors {
		if c.Disconnected() {
			s.waiting = append(s.waiting, c.Name)
		}
	}
	return s
}

// poll returns a finding for each connector that has not been seen connected since.
func (s *sources) poll(ctx context.Context, workers *rest.Client) (all []report.Finding) {
	if len(s.waiting) == 0 && len(s.view.Unmeasured) == 0 {
		return nil
	}
	if v := workers.View(ctx); v.Err == nil {
		s.view, s.waiting = v, slices.DeleteFunc(s.waiting, func(name string) bool { return connected(v, name) })
		s.waiting = slices.Compact(slices.Sorted(slices.Values(append(s.waiting, watchSources(v).waiting...))))
	}
	for _, name := range s.waiting {
		all = append(all, finding(name, "a connection", "connector %s is RUNNING but is not connected to its database", name))
	}
	return all
}

// connected reports whether all of a connector's tasks are running, and their workers report no missing connection.
func connected(v rest.View, name string) bool {
	c, _ := v.Connector(name)
	return !slices.ContainsFunc(c.Tasks, func(t rest.Task) bool {
		return t.Disconnected || t.State != rest.Running || v.Unhealthy[t.Machine] != nil || v.Unmeasured[t.Machine] != nil
	})
}

// unmeasured returns a finding for each worker that did not report the connections of its source tasks.
func unmeasured(v rest.View) (all []report.Finding) {
	for _, name := range slices.Sorted(maps.Keys(v.Unmeasured)) {
		f := report.Unchecked(name, "whether the Connect worker's sources are connected", v.Unmeasured[name])
		f.Next = "`ops logs " + name + " --service connect`"
		if errors.Is(v.Unmeasured[name], rest.ErrNoMetrics) {
			f.Next, f.Persistent = report.Repair, true
		}
		all = append(all, f)
	}
	return all
}
