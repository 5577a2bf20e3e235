package stacks

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"weir/infra/stack/config"
	"weir/ops/internal/app"
	"weir/ops/internal/draft"
	"weir/ops/internal/drive"
	"weir/ops/internal/opsconn"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// markForwarded returns the indexes of the machines that were given as a forwarded port. The given address becomes
// their sshAddress. Their address is a placeholder that passes validation, until resolveForwarded replaces it.
func markForwarded(machines []config.Machine) (indexes []int) {
	for i, m := range machines {
		if isForwarded(m, machines) {
			indexes = append(indexes, i)
		}
	}
	for _, i := range indexes {
		machines[i].SSHAddress = machines[i].Address
		machines[i].Address = fmt.Sprintf("machine-%d.invalid", i+1)
	}
	return indexes
}

// isForwarded reports whether the other machines cannot reach m at its given address, because that is a loopback
// address or leads to another machine on another port.
func isForwarded(m config.Machine, all []config.Machine) bool {
	ip, _ := netip.ParseAddr(m.Address) // a name yields the zero address
	if ip.IsLoopback() || m.Address == "localhost" {
		return m.Port != 0 && len(all) > 1
	}
	return slices.ContainsFunc(all, func(other config.Machine) bool {
		return other.Address == m.Address && other.Port != m.Port
	})
}

// resolveForwarded logs in to the machines with the given indexes, and gives each its local address.
func (a commands) resolveForwarded(ctx context.Context, p drive.Project, d *draft.Draft, indexes []int) error {
	if len(indexes) == 0 {
		return nil
	}
	config, err := a.connectionConfig(ctx, p, *d, app.ParseConfig)
	if err != nil {
		return err
	}
	ctx, cancel := timeout.Limit(ctx, detectTimeout)
	defer cancel()
	pool := a.Network.Machines(opsconn.Interactive())
	err = parallel.Each(indexes, func(i int) error {
		return useForwardedAddress(ctx, pool.On(config.Host(p.Root, config.Machines[i])), &d.Machines[i])
	})
	if err != nil {
		return err
	}
	for _, i := range indexes {
		m := d.Machines[i]
		a.Console.Note(fmt.Sprintf("%s is behind a forwarded port, so its address is %s, and its sshAddress is %s",
			m.Name, m.Address, m.SSHAddress))
	}
	return nil
}

func useForwardedAddress(ctx context.Context, r remote.Runner, m *config.Machine) error {
	output, err := readAddresses(ctx, r, m.SSHAddress)
	if err != nil {
		return err
	}
	m.Address = localAddress(output)
	if m.Address == "" {
		return hint.Wrap(errors.New("cannot determine the address at which the other machines reach "+m.Name),
			"forward the port to that address, or write the stack file manually (docs/ssh.md#machines-behind-nat)")
	}
	return nil
}
