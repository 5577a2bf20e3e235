package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/kafka"
	kafkacluster "weir/provision/kafka/cluster"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
	"weir/provision/zookeeper"
)

// This file measures the floor of an installation: the time that the services themselves need.
// It changes no file and checks nothing beforehand.

const (
	// floorTarget is the target upper bound for the ratio of weir to the floor.
	floorTarget = 1.3
	// floorPoll is the interval between health checks. More frequent ones would take CPU time from the starting JVMs.
	floorPoll = 100 * time.Millisecond
	// floorTimeout limits each wait, which normally takes seconds.
	floorTimeout = 3 * time.Minute
)

// floorRows returns the row of a floor, and a function that returns the row which compares weir with it once both are measured.
func floorRows(work string, ours *measurement) (floor *measurement, compared func() *measurement) {
	floor = timing("… floor: "+work, 0)
	return floor, func() *measurement {
		again := timing("… `ops up`, relative to the floor", 0)
		again.values, again.ratioOnly = ours.values, true
		again.atMost(floorTarget, floor)
		return again
	}
}

// startFloor deletes the data of an installed cluster. It then starts all services together and creates the topic, and returns
// the time until the ensemble, the brokers and the topic are healthy.
func (s *site) startFloor(ctx context.Context) (time.Duration, error) {
	units := remote.QuoteAll(zookeeper.Unit, kafka.Unit)
	dataDirs := remote.QuoteAll(s.ensemble().Layout.DataDir, s.brokers().Layout.DataDir)
	if _, err := runOnAll(ctx, s.machines, "systemctl kill --signal KILL "+units+"; systemctl stop "+units+"; systemctl reset-failed; "+
		"find "+dataDirs+" -mindepth 1 ! -name myid ! -name '.weir*' -delete; sync; "+skipStartCheck); err != nil {
		return 0, err
	}
	admin, err := newAdmin(s.brokers().Bootstrap())
	if err != nil {
		return 0, err
	}
	defer admin.Close()
	spec := s.ensemble()
	ensemble := zookeeper.Ensemble{Members: spec.Members, ClientPort: spec.ClientPort, Dialer: func(string) remote.Dialer { return &net.Dialer{} }}
	start := time.Now()
	if _, err := runOnAll(ctx, s.machines, "systemctl start "+units); err != nil {
		return 0, err
	}
	if err := errors.Join(await(ctx, ensemble.Healthy), await(ctx, s.healthy(admin))); err != nil {
		return 0, err
	}
	if err := admin.Create(ctx, s.topic()); err != nil {
		return 0, err
	}
	err = await(ctx, func(ctx context.Context) error { return admin.TopicReady(ctx, s.topic()) })
	return time.Since(start), err
}

// healthy returns the condition that all brokers are registered and all replicas are in sync.
func (s *site) healthy(admin *kafkacluster.Admin) func(context.Context) error {
	machines := map[int32]string{}
	for _, b := range s.brokers().Brokers {
		machines[b.ID] = b.Machine
	}
	return func(ctx context.Context) error {
		v, err := admin.View(ctx)
		if err != nil {
			return err
		}
		return slices.Concat(v.CheckBrokers(machines), v.CheckPartitions()).Err()
	}
}

// await polls a condition until it holds or fails permanently. It does not use weir's own wait, whose pauses are part of the overhead.
func await(ctx context.Context, condition func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, floorTimeout)
	defer cancel()
	for {
		err := condition(ctx)
		if err == nil || errors.As(err, new(*backoff.PermanentError)) {
			return err
		}
		if timeout.Pause(ctx, floorPoll) != nil {
			return fmt.Errorf("the cluster did not become healthy: %w", err)
		}
	}
}

// skipStartCheck lets an empty broker start without the check of its logs, which weir's own installation skips too.
var skipStartCheck = "install -D /dev/null " + remote.Quote(machine.StartedPath(kafka.Unit))
