package testenv

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"weir/provision/message/hint"
)

// ensureNetwork creates the stack's network or reuses the existing one. The caller must hold the stack lock,
// because older Docker versions allow two networks with the same name.
func (e *engine) ensureNetwork(ctx context.Context, s Spec, netCfg netConfig) error {
	name := networkName(s.Stack)
	found, err := e.findNetwork(ctx, name)
	if err != nil {
		return err
	}
	if found != nil {
		return checkNetwork(*found, s, netCfg)
	}
	_, err = e.api.NetworkCreate(ctx, name, client.NetworkCreateOptions{
		Driver: "bridge",
		Labels: s.labels(),
		IPAM: &network.IPAM{Config: []network.IPAMConfig{
			{Subnet: netCfg.subnet, Gateway: netCfg.gateway},
		}},
	})
	if err == nil {
		return nil
	}
	// The lock is per user, so another user's run may have created the network first.
	if found, findErr := e.findNetwork(ctx, name); findErr == nil && found != nil {
		return errors.Join(e.checkOwner(ctx, s), checkNetwork(*found, s, netCfg))
	}
	if taken := e.overlappingNetwork(ctx, netCfg.subnet); taken != nil {
		reason := "overlaps subnet " + netCfg.subnet.String()
		if dir := taken.Labels[labelProject]; dir != "" {
			reason += " (it belongs to the project in " + dir + ")"
		}
		return &ForeignError{Kind: "network", Name: taken.Name, Reason: reason,
			Fix: fmt.Sprintf("set a different containers.subnet for stack %s and update the machine addresses to match", s.Stack)}
	}
	if errdefs.IsPermissionDenied(err) || errdefs.IsInternal(err) || errdefs.IsInvalidArgument(err) {
		return hint.Wrap(fmt.Errorf("create network %s with subnet %s: %w", name, netCfg.subnet, err),
			"if the subnet is already in use, set a different containers.subnet for stack %s", s.Stack)
	}
	return fmt.Errorf("create network %s: %w", name, err)
}

// overlappingNetwork returns a Docker network that overlaps subnet, or nil if there is none.
func (e *engine) overlappingNetwork(ctx context.Context, subnet netip.Prefix) *network.Network {
	list, err := e.api.NetworkList(ctx, client.NetworkListOptions{})
	if err != nil {
		return nil // the caller reports the original error
	}
	for _, n := range list.Items {
		for _, c := range n.IPAM.Config {
			if c.Subnet.IsValid() && c.Subnet.Overlaps(subnet) {
				return &n.Network
			}
		}
	}
	return nil
}

// findNetwork returns the network with exactly the given name, or nil if there is none.
func (e *engine) findNetwork(ctx context.Context, name string) (*network.Network, error) {
	list, err := e.api.NetworkList(ctx, client.NetworkListOptions{Filters: client.Filters{}.Add("name", name)})
	if err != nil {
		return nil, fmt.Errorf("list networks: %w", err)
	}
	for _, n := range list.Items { // the name filter also matches substrings
		if n.Name == name {
			return &n.Network, nil
		}
	}
	return nil, nil
}

func checkNetwork(n network.Network, s Spec, netCfg netConfig) error {
	if n.Labels[labelStack] != s.Stack {
		return &ForeignError{Kind: "network", Name: n.Name, Reason: "is not managed by weir",
			Fix: "use a different stack name, or remove the network if it is unused"}
	}
	var subnets []string
	for _, c := range n.IPAM.Config {
		if c.Subnet == netCfg.subnet {
			return nil
		}
		subnets = append(subnets, c.Subnet.String())
	}
	return &ForeignError{Kind: "network", Name: n.Name, Reason: fmt.Sprintf("has subnet %v, not %s", subnets, netCfg.subnet),
		Fix: fmt.Sprintf("use the same subnet for all machines in stack %s, or remove the stack first", s.Stack)}
}

// removeNetwork removes the stack's networks if the stack has no containers left, and reports whether it
// removed any.
func (e *engine) removeNetwork(ctx context.Context, stack string) (removed bool, err error) {
	for _, name := range []string{networkName(stack), network6Name(stack)} {
		found, err := e.findNetwork(ctx, name)
		if err != nil {
			return removed, err
		}
		if found == nil || found.Labels[labelStack] != stack || found.Labels[labelLease] != "" { // a lease removes its own network
			continue
		}
		left, err := e.containers(ctx, labelStack+"="+stack)
		if err != nil || len(left) > 0 {
			return removed, err
		}
		_, err = e.api.NetworkRemove(ctx, found.ID, client.NetworkRemoveOptions{})
		if err != nil && !errdefs.IsNotFound(err) {
			return removed, fmt.Errorf("remove network %s: %w", found.Name, err)
		}
		removed = removed || err == nil
	}
	return removed, nil
}

// labels returns the labels that identify a machine and its network.
func (s Spec) labels() map[string]string {
	labels := map[string]string{labelStack: s.Stack}
	maps.Copy(labels, s.projectLabels())
	if s.Disposable {
		labels[labelOwner] = owner()
	}
	return labels
}

func withLabel(labels map[string]string, name, value string) map[string]string {
	labels = maps.Clone(labels)
	labels[name] = value
	return labels
}
