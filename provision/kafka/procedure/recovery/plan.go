package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/machine/properties"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

// Phase is the point from which a recovery runs.
type Phase int

const (
	// RestoreQuorum is the start: the voter set has yet to be replaced.
	RestoreQuorum Phase = iota
	// ElectLeaders resumes a recovery that has replaced the voter set.
	ElectLeaders
	// Rejoin only brings the lost nodes back, because the survivors are a majority of the voters.
	Rejoin
	// Done means that there is nothing to recover.
	Done
	// Abandon only removes the checkpoint of a recovery that never replaced the voter set and is no longer needed.
	Abandon
	// ElectGivenUp resumes a recovery whose quorum is complete, but whose rebuilt brokers have offline partitions.
	ElectGivenUp
)

// Plan is the result of inspecting a cluster for a recovery.
type Plan struct {
	Phase Phase
	Nodes []*NodeState
	// Source has the most complete metadata log. Seed is the controller that becomes the only voter; it is nil
	// from the Rejoin phase on.
	Source, Seed *NodeState

	cluster Cluster
	// named lists the machines that the user declared lost.
	named []string
	// unused lists the nodes that are not in Nodes, but may be running.
	unused   []*NodeState
	degraded []DegradedPartition
	// changing is true if a change of the nodes or their roles has not finished.
	changing bool
	// listener and port identify the controller listener.
	listener string
	port     uint16
}

// Plan inspects all nodes and decides how to recover from the loss of the named machines. It changes nothing, and
// returns an error if the recovery is unsupported or unsafe.
func (c Cluster) Plan(ctx context.Context, lost []string) (*Plan, error) {
	return c.planSettled(ctx, lost, c.quorum)
}

// errResigned means that the leader may have extended its log since the inspection.
var errResigned = errors.New("the quorum lost its leader during the inspection")

// planSettled plans again if the leader resigns or a log grows during the inspection. describe is [Cluster.quorum].
func (c Cluster) planSettled(ctx context.Context, lost []string, describe func(context.Context) *adminapi.Quorum) (*Plan, error) {
	p, err := c.plan(ctx, lost, describe)
	if errors.Is(err, errResigned) || err == nil && p.Phase == RestoreQuorum && p.checkUnchanged(ctx) != nil {
		return c.plan(ctx, lost, describe)
	}
	return p, err
}

func (c Cluster) plan(ctx context.Context, lost []string, describe func(context.Context) *adminapi.Quorum) (*Plan, error) {
	if err := checkVersion(c.version.Name); err != nil {
		return nil, err
	}
	nodes, err := c.inspect(ctx)
	if err != nil {
		return nil, err
	}
	p := &Plan{cluster: c, Nodes: nodes, named: filter(c.Machines(), func(m string) bool { return slices.Contains(lost, m) })}
	if err := p.useSuccessors(ctx); err != nil {
		return nil, err
	}
	if err := checkMounts(ctx, p.Nodes); err != nil {
		return nil, err
	}
	absent := p.useInstalledRoles()
	if err := p.classify(); err != nil {
		return nil, err
	}
	if err := c.readLogs(ctx, p.survivors()); err != nil {
		return nil, err
	}
	p.Source = slices.MaxFunc(p.survivors(), compareSources)
	if err := cmp.Or(p.readControllerListener(), p.includeVoters(absent), p.findUnused(ctx)); err != nil {
		return nil, err
	}
	resumed, err := p.resume(ctx)
	if err != nil {
		return nil, err
	}
	if !resumed {
		live := describe(ctx)
		if live != nil && !p.survivorsHaveMajority() && resigns(ctx, describe) {
			return nil, errResigned
		}
		if err := p.choosePhase(ctx, live); err != nil {
			return nil, err
		}
		p.degraded = degradedPartitions(p.Source.Log.partitions, idsOf(filter(p.survivors(), isBroker)))
	}
	if p.Phase == Done {
		admin, err := p.newAdmin()
		if err != nil {
			return nil, err
		}
		defer admin.Close() // all requests have completed
		return p, p.planElections(ctx, admin)
	}
	if err := p.findCopies(ctx); err != nil {
		return nil, err
	}
	return p, p.checkCopies()
}

func (p *Plan) survivors() []*NodeState { return filter(p.Nodes, isSurvivor) }

// isNamed reports whether the user declared the node lost. A successor without metadata is as lost as the node that it replaces.
func (p *Plan) isNamed(n *NodeState) bool {
	return slices.Contains(p.named, n.Machine) || !n.HasMetadata() && slices.Contains(p.named, n.predecessor)
}

// Partitions returns the number of partitions in the most complete metadata log.
func (p *Plan) Partitions() int { return len(p.Source.Log.partitions) }

