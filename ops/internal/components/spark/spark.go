// Package spark adds Spark and its jobs to the ops commands.
package spark

import (
	"context"
	"time"

	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/opsconn"
	"weir/provision/fleet"
	"weir/provision/inventory"
	"weir/provision/spark"
)

const (
	// settleTimeout is long because the driver and each executor load thousands of classes before the first
	// batch.
	settleTimeout = 4 * time.Minute
	// publishMargin allows for batches that take several seconds each.
	publishMargin = 16 * time.Second
)

// fileSystem is the part of a new stack file that Spark's jobs need.
const fileSystem = "# Spark jobs store their state in HDFS.\nhdfs: {}\n"

// Descriptor describes Spark to the commands.
func Descriptor() descriptor.Component {
	return descriptor.Component{
		Descriptor: spark.Descriptor(),
		Declared:   func(c inventory.Cluster) bool { return c.Spark != nil },
		Check: &descriptor.Check{
			Title: "workers are registered and jobs have executors",
			Limit: checkLimit, Layer: descriptor.Processing, Run: check, InStatus: true,
		},
		Restart: &descriptor.Restart{
			Usage: "restart Spark instead of Kafka: the master, then the workers",
			Help: `With --spark, the Spark master is restarted instead, followed by the workers. Each worker is
restarted once all others are registered and every job has executors.`,
			Groups:  []descriptor.Group{restartGroup(spark.MasterService), restartGroup(spark.WorkerService)},
			Outcome: "every worker is registered and every job has executors",
		},
		Preset: &descriptor.Preset{
			Usage:    "add HDFS and Spark; with --demo, also run the popularity calculator on Spark",
			Sections: sections,
			DemoJob:  spark.JobKind, OldestKafka: "0.10",
		},
		WebUI: &descriptor.WebUI{
			Help: `"ops open spark" forwards the Spark master's web UI in the same way. It links to the UIs of the
workers and jobs. Use --job to go directly to a job's batches, executors and queries.`,
			Proxy: proxyConsoles,
		},
		Jobs: &descriptor.Jobs{Kind: spark.JobKind, SettleTimeout: settleTimeout, PublishMargin: publishMargin},
		Next: next,
	}
}

func restartGroup(service string) descriptor.Group {
	return descriptor.Group{Services: []string{service}, Guard: func(s *opsconn.Session) fleet.Restarter {
		workers := spark.Workers{Spec: spark.SpecFromInventory(s.Cluster), Dialer: s.On(s.Cluster.Spark.Master)}
		return spark.Restarts{Workers: workers, OfMaster: service == spark.MasterService}
	}}
}

func next(_ context.Context, d descriptor.Deployed) (label, text string) {
	return "Spark web UI", "`ops open spark" + d.StackOption + "`"
}

// sections returns the sections of a new stack file.
func sections(_ []string, containers bool) string {
	if containers {
		return fileSystem + "spark: {cores: 2, memory: 1g}\n"
	}
	return fileSystem + "spark: {}\n"
}
