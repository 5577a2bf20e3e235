package up

import (
	"context"
	"fmt"
	"strings"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka"
	"weir/provision/timeout"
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
	r.Console.Warn("topics were changed manually:\n  " + strings.Join(changes, "\n  "))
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

// topicDrift describes how the declared topics differ from their applied settings.
func (r *repairRun) topicDrift(ctx context.Context) (changes []string, err error) {
	declared := r.stack.Config.Inventory(r.stack.Project.Root).Topics
	if len(declared) == 0 {
		return nil, nil
	}
	var names []string
	for _, t := range declared {
		names = append(names, t.Name)
	}
	ctx, cancel := timeout.Limit(ctx, app.ReadTimeout)
	defer cancel()
	session, err := r.UnverifiedSession(ctx)
	if err != nil {
		return nil, err
	}
	defer session.Close()
	admin, err := session.Admin(ctx)
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	current, err := admin.Topics(ctx, names...)
	if err != nil {
		return nil, err
	}
	for i, t := range declared {
		for _, d := range kafka.Drift(kafka.Topic{Name: t.Name, Partitions: t.Partitions, ReplicationFactor: t.ReplicationFactor, Config: t.Config}, current[i]) {
			changes = append(changes, table.Clean(fmt.Sprintf("%s: %s (applied: %s)", t.Name, d.Found, d.Expected)))
		}
	}
	return changes, nil
}
