package spark

import (
	"context"
	"fmt"
	"strings"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/spark"
)

// Status describes the master and its workers, as reported by the master.
type Status struct {
	URL string `json:"url"`
	// Error explains why the query to the master failed. If it is set, the other fields hold no data from the
	// master.
	Error string `json:"error,omitempty"`
	// Unregistered lists the machines whose worker is not registered with the master.
	Unregistered []string `json:"unregistered"`
	// Processors is the total number of cores on live workers. Used is the number allocated to jobs.
	Processors int `json:"processors"`
	Used       int `json:"used"`
}

// Query queries the Spark master. It returns nil if the cluster has no Spark.
func Query(ctx context.Context, s *opsconn.Session) *Status {
	if s.Cluster.Spark == nil {
		return nil
	}
	spec := spark.SpecFromInventory(s.Cluster)
	found := &Status{URL: spec.URL(), Unregistered: []string{}}
	view, err := spark.FetchView(ctx, s.On(spec.Master), spec.MasterConsole())
	if err != nil {
		found.Error = err.Error()
		return found
	}
	for _, n := range spec.Nodes {
		if spec.Lost(view, n.Machine) {
			found.Unregistered = append(found.Unregistered, n.Machine)
		}
	}
	for _, w := range view.Workers {
		if w.State == spark.Alive {
			found.Processors, found.Used = found.Processors+w.Cores, found.Used+w.CoresUsed
		}
	}
	return found
}

// String summarizes Spark in one line.
func (s Status) String() string {
	switch {
	case s.Error != "":
		return "Spark " + s.URL + ": " + table.Clean(s.Error)
	case len(s.Unregistered) > 0:
		return fmt.Sprintf("Spark %s, workers not registered: %s", s.URL, table.Clean(strings.Join(s.Unregistered, ", ")))
	}
	return fmt.Sprintf("Spark %s, %d of %d cores in use", s.URL, s.Used, s.Processors)
}

// Table returns nil, because the summary is complete.
func (Status) Table(table.Style) *table.Table { return nil }

// Unavailable lists the workers that are not registered.
func (s Status) Unavailable() (all []string) {
	for _, machine := range s.Unregistered {
		all = append(all, "Spark worker on "+machine)
	}
	return all
}
