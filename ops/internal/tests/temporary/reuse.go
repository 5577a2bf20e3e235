package temporary

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"weir/infra/stack/containers"
	"weir/ops/internal/drive"
	"weir/ops/internal/tests/keeper"
	"weir/ops/internal/tests/reset"
	"weir/ops/internal/tests/reusable"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/remote/parallel"
	"weir/provision/workstation/runlog"
)

// IdleLimit is how long a reusable cluster runs without being used. It spans a pause, but not a night.
const IdleLimit = 30 * time.Minute

// record describes a reusable cluster. Only the program that wrote it reads more than its Reusable.
type record struct {
	Reusable
	Engine, Lease string
	Cluster       keeper.Cluster
	Inventory     inventory.Cluster
	// StackFile and Baseline are the stack file and the contents of the new cluster. They are empty until it is ready.
	StackFile, Baseline []byte
}

// whyPrivate returns the reason why a cluster cannot be reused, or "".
func whyPrivate(e containers.Engine, d declaration) string {
	if !e.Direct {
		return "this process has no route to the containers, so their ports have to be forwarded by each run"
	}
	if d.Kafka.Config["delete.topic.enable"] == "false" {
		return "delete.topic.enable is false"
	}
	return reset.Unsupported(d.Kafka.Version)
}

// prepareForReuse makes each KRaft node write a snapshot after every change of the metadata, and none while it is idle.
// A restarted node then replays no deletion from an earlier run, which could revive a topic's settings (package
// leftover) or lose a user's password (cluster.Admin.RevokePassword).
func (d declaration) prepareForReuse() {
	if d.Kafka.Mode == string(kafka.KRaft) {
		d.Kafka.Config["metadata.log.max.record.bytes.between.snapshots"] = "1"
		d.Kafka.Config["metadata.max.idle.interval.ms"] = "0"
	}
}

// key identifies the runs that can share a cluster. It covers the stack file instead of the options and their files,
// so the path and the comments of a file do not matter. Hashing the whole program would take longer than a reset.
func (d declaration) key(engine string) (string, error) {
	text, err := d.file(slot{subnet: netip.MustParsePrefix("10.0.0.0/24")})
	if err != nil {
		return "", err
	}
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	program, err := os.Stat(self)
	if err != nil {
		return "", err
	}
	identity := fmt.Sprintln(engine, os.Getuid(), program.Size(), program.ModTime().UnixNano(), d.user)
	sum := sha256.Sum256(append(text, identity...))
	return fmt.Sprintf("%x", sum[:12]), nil
}

// reuse joins the cluster that has the declaration's key, or starts one. Concurrent runs wait for each other.
func (c *cluster) reuse(ctx context.Context, s setup, engine string) error {
	s.prepareForReuse()
	key, err := s.key(engine)
	if err != nil {
		return err
	}
	unlock, err := reusable.Lock(ctx, key, nil)
	if err != nil {
		return err
	}
	defer unlock()
	dirs, err := reusable.All(key)
	if err != nil {
		return err
	}
	for _, dir := range dirs {
		if !dir.IsRetired() {
			err := c.join(ctx, dir, s)
			if err == nil || ctx.Err() != nil {
				return err
			}
			if !errors.Is(err, containers.ErrLeaseEnded) {
				s.Say("replacing the reusable cluster: " + err.Error())
			}
		}
		if err := errors.Join(dir.Retire(), removeIfUnused(ctx, dir)); err != nil {
			return err
		}
	}
	return c.launchReusable(ctx, s, key, engine)
}

