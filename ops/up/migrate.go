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

	"weir/infra/stack"
	"weir/ops/app"
	"weir/ops/drive"
	"weir/ops/exit"
	"weir/ops/ui/table"
	"weir/provision/kafka"
	"weir/provision/kafka/migration"
	"weir/provision/kafka/rolling"
	"weir/provision/runlog"
)

func (a commands) migrateCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "migrate",
		Short: "Show the progress of a migration from ZooKeeper to KRaft, or roll it back",
		Long: `A cluster is migrated by its stack file: with kafka.mode: kraft, and the section zookeeper
left as it is, ops up migrates it to KRaft while it serves. This can be rolled back. Without the
section, ops up finishes the migration, which cannot be undone, and asks first.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return a.migrationStatus(c.Context()) },
	}
	c.AddCommand(&cobra.Command{
		Use: "status", Short: "Show the phase of each machine, and the next command", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return a.migrationStatus(c.Context()) },
	}, a.rollbackCommand())
	return c
}

func (a commands) rollbackCommand() *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use:   "rollback",
		Short: "Roll the migration back to ZooKeeper",
		Long: `rollback writes kafka.mode: zookeeper into the stack file, and runs ops up. The cluster
serves meanwhile. It works as long as the section zookeeper was not taken out.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return a.rollBack(c.Context(), yes) },
	}
	c.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	return c
}

// migrationStatus prints each machine's migration phase and the next command to run.
func (a commands) migrationStatus(ctx context.Context) error {
	s, err := a.Open()
	if err != nil {
		return err
	}
	if s.Config.Kafka == nil {
		return exit.Usage(errors.New("the stack has no brokers"))
	}
	if s.Config.KafkaSpec().HasDedicated() {
		fmt.Fprintln(a.Console.Out, "dedicated controllers keep the metadata: there is nothing to migrate")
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
			text = "in KRaft; other machines cannot go back to ZooKeeper"
		}
		t.Row(name, text)
	}
	if _, err := t.WriteTo(a.Console.Out); err != nil {
		return err
	}
	if run := a.RunInProgress(); run != "" {
		fmt.Fprintln(a.Console.Out, a.ExpandCommands(run+"; bin/ops runs show last shows how far it is"))
		return unreachableErr
	}
	fmt.Fprintln(a.Console.Out, a.ExpandCommands(nextStep(s, phases)))
	return unreachableErr
}

// phases returns the migration phases of the reachable machines, and an error for the unreachable ones.
func (a commands) phases(ctx context.Context, s *app.Opened) (map[string]kafka.Phase, error) {
	session, err := a.Session(ctx)
	if err != nil {
		return nil, err
	}
	defer session.Close() //nolint:errcheck // read-only; a close error is harmless
	m := migration.Migration{Spec: s.Config.KafkaSpec().WithDefaults(), Roll: rolling.Roll{Brokers: session.Cluster.Kafka.Brokers, Disks: session.BrokerDisks()}}
	return m.Phases(ctx)
}

// finishing reports whether any machine has entered the final, irreversible phase.
func finishing(phases map[string]kafka.Phase) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(phases)), func(p kafka.Phase) bool { return p > kafka.Migrated })
}

// howToFinish returns instructions for completing the final phase.
func howToFinish(s *app.Opened) string {
	return fmt.Sprintf("it cannot be rolled back to ZooKeeper any more; to continue: take the section zookeeper out of %s where it is there, and run bin/ops up --stack %s --yes-finish",
		app.Relative(s.Project.StackFile(s.Name)), s.Name)
}

