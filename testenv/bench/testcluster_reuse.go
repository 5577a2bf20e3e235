package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/shirou/gopsutil/v4/process"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/ops/testcluster"
	"weir/provision/remote/parallel"
)

const (
	// maxReuseRatio is the target for a reused test cluster, relative to the floor of a new one.
	maxReuseRatio = 0.2
	leftTopics    = 20
	leftGroups    = 5
)

// measureReuse measures the time from the end of one run's tests until the next run's first acknowledged write.
func (l *lab) measureReuse(ctx context.Context, o testcluster.Options, closed, killed *measurement) (err error) {
	o.Reuse = true
	c, err := testcluster.Start(ctx, o)
	if err != nil {
		return err
	}
	dir := c.Dir
	defer func() { // a fault ends only this cluster, unlike ops test --stop
		err = errors.Join(err, c.Fault(context.WithoutCancel(ctx), testcluster.Kill, c.Machines[0]), c.Close())
	}()
	for _, into := range slices.Repeat([]*measurement{closed, killed}, int(numRuns)) {
		if err := leaveTopicsAndGroups(ctx, c, into == killed); err != nil {
			return err
		}
		began := time.Now()
		if into == killed {
			err = killKeeper(c)
		} else {
			err = c.Close()
		}
		if err != nil {
			return err
		}
		next, err := testcluster.Start(ctx, o)
		if err != nil {
			return err
		}
		if c = next; c.Dir != dir {
			return errors.New("the test cluster was replaced instead of reused")
		}
		if err := firstWrite(ctx, clientOf(c)); err != nil {
			return err
		}
		l.record(into, time.Since(began))
	}
	return nil
}

// leaveTopicsAndGroups writes to new topics, and commits offsets for some. With abrupt, the consumers do not leave
// their groups.
func leaveTopicsAndGroups(ctx context.Context, c *testcluster.Cluster, abrupt bool) error {
	ctx, cancel := context.WithTimeout(ctx, firstWriteTimeout)
	defer cancel()
	numbers := make([]int, leftTopics)
	for i := range numbers {
		numbers[i] = i
	}
	return parallel.Each(numbers, func(i int) error {
		name := fmt.Sprint("left-", i)
		options := clientOf(c)
		if i < leftGroups {
			options = append(options, kgo.ConsumerGroup(name), kgo.ConsumeTopics(name))
		}
		if i < leftGroups && abrupt { // a static member stays in its group when it closes
			options = append(options, kgo.InstanceID(name))
		}
		client, err := kgo.NewClient(options...)
		if err != nil {
			return err
		}
		defer client.Close()
		if err := client.ProduceSync(ctx, &kgo.Record{Topic: name}).FirstErr(); err != nil || i >= leftGroups {
			return err
		}
		fetches := client.PollFetches(ctx)
		return errors.Join(fetches.Err(), client.CommitRecords(ctx, fetches.Records()...))
	})
}

// killKeeper kills the process that holds a cluster, and waits for it.
func killKeeper(c *testcluster.Cluster) error {
	children, err := (&process.Process{Pid: int32(os.Getpid())}).Children()
	if err != nil {
		return err
	}
	for _, child := range children {
		if arguments, _ := child.CmdlineSlice(); slices.Contains(arguments, "--keeper") {
			err = errors.Join(err, child.Kill())
		}
	}
	if c.Close() == nil {
		return errors.Join(err, errors.New("the keeper was not killed"))
	}
	return err
}
