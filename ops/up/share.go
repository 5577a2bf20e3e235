package up

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"weir/infra/stack"
	"weir/ops/app"
	"weir/ops/drive"
	"weir/ops/topics"
	"weir/ops/topics/reassign"
	"weir/ops/ui"
	"weir/ops/up/plan"
	"weir/provision/kafka"
	"weir/provision/phrase"
	"weir/provision/receipt/probe"
)

// remember keeps the brokers that the stack has now, and those that are to get a part of the data: those that join, and those
// that did in an earlier run, which was killed before they had it.
func (r *run) recordBrokers(ctx context.Context) error {
	r.brokersBefore = brokersOf(ctx, r.stack)
	r.joined = joining(r.stack, r.brokersBefore)
	if declared := r.stack.Config.Inventory(r.stack.Project.Root); declared.Kafka != nil {
		r.joined = append(r.joined, idsInBoth(r.loadJoined(), r.brokersBefore, declared.Kafka.Brokers)...)
	}
	return nil
}

// both returns the ids that two sets of brokers have.
func idsInBoth(ids []int32, some, others map[string]int32) []int32 {
	return slices.DeleteFunc(ids, func(id int32) bool {
		return !slices.Contains(slices.Collect(maps.Values(some)), id) || !slices.Contains(slices.Collect(maps.Values(others)), id)
	})
}

// noteJoined keeps the brokers that join on record until they have their part.
func (r *run) saveJoined() error {
	if len(r.joined) == 0 || r.balance() == stack.NeverBalance {
		return r.clearJoined()
	}
	text, err := json.Marshal(r.joined)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(r.joinedFile()), 0o700); err != nil {
		return err
	}
	return os.WriteFile(r.joinedFile(), text, 0o600)
}

func (r *run) joinedFile() string {
	return filepath.Join(filepath.Dir(string(r.stack.Project.Runs(r.stack.Name))), "joined.json")
}

// unshared returns the brokers that joined and may lack their part of the data. A file that a kill left half written has none.
func (r *run) loadJoined() (ids []int32) {
	text, err := os.ReadFile(r.joinedFile())
	if err != nil || json.Unmarshal(text, &ids) != nil {
		return nil
	}
	return ids
}

// brokersOf returns the ids of a stack's brokers, by machine; none where there are none that can move replicas.
func brokersOf(ctx context.Context, s *app.Opened) map[string]int32 {
	c, err := s.Cluster(ctx)
	if err != nil || c.Kafka == nil || !kafka.Assume(c.Kafka.Version).Features.Has(app.AdminFeatures) {
		return nil
	}
	return c.Kafka.Brokers
}

// without returns the ids that only the first has, sorted.
func idsOnlyIn(ids, others map[string]int32) []int32 {
	left := slices.Sorted(maps.Values(ids))
	return slices.DeleteFunc(left, func(id int32) bool { return slices.Contains(slices.Collect(maps.Values(others)), id) })
}

// joining returns the ids of brokers that the stack file has in addition to those that there are.
func joining(s *app.Opened, existing map[string]int32) []int32 {
	declared := s.Config.Inventory(s.Project.Root)
	if len(existing) == 0 || declared.Kafka == nil {
		return nil
	}
	return idsOnlyIn(declared.Kafka.Brokers, existing)
}

// leaving returns the brokers that the stack file no longer has, if this run may drain them.
func (r *run) leaving(ctx context.Context) []int32 {
	declared := r.stack.Config.Inventory(r.stack.Project.Root)
	if declared.Kafka == nil {
		return nil
	}
	leaving := idsOnlyIn(r.brokersBefore, declared.Kafka.Brokers)
	if len(leaving) == 0 || !r.mayMove() || len(r.outdated) > 0 {
		return nil // another run may have added them
	}
	for machine, id := range r.brokersBefore {
		if now, stays := declared.Kafka.Brokers[machine]; stays && now != id {
			return nil // the ids have shifted: the plan says how to write them out
		}
	}
	if joined := joining(r.stack, r.brokersBefore); len(joined) > 0 {
		r.Console.Note(fmt.Sprintf("%s to leave while others join: add the new machines first, run bin/ops up, and take the old ones out after that", named(leaving)))
		return nil
	}
	return leaving
}

// empty drains the brokers that leave, if that is wanted. If not, the plan refuses to remove them, and names the command.
func (r *run) drain(ctx context.Context) error {
	leaving := r.leaving(ctx)
	if len(leaving) == 0 {
		return nil
	}
	if err := r.refuseReverts(ctx); err != nil {
		return err
	}
	return r.warnIfMoveFailed(ctx, topics.Drain(ctx, r.App, leaving, func(d reassign.Document, rate int64) (bool, error) {
		if err := r.showMoves(d, rate); err != nil || !r.canPrompt() {
			return err == nil, err
		}
		return r.progress.Confirm(fmt.Sprintf("%s to leave: move the data to the other brokers first?", named(leaving)))
	}), "the replicas stay")
}

// showMoves prints a plan of moves with its warnings.
func (r *run) showMoves(d reassign.Document, rate int64) error {
	err := reassign.WriteRebalance(r.Console.Err, d, rate, r.Console.ErrStyle)
	for _, warning := range d.Warnings {
		r.Console.Warn(warning)
	}
	return err
}

