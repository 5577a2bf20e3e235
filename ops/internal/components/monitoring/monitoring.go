// Package monitoring adds Prometheus and its alerts to the ops commands.
package monitoring

import (
	"context"
	"fmt"
	"time"

	"weir/ops/internal/components/descriptor"
	"weir/provision/inventory"
	"weir/provision/monitoring"
	"weir/provision/remote/timeout"
)

// section returns the monitoring section of a new stack file, which survives the loss of any one machine.
func section(machines []string, _ bool) string {
	if len(machines) < 2 {
		return "monitoring: {bind: address, watchdog: true}\n"
	}
	return fmt.Sprintf("monitoring: {machines: [%s, %s], bind: address, watchdog: true}\n", machines[0], machines[1])
}

// Descriptor describes monitoring to the commands.
func Descriptor() descriptor.Component {
	return descriptor.Component{
		Descriptor: monitoring.Descriptor(),
		Declared:   func(c inventory.Cluster) bool { return c.Monitoring != nil },
		Preset:     &descriptor.Preset{Sections: section},
		WebUI: &descriptor.WebUI{
			Help: `"ops open monitoring" forwards the dashboard of the first Prometheus server that responds. It is the
default if the cluster has no calculator.`,
			Default: true, Proxy: proxyDashboard,
		},
		Next: func(ctx context.Context, d descriptor.Deployed) (string, string) {
			return "monitoring", summary(ctx, d)
		},
	}
}

// prometheusStart is an upper bound on the time that Prometheus takes to respond after starting.
const prometheusStart = 10 * time.Second

// summary returns a summary of the configured and firing alerts, and where to view them.
func summary(ctx context.Context, d descriptor.Deployed) string {
	ctx, cancel := timeout.Within(ctx, prometheusStart)
	defer cancel()
	s, err := d.Open(ctx)
	if err != nil {
		return err.Error()
	}
	defer s.Close() // read-only; a close error is harmless
	exporterDown := make(chan bool, 1)
	go func() { exporterDown <- d.Failing(ctx, s, inventory.ExporterService) }()
	for {
		found := Query(ctx, s)
		if found.Error == "" {
			found.Unreachable = nil // the other server may still be starting
			found.ExporterDown = <-exporterDown
			return found.afterUpdate()
		}
		if timeout.Pause(ctx, prometheusStart/20) != nil {
			return found.String()
		}
	}
}

// afterUpdate is like String, and explains why alerts can fire although the update has repaired their cause.
func (m Status) afterUpdate() string {
	if len(m.Firing) == 0 {
		return m.String()
	}
	return m.String() + " (alerts can take a few minutes to resolve after a repair; `ops status` lists them)"
}
