package stacks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"weir/infra/stack/catalog"
	kafkacomponent "weir/infra/stack/component/kafka"
	"weir/infra/stack/component/topics"
	"weir/infra/stack/component/users"
	"weir/infra/stack/config"
	"weir/infra/stack/export"
	"weir/infra/stack/recovery"
	"weir/infra/stack/survey"
	"weir/ops/internal/app"
	"weir/ops/internal/draft"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/verify"
	"weir/ops/internal/opsconn"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// recoverFlags holds the flags of the recover command.
type recoverFlags struct {
	initFlags
	lost []string
}

func (a commands) recoverCommand() *cobra.Command {
	var f recoverFlags
	c := &cobra.Command{
		Use:   "recover [NAME]",
		Short: "Recreate a lost stack file",
		Long: `Recreate a lost stack file. If the stack's state still exists, the file is restored from the last
successful update, without comments, and no machine is contacted.

If the state is lost too, the command reads the files that weir installed on the running machines
and queries the brokers for the topics. It then writes Pulumi.<NAME>.yaml with the ids, addresses,
ports, directories, settings, topics and jobs, omitting default values. The machines are not
changed. Afterwards, run ops up to rebuild the state. That adopts the topics, because only the lost
state recorded which ones this stack had created.

Pass --machine for every machine in the cluster; the names are read from the machines. For a machine
that is permanently lost, pass --lost with the address that the other machines use for it.

An existing stack file or state is never overwritten. SSH passwords and keys cannot be recovered
from the machines; set them with ops secret set before or after the recovery.`,
		Example: `  ops stack recover prod --machine 192.168.1.1 --machine 192.168.1.2 --machine 192.168.1.3 --user admin`,
		Args:    cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 1 {
				a.Stack = args[0]
			}
			return a.recover(c.Context(), f)
		},
	}
	f.addSSHFlags(c)
	c.Flags().StringArrayVar(&f.lost, "lost", nil, "permanently lost machine in the form name=address; can be repeated")
	return c
}

func (a commands) recover(ctx context.Context, f recoverFlags) error {
	p, err := a.NewProject()
	if err != nil {
		return err
	}
	if restored, err := a.fromState(ctx, p); restored || err != nil {
		return err
	}
	lost, err := lostMachines(f.lost)
	if err != nil {
		return err
	}
	if len(f.machines) == 0 { // prompt here rather than in draft, to know which names the user typed
		if err := a.promptMachines(&f.initFlags); err != nil {
			return err
		}
	}
	d, err := a.draft(ctx, p, f.initFlags)
	if err != nil {
		return err
	}
	ctx, cancel := timeout.Within(ctx, readTimeout)
	defer cancel()
	remains, err := a.readMachines(ctx, p, d, f.machines)
	if err != nil {
		return err
	}
	found, problems := recovery.Recover(remains, lost)
	if err := problems.Err(); err != nil {
		return fmt.Errorf("cannot recover the stack file from these machines: %w", err)
	}
	d.SetRecovered(found)
	if err := a.storeSecrets(ctx, p, found.Secrets); err != nil {
		return err
	}
	clusterID, err := a.addLiveState(ctx, p, d, &found)
	if err != nil {
		return err
	}
	d.Recovered = &found.Config
	if err := draft.Write(a.App, p, a.Stack, d, false); err != nil {
		return err
	}
	if clusterID != "" {
		if err := p.KeepClusterID(a.Stack, clusterID); err != nil {
			return err
		}
	}
	return a.showRecovered(p, found)
}

// fromState restores the stack file from the stack's state, without contacting the machines.
// It fails if the file already exists.
func (a commands) fromState(ctx context.Context, p drive.Project) (written bool, err error) {
	if err := drive.CheckName(a.Stack); err != nil {
		return false, exit.Usage(err)
	}
	if err := p.CheckStackFileCluster(a.Stack); err != nil {
		return false, exit.Usage(err)
	}
	file := p.StackFile(a.Stack)
	_, declared, err := draft.WithoutCluster(file)
	if err != nil {
		return false, err
	}
	if declared {
		return false, exit.Usage(hint.Wrap(fmt.Errorf("%s already exists and will not be overwritten", file),
			"to rebuild the state from the machines, run `ops up --stack %s`; to compare stack files, recover under another name", a.Stack))
	}
	return draft.Restore(ctx, a.App, p)
}

// lostMachines parses --lost values of the form name=address.
func lostMachines(texts []string) ([]config.Machine, error) {
	var all []config.Machine
	for _, text := range texts {
		name, address, ok := strings.Cut(text, "=")
		if !ok || name == "" || address == "" {
			return nil, exit.Usage(hint.Wrap(fmt.Errorf("invalid value %q for --lost: expected name=address", text),
				"use the machine's former name, or choose a new one if you do not know it"))
		}
		all = append(all, config.Machine{Name: name, Address: address})
	}
	return all, nil
}

