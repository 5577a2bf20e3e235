package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"weir/infra/stack/catalog"
	"weir/infra/stack/containers"
	"weir/infra/stack/program"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/drive/event"
	"weir/ops/internal/drive/state"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect"
	"weir/ops/internal/inspect/doctor"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui"
	"weir/ops/internal/up/plan"
	"weir/provision/fleet"
	"weir/provision/inventory"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/message/hint"
	"weir/provision/release"
)

// run holds the state that the steps of one ops up pass to each other.
type run struct {
	commands
	stack    *app.OpenedStack
	progress *ui.Progress
	// confirmed skips the prompts. verified runs the health checks at the end.
	confirmed, verified bool

	planned plan.Document
	// outdated holds this command's earlier plans that another run invalidated.
	outdated []plan.Document
	changes  event.Changes
	// newTopicIDs is true if the plan found a topic id that the state does not have.
	newTopicIDs bool
	// awaitPreflight waits for the preflight checks, and returns an error if the machines cannot be changed.
	awaitPreflight func() error
	// first is true if the stack's state did not describe a cluster before this run.
	first bool
	// cluster is the resulting cluster, read from the stack's state. clusterErr is the error from reading it.
	cluster    inventory.Cluster
	clusterErr error
	// waiting lists the machines whose changes were deferred.
	waiting []state.Waiting
	// repairedDirectly is true once a repair has changed the cluster outside its update, and summarized once the summary is printed.
	repairedDirectly, summarized bool
}

// up brings the cluster to the state declared in its stack file.
func (a commands) up(ctx context.Context, s *app.OpenedStack, confirmed, verified bool, outdated ...plan.Document) error {
	r := &run{commands: a, stack: s, progress: a.Console.NewProgress(), confirmed: confirmed, verified: verified, outdated: outdated}
	s.FollowUp, r.progress.FollowUp = event.ThisUp, event.ThisUp
	err := runSteps(ctx,
		r.planChanges,
		r.checkMachines,
		r.confirmPlan,
		r.confirmRebalance,
		r.change,
		r.updateDescription,
		r.report,
		r.warnDeferred,
		r.verify,
		r.finish,
		r.checkComplete,
		r.checkAuthentication,
	)
	if errors.Is(err, drive.ErrOutdated) {
		a.Console.Note(drive.ErrOutdated.Error() + "; computing a new plan")
		return a.up(ctx, s, confirmed, verified, r.planned)
	}
	return err
}

// ofProgram reports whether the run repairs a Cluster resource, which has no stack file.
func (r *run) ofProgram() bool { return r.stack.Options.Repair.OfProgram() }

// declared returns the cluster that the run applies.
func (r *run) declared() inventory.Cluster {
	if r.ofProgram() {
		return r.cluster
	}
	return catalog.Inventory(r.stack.Config, r.stack.Project.Root)
}

