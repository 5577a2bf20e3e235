package verify

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"

	"github.com/IBM/sarama"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/records"
	"weir/provision/message/phrase"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// groupsLimit allows for waiting for the probe topic (15 s) and then committing offsets.
	groupsLimit = 24 * time.Second
	// groupTimeout bounds the requests for one group. A newly elected coordinator must load its offsets first.
	groupTimeout = 6 * time.Second
	// groupPoll is the retry interval while a coordinator is not ready.
	groupPoll = 200 * time.Millisecond
	// offsetsTopic stores the offsets of consumer groups. The leader of a group's partition is that group's
	// coordinator.
	offsetsTopic = "__consumer_offsets"
	// leftoverAge is longer than any run. An older group was left by an interrupted run, or created by a paused
	// broker that processed the request after the run had ended.
	leftoverAge = 10 * time.Minute
	// groupTries bounds the search for a group name that maps to a given coordinator. If a broker leads one of
	// 50 partitions, 500 attempts fail once in 20,000 runs.
	groupTries = 500
)

// checkGroups passes if every broker works as a group coordinator: it commits an offset, returns it and deletes
// the group. The check also deletes groups that a killed run left behind more than 10 minutes ago.
func checkGroups(ctx context.Context, c *checker, r *recorder) {
	if _, ok := c.probeTopicFor(ctx, r); !ok {
		return
	}
	r.addMachines(brokerMachines(c.cluster)...)
	a, err := c.queryBrokers(ctx, time.Time{})
	if err != nil {
		return
	}
	if slices.ContainsFunc(a.topics, func(t status.Topic) bool { return t.Name == offsetsTopic && t.Leaderless > 0 }) {
		r.fail(c.uncheckedCluster("every coordinator", errors.New(offsetsTopic+" has partitions without a leader")))
	}
	names := c.groupNames(a.topics)
	r.setActivity("committing offsets to %d group coordinators", len(names))
	results := parallel.Map(names, func(name string) commitResult { return c.commitWithRetry(ctx, name) })
	var commits latencies
	for _, t := range results {
		r.fail(c.evalCommit(t)...)
		if t.err == nil {
			commits = append(commits, t.took)
			r.note("broker %d on %s: offset %d committed and fetched in %s, lag 0, group deleted",
				t.coordinator, brokerMachine(c.cluster, t.coordinator), t.committed, t.took.Round(time.Millisecond))
		}
	}
	r.summarize("offsets committed and fetched on %s within %s", phrase.Count(len(names), "coordinator"), commits.percentile(100).Round(time.Millisecond))
}

// groupNames returns one group name for each broker that can coordinate groups, or a single name if the offsets
// topic does not exist yet.
func (c *checker) groupNames(topics []status.Topic) []string {
	prefix := ProbeTopic + "-" + c.run + "-"
	i := slices.IndexFunc(topics, func(t status.Topic) bool { return t.Name == offsetsTopic && len(t.Observed) > 0 })
	if i < 0 {
		return []string{prefix + "0"}
	}
	partitions := topics[i].Observed
	leads := map[int32]bool{}
	for _, p := range partitions {
		leads[p.Leader] = true
	}
	delete(leads, -1)
	chosen := map[int32]string{}
	for n := 0; n < groupTries && len(chosen) < len(leads); n++ {
		name := prefix + strconv.Itoa(n)
		leader := partitions[groupPartition(name, len(partitions))].Leader
		if chosen[leader] == "" && leads[leader] {
			chosen[leader] = name
		}
	}
	return slices.Sorted(maps.Values(chosen))
}

// groupPartition returns the partition that stores a group's offsets: the absolute value of the name's Java
// hash code, modulo the partition count. Like org.apache.kafka.common.utils.Utils.abs, it maps the minimum
// int32 to 0.
func groupPartition(group string, partitions int) int {
	var hash int32
	for _, u := range utf16.Encode([]rune(group)) {
		hash = 31*hash + int32(u)
	}
	if hash < 0 {
		hash = -hash
	}
	return int(max(hash, 0)) % partitions
}

// commitResult is the result of committing and fetching an offset for one group.
type commitResult struct {
	group              string
	coordinator        int32 // -1 until the coordinator is found
	committed, fetched int64
	end                int64
	took               time.Duration
	err                error
}

func (c *checker) commitWithRetry(ctx context.Context, group string) commitResult {
	ctx, cancel := c.bounded(ctx, groupTimeout, "timed out after")
	defer cancel()
	t := commitResult{group: group, coordinator: -1}
	for {
		t.err = c.commitOnce(ctx, &t)
		if t.err == nil || !transient(t.err) {
			return t
		}
		if timeout.Pause(ctx, groupPoll) != nil {
			t.err = errors.Join(t.err, context.Cause(ctx))
			return t
		}
	}
}

// transient reports whether err means that the coordinator is still being elected or loading its offsets.
func transient(err error) bool {
	for _, code := range []sarama.KError{
		sarama.ErrConsumerCoordinatorNotAvailable, sarama.ErrNotCoordinatorForConsumer, sarama.ErrOffsetsLoadInProgress,
		sarama.ErrNotLeaderForPartition, sarama.ErrUnknownTopicOrPartition, sarama.ErrRequestTimedOut,
	} {
		if errors.Is(err, code) {
			return true
		}
	}
	return false
}

