package up

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/google/renameio/v2"
	"github.com/spf13/cobra"

	"weir/infra/stack/catalog"
	"weir/infra/stack/stackfile"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka"
	"weir/provision/kafka/procedure/migration"
	"weir/provision/message/hint"
	"weir/provision/workstation/runlog"
)

func (a commands) migrateCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "migrate",
		Short: "Show or roll back a migration from ZooKeeper to KRaft",
		Long: `Show the progress of a migration from ZooKeeper to KRaft, or roll it back.

To start a migration, set kafka.mode: kraft in the stack file, keep the zookeeper section, and run
ops up. The cluster stays available, and the migration can still be rolled back.

To finalize it, remove the zookeeper section and run ops up again. This step is irreversible and
requires confirmation.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return a.migrationStatus(c.Context()) },
	}
	c.AddCommand(&cobra.Command{
		Use: "status", Short: "Show the migration phase of each machine and the next step", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return a.migrationStatus(c.Context()) },
	}, a.rollbackCommand())
	return c
}

func (a commands) rollbackCommand() *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use:   "rollback",
		Short: "Roll the migration back to ZooKeeper",
		Long: `Set kafka.mode: zookeeper in the stack file and run ops up. The cluster stays available during the
rollback. A rollback is possible until the migration is finalized by removing the zookeeper section.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return a.rollBack(c.Context(), yes) },
	}
	c.Flags().BoolVarP(&yes, "yes", "y", false, "skip the confirmation prompt")
	return c
}

// migrationStatus prints each machine's migration phase and the next command to run.
func (a commands) migrationStatus(ctx context.Context) error {
	s, err := a.Open(ctx)
	if err != nil {
		return err
	}
	if s.Config.Kafka == nil {
		return exit.Usage(errors.New("the stack has no brokers"))
	}
	if s.Config.KafkaSpec().HasDedicated() {
		fmt.Fprintln(a.Console.Out, "nothing to migrate: the cluster already uses KRaft with dedicated controllers")
		return nil
	}
	phases, unreachableErr := a.phases(ctx, s)
	if len(phases) == 0 {
		return unreachableErr
	}
	t := &table.Table{Style: a.Console.OutStyle}
	t.Head("MACHINE", "METADATA")
	for _, name := range slices.Sorted(maps.Keys(phases)) {
		text := phases[name].String()
		if phases[name] == kafka.Migrated && finishing(phases) {
			text = "in KRaft; finalization has started on other machines"
		}
		t.Row(name, text)
	}
	if _, err := t.WriteTo(a.Console.Out); err != nil {
		return err
	}
	if run := a.RunInProgress(); run != "" {
		fmt.Fprintln(a.Console.Out, a.ExpandCommands(run+"; to see its progress, run `ops runs show last`"))
		return unreachableErr
	}
	fmt.Fprintln(a.Console.Out, a.ExpandCommands(nextStep(s, phases)))
	return unreachableErr
}

// phases returns the migration phases of the reachable machines, and an error for the unreachable ones.
func (a commands) phases(ctx context.Context, s *app.OpenedStack) (map[string]kafka.Phase, error) {
	session, err := a.Session(ctx)
	if err != nil {
		return nil, err
	}
	defer session.Close()
	return migration.Phases(ctx, s.Config.KafkaSpec().WithDefaults(), session.Cluster.Kafka.Brokers, session.BrokerDisks())
}

// finishing reports whether any machine has entered the final, irreversible phase.
func finishing(phases map[string]kafka.Phase) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(phases)), func(p kafka.Phase) bool { return p > kafka.Migrated })
}

// howToFinish returns instructions for completing the final phase.
func howToFinish(s *app.OpenedStack) string {
	return fmt.Sprintf("a rollback to ZooKeeper is no longer possible; to continue, make sure that %s has no zookeeper section and run `ops up --stack %s --yes-finalize`",
		app.Relative(s.Project.StackFile(s.Name)), s.Name)
}

