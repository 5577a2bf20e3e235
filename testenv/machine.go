package testenv

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"path/filepath"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/api/types/system"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
)

// Machine is a running machine that accepts SSH logins as root and as the user ops, who has unrestricted sudo.
// Both users authenticate with PrivateKeyFile.
type Machine struct {
	Stack, Name string
	// Address is the machine's IP address. sshd listens on port 22.
	Address string
	// HostKey is the public host key in authorized_keys format, without a comment.
	HostKey string
	// PrivateKeyFile, KnownHosts and SSHConfig are paths in the keys directory.
	PrivateKeyFile, KnownHosts, SSHConfig string
	// Image is the reference of the image that the container was created from.
	Image string
	// ContainerID is the Docker container ID. If it changes, the machine has a new disk.
	ContainerID string
}

// Ensure creates the machine, or reuses an existing one in any state, and returns once it has booted and
// accepts SSH logins. If progress is not nil, it is called for each slow step.
//
// It may return ErrNoEngine, ErrRootless, a ForeignError if a container or network with the same name does not
// belong to s, a BootError if the machine fails to boot, or a validation error. If s is invalid, nothing is
// changed.
func Ensure(ctx context.Context, s Spec, progress func(string)) (Machine, error) {
	netCfg, err := s.parse()
	if err != nil {
		return Machine{}, err
	}
	d, err := distributionOf(s.Distribution)
	if err != nil {
		return Machine{}, fmt.Errorf("machine %s: %w", s.Name, err)
	}
	e, err := open(ctx)
	if err != nil {
		return Machine{}, fmt.Errorf("machine %s: %w", s.Name, err)
	}
	defer e.close()
	if err := e.checkReachable(ctx, s); err != nil {
		return Machine{}, fmt.Errorf("machine %s: %w", s.Name, err)
	}
	image, err := e.ensureImage(ctx, d, progress)
	if err != nil {
		return Machine{}, fmt.Errorf("machine %s: %w", s.Name, err)
	}
	found, k, err := e.ensureContainer(ctx, s, netCfg, image)
	if err != nil {
		return Machine{}, fmt.Errorf("machine %s: %w", s.Name, err)
	}
	k.user = cmp.Or(d.user, "root")
	if err := e.boot(ctx, s, netCfg, found, k, progress); err != nil {
		return Machine{}, fmt.Errorf("machine %s: %w", s.Name, err)
	}
	return s.machine(found, k), nil
}

func (s Spec) machine(c container.InspectResponse, k keys) Machine {
	return Machine{
		Stack: s.Stack, Name: s.Name, Address: s.Address,
		HostKey:        withoutComment(k.host.authorized),
		PrivateKeyFile: filepath.Join(s.KeysDir, clientKeyFile),
		KnownHosts:     filepath.Join(s.KeysDir, knownHostsFile),
		SSHConfig:      filepath.Join(s.KeysDir, sshConfigFile),
		Image:          c.Config.Image,
		ContainerID:    c.ID,
	}
}

// ensureContainer returns the machine's container, attached to the stack's network, creating it if necessary.
// It holds the stack lock throughout, which is acceptable because it is fast.
func (e *engine) ensureContainer(ctx context.Context, s Spec, netCfg netConfig, image string) (container.InspectResponse, keys, error) {
	none := container.InspectResponse{}
	release, err := lock(ctx, "stack-"+s.Stack)
	if err != nil {
		return none, keys{}, err
	}
	defer release()
	if err := e.checkOwner(ctx, s); err != nil {
		return none, keys{}, err
	}
	found, err := e.adopt(ctx, s, netCfg)
	if err != nil {
		return none, keys{}, err
	}
	k, err := prepareKeys(s, netCfg)
	if err != nil {
		return none, keys{}, err
	}
	if err := e.ensureNetwork(ctx, s, netCfg); err != nil {
		return none, keys{}, err
	}
	if found == nil {
		if err := e.checkAddressFree(ctx, s, netCfg); err != nil {
			return none, keys{}, err
		}
		if found, err = e.create(ctx, s, netCfg, image); err != nil {
			return none, keys{}, err
		}
	}
	return *found, k, e.reconnect(ctx, s, netCfg, *found)
}

