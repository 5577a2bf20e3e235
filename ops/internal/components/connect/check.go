package connect

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/connect"
	"weir/provision/connect/connector"
	"weir/provision/connect/rest"
	"weir/provision/inventory"
	"weir/provision/remote/parallel"
)

const (
	// checkLimit allows for both grace periods, and for an unresponsive worker and source.
	checkLimit = 70 * time.Second
	// rebalanceGrace is the grace period for tasks that are moving between workers.
	rebalanceGrace = 8 * time.Second
	// progressGrace allows for two offset commits, which happen every 10 s, and for two of Debezium's attempts to reconnect.
	progressGrace = 25 * time.Second
)

// check passes if all workers are healthy, no connector or task has failed or has no worker, and every mirror has
// tasks. Within 25 seconds, every Debezium source must be connected to its database, and every sink and mirror that has
// unread records must commit new offsets. No mirrored topic may be blocked or have a gap.
func check(ctx context.Context, c descriptor.Checker) {
	c.SetActivity("waiting for the Connect workers to respond")
	cluster, client := c.Cluster(), Client(c.Session())
	c.AddMachines(cluster.Connect.Workers...)
	checkMachines(ctx, c)
	var view rest.View
	findings := c.Settle(ctx, rebalanceGrace, func() []report.Finding {
		view = client.View(ctx)
		return evaluate(cluster, view)
	})
	c.Fail(findings...)
	switch {
	case view.Err != nil:
	case c.Passive():
		sources := watchSources(view)
		c.Fail(sources.poll(ctx, client)...)
		c.Fail(unmeasured(sources.view)...)
	default:
		c.SetActivity("waiting for the connectors to commit offsets")
		view = checkProgress(ctx, c, client, view)
	}
	c.Summarize("%s", StatusOf(cluster.Connect.Workers, view).counts())
}

// checkMachines warns about machines on which failed tasks would not be restarted, or a certificate is about to
// expire.
func checkMachines(ctx context.Context, c descriptor.Checker) {
	for _, warning := range slices.Concat(parallel.Map(c.Cluster().Connect.Workers, func(name string) (warnings []string) {
		conn, err := c.Connect(ctx, name)
		if err != nil {
			c.Fail(report.Unchecked(name, "the Connect supervisor and certificates", err))
			return nil
		}
		if err := connect.CheckSupervisor(ctx, conn); err != nil {
			warnings = append(warnings, fmt.Sprintf("the supervisor on %s does not restart or report failed tasks: %v; see `ops logs %[1]s --unit weir-connect-supervisor`", name, err))
		}
		if err := connect.CheckCertificates(ctx, conn, time.Now()); err != nil {
			warnings = append(warnings, fmt.Sprintf("Connect worker on %s: %v; run `ops repair --certificates`", name, err))
		}
		return warnings
	})...) {
		c.Warn(warning)
	}
}

func evaluate(cluster inventory.Cluster, v rest.View) (all []report.Finding) {
	for _, name := range slices.Sorted(maps.Keys(v.Unhealthy)) {
		f := report.UnitFinding(cluster, name, connect.Unit, "a healthy worker", "Connect worker: %v", v.Unhealthy[name])
		all = append(all, f.WithCause(v.Unhealthy[name], report.SomeMachine))
	}
	if len(all) == 0 && v.Err != nil {
		f := report.UnitFinding(cluster, cluster.Connect.Workers[0], connect.Unit, "a list of connectors", "%v", v.Err)
		f.NamesMachine = len(cluster.Connect.Workers) == 1 // the error names the last worker that was tried
		return []report.Finding{f}
	}
	for _, c := range v.Connectors {
		if copiesRecords(c) && c.State == rest.Running && len(c.Tasks) == 0 {
			all = append(all, report.Finding{Found: "connector " + c.Name + " has no tasks, so it copies nothing", Expected: "at least one task", Next: "`ops mirror status`"})
		}
		for _, i := range c.Instances() {
			switch {
			case i.State == rest.Failed:
				all = append(all, finding(c.Name, "a running task", "%s failed: %s", i.Title(c.Name), i.Cause()))
			case i.Moving():
				all = append(all, finding(c.Name, "a running task", "%s is %s", i.Title(c.Name), i.State))
			case v.Unhealthy[i.Machine] != nil:
				all = append(all, finding(c.Name, "a task on a healthy worker", "%s is assigned to the unhealthy worker on %s", i.Title(c.Name), i.Machine))
			}
		}
	}
	return all
}

// copiesRecords reports whether c is a mirror's topics connector. The groups connector has no tasks until it finds a group.
func copiesRecords(c rest.Connector) bool {
	return connector.IsMirror(c.Name) && strings.HasSuffix(c.Name, ".topics")
}

func finding(connector, expected, found string, args ...any) report.Finding {
	return report.Finding{Found: fmt.Sprintf(found, args...), Expected: expected, Next: "`ops connector describe " + rest.Summarize(connector) + "`"}
}
