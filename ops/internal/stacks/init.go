package stacks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/components"
	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/draft"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/provision/message/hint"
)

// initFlags holds the flags of the init command.
type initFlags struct {
	containers         int
	machines           []string
	user, key, known   string
	jump               string
	agent, scan, force bool
	article, demo      bool
	zookeeper          bool
	with               app.ComponentFlags
	// noDemo is true if --demo=false was given explicitly.
	noDemo bool
	// noZooKeeper is true if --zookeeper=false was given explicitly. Container stacks use ZooKeeper otherwise.
	noZooKeeper bool
}

func (a commands) initCommand() *cobra.Command {
	var f initFlags
	c := &cobra.Command{
		Use:   "init [NAME]",
		Short: "Create the stack file for a new cluster",
		Long: `Create Pulumi.<NAME>.yaml for your own machines, or for containers on this host. The command prompts
for values that are not given as flags.

It logs in to each machine whose host key is known, to detect its CPU architecture. If the machine is
behind NAT or a forwarded port, the given address becomes its sshAddress, and its local address
becomes its address.

On your own machines, the default is Kafka 4.4 in KRaft mode, which requires Java 17. Clusters with
up to five brokers run in combined mode, and larger ones get three dedicated controllers. With
--zookeeper, the stack uses Kafka 3.9 and ZooKeeper instead.`,
		Example: `  ops init forum --article --machine 192.168.1.1 --machine 192.168.1.2 --machine 192.168.1.3 --user fams
  ops init lab --machine db-1=10.0.0.1 --user admin --key ~/.ssh/lab --scan
  ops init local --containers 3`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 1 {
				a.Stack = args[0]
			}
			p, err := a.NewProject()
			if err != nil {
				return err
			}
			_, declared, err := draft.WithoutCluster(p.StackFile(a.Stack))
			if err != nil {
				return err
			}
			if declared && !f.force {
				return exit.Usage(hint.Wrap(fmt.Errorf("%s already exists", p.StackFile(a.Stack)),
					"edit the file, or pass --force to overwrite it"))
			}
			if known, err := p.Resources(a.Stack); !f.force && (known > 0 || err != nil) {
				return exit.Usage(hint.Wrap(fmt.Errorf("stack %s already exists, but its stack file is missing", a.Stack),
					"restore the file with `ops stack recover --stack %s`, or pass --force to create a new one", a.Stack))
			}
			f.noDemo = c.Flags().Changed("demo") && !f.demo
			f.noZooKeeper = c.Flags().Changed("zookeeper") && !f.zookeeper
			d, err := a.draft(c.Context(), p, f)
			if err != nil {
				return err
			}
			if err := a.inspectMachines(c.Context(), p, &d); c.Context().Err() != nil {
				return c.Context().Err()
			} else if err != nil {
				a.Console.Warn("cannot detect the CPU architecture and the local address, so check them with `ops preflight`: " + err.Error())
			}
			return draft.Write(a.App, p, a.Stack, d, f.force)
		},
	}
	c.Flags().BoolVar(&f.article, "article", false, "reproduce the article's cluster exactly: Kafka 0.8.2.1, user fams and the original properties files")
	c.Flags().BoolVar(&f.demo, "demo", false, "add a demo topic, a user behavior producer and a page popularity calculator; implied by --article, and by --containers unless set to false")
	c.Flags().BoolVar(&f.zookeeper, "zookeeper", false, "use Kafka 3.9 with ZooKeeper instead of KRaft; implied by --article, and by --containers unless set to false")
	c.Flags().IntVar(&f.containers, "containers", 0, "number of containers to create on this host and use as machines")
	f.with = app.ComponentFlags{}
	for _, one := range components.All() {
		if one.Preset != nil && one.Preset.Usage != "" {
			f.with.Add(c.Flags(), one.Name, one.Preset.Usage)
		}
	}
	f.addSSHFlags(c)
	f.addForceFlag(c)
	return c
}

// addForceFlag adds the --force flag.
func (f *initFlags) addForceFlag(c *cobra.Command) {
	c.Flags().BoolVar(&f.force, "force", false, "overwrite an existing stack file")
}

// maxContainers is more containers than one host can run.
const maxContainers = 50

// draft returns the stack that the flags describe. It prompts for the machines if none were given.
func (a commands) draft(ctx context.Context, p drive.Project, f initFlags) (draft.Draft, error) {
	with := slices.DeleteFunc(components.All(), func(c descriptor.Component) bool { return !slices.Contains(f.with.Names(), c.Name) })
	switch {
	case f.containers < 0 || f.containers > maxContainers:
		return draft.Draft{}, exit.Usage(fmt.Errorf("--containers must be between 1 and %[2]d, got %[1]d", f.containers, maxContainers))
	case len(with) > 0 && f.article:
		return draft.Draft{}, exit.Usage(fmt.Errorf("--%s and --article cannot be combined: %s requires Kafka %s or later, but the article uses 0.8.2.1",
			with[0].Name, with[0].Title, with[0].Preset.OldestKafka))
	case f.noZooKeeper && f.article:
		return draft.Draft{}, exit.Usage(errors.New("--article requires ZooKeeper"))
	case f.containers > 0 && len(f.machines) > 0:
		return draft.Draft{}, exit.Usage(errors.New("--containers and --machine cannot be combined"))
	case f.containers > 0:
		return draft.Draft{Containers: f.containers, Article: f.article, NoDemo: f.noDemo, KRaft: len(with) > 0 || f.noZooKeeper, With: f.with.Names()}, nil
	}
	if len(f.machines) == 0 {
		if err := a.promptMachines(&f); err != nil {
			return draft.Draft{}, err
		}
	}
	if !f.scan && f.known == "" && !inSSHDir("known_hosts") {
		return draft.Draft{}, exit.Usage(hint.Wrap(errors.New("cannot verify host keys because ~/.ssh/known_hosts does not exist"),
			"pass --scan to fetch the keys and review their fingerprints, or pass --known-hosts FILE"))
	}
	f.key, f.known = fromRoot(p, f.key), fromRoot(p, f.known)
	d := draft.Draft{SSH: sshFlags(f, localUser()), Article: f.article, Demo: f.demo, KRaft: !f.zookeeper, With: f.with.Names()}
	for i, text := range f.machines {
		d.Machines = append(d.Machines, machineFlag(i, a.Stack, text))
	}
	forwarded := markForwarded(d.Machines)
	if f.scan {
		if err := a.pin(ctx, p, &d); err != nil {
			return d, err
		}
	}
	err := a.resolveForwarded(ctx, p, &d, forwarded)
	return d, err
}

func (a commands) promptMachines(f *initFlags) error {
	if !a.Console.Interactive {
		return exit.Usage(hint.Wrap(errors.New("no machines specified"), "pass --machine name=address for each machine"))
	}
	input, err := a.Console.Prompt("Machine addresses, separated by spaces:")
	if err != nil {
		return err
	}
	f.machines = strings.Fields(strings.ReplaceAll(input, ",", " "))
	if len(f.machines) == 0 {
		return exit.Usage(errors.New("at least one machine is required"))
	}
	if f.user == "" {
		if f.user, err = a.Console.Prompt("SSH user (" + localUser() + "):"); err != nil {
			return err
		}
	}
	if f.key == "" && !f.agent {
		f.key, err = a.Console.Prompt("SSH private key (" + cmp.Or(defaultKey(), "use the SSH agent") + "):")
	}
	return err
}
