package testenv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/api/types/system"
	"github.com/moby/moby/client"

	"weir/provision/message/hint"
	"weir/provision/remote/timeout"
)

const (
	sshPort = 22
	// ClientPort is the port that a machine publishes in addition to SSH; see Spec.PublishedPort.
	ClientPort = 9192
)

// publishedPorts lists the ports to which Spec.PublishedPort and the next port lead.
var publishedPorts = [...]int{sshPort, ClientPort}

var loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// ErrRootless is returned if the Docker engine runs in rootless mode without cgroup delegation.
var ErrRootless = hint.Wrap(errors.New("this rootless Docker engine has no cgroups to delegate, which systemd needs in the containers"),
	"run it under systemd with cgroup v2, or switch to the system daemon: unset DOCKER_HOST; docker context use default")

// errNoRoute is returned for a machine that publishes no ports although the engine is not routable.
var errNoRoute = hint.Wrap(errors.New("this host has no route to the containers' addresses"),
	"publish their ports with containers.basePort, or with publishedPort in a Pulumi program (docs/testing.md#docker-engines)")

var errOtherLoopback = hint.Wrap(errors.New("the machine is running, but this process reaches neither its address nor its published ports"),
	"if this process runs in a container, start that with --network host")

// publishTimeout is how long an engine in a virtual machine may take to forward a new port.
const publishTimeout = 10 * time.Second

// Engine describes the networks of the Docker engine.
type Engine struct {
	// ID distinguishes the engine from all others.
	ID string
	// Routable is true if this process reaches containers at their own addresses.
	Routable bool
	// Direct is true if the engine is routable and has a Unix socket. A local TCP port may be a tunnel to another host.
	Direct bool
	// Subnets lists the subnets that are in use.
	Subnets []netip.Prefix
}

// DescribeEngine returns ErrNoEngine if the engine is unreachable, and another error if it cannot run machines.
func DescribeEngine(ctx context.Context) (Engine, error) {
	e, err := open(ctx)
	if err != nil {
		return Engine{}, err
	}
	defer e.close()
	return e.describe(ctx)
}

func (e *engine) describe(ctx context.Context) (Engine, error) {
	if err := checkUsable(e.info); err != nil {
		return Engine{}, err
	}
	ctx, cancel := timeout.Limit(ctx, engineTimeout)
	defer cancel()
	list, err := e.api.NetworkList(ctx, client.NetworkListOptions{})
	if err != nil {
		return Engine{}, fmt.Errorf("list networks: %w", err)
	}
	found := Engine{ID: e.info.ID}
	var bridges []string
	for _, n := range list.Items {
		for _, c := range n.IPAM.Config {
			found.Subnets = append(found.Subnets, c.Subnet)
		}
		if n.Driver == "bridge" {
			bridges = append(bridges, cmp.Or(n.Options["com.docker.network.bridge.name"], fmt.Sprintf("br-%.12s", n.ID)))
		}
	}
	exists := func(name string) bool { _, err := net.InterfaceByName(name); return err == nil }
	// With a rootless engine or Docker Desktop, the interface docker0 can belong to a separate system daemon.
	found.Routable = checkLocal(e.api.DaemonHost()) == nil && !isRootless(e.info) && e.info.OperatingSystem != "Docker Desktop" &&
		(bridges == nil || slices.ContainsFunc(bridges, exists))
	found.Direct = found.Routable && strings.HasPrefix(e.api.DaemonHost(), "unix:")
	return found, nil
}

func isRootless(info system.Info) bool { return slices.Contains(info.SecurityOptions, "name=rootless") }

// checkUsable returns the reason why the engine cannot run machines.
func checkUsable(info system.Info) error {
	switch {
	case info.OSType == "windows":
		return hint.Wrap(errors.New("the Docker engine runs Windows containers"), "switch it to Linux containers")
	case isRootless(info) && (info.CgroupVersion != "2" || info.CgroupDriver == "none"):
		return ErrRootless
	}
	return nil
}

// checkReachable returns the reason why this process could not log in to a machine.
func (e *engine) checkReachable(ctx context.Context, s Spec) error {
	networks, err := e.describe(ctx)
	if err != nil || networks.Routable {
		return err
	}
	lease, err := e.leaseOf(ctx, s.Stack)
	if err == nil && lease == "" {
		err = checkLocal(e.api.DaemonHost())
	}
	if err == nil && s.PublishedPort == 0 {
		return errNoRoute
	}
	return err
}

// checkLocal returns an error if the engine at a URL is on another host.
func checkLocal(daemon string) error {
	if at, err := url.Parse(daemon); err == nil && at.Scheme != "unix" && !isLocal(at.Hostname()) {
		return hint.Wrap(fmt.Errorf("the Docker engine is on another host, %s, whose containers and loopback ports are unreachable", at.Hostname()),
			"run this command on that host, or select this host's engine: unset DOCKER_HOST; docker context use default")
	}
	return nil
}

// isLocal reports whether a name or address belongs to this host.
func isLocal(host string) bool {
	listener, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	return err == nil && listener.Close() == nil
}

// portBindings names the host's ports, because Docker would choose other ones at each start.
func (s Spec) portBindings() network.PortMap {
	if s.PublishedPort == 0 {
		return nil
	}
	all := network.PortMap{}
	for i, port := range publishedPorts {
		all[network.MustParsePort(strconv.Itoa(port)+"/tcp")] = []network.PortBinding{{HostIP: loopback, HostPort: strconv.Itoa(s.PublishedPort + i)}}
	}
	return all
}

func (s Spec) exposedPorts() (all []string) {
	for port := range s.portBindings() {
		all = append(all, port.String())
	}
	slices.Sort(all)
	return all
}
