package simulator

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/rcrowley/go-metrics"

	"weir/ops/internal/app"
	"weir/ops/internal/simulator/model"
	"weir/ops/internal/up/plan"
	"weir/provision/inventory"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/runlog"
)

// session is a cluster and its operator's project at one moment. Copying it and cloning its world forks it.
type session struct {
	world *model.World
	// file is the stack file. begun is the file of the last update that changed anything, and applied is that of the last
	// one that finished. cluster is the latter's output.
	file, begun, applied stackFile
	cluster              inventory.Cluster
	// history lists the values that begun has had, oldest first, which an operator can tell from the printed steps.
	// It is replaced, never modified.
	history []stackFile
	// project holds the other files of the operator's project, and sealed the values that its state refers to.
	project project
	sealed  []property.Value

	// lastMachine is the highest machine that has been used. lost lists the machines that never return.
	lastMachine int
	lost        []int
	// degraded is true if a machine has lost its data since the cluster was last healthy.
	degraded bool
	// startedBrokers is true once the operator has started the brokers instead of electing unclean leaders.
	startedBrokers bool
	// unfinished is true if an update has changed the cluster, and none has succeeded since.
	unfinished bool
	// misfired is true if an action did not apply, or a command ended before its interruption.
	misfired bool
	// adopting is true until the first update of a manually installed cluster has finished.
	adopting bool
	// users counts the times that authentication was disabled, which removes the users of the stack file.
	users int
	// namedLost lists the machines that the operator passes to a quorum recovery. needsRecovery is true until one succeeds.
	namedLost     []string
	needsRecovery bool
	// confirmed is true once the operator has confirmed an irreversible step.
	confirmed bool
	// committed is the stack file in the project's only Git commit, or nil without a repository.
	committed *stackFile
	// identified is true if the machines have instance IDs, and recreated lists a machine for each change of its ID.
	identified bool
	recreated  []int
	// underCLI is true if the provider runs as it does under the Pulumi CLI, except in a repair.
	underCLI bool
	// triggers holds the actions that take place during the next command.
	triggers []trigger

	// ended is the result of the last command.
	ended result
	// last is the outcome of the last command, unless a fault or an edit has followed it.
	last outcome
	// actions lists the completed actions, and trace describes them.
	actions, trace []string
}

// outcome is the result of a command.
type outcome struct {
	// succeeded is true if the command was an update that would exit with 0.
	succeeded bool
	// message holds the error or the deferred changes, with their hints.
	message string
	// warnings holds the warnings of a command that failed.
	warnings string
	// mutations counts the command's mutations.
	mutations int
}

func (s session) fork() *session {
	s.world = s.world.Clone()
	return s.clip()
}

// clip keeps a copy of a session from appending to the slices of the original.
func (s *session) clip() *session {
	s.lost, s.sealed, s.actions, s.trace = slices.Clip(s.lost), slices.Clip(s.sealed), slices.Clip(s.actions), slices.Clip(s.trace)
	return s
}

func (s *session) log(format string, args ...any) {
	s.trace = append(s.trace, fmt.Sprintf(format, args...))
}

// logEvents adds the cluster's changes to the trace.
func (s *session) logEvents() {
	for _, event := range s.world.TakeEvents() {
		s.trace = append(s.trace, "    "+event)
	}
}

// setUp changes the process's globals once.
var setUp = sync.OnceFunc(func() {
	slog.SetDefault(slog.New(logHandler{}))
	if flag.Lookup("test.memprofile").Value.String() == "" {
		runtime.MemProfileRate = 0 // a test binary samples its allocations by default
	}
	debug.SetGCPercent(800)                                             // the live heap is small
	metrics.UseNilMetrics = true                                        // sarama's meters would start a goroutine that outlives its bubble
	_, stop := signal.NotifyContext(context.Background(), os.Interrupt) // so would the first prompt
	stop()
})

// run is one command in progress.
type run struct {
	*session
	*terminal
	// dir holds the project while the command runs.
	dir string
	// apps holds the contexts of the command lines.
	apps []*app.App
	// applies is true if the command applies the stack file, and repairs if it restores the applied one. updating is true
	// once the engine has begun an update.
	applies, repairs, updating bool
	// planned holds the provider's responses during the last preview.
	planned responses
	// previewed is nil unless the command shows a complete plan first. logged holds its run log.
	previewed *plan.Document
	logged    []runlog.Entry
	// settled is true if the cluster was at rest when the command began. Otherwise, it may change after the preview.
	settled bool
	// interrupted counts the restarts and stops on each machine.
	interrupted map[string]int
	// args is the command line. armed holds the triggers of this command.
	args  []string
	armed []trigger
	// irreversible is true if the command has made a change that cannot be undone, other than finalizing a migration.
	// couldRollBack is true if a migration was still reversible before it.
	irreversible, couldRollBack bool
	// reportedAnonymous is true if ops up has exited with 10 because the unauthenticated ports are still open.
	reportedAnonymous bool
	// falseGate is the first gate in the run log that has passed too early.
	falseGate error
	// unthrottled describes a broker that has started without the declared throttle.
	unthrottled string
}

