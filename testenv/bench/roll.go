package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"weir/provision/kafka"
	kafkacluster "weir/provision/kafka/cluster"
	"weir/provision/kafka/receipt"
	"weir/provision/kafka/rolling"
	"weir/provision/rollout"
)

// measureRoll measures a rolling restart of three brokers that applies a one-line change to server.properties.
// The tools take turns, each time with a new value. The floor restarts the brokers without a change. A producer
// writes throughout.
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
	admin, err := newAdmin(s.brokers().Bootstrap())
	if err != nil {
		return findings{}, err
	}
	defer admin.Close()
	if err := admin.Create(ctx, clientTopic); err != nil {
		return findings{}, err
	}
	floor, overFloor := floorRows("restarting the brokers in turn", ours)
	r := roll{lab: l, site: s, admin: admin, clients: map[*measurement]clientRows{
		ours: newClientRows("`ops up`"), theirs: newClientRows("Ansible"), floor: newClientRows("the floor"),
	}}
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
	a, b, c := r.clients[ours], r.clients[theirs], r.clients[floor]
	if s.rival != nil {
		a.pause.atMost(pauseTarget, b.pause)
		a.p99.atMost(0, b.p99)
	}
	found.add(s.compared([]*measurement{a.pause}, b.pause))
	found.rows = append(found.rows, c.pause)
	found.add(s.compared([]*measurement{a.p99}, b.p99))
	found.rows = append(found.rows, c.p99)
	return found, admin.Delete(ctx, clientTopic.Name)
}

// pauseTarget is the target upper bound for the ratio of the clients' longest pause with weir to that with Ansible.
const pauseTarget = 0.5

// clientRows holds the producer's figures during one tool's rolling restarts.
type clientRows struct{ pause, p99 *measurement }

func newClientRows(tool string) clientRows {
	return clientRows{
		pause: &measurement{work: "Longest pause of a producer during the restart: " + tool, unit: milliseconds},
		p99:   &measurement{work: "p99 latency of a producer during the restart: " + tool, unit: milliseconds},
	}
}

type roll struct {
	lab   *lab
	site  *site
	admin *kafkacluster.Admin
	// clients is keyed by the row of the tool's duration.
	clients map[*measurement]clientRows
}

// run measures one rolling restart. Afterward every broker must have been restarted, have
// the declared setting, and be in sync.
func (r roll) run(ctx context.Context, t turn) error {
	before, err := r.processes(ctx)
	if err != nil {
		return err
	}
	if err := await(ctx, r.electAll); err != nil { // Ansible elects no leaders
		return err
	}
	var took time.Duration
	latencies, err := underLoad(r.site.brokers().Bootstrap(), func() (err error) {
		took, err = t.do(ctx)
		return err
	})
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
	pause, p99, rows := slices.Max(latencies).Seconds()*1000, receipt.P99(latencies)*1000, r.clients[t.m]
	rows.pause.values, rows.p99.values = append(rows.pause.values, pause), append(rows.p99.values, p99)
	fmt.Fprintf(r.lab.progress, "    %d records, longest pause %.0f ms, p99 latency %.0f ms\n", len(latencies), pause, p99)
	return nil
}

// electAll returns nil once the clients' topic exists and every partition has its preferred leader.
func (r roll) electAll(ctx context.Context) error {
	v, err := r.admin.View(ctx)
	if err != nil {
		return err
	}
	if displaced := v.Unpreferred(); len(displaced) > 0 {
		return errors.Join(errors.New("the preferred leaders are being elected"), r.admin.Elect(ctx, displaced))
	}
	return r.admin.TopicReady(ctx, clientTopic)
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
