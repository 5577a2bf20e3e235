package monitoring

import (
	"context"
	"fmt"

	"weir/ops/internal/connection"
	"weir/ops/internal/ui/table"
	"weir/provision/monitoring"
	"weir/provision/phrase"
)

// Status describes the firing alerts.
type Status struct {
	// Prometheus is the address of the Prometheus server, as host:port.
	Prometheus string `json:"prometheus"`
	// Error explains why the query to Prometheus failed. If it is set, there is no alert data.
	Error string `json:"error,omitempty"`
	// ExporterDown is true if the exporter is stopped or crash-looping. Most alerts depend on its
	// metrics and cannot fire then.
	ExporterDown bool `json:"exporterDown,omitempty"`
	monitoring.Report
}

// Query queries the cluster's Prometheus server for alerts, and leaves ExporterDown unset. It returns nil if the
// cluster has no monitoring.
func Query(ctx context.Context, s *connection.Session) *Status {
	if s.Cluster.Monitoring == nil {
		return nil
	}
	m := &Status{Prometheus: s.Cluster.Monitoring.Address}
	var err error
	if m.Report, err = monitoring.FetchAlerts(ctx, s, m.Prometheus); err != nil {
		m.Error = err.Error()
	}
	for i, f := range m.Firing { // mark the commands, so that every output format adds the stack to them
		if f.Next != "" {
			m.Firing[i].Next = "`" + f.Next + "`"
		}
	}
	return m
}

// DaysUntilFull returns the number of days until each broker's first disk is full, by machine. It is empty if the
// cluster has no Prometheus server or the query fails.
func DaysUntilFull(ctx context.Context, s *connection.Session) map[string]float64 {
	if s.Cluster.Monitoring == nil {
		return nil
	}
	days, _ := monitoring.UntilFull(ctx, s, s.Cluster.Monitoring.Address) // Query reports an unreachable Prometheus
	return days
}

// String summarizes the alerts in one line.
func (m Status) String() string {
	if m.Error != "" {
		return "cannot query alerts: " + table.Clean(m.Error)
	}
	if m.ExporterDown {
		return fmt.Sprintf("most alerts cannot fire because the exporter is stopped or crash-looping: http://%s%s", m.Prometheus, monitoring.ConsolePath)
	}
	return fmt.Sprintf("%s, %d firing: http://%s%s", phrase.Count(m.Alerts, "alert"), len(m.Firing), m.Prometheus, monitoring.ConsolePath)
}

// Table lists the firing alerts. It returns nil if no alert is firing.
func (m Status) Table(style table.Style) *table.Table {
	if len(m.Firing) == 0 {
		return nil
	}
	t := &table.Table{Style: style}
	t.Head("ALERT", "SEVERITY", "DESCRIPTION", "NEXT STEP")
	for _, f := range m.Firing {
		t.BadRow(f.Name, f.Severity, f.Means, f.Next)
	}
	return t
}

// Unavailable returns nil, because the machines' services already cover Prometheus and the exporters.
func (Status) Unavailable() []string { return nil }
