package quorum

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/group"
	"weir/ops/internal/ui/table"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/recovery"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/machine"
	"weir/provision/machine/journal"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/runlog"
)

type recoverFlags struct {
	*app.Consent
	lost           []string
	acceptDataLoss bool
	timeout        time.Duration
}

func (a commands) recoverCommand() *cobra.Command {
	var f recoverFlags
	c := &cobra.Command{
		Use:   "recover --lost MACHINE...",
		Short: "Restore the quorum after a majority of the controllers lost their metadata",
		Long: `Restore a KRaft quorum from the most complete surviving copy of the metadata log, which can be on
a broker. Use this command only if the disks are permanently lost; see ` + remedy.RecoveryManual + `.

Name every lost machine with --lost. A machine that is only unreachable could come back and form a
second quorum, so weir never assumes that a machine is lost.

The command reports the partitions at risk, backs up the metadata on every surviving node, and
restarts one controller as the only voter. Once the surviving brokers lead every partition that they
host, it formats and starts the lost nodes and adds them as voters. Records that are not on any
surviving broker are lost. If the command is interrupted, run it again.

Requires Kafka ` + kafka.RecoverQuorum.Versions() + ` with a dynamic quorum.`,
		Example: `  ops quorum recover --lost db-2 --lost db-3 --dry-run
  ops quorum recover --lost db-2 --lost db-3
  ops quorum recover --lost db-2 --lost db-3 --yes --accept-data-loss`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			f.acceptDataLoss = f.acceptDataLoss || f.DeleteData
			if err := f.validate(a.Console.Interactive); err != nil {
				return exit.Usage(err)
			}
			return a.recover(c.Context(), f)
		},
	}
	c.Flags().StringSliceVar(&f.lost, "lost", nil, "`machine` whose disk is permanently lost (can be repeated)")
	_ = c.RegisterFlagCompletionFunc("lost", a.CompleteMachine) // the flag exists
	f.Consent = app.ConsentFlags(c)
	f.DeleteDataFlag(c, "same as --yes --accept-data-loss")
	c.Flags().BoolVar(&f.acceptDataLoss, "accept-data-loss", false, "with --yes: accept the loss of records and metadata that are not on any surviving node")
	c.Flags().DurationVar(&f.timeout, "timeout", rollout.DefaultTimeout, "how long to wait for the cluster at each step; a broker's log recovery extends it")
	return c
}

func (f recoverFlags) validate(interactive bool) error {
	switch {
	case len(f.lost) == 0:
		return hint.Wrap(errors.New("--lost is required"), "to find the machines that have lost their metadata, run `ops doctor`")
	case f.timeout <= 0:
		return errors.New("--timeout must be positive")
	case f.DryRun, f.Yes && f.acceptDataLoss, interactive && !f.Yes:
		return nil
	}
	return hint.Wrap(errors.New("recovery can lose records, so it requires interactive confirmation or both --yes and --accept-data-loss"),
		"use --dry-run to list the partitions at risk")
}

// stepTimeout returns the value of --timeout. Only its default follows --slow.
func (f recoverFlags) stepTimeout(ctx context.Context) time.Duration {
	if f.timeout == rollout.DefaultTimeout {
		return timeout.Scaled(ctx, f.timeout)
	}
	return f.timeout
}

// resumeCommand returns the command that continues this recovery with the same flags.
func (f recoverFlags) resumeCommand() string {
	command := remedy.RecoverCommand(f.lost)
	if f.timeout != rollout.DefaultTimeout {
		command += " --timeout " + f.timeout.String()
	}
	if f.Yes {
		command += " --yes"
	}
	if f.acceptDataLoss {
		command += " --accept-data-loss"
	}
	return command
}

func (a commands) recover(ctx context.Context, f recoverFlags) error {
	known, declared, err := a.PendingSession(ctx)
	if err != nil {
		return err
	}
	defer known.Close() // all requests have completed
	s, undeclared, err := a.undeclaredSession(ctx, known.Cluster)
	if err != nil {
		return err
	}
	defer s.Close()
	if err := procedure.Observe(a.RecordedFacts(s.Cluster)).Check(procedure.Recovery); err != nil {
		return err
	}
	on := func(name string) remote.Runner { return s.On(name) }
	cluster, err := recovery.New(s.Cluster, on, s)
	if err == nil {
		cluster, err = cluster.WithUndeclared(ctx, s.Cluster.Kafka, undeclared)
	}
	if err != nil {
		return err
	}
	if next, err := recovery.New(declared, on, s); err == nil { // otherwise the stack file declares no KRaft nodes
		cluster = cluster.WithPlanned(next)
	}
	for _, name := range f.lost {
		if !slices.Contains(cluster.Machines(), name) {
			return exit.Usage(fmt.Errorf("invalid --lost %s: expected a machine with a broker or controller (%s)", name, strings.Join(cluster.Machines(), ", ")))
		}
	}
	var held locks
	if !f.DryRun { // lock before inspecting, so that no other run invalidates the plan during the prompt
		if err := a.CheckNoRun(); err != nil {
			return err
		}
		held, err = lock(ctx, s, cluster.Machines())
		defer held.release()
		if err != nil {
			return err
		}
	}
	plan, err := a.inspect(ctx, cluster, f.lost)
	if err != nil {
		return err
	}
	if plan.Phase == recovery.Done {
		a.Println("nothing to recover: the quorum has a leader, and every controller is a voter")
		return nil
	}
	a.Println(describe(plan, a.Console.OutStyle))
	if f.DryRun {
		a.Println(hint.Line("to carry out this plan, run `" + remedy.RecoverCommand(f.lost) + "`"))
		return nil
	}
	if err := a.confirm(f, s.Cluster.Name); err != nil {
		return err
	}
	return a.LogChange(ctx, "recover the quorum", func() error { return a.run(ctx, s, plan, f, held) })
}