// commitOnce finds the group's coordinator and sends it the commit, fetch and delete requests.
func (c *checker) commitOnce(ctx context.Context, t *commitResult) error {
	client, err := c.Client(ctx)
	if err != nil {
		return err
	}
	if t.end, err = records.End(ctx, client, ProbeTopic, 0); err != nil {
		return err
	}
	t.committed = t.end
	found, err := timeout.Bounded(ctx, func() (int32, error) {
		if err := client.RefreshCoordinator(t.group); err != nil {
			return -1, err
		}
		b, err := client.Coordinator(t.group)
		if err != nil {
			return -1, err
		}
		return b.ID(), nil
	})
	if err != nil {
		return fmt.Errorf("find coordinator: %w", err)
	}
	t.coordinator = found
	machine := brokerMachine(c.cluster, found)
	if machine == "" {
		return fmt.Errorf("the coordinator is broker %d, which is not declared in the stack file", found)
	}
	_, err = opsconn.WithBroker(ctx, c.Session, machine, func(b *sarama.Broker) (struct{}, error) {
		if c.Registry() != nil { // old brokers cannot delete groups, but expire them automatically
			return struct{}{}, t.commit(b, 1)
		}
		return struct{}{}, errors.Join(t.commit(b, 2), t.remove(b))
	})
	return err
}

// commit commits an offset and fetches it again, without joining the group.
func (t *commitResult) commit(b *sarama.Broker, version int16) error {
	started := time.Now()
	request := &sarama.OffsetCommitRequest{
		Version: version, ConsumerGroup: t.group, ConsumerGroupGeneration: sarama.GroupGenerationUndefined, RetentionTime: -1,
	}
	request.AddBlock(ProbeTopic, 0, t.committed, sarama.ReceiveTime, "")
	committed, err := b.CommitOffset(request)
	if err != nil {
		return fmt.Errorf("commit offset: %w", err)
	}
	if code := committed.Errors[ProbeTopic][0]; code != sarama.ErrNoError {
		return fmt.Errorf("commit offset: %w", code)
	}
	fetchReq := &sarama.OffsetFetchRequest{Version: 1, ConsumerGroup: t.group}
	fetchReq.AddPartition(ProbeTopic, 0)
	resp, err := b.FetchOffset(fetchReq)
	if err != nil {
		return fmt.Errorf("fetch offset: %w", err)
	}
	block := resp.GetBlock(ProbeTopic, 0)
	switch {
	case block == nil:
		return errors.New("fetch offset: partition is missing from the response")
	case block.Err != sarama.ErrNoError:
		return fmt.Errorf("fetch offset: %w", block.Err)
	}
	t.fetched, t.took = block.Offset, time.Since(started)
	return nil
}

// remove deletes this run's group and any groups left by earlier runs. Leftovers that cannot be deleted now are
// retried by the next run.
func (t *commitResult) remove(b *sarama.Broker) error {
	groups := []string{t.group}
	listed, err := b.ListGroups(&sarama.ListGroupsRequest{})
	if err != nil {
		return fmt.Errorf("list groups: %w", err)
	}
	for name := range listed.Groups {
		if leftover(name, time.Now()) {
			groups = append(groups, name)
		}
	}
	resp, err := b.DeleteGroups(&sarama.DeleteGroupsRequest{Groups: groups})
	if err != nil {
		return fmt.Errorf("delete group: %w", err)
	}
	if code := resp.GroupErrorCodes[t.group]; code != sarama.ErrNoError && code != sarama.ErrGroupIDNotFound {
		return fmt.Errorf("delete group: %w", code)
	}
	return nil
}

// leftover reports whether group was created by a run that must have ended by now.
func leftover(group string, now time.Time) bool {
	run, ours := strings.CutPrefix(group, ProbeTopic+"-")
	began, _, _ := strings.Cut(run, "-")
	seconds, err := strconv.ParseInt(began, 10, 64)
	return ours && err == nil && now.Sub(time.Unix(seconds, 0)) > leftoverAge
}

func (c *checker) evalCommit(t commitResult) []report.Finding {
	machine, next := strings.Join(brokerMachines(c.cluster), ", "), describe(c.cluster, offsetsTopic)
	if name := brokerMachine(c.cluster, t.coordinator); name != "" {
		machine, next = name, kafkaLog(c.cluster, t.coordinator)
	}
	f := report.Finding{Machine: machine, Expected: "a coordinator that stores and returns committed offsets", Next: next}
	switch {
	case t.err != nil:
		f.Found = fmt.Sprintf("group %s: %v", t.group, t.err)
	case t.fetched != t.committed:
		f.Found = fmt.Sprintf("group %s: committed offset %d but fetched offset %d", t.group, t.committed, t.fetched)
	default:
		return nil
	}
	return []report.Finding{f.WithCause(t.err, report.AllBrokers)}
}