// nextStep returns the next command to run, based on the machines' phases.
func nextStep(s *app.Opened, phases map[string]kafka.Phase) string {
	declared := s.Config.KafkaSpec().Phase()
	if slices.ContainsFunc(slices.Collect(maps.Values(phases)), func(p kafka.Phase) bool { return p != declared }) {
		if declared == kafka.Migrated && !slices.ContainsFunc(slices.Collect(maps.Values(phases)), func(p kafka.Phase) bool { return p != kafka.InZooKeeper }) {
			return "the stack file asks for KRaft, and nothing was done yet; to begin: bin/ops up --stack " + s.Name
		}
		if finishing(phases) {
			return "the migration is not finished; " + howToFinish(s)
		}
		return "the migration is not finished; to continue: bin/ops up --stack " + s.Name
	}
	switch file := app.Relative(s.Project.StackFile(s.Name)); declared {
	case kafka.InZooKeeper:
		return "to migrate: write kafka.mode: kraft into " + file + ", leave the section zookeeper there, and run bin/ops up --stack " + s.Name
	case kafka.Migrated:
		return howToFinishOrRollBack(s)
	}
	return "the brokers keep the metadata: there is nothing to migrate"
}

// howToFinishOrRollBack returns instructions for finalizing or rolling back a migration.
func howToFinishOrRollBack(s *app.Opened) string {
	return fmt.Sprintf("to finish, which cannot be undone: take the section zookeeper out of %s, and run bin/ops up --stack %s; to roll back: bin/ops migrate rollback --stack %[2]s",
		app.Relative(s.Project.StackFile(s.Name)), s.Name)
}

// noteMigration reminds the user after ops up that the migration can be finalized or rolled back.
func (a commands) noteMigration(s *app.Opened) {
	if s.Config.Kafka != nil && s.Config.KafkaSpec().Phase() == kafka.Migrated {
		a.Console.Note("the cluster runs " + kafka.Migrated.String() + ", and may stay so; " + howToFinishOrRollBack(s))
	}
}

// rollBack sets the mode back to ZooKeeper in the stack file and runs ops up. If the run fails without changing
// anything, it restores the file.
func (a commands) rollBack(ctx context.Context, yes bool) error {
	s, err := a.Open()
	if err != nil {
		return err
	}
	if s.Config.Kafka == nil || s.Config.ZooKeeper == nil {
		return exit.Usage(errors.New("the stack has no section zookeeper: a migration cannot be rolled back once ops up has run without it; where it has not run, put the section back"))
	}
	phases, unreachableErr := a.phases(ctx, s)
	if finishing(phases) { // unreachable machines are checked later by ops up
		return errors.New("nothing was changed: " + howToFinish(s))
	}
	migrating := func(p kafka.Phase) bool { return p != kafka.InZooKeeper }
	earlier, _ := s.Project.Runs(s.Name).Runs()
	lastRunDone := len(earlier) > 0 && earlier[0].Outcome == runlog.Done // otherwise an earlier rollback may be incomplete
	if unreachableErr == nil && lastRunDone && s.Config.KafkaSpec().Phase() == kafka.InZooKeeper && !slices.ContainsFunc(slices.Collect(maps.Values(phases)), migrating) {
		fmt.Fprintln(a.Console.Out, "the cluster keeps its metadata in ZooKeeper: there is nothing to roll back")
		return nil
	}
	file := s.Project.StackFile(s.Name)
	was, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if s.Config.KafkaSpec().Phase() == kafka.Migrated {
		text, err := stack.WithMode(was, kafka.ZooKeeper)
		if err != nil {
			return err
		}
		if err := rewrite(file, text); err != nil {
			return err
		}
		a.Console.Note(app.Relative(file) + " says kafka.mode: zookeeper now")
		if s, err = a.Open(); err != nil {
			return err
		}
	}
	err = a.LogEngineRun(ctx, s.Stack, func(recorded *drive.Stack) error { return a.up(ctx, s.Using(recorded), yes, true) })
	if runs, _ := s.Project.Runs(s.Name).Runs(); err != nil && len(runs) > 0 && runs[0].Changed == (runlog.Changed{}) {
		a.Console.Note("nothing was changed, and " + app.Relative(file) + " is as it was")
		return errors.Join(err, rewrite(file, was))
	}
	return err
}

// rewrite replaces a file atomically, preserving its permissions.
func rewrite(file string, text []byte) error {
	return renameio.WriteFile(file, text, 0o644, renameio.WithExistingPermissions(), renameio.WithTempDir(filepath.Dir(file)))
}
