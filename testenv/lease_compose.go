package testenv

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"weir/provision/remote/timeout"
)

const (
	labelComposeProject = "com.docker.compose.project"
	labelComposeDir     = "com.docker.compose.project.working_dir"
)

// ComposeProjects selects the containers for [Lease.Reconnect].
type ComposeProjects struct {
	// Dir selects the projects in, above and below a directory. Name, if not empty, selects one of them.
	Dir, Name string
	// StackPrefix starts the names of the earlier leases' stacks.
	StackPrefix string
}

// Reconnect moves stopped Compose containers from the removed network of an earlier lease to this one. Compose reuses them, and
// they cannot start without their network. Removing them instead would lose their logs, and disconnecting them their aliases.
func (l *Lease) Reconnect(ctx context.Context, p ComposeProjects) error {
	ctx, cancel := timeout.Limit(ctx, leaseTimeout)
	defer cancel()
	all, err := l.engine.containers(ctx, labelComposeDir)
	if all = slices.DeleteFunc(all, p.omits); len(all) == 0 {
		return err
	}
	networks, err := l.engine.api.NetworkList(ctx, client.NetworkListOptions{})
	if err != nil {
		return err
	}
	ids := map[string]string{}
	for _, n := range networks.Items {
		ids[n.Name] = n.ID
	}
	for _, c := range all {
		for name, endpoint := range c.NetworkSettings.Networks {
			removed := ids[name] == "" || endpoint.NetworkID != "" && endpoint.NetworkID != ids[name] // the first start sets the ID
			if removed && strings.HasPrefix(name, networkName(p.StackPrefix)) {
				err = errors.Join(err, l.move(ctx, c.ID, name, ids[l.Network]))
			}
		}
	}
	return err
}

func (p ComposeProjects) omits(c container.Summary) bool {
	stopped, dir := c.State == container.StateExited || c.State == container.StateCreated, c.Labels[labelComposeDir]
	selected := (isWithin(dir, p.Dir) || isWithin(p.Dir, dir)) && (p.Name == "" || p.Name == c.Labels[labelComposeProject])
	return !stopped || !selected || c.NetworkSettings == nil
}

func isWithin(path, dir string) bool {
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}

// move replaces one of a stopped container's networks with the lease's, whose ID is networkID.
func (l *Lease) move(ctx context.Context, id, from, networkID string) error {
	found, err := l.engine.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{}) // a list omits the aliases
	if err != nil {
		return err
	}
	old := found.Container.NetworkSettings.Networks[from]
	if old == nil { // another run has moved it
		return nil
	}
	if _, err := l.engine.api.NetworkDisconnect(ctx, from, client.NetworkDisconnectOptions{Container: id, Force: true}); err != nil {
		return err
	}
	endpoint := &network.EndpointSettings{NetworkID: networkID, Aliases: old.Aliases, Links: old.Links}
	_, err = l.engine.api.NetworkConnect(ctx, l.Network, client.NetworkConnectOptions{Container: id, EndpointConfig: endpoint})
	return err
}