// snapshot returns the session that a kill after a mutation would leave.
func (r *run) snapshot(m model.Mutation) *session {
	c := *r.session
	c.world, c.project, c.last = m.Snapshot(), readProject(r.dir), outcome{}
	return c.clip()
}

// command is the implementation of an ops command. It returns the command's error.
type command func(context.Context, *run) error

// interruption is what happens to a command after one of its mutations.
type interruption struct {
	// after numbers the mutation, from 1.
	after int
	// lose is the machine that is lost while the command continues, or 0 if the command is killed instead.
	lose int
}

// startupTime is how long it takes to enter a command and to start ops.
const startupTime = 4 * time.Second / model.Speedup

var commandTimeout = flag.Duration("command-timeout", 10*time.Minute, "the real time that one simulated command may take")

// watchdog ends the process if a command exceeds -command-timeout. A busy loop stops the virtual clock, so no deadline inside the
// bubble expires. It must be called outside a bubble.
func watchdog(test string, actions []string) *time.Timer {
	return time.AfterFunc(*commandTimeout, func() {
		debug.SetTraceback("all")
		panic(fmt.Sprintf("%s: a command is still running after %v of real time, in or after the scenario '%s'",
			test, *commandTimeout, strings.Join(actions, " ")))
	})
}

// execute runs a command in a new bubble. If snapshot is not nil, it is called after each mutation with a function
// that returns the session which a kill at that moment would leave.
func (s *session) execute(t *testing.T, c command, at interruption, snapshot func(n int, killed func() *session)) *run {
	setUp()
	defer watchdog(t.Name(), s.actions).Stop()
	r := &run{session: s, terminal: &terminal{}, dir: s.project.write(t, s.file), interrupted: map[string]int{}}
	defer os.RemoveAll(r.dir)
	var killed *session
	s.file.declare()
	if s.committed != nil {
		commit(t, r.dir, *s.committed, s.file)
	}
	s.last, s.ended, r.settled, r.couldRollBack = outcome{}, result{}, s.world.Settled(), s.world.CanRollBack()
	r.armTriggers()
	began := s.world.Now()
	synctest.Test(t, func(*testing.T) {
		time.Sleep(time.Until(s.world.Now()) + startupTime)
		ctx, cancel := context.WithCancel(timeout.With(providerContext(), 1.0/model.Speedup))
		defer cancel()
		mutations, history := 0, append(slices.Clip(s.history), s.file)
		s.world.OnMutation = func(m model.Mutation) {
			r.watchStart(m)
			if mutations++; m.Interrupts {
				r.interrupted[m.Machine]++
			}
			s.ended.mutations, r.irreversible = append(s.ended.mutations, m.String()), r.irreversible || m.Text == model.RaiseLevels
			if r.applies && !strings.HasPrefix(m.Text, "start ") { // a refused update may have started a stopped cluster
				s.begun, s.history, s.unfinished = s.file, history, s.unfinished || r.updating
			}
			kill := func() *session {
				c := r.snapshot(m)
				c.last.mutations = mutations
				return c
			}
			switch {
			case snapshot != nil:
				snapshot(mutations, kill)
			case mutations == at.after && at.lose != 0:
				m.Lose(model.Name(at.lose))
				s.lost, s.degraded, r.previewed = append(s.lost, at.lose), true, nil
			case mutations == at.after, r.fireAfter(m):
				killed = kill()
				m.Sever()
				cancel()
			}
		}
		err := c(ctx, r)
		s.world.OnMutation, s.last.mutations = nil, mutations
		if err != nil {
			s.last = outcome{message: r.explain(err), warnings: strings.Join(r.warnings, "\n"), mutations: mutations}
		}
		s.world.ForgetLostLocks()
		r.recordResult(err)
		s.misfired = s.misfired || mutations < at.after || slices.ContainsFunc(r.armed, func(t trigger) bool { return t.matches > 0 })
		if at.lose != 0 && mutations >= at.after {
			s.last.succeeded = false // the machine may have been lost after the last gate
		}
		cancel()
		time.Sleep(time.Minute) // lets abandoned requests time out, because a bubble must end all its goroutines
	})
	r.clearApps()
	if killed != nil {
		*s = *killed
	} else {
		s.project, r.falseGate = readProject(r.dir), r.checkGates(began)
	}
	s.logEvents()
	for _, warning := range slices.Compact(slices.Sorted(slices.Values(r.warnings))) {
		s.log("  warning: %s", warning)
	}
	switch {
	case killed != nil:
		s.log("  killed")
	case s.last.message != "":
		s.log("  error: %s", strings.ReplaceAll(s.last.message, "\n", "\n  "))
	}
	return r
}
