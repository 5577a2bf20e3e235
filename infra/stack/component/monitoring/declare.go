package monitoring

import (
	"slices"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/carry"
	"weir/infra/stack/component/jobs"
	"weir/infra/stack/declare"
	"weir/infra/weir"
)

// declareAgents declares the metrics agents. It runs before the brokers are declared, so that they export metrics
// from their first start.
func declareAgents(d *declare.Declaration) error {
	a := agents(d.Config)
	if len(a.Nodes) == 0 {
		return nil
	}
	var nodes weir.MetricsNodeArray
	for _, n := range a.Nodes {
		nodes = append(nodes, weir.MetricsNodeArgs{
			Machine: pulumi.String(n.Machine), Listen: pulumi.String(n.Listen), Units: pulumi.ToStringArray(n.Units), Connection: d.Connection(n.Machine),
		})
	}
	metrics, err := weir.NewMetrics(d.Context, d.Name("metrics"), &weir.MetricsArgs{Cluster: pulumi.String(a.Cluster), Nodes: nodes}, d.Options(a.Nodes[0].Machine, d.Hosts...)...)
	if err == nil {
		d.OutputDependencies = append(d.OutputDependencies, metrics.URN())
		d.Prerequisites = append(d.Prerequisites, metrics)
	}
	return err
}

// declareServer declares Prometheus and the exporters. Prometheus does not need to wait for the brokers, because
// alerts only fire after a grace period.
func (comp Component) declareServer(d *declare.Declaration) error {
	s := comp.Spec(d.Config)
	args := &weir.MonitoringArgs{DeleteData: declare.OptionalBool(d.DeleteData())}
	carry.Copy(args, s)
	if s.Interval > 0 {
		args.IntervalSeconds = pulumi.Float64Ptr(s.Interval.Seconds())
	}
	var nodes weir.WatchedMachineArray
	for _, m := range s.Machines {
		nodes = append(nodes, weir.WatchedMachineArgs{
			Machine: pulumi.String(m.Name), Address: pulumi.String(m.Address), Listen: pulumi.String(m.Listen), Disks: declare.OptionalStrings(m.Disks), Connection: d.Connection(m.Name),
		})
	}
	var targets weir.ScrapeTargetArray
	for _, t := range s.Targets {
		targets = append(targets, weir.ScrapeTargetArgs{Job: pulumi.String(t.Job), Machine: pulumi.String(t.Machine), Address: pulumi.String(t.Address)})
	}
	args.Nodes, args.Targets = nodes, targets
	watched, err := weir.NewMonitoring(d.Context, d.Name("monitoring"), args, d.Options(s.Home, d.Hosts...)...)
	if err != nil {
		return err
	}
	d.OutputDependencies = append(d.OutputDependencies, watched.URN())
	if d.Config.Kafka == nil {
		return nil
	}
	for _, e := range exporters(d.Config) {
		depends := append(slices.Clip(d.Entities), d.Brokers)
		if err := jobs.DeclareNative(d, e.implied(d.Config), comp.exporterFlags(d.Config, e), depends...); err != nil {
			return err
		}
	}
	return nil
}
