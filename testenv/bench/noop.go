package main

import (
	"context"
	"fmt"
)

// checksPerTurn is the number of checks that weir runs per turn. A check takes a third of a second, whereas an
// Ansible run takes half a minute.
const checksPerTurn = 3

// measureNoop measures how long each tool takes to check a cluster that needs no changes. For weir, it runs
// only the provisioner, in a separate process.
func measureNoop(ctx context.Context, l *lab) (findings, error) {
	s, err := l.ensureInstalled(ctx)
	if err == nil {
		err = l.prepareAnsible(ctx, s)
	}
	if err != nil {
		return findings{}, err
	}
	ours := timing("No-op check of 3 machines: weir provisioner", 0)
	theirs := slower("… Ansible", ours, 60)
	faster := slower("… Ansible with Mitogen", ours, 25)
	n := noop{lab: l, site: s}
	check := n.check(ours)
	ansible, withMitogen := n.play(theirs, linear), n.play(faster, mitogen)
	steps := []step{check, ansible, withMitogen, withMitogen, ansible, check, check, ansible, withMitogen}
	if s.rival == nil {
		steps = []step{check, check}
	} else if err := s.rival.declare(s.cluster, s.pack); err != nil {
		return findings{}, err
	}
	for _, do := range steps {
		if err := do(ctx); err != nil {
			return findings{}, err
		}
	}
	return s.compared([]*measurement{ours}, theirs, faster), nil
}

// step takes one or more measurements.
type step = func(context.Context) error

// noop measures runs against machines that are already up to date.
type noop struct {
	lab  *lab
	site *site
}

func (n noop) check(m *measurement) step {
	return func(ctx context.Context) error {
		q, err := n.site.checkRequest()
		if err != nil {
			return err
		}
		for range checksPerTurn {
			g, err := runCheck(ctx, q)
			if err != nil {
				return err
			}
			n.lab.record(m, g.took)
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
