package app

import (
	"context"
	"time"

	"weir/ops/internal/opsconn"
	"weir/provision/kafka/data/topics"
	"weir/provision/message/hint"
	"weir/provision/remote/timeout"
)

// ownershipTimeout limits the time for which a locked or unreachable state delays a restore.
const ownershipTimeout = time.Minute

// KeepOwnership records that this stack has recreated some topics outside an update. A failure is only a warning, because the
// topics then count as adopted, which endangers no record.
func (a *App) KeepOwnership(ctx context.Context, s *opsconn.Session, names ...string) {
	if len(names) == 0 || a.Inventory != "" || a.IsClient() { // those have no state
		return
	}
	ctx, cancel := timeout.Limit(ctx, ownershipTimeout)
	defer cancel()
	if err := a.recordTopicIDs(ctx, s, names); err != nil {
		a.Console.Warn("cannot record the new topic ids in the stack's state: " + err.Error() + "\n" +
			hint.Line("the next update adopts those topics (docs/pulumi.md#adopt-or-move-a-topic)"))
	}
}

func (a *App) recordTopicIDs(ctx context.Context, s *opsconn.Session, names []string) error {
	p, err := a.Project()
	if err != nil {
		return err
	}
	stack, err := a.Engine(p)
	if err != nil {
		return err
	}
	admin, err := s.Admin(ctx)
	if err != nil {
		return err
	}
	defer admin.Close()
	return stack.RecordTopicIDs(ctx, names, func(name string) string { return topics.AwaitID(ctx, admin, name) })
}
