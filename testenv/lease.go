package testenv

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"weir/provision/remote/timeout"
)

const (
	// labelLeaseOf marks a lease's container with the name of its stack.
	labelLeaseOf = "weir.lease.stack"
	// leaseDir is a volume that the lease's container keeps locked while it runs.
	leaseDir = "/lease"
	// leaseTimeout bounds the start of a lease, which takes less than a second on an idle host.
	leaseTimeout = time.Minute
	// leaseKeepAlive is shorter than the idle timeouts of common proxies in front of an engine.
	leaseKeepAlive = 20 * time.Second
)

// LeaseSpec describes the stack that a [Lease] reserves.
type LeaseSpec struct {
	// Stack and Project are as in [Spec].
	Stack, Project string
	// Subnet is an IPv4 /24. Machines must use its lower half, because other containers get addresses from the upper half.
	Subnet netip.Prefix
	// Shared replaces Spec.Shared of the stack's machines. The engine need not see that directory; see [Lease.CopyIn].
	Shared string
	// Idle, if not 0, keeps the lease until no process has held it for that long, less up to 20 s; see [JoinLease].
	Idle time.Duration
}

// Lease reserves a stack's name and network for this process, among all users of the engine. The machines that [Ensure]
// creates in that stack publish no ports, and power off when the lease ends. By default, it ends with this process.
//
// A lease is an unprivileged container that exits when this process's connection to its input closes. The engine
// arbitrates, because container names are unique. Testcontainers' reaper would need a registry and the engine's socket.
type Lease struct {
	// Network is the name of the stack's network.
	Network string
	// Routable is false if this process reaches the machines only through [Lease.Forward].
	Routable bool

	spec   LeaseSpec
	engine *engine
	id     string
	// mounted is true if SharedDir is the directory spec.Shared, and false if it is a volume.
	mounted bool
	// held is done when the lease has ended.
	held context.Context
	end  context.CancelFunc
}

func leaseName(stack string) string { return networkName(stack) + ".lease" }

// AcquireLease returns a ForeignError if the stack's name or subnet is in use. It builds the image like [EnsureImage].
func AcquireLease(ctx context.Context, s LeaseSpec, progress func(string)) (*Lease, error) {
	if !namePattern.MatchString(s.Stack) || !s.Subnet.Addr().Is4() || s.Subnet.Bits() != 24 {
		return nil, fmt.Errorf("invalid lease of stack %q in %s: expected a stack name and an IPv4 /24", s.Stack, s.Subnet)
	}
	e, err := open(ctx)
	if err != nil {
		return nil, err
	}
	l := &Lease{Network: networkName(s.Stack), spec: s, engine: e}
	l.held, l.end = context.WithCancel(context.WithoutCancel(ctx))
	if err := l.acquire(ctx, progress); err != nil {
		return nil, errors.Join(err, l.Release(ctx))
	}
	return l, nil
}

func (l *Lease) acquire(ctx context.Context, progress func(string)) error {
	networks, err := l.engine.describe(ctx)
	if err != nil {
		return err
	}
	l.Routable = networks.Direct
	image, err := l.engine.ensureImage(ctx, debian, progress)
	if err != nil {
		return err
	}
	ctx, cancel := timeout.Limit(context.WithoutCancel(ctx), leaseTimeout) // the engine would complete an interrupted request
	defer cancel()
	if err := l.create(ctx, image, l.Routable && l.spec.Shared != ""); err != nil {
		return err
	}
	started := make(chan error)
	go func() { started <- l.start(ctx) }()
	if err := errors.Join(l.createNetwork(ctx), <-started); err != nil || l.Routable {
		return err
	}
	return l.joinNetwork(ctx)
}

