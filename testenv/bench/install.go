package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"
)

// measureInstall has weir and Ansible install the same cluster on the same machines. They run in ABBA order, so
// that drift affects both equally. Both must produce the same result for the comparison to be valid. The floor is
// measured after each of weir's installations.
func measureInstall(ctx context.Context, l *lab) (findings, error) {
	s, err := l.site(ctx)
	if err == nil {
		err = l.prepareAnsible(ctx, s)
	}
	if err != nil {
		return findings{}, err
	}
	ours := timing("Install ZooKeeper, Kafka and a topic on 3 machines: `ops up`", 0)
	theirs := slower("… Ansible", ours, 3)
	i := installs{lab: l, site: s}
	floor, overFloor := floorRows("starting the installed services", ours)
	for _, t := range alternate(turn{ours, i.weir}, turn{theirs, i.ansible}) {
		if t.m == theirs && s.rival == nil {
			continue
		}
		if err := i.run(ctx, t); err != nil {
			return findings{}, err
		}
		if t.m != ours {
			continue
		}
		took, err := s.startFloor(ctx)
		if err != nil {
			return findings{}, fmt.Errorf("%s: %w", floor.work, err)
		}
		l.record(floor, took)
	}
	found := s.compared([]*measurement{ours}, theirs)
	found.rows = append(found.rows, floor, overFloor())
	return found, s.reset(ctx) // the floor has replaced the cluster that the stack's state describes
}

// turn is one timed run of a task.
type turn struct {
	m  *measurement
	do func(context.Context) (time.Duration, error)
}

// installs runs installations on the same machines and checks that all have the same result.
type installs struct {
	lab  *lab
	site *site
	// reference is the fingerprint of the first installation.
	reference []string
}

// run wipes the machines, lets one side install, and checks the result.
func (i *installs) run(ctx context.Context, t turn) error {
	if err := wipe(ctx, i.site.machines); err != nil {
		return err
	}
	took, err := t.do(ctx)
	if err != nil {
		return err
	}
	left, err := i.site.fingerprint(ctx)
	if err != nil {
		return err
	}
	if i.reference == nil {
		i.reference = left
	}
	for n := range left {
		if left[n] != i.reference[n] {
			return fmt.Errorf("%s: the result differs from the first installation:\n%s", t.m.work, difference(i.reference[n], left[n]))
		}
	}
	i.lab.record(t.m, took)
	return nil
}

// weir installs from a fresh project that has no state for the machines.
func (i *installs) weir(ctx context.Context) (time.Duration, error) {
	s := i.site
	if err := os.RemoveAll(s.project.dir); err != nil {
		return 0, err
	}
	p, err := newProject(s.project.dir)
	if err != nil {
		return 0, err
	}
	p.link = s.link
	s.project = p
	return s.up(ctx, true)
}

func (i *installs) ansible(ctx context.Context) (time.Duration, error) {
	s := i.site
	s.installed = false
	if err := s.rival.declare(s.cluster, s.pack); err != nil {
		return 0, err
	}
	if _, err := runOnAll(ctx, s.machines, skipStartCheck); err != nil {
		return 0, err
	}
	changed, took, err := s.rival.play(ctx, installPlaybook, linear)
	if err == nil && changed == 0 {
		err = errors.New("the playbook made no changes on clean machines")
	}
	return took, err
}
