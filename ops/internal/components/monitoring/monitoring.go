// Package monitoring adds Prometheus and its alerts to the ops commands.
package monitoring

import (
	"context"
	"time"

	"weir/ops/internal/components/descriptor"
	"weir/provision/inventory"
	"weir/provision/monitoring"
	"weir/provision/timeout"
)

// section enables monitoring with its defaults.
const section = "monitoring: {}\n"

// Descriptor describes monitoring to the commands.
func Descriptor() descriptor.Component {
	return descriptor.Component{
		Descriptor: monitoring.Descriptor(),
		Declared:   func(c inventory.Cluster) bool { return c.Monitoring != nil },
		Preset:     &descriptor.Preset{Sections: section, ContainerSections: section},
		Next: func(ctx context.Context, d descriptor.Deployed) (string, string) {
			return "monitoring", summary(ctx, d)
		},
	}
}

// prometheusStart is an upper bound on the time that Prometheus takes to respond after starting.
const prometheusStart = 10 * time.Second

// summary returns a summary of the configured and firing alerts, and where to view them.
func summary(ctx context.Context, d descriptor.Deployed) string {
	ctx, cancel := context.WithTimeout(ctx, prometheusStart)
	defer cancel()
	s, err := d.Open(ctx)
	if err != nil {
		return err.Error()
	}
	defer s.Close() // read-only; a close error is harmless
	for {
		found := Query(ctx, s)
		if found.Error == "" {
			found.ExporterDown = d.Failing(ctx, s, d.Cluster.Monitoring.Machine, inventory.ExporterService)
			return found.String()
		}
		if timeout.Pause(ctx, prometheusStart/20) != nil {
			return found.String()
		}
	}
}
