package machines

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/components"
	"weir/ops/internal/exit"
	"weir/ops/internal/machines/rollcmd"
	"weir/ops/internal/machines/trim"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/fleet/health"
	"weir/provision/inventory"
	"weir/provision/kafka/procedure"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/workstation/runlog"
)

// clusterFlags are the flags of ops disk free that apply only without a machine.
type clusterFlags struct {
	topic, keep string
	reserveOnly bool
}

func (f *clusterFlags) add(c *cobra.Command, consent *app.Consent) {
	c.Flags().StringVar(&f.topic, "topic", "", "delete the oldest records of this `topic`")
	c.Flags().StringVar(&f.keep, "keep", "", "keep this `size` of the newest records in each of the topic's partitions, such as 500m or 20g")
	c.Flags().BoolVar(&f.reserveOnly, "reserve-only", false, "only release the reserves, delete the stray directories of deleted topics, and start the brokers; stop the producers first")
	consent.DeleteDataFlag(c, "skip the confirmation prompt and delete the topic's oldest records")
	c.MarkFlagsRequiredTogether("topic", "keep")
	c.MarkFlagsMutuallyExclusive("topic", "reserve-only")
}

func (f clusterFlags) request() (trim.Request, error) {
	keep, err := phrase.ParseSize(f.keep, phrase.NoUnit)
	if _, err = phrase.WholeMiB(keep, err); err != nil && f.topic+f.keep != "" {
		return trim.Request{}, exit.Usage(fmt.Errorf("invalid value %q for --keep: %w", f.keep, err))
	}
	return trim.Request{Topic: f.topic, Keep: keep}, nil
}

