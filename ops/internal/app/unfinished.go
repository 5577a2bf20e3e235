package app

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/machines/rollcmd/record"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/kafka/procedure/recovery"
	"weir/provision/kafka/security/certificate"
	"weir/provision/machine/unit"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/runlog"
)

// checkpointTimeout bounds the search for the checkpoint of a quorum recovery or the record of a rolling restart.
// It allows for an SSH handshake with a busy machine, and ends before ops status gives up on an unresponsive one.
const checkpointTimeout = 5 * time.Second

// RecordedFacts collects the facts about unfinished procedures from the stack's state and the run logs. It does not
// contact the cluster. An update that is still running does not count as unfinished.
func (a *App) RecordedFacts(c inventory.Cluster) procedure.Facts {
	f := procedure.Facts{Applied: c}
	p, err := a.Project()
	if err != nil { // an inventory file comes without a state
		return f
	}
	saved := p.State(a.Stack)
	logs := p.Runs(a.Stack)
	f.Draining = reassign.LocalRecord(filepath.Dir(string(logs))).Drained()
	f.Update = saved.Attempt(a.LastUnfinished() == "up")
	if f.Update != nil && (a.RunInProgress(reassignCommands...) != "" || UnfinishedCommand(logs) == "down") {
		f.Update = nil
	}
	if s, err := drive.Known(p, a.Stack); f.Update != nil && err == nil { // a Cluster resource's part of the state lacks the mark
		f.Update.Repair = !s.State().RepairStarted().IsZero()
	}
	if f.Update != nil && !f.Update.Repair && a.SelectsClusterResource() {
		f.Up = "pulumi up"
		if len(saved.Pending) > 0 {
			f.Unlock = "pulumi cancel --stack " + a.Stack
		}
	}
	if r := saved.CARotation(c, ""); r != nil {
		f.Rotation = &procedure.Rotation{Next: r.Next}
		f.Rotation.Completed = max(0, slices.Index([]certificate.Phase{certificate.Trusted, certificate.Reissued, certificate.Dropped}, r.Phase))
		if r.Applied {
			f.Rotation.Completed++
		}
	}
	return f
}

// Rolls returns the record of the cluster's unfinished rolling restarts.
func (a *App) Rolls(s *opsconn.Session) record.Store {
	store := record.Store{Cluster: s.Cluster.Name, Run: s.Run, Now: a.Console.Now}
	for _, m := range s.Cluster.Machines {
		store.Machines = append(store.Machines, m.Name)
	}
	if logs, _, err := a.RunLogs(); err == nil {
		store.Logged, _ = logs.Runs() // ops runs reports problems with the logs
	}
	return store
}

// interruptedRoll returns the command that resumes the last unfinished rolling restart, or "". It ignores one
// that is running on this host, and one that an update has superseded.
func (a *App) interruptedRoll(ctx context.Context, s *opsconn.Session) string {
	ctx, cancel := timeout.Limit(ctx, checkpointTimeout)
	defer cancel()
	store := a.Rolls(s)
	for _, r := range store.Read(ctx).Rolls {
		running := slices.ContainsFunc(store.Logged, func(run runlog.Run) bool { return run.ID == r.Run && run.Outcome == runlog.Running })
		if !running && !(allRestarted(ctx, s, r.Roll) && a.UpdatedSince(ctx, r.Since)) {
			return r.Resume
		}
	}
	return ""
}

// allRestarted reports whether the unit of a rolling restart has been restarted on all of its machines since it began.
func allRestarted(ctx context.Context, s *opsconn.Session, r runlog.Roll) bool {
	return r.Unit != "" && !slices.Contains(parallel.Map(r.Wanted, func(machine string) bool {
		p, err := unit.Inspect(ctx, s.On(machine), r.Unit)
		return err == nil && p.Runs() && p.Invocation != r.Began[machine]
	}), false)
}

// UpdatedSince reports whether any operator has begun and completed an update since a time.
func (a *App) UpdatedSince(ctx context.Context, since time.Time) bool {
	runs, _ := a.Runs(ctx) // without them, a rolling restart counts as unfinished
	return slices.ContainsFunc(runs, func(r runlog.Run) bool {
		return r.Outcome == runlog.Done && strings.HasPrefix(r.Command, "up") && r.Started.After(since)
	})
}

// Unfinished observes the unfinished procedures of a session's cluster.
func (a *App) Unfinished(ctx context.Context, s *opsconn.Session) procedure.Observation {
	return a.UnfinishedWith(ctx, s, func(f *procedure.Facts) { queryFacts(ctx, s, f) })
}

// queryFacts adds the quorum, the reassignments, the restores and the rebuilds to f. It omits facts that the cluster does not report.
func queryFacts(ctx context.Context, s *opsconn.Session, f *procedure.Facts) {
	if f.Quorum = s.Quorum(ctx).Quorum; s.RequireFeature(opsconn.AdminFeatures) == nil && (f.Quorum != nil || !s.IsKRaft()) {
		var wg sync.WaitGroup
		defer wg.Wait()
		wg.Go(func() { f.Reassignments, _ = s.Reassignments(ctx) })
		if view, err := s.AnyMetadata(ctx); err == nil && len(view.Brokers) > 0 {
			wg.Go(func() { f.Restoring, _ = s.Restoring(ctx, view.AnyBroker(-1), view.TopicNames()) })
			f.Rebuilds, _ = s.Rebuilds(ctx, view.AnyBroker(-1), view.TopicNames())
		}
	}
}