// join holds a running cluster, and resets it unless another run holds it too.
func (c *cluster) join(ctx context.Context, dir reusable.Dir, s setup) error {
	var r record
	if err := dir.Load(&r); err != nil || r.Baseline == nil {
		return errors.New("its start was interrupted")
	}
	lease, err := containers.JoinLease(ctx, r.Lease, r.Name)
	if err != nil {
		return err
	}
	joined := cluster{Cluster: r.Cluster, inventory: r.Inventory, slot: slot{name: r.Name, lease: lease}}
	joined.network = c.network
	err = r.checkProject()
	if err == nil && dir.Runs() == 0 {
		err = joined.reset(ctx, r.Baseline, s.Say)
	}
	if err == nil {
		err = joined.hold(ctx, dir)
	}
	if err != nil {
		lease.Leave()
		return err
	}
	*c = joined
	c.since = time.Now()
	return nil
}

func (c *cluster) reset(ctx context.Context, baseline []byte, say func(string)) error {
	s, err := c.connect(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	// An application that an earlier run has left behind would continue to write.
	if err := c.slot.lease.DisconnectOthers(ctx, c.Machines); err != nil {
		return err
	}
	return parallel.Do(
		func() error { return reset.Restore(ctx, s, baseline) },
		func() error {
			c.slot.reconnectCompose(ctx, say)
			return nil
		},
	)
}

// resettable lists the commands of ops that change nothing but Kafka's data.
var resettable = []string{"acl", "bench", "console", "group", "quota", "topic", "transaction", "verify"}

// checkProject returns an error if a run may have changed the machines or the stack, which no reset undoes.
func (r record) checkProject() error {
	text, err := os.ReadFile(drive.Project{Root: r.Cluster.Dir}.StackFile(r.Name))
	if err != nil || !slices.Equal(text, r.StackFile) {
		return errors.New("a run has changed its stack file")
	}
	logs := runlog.In(r.Cluster.Dir, r.Name)
	runs, runsErr := logs.Runs()
	sessions, sessionsErr := logs.Sessions().Runs()
	for _, run := range slices.Concat(runs, sessions) {
		if command, _, _ := strings.Cut(run.Command, " "); !slices.Contains(resettable, command) {
			return fmt.Errorf("a run has called ops %s", run.Command)
		}
	}
	return cmp.Or(runsErr, sessionsErr)
}

// hold counts this run as a user of the cluster until it ends. The last run of a retired cluster removes it.
func (c *cluster) hold(ctx context.Context, dir reusable.Dir) error {
	leave, err := dir.Hold(ctx)
	if err != nil {
		return err
	}
	c.end = func(ctx context.Context, lease *containers.Lease) error {
		if lease != nil {
			lease.Leave()
		}
		leave()
		if !dir.IsRetired() {
			return nil
		}
		return removeIfUnused(ctx, dir)
	}
	return nil
}

func (c *cluster) launchReusable(ctx context.Context, s setup, key, engine string) error {
	dir, err := reusable.New(key)
	if err == nil {
		err = c.hold(ctx, dir)
	}
	if err != nil {
		return err
	}
	r := record{Engine: engine, Reusable: s.describe()}
	err = c.lease(ctx, s, containers.LeaseSpec{Project: string(dir), Idle: IdleLimit})
	if err == nil {
		r.Name, r.Lease = c.Name, c.slot.lease.ID()
		err = dir.Save(r) // the next run can then remove the cluster, even if this one is killed
	}
	if err == nil {
		err = c.install(ctx, s)
	}
	if err == nil {
		err = c.save(ctx, dir, r)
	}
	if err != nil {
		return errors.Join(err, dir.Retire(), c.remove(ctx))
	}
	return nil
}

func (c *cluster) save(ctx context.Context, dir reusable.Dir, r record) error {
	s, err := c.connect(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	r.Cluster, r.Inventory, r.Bootstrap = c.Cluster, c.inventory, c.Bootstrap
	if r.StackFile, err = os.ReadFile(drive.Project{Root: c.Dir}.StackFile(c.Name)); err != nil {
		return err
	}
	if r.Baseline, err = reset.Record(ctx, s, c.Passwords); err != nil {
		return fmt.Errorf("record the state of the new cluster: %w", err)
	}
	return dir.Save(r)
}
