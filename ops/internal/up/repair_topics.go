package up

import (
	"context"
	"fmt"
	"strings"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/topics"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// offerTopicRevert lists the manual changes to topics, and reverts them if the user confirms that. It follows the repair
// of the brokers, because they may have been down, and because a revert that is refused must not delay that repair.
func (r *repairRun) offerTopicRevert(ctx context.Context) error {
	if r.flags.certificates || r.flags.DryRun && r.flags.revertTopics {
		return nil
	}
	changes, err := r.topicDrift(ctx)
	if err != nil && !r.flags.revertTopics {
		r.unchecked = fmt.Errorf("cannot check the topics for manual changes: %w", err)
		r.Console.Warn(r.unchecked.Error())
		return ctx.Err()
	}
	if err != nil || len(changes) == 0 {
		return err
	}
	r.Console.Warn("topics differ from their declared settings:\n  " + strings.Join(changes, "\n  "))
	revert := r.flags.revertTopics
	if !revert && !r.flags.DryRun && r.canPrompt() {
		if revert, err = r.progress.Confirm("Revert these changes?"); err != nil {
			return err
		}
	}
	if !revert {
		r.Console.Note("the repair keeps these changes; declare them in the stack file, or revert them with `ops repair --revert-topics`")
		return nil
	}
	r.stack.Options.Repair.RevertTopics = true
	if err := r.skipExpiringReverts(ctx); err != nil {
		return err
	}
	if r.applied, err = r.stack.Applied(ctx); err != nil { // the repair has recorded it again, with this host's SSH login
		return err
	}
	return r.restore(ctx)
}

// checkTopicsCompared fails if the manual changes to topics are unknown. It is the last step, so that the others still run.
func (r *repairRun) checkTopicsCompared(context.Context) error {
	if r.unchecked == nil {
		return nil
	}
	return app.CheckError{Code: exit.Unhealthy, Found: []string{r.unchecked.Error()}}
}

// skipExpiringReverts excludes the topics whose revert would delete data, so that the others can be reverted.
func (r *repairRun) skipExpiringReverts(ctx context.Context) error {
	repair := r.stack.Options.Repair
	if !repair.RevertTopics {
		return nil
	}
	err := r.eachTopic(ctx, func(ctx context.Context, admin *cluster.Admin, applied, current kafka.Topic) error {
		all, err := topics.Topic{Topic: applied, Applied: &applied}.CheckExpiry(ctx, admin, current, nil)
		if err == nil || len(all) == 0 {
			return err
		}
		repair.KeepTopics = append(repair.KeepTopics, applied.Name)
		r.Console.Warn(table.Clean("the repair does not revert topic " + applied.Name + ": the revert " + all[0].String()))
		return nil
	})
	if err != nil && r.flags.DryRun { // the brokers may be down until the repair
		r.Console.Warn("cannot check whether reverting the topics would expire records: " + err.Error())
		return ctx.Err()
	}
	return err
}

// checkReverted fails if a revert was skipped.
func (r *repairRun) checkReverted(context.Context) error {
	kept := r.stack.Options.Repair.KeepTopics
	if len(kept) == 0 {
		return nil
	}
	return hint.Wrap(fmt.Errorf("the manual changes to %s were kept, because reverting them would expire records", phrase.List(kept)),
		"declare them in the stack file, or let the records expire with %s (docs/data.md#changes-that-expire-records)", hint.ForTopics("up --yes-delete-data", kept))
}

// topicDrift describes how the declared topics differ from their applied settings.
func (r *repairRun) topicDrift(ctx context.Context) (changes []string, err error) {
	err = r.eachTopic(ctx, func(_ context.Context, _ *cluster.Admin, applied, current kafka.Topic) error {
		for _, d := range kafka.Drift(applied, current) {
			changes = append(changes, table.Clean(fmt.Sprintf("%s: %s (applied: %s)", applied.Name, d.Found, d.Expected)))
		}
		return nil
	})
	return changes, err
}

// eachTopic calls visit with the applied and the current state of each declared topic.
func (r *repairRun) eachTopic(ctx context.Context, visit func(ctx context.Context, admin *cluster.Admin, applied, current kafka.Topic) error) error {
	declared := r.declared().Topics
	if len(declared) == 0 {
		return nil
	}
	var names []string
	for _, t := range declared {
		names = append(names, t.Name)
	}
	limited, cancel := timeout.Limit(ctx, app.ReadTimeout)
	defer cancel()
	session, err := r.UnverifiedSession(limited)
	if err != nil {
		return err
	}
	defer session.Close()
	admin, err := session.Admin(limited)
	if err != nil {
		return err
	}
	defer admin.Close()
	current, err := admin.Topics(limited, names...)
	for i := 0; err == nil && i < len(declared); i++ {
		t := declared[i]
		err = visit(ctx, admin, kafka.Topic{Name: t.Name, Partitions: t.Partitions, ReplicationFactor: t.ReplicationFactor, Config: t.Config}, current[i])
	}
	return err
}