// classify marks the nodes without metadata as lost, and checks that the user named all of them.
func (p *Plan) classify() error {
	var errs []error
	for _, n := range p.Nodes {
		n.Lost = !n.HasMetadata()
		switch {
		case !n.Lost || p.isNamed(n):
		case n.Unreachable != nil:
			errs = append(errs, hint.Wrap(fmt.Errorf("%s is unreachable and may have newer metadata: %w", n, n.Unreachable),
				"bring the machine back online, or add --lost %s if it is permanently lost", n.Machine))
		default:
			errs = append(errs, hint.Wrap(fmt.Errorf("%s has no metadata in %s", n, n.disk.Dir),
				"mount its disk, or add --lost %s if the disk is permanently lost", n.Machine))
		}
	}
	if len(errs) > 0 {
		return errors.Join(errs...)
	}
	brokers := filter(p.survivors(), isBroker)
	if len(brokers) == 0 {
		return hint.Wrap(errors.New("no broker has its data, so there are no records to recover"),
			"mount the disks, or see %s", remedy.RecoveryManual)
	}
	for _, n := range p.Nodes {
		errs = append(errs, n.checkUsable(brokers[0]))
	}
	return errors.Join(errs...)
}

// checkUsable returns an error if the node's data belongs elsewhere, or if it is a survivor that could not be restarted.
func (n *NodeState) checkUsable(reference *NodeState) error {
	switch {
	case !n.dir.Formatted:
		return nil
	case n.dir.Cluster != reference.dir.Cluster:
		return hint.Wrap(fmt.Errorf("%s has data from cluster %s, but %s has data from cluster %s", n, remote.Plain(n.dir.Cluster), reference, remote.Plain(reference.dir.Cluster)),
			"check that the correct disks are mounted")
	case n.Lost || n.dir.Check() != nil:
		return n.dir.Check()
	case !n.Installed() && n.dir.Restored:
		return hint.Wrap(fmt.Errorf("the metadata has already been restored to %s, but Kafka is not installed there yet", n),
			"install and start it with `ops up`")
	case !n.Installed():
		return hint.Wrap(fmt.Errorf("%s has metadata, but Kafka is not installed there", n), "see %s", remedy.RecoveryManual)
	case len(storage.Unformatted([]storage.Observation{n.dir})) > 0:
		return hint.Wrap(fmt.Errorf("%s would fail to restart because at least one of these log directories is not formatted: %s", n, strings.Join(n.disk.ExtraDirs, ", ")),
			"mount the missing disk")
	}
	return checkVersion(n.dir.Release)
}

