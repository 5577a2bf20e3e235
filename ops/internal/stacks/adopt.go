package stacks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cenkalti/backoff/v5"
	"github.com/spf13/cobra"

	"weir/infra/stack/catalog"
	"weir/infra/stack/component/users"
	"weir/infra/stack/config"
	"weir/ops/internal/app"
	"weir/ops/internal/draft"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/up"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/adopt"
	"weir/provision/kafka/client/login"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/network"
	"weir/provision/problem"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
	"weir/provision/zookeeper"
)

// adoptFlags holds the flags of the adopt command.
type adoptFlags struct {
	initFlags
	archive, sha256 string
	yes, dry, users bool
}

func (a commands) adoptCommand() *cobra.Command {
	var f adoptFlags
	c := &cobra.Command{
		Use:   "adopt [NAME]",
		Short: "Bring an existing cluster under weir's management",
		Long: `Adopt an existing Kafka cluster, in ZooKeeper or KRaft mode, that was started manually or by its own
systemd units.

The command first inspects the machines without changing them. It then writes Pulumi.<NAME>.yaml,
which describes the running cluster: node ids, addresses, ports, data directories, version, and
every setting that differs from weir's defaults. It shows the findings, the differences after
adoption and the plan, and prompts for confirmation.

Adoption is a rolling restart with the usual health checks: first ZooKeeper, then Kafka, one machine
at a time. Servers are stopped gracefully and never killed. Data stays in place, and its ownership
changes to the service user.

If the cluster uses anything that weir cannot preserve, the command lists each problem with a fix
and writes nothing. Secrets that are already set, such as weir:sudoPassword, are used to access the
machines. To resume an interrupted adoption, run ops up.`,
		Example: `  ops adopt prod --machine db-1=fams@192.168.1.1 --machine db-2=fams@192.168.1.2 --machine db-3=fams@192.168.1.3 --key ~/.ssh/id_ed25519`,
		Args:    cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 1 {
				a.Stack = args[0]
			}
			return a.adopt(c.Context(), f)
		},
	}
	f.addSSHFlags(c)
	f.addForceFlag(c)
	c.Flags().StringVar(&f.archive, "archive", "", "install Kafka from this Apache archive (HTTPS URL or file) instead of the pinned jars")
	c.Flags().StringVar(&f.sha256, "sha256", "", "SHA-256 checksum of the archive (64 hexadecimal digits)")
	c.Flags().BoolVar(&f.users, "users", false, "import existing users with their ACLs and quotas into the stack file; by default they are left unchanged and unmanaged")
	c.Flags().BoolVarP(&f.yes, "yes", "y", false, "skip the confirmation prompt")
	c.Flags().BoolVar(&f.dry, "dry-run", false, "show the findings and the differences after adoption without writing or changing anything")
	return c
}

func (a commands) adopt(ctx context.Context, f adoptFlags) error {
	p, err := a.NewProject()
	if err != nil {
		return err
	}
	_, declared, err := draft.WithoutCluster(p.StackFile(a.Stack))
	switch {
	case err != nil:
		return err
	case f.dry:
	case declared && !f.force:
		return exit.Usage(hint.Wrap(fmt.Errorf("%s already exists", p.StackFile(a.Stack)),
			"resume an interrupted adoption with `ops up --stack %s`, or pass --force to inspect the machines again and overwrite the file", a.Stack))
	case !f.yes && !a.Console.Interactive:
		return exit.Usage(hint.Wrap(errors.New("adoption restarts every server and requires confirmation, but stdin is not a terminal"),
			"pass --dry-run to inspect the cluster only, or --yes to confirm"))
	}
	d, err := a.draft(ctx, p, f.initFlags)
	if err != nil {
		return err
	}
	found, err := a.discover(ctx, p, &d)
	if err != nil {
		return err
	}
	if found.RunningVersion != "" && strings.Contains(filepath.Base(f.archive), found.RunningVersion) {
		return exit.Usage(hint.Wrap(fmt.Errorf("archive %s contains the Kafka version that is already running", f.archive),
			"pass the archive of Kafka %s, which replaces it during adoption", found.Kafka.Version))
	}
	d.Adopted = &draft.Adopted{Found: found, Archive: fromRoot(p, f.archive), SHA256: f.sha256}
	if f.users {
		d.Adopted.Users = usersOf(found)
	}
	if f.dry {
		a.showFound(found)
		return nil
	}
	if err := a.storeSecrets(ctx, p, found.Kafka.Secrets); err != nil {
		return err
	}
	if err := draft.Write(a.App, p, a.Stack, d, f.force); err != nil {
		return err
	}
	return up.TakeOver(ctx, a.App, f.yes, func() { a.showFound(found) })
}

