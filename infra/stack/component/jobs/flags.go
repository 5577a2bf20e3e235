package jobs

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/infra/stack/config"
	"weir/provision/inventory"
	"weir/provision/problem"
)

// Job flags that are derived from the stack file.
const (
	topicFlag    = "topic"
	StateFlag    = "state-dir"
	intervalFlag = "interval"
	MetricsFlag  = "metrics-address"
	httpFlag     = "http-address"
	accessFlag   = "http-access"
)

// flagsOf returns a job's flags: first the flags derived from the cluster, then the flags from args. It
// reports a problem for any entry in args that weir already sets.
func flagsOf(runner Runner, c config.Config, index int, cluster inventory.Cluster) (flags []string, reserved problem.List) {
	j := c.Jobs[index]
	managed := managedFlags(runner, c, index, cluster)
	for _, key := range slices.Sorted(maps.Keys(j.Args)) {
		if _, ours := managed[key]; ours {
			reserved.Add(config.JoinPath(fmt.Sprintf("jobs[%d].args", index), key), "is managed by weir and cannot be overridden; remove it")
		}
	}
	for _, set := range []map[string]string{managed, j.Args} {
		for _, key := range slices.Sorted(maps.Keys(set)) {
			flags = append(flags, "--"+key+"="+set[key])
		}
	}
	return flags, reserved
}

// managedFlags returns the flags that weir sets itself.
func managedFlags(runner Runner, c config.Config, index int, cluster inventory.Cluster) map[string]string {
	j := c.Jobs[index]
	managed := map[string]string{
		"bootstrap-server": strings.Join(cluster.BootstrapJobs(), ","),
		topicFlag:          j.Topic,
		intervalFlag:       time.Duration(j.Interval).String(),
	}
	if j.Kind != config.Producer {
		managed["snapshot-topic"], managed["dead-letter-topic"] = j.SnapshotTopic, j.DeadLetterTopic
	}
	maps.Copy(managed, runner.Flags(c, index))
	return managed
}

// ReadFlags parses the command line of a built-in job.
func ReadFlags(j *config.Job, flags []string) error {
	for _, flag := range flags {
		key, value, _ := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
		j.Args[key] = value
	}
	interval, err := time.ParseDuration(j.Args[intervalFlag])
	if err != nil {
		return err
	}
	j.Topic = j.Args[topicFlag]
	if j.Interval = config.Duration(interval); j.Interval == defaultInterval(j.Kind) {
		j.Interval = 0
	}
	return nil
}