func (a commands) inspect(ctx context.Context, cluster recovery.Cluster, lost []string) (*recovery.Plan, error) {
	defer a.Console.NewProgress().StartHeartbeat("reading the metadata logs")()
	return cluster.Plan(ctx, lost)
}

func (a commands) confirm(f recoverFlags, cluster string) error {
	if f.Yes {
		return nil
	}
	typed, err := a.Console.Prompt(fmt.Sprintf("Recover cluster %s? Records that are not on a surviving broker will be lost. Type the cluster name to confirm:", cluster))
	if err == nil && typed != cluster {
		return app.ErrNothingChanged
	}
	return err
}

func (a commands) run(ctx context.Context, s *opsconn.Session, plan *recovery.Plan, f recoverFlags, held locks) error {
	progress, log := a.Console.NewProgress(), a.Log()
	defer progress.StartHeartbeat("recovering the quorum")()
	warn := func(text string) {
		log.Write(runlog.Entry{Warning: text})
		a.Console.Warn(text)
	}
	err := plan.Run(ctx, recovery.Options{
		Timeout: f.stepTimeout(ctx), Warn: warn, Locked: held.check,
		Waiting: func(reason string) { progress.RecordActivity("cluster", table.Clean(reason)) },
		Step: func(name, text string) { // printed in full without a terminal too: the steps are the record of the incident
			log.Write(runlog.Entry{Resource: name + ": " + text, Work: &runlog.Work{Action: machine.Change, Ended: true}})
			a.Println(name + ": " + text)
			if _, err := s.Cluster.Machine(name); err == nil {
				journal.Record(ctx, s.On(name), "recover the quorum: "+text)
			}
		},
	})
	if _, offline := errors.AsType[*recovery.OfflineError](err); err != nil && !offline {
		return hint.Wrap(err, "the recovery did not finish; to resume it, run `%s`", f.resumeCommand())
	}
	if !plan.NeedsInstall() && plan.Phase != recovery.Abandon {
		checkCommittedOffsets(ctx, s, warn)
	}
	if err != nil { // resuming would not help, and the error names the next step
		return err
	}
	a.Println(summarize(plan, s.Cluster.Name, progress.Elapsed()))
	return nil
}

// checkCommittedOffsets warns about groups that have consumed records which the recovered log no longer has.
func checkCommittedOffsets(ctx context.Context, s *opsconn.Session, warn func(string)) {
	var groups []group.Description
	err := rollout.Wait(ctx, timeout.Scaled(ctx, app.ReadTimeout), func(ctx context.Context) (err error) {
		var problems []string // coordinators load their offsets after the last election
		if groups, problems, err = group.DescribeLag(ctx, s, nil); err == nil && len(problems) > 0 {
			err = errors.New(problems[0])
		}
		return err
	}, nil)
	if err != nil {
		warn(fmt.Sprintf("could not check all committed offsets: %v; check them with `ops group lag`", err))
	}
	for _, g := range groups {
		var partitions []string
		for _, p := range g.Partitions {
			if p.Latest >= 0 && p.Committed > p.Latest {
				partitions = append(partitions, fmt.Sprintf("%s-%d", p.Topic, p.ID))
			}
		}
		if len(partitions) > 0 {
			warn(fmt.Sprintf("group %s has committed offsets beyond the end of %s, and would skip new records; see %s", g.Name, phrase.List(partitions), remedy.RecoveryManual))
		}
	}
}

// locks holds the locks of the reachable machines.
type locks []*machine.Lock

// lock returns the locks that it acquired, also with an error. It skips unreachable machines, which the plan handles.
func lock(ctx context.Context, s *opsconn.Session, machines []string) (locks, error) {
	held := make(locks, len(machines))
	err := parallel.Each(machines, func(name string) (err error) {
		claim := machine.Claim{Holder: runlog.Begin{}.WithCurrentProcess().Holder(), Run: rand.Text(), Name: name}
		held[slices.Index(machines, name)], err = machine.Acquire(ctx, s.On(name), claim)
		if _, unreachable := errors.AsType[*remote.ConnectError](err); unreachable {
			return nil
		}
		return err
	})
	return slices.DeleteFunc(held, func(l *machine.Lock) bool { return l == nil }), err
}

func (held locks) check() error { return parallel.Each(held, (*machine.Lock).Lost) }

func (held locks) release() {
	for _, l := range held {
		l.Release()
	}
}
