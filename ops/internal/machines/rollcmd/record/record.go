// Package record stores the unfinished rolling restarts on the cluster's machines, so that any workstation can resume them.
package record

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"time"

	"weir/provision/fleet/replicated"
	"weir/provision/remote"
	"weir/provision/workstation/runlog"
)

// Record lists the unfinished rolling restarts of a cluster, newest first.
type Record struct {
	Cluster string `json:"cluster"`
	// Updated increases with every write, even if the workstations' clocks differ.
	Updated time.Time `json:"updated"`
	Rolls   []Roll    `json:"rolls"`
}

// Roll is the unfinished rolling restart of one component.
type Roll struct {
	runlog.Roll
	// Run is the ID of the last run that worked on it.
	Run string `json:"run"`
}

// Find returns the rolling restart of the same component and machines.
func (r Record) Find(want runlog.Roll) (Roll, bool) {
	if i := slices.IndexFunc(r.Rolls, func(one Roll) bool { return same(one.Roll, want) }); i >= 0 {
		return r.Rolls[i], true
	}
	return Roll{}, false
}

func same(a, b runlog.Roll) bool {
	return a.Component == b.Component && slices.Equal(a.Wanted, b.Wanted)
}

// Store reads and writes the copies of one cluster's record.
type Store struct {
	Cluster  string
	Machines []string
	Run      func(ctx context.Context, machine string, s remote.Script) (remote.Result, error)
	// Logged holds this workstation's runs, newest first. Earlier versions of weir recorded rolling restarts only there.
	Logged []runlog.Run
	Now    func() time.Time
}

// Read returns the rolling restarts that can be resumed. It ignores unreachable machines and invalid copies.
func (s Store) Read(ctx context.Context) Record {
	newest := Record{Cluster: s.Cluster}
	for _, r := range s.file().Read(ctx) {
		if r.Cluster == s.Cluster && r.Updated.After(newest.Updated) {
			newest = r
		}
	}
	newest = s.withLogged(newest)
	newest.Rolls = slices.DeleteFunc(newest.Rolls, func(r Roll) bool {
		replaced := slices.ContainsFunc(r.Wanted, func(name string) bool { return !slices.Contains(s.Machines, name) })
		return replaced || s.Now().Sub(r.Since) > runlog.Resumable || !r.valid()
	})
	return newest
}

var (
	resumeCommand = regexp.MustCompile(`^(ops roll( --[a-z-]+( '?[\pL\pN_.,-]+'?)?)*)?$`)
	runID         = regexp.MustCompile(`^[\w.-]{0,64}$`)
	unitName      = regexp.MustCompile(`^(\w[\w.-]*)?$`)
)

// valid keeps a machine from making weir suggest any other command, or pass options to systemctl.
func (r Roll) valid() bool {
	return resumeCommand.MatchString(r.Resume) && runID.MatchString(r.Run) && unitName.MatchString(r.Unit)
}

// withLogged adds the rolling restarts that have begun on this workstation since the record was written, and are unfinished.
func (s Store) withLogged(r Record) Record {
	for _, run := range slices.Backward(s.Logged) {
		for _, roll := range run.Rolls {
			known, found := r.Find(roll)
			if !roll.Since.After(r.Updated) && !(found && known.Run == run.ID && run.Outcome == runlog.Done) {
				continue
			}
			r.Rolls = slices.DeleteFunc(r.Rolls, func(one Roll) bool { return same(one.Roll, roll) })
			if run.Outcome != runlog.Done && run.Outcome != runlog.Running {
				r.Rolls = slices.Insert(r.Rolls, 0, Roll{roll, run.ID})
			}
		}
	}
	return r
}

// Begin records rolling restarts, which replace earlier ones of the same machines.
func (s Store) Begin(ctx context.Context, rolls []Roll) error {
	r := s.Read(ctx)
	r.Rolls = slices.DeleteFunc(r.Rolls, func(old Roll) bool {
		return slices.ContainsFunc(rolls, func(roll Roll) bool { return same(old.Roll, roll.Roll) })
	})
	r.Rolls = slices.Concat(rolls, r.Rolls)
	return s.write(ctx, r)
}

// Finish removes rolling restarts from the record, including any that cover a subset of their machines.
func (s Store) Finish(ctx context.Context, rolls []Roll) error {
	r := s.Read(ctx)
	for _, done := range rolls {
		r.Rolls = slices.DeleteFunc(r.Rolls, func(old Roll) bool {
			return old.Component == done.Component && !slices.ContainsFunc(old.Wanted, func(m string) bool { return !slices.Contains(done.Wanted, m) })
		})
	}
	return s.write(ctx, r)
}

// write fails only if no machine stores the record.
func (s Store) write(ctx context.Context, r Record) error {
	r.Updated = replicated.After(r.Updated, s.Now())
	if _, err := s.file().Write(ctx, r); err != nil {
		return fmt.Errorf("cannot record the rolling restart on any machine: %w", err)
	}
	return nil
}

func (s Store) file() replicated.File[Record] {
	return replicated.File[Record]{Name: "roll.json", Subject: "rolling restarts", Machines: s.Machines, Run: s.Run}
}
