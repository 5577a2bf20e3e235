package temporary

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"weir/infra/stack"
	"weir/infra/stack/containers"
	"weir/ops/internal/drive"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/subnet"
	"weir/ops/internal/tests/keeper"
	"weir/provision/inventory"
	"weir/provision/network"
	"weir/provision/release"
	"weir/provision/remote/timeout"
)

// cluster is a running test cluster.
type cluster struct {
	keeper.Cluster
	slot      slot
	command   int // the ID of the supervised process, or 0
	inventory inventory.Cluster
	// since is when this run joined a running cluster, or zero.
	since   time.Time
	network *network.Network
	// session is opened for the first topic.
	session *opsconn.Session
	// end gives up the cluster, whose lease is nil if its start failed early.
	end func(context.Context, *containers.Lease) error
}

// setup holds everything that a start needs.
type setup struct {
	declaration
	// Say reports progress, and trials is true if Kafka may reject the settings.
	Say    func(string)
	trials bool
	routes func() (subnet.Routing, error)
	fetch  func() (release.Pack, error)
}

// progressInterval is longer than the start of one broker with warm caches.
const progressInterval = 20 * time.Second

// start leaves nothing behind if it fails.
func start(
	ctx context.Context, o keeper.Options, n *network.Network, routes func() (subnet.Routing, error),
) (c cluster, err error) {
	c.network = n
	s := setup{Say: o.Say, trials: len(o.Config) > 0, routes: routes}
	if s.declaration, err = declare(ctx, o); err != nil {
		return c, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go reportProgress(ctx, o.Say)
	s.fetch = sync.OnceValues(func() (release.Pack, error) { return fetchKafka(ctx, s.Kafka.Version, o.Say) })
	goFlags := make(chan string, 1)
	go func() { goFlags <- uncachedGoFlags(ctx) }()
	if o.Reuse {
		err = c.reuseIfPossible(ctx, s)
	} else {
		err = c.launchPrivate(ctx, s)
	}
	if err != nil {
		return c, err
	}
	c.Sources, c.Variables = s.sources, c.variables(<-goFlags, s.fixtures)
	return c, nil
}

func (c *cluster) reuseIfPossible(ctx context.Context, s setup) error {
	engine, err := containers.DescribeEngine(ctx)
	if err != nil {
		return err
	}
	if reason := whyPrivate(engine, s.declaration); reason != "" {
		s.Say("starting a private cluster instead of a reusable one, because " + reason)
		return c.launchPrivate(ctx, s)
	}
	return c.reuse(ctx, s, engine.ID)
}

func (c *cluster) launchPrivate(ctx context.Context, s setup) error {
	dir, err := newDirectory()
	if err != nil {
		return err
	}
	c.end = func(ctx context.Context, lease *containers.Lease) (err error) {
		if lease != nil {
			err = lease.Release(ctx)
		}
		return errors.Join(err, removeDirectory(dir))
	}
	if err = c.lease(ctx, s, containers.LeaseSpec{Project: dir.Name()}); err == nil {
		err = c.install(ctx, s)
	}
	if err != nil {
		return errors.Join(err, c.remove(ctx))
	}
	return nil
}

// lease reserves a slot for the project in spec.
func (c *cluster) lease(ctx context.Context, s setup, spec containers.LeaseSpec) error {
	go s.fetch() // the first lease has to build the image
	reserved, err := reserve(ctx, s, spec)
	if err != nil {
		return err
	}
	c.slot, c.Name, c.Dir, c.User = reserved, reserved.name, spec.Project, s.user
	return nil
}

func (c *cluster) install(ctx context.Context, s setup) error {
	c.slot.reconnectCompose(ctx, s.Say)
	pack, err := s.fetch()
	if err == nil {
		err = c.slot.loadCache(ctx, s.Kafka.Version, pack)
	}
	if err == nil {
		err = c.create(ctx, s)
	}
	if err != nil {
		return err
	}
	c.slot.saveCache(ctx, s.Kafka.Version, s.Say)
	return nil
}

func reportProgress(ctx context.Context, say func(string)) {
	for elapsed := progressInterval; ; elapsed += progressInterval {
		select {
		case <-time.After(progressInterval):
			say(fmt.Sprintf("still starting after %.0f s", elapsed.Seconds()))
		case <-ctx.Done():
			return
		}
	}
}

// remove continues after an interrupt.
func (c *cluster) remove(ctx context.Context) error {
	if c.session != nil {
		_ = c.session.Close() // it has nothing to flush
	}
	return c.end(ctx, c.slot.lease)
}

func (c *cluster) connect(ctx context.Context) (*opsconn.Session, error) {
	return opsconn.Open(ctx, c.inventory, opsconn.Options{Network: c.network, Container: containers.State})
}

func (c *cluster) create(ctx context.Context, o setup) error {
	text, err := o.file(c.slot)
	if err != nil {
		return err
	}
	p := drive.Project{Root: c.Dir}
	if _, err := p.Create(); err != nil {
		return err
	}
	if err := os.WriteFile(p.StackFile(c.Name), text, 0o600); err != nil {
		return err
	}
	s, err := drive.New(p, c.Name, stack.ProgramIn(c.Dir), o.Say)
	if err != nil {
		return err
	}
	s = s.With(func(run *drive.Options) {
		run.Network = c.network
		run.TimeoutFactor, run.SkipTrials = timeout.Factor(ctx), !o.trials // a trial explains a rejected setting best
	})
	if _, err := s.Up(ctx, nil); err != nil {
		return err
	}
	if c.inventory, err = s.Cluster(ctx); err != nil {
		return err
	}
	for _, m := range c.inventory.Machines {
		c.Machines = append(c.Machines, m.Name)
	}
	logins, err := s.Logins(ctx)
	if err != nil {
		return err
	}
	if err := c.writeClientFiles(logins); err != nil {
		return err
	}
	return c.allowMounts()
}