// runSteps runs steps in order, until one fails.
func runSteps(ctx context.Context, steps ...func(context.Context) error) error {
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// planChanges computes the plan while the preflight checks run concurrently.
func (r *run) planChanges(ctx context.Context) error {
	defer r.progress.StartHeartbeat("checking the machines")()
	if r.stack.Config.ContainerCount() > 0 {
		go containers.PrepareImage(ctx, r.Console.Note) // only a prefetch; creating the first machine reports any error
	}
	watch, checked := r.beginPreflight(ctx, r.stack, "was not started")
	var failed error
	r.planned, r.changes, failed = r.plan(ctx, offeringDrain(r.stack.Stack, r.canPrompt()), r.progress, false, r.stack.WatchTopicIDs(&r.newTopicIDs, watch))
	r.awaitPreflight = func() error { return cmp.Or(checked(r.changes, failed), failed) }
	return nil
}

// checkMachines returns an error if a machine failed preflight, or the plan failed.
func (r *run) checkMachines(context.Context) error { return r.awaitPreflight() }

// confirmPlan shows the planned changes and prompts for confirmation.
func (r *run) confirmPlan(ctx context.Context) (err error) {
	if !r.changes.Any() {
		return nil
	}
	if err := cmp.Or(r.refuseNewRemovals(), r.refuseReverts(ctx)); err != nil {
		return err
	}
	if err := r.refuseFinal(r.stack, r.confirmed, r.planned); err != nil {
		return err
	}
	if err := r.confirmDrain(ctx); err != nil {
		return err
	}
	r.noteTopics(ctx, r.planned)
	if !r.ofProgram() {
		r.warnAboutJobs(ctx, r.stack, r.planned)
	}
	if err := r.confirmChanges(r.stack, r.confirmed, r.planned, r.progress); err != nil {
		return err
	}
	if r.stack, err = r.confirmFinal(r.stack, r.planned, r.progress); err == nil {
		err = r.prefetch(ctx)
	}
	return err
}

// prefetch downloads the releases that the plan installs, so that a failure leaves the machines unchanged. It then
// packs them while the machines are being prepared.
func (r *run) prefetch(ctx context.Context) error {
	store, locks, err := r.software()
	if err != nil {
		return err
	}
	defer r.progress.StartHeartbeat("downloading the software")()
	downloads := &release.Store{Dir: store.Dir, Sources: store.Sources, Progress: func(p release.Progress) {
		r.progress.Step("", p.String())
	}}
	for _, lock := range locks {
		if err := downloads.Fetch(ctx, lock); err != nil {
			return fmt.Errorf("no changes were made: %w", err)
		}
	}
	go func() {
		for _, lock := range locks {
			_, _ = store.Pack(ctx, lock) // best effort; the step that needs it retries and reports the error
		}
	}()
	return nil
}

// software returns the release store and the releases that the plan installs.
func (r *run) software() (store *release.Store, locks []release.Lock, err error) {
	dir, err := release.DefaultDir()
	if err != nil {
		return nil, nil, err
	}
	locks, err = catalog.Releases(r.stack.Config)
	locks = slices.DeleteFunc(locks, func(l release.Lock) bool { return !r.planned.Installs(l.Name, l.Version) })
	return &release.Store{Dir: dir, Sources: release.DefaultSources()}, locks, err
}

// refuseNewRemovals returns an error if the user will not be prompted and this plan removes a resource that an
// earlier plan did not. The concurrent run may have created that resource from a newer stack file.
func (r *run) refuseNewRemovals() error {
	if !r.confirmed && r.Console.Interactive {
		return nil
	}
	for _, earlier := range r.outdated {
		if d := r.planned.Drain; d != nil && (earlier.Drain == nil || !slices.Equal(d.Brokers, earlier.Drain.Brokers)) {
			return newRemoval(reassign.NameBrokers(d.Brokers))
		}
		for _, now := range r.planned.Resources {
			same := func(was plan.Resource) bool {
				return was.Type == now.Type && was.Name == now.Name && was.Action == plan.Remove
			}
			if now.Action == plan.Remove && !slices.ContainsFunc(earlier.Resources, same) {
				return newRemoval(now.Type + " " + now.Name)
			}
		}
	}
	return nil
}

func newRemoval(what string) error {
	return hint.Wrap(fmt.Errorf("no changes were made: %v, and the new plan would remove %s", drive.ErrOutdated, what),
		"check that the stack file is up to date, then try again")
}

// change applies the plan. The plan includes the remainder of any interrupted run, because partial changes are
// recorded in the stack's state (see infra/provider/internal/lifecycle).
func (r *run) change(ctx context.Context) (err error) {
	if !r.changes.Any() && !r.planned.PhasesDue {
		return nil
	}
	if err := r.GuardUpdate(ctx); err != nil {
		return err
	}
	_, unknown := r.stack.Cluster(ctx)
	r.first = unknown != nil
	if err = r.applyPlan(ctx); err != nil {
		r.ShowReceipts(r.stack.Project.Runs(r.stack.Name))
		if s := r.diskStatus(ctx); s != nil {
			r.warnFullDisks(*s)
		}
	}
	return err
}

// applyPlan runs the update. A machine that was unreachable during the plan is no longer away if the update has inspected it.
func (r *run) applyPlan(ctx context.Context) (err error) {
	apply := func(s *drive.Stack) { r.changes, err = r.apply(ctx, r.stack.Using(s), r.progress) }
	if len(r.planned.Away) == 0 {
		apply(r.stack.Stack)
		return err
	}
	refreshed, readErr := recordPlans(r.stack.Stack, apply)
	r.planned.DropReached(refreshed)
	return cmp.Or(err, readErr)
}

// diskStatus returns the machines' disk usage, or nil if it cannot be queried.
func (r *run) diskStatus(ctx context.Context) *status.Status {
	config, err := app.WithSecrets(ctx, r.stack.Stack, r.stack.Config)
	if err != nil {
		return nil
	}
	cluster := r.cluster
	if !r.ofProgram() {
		cluster = catalog.Inventory(config, r.stack.Project.Root)
	}
	session, err := opsconn.Open(ctx, cluster, r.Connection())
	if err != nil {
		return nil
	}
	defer session.Close()
	return &status.Status{Machines: status.Machines(ctx, session)}
}

// warnFullDisks warns about full disks, as ops doctor does. A server that crashes on a full disk only reports a
// file error.
func (a commands) warnFullDisks(s status.Status) {
	var found doctor.Report
	found.Disks(s)
	for _, f := range found.Findings {
		a.Console.Warn(f.Part + " " + f.Subject + ": " + f.Found + "; " + f.Fix)
	}
}

// updateDescription makes sure that the cluster description in the stack's state is current. It is missing if a
// run was killed after its last change, and a failed run of an earlier version may have stored the intended
// state instead of the actual one.
func (r *run) updateDescription(ctx context.Context) error {
	r.cluster, r.clusterErr = r.stack.Cluster(ctx)
	stale := r.clusterErr == nil && (!r.ofProgram() && !r.cluster.Says(r.declared()) || r.recordIsStale(ctx))
	if !stale && !errors.Is(r.clusterErr, drive.ErrUnfinished) {
		return nil
	}
	more, err := r.apply(ctx, r.stack, r.progress)
	if err != nil {
		return err
	}
	if more.Any() {
		r.changes = more
	}
	r.cluster, r.clusterErr = r.stack.Cluster(ctx)
	return nil
}

// recordIsStale reports whether a run without changes still has to record its configuration as the applied one. An edit can
// affect no resource, an earlier run can have failed after its last change, and an earlier version exported fewer outputs.
func (r *run) recordIsStale(ctx context.Context) bool {
	switch {
	case r.changes.Any():
		return false
	case !r.stack.State().RepairStarted().IsZero():
		return true
	case r.stack.Options.Repair != nil:
		return false
	}
	edits, _ := r.stack.UnappliedEdits(ctx, r.stack.Config) // the plan has read the same file and state
	partly, _ := r.stack.PartlyApplied(ctx)
	return !r.stack.HasRecord() || r.stack.State().Output(program.ListOutput) == nil ||
		len(edits) > 0 || partly || r.newTopicIDs
}

func (r *run) summarize() {
	summary := ui.Summary(r.changes, r.progress.Elapsed())
	if r.repairedDirectly && !r.changes.Any() {
		summary = "no other changes"
	}
	fmt.Fprintf(r.Console.Out, "stack %s: %s\n", r.stack.Name, summary)
	r.summarized = true
}

// report prints a summary of the changes. A repair does not know its changes yet, because other steps follow its update.
func (r *run) report(context.Context) error {
	if r.changes.Any() || r.stack.Options.Repair == nil {
		r.summarize()
	}
	if !r.ofProgram() {
		r.noteEdited(r.stack)
	}
	if r.changes.Any() || r.planned.PhasesDue {
		r.ShowReceipts(r.stack.Project.Runs(r.stack.Name))
	}
	if r.first && r.stack.Config.ContainerCount() < len(r.stack.Config.Machines) { // containers would be lost together with this host anyway
		r.noteBackups(r.stack.Project, r.stack.Name)
		r.noteReplaced()
	}
	return r.clusterErr
}

// noteReplaced explains how to handle replaced machines that come back, because a new state has no record of
// their services.
func (r *run) noteReplaced() {
	for _, m := range r.stack.Config.Machines {
		if m.Replaces != "" {
			r.Console.Note(fmt.Sprintf("%s was replaced by %s; if the old machine comes back, stop Kafka on it before it can reach the cluster: systemctl disable --now weir-kafka.service", m.Replaces, m.Name))
		}
	}
}

// noteBackups tells the user which files to back up in case this host is lost.
func (a commands) noteBackups(p drive.Project, stack string) {
	if _, err := os.Stat(p.PassphraseFile()); err != nil {
		return // the secrets are encrypted with a cloud KMS key
	}
	a.Console.Note(fmt.Sprintf("to be able to recover from the loss of this host, keep %s under version control and "+
		"store a backup of %s, which decrypts its secrets, in a safe place (docs/data.md)",
		app.Relative(p.StackFile(stack)), app.Relative(p.PassphraseFile())))
}

// warnDeferred warns about each machine whose changes were deferred.
func (r *run) warnDeferred(context.Context) error {
	r.waiting = r.stack.Project.State(r.stack.Name).Waiting()
	for _, m := range r.waiting {
		r.Console.Warn(r.ExpandCommands(m.String()))
	}
	for _, name := range r.planned.Away {
		r.Console.Warn(r.ExpandCommands(name + " is unreachable; once it is back, run `ops repair`; " + fleet.ReplacementHint(name)))
	}
	return nil
}

// verify runs the cluster health checks.
func (r *run) verify(ctx context.Context) error {
	if r.Console.Live { // the live progress display is no longer shown
		fmt.Fprintln(r.Console.Err, "checking the cluster")
	}
	defer r.progress.StartHeartbeat("checking the cluster")()
	if err := r.KeepClusterID(ctx, r.cluster); err != nil {
		r.Console.Warn(err.Error())
	}
	return r.checkUp(ctx, r.stack, r.cluster, r.verified, (r.changes.Any() || r.repairedDirectly || r.planned.Rebalance != nil) && len(r.planned.Away) == 0)
}

// checkComplete returns an error if any machine was unreachable or has deferred changes.
func (r *run) checkComplete(context.Context) error {
	if len(r.waiting)+len(r.planned.Away) > 0 {
		return exit.Unhealthy
	}
	return nil
}

// finish raises the feature levels after an upgrade, if the user confirms it.
func (r *run) finish(ctx context.Context) error {
	return r.finishUpgrade(ctx, r.stack, r.cluster, r.confirmed, r.progress)
}

// noteEdited warns if the stack file was edited after planning, because only the planned changes were applied.
func (a commands) noteEdited(s *app.OpenedStack) {
	now, err := a.ReadConfig(s.Project)
	if err != nil || !now.Equal(s.Config) {
		a.Console.Warn(filepath.Base(s.Project.StackFile(s.Name)) + " or an included file was edited after the plan was computed; to apply the edits, rerun `ops up`")
	}
}

// apply runs the engine to apply the changes.
func (a commands) apply(ctx context.Context, s *app.OpenedStack, progress *ui.Progress) (event.Changes, error) {
	defer progress.StartHeartbeat("applying changes")()
	return s.Up(ctx, progress.Event)
}

// checkUp optionally verifies the cluster after an update, and prints the next steps. If the cluster was
// changed, it allows some time for it to settle.
func (a commands) checkUp(ctx context.Context, s *app.OpenedStack, cluster inventory.Cluster, verified, changed bool) error {
	found := report.Report{Healthy: true}
	if verified {
		var wait time.Duration
		if changed {
			wait = inspect.SettleTimeout(cluster)
		}
		var err error
		if found, err = inspect.VerifySettled(ctx, a.App, cluster, wait, report.Up, report.Repair, hint.DirectRepair); err != nil {
			return err
		}
	}
	a.printNext(ctx, s.Stack, cluster)
	a.noteMigration(s)
	if found.ExitCode() != exit.OK {
		if run := a.RunInProgress(); run != "" {
			a.Console.Note(run + "; check again after it finishes")
		}
		return app.CheckError{Code: found.ExitCode(), Found: found.Problems()}
	}
	return nil
}
