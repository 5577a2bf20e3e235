package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/reply"
	"weir/provision/remote/timeout"
)

const (
	// clockTimeout limits the wait for the first response from each source of the time. It allows for an SSH login.
	clockTimeout = 8 * time.Second
	// clockGrace limits the wait for the other machines after the first has responded, because some may be down.
	clockGrace = time.Second
)

// ErrUnknownTime means that neither a machine nor the controller has reported its time. Kafka has no other request that
// reveals it without writing a record.
var ErrUnknownTime = errors.New("the cluster's time is unknown")

// Clock tells the cluster's time, by which Kafka applies retention. This host's clock may be wrong by any amount.
type Clock struct {
	// MinOffset and MaxOffset bound how far the cluster's clocks are ahead of this host's.
	MinOffset, MaxOffset time.Duration
}

// Earliest returns the current time on the slowest clock.
func (c Clock) Earliest() time.Time { return time.Now().Add(c.MinOffset) }

// Latest returns the current time on the fastest clock.
func (c Clock) Latest() time.Time { return time.Now().Add(c.MaxOffset) }

// Clock reads the clocks of the machines that respond. Without any, it reads the clock of the active KRaft controller,
// which requires Describe on the cluster. The only error is [ErrUnknownTime].
func (a *Admin) Clock(ctx context.Context) (Clock, error) {
	c, err := a.clocks.do(ctx, struct{}{}, func(ctx context.Context, callers []struct{}) ([]Clock, []error) {
		c, err := machinesClock(ctx, a.machines.All)
		if err != nil && a.version.Runs(kafka.KRaft) {
			c, err = a.controllerClock(ctx)
		}
		return slices.Repeat([]Clock{c}, len(callers)), slices.Repeat([]error{err}, len(callers))
	})
	if err != nil {
		return Clock{}, ErrUnknownTime
	}
	return c, nil
}

func machinesClock(ctx context.Context, machines []remote.Runner) (Clock, error) {
	ctx, cancel := timeout.Limit(ctx, clockTimeout)
	defer cancel()
	clocks, errs := parallel.Try(machines, func(on remote.Runner) (Clock, error) {
		c, err := machineClock(ctx, on)
		if err == nil {
			time.AfterFunc(timeout.Scaled(ctx, clockGrace), cancel)
		}
		return c, err
	})
	var offsets []time.Duration
	for i, c := range clocks {
		if errs[i] == nil {
			offsets = append(offsets, c.MinOffset, c.MaxOffset)
		}
	}
	if len(offsets) == 0 {
		return Clock{}, ErrUnknownTime
	}
	return Clock{MinOffset: slices.Min(offsets), MaxOffset: slices.Max(offsets)}, nil
}

// ClockStep is the step of the script that prints a machine's time.
const ClockStep = "read the clock"

func machineClock(ctx context.Context, on remote.Runner) (c Clock, err error) {
	var printed string
	output := &reply.Recorder{Sent: time.Now()}
	script := remote.Script{Step: ClockStep, Text: `printf 'clock\t%s\n' "$(date +%s.%N)"`, Limit: reply.TextLimit}
	script.Line = func(line string) {
		output.Line(line)
		if value, found := strings.CutPrefix(line, "clock\t"); found {
			printed = value
		}
	}
	if _, err := on.Run(ctx, script); err != nil {
		return c, err
	}
	c.MinOffset, c.MaxOffset, err = output.Offset(printed)
	return c, err
}

func (a *Admin) controllerClock(ctx context.Context) (Clock, error) {
	ctx, cancel := timeout.Limit(ctx, clockTimeout)
	defer cancel()
	c, errs := parallel.First(a.bootstrap, func(address string) (Clock, error) {
		if a.restricted && !a.mayDescribeCluster(ctx, address) {
			return Clock{}, ErrUnknownTime
		}
		sent := time.Now()
		q, err := a.access.DescribeQuorum(ctx, address)
		if err != nil {
			return Clock{}, err
		}
		if q.Time.IsZero() {
			return Clock{}, fmt.Errorf("controller %d reported no time", q.Leader)
		}
		// The timestamp is rounded down to milliseconds.
		return Clock{MinOffset: time.Until(q.Time), MaxOffset: q.Time.Sub(sent) + time.Millisecond}, nil
	})
	if errs != nil {
		return Clock{}, ErrUnknownTime
	}
	return c, nil
}

// mayDescribeCluster avoids a denied request, which the broker would log and ops doctor would report.
func (a *Admin) mayDescribeCluster(ctx context.Context, address string) bool {
	request := &kmsg.DescribeClusterRequest{IncludeClusterAuthorizedOperations: true}
	response, err := adminapi.Call[*kmsg.DescribeClusterResponse](ctx, a.access, address, request)
	return err == nil && response.ClusterAuthorizedOperations&(1<<access.OperationCode(access.Describe)) != 0
}