// usersOf returns the cluster's users except for the super users, which the cluster needs in order to run.
func usersOf(found adopt.Found) map[string]config.User {
	acc := found.Access
	all := users.WithQuotas(users.With(config.Config{}, acc.Rules, acc.Passwords), acc.Quotas).Users
	for _, name := range found.SuperUsers() {
		delete(all, name)
	}
	return all
}

// storeSecrets stores the cluster's secret settings, encrypted, in the stack file.
func (a commands) storeSecrets(ctx context.Context, p drive.Project, settings map[string]string) error {
	if len(settings) == 0 {
		return nil
	}
	s, err := a.Engine(p)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		key := name
		if !catalog.IsComponentSecret(name) {
			key = "kafka." + name
		}
		if err := s.SetSecret(ctx, key, settings[name]); errors.As(err, new(*drive.ReferenceError)) {
			a.Console.Warn(err.Error() + "; make sure that its source has the value that the cluster uses")
		} else if err != nil {
			return err
		}
	}
	return nil
}

// readTimeout bounds the queries to all machines and the cluster, which take a few round trips each.
const readTimeout = time.Minute

// discover inspects the machines and sets each machine's address to the one that its servers use.
func (a commands) discover(ctx context.Context, p drive.Project, d *draft.Draft) (adopt.Found, error) {
	config, err := a.connectionConfig(ctx, p, *d, app.ParseConfig)
	if err != nil {
		return adopt.Found{}, err
	}
	a.WarnOfConfig(config, "")
	hosts := map[string]remote.Host{}
	for _, m := range config.Machines {
		hosts[m.Name] = config.Host(p.Root, m)
	}
	machines, err := a.readWhenStarted(ctx, config.Machines, hosts)
	if err != nil {
		return adopt.Found{}, a.wantsSecret(err)
	}
	found, problems := adopt.Evaluate(machines)
	if len(problems) == 0 {
		problems, err = a.confirmWithRetry(ctx, hosts, &found, adopt.RecentlyStarted(machines))
	}
	if err := errors.Join(err, refusal(problems)); err != nil {
		return found, err
	}
	for i := range d.Machines {
		m := &d.Machines[i]
		if address := found.Addresses[m.Name]; address != "" && address != m.Address {
			m.SSHAddress, m.Address = cmp.Or(m.SSHAddress, m.Address), address
		}
		if b := slices.IndexFunc(found.Kafka.Brokers, func(b kafka.Broker) bool { return b.Machine == m.Name }); b >= 0 {
			m.Rack = found.Kafka.Brokers[b].Rack
		}
	}
	return found, a.detectArchitectures(ctx, d, config, p.Root)
}

// parser is app.ParseConfig or app.ParseUnpinned.
type parser = func(drive.Project, string, []byte) (config.Config, error)

// connectionConfig returns a config that contains only the machines and SSH settings, with any secrets that are
// already set.
func (a commands) connectionConfig(
	ctx context.Context, p drive.Project, d draft.Draft, parse parser,
) (config.Config, error) {
	text, err := d.ReachYAML()
	if err != nil {
		return config.Config{}, err
	}
	others, _, err := draft.WithoutCluster(p.StackFile(a.Stack))
	if err != nil {
		return config.Config{}, err
	}
	return a.loadDraftConfig(ctx, p, append(text, others...), parse)
}

// loadDraftConfig parses and validates a stack file that has not been written yet. It resolves secrets and
// prompts for key passphrases.
func (a commands) loadDraftConfig(
	ctx context.Context, p drive.Project, text []byte, parse parser,
) (config.Config, error) {
	cfg, err := parse(p, a.Stack, text)
	if err != nil {
		return cfg, exit.Usage(fmt.Errorf("invalid stack configuration: %w", err))
	}
	if cfg.Secrets != (config.Secrets{}) {
		s, err := a.Engine(p)
		if err != nil {
			return cfg, err
		}
		if cfg, err = app.WithSecrets(ctx, s, cfg); err != nil {
			return cfg, err
		}
	}
	return cfg, a.Unlock(catalog.Inventory(cfg, p.Root).Machines)
}

// wantsSecret adds a hint on setting the sudo password if err shows that one is needed.
func (a commands) wantsSecret(err error) error {
	if sudo, ok := errors.AsType[*remote.SudoError](err); !ok || sudo.Err != remote.ErrSudoNeedsPassword {
		return err
	}
	return hint.Wrap(err, "set the password with `ops secret set sudoPassword --stack %s`, then try again", a.Stack)
}

// refusal returns an error that lists why the cluster cannot be adopted, or nil if there are no problems.
func refusal(problems problem.List) error {
	if len(problems) == 0 {
		return nil
	}
	return fmt.Errorf("cannot adopt the cluster (no changes were made): %w", problems.Err())
}

