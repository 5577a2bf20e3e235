package rollcmd

import (
	"context"
	"fmt"
	"slices"

	"weir/ops/internal/opsconn"
	"weir/provision/kafka/data/storage"
	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
)

// checkFiles refuses to restart a node that would not come back, or would come back without some of its records. A missing
// metadata log, and a machine that cannot be checked, are left to the gates.
func checkFiles(ctx context.Context, s *opsconn.Session, p Plan) error {
	if err := damagedFiles(ctx, s, p); err != nil {
		return hint.Wrap(fmt.Errorf("nothing was restarted: %w", err), "apply the fix that `ops doctor` shows (%s)", storage.DamageManual)
	}
	return nil
}

// WarnOfDamage adds a warning if [Run] would refuse the plan because of damaged files.
func (p *Plan) WarnOfDamage(ctx context.Context, s *opsconn.Session) {
	if err := damagedFiles(ctx, s, *p); err != nil {
		p.Warnings = append(p.Warnings, "the restart would be refused: "+err.Error()+"; run `ops doctor`")
	}
}

func damagedFiles(ctx context.Context, s *opsconn.Session, p Plan) error {
	if s.Cluster.Kafka == nil || !s.ExpectsLeader() { // the rules have been tested only in KRaft mode
		return nil
	}
	return parallel.Each(s.Nodes(), func(n opsconn.Node) error {
		if !slices.ContainsFunc(p.Parts, func(part Part) bool {
			return (part.Component == Machines || part.Unit == n.Disk.Unit) && slices.Contains(part.pending(), n.Machine)
		}) {
			return nil
		}
		found, _ := n.Disk.Damage(ctx)
		if found = found.With(func(f storage.DamagedFile) bool { return f.Kind != storage.NoMetadataLog }); len(found) > 0 {
			return fmt.Errorf("machine %s: %s", n.Machine, found)
		}
		return nil
	})
}
