package stacks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/draft"
	"weir/ops/drive"
	"weir/ops/exit"
)

// initFlags holds the flags of the init command.
type initFlags struct {
	containers         int
	machines           []string
	user, key, known   string
	jump               string
	agent, scan, force bool
	article, demo      bool
	zookeeper, spark   bool
	// noZooKeeper is true if --zookeeper=false was given explicitly. Container stacks use ZooKeeper otherwise.
	noZooKeeper bool
}

func (a commands) initCommand() *cobra.Command {
	var f initFlags
	c := &cobra.Command{
		Use:   "init [NAME]",
		Short: "Write the config of a new stack",
		Long: `init writes Pulumi.<NAME>.yaml for machines of your own, or for containers on this
computer. What is not given by a flag is asked for. On machines of your own it declares
Kafka 4.4 alone, which needs Java 17. Up to five brokers keep the metadata themselves (KRaft);
with more, three controllers do. With --zookeeper it is ZooKeeper and Kafka 3.9.`,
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
			_, declared, err := draft.Besides(p.StackFile(a.Stack))
			if err != nil {
				return err
			}
			if declared && !f.force {
				return exit.Usage(fmt.Errorf("%s exists; edit it, or replace it with --force", p.StackFile(a.Stack)))
			}
			if known, err := p.Resources(a.Stack); !f.force && (known > 0 || err != nil) {
				return exit.Usage(fmt.Errorf("stack %s is here, and has lost its file: bin/ops recover --stack %[1]s writes it again; --force writes a new one", a.Stack))
			}
			f.noZooKeeper = c.Flags().Changed("zookeeper") && !f.zookeeper
			d, err := a.draft(c.Context(), p, f)
			if err != nil {
				return err
			}
			return draft.Write(a.App, p, a.Stack, d, f.force)
		},
	}
	c.Flags().BoolVar(&f.article, "article", false, "set up the article's cluster, to the letter: Kafka 0.8.2.1, user fams, its property files")
	c.Flags().BoolVar(&f.demo, "demo", false, "add a topic, a producer of user behaviour, and a calculator of popular pages; containers and --article have them anyway")
	c.Flags().BoolVar(&f.zookeeper, "zookeeper", false, "have ZooKeeper keep the metadata, with Kafka 3.9; --article has it anyway, and containers unless --zookeeper=false")
	c.Flags().IntVar(&f.containers, "containers", 0, "create this many containers on this computer as machines")
	c.Flags().BoolVar(&f.spark, "spark", false, "add HDFS and Spark, which --demo has count popular pages too")
	f.addSSHFlags(c)
	f.addForceFlag(c)
	return c
}

// addForceFlag adds the --force flag.
func (f *initFlags) addForceFlag(c *cobra.Command) {
	c.Flags().BoolVar(&f.force, "force", false, "replace a config that is there")
}

// maxContainers is more containers than one host can run.
const maxContainers = 50

// draft returns the stack that the flags describe. It prompts for the machines if none were given.
func (a commands) draft(ctx context.Context, p drive.Project, f initFlags) (draft.Draft, error) {
	switch {
	case f.containers < 0 || f.containers > maxContainers:
		return draft.Draft{}, exit.Usage(fmt.Errorf("--containers is %d; write 1 to %d", f.containers, maxContainers))
	case f.spark && f.article:
		return draft.Draft{}, exit.Usage(errors.New("--spark and --article exclude each other: Spark needs Kafka 0.10 at least, and the article's is 0.8.2.1"))
	case f.noZooKeeper && f.article:
		return draft.Draft{}, exit.Usage(errors.New("--article needs ZooKeeper"))
	case f.containers > 0 && len(f.machines) > 0:
		return draft.Draft{}, exit.Usage(errors.New("--containers and --machine exclude each other"))
	case f.containers > 0:
		return draft.Draft{Containers: f.containers, Article: f.article, KRaft: f.spark || f.noZooKeeper, Spark: f.spark}, nil
	}
	if len(f.machines) == 0 {
		if err := a.promptMachines(&f); err != nil {
			return draft.Draft{}, err
		}
	}
	if !f.scan && f.known == "" && !inSSHDir("known_hosts") {
		return draft.Draft{}, exit.Usage(errors.New("the machines' host keys are not known: there is no ~/.ssh/known_hosts; " +
			"add --scan, which asks the machines and shows the fingerprints to compare, or --known-hosts FILE"))
	}
	f.key, f.known = fromRoot(p, f.key), fromRoot(p, f.known)
	d := draft.Draft{SSH: sshFlags(f, localUser()), Article: f.article, Demo: f.demo, KRaft: !f.zookeeper, Spark: f.spark}
	for i, text := range f.machines {
		d.Machines = append(d.Machines, machineFlag(i, a.Stack, text))
	}
	if f.scan {
		return d, a.pin(ctx, &d)
	}
	return d, nil
}

func (a commands) promptMachines(f *initFlags) error {
	if !a.Console.Interactive {
		return exit.Usage(errors.New("name the machines: --machine name=address, once each"))
	}
	input, err := a.Console.Ask("The machines' addresses, separated by spaces:")
	if err != nil {
		return err
	}
	f.machines = strings.Fields(strings.ReplaceAll(input, ",", " "))
	if len(f.machines) == 0 {
		return exit.Usage(errors.New("a stack needs at least one machine"))
	}
	if f.user == "" {
		if f.user, err = a.Console.Ask("Who logs in there (" + localUser() + "):"); err != nil {
			return err
		}
	}
	if f.key == "" && !f.agent {
		f.key, err = a.Console.Ask("The private key to log in with (" + cmp.Or(defaultKey(), "the SSH agent") + "):")
	}
	return err
}