// readWhenStarted inspects all machines, first waiting for any server that is still starting to listen.
func (a commands) readWhenStarted(
	ctx context.Context, machines []config.Machine, hosts map[string]remote.Host,
) (found []adopt.Machine, err error) {
	pool := a.Network.Machines()
	reported := false
	err = rollout.Wait(ctx, timeout.Scaled(ctx, rollout.DefaultTimeout), func(ctx context.Context) error {
		ctx, cancel := timeout.Limit(ctx, readTimeout)
		defer cancel()
		if found, err = readAll(ctx, pool, machines, hosts); err != nil {
			return backoff.Permanent(err)
		}
		if starting := adopt.Starting(found); starting != "" {
			return errors.New(starting)
		}
		return nil
	}, func(err error) {
		if !reported {
			a.Console.Note("waiting for the servers to start: " + err.Error())
		}
		reported = true
	})
	return found, err
}

// settleTimeout is how long a cluster whose servers have just started may take to become healthy.
const settleTimeout = 45 * time.Second

// confirmWithRetry is like confirm, but retries for a while if the cluster is still settling.
func (a commands) confirmWithRetry(
	ctx context.Context, hosts map[string]remote.Host, found *adopt.Found, settling bool,
) (problems problem.List, err error) {
	once := func(context.Context) error {
		ctx, cancel := timeout.Limit(ctx, readTimeout)
		defer cancel()
		problems, err = confirm(ctx, a.Network, hosts, found)
		return errors.Join(err, problems.Err())
	}
	if once(ctx) != nil && settling {
		_ = rollout.Wait(ctx, timeout.Scaled(ctx, settleTimeout), once, nil) // problems and err hold the result of the last attempt
	}
	return problems, err
}

// readAll inspects all machines concurrently.
func readAll(
	ctx context.Context, pool remote.Machines, machines []config.Machine, hosts map[string]remote.Host,
) ([]adopt.Machine, error) {
	found, errs := parallel.Try(machines, func(m config.Machine) (adopt.Machine, error) {
		return adopt.Read(ctx, pool.On(hosts[m.Name]), m.Address)
	})
	return found, errors.Join(errs...)
}

// confirm compares the discovered configuration with the running cluster, tunneling through its machines if
// necessary.
func confirm(
	ctx context.Context, n *network.Network, hosts map[string]remote.Host, found *adopt.Found,
) (problem.List, error) {
	pool := n.Machines()
	ensemble := zookeeper.Ensemble{
		Members: found.ZooKeeper.Members, ClientPort: found.ZooKeeper.ClientPort,
		Dialer: func(machine string) remote.Dialer { return pool.On(hosts[machine]) },
	}
	var tunnels []remote.Tunnel
	var machines []login.Machine
	for _, b := range found.Kafka.Brokers {
		machine := pool.On(hosts[b.Machine])
		tunnels, machines = append(tunnels, machine), append(machines, login.Machine{Runner: machine, Config: found.Kafka.WithDefaults().LoginFrom()})
	}
	var dialer remote.Dialer = n.Via(n.Direct(), tunnels...)
	if found.Kafka.WithDefaults().LoginFrom() != "" {
		own := login.NewCustomDialer(dialer, strconv.Itoa(found.Kafka.BaseListener().Port), machines...)
		if problems := own.StoreProblems(ctx); len(problems) > 0 {
			return problems, nil
		}
		dialer = own
	}
	version, _ := kafka.LookUp(found.Kafka.Version) // unknown versions have already been rejected
	admin, err := cluster.NewAdmin(found.Kafka.Bootstrap(), version.In(found.Kafka.Mode), dialer, nil)
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	view, err := admin.View(ctx)
	if err != nil {
		return nil, err
	}
	var members []zookeeper.ProbeResult
	if len(ensemble.Members) > 0 {
		members = ensemble.ProbeAll(ctx)
	}
	problems := found.Confirm(members, view)
	if len(problems) > 0 {
		return problems, nil
	}
	if found.Kafka.Config["authorizer.class.name"] != "" {
		acc, err1, err2, err3 := &found.Access, error(nil), error(nil), error(nil)
		acc.Rules, err1 = admin.Rules(ctx, "")
		acc.Passwords, err2 = admin.Passwords(ctx)
		acc.Quotas, err3 = admin.Quotas(ctx)
		if err := errors.Join(err1, err2, err3); err != nil {
			return nil, err
		}
	}
	live := map[int32]map[string]string{}
	for _, b := range found.Kafka.Brokers {
		reported, err := admin.DynamicOverrides(ctx, b.ID, slices.Concat(found.Kafka.ListenerSettings(), found.Kafka.FileOnlyKeys(b)))
		if err != nil {
			return nil, err
		}
		problems = append(problems, adopt.OverrideProblems(b, reported)...)
		if live[b.ID], err = admin.Settings(ctx, b.ID, version.Dynamic...); err != nil {
			return nil, err
		}
	}
	return slices.Concat(problems, found.MergeDynamic(live)), nil
}
