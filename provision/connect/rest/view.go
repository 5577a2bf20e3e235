package rest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// The states of connectors and tasks.
const (
	Running    = "RUNNING"
	Paused     = "PAUSED"
	Stopped    = "STOPPED"
	Failed     = "FAILED"
	Unassigned = "UNASSIGNED"
	Restarting = "RESTARTING"
)

// ClassKey is the setting that names a connector's class.
const ClassKey = "connector.class"

// ErrNoWorker means that all workers are down or unhealthy.
var ErrNoWorker = errors.New("no Connect worker is healthy")

// View is the state of a Connect cluster.
type View struct {
	// Unhealthy holds the reason for each machine whose worker is down or is not part of the cluster.
	Unhealthy map[string]error
	// Unmeasured holds the reason for each healthy worker that did not report whether its source tasks are connected.
	Unmeasured map[string]error
	// Connectors is sorted by name. If Err is set, it is unknown.
	Connectors []Connector
	Err        error
}

// Connector is a connector with its tasks.
type Connector struct {
	Name string `json:"name"`
	// Type is source or sink. It is unknown if the connector's class is not installed.
	Type string `json:"type"`
	// Config holds references instead of secrets.
	Config map[string]string `json:"config"`
	Status
	Tasks []Task `json:"tasks"`
}

// Status is the last state that a connector or task reported. It stays RUNNING if its worker dies.
type Status struct {
	// State is RUNNING, PAUSED, STOPPED, FAILED, UNASSIGNED or RESTARTING.
	State string `json:"state"`
	// Machine is the machine of its worker, or the worker's address if that worker is not declared.
	Machine string `json:"machine"`
	// Trace is the stack trace of a failure, without secrets.
	Trace string `json:"trace,omitempty"`

	classMissing bool
}

// Task is one of a connector's tasks.
type Task struct {
	ID int `json:"id"`
	Status
	// Disconnected is true for a RUNNING task of Debezium that has no connection to its database.
	Disconnected bool `json:"disconnected,omitempty"`
}

// Moving reports whether the connector or task is between two workers or two runs.
func (s Status) Moving() bool { return s.State == Unassigned || s.State == Restarting }

// Cause returns the root cause of a failure in one line.
func (s Status) Cause() string {
	const marker = "\nCaused by: "
	if i := strings.LastIndex(s.Trace, marker); i >= 0 {
		return Summarize(s.Trace[i+len(marker):])
	}
	return cmp.Or(Summarize(s.Trace), "no reason was reported")
}

// Title names a result of [Connector.Instances] in a message.
func (t Task) Title(connector string) string {
	if t.ID < 0 {
		return "connector " + connector
	}
	return fmt.Sprintf("task %d of connector %s", t.ID, connector)
}

// Instances returns the connector itself, with the ID -1, followed by its tasks.
func (c Connector) Instances() []Task { return append([]Task{{ID: -1, Status: c.Status}}, c.Tasks...) }

// Failure returns the cause of the first failure of the connector or its tasks, or "" if nothing has failed.
func (c Connector) Failure() string {
	for _, i := range c.Instances() {
		if i.State == Failed {
			return i.Cause()
		}
	}
	return ""
}

// ClassMissing reports whether the connector failed because one of its classes is not installed.
func (c Connector) ClassMissing() bool {
	return slices.ContainsFunc(c.Instances(), func(i Task) bool { return i.State == Failed && i.classMissing })
}

func reportsMissingClass(message string) bool {
	return strings.Contains(message, "Failed to find any class") || strings.Contains(message, "could not be found") || strings.Contains(message, "ClassNotFoundException")
}

// Connector returns the named connector.
func (v View) Connector(name string) (_ Connector, exists bool) {
	i := slices.IndexFunc(v.Connectors, func(c Connector) bool { return c.Name == name })
	if i < 0 {
		return Connector{}, false
	}
	return v.Connectors[i], true
}

// View checks the health of all workers, and lists the connectors as a healthy worker sees them. That worker also
// gets the next request.
func (c *Client) View(ctx context.Context) View {
	v := View{Unhealthy: map[string]error{}, Unmeasured: map[string]error{}, Err: ErrNoWorker}
	results := parallel.Map(c.workers, func(w Worker) error { return c.checkHealth(ctx, w) })
	for i, w := range c.workers {
		switch {
		case results[i] != nil:
			v.Unhealthy[w.Machine] = results[i]
		case v.Err != nil:
			v.Connectors, v.Err = c.list(ctx, w)
			c.prefer(i)
		}
	}
	if len(v.Unhealthy) == len(c.workers) {
		v.Err = fmt.Errorf("%w; %s: %w", v.Err, c.workers[0].Machine, results[0])
	}
	c.markDisconnected(ctx, &v)
	return v
}

func (c *Client) checkHealth(ctx context.Context, w Worker) error {
	err := c.read(ctx, w, "/health", nil)
	if IsNotFound(err) { // a worker opens its port before it registers its endpoints
		return errors.New("the worker is still starting (HTTP 404)")
	}
	return err
}

func (c *Client) read(ctx context.Context, w Worker, path string, into any) error {
	ctx, cancel := timeout.Limit(ctx, readTimeout)
	defer cancel()
	return c.send(ctx, w, http.MethodGet, path, nil, into)
}

// reported is the state of a connector or task in a response.
type reported struct {
	ID           int
	State, Trace string
	Worker       string `json:"worker_id"`
}

func (c *Client) list(ctx context.Context, w Worker) ([]Connector, error) {
	var response map[string]struct {
		Info struct {
			Type   string
			Config map[string]string
			Tasks  []struct{ Task int }
		}
		Status struct {
			Connector reported
			Tasks     []reported
		}
	}
	if err := c.read(ctx, w, "/connectors?expand=status&expand=info", &response); err != nil {
		return nil, fmt.Errorf("list the connectors on %s: %w", w.Machine, err)
	}
	all := []Connector{}
	for _, name := range slices.Sorted(maps.Keys(response)) {
		r := response[name]
		one := Connector{Name: name, Type: r.Info.Type, Config: r.Info.Config, Status: c.status(r.Status.Connector), Tasks: []Task{}}
		for _, configured := range r.Info.Tasks { // the statuses omit new tasks, and may include removed ones
			var task reported
			if i := slices.IndexFunc(r.Status.Tasks, func(t reported) bool { return t.ID == configured.Task }); i >= 0 {
				task = r.Status.Tasks[i]
			}
			one.Tasks = append(one.Tasks, Task{ID: configured.Task, Status: c.status(task)})
		}
		all = append(all, one)
	}
	c.redactTraces(ctx, w, all)
	return all, nil
}

func (c *Client) status(r reported) Status {
	s := Status{State: cmp.Or(r.State, Unassigned), Machine: r.Worker, Trace: r.Trace, classMissing: reportsMissingClass(r.Trace)}
	if i := slices.IndexFunc(c.workers, func(w Worker) bool { return w.Address == r.Worker || slices.Contains(w.FormerAddresses, r.Worker) }); i >= 0 {
		s.Machine = c.workers[i].Machine
	}
	return s
}
