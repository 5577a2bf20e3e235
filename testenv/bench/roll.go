package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/rolling"
	"weir/provision/rollout"
)

// measureRoll measures a rolling restart of three brokers that applies a one-line change to server.properties.
// The tools take turns, each time with a new value. The floor restarts the brokers without a change.
func measureRoll(ctx context.Context, l *lab) (findings, error) {
	s, err := l.ensureInstalled(ctx)
	if err == nil {
		err = l.prepareAnsible(ctx, s)
	}
	if err != nil {
		return findings{}, err
	}
	ours := timing("Rolling restart of 3 brokers for a config change: `ops up`", 0)
	theirs := slower("… Ansible (`serial: 1`, waiting for the ISR)", ours, 1)
	r := roll{lab: l, site: s}
	floor, overFloor := floorRows("restarting the brokers in turn", ours)
	weir, ansible, bare := turn{ours, r.weir}, turn{theirs, r.ansible}, turn{floor, s.restartFloor}
	for _, t := range alternate(weir, bare, ansible) {
		if t.m == theirs && s.rival == nil {
			continue
		}
		if err := r.run(ctx, t); err != nil {
			return findings{}, err
		}
	}
	found := s.compared([]*measurement{ours}, theirs)
	found.rows = append(found.rows, floor, overFloor())
	return found, nil
}

type roll struct {
	lab  *lab
	site *site
}

// run measures one rolling restart. Afterward every broker must have been restarted, have
// the declared setting, and be in sync.
func (r roll) run(ctx context.Context, t turn) error {
	before, err := r.processes(ctx)
	if err != nil {
		return err
	}
	took, err := t.do(ctx)
	if err != nil {
		return err
	}
	after, err := r.processes(ctx)
	if err != nil {
		return err
	}
	for n, m := range r.site.machines {
		if before[n] == after[n] {
			return fmt.Errorf("%s: the broker on machine %s was not restarted", t.m.work, m.Name)
		}
	}
	if err := r.verifyRolled(ctx); err != nil {
		return fmt.Errorf("%s: %w", t.m.work, err)
	}
	r.lab.record(t.m, took)
	return nil
}

// processes returns the broker PID on each machine.
func (r roll) processes(ctx context.Context) ([]string, error) {
	return runOnAll(ctx, r.site.machines, "systemctl show --property=MainPID --value "+kafka.Unit)
}

// settleTimeout is how long to wait for the cluster to become healthy after a tool has finished, so that a tool
// that returns early cannot distort the next measurement.
const settleTimeout = time.Minute

// verifyRolled checks that the machines match their declared state, whichever tool changed them, and that the
// brokers are in sync.
func (r roll) verifyRolled(ctx context.Context) error {
	q, err := r.site.checkRequest()
	if err != nil {
		return err
	}
	if _, err := runCheck(ctx, q); err != nil {
		return err
	}
	admin, err := newAdmin(q.Bootstrap)
	if err != nil {
		return err
	}
	defer admin.Close()
	brokers := map[string]int32{}
	for _, b := range r.site.brokers().Brokers {
		brokers[b.Machine] = b.ID
	}
	return rollout.Wait(ctx, settleTimeout, rolling.Roll{Admin: admin, Brokers: brokers}.Healthy, nil)
}

func (r roll) weir(ctx context.Context) (time.Duration, error) {
	r.site.retention++
	return r.site.up(ctx, true)
}

func (r roll) ansible(ctx context.Context) (time.Duration, error) {
	s := r.site
	s.retention++
	if err := s.rival.declare(s.cluster, s.pack); err != nil {
		return 0, err
	}
	changed, took, err := s.rival.play(ctx, rollPlaybook, linear)
	if err == nil && changed == 0 {
		err = errors.New("the playbook made no changes")
	}
	return took, err
}
