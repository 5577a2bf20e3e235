package recovery

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"weir/provision/kafka/procedure/remedy"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// returnedManual explains what to do if a lost machine comes back during a recovery.
const returnedManual = remedy.RecoveryManual + "#a-lost-machine-comes-back"

// dialTimeout bounds the attempt to connect to a lost controller.
const dialTimeout = 5 * time.Second

// probeScript prints "down" only if the connection attempt itself failed or timed out (status 124). Unlike a tunnel,
// it does not depend on sshd's forwarding settings, and a broken SSH connection cannot pass for a dead controller.
const probeScript = prelude + `status=0
output=$(timeout %.0f bash -c ': <"/dev/tcp/$1/$2"' bash %s %d 2>&1) || status=$?
case $status:$output in
  0:*) echo listening ;;
  124:* | 1:*refused* | 1:*'No route to host'* | 1:*unreachable* | 1:*'Host is down'* | 1:*'timed out'* | 1:*'not known'* | 1:*'No address'*) echo down ;;
  *) printf '%%s\n' "$output" >&2; exit 1 ;;
esac
`

// checkLostAreDown returns an error if a lost controller may still accept connections although SSH does not work, so
// that it cannot be stopped. It probes from a survivor, whose view of the network is the one that matters.
func (p *Plan) checkLostAreDown(ctx context.Context) error {
	return parallel.Each(filter(slices.Concat(p.Nodes, p.unused), func(n *NodeState) bool { return n.Controller && n.Unreachable != nil }), func(n *NodeState) error {
		text := fmt.Sprintf(probeScript, timeout.Scaled(ctx, dialTimeout).Seconds(), remote.Quote(n.host), p.port)
		res, err := p.Source.disk.Machine.Run(ctx, remote.Script{Step: "probe a lost controller", Text: text})
		if err != nil {
			return fmt.Errorf("cannot confirm that %s is down: %w", n, err)
		}
		if strings.TrimSpace(string(res.Stdout)) == "down" {
			return nil
		}
		return hint.Wrap(fmt.Errorf("%s is unreachable over SSH but still listens on %s, and could form a second quorum", n, p.controllerAddress(n)),
			"restore SSH access, or power the machine off")
	})
}

// checkStillLost returns an error if a lost node has come back since the inspection, for example during the prompt.
func (p *Plan) checkStillLost(ctx context.Context) error {
	err := parallel.Each(filter(p.Nodes, func(n *NodeState) bool { return n.Lost && n.Unreachable == nil && !n.replaced }), func(n *NodeState) error {
		dir, err := n.disk.Observe(ctx, n.ID)
		if err == nil && dir.Formatted && dir.Records {
			err = fmt.Errorf("%s has its metadata again, so it is not lost", n)
		}
		return err
	})
	if err != nil {
		return err
	}
	return p.checkLostAreDown(ctx)
}
