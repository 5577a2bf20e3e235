package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// Nodes formats the directories of either the brokers or the dedicated controllers of a KRaft cluster.
type Nodes struct {
	Admin *cluster.Admin
	// IDs holds the node IDs, and Disks the data directories, by machine.
	IDs   map[string]int32
	Disks map[string]Disk
	Formatting
}

// Formatting configures how nodes are formatted.
type Formatting struct {
	// Formats holds the format parameters of each machine. If it is nil, nothing is formatted.
	Formats map[string]Format
	// Random is the source of randomness for a new cluster's ID.
	Random io.Reader
	// ClusterID, if set, returns the ID of a cluster that predates its controllers, as in a migration.
	ClusterID func(ctx context.Context) (string, error)
	// Formatted, if set, is called for each directory that is formatted.
	Formatted func(machine, dir, cluster string)
}

// StaticQuorum reports whether the properties list all voters; see [kafka.VotersKey].
func (f Formatting) StaticQuorum() bool {
	for _, format := range f.Formats {
		return format.StaticQuorum
	}
	return false
}

// Dirs returns the metadata directories of all nodes, skipping machines that are marked as new in starts.
func (n Nodes) Dirs(ctx context.Context, starts ...rollout.Start) ([]Observation, error) {
	var names []string
	for machine := range n.IDs {
		if !slices.ContainsFunc(starts, func(s rollout.Start) bool { return s.New && s.Machine == machine }) {
			names = append(names, machine)
		}
	}
	slices.Sort(names)
	all, errs := parallel.Try(names, func(name string) (Observation, error) { return n.Disks[name].Observe(ctx, n.IDs[name]) })
	return all, errors.Join(errs...)
}

// voters returns the initial controllers of a new cluster, sorted.
func (n Nodes) voters() []string {
	var all []string
	for _, f := range n.Formats {
		if f.Voter != "" {
			all = append(all, f.Voter)
		}
	}
	slices.Sort(all)
	return all
}

// byRole splits the directories into controllers and broker-only nodes.
func (n Nodes) byRole(dirs []Observation) (controllers, brokers []Observation) {
	for _, d := range dirs {
		if f, known := n.Formats[d.Machine]; known && f.Voter == "" {
			brokers = append(brokers, d)
		} else {
			controllers = append(controllers, d)
		}
	}
	return controllers, brokers
}

// Prepare formats the machines' empty directories after everything has been staged. dirs must cover all nodes.
func (n Nodes) Prepare(ctx context.Context, dirs []Observation, machines []string) error {
	f, err := n.Form(dirs)
	if err != nil {
		return err
	}
	var options []string
	if f.HasMetadata {
		if options, err = n.Join(ctx, dirs, n.initialOptions(f)...); err != nil {
			return err
		}
	}
	unformatted := slices.DeleteFunc(Unformatted(dirs), func(m string) bool { return !slices.Contains(machines, m) })
	if len(unformatted) == 0 {
		return nil
	}
	if f.Cluster == "" {
		if f.Cluster, err = n.newID(ctx); err != nil {
			return err
		}
	}
	if !f.HasMetadata {
		options = n.initialOptions(f)
	}
	return n.Format(ctx, unformatted, f.Cluster, options...)
}

// joining returns the directories of the nodes on the machines. It fails unless each one is either empty or
// belongs to that node of the given cluster.
func (n Nodes) joining(ctx context.Context, cluster string, machines []string) ([]Observation, error) {
	n.IDs = maps.Clone(n.IDs)
	maps.DeleteFunc(n.IDs, func(name string, _ int32) bool { return !slices.Contains(machines, name) })
	dirs, err := n.Dirs(ctx)
	if err != nil {
		return nil, err
	}
	var errs []error
	for _, d := range dirs {
		errs = append(errs, d.Check(), d.CheckNoRecovery())
		if d.Cluster != "" && d.Cluster != cluster {
			errs = append(errs, hint.Wrap(fmt.Errorf("machine %s: %s has data from cluster %s, not %s; nothing was formatted", d.Machine, d.data, remote.Plain(d.Cluster), remote.Plain(cluster)),
				"check the address and the mounted disks; %s", foreignDataHint))
		}
	}
	return dirs, backoff.Permanent(errors.Join(errs...))
}

// PrepareJoining is [Nodes.Prepare] for a running cluster whose voters need not be among these nodes. It returns the
// machines' directories as it found them.
func (n Nodes) PrepareJoining(ctx context.Context, cluster string, machines []string) ([]Observation, error) {
	dirs, err := n.joining(ctx, cluster, machines)
	if err != nil {
		return nil, err
	}
	options, err := n.Join(ctx, dirs, noInitialControllers)
	if err != nil {
		return nil, err
	}
	return dirs, n.Format(ctx, Unformatted(dirs), cluster, options...)
}

// Format formats the machines' empty directories for the given cluster, in parallel.
func (n Nodes) Format(ctx context.Context, machines []string, cluster string, options ...string) error {
	return parallel.Each(machines, func(machine string) error {
		err := backoff.Permanent(n.Disks[machine].Format(ctx, n.Formats[machine], cluster, n.Formats[machine].accepted(options)...))
		if err == nil && n.Formatted != nil {
			n.Formatted(machine, n.Disks[machine].Dir, cluster)
		}
		return err
	})
}