// UnfinishedWith is like Unfinished, for a caller that queries the cluster itself. It is the only place that combines the
// sources of facts, and inspects the machines while query runs.
func (a *App) UnfinishedWith(ctx context.Context, s *opsconn.Session, query func(*procedure.Facts)) procedure.Observation {
	resume, roll := make(chan string, 1), make(chan string, 1)
	go func() { roll <- a.interruptedRoll(ctx, s) }()
	go func() { resume <- interruptedRecovery(ctx, s) }()
	moves := make(chan reassign.Record, 1)
	go func() { moves <- a.MoveRecord(ctx, s) }()
	f := a.RecordedFacts(s.Cluster)
	query(&f)
	left := <-moves
	f.Roll, f.Draining, f.Joining = <-roll, left.Drained(), left.Joining
	if command := <-resume; command != "" && a.RunInProgress(reassignCommands...) == "" {
		f.Recovery = command
	}
	return procedure.Observe(f)
}

// MoveRecord returns the record of a running or interrupted reassignment.
func (a *App) MoveRecord(ctx context.Context, s *opsconn.Session) reassign.Record {
	ctx, cancel := timeout.Limit(ctx, checkpointTimeout)
	defer cancel()
	return a.ForMoves(s).ReadRecord(ctx)
}

// ForMoves is like [opsconn.Session.ForMoves], with the stack's local files.
func (a *App) ForMoves(s *opsconn.Session) *reassign.Session {
	var dir string
	if logs, _, err := a.RunLogs(); err == nil {
		dir = filepath.Dir(string(logs))
	}
	return s.ForMoves(dir)
}

// CleanUpReassignment removes the throttles and cordons of a killed run, unless replicas are moving.
func (a *App) CleanUpReassignment(ctx context.Context, s *opsconn.Session) error {
	if a.MoveRecord(ctx, s).Empty() {
		return nil
	}
	run := reassign.Run{Session: a.ForMoves(s), OnResult: a.Println, OnProgress: a.Console.Progress, Warn: a.Console.Warn}
	log, left, err := reassign.OpenLog(ctx, run.Session, a.Console.Note)
	if err != nil {
		return err
	}
	run.Log = log
	return errors.Join(run.ResumeIfIdle(ctx, left), log.Close())
}

// interruptedRecovery returns the command that resumes a quorum recovery, or "".
func interruptedRecovery(ctx context.Context, s *opsconn.Session) string {
	c, err := recovery.New(s.Cluster, func(name string) remote.Runner { return s.On(name) }, s)
	if err != nil { // not a KRaft cluster
		return ""
	}
	ctx, cancel := timeout.Limit(ctx, checkpointTimeout)
	defer cancel()
	return c.ResumeCommand(ctx)
}

// NoteUnfinished prints a note for each unfinished procedure.
func (a *App) NoteUnfinished(o procedure.Observation) {
	for _, u := range o.Unfinished {
		a.Console.Note(strings.Join(u.Lines(), "\n"))
	}
}

// AddedMachines returns the machines that an unfinished update has added to a cluster, and the cluster that the
// stack file declares. Only that file has their SSH settings, so machines that it no longer declares are omitted.
func (a *App) AddedMachines(ctx context.Context, c inventory.Cluster) (added []inventory.Machine, declared inventory.Cluster) {
	p, err := a.Project()
	if err != nil { // an inventory file comes without a state
		return nil, declared
	}
	names := slices.DeleteFunc(p.State(a.Stack).Touched(), func(name string) bool { _, err := c.Machine(name); return err == nil })
	if len(names) == 0 || a.SelectsClusterResource() {
		return nil, declared
	}
	if declared, err = a.pending(ctx); err == nil {
		added = slices.DeleteFunc(slices.Clone(declared.Machines), func(m inventory.Machine) bool { return !slices.Contains(names, m.Name) })
		err = a.Unlock(added)
	}
	if err != nil {
		a.Console.Warn("ignoring the machines that an unfinished update has added: " + err.Error())
		return nil, inventory.Cluster{}
	}
	return added, declared
}

// MachineSession is like UnverifiedSession, but also reaches the machines of [App.AddedMachines], whose declared
// cluster it returns.
func (a *App) MachineSession(ctx context.Context) (*opsconn.Session, inventory.Cluster, error) {
	c, err := a.Cluster(ctx)
	if err != nil {
		return nil, c, err
	}
	added, declared := a.AddedMachines(ctx, c)
	c.Machines = append(c.Machines, added...)
	s, err := opsconn.Open(ctx, c, a.Connection())
	if err != nil {
		return nil, declared, exit.Usage(err)
	}
	return s, declared, nil
}
