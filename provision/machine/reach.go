package machine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// ReachTimeout limits one connection attempt. An open route accepts or refuses within one round trip, while a
// route that drops packets never responds.
const ReachTimeout = 3 * time.Second

// ErrNoBash means that a machine cannot test its connections.
var ErrNoBash = errors.New("bash is not installed")

// Reach connects from the machine to all addresses (host:port) concurrently. The result has an entry for each address that
// responds, which is true if it accepts the connection, and false if it refuses.
func Reach(ctx context.Context, r remote.Runner, addresses []string) (accepted map[string]bool, err error) {
	if len(addresses) == 0 {
		return nil, nil
	}
	res, err := r.Run(ctx, remote.Script{Step: "reach", Text: reachScript(addresses, timeout.Scaled(ctx, ReachTimeout))})
	if err != nil {
		return nil, err
	}
	lines := strings.Split(string(res.Stdout), "\n")
	if !slices.Contains(lines, "tried") {
		return nil, ErrNoBash
	}
	accepted = map[string]bool{}
	for _, a := range addresses {
		if open := slices.Contains(lines, a); open || slices.Contains(lines, "refused "+a) {
			accepted[a] = open
		}
	}
	return accepted, nil
}

// Unreachable returns the addresses (host:port) that do not respond to a connection attempt from the machine. A
// refused connection counts as reachable, because it shows that the route is open.
func Unreachable(ctx context.Context, r remote.Runner, addresses []string) ([]string, error) {
	responses, err := Reach(ctx, r, addresses)
	if errors.Is(err, ErrNoBash) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	unreachable := slices.DeleteFunc(slices.Clone(addresses), func(a string) bool { _, responded := responses[a]; return responded })
	slices.Sort(unreachable)
	return unreachable, nil
}

// reachScript returns a script that tries all addresses concurrently and prints the ones that respond. It uses
// bash's /dev/tcp, because bash is the only tool that can open a connection and is present on every
// distribution we know of.
func reachScript(addresses []string, limit time.Duration) string {
	return "export LC_ALL=C\ncommand -v bash >/dev/null || exit 0\necho tried\n" +
		fmt.Sprintf("timeout %.0f", limit.Seconds()) + ` bash -c '
try() {
  host=${1%:*} host=${host#[} host=${host%]}
  said=$({ : <"/dev/tcp/$host/${1##*:}"; } 2>&1) || case $said in *refused*) set -- "refused $1" ;; *) return ;; esac
  printf "%s\n" "$1"
}
for a do try "$a" & done
wait' bash ` + remote.QuoteAll(addresses...) + " || true\n"
}
