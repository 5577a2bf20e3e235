package simulator

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/machines"
	"weir/ops/internal/quorum"
	"weir/ops/internal/simulator/model"
	"weir/ops/internal/stacks"
	"weir/ops/internal/topics"
	"weir/ops/internal/ui"
	"weir/ops/internal/up"
	"weir/provision/network"
	"weir/provision/remote"
)

// app returns the context of an ops command in the session's project.
func (r *run) app() *app.App {
	a := &app.App{
		Console: &ui.Console{In: r.terminal, Interactive: true, Out: stdout{r.terminal}, Err: r.terminal, Live: true, Now: time.Now},
		Stack:   stackName, Dir: r.dir, Network: network.Over(transport{r.world}), Operate: r.operate,
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.apps = append(r.apps, a)
	return a
}

// clearApps lets the garbage collector free a finished run. Cobra keeps the completion function of every flag
// in a global map, and those functions refer to the command's context.
func (r *run) clearApps() {
	for _, a := range r.apps {
		*a = app.App{}
	}
}

// subjects maps commands to their packages. Building all commands would take longer than running most.
var subjects = map[string]func(*app.App) []*cobra.Command{
	"up": up.Commands, "preview": up.Commands, "repair": up.Commands, "certificate": stacks.Commands, "quorum": quorum.Commands,
	"topic": topics.Commands, "config": topics.Commands, "balance": topics.Commands, "drain": topics.Commands, "roll": machines.Commands, "disk": machines.Commands,
	"maintenance": machines.Commands,
}

// ops runs a command line.
func (r *run) ops(ctx context.Context, args ...string) error {
	a := r.app()
	a.Args, r.args = args, args
	r.confirmed = r.confirmed || slices.Contains(args, confirmFinal)
	err := execute(ctx, a)
	r.reportedAnonymous = errors.As(err, new(up.AnonymousAccessError))
	if r.reportedAnonymous { // the procedure pauses there, so all invariants of a complete update apply
		err = nil
	}
	r.checkDemotions(args, err)
	return err
}

func execute(ctx context.Context, a *app.App) error {
	root := &cobra.Command{SilenceErrors: true, SilenceUsage: true}
	root.AddCommand(subjects[a.Args[0]](a)...)
	root.SetArgs(a.Args)
	return root.ExecuteContext(a.WithJournal(ctx))
}

// update returns a command that runs the engine, and whose exit code 0 therefore promises a complete cluster.
func update(line string) command {
	return func(ctx context.Context, r *run) error {
		r.repairs = strings.HasPrefix(line, "repair")
		r.applies = !r.repairs
		err := r.ops(ctx, strings.Fields(line)...)
		r.last.succeeded = err == nil
		return err
	}
}

// rollingRestart includes the dedicated controllers, if there are any.
func rollingRestart(ctx context.Context, r *run) error {
	if r.cluster.Kafka.Controllers != nil {
		return r.ops(ctx, "roll", "--yes", "--controllers")
	}
	return r.ops(ctx, "roll", "--yes")
}

// electUnclean accepts only the loss of records that no disk has.
func electUnclean(ctx context.Context, r *run) error {
	r.world.AcceptLoss()
	return r.ops(ctx, "topic", "elect", "--unclean", "--yes")
}

// transport adds an SSH port to each machine, which accepts connections and nothing more.
type transport struct{ *model.World }

func (n transport) DialContext(ctx context.Context, kind, address string) (net.Conn, error) {
	host, isSSH := strings.CutSuffix(address, ":22")
	if !isSSH {
		return n.World.DialContext(ctx, kind, address)
	}
	if err := n.Connect(ctx, remote.Host{Address: host}); err != nil {
		return nil, err
	}
	client, _ := net.Pipe()
	return client, nil
}

func hostOf(machine string) remote.Host {
	n, _ := strconv.Atoi(strings.TrimPrefix(machine, "m"))
	return remote.Host{Name: machine, Address: model.Address(n)}
}
