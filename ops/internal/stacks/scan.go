package stacks

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"weir/infra/stack/config"
	"weir/ops/internal/app"
	"weir/ops/internal/draft"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

// pin fetches each machine's host key, shows the fingerprints, and pins the keys if the user confirms them. A jump
// host's key is confirmed first, because the other keys can only be fetched after logging in to it.
func (a commands) pin(ctx context.Context, p drive.Project, d *draft.Draft) error {
	if !a.Console.Interactive {
		return exit.Usage(hint.Wrap(errors.New("--scan requires a terminal to confirm the fingerprints"),
			"pass --known-hosts with a file of verified host keys in ssh-keyscan format"))
	}
	var jump *remote.Host
	if j := d.SSH.Jump; j != nil {
		keys, err := a.confirmedKeys(ctx, remote.Host{Name: "jump host", Address: j.Address, Port: j.Port})
		if err != nil {
			return err
		}
		j.HostKey = keys[0]
		cfg, err := a.connectionConfig(ctx, p, *d, app.ParseUnpinned)
		if err != nil {
			return err
		}
		jump = cfg.Host(p.Root, config.Machine{}).Jump
	}
	var hosts []remote.Host
	for _, m := range d.Machines {
		address := cmp.Or(m.SSHAddress, m.Address)
		hosts = append(hosts, remote.Host{Name: m.Name, Address: address, Port: m.Port, Jump: jump})
	}
	keys, err := a.confirmedKeys(ctx, hosts...)
	for i, key := range keys {
		d.Machines[i].HostKey = key
	}
	return err
}

// confirmedKeys returns the keys of the hosts in the same order, if the user confirms them.
func (a commands) confirmedKeys(ctx context.Context, hosts ...remote.Host) (keys []string, _ error) {
	var offers []draft.OfferedKey
	for _, h := range hosts {
		offer, err := draft.ScanKey(ctx, a.Network.Machines(), h)
		if err != nil {
			return nil, fmt.Errorf("fetch the host key: %w", err)
		}
		offers, keys = append(offers, offer), append(keys, offer.Line())
	}
	yes, err := draft.ConfirmKeys(a.Console, offers)
	if err != nil {
		return nil, err
	}
	if !yes {
		return nil, errors.New("the host keys were not confirmed; no file was written")
	}
	return keys, nil
}
