package temporary

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"weir/infra/stack"
	"weir/ops/internal/drive"
	"weir/ops/internal/subnet"
	"weir/ops/internal/tests/keeper"
	"weir/provision/inventory"
	"weir/provision/release"
	"weir/provision/remote/timeout"
)

// cluster is a running test cluster.
type cluster struct {
	keeper.Cluster
	slot      slot
	directory *os.File
	command   int // the ID of the supervised process, or 0
	inventory inventory.Cluster
}

// progressInterval is longer than the start of one broker with warm caches.
const progressInterval = 20 * time.Second

// start leaves nothing behind if it fails.
func start(ctx context.Context, first keeper.Request, routes func() (subnet.Routing, error)) (c cluster, err error) {
	o := first.Options
	d, err := declare(ctx, o)
	if err != nil {
		return c, err
	}
	if c.directory, err = newDirectory(); err != nil {
		return c, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go reportProgress(ctx, o.Say)
	fetch := sync.OnceValues(func() (release.Pack, error) { return fetchKafka(ctx, d.Kafka.Version, o.Say) })
	go fetch() // the first lease has to build the image
	if c.slot, err = reserve(ctx, routes, c.directory.Name(), first); err != nil {
		return c, errors.Join(err, removeDirectory(c.directory))
	}
	c.Name, c.Dir, c.User, c.Sources = c.slot.name, c.directory.Name(), d.user, d.sources
	c.slot.reconnectCompose(ctx, o.Say)
	pack, err := fetch()
	if err == nil {
		err = c.slot.loadCache(ctx, d.Kafka.Version, pack)
	}
	if err == nil {
		err = c.create(ctx, d, o)
	}
	if err != nil {
		return c, errors.Join(err, c.remove(ctx))
	}
	c.slot.saveCache(ctx, d.Kafka.Version, o.Say)
	return c, nil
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
	return errors.Join(c.slot.lease.Release(ctx), removeDirectory(c.directory))
}

// abandon leaves the cluster running until the next run removes it.
func (c *cluster) abandon(ctx context.Context) error {
	return errors.Join(c.directory.Close(), c.slot.lease.Abandon(ctx))
}

func (c *cluster) create(ctx context.Context, d declaration, o keeper.Options) error {
	text, err := d.file(c.slot)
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
		run.TimeoutFactor, run.SkipTrials = timeout.Factor(ctx), len(o.Config) == 0 // a trial explains a rejected setting best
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
	c.Variables = c.variables(ctx, d.fixtures)
	return c.allowMounts()
}
