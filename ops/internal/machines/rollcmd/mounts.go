package rollcmd

import (
	"cmp"
	"context"

	"github.com/cenkalti/backoff/v5"

	"weir/ops/internal/opsconn"
	"weir/provision/fleet"
	"weir/provision/machine/mount"
	"weir/provision/remote/parallel"
)

// checkMounts returns an error if a server on one of the machines would restart without its disk. A running server keeps a
// disk that was unmounted in the meantime. A machine that cannot be inspected is left to the gates.
func checkMounts(ctx context.Context, s *opsconn.Session, machines ...string) error {
	return parallel.Each(machines, func(name string) error {
		dirs, _ := s.Mounts(ctx, name)
		return mount.Refuse(name, dirs)
	})
}

// mountGuard checks the mounts at the gate before a restart, which waits while they are unknown.
type mountGuard struct {
	fleet.Restarter
	session *opsconn.Session
}

func (g mountGuard) Actions() fleet.Actions {
	a := g.Restarter.Actions()
	check := func(ctx context.Context, name string) error {
		dirs, err := g.session.Mounts(ctx, name)
		return cmp.Or(backoff.Permanent(mount.Refuse(name, dirs)), err)
	}
	a.CanStop.After = append([]fleet.Action{fleet.OnMachine("", check)}, a.CanStop.After...)
	return a
}