// adopt returns the machine's existing container, or nil if there is none. If the container is partially
// removed, adopt finishes the removal and returns nil. A container that does not match s is an error.
func (e *engine) adopt(ctx context.Context, s Spec, netCfg netConfig) (*container.InspectResponse, error) {
	found, err := e.find(ctx, s.Stack, s.Name)
	if found == nil || err != nil {
		return nil, err
	}
	name := containerName(s.Stack, s.Name)
	endpoint := found.NetworkSettings.Networks[networkName(s.Stack)]
	if endpoint == nil {
		return nil, &ForeignError{Kind: "container", Name: name, Reason: "is not connected to network " + networkName(s.Stack),
			Fix: fmt.Sprintf("reconnect it: docker network connect --ip %s %s %s", netCfg.address, networkName(s.Stack), name)}
	}
	if at := fixedAddress(endpoint); at != netCfg.address {
		return nil, &ForeignError{Kind: "container", Name: name, Reason: fmt.Sprintf("has address %s, not %s", at, netCfg.address),
			Fix: "restore the machine's previous address, or remove the machine first"}
	}
	if status := found.State.Status; status == container.StateDead || status == container.StateRemoving {
		return nil, e.removeContainer(ctx, found.ID)
	}
	return found, nil
}

// checkAddressFree returns an error if another machine in the stack has the address. Containers are never
// renamed, so an address can only be freed by removing its container along with all its data.
func (e *engine) checkAddressFree(ctx context.Context, s Spec, netCfg netConfig) error {
	all, err := e.containers(ctx, labelStack+"="+s.Stack)
	if err != nil {
		return err
	}
	for _, c := range all {
		name := containerName(s.Stack, c.Labels[labelMachine])
		if at := c.NetworkSettings.Networks[networkName(s.Stack)]; at != nil && fixedAddress(at) == netCfg.address && name != containerName(s.Stack, s.Name) {
			return &ForeignError{Kind: "container", Name: name, Reason: "has address " + netCfg.address.String(),
				Fix: fmt.Sprintf("containers cannot be renamed, so give %s a different address, or add it after %s has been removed", s.Name, c.Labels[labelMachine])}
		}
	}
	return nil
}

func fixedAddress(endpoint *network.EndpointSettings) netip.Addr {
	if endpoint.IPAMConfig == nil {
		return netip.Addr{}
	}
	return endpoint.IPAMConfig.IPv4Address
}

// find returns the machine's container in any state, or nil if there is none. It returns a ForeignError if an
// unrelated container has the same name.
func (e *engine) find(ctx context.Context, stack, name string) (*container.InspectResponse, error) {
	full := containerName(stack, name)
	res, err := e.api.ContainerInspect(ctx, full, client.ContainerInspectOptions{})
	if errdefs.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("inspect container %s: %w", full, err)
	}
	labels := res.Container.Config.Labels
	if labels[labelStack] != stack || labels[labelMachine] != name {
		return nil, &ForeignError{Kind: "container", Name: full, Reason: "is not managed by weir", Fix: "rename or remove it"}
	}
	return &res.Container, nil
}

func (e *engine) create(ctx context.Context, s Spec, netCfg netConfig, image string) (*container.InspectResponse, error) {
	lease, err := e.leaseOf(ctx, s.Stack)
	if err != nil {
		return nil, err
	}
	if lease != "" {
		s.PublishedPort, s.Shared = 0, "" // the lease provides both
	}
	request := testcontainers.ContainerRequest{
		Image:              localImage(image),
		Name:               containerName(s.Stack, s.Name),
		Labels:             withLabel(s.labels(), labelMachine, s.Name),
		Networks:           []string{networkName(s.Stack)},
		ExposedPorts:       s.exposedPorts(),
		ConfigModifier:     func(c *container.Config) { s.configure(c, e.info) },
		HostConfigModifier: func(h *container.HostConfig) { s.configureHost(h, e.info) },
		EndpointSettingsModifier: func(endpoints map[string]*network.EndpointSettings) {
			endpoints[networkName(s.Stack)] = netCfg.endpoint()
		},
	}
	if lease != "" {
		bindToLease(&request, lease)
	}
	_, err = e.tc.CreateContainer(ctx, request)
	if errdefs.IsConflict(err) { // lost a race with another user's run
		err = e.checkOwner(ctx, s)
	}
	if err != nil {
		return nil, fmt.Errorf("create container: %w", err)
	}
	found, err := e.adopt(ctx, s, netCfg)
	if err == nil && found == nil {
		err = fmt.Errorf("container %s was removed while it was being created", containerName(s.Stack, s.Name))
	}
	return found, err
}

