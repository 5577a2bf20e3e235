package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"weir/provision/kafka"
	"weir/testenv/internal/distance"
)

// roundTrip is the round-trip time between the tools and distant machines.
const roundTrip = 100 * time.Millisecond

// measureDistance has weir and Ansible install a cluster, check it and restart it, from behind a firewall that admits
// only SSH. The same relay delays the SSH connections of both.
func measureDistance(ctx context.Context, l *lab) (found findings, err error) {
	link, err := distance.Open(roundTrip)
	if errors.Is(err, distance.ErrNotRoot) {
		return findings{notes: []string{fmt.Sprintf("**Not measured:** distant machines: %v.", err)}}, nil
	}
	if err != nil {
		return findings{}, err
	}
	defer func() { err = errors.Join(err, link.Close()) }()
	s, err := l.site(ctx)
	if err != nil {
		return findings{}, err
	}
	if err := l.prepareAnsible(ctx, s); err != nil {
		return findings{}, err
	}
	s.jvmOptions = quickStart
	s.useLink(link)
	defer s.useLink(nil)

	d := &distantRuns{installs: installs{lab: l, site: s}, rows: newDistanceRows()}
	turns := []step{d.weir}
	if s.rival != nil {
		turns = append(turns, d.ansible)
	}
	for _, run := range alternate(turns...) {
		s.retention = firstRetention // all installations must have the same files
		if err := run(ctx); err != nil {
			return findings{}, err
		}
	}
	found = s.compared([]*measurement{d.rows.install}, d.rows.ansibleInstall)
	found.add(s.compared([]*measurement{d.rows.noop}, d.rows.ansibleNoop, d.rows.mitogenNoop))
	found.add(s.compared([]*measurement{d.rows.roll}, d.rows.ansibleRoll))
	return found, s.reset(ctx)
}

// useLink puts weir and Ansible behind a link, or next to the machines if it is nil.
func (s *site) useLink(link *distance.Link) {
	s.link = link
	if s.rival != nil {
		s.rival.link = link
	}
}

type distanceRows struct {
	install, ansibleInstall        *measurement
	noop, ansibleNoop, mitogenNoop *measurement
	roll, ansibleRoll              *measurement
}

func newDistanceRows() distanceRows {
	at := fmt.Sprintf(" at %d ms: `ops up`", roundTrip.Milliseconds())
	var r distanceRows
	r.install = timing("Install ZooKeeper, Kafka and a topic on 3 machines"+at, 0)
	r.ansibleInstall = slower("… Ansible", r.install, 0)
	r.noop = timing("No-op run"+at, 0)
	r.ansibleNoop = slower("… Ansible", r.noop, 0)
	r.mitogenNoop = slower("… Ansible with Mitogen", r.noop, 0)
	r.roll = timing("Rolling restart of 3 idle brokers"+at, 0)
	r.ansibleRoll = slower("… Ansible", r.roll, 0)
	return r
}

// distantRuns lets each tool work on the cluster that it has installed.
type distantRuns struct {
	installs
	rows distanceRows
}

func (d *distantRuns) weir(ctx context.Context) error {
	if err := d.run(ctx, turn{d.rows.install, d.installs.weir}); err != nil {
		return err
	}
	took, err := d.site.up(ctx, false)
	if err != nil {
		return err
	}
	d.lab.record(d.rows.noop, took)
	return d.restart(ctx, d.rows.roll, func(ctx context.Context) (time.Duration, error) {
		d.site.retention++
		return d.site.up(ctx, true)
	})
}

func (d *distantRuns) ansible(ctx context.Context) error {
	if err := d.run(ctx, turn{d.rows.ansibleInstall, d.installs.ansible}); err != nil {
		return err
	}
	n := noop{lab: d.lab, site: d.site}
	if err := n.play(d.rows.ansibleNoop, linear)(ctx); err != nil {
		return err
	}
	if err := n.play(d.rows.mitogenNoop, mitogen)(ctx); err != nil {
		return err
	}
	r := &roll{lab: d.lab, site: d.site}
	return d.restart(ctx, d.rows.ansibleRoll, r.ansible)
}

// restart times a rolling restart, and checks that every broker has a new process.
func (d *distantRuns) restart(
	ctx context.Context, m *measurement, do func(context.Context) (time.Duration, error),
) error {
	const script = "systemctl show --property=InvocationID " + kafka.Unit
	before, err := runOnAll(ctx, d.site.machines, script)
	if err != nil {
		return err
	}
	took, err := do(ctx)
	if err != nil {
		return err
	}
	after, err := runOnAll(ctx, d.site.machines, script)
	if err != nil {
		return err
	}
	for i, machine := range d.site.machines {
		if after[i] == before[i] {
			return fmt.Errorf("%s: the broker on %s was not restarted", m.work, machine.Name)
		}
	}
	d.lab.record(m, took)
	return nil
}
