package machines

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/machines/maintenance"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/demotion"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/message/phrase"
	"weir/provision/remote/parallel"
	"weir/provision/workstation/runlog"
)

// maxReasonBytes keeps the record small, because every health check fetches it.
const maxReasonBytes = 200

func (a commands) maintenanceCommand() *cobra.Command {
	c := &cobra.Command{Use: "maintenance", Short: "Keep partition leadership off a broker, without copying data"}
	return app.Subcommands(c, a.maintenanceVerb(true, &cobra.Command{
		Use:   "enable MACHINE",
		Short: "Move all leadership off a broker, and keep it off",
		Long: `Move the broker last in every replica list, and elect other leaders, spread evenly over the other
replicas. The broker keeps replicating, and leads only if no other replica can, also after restarts
and Kafka's automatic elections. The cluster records who enabled the maintenance, when and why.
The command clears the settings of deleted topics, which the broker could apply again after a reboot.

The command warns of roles that cannot move: the active controller, or the leader of a single replica.
It exits with status 1 if a reassignment or a cordon prevents it from reordering a partition. Run it
again to finish, also after an interruption. During a rolling restart or an update, it changes
nothing and names that run, unless a hook of that run calls it.

New replicas go to other brokers where possible. Once the broker is drained, it receives none, and on
Kafka 4.3 and later it stays cordoned until the maintenance ends.`,
		Example: `  ops maintenance enable db-3 --dry-run
  ops maintenance enable db-3 --reason "slow disk, ticket 4711"`,
	}), a.maintenanceVerb(false, &cobra.Command{
		Use:   "disable MACHINE",
		Short: "End a broker's maintenance, and restore an even leadership",
		Long: `Make the broker the preferred leader of its share of each topic again, and elect it wherever it is
in sync. Only partitions with a replica on the broker are reordered, and no data is copied.

The broker stays in maintenance until the command has finished. If it is interrupted, run it again.
It also restores the leadership if another tool has deleted the record of the maintenance.`,
		Example: `  ops maintenance disable db-3`,
	}))
}

func (a commands) maintenanceVerb(enable bool, c *cobra.Command) *cobra.Command {
	c.Args, c.ValidArgsFunction = app.ExactlyOne, a.CompleteMachine
	consent, format, reason := app.ConsentFlags(c), app.OutputFlag(c), ""
	if enable {
		c.Flags().StringVar(&reason, "reason", "", "why the broker is in maintenance, shown by ops status")
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		if len(reason) > maxReasonBytes || strings.ContainsFunc(reason, unicode.IsControl) {
			return exit.Usage(fmt.Errorf("invalid --reason: expected one line of at most %d bytes", maxReasonBytes))
		}
		me := runlog.Begin{}.WithCurrentProcess()
		record := cluster.Demotion{Kind: cluster.Maintenance, By: me.Who + "@" + me.On, Since: a.Console.Now().UTC().Truncate(time.Second), Reason: reason}
		return a.maintain(c.Context(), maintenance.Request{Machine: args[0], Demotion: record, Enable: enable}, consent, *format)
	}
	return c
}

