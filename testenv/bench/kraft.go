package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

const (
	// migrationTarget is the target time for the whole migration from ZooKeeper to KRaft.
	migrationTarget = 90 * time.Second
	// minPauseRatio expresses the target that a write stalls at most 1.5 times as long during the migration as
	// during an ordinary rolling restart.
	minPauseRatio = 1 / 1.5
)

// measureKRaft compares an installation and a rolling restart in the two modes.
func measureKRaft(ctx context.Context, l *lab) (findings, error) {
	s, err := l.site(ctx)
	if err != nil {
		return findings{}, err
	}
	k := kraftBench{lab: l, site: s}
	kraft := modeRows{mode: modeKRaft,
		installs: timing("Install Kafka and a topic on 3 machines: KRaft", 0),
		rolls:    timing("Rolling restart of 3 brokers for a config change: KRaft", 0),
		pauses:   timing("Longest write pause during that restart: KRaft", 0),
	}
	zk := modeRows{modeZooKeeper, slower("… ZooKeeper", kraft.installs, 0), slower("… ZooKeeper", kraft.rolls, 0), slower("… ZooKeeper", kraft.pauses, 0)}
	zk.installs.ratioOnly, zk.rolls.ratioOnly = true, true // the sections install and roll-zookeeper have these times
	for _, rows := range alternate(kraft, zk) {
		if err := k.installAndRoll(ctx, rows); err != nil {
			return findings{}, err
		}
	}
	return findings{rows: []*measurement{kraft.installs, zk.installs, kraft.rolls, zk.rolls, kraft.pauses, zk.pauses}}, s.reset(ctx)
}

// measureMigration migrates clusters from ZooKeeper, and compares the longest write pause with the pause in a rolling restart.
func measureMigration(ctx context.Context, l *lab) (findings, error) {
	s, err := l.site(ctx)
	if err != nil {
		return findings{}, err
	}
	k := kraftBench{lab: l, site: s}
	migration := timing("Migrate from ZooKeeper to KRaft and finalize", migrationTarget)
	pauses := timing("… longest write pause during the migration", 0)
	before := modeRows{modeZooKeeper, timing("", 0), timing("", 0), slower("… longest write pause during a rolling restart", pauses, minPauseRatio)}
	for range numRuns {
		if err := k.installAndRoll(ctx, before); err != nil {
			return findings{}, err
		}
		if err := k.migrate(ctx, migration, pauses); err != nil {
			return findings{}, err
		}
	}
	return findings{rows: []*measurement{migration, pauses, before.pauses}}, s.reset(ctx)
}

// modeRows holds the measurements of one mode.
type modeRows struct {
	mode                    metadataMode
	installs, rolls, pauses *measurement
}

// installAndRoll installs a cluster on wiped machines, and then restarts its brokers with a changed setting.
func (k kraftBench) installAndRoll(ctx context.Context, into modeRows) error {
	if err := k.site.reset(ctx); err != nil {
		return err
	}
	if _, err := k.up(ctx, into.mode, into.installs); err != nil {
		return err
	}
	k.site.retention++
	pause, err := k.up(ctx, into.mode, into.rolls)
	if err != nil {
		return err
	}
	if pause == 0 {
		return errNoPause
	}
	into.pauses.add(pause)
	return nil
}

// metadataMode is where a cluster stores its metadata.
type metadataMode int

const (
	modeZooKeeper metadataMode = iota
	modeDualWrite              // migrated to KRaft, but can still be rolled back
	modeKRaft                  // KRaft without ZooKeeper
)

// kraftBench installs clusters in different metadata modes on the same machines.
type kraftBench struct {
	lab  *lab
	site *site
}

// migrate migrates a cluster from ZooKeeper to KRaft in two steps, as an operator would.
func (k kraftBench) migrate(ctx context.Context, migration, waits *measurement) error {
	both, end := timing("", 0), timing("", 0)
	first, err := k.up(ctx, modeDualWrite, both)
	if err != nil {
		return err
	}
	last, err := k.up(ctx, modeKRaft, end, "--yes-finalize")
	if err != nil {
		return err
	}
	if first == 0 || last == 0 {
		return errNoPause
	}
	waits.add(max(first, last))
	k.lab.record(migration, time.Duration((both.median()+end.median())*float64(time.Second)))
	return nil
}

// errNoPause is returned if ops up printed no receipt, which is the only source for the longest write stall.
var errNoPause = errors.New("`ops up` did not print a receipt with the longest pause in seconds")

var longestPause = regexp.MustCompile(`receipt: .* longest pause ([0-9.]+) s`)

// up applies the stack file for a metadata mode and returns the longest write stall.
func (k kraftBench) up(ctx context.Context, mode metadataMode, m *measurement, flags ...string) (pause time.Duration, err error) {
	s := k.site
	if err := os.WriteFile(filepath.Join(s.project.dir, "Pulumi."+stack+".yaml"), []byte(s.configFor(mode)), 0o644); err != nil {
		return 0, err
	}
	output, took, err := s.ops(ctx, append([]string{"up", "--yes", "--no-verify"}, flags...)...)
	if err != nil {
		return 0, err
	}
	if strings.Contains(output, noChanges) {
		return 0, fmt.Errorf("%s: expected changes, but none were made:\n%s", m.work, output)
	}
	if m.work == "" {
		m.add(took)
	} else {
		k.lab.record(m, took)
	}
	if found := longestPause.FindStringSubmatch(output); found != nil {
		pause = time.Duration(number(found[1]) * float64(time.Second))
	}
	return pause, nil
}

// configFor returns the stack file for a metadata mode.
func (c cluster) configFor(mode metadataMode) string {
	text := c.config()
	if mode == modeZooKeeper {
		return text
	}
	text = strings.Replace(text, "    kafka: {", "    kafka: {mode: kraft, ", 1)
	if mode == modeDualWrite {
		return text
	}
	before, rest, _ := strings.Cut(text, "    zookeeper:")
	_, after, _ := strings.Cut(rest, "\n")
	return before + after
}