func (l *Lease) create(ctx context.Context, image string, mounted bool) error {
	name, shared := leaseName(l.spec.Stack), mount.Mount{Type: mount.TypeVolume, Target: SharedDir}
	if mounted {
		shared.Type, shared.Source = mount.TypeBind, l.spec.Shared
	}
	created, err := l.engine.api.ContainerCreate(ctx, client.ContainerCreateOptions{
		Name: name,
		Config: &container.Config{
			Image: image, Cmd: leaseCommand(l.spec.Idle), Labels: map[string]string{labelLeaseOf: l.spec.Stack},
			OpenStdin: true, StdinOnce: l.spec.Idle == 0, NetworkDisabled: l.Routable,
		},
		HostConfig: &container.HostConfig{NetworkMode: network.NetworkNone, Mounts: []mount.Mount{shared, {Type: mount.TypeVolume, Target: leaseDir}}},
	})
	switch {
	case errdefs.IsConflict(err):
		return &ForeignError{Kind: "container", Name: name, Reason: "belongs to another run", Fix: "wait until that run ends"}
	case errdefs.IsInvalidArgument(err) && mounted: // the engine's host has no such directory
		return l.create(ctx, image, false)
	case err != nil:
		return fmt.Errorf("create container %s: %w", name, err)
	}
	l.id, l.mounted = created.ID, mounted
	return nil
}

func (l *Lease) start(ctx context.Context) error {
	return l.hold(ctx, func() error {
		_, err := l.engine.api.ContainerStart(ctx, l.id, client.ContainerStartOptions{})
		return err
	})
}

// hold attaches to the container, and calls start. It returns once the container echoes its input, which shows that it
// holds the lock.
func (l *Lease) hold(ctx context.Context, start func() error) error {
	stream, err := l.engine.api.ContainerAttach(ctx, l.id, client.ContainerAttachOptions{Stream: true, Stdin: true, Stdout: true})
	if err != nil {
		return fmt.Errorf("attach to container %s: %w", leaseName(l.spec.Stack), err)
	}
	context.AfterFunc(l.held, stream.Close)
	defer context.AfterFunc(ctx, l.end)()
	if err = start(); err == nil {
		go l.keepAlive(stream.Conn)
		_, err = stream.Reader.ReadByte()
	}
	if err != nil {
		return fmt.Errorf("start container %s: %w", leaseName(l.spec.Stack), err)
	}
	go func() {
		_, _ = io.Copy(io.Discard, stream.Reader)
		l.end()
	}()
	return nil
}

func (l *Lease) keepAlive(input io.Writer) {
	for {
		if _, err := io.WriteString(input, "\n"); err != nil || pause(l.held, leaseKeepAlive) != nil {
			return
		}
	}
}

func (l *Lease) createNetwork(ctx context.Context) error {
	inUse := &ForeignError{Kind: "network", Name: l.Network, Reason: "has the name or the subnet of stack " + l.spec.Stack, Fix: "remove it if it is unused"}
	if found, err := l.engine.findNetwork(ctx, l.Network); err != nil {
		return err
	} else if found != nil {
		return inUse
	}
	labels := Spec{Stack: l.spec.Stack, Project: l.spec.Project}.labels()
	labels[labelLease] = l.id
	subnet := l.spec.Subnet.Masked()
	upper := subnet.Addr().As4()
	upper[3] = 128 // otherwise, an application's container could take the address of a killed machine
	_, err := l.engine.api.NetworkCreate(ctx, l.Network, client.NetworkCreateOptions{Driver: "bridge", Labels: labels, IPAM: &network.IPAM{
		Config: []network.IPAMConfig{{Subnet: subnet, Gateway: subnet.Addr().Next(), IPRange: netip.PrefixFrom(netip.AddrFrom4(upper), 25)}},
	}})
	if err == nil {
		return nil
	}
	if taken := l.engine.overlappingNetwork(ctx, subnet); taken != nil {
		inUse.Name = taken.Name
		return inUse
	}
	return fmt.Errorf("create network %s: %w", l.Network, err)
}

// run starts a command in the lease's container, and returns its input and its multiplexed output.
func (l *Lease) run(ctx context.Context, command ...string) (client.ExecAttachResult, error) {
	ctx, cancel := timeout.Limit(ctx, leaseTimeout)
	defer cancel()
	created, err := l.engine.api.ExecCreate(ctx, l.id, client.ExecCreateOptions{Cmd: command, AttachStdin: true, AttachStdout: true})
	if err != nil {
		return client.ExecAttachResult{}, err
	}
	return l.engine.api.ExecAttach(ctx, created.ID, client.ExecAttachOptions{})
}