func (a commands) maintain(ctx context.Context, r maintenance.Request, consent *app.Consent, format app.Format) error {
	s, err := a.Session(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if r.Demotion.Broker, err = brokerID(s, r.Machine); err != nil {
		return exit.Usage(err)
	}
	if err := s.RequireFeature(kafka.DemoteBroker.Needs); err != nil {
		return err
	}
	if err := a.Unfinished(ctx, s).Check(procedure.Maintenance); err != nil {
		return err
	}
	if r.Admin, err = s.Admin(ctx); err != nil {
		return err
	}
	defer r.Admin.Close()
	r.Kafka = s.Cluster.Kafka
	plan, err := r.Plan(ctx)
	if err != nil {
		return err
	}
	err = a.runMaintenance(ctx, s, r, plan, consent, format)
	if !r.Enable || consent.DryRun {
		return err
	}
	if _, partial := errors.AsType[*demotion.BlockedError](err); err != nil && !partial {
		return err
	}
	return errors.Join(err, s.ClearLeftovers(ctx, a.Console.Warn)) // the machine will restart without weir
}

func brokerID(s *opsconn.Session, machine string) (int32, error) {
	if _, err := s.Cluster.Machine(machine); err != nil {
		return 0, err
	}
	if s.Cluster.Kafka == nil {
		return 0, opsconn.ErrNoKafka
	}
	id, has := s.Cluster.Kafka.Brokers[machine]
	if !has {
		return 0, fmt.Errorf("machine %s has no broker, so it leads no partitions", machine)
	}
	return id, nil
}

func (a commands) runMaintenance(
	ctx context.Context, s *opsconn.Session, r maintenance.Request, plan demotion.Plan,
	consent *app.Consent, format app.Format,
) error {
	expected := r.Describe(plan.Before, plan.After(), plan.Result())
	if d, already := plan.Before.Demotion(r.Demotion.Broker, cluster.Maintenance); already && r.Demotion.Reason != "" && r.Demotion.Reason != d.Reason {
		a.Console.Warn("ignoring --reason, because the broker is already in maintenance")
	}
	if !r.Changes(plan) {
		a.warnOnce(expected.Warnings, nil)
		return a.showMaintenance(format, expected)
	}
	if format == app.Table || consent.DryRun {
		if err := a.Show(format, expected, func(w io.Writer, style table.Style) error { return maintenance.WriteLeaders(w, expected, style) }); err != nil {
			return err
		}
	}
	a.warnOnce(expected.Warnings, nil)
	if blocked := expected.Err(); blocked != nil {
		a.Console.Warn(blocked.Error())
	}
	what := fmt.Sprintf("%s maintenance on %s, and change the leader of %s", r.Verb(), r.Machine, phrase.Count(expected.Elected, "partition"))
	change := func(ctx context.Context) error {
		defer fleet.WatchCrashes(ctx, r.Admin.Machines().All, kafka.Unit, a.Console.Warn)()
		d, err := r.Run(ctx, plan)
		if d == nil {
			return err
		}
		a.warnOnce(d.Warnings, expected.Warnings)
		return errors.Join(err, a.showMaintenance(format, *d))
	}
	return a.Change(ctx, consent, what, func() error { return a.outsideRestart(ctx, s, change) })
}

// outsideRestart calls do with the locks of the brokers' machines, because a broker that a rolling restart has stopped
// would get no leadership. It skips unreachable machines, which may be the reason for the maintenance.
func (a commands) outsideRestart(ctx context.Context, s *opsconn.Session, do func(context.Context) error) error {
	if restartgate.InHook(os.Getenv, s.Cluster.Kafka.Brokers) { // the restart has the locks, and waits for this command
		return do(ctx)
	}
	f := newFleet(a.App)
	f.Pool = a.Network.Machines(opsconn.Interactive())
	hosts := hostsOf(s, slices.Collect(maps.Keys(s.Cluster.Kafka.Brokers)))
	names := slices.Sorted(maps.Keys(hosts))
	for i, err := range parallel.Map(names, func(name string) error { return f.Pool.Connect(ctx, hosts[name]) }) {
		if err != nil {
			delete(hosts, names[i])
		}
	}
	return f.Locked(ctx, hosts, do)
}

func (a commands) warnOnce(warnings, shown []string) {
	for _, w := range warnings {
		if !slices.Contains(shown, w) {
			a.Console.Warn(a.ExpandCommands(w))
		}
	}
}

func (a commands) showMaintenance(format app.Format, d maintenance.Document) error {
	return a.Show(format, d, func(w io.Writer, _ table.Style) error {
		state := fmt.Sprintf("broker %d on %s is not in maintenance", d.Broker, d.Machine)
		if d.Maintenance != nil {
			state = status.DescribeMaintenance(d.Maintenance.Demotion, d.Machine)
		}
		own := d.Leaders[slices.IndexFunc(d.Leaders, func(l maintenance.Leaders) bool { return l.Broker == d.Broker })]
		_, err := fmt.Fprintf(w, "%s\nit leads %s\n", state, phrase.Count(own.After, "partition"))
		return err
	})
}
