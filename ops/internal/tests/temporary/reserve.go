package temporary

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"syscall"

	"weir/infra/stack/config"
	"weir/infra/stack/containers"
	"weir/ops/internal/subnet"
	"weir/provision/message/hint"
	"weir/provision/release"
)

// Test clusters are numbered. Each number has a stack name and a subnet, usually 172.30.NUMBER.0/24.
const (
	namePrefix  = "test-"
	firstNumber = 200
	lastNumber  = 249
)

var errNoSubnet = hint.Wrap(errors.New("every candidate subnet overlaps a network of this host"), subnet.RangeHint)

// slot holds the resources of one number.
type slot struct {
	name     string
	subnet   netip.Prefix
	basePort int
	lease    *containers.Lease
}

// reserve leases the first free slot for the project in spec, after it has removed the expired clusters.
func reserve(ctx context.Context, o setup, spec containers.LeaseSpec) (slot, error) {
	say := o.Say
	_, reusableErr := List(ctx)
	removed, sweepErr := containers.SweepLeases(ctx)
	sweepErr = cmp.Or(sweepErr, reusableErr)
	for _, name := range removed {
		say("removed cluster " + name + ", which an earlier run had left")
	}
	r, err := o.routes()
	if err = cmp.Or(err, r.EngineErr); err != nil {
		return slot{}, err
	}
	if sweepErr != nil {
		say("cannot remove an earlier run's cluster: " + sweepErr.Error())
	}
	r.InterfaceAddrs = nil // every existing container network belongs to something else
	spec.Shared = release.Shared()
	for number := firstNumber; number <= lastNumber; number++ {
		s := slot{name: fmt.Sprint(namePrefix, number), subnet: netip.MustParsePrefix(fmt.Sprintf("172.30.%d.0/24", number))}
		if err = s.occupy(ctx, r, spec, say); !inUse(err) {
			return s, err
		}
	}
	return slot{}, fmt.Errorf("all %d slots for test clusters are in use or unusable; the last one: %w", lastNumber-firstNumber+1, err)
}

func inUse(err error) bool {
	return errors.As(err, new(*containers.ForeignError)) || errors.Is(err, errNoSubnet) ||
		errors.Is(err, syscall.EADDRINUSE)
}

func (s *slot) occupy(ctx context.Context, r subnet.Routing, spec containers.LeaseSpec, say func(string)) (err error) {
	if s.subnet, err = r.Free(s.subnet); err != nil {
		return errNoSubnet
	}
	spec.Stack, spec.Subnet = s.name, s.subnet
	if s.lease, err = containers.AcquireLease(ctx, spec, say); err != nil || s.lease.Routable {
		return err
	}
	if err := s.forward(); err != nil {
		return errors.Join(err, s.lease.Release(ctx))
	}
	return nil
}

// reconnectCompose lets docker compose up reuse the containers of an earlier run in this directory.
func (s slot) reconnectCompose(ctx context.Context, say func(string)) {
	dir, err := os.Getwd()
	if err == nil {
		err = s.lease.Reconnect(ctx, containers.ComposeProjects{Dir: dir, Name: os.Getenv("COMPOSE_PROJECT_NAME"), StackPrefix: namePrefix})
	}
	if err != nil {
		say("cannot reconnect the Compose containers of an earlier run, so pass --force-recreate to docker compose up: " + err.Error())
	}
}

// forward also covers the machines that a test may add with ops up.
func (s *slot) forward() (err error) {
	s.basePort, err = subnet.Routing{Publish: true}.BasePort(s.subnet, maxBrokers)
	for i := 0; i < maxBrokers && err == nil; i++ {
		address := subnet.Address(s.subnet, i)
		published := config.Containers{Subnet: s.subnet.String(), BasePort: s.basePort}.PublishedPort(address)
		err = s.lease.Forward(published, address)
	}
	return err
}