// previewWithDrain is like preview, but includes the drain with which up would begin. The rest is then planned as if the
// leaving brokers were already empty.
func (a commands) previewWithDrain(ctx context.Context, s *app.Opened, scripts bool, watch drive.Observer) (plan.Document, drive.Changes, error) {
	drain := a.previewDrain(ctx, s)
	if drain == nil {
		return a.preview(ctx, s.Stack, scripts, watch)
	}
	d, changes, err := a.preview(ctx, s.Stack.With(func(o *drive.Options) { o.DrainedFirst = drain.Brokers }), scripts, watch)
	d.Drain, d.Warnings = drain, append(d.Warnings, drain.Plan.Warnings...)
	for _, warning := range drain.Plan.Warnings {
		a.Console.Warn(warning)
	}
	return d, changes, err
}

// previewDrain returns the drain that up would carry out, or nil.
func (a commands) previewDrain(ctx context.Context, s *app.Opened) *plan.Drain {
	leaving := (&run{commands: a, stack: s, brokersBefore: brokersOf(ctx, s)}).leaving(ctx)
	if len(leaving) == 0 {
		return nil
	}
	d, rate, err := topics.PreviewDrain(ctx, a.App, leaving)
	if err != nil {
		a.Console.Warn("cannot drain the brokers that leave: " + err.Error())
	}
	if err != nil || len(d.Moves) == 0 {
		return nil
	}
	return &plan.Drain{Brokers: leaving, Throttle: rate, Plan: d}
}

// share gives brokers that have joined their part of the data, if that is wanted.
func (r *run) rebalance(ctx context.Context) error {
	if r.clusterErr != nil {
		return nil
	}
	if len(r.joined) == 0 {
		return r.warnIfMoveFailed(ctx, topics.CleanUpReassignment(ctx, r.App), "what a move of replicas left stays; bin/ops topic reassign --remove-throttles removes it")
	}
	if !r.mayMove() {
		if r.balance() == stack.AskToBalance {
			r.Console.Note(fmt.Sprintf("%s joined; to move a part of the data there: bin/ops balance --stack %s", named(r.joined), r.stack.Name))
		}
		return r.clearJoined()
	}
	err := topics.Rebalance(ctx, r.App, r.joined, func(d reassign.Document, rate int64) (bool, error) {
		if err := r.showMoves(d, rate); err != nil || r.balance() == stack.AlwaysBalance {
			return err == nil, err
		}
		return r.progress.Confirm(fmt.Sprintf("%s joined: move a part of the data there?", named(r.joined)))
	})
	if err == nil {
		return r.clearJoined()
	}
	return r.warnIfMoveFailed(ctx, err, "all else is done; the next bin/ops up goes on with it, as does bin/ops balance")
}

// shared forgets the brokers that joined.
func (r *run) clearJoined() error {
	if err := os.Remove(r.joinedFile()); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func named(ids []int32) string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = fmt.Sprint(id)
	}
	if len(ids) == 1 {
		return "broker " + names[0] + " has"
	}
	return "brokers " + phrase.Few(names, 10) + " have"
}

func (r *run) balance() string { return cmp.Or(r.stack.Config.Kafka.Balance, stack.AskToBalance) }

// mayMove says that replicas move without a question, or that one can be asked. --yes is no consent to it.
func (r *run) mayMove() bool {
	return r.balance() == stack.AlwaysBalance || r.balance() == stack.AskToBalance && r.canPrompt()
}

// asks says that a person can be asked, and did not rule that out.
func (r *run) canPrompt() bool { return r.Console.Interactive && !r.confirmed }

// moved warns of moves that failed: the rest of the run does not need them.
func (r *run) warnIfMoveFailed(ctx context.Context, err error, then string) error {
	if err == nil || ctx.Err() != nil || drive.IsInterrupted(err) || errors.Is(err, ui.ErrInterrupted) || errors.As(err, new(*probe.LostError)) {
		return err
	}
	r.Console.Warn(fmt.Sprintf("%v\n%s", err, then))
	return nil
}

// outlook shows what brokers will get that are yet to join.
func (a commands) previewRebalance(ctx context.Context, s *app.Opened) {
	ids := joining(s, brokersOf(ctx, s))
	if len(ids) == 0 || s.Config.Kafka.Balance == stack.NeverBalance {
		return
	}
	racks, declared := map[int32]string{}, s.Config.Inventory(s.Project.Root).Kafka.Brokers
	for _, m := range s.Config.Machines {
		if id, isBroker := declared[m.Name]; isBroker && slices.Contains(ids, id) {
			racks[id] = m.Rack
		}
	}
	d, rate, err := topics.PreviewRebalance(ctx, a.App, racks)
	if err != nil {
		a.Console.Warn("how the data will be shared is not known: " + err.Error())
		return
	}
	fmt.Fprintf(a.Console.Out, "\nonce %s joined, ops up can move a part of the data there:\n", named(ids))
	_ = reassign.WriteRebalance(a.Console.Out, d, rate, a.Console.OutStyle) // the next line fails too
}