// nextStep returns the next command to run, based on the machines' phases.
func nextStep(s *app.OpenedStack, phases map[string]kafka.Phase) string {
	declared := s.Config.KafkaSpec().Phase()
	if slices.ContainsFunc(slices.Collect(maps.Values(phases)), func(p kafka.Phase) bool { return p != declared }) {
		if declared == kafka.Migrated && !slices.ContainsFunc(slices.Collect(maps.Values(phases)), func(p kafka.Phase) bool { return p != kafka.InZooKeeper }) {
			return "the stack file sets KRaft mode, but the migration has not started; to start it, run `ops up --stack " + s.Name + "`"
		}
		if finishing(phases) {
			return "the migration is incomplete, and " + howToFinish(s)
		}
		return "the migration is incomplete; to resume it, run `ops up --stack " + s.Name + "`"
	}
	switch file := app.Relative(s.Project.StackFile(s.Name)); declared {
	case kafka.InZooKeeper:
		return "to migrate, set kafka.mode: kraft in " + file + ", keep the zookeeper section, and run `ops up --stack " + s.Name + "`"
	case kafka.Migrated:
		return howToFinishOrRollBack(s)
	}
	return "nothing to migrate: the cluster already uses KRaft in combined mode"
}

// howToFinishOrRollBack returns instructions for finalizing or rolling back a migration.
func howToFinishOrRollBack(s *app.OpenedStack) string {
	return fmt.Sprintf("to roll back, run `ops migrate rollback --stack %[2]s`; to finalize, which is irreversible, remove the zookeeper section from %[1]s and run `ops up --stack %[2]s`",
		app.Relative(s.Project.StackFile(s.Name)), s.Name)
}

// noteMigration reminds the user after ops up that the migration can be finalized or rolled back.
func (a commands) noteMigration(s *app.OpenedStack) {
	if s.Config.Kafka != nil && s.Config.KafkaSpec().Phase() == kafka.Migrated {
		a.Console.Note("the cluster now uses KRaft and can stay unfinalized indefinitely; " + howToFinishOrRollBack(s))
	}
}

// rollBack sets the mode back to ZooKeeper in the stack file and runs ops up. If the run fails without changing
// anything, it restores the file.
func (a commands) rollBack(ctx context.Context, yes bool) error {
	s, err := a.Open(ctx)
	if err != nil {
		return err
	}
	if s.Config.Kafka == nil || s.Config.ZooKeeper == nil {
		return exit.Usage(hint.Wrap(errors.New("cannot roll back: the stack file has no zookeeper section"),
			"restore the section, unless `ops up` has already run without it, which makes the migration irreversible"))
	}
	phases, unreachableErr := a.phases(ctx, s)
	if finishing(phases) { // unreachable machines are checked later by ops up
		return errors.New("no changes were made: " + howToFinish(s))
	}
	migrating := func(p kafka.Phase) bool { return p != kafka.InZooKeeper }
	earlier, _ := s.Project.Runs(s.Name).Runs()
	lastRunDone := len(earlier) > 0 && earlier[0].Outcome == runlog.Done // otherwise an earlier rollback may be incomplete
	if unreachableErr == nil && lastRunDone && s.Config.KafkaSpec().Phase() == kafka.InZooKeeper && !slices.ContainsFunc(slices.Collect(maps.Values(phases)), migrating) {
		fmt.Fprintln(a.Console.Out, "nothing to roll back: the cluster is in ZooKeeper mode")
		return nil
	}
	if err := s.Resolve(ctx, catalog.UsedSecrets(s.Config)); err != nil {
		return err
	}
	file := s.Project.StackFile(s.Name)
	was, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if s.Config.KafkaSpec().Phase() == kafka.Migrated {
		text, err := stackfile.WithMode(was, kafka.ZooKeeper)
		if err != nil {
			return err
		}
		if err := rewrite(file, text); err != nil {
			return err
		}
		a.Console.Note("set kafka.mode: zookeeper in " + app.Relative(file))
		if s, err = a.Open(ctx); err != nil {
			return err
		}
	}
	err = a.LogEngineRun(ctx, s.Stack, func(recorded *drive.Stack) error { return a.up(ctx, s.Using(recorded), yes, true) })
	if runs, _ := s.Project.Runs(s.Name).Runs(); err != nil && len(runs) > 0 && runs[0].Changed == (runlog.Changed{}) {
		a.Console.Note("no changes were made; restored the original " + app.Relative(file))
		return errors.Join(err, rewrite(file, was))
	}
	return err
}

// rewrite replaces a file atomically, preserving its permissions.
func rewrite(file string, text []byte) error {
	return renameio.WriteFile(file, text, 0o644, renameio.WithExistingPermissions(), renameio.WithTempDir(filepath.Dir(file)))
}
