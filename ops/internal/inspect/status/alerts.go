package status

import (
	"context"
	"fmt"

	"weir/ops/internal/connection"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/monitoring"
	"weir/provision/phrase"
)

// Monitoring describes the firing alerts.
type Monitoring struct {
	// Prometheus is the address of the Prometheus server, as host:port.
	Prometheus string `json:"prometheus"`
	// Error explains why the query to Prometheus failed. If it is set, there is no alert data.
	Error string `json:"error,omitempty"`
	// ExporterDown is true if the exporter is stopped or crash-looping. Most alerts depend on its
	// metrics and cannot fire then.
	ExporterDown bool `json:"exporterDown,omitempty"`
	monitoring.Report
}

// Alerts queries the cluster's Prometheus server for alerts. It returns nil if the cluster has no monitoring.
func Alerts(ctx context.Context, s *connection.Session) *Monitoring {
	m := queryAlerts(ctx, s)
	if m != nil && m.Error == "" {
		if host, err := s.Cluster.Machine(s.Cluster.Monitoring.Machine); err == nil {
			m.checkExporter([]Machine{probeMachine(ctx, s, host)})
		}
	}
	return m
}

// checkExporter sets ExporterDown from the machines' services. m may be nil.
func (m *Monitoring) checkExporter(machines []Machine) {
	for _, machine := range machines {
		for _, v := range machine.Services {
			if m != nil && v.Component == inventory.ExporterService && v.Known && (v.Down() || v.Restarting()) {
				m.ExporterDown = true
			}
		}
	}
}

func queryAlerts(ctx context.Context, s *connection.Session) *Monitoring {
	if s.Cluster.Monitoring == nil {
		return nil
	}
	m := &Monitoring{Prometheus: s.Cluster.Monitoring.Address}
	var err error
	if m.Report, err = monitoring.FetchAlerts(ctx, s, m.Prometheus); err != nil {
		m.Error = err.Error()
	}
	return m
}

// String summarizes the alerts in one line.
func (m Monitoring) String() string {
	if m.Error != "" {
		return "cannot query alerts: " + table.Clean(m.Error)
	}
	if m.ExporterDown {
		return fmt.Sprintf("most alerts cannot fire because the exporter is stopped or crash-looping: http://%s%s", m.Prometheus, monitoring.ConsolePath)
	}
	return fmt.Sprintf("%s, %d firing: http://%s%s", phrase.Count(m.Alerts, "alert"), len(m.Firing), m.Prometheus, monitoring.ConsolePath)
}

func alertBlock(m Monitoring, style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("ALERT", "SEVERITY", "DESCRIPTION", "NEXT STEP")
	for _, f := range m.Firing {
		t.BadRow(f.Name, f.Severity, f.Means, "`"+f.Next+"`")
	}
	return t
}
