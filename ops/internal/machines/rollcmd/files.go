package rollcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"weir/ops/internal/opsconn"
	"weir/provision/kafka/data/storage"
	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
	"weir/provision/zookeeper"
)

// checkFiles refuses to restart a server that would not come back, or would come back without some of its data. A missing
// metadata log, and a machine that cannot be checked, are left to the gates.
func checkFiles(ctx context.Context, s *opsconn.Session, p Plan) error {
	if err := findDamage(ctx, s, p); err != nil {
		return fmt.Errorf("nothing was restarted: %w", err)
	}
	return nil
}

// WarnOfDamage adds a warning if [Run] would refuse the plan because of damage.
func (p *Plan) WarnOfDamage(ctx context.Context, s *opsconn.Session) {
	if err := findDamage(ctx, s, *p); err != nil {
		cause, _ := hint.Split(hint.Message(err))
		p.Warnings = append(p.Warnings, "the restart would be refused: "+cause+"; run `ops doctor`")
	}
}

const hintDoctor = "apply the fix that `ops doctor` shows (%s)"

func findDamage(ctx context.Context, s *opsconn.Session, p Plan) error {
	err := cmp.Or(hint.Wrap(damagedMembers(ctx, s, p), hintDoctor, zookeeper.DamageManual), hint.Wrap(damagedNodes(ctx, s, p), hintDoctor, storage.DamageManual))
	if err != nil || p.brokers == nil || p.outage || len(p.stopping(s.Cluster.Kafka.Unit)) == 0 {
		return err
	}
	return p.brokers.CheckZooKeeper(ctx, p.stopping(s.Cluster.Kafka.Unit)[0])
}

// stopping returns the machines on which the plan stops a unit.
func (p Plan) stopping(unit string) (machines []string) {
	for _, part := range p.Parts {
		if part.Component == Machines || part.Unit == unit {
			machines = append(machines, part.pending()...)
		}
	}
	return machines
}

// damagedNodes also checks the replicas of the brokers that keep running, because a broker halts when it has to lead a deleted replica.
func damagedNodes(ctx context.Context, s *opsconn.Session, p Plan) error {
	return parallel.Each(s.Nodes(), func(n opsconn.Node) error {
		stopping := p.stopping(n.Disk.Unit)
		if len(stopping) == 0 {
			return nil
		}
		found, _ := n.Disk.Damage(ctx)
		if found = found.With(func(f storage.DamagedFile) bool {
			return f.NeedsRebuild() || f.Kind != storage.NoMetadataLog && slices.Contains(stopping, n.Machine)
		}); len(found) > 0 {
			return fmt.Errorf("machine %s: %s", n.Machine, found)
		}
		return nil
	})
}

func damagedMembers(ctx context.Context, s *opsconn.Session, p Plan) error {
	if s.Cluster.ZooKeeper == nil {
		return nil
	}
	e, stopping := Members(s), p.stopping(s.Cluster.ZooKeeper.Unit)
	if !slices.ContainsFunc(e.Members, func(m zookeeper.Member) bool { return slices.Contains(stopping, m.Machine) }) {
		return nil
	}
	for _, m := range e.Inspect(ctx, e.ProbeAll(ctx)) {
		if problem := cmp.Or(m.Problem(), m.Damage.Installation); problem != "" {
			return fmt.Errorf("zookeeper on %s: %s", m.Member.Machine, problem)
		}
	}
	return nil
}