// readMachines reads the files that weir wrote on each machine. typed holds the machines as given on the
// command line.
func (a commands) readMachines(
	ctx context.Context, p drive.Project, d draft.Draft, typed []string,
) ([]survey.Remains, error) {
	config, err := a.connectionConfig(ctx, p, d, app.ParseConfig)
	if err != nil {
		return nil, err
	}
	a.WarnOfConfig(config, "")
	pool := a.Network.Machines()
	all, errs := make([]survey.Remains, len(config.Machines)), make([]error, len(config.Machines))
	var wg sync.WaitGroup
	for i, m := range config.Machines {
		all[i].Address = d.Machines[i].Address
		if strings.Contains(typed[i], "=") {
			all[i].Name = m.Name
		}
		h := config.Host(p.Root, m)
		h.Name = cmp.Or(all[i].Name, m.Address) // the machine's name may not be known yet
		wg.Go(func() { all[i].Written, errs[i] = machine.ReadWritten(ctx, pool.On(h)) })
	}
	wg.Wait()
	err = errors.Join(errs...)
	if _, unreachable := errors.AsType[*remote.UnreachableError](err); unreachable {
		err = hint.Wrap(err,
			"no file was written; if a machine is permanently lost, pass it with --lost NAME=ADDRESS instead of --machine")
	}
	if sudo, ok := errors.AsType[*remote.SudoError](err); ok && sudo.Err == remote.ErrSudoNeedsPassword {
		err = hint.Wrap(err, "set the password with `ops secret set sudoPassword --stack %s`", a.Stack)
	}
	return all, err
}

// addLiveState adds the topics, users and IDs of lost brokers, which only the running cluster knows.
func (a commands) addLiveState(
	ctx context.Context, p drive.Project, d draft.Draft, found *survey.Recovered,
) (clusterID string, err error) {
	if found.Config.Kafka == nil {
		return "", nil
	}
	live, err := a.queryLiveState(ctx, p, d)
	if err != nil {
		return "", hint.Wrap(fmt.Errorf("cannot read the topics from the brokers: %w", err), "check that the brokers are running")
	}
	kafkacomponent.AssignLostBrokerIDs(found, live.view)
	var missing []string
	found.Config, missing = topics.With(found.Config, live.topics)
	found.Config = users.WithQuotas(users.With(found.Config, live.rules, live.passwords), live.quotas)
	export.Simplify(found, live.groups)
	for _, name := range missing {
		found.Notes = append(found.Notes, fmt.Sprintf("topic %s is required by a job but does not exist; the next `ops up` will create it", name))
	}
	return live.view.ClusterID, nil
}

// liveState holds the information that is available only from the brokers.
type liveState struct {
	view      cluster.View
	topics    []kafka.Topic
	groups    []string
	rules     []access.Rule
	passwords map[string][]string
	quotas    []access.Limits
}

// queryLiveState fetches the cluster metadata, topics and users from the brokers.
func (a commands) queryLiveState(ctx context.Context, p drive.Project, d draft.Draft) (live liveState, err error) {
	servers := *d.Recovered
	servers.Jobs, d.Recovered = nil, &servers
	text, err := d.YAML(a.Stack)
	if err != nil {
		return live, err
	}
	others, _, err := draft.WithoutCluster(p.StackFile(a.Stack))
	if err != nil {
		return live, err
	}
	config, err := a.loadDraftConfig(ctx, p, append(text, others...), app.ParseUnpinned) // a lost machine has no host key to pin
	if err != nil {
		return live, err
	}
	session, err := opsconn.Open(ctx, catalog.Inventory(config, p.Root), a.Connection())
	if err != nil {
		return live, err
	}
	defer session.Close()
	admin, err := session.KafkaAdmin(kafka.VersionOrDefault(config.Kafka.Version))
	if err != nil {
		return live, err
	}
	defer admin.Close()
	return readLiveState(ctx, session, admin, session.Cluster.Kafka.Closed())
}

// readLiveState reads the cluster metadata, the topics that are not internal and, if withUsers is true, the users.
func readLiveState(ctx context.Context, s *opsconn.Session, admin *cluster.Admin, withUsers bool) (live liveState, err error) {
	if live.view, err = admin.View(ctx); err != nil {
		return live, err
	}
	var names []string
	for _, partition := range live.view.Partitions {
		if !internaltopic.Reserved(partition.Topic) && partition.Topic != verify.ProbeTopic {
			names = append(names, partition.Topic)
		}
	}
	if slices.ContainsFunc(names, access.IsStreamsTopic) {
		groups, _ := s.Groups(ctx, live.view).List(ctx) // Kafka 0.8 cannot list groups, and a note names the topics without a known group
		for _, g := range groups {
			live.groups = append(live.groups, g.Name)
		}
	}
	if live.topics, err = admin.Topics(ctx, slices.Compact(names)...); err != nil || !withUsers {
		return live, err
	}
	if live.rules, err = admin.Rules(ctx, ""); err != nil {
		return live, err
	}
	if live.passwords, err = admin.Passwords(ctx); err != nil {
		return live, err
	}
	live.quotas, err = admin.Quotas(ctx)
	return live, err
}
