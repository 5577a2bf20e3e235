package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"weir/testenv"
)

const (
	// growthTarget is the most that a command's time and memory may grow with ten times the topics or machines.
	growthTarget = 10
	// partitionsPerTopic makes 10,000 partitions of 2,000 topics.
	partitionsPerTopic = 5
	// scaleTimeout limits one command. Thirty brokers that start on two cores need several minutes.
	scaleTimeout = 15 * time.Minute
	// scaleSlowness is the timeout factor, because all brokers share the cores of one host.
	scaleSlowness = "5"
	// idleBrokers are settings with which brokers poll less. By default, thirty idle ones saturate two cores.
	idleBrokers = ", replica.fetch.wait.max.ms: 15000, metadata.max.idle.interval.ms: 10000, broker.heartbeat.interval.ms: 8000, " +
		"broker.session.timeout.ms: 60000"
)

// scaleReplicas is the topics' replication factor. A lower one shortens the setup on a slow host.
var scaleReplicas = setting("WEIR_BENCH_REPLICAS", 3)

// size is the size of a cluster with a broker on each machine.
type size struct{ machines, topics int }

func (s size) String() string { return fmt.Sprintf("%d machines, %d topics", s.machines, s.topics) }

// measureTopics compares 200 and 2,000 declared topics on three machines.
func measureTopics(ctx context.Context, l *lab) (findings, error) {
	return measureSizes(ctx, l, size{3, 200}, size{3, 2000})
}

// measureMachines compares 3 and 30 machines. They have few topics, whose cost would hide the machines' cost.
func measureMachines(ctx context.Context, l *lab) (findings, error) {
	return measureSizes(ctx, l, size{3, 20}, size{30, 20})
}

// scaleCommand is a measured command line, and the target for its duration at the larger size.
type scaleCommand struct {
	name   string
	args   []string
	target time.Duration
}

func scaleCommands() []scaleCommand {
	return []scaleCommand{
		{"`ops preview`", []string{"preview"}, 0},
		{"`ops up` with no changes", []string{"up", "--no-verify"}, 10 * time.Second},
		{"`ops status`", []string{"status"}, 2 * time.Second},
		{"`ops verify`", []string{"verify"}, 0},
		{"`ops drift`", []string{"drift"}, 0},
	}
}

// costRows holds the measurements of one command at one size.
type costRows struct{ wall, cpu, memory *measurement }

// newCostRows returns empty rows, which are compared with the rows of the base size unless that is nil.
func newCostRows(c scaleCommand, at size, base *costRows) *costRows {
	r := &costRows{timing(c.name+": "+at.String(), 0), timing("… CPU time", 0), &measurement{work: "… peak RSS", unit: mebibytes}}
	if base != nil {
		r.wall.limit = c.target.Seconds()
		r.wall.atMost(growthTarget, base.wall)
		r.cpu.atMost(growthTarget, base.cpu)
		r.memory.atMost(growthTarget, base.memory)
	}
	return r
}

// measureSizes measures the commands at each size, and compares them with the first one.
func measureSizes(ctx context.Context, l *lab, sizes ...size) (found findings, err error) {
	defer func() { err = errors.Join(err, sweep(context.WithoutCancel(ctx))) }()
	commands := scaleCommands()
	base, current := make([]*costRows, len(commands)), make([]*costRows, len(commands))
	rows := make([][]*measurement, len(commands))
	var c *scaleCluster
	for _, at := range sizes {
		if c == nil || len(c.machines) != at.machines {
			if c, err = newScaleCluster(ctx, l, at.machines); err != nil {
				return found, err
			}
		}
		if err := c.declare(ctx, at); err != nil {
			return found, err
		}
		for i, command := range commands {
			r := newCostRows(command, at, base[i])
			base[i], current[i], rows[i] = cmp.Or(base[i], r), r, append(rows[i], r.wall, r.cpu, r.memory)
		}
		for range numRuns {
			for i, command := range commands {
				if err := c.measure(ctx, command, current[i]); err != nil {
					return found, err
				}
			}
		}
	}
	for _, ofCommand := range rows {
		found.rows = append(found.rows, ofCommand...)
	}
	found.notes = []string{fmt.Sprintf("Each machine runs a KRaft broker, and each topic has %d partitions with replication factor %d. "+
		"A ratio compares a size with the smaller one. CPU time and RSS cover only `ops`.", partitionsPerTopic, scaleReplicas)}
	return found, nil
}

// scaleCluster is a KRaft cluster whose number of topics can grow.
type scaleCluster struct {
	project
	lab      *lab
	machines []testenv.Machine
}

// newScaleCluster replaces all of the benchmark's machines with the given number of bare ones.
func newScaleCluster(ctx context.Context, l *lab, count int) (*scaleCluster, error) {
	l.shared = nil
	if err := sweep(ctx); err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(l.dir, "scale-")
	if err != nil {
		return nil, err
	}
	c := &scaleCluster{lab: l}
	if c.project, err = newProject(dir); err != nil {
		return nil, err
	}
	c.timeout = scaleTimeout
	c.machines, err = makeMachines(ctx, count, "", filepath.Join(dir, "keys"))
	return c, err
}

// declare brings the cluster to a size, and waits until it is healthy.
func (c *scaleCluster) declare(ctx context.Context, at size) error {
	if err := os.WriteFile(filepath.Join(c.dir, "Pulumi."+stack+".yaml"), []byte(scaleConfig(c.machines, at.topics)), 0o644); err != nil {
		return err
	}
	_, used, err := c.opsCost(ctx, "up", "--yes", "--no-verify", "--slow", scaleSlowness)
	if err != nil {
		return err
	}
	fmt.Fprintf(c.lab.progress, "  setting up %s (not in the table): %s\n", at, used)
	_, err = c.untilHealthy(ctx, "--slow", scaleSlowness)
	return err
}

// measure runs a command once. A command that finds changes, drift or a fault is an error, because it does other work.
func (c *scaleCluster) measure(ctx context.Context, command scaleCommand, into *costRows) error {
	output, used, err := c.opsCost(ctx, append(command.args, "--slow", scaleSlowness)...)
	if err != nil {
		return err
	}
	if plans := command.args[0] == "up" || command.args[0] == "preview"; plans && !strings.Contains(output, noChanges) {
		return fmt.Errorf("expected no changes from %s, got:\n%s", command.name, output)
	}
	into.wall.add(used.took)
	into.cpu.add(used.cpu)
	into.memory.values = append(into.memory.values, used.mebibytes())
	fmt.Fprintf(c.lab.progress, "  %s: %s (load average %s)\n", into.wall.work, used, loadAverage())
	return nil
}

// scaleConfig returns the stack file for the machines and a number of topics.
func scaleConfig(machines []testenv.Machine, topics int) string {
	heap, settings := "1g", "" // for a replica of every partition
	if len(machines) > 3 {
		heap, settings = "320m", idleBrokers
	}
	var b strings.Builder
	b.WriteString(machinesConfig(machines))
	fmt.Fprintf(&b, "    kafka: {mode: kraft, heap: %s, jvmOptions: %q, logLevels: {root: WARN}, config: {log.cleaner.dedupe.buffer.size: \"8388608\"%s}}\n    topics:\n", heap, quickStart, settings)
	for i := range topics {
		fmt.Fprintf(&b, "      - {name: topic-%04d, partitions: %d, replicationFactor: %d, config: {min.insync.replicas: \"%d\"}}\n",
			i, partitionsPerTopic, scaleReplicas, max(1, scaleReplicas-1))
	}
	return b.String()
}