// compareSources orders nodes by their logs. A controller wins a tie, because its log need not be copied.
func compareSources(a, b *NodeState) int {
	return cmp.Or(a.Log.compare(b.Log), compareBool(a.Controller, b.Controller))
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// readControllerListener finds the listener through which the nodes reach the controllers, and refuses a static quorum.
func (p *Plan) readControllerListener() error {
	config, err := properties.Parse(p.Source.dir.Config)
	if err != nil {
		return fmt.Errorf("%s: %s: %w", p.Source, p.Source.disk.Config, err)
	}
	if config[kafka.VotersKey] != "" || len(p.Source.Log.voters) == 0 {
		return hint.Wrap(fmt.Errorf("quorum recovery requires a dynamic quorum (%s=1), but this cluster has a static quorum", kafka.KRaftVersion),
			"see %s", remedy.RecoveryManual)
	}
	first := func(key string) string {
		value, _, _ := strings.Cut(config[key], ",")
		return strings.TrimSpace(value)
	}
	_, port, splitErr := net.SplitHostPort(first(kafka.BootstrapControllersKey))
	number, parseErr := strconv.ParseUint(port, 10, 16)
	if err := cmp.Or(splitErr, parseErr); err != nil {
		return fmt.Errorf("%s: invalid %s: %w", p.Source, kafka.BootstrapControllersKey, err)
	}
	p.listener, p.port = strings.ToUpper(first("controller.listener.names")), uint16(number)
	return nil
}

// resume continues from the checkpoint of an interrupted recovery, if there is one. A checkpoint whose VotersRecord
// never reached the log does not count.
func (p *Plan) resume(ctx context.Context) (bool, error) {
	for _, seed := range filter(p.survivors(), hasCheckpoint) {
		saved, err := readCheckpoint(ctx, seed.Node)
		if err != nil {
			return false, err
		}
		if seed.Log.Epoch < saved.Epoch {
			continue
		}
		p.Phase, p.Seed, p.degraded = ElectLeaders, seed, saved.Degraded
		// No lost node is formatted while the checkpoint exists, so any metadata on one belongs to the old quorum.
		for _, n := range p.survivors() {
			if n != seed && slices.Contains(saved.Lost, n.ID) {
				return false, hint.Wrap(fmt.Errorf("%s is back with its metadata and may have newer records, but an interrupted recovery made %s the only voter", n, seed),
					"see %s", returnedManual)
			}
		}
		return true, p.checkLostAreDown(ctx)
	}
	return false, nil
}

// choosePhase decides whether the voter set must be replaced. live is the quorum if it has a leader.
func (p *Plan) choosePhase(ctx context.Context, live *adminapi.Quorum) error {
	if slices.ContainsFunc(p.Nodes, hasCheckpoint) && p.survivorsHaveMajority() {
		p.Phase = Abandon
		return nil
	}
	controllers := filter(p.Nodes, isController)
	if live == nil {
		for _, n := range filter(controllers, p.isNamed) {
			if !n.Lost {
				return hint.Wrap(fmt.Errorf("%s still has its metadata in %s, so it is not lost", n, n.disk.Dir),
					"omit --lost %s; if the metadata is corrupt, see %s", n.Machine, remedy.RecoveryManual)
			}
		}
		if !p.survivorsHaveMajority() {
			return errors.Join(p.checkVotersKnown(), p.checkLostAreDown(ctx), p.chooseSeed())
		}
	}
	// A role change cannot continue until the lost nodes are back, so ops up would not rebuild them.
	if blocked := p.changing && slices.ContainsFunc(p.Nodes, isLost); !blocked && 2*len(filter(controllers, p.isNamed)) < len(controllers) {
		return hint.Wrap(errors.New("the quorum is not lost: a majority of the controllers still have the metadata"),
			"to start stopped nodes and rebuild empty ones, run `ops repair`")
	}
	p.Phase = Rejoin
	if live != nil && len(live.Voters) == len(controllers) && !slices.ContainsFunc(p.Nodes, isLost) && !slices.ContainsFunc(p.Nodes, hasCheckpoint) {
		p.Phase = Done
	}
	return nil
}

func (p *Plan) survivorsHaveMajority() bool {
	return 2*len(filter(p.survivors(), p.votes)) > len(p.Source.Log.voters)
}

// votes reports whether a node is a voter in the most complete log.
func (p *Plan) votes(n *NodeState) bool {
	return slices.Contains(p.Source.Log.voters, voterKey{n.ID, n.dir.Directory})
}

// chooseSeed picks the surviving controller with the best log, or else a lost one whose machine is reachable. It prefers a
// voter, because the other surviving voters look for a leader only among the voters that they know.
func (p *Plan) chooseSeed() error {
	// On a machine without Kafka, ops up would have to start an empty broker together with the seed.
	candidates := filter(p.Nodes, func(n *NodeState) bool {
		sharesMachine := slices.ContainsFunc(p.Nodes, func(b *NodeState) bool { return b.Broker && b.Machine == n.Machine })
		return n.Controller && n.Unreachable == nil && (n.Installed() || !sharesMachine) && !(n.Broker && n.Lost)
	})
	if len(candidates) == 0 && slices.ContainsFunc(p.Nodes, func(n *NodeState) bool { return n.Broker && n.Controller }) {
		return hint.Wrap(errors.New("cannot restore the metadata: every voter is lost, and in combined mode its empty broker would start with it and could erase partitions"),
			"restore the disk of one voter; see %s", remedy.RecoveryManual)
	}
	if len(candidates) == 0 {
		return hint.Wrap(errors.New("cannot restore the metadata: every controller is either unreachable or shares a reinstalled machine with a broker"),
			"bring one controller's machine back at its old address, with an empty disk if necessary")
	}
	p.Seed = slices.MaxFunc(candidates, func(a, b *NodeState) int {
		return cmp.Or(compareBool(!a.Lost, !b.Lost), compareBool(p.votes(a), p.votes(b)), a.Log.compare(b.Log), compareBool(a.Installed(), b.Installed()))
	})
	if !p.Seed.Installed() {
		return nil
	}
	return checkVersion(p.Seed.dir.Release)
}

// CanRejoin returns nil if the recovery can format and start the node. Otherwise the error explains why that is left to
// ops up.
func (n *NodeState) CanRejoin() error {
	switch {
	case n.Unreachable != nil:
		return errors.New("the machine is unreachable")
	case !n.Installed():
		return errors.New("the machine has no Kafka installation")
	case n.dir.Check() != nil:
		return fmt.Errorf("%s contains unexpected files", n.disk.Dir)
	}
	return nil
}

// rejoining returns the nodes that the recovery brings back, including those that an interrupted run started.
func (p *Plan) rejoining() []*NodeState {
	return filter(p.Nodes, func(n *NodeState) bool { return n != p.Seed && (n.Lost || p.isNamed(n)) && n.CanRejoin() == nil })
}

// Remaining returns the lost nodes that the recovery leaves to ops up.
func (p *Plan) Remaining() []*NodeState {
	return filter(p.Nodes, func(n *NodeState) bool {
		return n.Lost && (p.NeedsInstall() || n != p.Seed && n.CanRejoin() != nil)
	})
}

// NeedsInstall reports whether the seed's machine has no Kafka. The recovery then ends once the metadata is there.
func (p *Plan) NeedsInstall() bool { return p.Seed != nil && !p.Seed.Installed() }