// newID returns the ID to format new controllers with: the existing cluster's ID if there is one, and otherwise
// a new one.
func (n Nodes) newID(ctx context.Context) (string, error) {
	if n.ClusterID != nil {
		return n.ClusterID(ctx)
	}
	return newCluster(n.Random, strings.Join(n.voters(), ","))
}

// Form evaluates the machines' metadata directories. If the cluster predates its controllers, its ID does not
// encode the initial voters, so the directory IDs are checked instead.
func (n Nodes) Form(dirs []Observation) (Formation, error) {
	if controllers, brokers := n.byRole(dirs); len(controllers) == len(n.voters()) {
		if err := CheckControllersLost(controllers, brokers); err != nil {
			return Formation{}, err
		}
	}
	voters := strings.Join(n.voters(), ",")
	if n.ClusterID == nil {
		return form(dirs, voters)
	}
	if lost := slices.IndexFunc(dirs, Observation.Lost); lost >= 0 && !slices.ContainsFunc(dirs, func(d Observation) bool { return d.Records }) {
		return Formation{}, hint.Wrap(fmt.Errorf("machine %s: the controller has lost its metadata, and no other controller has a copy; nothing was formatted", dirs[lost].Machine),
			"remount the disks")
	}
	return formWith(dirs, func(cluster string) bool {
		return !slices.ContainsFunc(dirs, func(d Observation) bool {
			return d.Formatted && d.Directory != firstDirectory(n.seed(cluster), strconv.Itoa(int(d.ID)))
		})
	})
}

// seed returns the string from which the initial directory IDs are derived.
func (n Nodes) seed(cluster string) string {
	if n.ClusterID == nil {
		return cluster
	}
	return cluster + " " + strings.Join(n.voters(), ",")
}

// initialOptions returns the kafka-storage.sh options that format a node either with the initial voters of a
// new cluster, or with none so that it replicates the metadata.
func (n Nodes) initialOptions(f Formation) (options []string) {
	if first := n.firstUser(); first != "" && !f.HasMetadata {
		options = []string{"--add-scram", first}
	}
	if n.StaticQuorum() {
		return options
	}
	if f.HasMetadata {
		return []string{noInitialControllers}
	}
	var all []string
	for _, v := range n.voters() {
		id, _, _ := strings.Cut(v, "@")
		all = append(all, v+":"+firstDirectory(n.seed(f.Cluster), id))
	}
	return append(options, initialControllers, strings.Join(all, ","))
}

func (n Nodes) firstUser() string {
	for _, f := range n.Formats {
		return f.FirstUser
	}
	return ""
}

// featureOptions returns the finalized feature levels as kafka-storage.sh options for joining nodes. It returns
// nil if no broker responds.
func (n Nodes) featureOptions(ctx context.Context) ([]string, error) {
	levels, err := n.Admin.FinalizedLevels(ctx)
	if _, unreachable := errors.AsType[*cluster.UnreachableError](err); unreachable {
		return nil, nil
	}
	if err != nil || levels[kafka.MetadataVersion] == 0 {
		return nil, err
	}
	var options []string
	for _, name := range slices.Sorted(maps.Keys(n.Admin.Version().Levels)) {
		if name != kafka.KRaftVersion {
			options = append(options, fmt.Sprintf("--feature=%s=%d", name, levels[name]))
		}
	}
	return options, nil
}

// Unreadable reports whether the node's bootstrap metadata would prevent the declared Kafka version from
// starting.
func (n Nodes) Unreadable(d Observation) bool {
	can := n.Admin.Version().Levels[kafka.MetadataVersion]
	return d.bootstrap > 0 && can.Max > 0 && !can.Has(d.bootstrap)
}

// Join returns the options for formatting nodes that join the cluster: the given options plus the finalized
// feature levels. Before the first node stops for a downgrade, it also replaces all bootstrap metadata that the
// declared version cannot read.
func (n Nodes) Join(ctx context.Context, dirs []Observation, options ...string) ([]string, error) {
	if !slices.ContainsFunc(dirs, func(d Observation) bool { return !d.Formatted || n.Unreadable(d) }) {
		return options, nil
	}
	levels, err := n.featureOptions(ctx)
	if err != nil {
		return nil, err
	}
	options = append(options, levels...)
	for _, d := range dirs {
		switch {
		case !n.Unreadable(d):
		case len(levels) == 0: // the file may be the only record of the finalized level
			return nil, backoff.Permanent(hint.Wrap(fmt.Errorf("machine %s was formatted with metadata.version %d, which Kafka %s does not support, and no broker reported the finalized level", d.Machine, d.bootstrap, n.Admin.Version().Name),
				"set kafka.version to the newer version that formatted it, run `ops up`, then change the version while the cluster is running"))
		default:
			if err := n.Disks[d.Machine].replaceBootstrap(ctx, n.Formats[d.Machine], d.Cluster, n.Formats[d.Machine].accepted(options)...); err != nil {
				return nil, backoff.Permanent(fmt.Errorf("machine %s: Kafka %s cannot read the bootstrap metadata, and replacing it failed: %w", d.Machine, n.Admin.Version().Name, err))
			}
		}
	}
	return options, nil
}
