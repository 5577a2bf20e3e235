package rest

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"weir/provision/remote/parallel"
)

// ErrNoMetrics means that a worker runs without weir's metrics endpoint.
var ErrNoMetrics = errors.New("it was installed without the metrics endpoint")

// sample is one value of the metrics endpoint.
type sample struct {
	Name   string
	Labels map[string]string
	Value  int64
}

// markDisconnected queries the metrics of the healthy workers that run source tasks.
func (c *Client) markDisconnected(ctx context.Context, v *View) {
	workers := slices.DeleteFunc(slices.Clone(c.workers), func(w Worker) bool { return v.Unhealthy[w.Machine] != nil || !v.runsSource(w.Machine) })
	type result struct {
		Samples []sample
		err     error
	}
	for i, r := range parallel.Map(workers, func(w Worker) (r result) {
		if r.err = c.read(ctx, w, "/weir/metrics", &r); IsNotFound(r.err) {
			r.err = ErrNoMetrics
		}
		return r
	}) {
		if r.err != nil {
			v.Unmeasured[workers[i].Machine] = r.err
		}
		for _, s := range r.Samples {
			if s.Name == "weir_connect_source_connected" && s.Value == 0 {
				one, _ := v.Connector(s.Labels["connector"])
				for j, task := range one.Tasks {
					if strconv.Itoa(task.ID) == s.Labels["task"] && task.Machine == workers[i].Machine && task.State == Running {
						one.Tasks[j].Disconnected = true
					}
				}
			}
		}
	}
}

func (v View) runsSource(machine string) bool {
	return slices.ContainsFunc(v.Connectors, func(c Connector) bool {
		return c.Type == "source" && slices.ContainsFunc(c.Tasks, func(t Task) bool { return t.Machine == machine && t.State == Running })
	})
}

// Disconnected reports whether any of the connector's tasks is running without a connection to its database.
func (c Connector) Disconnected() bool {
	return slices.ContainsFunc(c.Tasks, func(t Task) bool { return t.Disconnected })
}
