package main

import (
	"context"
	"fmt"
)

// checksPerTurn is the number of times that weir runs per turn. It takes a second or two, whereas an Ansible
// run takes half a minute.
const checksPerTurn = 3

// measureNoop measures how long each tool takes to check a cluster that needs no changes. Each playbook run is
// compared with the whole `ops up`, and with only weir's provisioner, which runs in a separate process.
func measureNoop(ctx context.Context, l *lab) (findings, error) {
	s, err := l.ensureInstalled(ctx)
	if err == nil {
		err = l.prepareAnsible(ctx, s)
	}
	if err != nil {
		return findings{}, err
	}
	up := timing("No-op run on 3 machines: `ops up`", 0)
	theirs := slower("… Ansible", up, 0)
	faster := slower("… Ansible with Mitogen", up, 0)
	n := noop{lab: l, site: s}
	provisioner := timing("No-op check of 3 machines: weir provisioner only", 0)
	check := n.check(up, provisioner)
	ansible, withMitogen := n.play(theirs, linear), n.play(faster, mitogen)
	steps := alternate(check, ansible, withMitogen)
	if s.rival == nil {
		steps = alternate(check)
	} else if err := s.rival.declare(s.cluster, s.pack); err != nil {
		return findings{}, err
	}
	for _, do := range steps {
		if err := do(ctx); err != nil {
			return findings{}, err
		}
	}
	found := s.compared([]*measurement{up}, theirs, faster)
	found.add(s.compared([]*measurement{provisioner}, theirs.against(provisioner, 60), faster.against(provisioner, 25)))
	return found, nil
}

// step takes one or more measurements.
type step = func(context.Context) error

// noop measures runs against machines that are already up to date.
type noop struct {
	lab  *lab
	site *site
}

// check returns a step that alternates between `ops up` and the provisioner.
func (n noop) check(up, provisioner *measurement) step {
	return func(ctx context.Context) error {
		q, err := n.site.checkRequest()
		if err != nil {
			return err
		}
		for range checksPerTurn {
			took, err := n.site.up(ctx, false)
			if err != nil {
				return err
			}
			n.lab.record(up, took)
			g, err := runCheck(ctx, q)
			if err != nil {
				return err
			}
			n.lab.record(provisioner, g.took)
		}
		return nil
	}
}

func (n noop) play(m *measurement, strategy string) step {
	return func(ctx context.Context) error {
		changed, took, err := n.site.rival.play(ctx, installPlaybook, strategy)
		if err == nil && changed != 0 {
			err = fmt.Errorf("expected no changes, but the playbook reported %d", changed)
		}
		if err != nil {
			return err
		}
		n.lab.record(m, took)
		return nil
	}
}
