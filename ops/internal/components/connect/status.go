package connect

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/connect/rest"
	"weir/provision/message/phrase"
)

// Status describes the workers and their connectors.
type Status struct {
	Workers []Worker `json:"workers"`
	// Error explains why the connectors are unknown.
	Error      string      `json:"error,omitempty"`
	Connectors []Connector `json:"connectors"`
}

// Worker is the status of one declared worker.
type Worker struct {
	Machine string `json:"machine"`
	// Error explains why the worker is unhealthy. It is omitted for a healthy worker.
	Error string `json:"error,omitempty"`
}

// Connector summarizes a connector and its tasks.
type Connector struct {
	Name string `json:"name"`
	// Type is source, sink or unknown.
	Type string `json:"type"`
	// State is RUNNING, PAUSED, STOPPED, FAILED, UNASSIGNED or RESTARTING. It is FAILED if any task has failed, and
	// UNASSIGNED if any task is waiting for a worker or belongs to an unhealthy one.
	State        string `json:"state"`
	Tasks        int    `json:"tasks"`
	RunningTasks int    `json:"runningTasks"`
	// Machines lists the machines that run its tasks.
	Machines []string `json:"machines"`
	// Failure is the cause of its first failure.
	Failure string `json:"failure,omitempty"`
	// Disconnected is true if a task of Debezium is RUNNING, but has no connection to its database.
	Disconnected bool `json:"disconnected,omitempty"`
}

// Description describes one connector.
type Description struct {
	rest.Connector
	// Declared is false if the connector was not created by weir.
	Declared bool `json:"declared"`
	// Offsets holds the committed offsets. If they are unknown, OffsetsError explains why.
	Offsets      []rest.Offset `json:"offsets"`
	OffsetsError string        `json:"offsetsError,omitempty"`
}

// Query queries the workers. It returns nil if the cluster has no workers.
func Query(ctx context.Context, s *opsconn.Session) *Status {
	if s.Cluster.Connect == nil {
		return nil
	}
	return StatusOf(s.Cluster.Connect.Workers, Client(s).View(ctx))
}

// StatusOf summarizes a view of the given workers.
func StatusOf(workers []string, v rest.View) *Status {
	found := &Status{Connectors: []Connector{}}
	for _, name := range workers {
		w := Worker{Machine: name}
		if err := v.Unhealthy[name]; err != nil {
			w.Error = err.Error()
		}
		found.Workers = append(found.Workers, w)
	}
	if v.Err != nil {
		found.Error = v.Err.Error()
	}
	for _, c := range v.Connectors {
		found.Connectors = append(found.Connectors, summarize(c, v))
	}
	return found
}

func summarize(c rest.Connector, v rest.View) Connector {
	s := Connector{Name: c.Name, Type: c.Type, State: c.State, Tasks: len(c.Tasks), Machines: []string{}, Failure: c.Failure(), Disconnected: c.Disconnected()}
	for _, i := range c.Instances() {
		switch {
		case i.Moving() || v.Unhealthy[i.Machine] != nil:
			s.State = rest.Unassigned
		case i.ID >= 0 && i.State == rest.Running:
			s.RunningTasks++
			fallthrough
		case i.ID >= 0:
			s.Machines = append(s.Machines, i.Machine)
		}
	}
	if s.Failure != "" {
		s.State = rest.Failed
	}
	slices.Sort(s.Machines)
	s.Machines = slices.Compact(s.Machines)
	return s
}

// String summarizes the Connect cluster in one line.
func (s Status) String() string { return "Kafka Connect: " + s.counts() }

func (s Status) counts() string {
	if s.Error != "" {
		return table.Clean(s.Error)
	}
	running := slices.DeleteFunc(slices.Clone(s.Connectors), func(c Connector) bool { return c.State != rest.Running })
	text := fmt.Sprintf("%d of %s healthy, %d of %s running", len(s.Workers)-len(s.Unavailable()), phrase.Count(len(s.Workers), "worker"),
		len(running), phrase.Count(len(s.Connectors), "connector"))
	if disconnected := slices.DeleteFunc(running, func(c Connector) bool { return !c.Disconnected }); len(disconnected) > 0 {
		text += fmt.Sprintf(", %d without a database connection", len(disconnected))
	}
	return text
}

// StateLabel returns the state of a connector or task for a table.
func StateLabel(state string, disconnected bool) string {
	if disconnected {
		return state + " (disconnected)"
	}
	return state
}

// Table lists the connectors. It is nil if the cluster has no connectors.
func (s Status) Table(style table.Style) *table.Table {
	if len(s.Connectors) == 0 {
		return nil
	}
	t := &table.Table{Style: style}
	t.Head("CONNECTOR", "TYPE", "STATE", "TASKS", "MACHINES")
	for _, c := range s.Connectors {
		row := t.Row
		if c.State == rest.Failed || c.State == rest.Unassigned || c.Disconnected {
			row = t.BadRow
		}
		row(c.Name, c.Type, StateLabel(c.State, c.Disconnected), fmt.Sprintf("%d/%d", c.RunningTasks, c.Tasks), cmp.Or(strings.Join(c.Machines, ", "), "-"))
	}
	return t
}

// Unavailable lists the workers that are unhealthy.
func (s Status) Unavailable() (all []string) {
	for _, w := range s.Workers {
		if w.Error != "" {
			all = append(all, "Connect worker on "+w.Machine)
		}
	}
	return all
}
