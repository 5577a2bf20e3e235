package inspect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/containers"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/doctor"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/procedure"
	"weir/provision/message/phrase"
	"weir/provision/preflight"
	"weir/provision/remote"
)

func (a commands) doctorCommand() *cobra.Command {
	var format *app.Format
	c := &cobra.Command{
		Use:   "doctor",
		Short: "Diagnose problems with this host, the stack, the machines and the brokers",
		Long: `Check this host, the stack, and the connections to each machine and to the brokers, and run the
read-only checks of "ops verify". Problems are listed in the order in which to fix them, each with a
suggested fix. A machine whose service fails also gets the checks of "ops preflight", and its
files are compared as by "ops drift". In a secured cluster, it also lists the requests that were
denied in the last hour, and the lines of the stack file that would allow them.

This command makes no changes and works even when other commands fail. It exits with 0 if no
problems are found, and with 10 otherwise.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			r := a.diagnose(c.Context())
			err := a.Show(*format, r, func(w io.Writer, style table.Style) error { return doctor.Write(w, r, style) })
			if err == nil && !r.Well {
				err = exit.Unhealthy
			} else if *format == app.Table && r.Passed("stack", "config") {
				a.Console.Note("to also check the files, users and connectors for manual changes, run `ops drift`")
			}
			return err
		},
	}
	format = app.OutputFlag(c)
	return c
}

// editsHint is the next step if the checkout has unapplied edits.
const editsHint = "review them with `ops preview`; the next update applies them, and a repair ignores them"

// diagnose runs the checks in order and records those that have to be skipped.
func (a commands) diagnose(ctx context.Context) doctor.Report {
	var r doctor.Report
	cluster, explain, err := a.loadCluster(ctx, &r)
	if err != nil {
		r.Skip("machine", "all", "cannot determine the machines: "+err.Error())
		r.Skip("cluster", "brokers", "cannot determine the broker addresses")
		return r.Conclude()
	}
	made := ""
	if explain != nil { // the SSH keys are generated along with the containers
		made = "to generate it, run `ops up --stack " + a.Stack + "`"
	}
	if r.UnappliedEdits = a.UnappliedEdits(ctx); len(r.UnappliedEdits) > 0 {
		r.Advise("stack", "edits", app.DescribeEdits(r.UnappliedEdits), editsHint)
	}
	r.Files(cluster, made)
	run := a.RunInProgress()
	if run != "" {
		r.Advise("stack", "run", run, a.RunHint())
	} else if logs, _, err := a.RunLogs(); err == nil && app.UnfinishedCommand(logs) == "down" {
		r.Advise("stack", "run", "the last `ops down` did not finish", "run `ops up` to restore the cluster, or `ops down` to finish removing it")
		r.RequireUpdate()
	}
	s, err := opsconn.Open(ctx, cluster, a.Connection())
	if !r.Check("cluster", "description", err, phrase.Count(len(cluster.Machines), "machine"), "fix the stack file or the inventory") {
		return r.Conclude()
	}
	defer s.Close()
	r.Machines(ctx, s, s.Cluster.Machines, explain)
	r.Tunnels(ctx, s)
	if run == "" { // a run in progress may still be creating its machines
		a.checkAddedMachines(ctx, &r, cluster, explain)
	}
	a.diagnoseCluster(ctx, &r, s, run != "")
	return r.Conclude()
}

// doctorGrace allows for a leader election, or for a controller that lags for a moment.
const doctorGrace = 3 * time.Second

// diagnoseCluster runs the read-only checks of ops verify, and lists the causes of their findings before the rest.
func (a commands) diagnoseCluster(ctx context.Context, r *doctor.Report, s *opsconn.Session, changing bool) {
	var grace time.Duration
	if r.Conclude().Well { // otherwise, waiting cannot change the exit code
		grace = doctorGrace
	}
	var found status.Status
	var checks report.Report
	var update *procedure.Attempt
	unfinished := a.UnfinishedWith(ctx, s, func(f *procedure.Facts) {
		found, checks = verify.Assess(ctx, s, verify.Options{}.With(*f), grace)
		found.AddFacts(f)
		update = f.Update
	})
	if update != nil && !update.Repair {
		r.RequireUpdate()
	}
	r.Mounts(found.Machines)
	r.Preflight(ctx, s, found, checks, func() ([]preflight.Subject, []string, error) {
		return a.preflightSubjects(ctx)
	})
	a.checkQuorum(ctx, r, s, update != nil)
	r.Disks(found) // a full disk can cause all the following problems
	r.Causes(checks)
	if !changing && a.Inventory == "" {
		r.ChangedFiles(ctx, found, a.changedFiles)
	}
	r.DynamicSettings(ctx, s, found)
	r.EmptyDirs(ctx, s, found.Machines)
	r.Cluster(ctx, s, found.Kafka)
	r.CrashLoops(ctx, s, found)
	r.RecentCrashes(ctx, s, found)
	r.Services(found, changing)
	r.Partitions(found)
	r.InternalTopics(ctx, s, found)
	r.Transactions(ctx, s, found.Kafka, a.Console.Now())
	r.Strays(ctx, s, found.Machines)
	r.Maintenance(found.Kafka)
	r.Java(found.Machines)
	r.Unfinished(unfinished)
	r.Remaining(checks, found.Health)
	r.DeniedRequests(ctx, s, found.Machines)
}

// preflightSubjects returns the stack file's requirements for the machines, and the checks that it disables.
func (a commands) preflightSubjects(ctx context.Context) (subjects []preflight.Subject, skip []string, err error) {
	if a.Inventory != "" {
		return nil, nil, errors.New("an inventory does not list them")
	}
	p, err := a.Project()
	if err != nil {
		return nil, nil, err
	}
	config, err := a.DeclaredConfig(ctx, p)
	if err != nil {
		return nil, nil, errors.New("the stack file is invalid, or does not declare the machines")
	}
	subjects, err = catalog.Subjects(config, p.Root)
	return subjects, config.OS.SkipChecks, err
}

// loadCluster returns the cluster description from the inventory file, the stack's state or the stack file, in
// that order of preference.
func (a commands) loadCluster(ctx context.Context, r *doctor.Report) (c inventory.Cluster, explain func(context.Context, string) string, err error) {
	if a.Inventory != "" {
		c, err = app.ReadInventory(a.Inventory)
		r.Check("stack", "inventory", err, a.Inventory, "generate an inventory by running `ops stack inventory` on a host that has the stack")
		return c, nil, err
	}
	p, err := a.Project()
	if !r.Check("computer", "project", err, p.Root, "change to the directory that contains Pulumi.yaml, or set WEIR_ROOT to that directory") {
		return c, nil, err
	}
	s := a.programs(r, p)
	config, err := a.ReadConfig(p)
	if errors.As(err, new(*drive.ComponentError)) {
		c, err = a.Cluster(ctx)
		r.Check("stack", "state", err, "readable", "run pulumi up")
		return c, nil, err
	}
	if !r.Check("stack", "config", err, p.StackFile(a.Stack), a.configHint(p)) {
		if deployed, err := a.Cluster(ctx); err == nil { // an invalid edit must not hide an outage
			return deployed, nil, nil
		}
		return c, nil, err
	}
	if s != nil {
		if _, err := app.WithLogins(ctx, s, config); err != nil { // continue with the secrets of the last update
			r.Check("stack", "secret references", err, "", "fix the source or the reference in the stack file (docs/ssh.md#secret-references)")
		}
		s = app.WithHostKeys(s, config)
	}
	var sealed *drive.DecryptError
	if s != nil && errors.As(s.CheckSecrets(ctx), &sealed) {
		r.Check("stack", "secrets", sealed, "", sealed.Fix())
	}
	explain = a.containers(ctx, r, config)
	c = catalog.Inventory(config, p.Root)
	up, known := a.stateOf(ctx, r, s)
	for _, m := range a.ReturnedMachines(ctx, p.State(a.Stack).Lost()) {
		r.Check("machines", "left", errors.New(m), "", "run `ops repair`")
	}
	if known {
		c = up
		if c.Kafka != nil {
			c.Kafka.ClusterID = p.ClusterID(a.Stack)
		}
	} else {
		r.RequireUpdate()
	}
	return c, explain, nil
}

// configHint returns the hint for a missing or invalid stack file.
func (a commands) configHint(p drive.Project) string {
	if _, err := os.Stat(p.StackFile(a.Stack)); err == nil {
		return "fix the stack file; see docs/reference/config.md for the available keys"
	}
	if known, _ := p.Resources(a.Stack); known == 0 && a.Stack == app.LocalStack && p.Checkout() {
		return "to create the stack file and deploy the stack, run: make up"
	}
	return p.WriteFile(a.Stack)
}

// programs checks the binaries that ops uploads to machines.
func (a commands) programs(r *doctor.Report, p drive.Project) *drive.Stack {
	jobs := filepath.Join(p.BinDir(), "jobs")
	_, err := os.Stat(jobs)
	r.Check("computer", "jobs", err, jobs, "to build the job binaries, run: make build")
	s, err := a.Engine(p)
	if err != nil {
		r.Check("stack", "state", err, "", "see docs/data.md")
	} else if err := s.CheckPassphrase(); err != nil {
		r.Check("stack", "passphrase", err, "", "see docs/ssh.md#the-passphrase")
	}
	return s
}

// containers checks the container engine if the stack has containers. It returns a function that explains why a
// machine is unreachable.
func (a commands) containers(
	ctx context.Context, r *doctor.Report, config config.Config,
) func(context.Context, string) string {
	made := map[string]bool{}
	first := ""
	for _, m := range config.Machines {
		if m.Container {
			made[m.Name], first = true, m.Name
		}
	}
	if first == "" {
		return nil
	}
	_, err := containers.State(ctx, config.Name, first)
	if !r.Check("computer", "docker", err, "container engine is running", "start or install Docker; in a source checkout, run: make setup") {
		return nil
	}
	if foreign := (*containers.ForeignError)(nil); errors.As(a.CheckOwner(ctx, config.Name), &foreign) {
		r.Check("stack", "containers", fmt.Errorf("%s %s %s", foreign.Kind, foreign.Name, foreign.Reason), "", foreign.Fix)
		return nil
	}
	return func(ctx context.Context, machine string) string {
		state, err := containers.State(ctx, config.Name, machine)
		switch {
		case err != nil || !made[machine] || state == "running":
			return ""
		case state == "paused":
			return "the container is paused; " + remote.Unpause(machine)
		case state == "stopped":
			return "the container is stopped; to start it, run `ops repair`"
		}
		return "the container is " + state + "; to create and start it, run `ops repair`"
	}
}

// stateOf returns the cluster description from the stack's state, if the state is readable.
func (a commands) stateOf(ctx context.Context, r *doctor.Report, s *drive.Stack) (c inventory.Cluster, known bool) {
	up := "run `ops up --stack " + a.Stack + "`"
	switch {
	case s == nil:
		r.Skip("stack", "state", "cannot read the state without the Pulumi engine; using the stack file instead")
		return c, false
	case !s.Exists():
		if _, err := s.Cluster(ctx); errors.Is(err, drive.ErrElsewhere) {
			r.Check("stack", "state", err, "", "see docs/data.md#lost-workstation")
			return c, false
		}
		r.Advise("stack", "state", "the stack has never been deployed; using the stack file instead", up)
		return c, false
	case s.Damaged() != nil:
		r.Check("stack", "state", errors.New("cannot read the state; using the stack file instead"), "", s.RestoreHint())
		return c, false
	}
	c, err := s.Cluster(ctx)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("read state: %w", err)
	}
	return c, r.Check("stack", "state", err, "readable", up)
}

// checkAddedMachines checks the machines that an unfinished update has added to a cluster.
func (a commands) checkAddedMachines(ctx context.Context, r *doctor.Report, c inventory.Cluster, explain func(context.Context, string) string) {
	added, err := a.addedSession(ctx, c)
	if err != nil {
		r.Check("cluster", "description", err, "", "fix the stack file")
		return
	}
	defer added.Close()
	r.Machines(ctx, added.Session, added.Machines, explain)
}

// checkQuorum looks for a lost quorum. If an update is unfinished, the voters can include nodes that only the stack file has.
func (a commands) checkQuorum(ctx context.Context, r *doctor.Report, s *opsconn.Session, unfinished bool) {
	var declared inventory.Cluster
	if unfinished && s.IsKRaft() {
		if all, pending, err := a.PendingSession(ctx); err == nil {
			defer all.Close() // all requests have completed
			s, declared = all, pending
		}
	}
	r.LostQuorum(ctx, s, declared)
}
