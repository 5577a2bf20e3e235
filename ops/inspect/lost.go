package inspect

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/ops/drive/state"
	"weir/provision/parallel"
	"weir/provision/remote"
)

// lostLook limits the wait for machines that may never answer again.
const lostDialTimeout = time.Second

// backAgain describes the machines that left while they were off, and answer again: until the next up, their
// servers disturb those of the cluster. Behind a jump host, none is found.
func returnedMachines(ctx context.Context, lost []state.Lost) []string {
	all := parallel.Map(lost, func(m state.Lost) string {
		if len(m.Connection.Jump) > 0 {
			return ""
		}
		dialer := net.Dialer{Timeout: lostDialTimeout}
		conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(m.Connection.Address, strconv.Itoa(cmp.Or(m.Connection.Port, remote.DefaultPort))))
		if err != nil {
			return ""
		}
		_ = conn.Close()
		return m.Machine + " left while it could not be reached, and answers again: ops up removes what is left there (" + strings.Join(m.Services, ", ") + "), which disturbs the cluster"
	})
	return slices.DeleteFunc(all, func(text string) bool { return text == "" })
}