func (netCfg netConfig) endpoint() *network.EndpointSettings {
	return &network.EndpointSettings{IPAMConfig: &network.EndpointIPAMConfig{IPv4Address: netCfg.address}}
}

// reconnect reattaches a stopped container to the stack's network if the network has since been removed (for
// example by docker network prune) and recreated.
func (e *engine) reconnect(ctx context.Context, s Spec, netCfg netConfig, c container.InspectResponse) error {
	name := networkName(s.Stack)
	current, err := e.findNetwork(ctx, name)
	if err != nil || current == nil || c.State.Running {
		return err
	}
	if id := c.NetworkSettings.Networks[name].NetworkID; id == current.ID || id == "" { // the ID is empty if the container was never started
		return nil
	}
	_, err = e.api.NetworkDisconnect(ctx, name, client.NetworkDisconnectOptions{Container: c.ID, Force: true})
	if err != nil && !errdefs.IsNotFound(err) {
		return fmt.Errorf("disconnect from the deleted network: %w", err)
	}
	_, err = e.api.NetworkConnect(ctx, current.ID, client.NetworkConnectOptions{Container: c.ID, EndpointConfig: netCfg.endpoint()})
	if err != nil {
		return fmt.Errorf("reconnect to network %s: %w", name, err)
	}
	return nil
}

// stopTimeout is how long a machine may take to shut down before it is killed. It allows time for a broker to
// transfer partition leadership.
const stopTimeout = time.Minute

// initCommand makes the root mount shared and then execs systemd. On a real machine systemd does this itself,
// but in a container it leaves the mount private, which prevents it from passing credentials to services.
const initCommand = "mount --make-rshared /; exec /lib/systemd/systemd"

// configure sets the container options that systemd needs to run as PID 1.
func (s Spec) configure(c *container.Config, info system.Info) {
	c.Cmd = []string{"/bin/sh", "-c", initCommand}
	if isRootless(info) {
		c.Cmd[2] = "mount -o remount,rw /sys/fs/cgroup; " + initCommand
	}
	c.Hostname = s.Name
	c.Tty = true // systemd writes console output to the TTY
	c.StopSignal = "SIGRTMIN+3"
	seconds := int(stopTimeout.Seconds())
	c.StopTimeout = &seconds
}

// configureHost sets a container's capabilities and resource limits. It avoids privileged mode, which also
// exposes the host's devices and fails if root on the host lacks any capability.
func (s Spec) configureHost(h *container.HostConfig, info system.Info) {
	h.NetworkMode = container.NetworkMode(networkName(s.Stack))
	h.PortBindings = s.portBindings()
	h.CapAdd = []string{"SYS_ADMIN", "NET_ADMIN"} // for mounts and units, and for network partitions
	h.SecurityOpt = []string{"seccomp=unconfined", "apparmor=unconfined"}
	h.Tmpfs = map[string]string{
		"/run":      "",
		"/run/lock": "",
		"/tmp":      "exec,mode=1777", // Docker defaults to noexec, unlike a typical server
	}
	// systemd creates its cgroups under the container's cgroup, which it can only find if it sees the host's
	// hierarchy. With cgroup v1, the per-controller hierarchies are separate mounts under the bind mount and
	// stay writable.
	h.CgroupnsMode = container.CgroupnsModeHost
	h.Binds = []string{"/sys/fs/cgroup:/sys/fs/cgroup:ro"}
	if isRootless(info) { // the user owns only the container's subtree
		h.CgroupnsMode, h.Binds = container.CgroupnsModePrivate, nil
	} else if info.CgroupVersion == "2" {
		h.Binds = []string{"/sys/fs/cgroup:/sys/fs/cgroup:rw"}
	}
	if s.Shared != "" {
		h.Binds = append(h.Binds, s.Shared+":"+SharedDir)
	}
	// Do not restart machines after a host reboot. A cluster uses gigabytes of memory, and Ensure can start it
	// in seconds when needed.
	h.RestartPolicy = container.RestartPolicy{Name: container.RestartPolicyDisabled}
	h.Memory = int64(s.MemoryMB) << 20
	h.MemorySwap = h.Memory // disables swap
	noInit := false
	h.Init = &noInit // keep systemd as PID 1 even if the engine injects an init by default
}
