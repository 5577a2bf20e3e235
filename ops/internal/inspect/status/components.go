package status

import (
	"context"

	"weir/ops/internal/components/backup"
	"weir/ops/internal/components/connect"
	"weir/ops/internal/components/hdfs"
	"weir/ops/internal/components/monitoring"
	"weir/ops/internal/components/spark"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
)

// Components holds the status of the optional components. Each has a typed field, because the fields define the
// JSON document and its reference.
type Components struct {
	HDFS  *hdfs.Status  `json:"hdfs,omitempty"`
	Spark *spark.Status `json:"spark,omitempty"`
	// Connect describes the Kafka Connect workers and their connectors.
	Connect *connect.Status `json:"connect,omitempty"`
	Backup  *backup.Status  `json:"backup,omitempty"`
	// Monitoring holds the firing alerts. It is omitted if the cluster has no Prometheus server.
	Monitoring *monitoring.Status `json:"monitoring,omitempty"`
}

// sections returns a section for each field.
func (c *Components) sections() []section {
	return []section{
		sectionOf(&c.HDFS, hdfs.Query),
		sectionOf(&c.Spark, spark.Query),
		sectionOf(&c.Connect, connect.Query),
		sectionOf(&c.Backup, backup.Query),
		sectionOf(&c.Monitoring, monitoring.Query),
	}
}

// checkExporter records whether the exporter is down, which only the machines' services reveal.
func (c *Components) checkExporter(machines []Machine) {
	if c.Monitoring != nil {
		c.Monitoring.ExporterDown = failing(machines, inventory.ExporterService)
	}
}

// daysUntilFull returns the forecast for the brokers' disks, which only monitoring provides.
func daysUntilFull(ctx context.Context, s *opsconn.Session) map[string]float64 {
	return monitoring.DaysUntilFull(ctx, s)
}

// componentStatus is the status of one component.
type componentStatus interface {
	// String returns a one-line summary.
	String() string
	// Table returns the details, or nil if the summary is complete.
	Table(table.Style) *table.Table
	// Unavailable lists the servers that are declared but missing.
	Unavailable() []string
}

// section gives uniform access to a field of Components.
type section struct {
	// collect queries the component and sets the field.
	collect func(context.Context, *opsconn.Session)
	// found is the field's value. It is nil if the cluster does not have the component.
	found componentStatus
}

func sectionOf[T componentStatus](field **T, query func(context.Context, *opsconn.Session) *T) section {
	one := section{collect: func(ctx context.Context, s *opsconn.Session) { *field = query(ctx, s) }}
	if *field != nil {
		one.found = **field
	}
	return one
}

// present returns the status of each component that the cluster has.
func (c Components) present() (all []componentStatus) {
	for _, one := range c.sections() {
		if one.found != nil {
			all = append(all, one.found)
		}
	}
	return all
}
