package app

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/ops/internal/drive/state"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// lostDialTimeout is short because a lost machine may never respond again.
const lostDialTimeout = time.Second

// ReturnedMachines returns a warning for each machine that was removed from the stack while it was down and is
// now reachable again. Its leftover servers interfere with the cluster until the next up. Machines behind a
// jump host are not checked.
func (a *App) ReturnedMachines(ctx context.Context, lost []state.Lost) []string {
	all := parallel.Map(lost, func(m state.Lost) string {
		if m.Connection.Jump != nil || m.Connection.ProxyAlias != "" {
			return ""
		}
		ctx, cancel := timeout.Limit(ctx, lostDialTimeout)
		defer cancel()
		port := strconv.Itoa(cmp.Or(m.Connection.Port, remote.DefaultPort))
		conn, err := a.Network.Direct().DialContext(ctx, "tcp", net.JoinHostPort(m.Connection.Address, port))
		if err != nil {
			return ""
		}
		_ = conn.Close()
		return m.Machine + " was removed from the stack while unreachable and is back online; its leftover services (" + strings.Join(m.Services, ", ") + ") interfere with the cluster; remove them with `ops repair`"
	})
	return slices.DeleteFunc(all, func(text string) bool { return text == "" })
}