func (a commands) freeCluster(ctx context.Context, f clusterFlags, consent *app.Consent) error {
	request, err := f.request()
	if err != nil {
		return err
	}
	s, err := a.Session(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if err := s.RequireFeature(opsconn.AdminFeatures); err != nil {
		return err
	}
	if err := a.Unfinished(ctx, s).Check(procedure.DiskRepair); err != nil {
		return err
	}
	found, err := trim.Inspect(ctx, s)
	if err != nil {
		return err
	}
	for _, why := range found.Unreachable {
		a.Console.Warn("skipping " + table.Clean(why))
	}
	if skipped := found.Skipped(); len(skipped) > 0 {
		a.Console.Warn("skipping the brokers on " + phrase.List(skipped) + ", which have an empty log directory; `ops repair` rebuilds them afterwards")
	}
	for _, note := range found.StrayNotes() {
		a.Console.Note(note)
	}
	if len(found.Full()) > 0 && request.Topic == "" && !f.reserveOnly {
		return a.showTopics(found, consent)
	}
	plan, err := found.Plan(ctx, request)
	if err != nil {
		return err
	}
	if len(found.Full()) == 0 {
		a.Println("no disk is full, so no record needs to be deleted")
	}
	if plan.Empty() {
		a.warnOfGroups(ctx, s, request, plan) // an interrupted run may not have named them
		return nil
	}
	if yes, err := a.confirmTrim(ctx, s, plan, consent); !yes {
		return err
	}
	return a.changeMachines(ctx, s, plan.Machines(), func(ctx context.Context, log *runlog.Log) error {
		return a.runTrim(ctx, s, plan, request, log)
	})
}

// showTopics lets the user choose the records to delete.
func (a commands) showTopics(found trim.Cluster, consent *app.Consent) error {
	if err := errors.Join(found.WriteTopics(a.Console.Out, a.Console.OutStyle), found.CheckOutage()); err != nil {
		return err
	}
	const next = "enlarge the disks, or choose a topic and preview the deletion with `ops disk free --topic TOPIC --keep SIZE --dry-run` (" + trim.Manual + ")"
	if consent.DryRun {
		a.Println(hint.Line(next))
		return nil
	}
	return exit.Usage(hint.Wrap(fmt.Errorf("no changes were made: the disks on %s are full, and no topic was chosen", phrase.List(found.Full())), next))
}

// confirmTrim shows the plan, and reports whether to carry it out.
func (a commands) confirmTrim(ctx context.Context, s *opsconn.Session, plan trim.Plan, consent *app.Consent) (bool, error) {
	if err := errors.Join(plan.Write(a.Console.Out, a.Console.OutStyle), plan.Check()); err != nil {
		return false, err
	}
	if !plan.Deletes() {
		return a.Confirm(consent, "make these changes, which delete no record of an existing topic")
	}
	a.Console.Warn("this permanently deletes " + plan.Loss() + ", even if consumers, mirrors or backups have not read them")
	if warning := plan.GroupWarning(ctx, s); warning != "" {
		a.Console.Warn(warning)
	}
	for _, note := range components.TopicNotes(ctx, s, []string{plan.Topic}, nil) {
		a.Console.Note(note)
	}
	switch {
	case consent.DryRun || consent.DeleteData:
		return !consent.DryRun, nil
	case consent.Yes || !a.Console.Interactive:
		return false, exit.Usage(hint.Wrap(errors.New("no changes were made: deleting records needs a confirmation, which --yes does not give"),
			"to keep the records, enlarge the disks; to delete them, add --yes-delete-data"))
	}
	answer, err := a.Console.Prompt("Type the topic name to delete these records:")
	if err == nil && answer != plan.Topic {
		err = app.ErrNothingChanged
	}
	return err == nil, err
}

func (a commands) runTrim(ctx context.Context, s *opsconn.Session, plan trim.Plan, request trim.Request, log *runlog.Log) error {
	gates, err := rollcmd.NewBrokers(s, true, func(machine string, found health.Findings) { a.Console.Warn(machine + ": " + found.Err().Error()) })
	if err != nil {
		return err
	}
	defer gates.Close()
	progress := a.Console.NewProgress()
	stop := progress.StartHeartbeat("freeing the disks")
	missing, err := plan.Run(ctx, s, gates, observe(a.App, progress, nil, log))
	stop()
	for _, failed := range runlog.Failures(err) {
		log.Write(runlog.Entry{Failure: &failed})
	}
	switch {
	case err != nil && ctx.Err() != nil:
		return hint.Wrap(errors.New("the recovery was interrupted, and the brokers may be stopped"), "to continue, run the same command again")
	case err != nil:
		return hint.Wrap(err, "check the cluster with `ops doctor`; if the producers have filled the disks again, stop them; then run the same command again")
	}
	a.Println("the brokers are running and in sync")
	for _, problem := range missing {
		a.Console.Warn(problem)
	}
	a.warnOfGroups(ctx, s, request, plan)
	a.Println(hint.Line(preventRefill(s.Cluster, request)))
	return nil
}

func (a commands) warnOfGroups(ctx context.Context, s *opsconn.Session, request trim.Request, plan trim.Plan) {
	if request.Topic == "" {
		return
	}
	for _, warning := range trim.GroupResets(ctx, s, request.Topic, plan.Deletes()) {
		a.Console.Warn(warning)
	}
}

const (
	defaultSegmentBytes = 1 << 30
	// minSegmentBytes leaves room for large batches, because Kafka rejects one that exceeds a segment.
	minSegmentBytes = 16 << 20
)

// preventRefill returns the step that keeps the disks from filling again.
func preventRefill(c inventory.Cluster, r trim.Request) string {
	const prefix, manual = "no setting was changed, so the disks will fill again; enlarge them, or ", " (" + trim.Manual + ")"
	suffix := manual
	if segment := max(r.Keep/4, minSegmentBytes); segment < defaultSegmentBytes {
		suffix = fmt.Sprintf("; retention deletes only whole segments, so also lower segment.bytes to %d%s", segment, manual)
	}
	consent := ""
	if c.RequiresConfirmation() { // each replica has kept at least r.Keep, so the limit expires records
		consent = " --yes-delete-data"
	}
	switch {
	case r.Topic == "":
		return prefix + "reduce the retention of a large topic" + manual
	case slices.ContainsFunc(c.Topics, func(t inventory.Topic) bool { return t.Name == r.Topic }):
		return fmt.Sprintf("%sset retention.bytes: %d for topic %s in the stack file and run `ops up%s`%s", prefix, r.Keep, r.Topic, consent, suffix)
	}
	return fmt.Sprintf("%srun `ops topic alter %s --config retention.bytes=%d%s`%s", prefix, r.Topic, r.Keep, consent, suffix)
}
