package registry

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/remote"
)

// ToolDir is the bin directory of the active Kafka release.
const ToolDir = "/opt/weir/kafka/current/bin"

// maxToolOutput limits a tool's output. It is enough to describe ten thousand partitions.
const maxToolOutput = 4 << 20

// RunTool runs a Kafka tool on a machine and returns its combined stdout and stderr. Callers must check the
// output, because old tools exit with status 0 on failure.
func RunTool(ctx context.Context, m remote.Runner, program string, args ...string) (string, error) {
	command := remote.QuoteAll(append([]string{ToolDir + "/" + program}, args...)...)
	result, err := m.Run(ctx, remote.Script{Step: program, Text: "exec 2>&1\nexec " + command + "\n", Limit: maxToolOutput})
	return string(result.Stdout), err
}

// ToolOn returns a function that runs Kafka tools on the first reachable machine.
func ToolOn(machines ...remote.Runner) func(ctx context.Context, program string, args ...string) (string, error) {
	return func(ctx context.Context, program string, args ...string) (string, error) {
		var connectErr *remote.ConnectError
		var errs []error
		for _, m := range machines {
			output, err := RunTool(ctx, m, program, args...)
			if !errors.As(err, &connectErr) {
				return output, err
			}
			errs = append(errs, err)
		}
		return "", errors.Join(errs...)
	}
}

// topicTool creates and alters topics on brokers without the admin protocol.
const topicTool = "kafka-topics.sh"

// topics runs kafka-topics.sh on a machine. On failure, the tool prints "Error while executing topic command"
// but exits with status 0 (KAFKA-1737, fixed in 0.9).
func (r Registry) topics(ctx context.Context, args ...string) error {
	output, err := r.Tool(ctx, topicTool, append([]string{"--zookeeper", strings.Join(r.ZooKeeper, ",") + r.Chroot}, args...)...)
	if err != nil {
		return err
	}
	_, failed, ok := strings.Cut(output, "Error while executing topic command")
	if !ok {
		return nil
	}
	if strings.Contains(failed, "already exists") {
		return sarama.ErrTopicAlreadyExists
	}
	line, _, _ := strings.Cut(strings.TrimSpace(failed), "\n")
	return fmt.Errorf("%s: %s", topicTool, line)
}

// CreateAssigned creates a topic with an explicit replica assignment: a list of broker IDs for each partition,
// starting with the preferred leader. If the topic exists, it returns sarama.ErrTopicAlreadyExists.
func (r Registry) CreateAssigned(ctx context.Context, name string, assignment [][]int32, config map[string]string) error {
	return r.createUnmarked(ctx, name, append([]string{"--replica-assignment", formatAssignment(assignment)}, settingArgs(config)...))
}

// createUnmarked creates a topic after making sure that no deletion marker is left from an earlier topic with
// the same name.
func (r Registry) createUnmarked(ctx context.Context, name string, args []string) error {
	if err := r.waitUnmarked(ctx, name); err != nil {
		return err
	}
	return r.topics(ctx, append([]string{"--create", "--topic", name}, args...)...)
}

// exactPattern returns a regular expression that matches only name, because the tool treats the name of an
// existing topic as a pattern (TopicCommand.getTopics in 0.8.2.1). The dot is the only special character
// allowed in topic names.
func exactPattern(name string) string { return strings.ReplaceAll(name, ".", `\.`) }

// Extend adds partitions to a topic. assignment must cover both the existing and the new partitions.
func (r Registry) Extend(ctx context.Context, name string, assignment [][]int32) error {
	return r.topics(ctx, "--alter", "--topic", exactPattern(name), "--partitions", strconv.Itoa(len(assignment)), "--replica-assignment", formatAssignment(assignment))
}

// formatAssignment formats a replica assignment for the tool, such as "0:1,1:2".
func formatAssignment(assignment [][]int32) string {
	partitions := make([]string, len(assignment))
	for i, replicas := range assignment {
		partitions[i] = strings.Trim(strings.ReplaceAll(fmt.Sprint(replicas), " ", ":"), "[]")
	}
	return strings.Join(partitions, ",")
}

// Create creates a topic.
func (r Registry) Create(ctx context.Context, t kafka.Topic) error {
	args := []string{"--partitions", strconv.Itoa(int(t.Partitions)), "--replication-factor", strconv.Itoa(int(t.ReplicationFactor))}
	return r.createUnmarked(ctx, t.Name, append(args, settingArgs(t.Config)...))
}

// Change applies a change to a topic.
func (r Registry) Change(ctx context.Context, name string, c kafka.TopicChange) error {
	args := settingArgs(c.Set)
	for _, key := range c.Unset {
		args = append(args, "--delete-config", key)
	}
	if c.Partitions > 0 {
		args = append(args, "--partitions", strconv.Itoa(int(c.Partitions)))
	}
	return r.topics(ctx, append([]string{"--alter", "--topic", exactPattern(name)}, args...)...)
}

// settingArgs returns the --config arguments for a topic's settings, sorted by key.
func settingArgs(settings map[string]string) []string {
	var args []string
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		args = append(args, "--config", key+"="+settings[key])
	}
	return args
}
