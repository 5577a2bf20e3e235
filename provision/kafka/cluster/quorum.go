package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/fleet/health"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/procedure/quorum"
	"weir/provision/problem"
	"weir/provision/remote/parallel"
)

// maxVoterLag is the maximum lag at which a voter still counts toward the majority. Voters fetch from the
// leader every 0.5 s, and the leader considers one lost after 2 s (controller.quorum.fetch.timeout.ms).
const maxVoterLag = 3 * time.Second

// fetchQuorum fills in the quorum and its leader. In KRaft mode, the controller ID in a metadata response is an
// arbitrary node.
func (a *Admin) fetchQuorum(ctx context.Context, address string, v *View) error {
	if !a.version.UsesKRaft() {
		return nil
	}
	q, err := a.access.DescribeQuorum(ctx, address)
	if err != nil {
		return fmt.Errorf("describing the controller quorum: %w", err)
	}
	v.Controller, v.Quorum = q.Leader, &q
	return nil
}

// CaughtUp reports whether a voter is fetching from the leader and has nearly all of the metadata.
func CaughtUp(v adminapi.QuorumReplica) bool { return v.Behind >= 0 && v.Behind <= maxVoterLag }

// Votes reports whether a node is a voter of the metadata quorum.
func (v View) Votes(id int32) bool {
	return v.Quorum != nil && slices.ContainsFunc(v.Quorum.Voters, func(r adminapi.QuorumReplica) bool { return r.ID == id })
}

// CanStopController applies [quorum.State.Stop] to the view only. A gate must also observe the voters' directories.
func (v View) CanStopController(id int32) (warn, block health.Findings) {
	if v.Quorum == nil {
		return nil, nil
	}
	var s quorum.State
	for _, r := range v.Quorum.Voters {
		s.Voters = append(s.Voters, quorum.Replica{ID: r.ID, CaughtUp: CaughtUp(r)})
	}
	if step := s.Stop(id); step.Kind != quorum.Done {
		block.Add("controllers", "", "%s", step.Reason)
	} else if step.Reason != "" {
		warn.Add("controllers", "", "%s", step.Reason)
	}
	return warn, block
}

// CheckQuorum compares the actual voters with want, which maps node IDs to machine names. It returns no
// findings if the cluster has no KRaft quorum.
func (v View) CheckQuorum(want map[int32]string) health.Findings {
	var f health.Findings
	if v.Quorum == nil {
		return f
	}
	want = ExpectedVoters(*v.Quorum, want)
	votes := map[int32]adminapi.QuorumReplica{}
	for _, voter := range v.Quorum.Voters {
		votes[voter.ID] = voter
		if _, declared := want[voter.ID]; !declared {
			f.Add(fmt.Sprintf("controller %d", voter.ID), "only declared controllers as voters", "a voter, but not in the stack file")
		}
	}
	for _, id := range slices.Sorted(maps.Keys(want)) {
		subject := fmt.Sprintf("controller %d on %s", id, want[id])
		switch voter, votes := votes[id]; {
		case !votes:
			f.Add(subject, "a voter", "not a voter")
		case voter.Behind < 0:
			f.Add(subject, "caught up with leader "+strconv.Itoa(int(v.Quorum.Leader)), "not fetching from the leader")
		case !CaughtUp(voter):
			f.Add(subject, "caught up with leader "+strconv.Itoa(int(v.Quorum.Leader)), "lagging by %s", voter.Behind.Round(time.Second))
		}
	}
	return f
}

// HasDedicated reports whether all voters are dedicated controllers.
func (v View) HasDedicated() bool { return v.Quorum != nil && dedicated(*v.Quorum, v.Brokers) }

func dedicated(q adminapi.Quorum, brokers map[int32]string) bool {
	return !slices.ContainsFunc(q.Voters, func(r adminapi.QuorumReplica) bool {
		_, votes := brokers[r.ID]
		return votes
	})
}

// ExpectedVoters returns the expected voters for the given brokers, by node ID: the brokers themselves in
// combined mode, and otherwise their co-located controllers.
func ExpectedVoters(q adminapi.Quorum, brokers map[int32]string) map[int32]string {
	if !dedicated(q, brokers) {
		return brokers
	}
	colocated := map[int32]string{}
	for id, machine := range brokers {
		colocated[kafka.ControllerID(id)] = machine
	}
	return colocated
}

// RemoveVoter removes a controller from the quorum.
func (a *Admin) RemoveVoter(ctx context.Context, v View, voter adminapi.QuorumReplica) error {
	err := a.access.RemoveVoter(ctx, v.AnyBroker(voter.ID), adminapi.Voter{Cluster: v.ClusterID, ID: voter.ID, Directory: voter.Directory})
	if err != nil {
		return fmt.Errorf("removing voter %d from the quorum: %w", voter.ID, err)
	}
	return nil
}

// AddVoter promotes an observer to a voter. listener, host and port identify its declared controller endpoint.
// The request also has the leader's other listeners, because the leader requires the one that it uses itself, which differs
// while authentication is being switched. The voter then reports its actual listeners.
func (a *Admin) AddVoter(ctx context.Context, v View, observer adminapi.QuorumReplica, listener, host string, port uint16) error {
	err := a.access.AddVoter(ctx, v.AnyBroker(observer.ID), adminapi.Voter{
		Cluster: v.ClusterID, ID: observer.ID, Directory: observer.Directory, Listener: listener, Host: host, Port: port,
	}, v.Quorum.LeaderPorts)
	if err != nil {
		return fmt.Errorf("adding controller %d as a voter: %w", observer.ID, err)
	}
	return nil
}

// AnyBroker returns the address of a registered broker, preferring one other than id. Any broker forwards
// requests to the active controller.
func (v View) AnyBroker(id int32) string {
	for _, other := range slices.Sorted(maps.Keys(v.Brokers)) {
		if other != id {
			return v.Brokers[other]
		}
	}
	return v.Brokers[id]
}

// HasDirectoryIDs reports whether the voters have directory IDs. Voters in a static quorum do not.
func (v View) HasDirectoryIDs() bool {
	return slices.ContainsFunc(v.Quorum.Voters, func(r adminapi.QuorumReplica) bool { return r.Directory != adminapi.DirectoryID{} })
}

// ForControllers returns an Admin that talks directly to the dedicated controllers at the given host:port
// addresses, because ZooKeeper-mode brokers do not forward requests to them. Its views list the quorum leader
// as the only broker.
func (a *Admin) ForControllers(controllers []string) *Admin {
	return &Admin{version: a.version, access: a.access, controllers: controllers}
}

// viewControllers queries all controllers in parallel, because only the leader responds successfully.
func (a *Admin) viewControllers(ctx context.Context) (View, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	v, errs := parallel.First(a.controllers, func(at string) (View, error) {
		q, err := a.access.DescribeQuorum(ctx, at)
		if err != nil {
			return View{}, fmt.Errorf("%s: %w", at, err)
		}
		return View{Controller: q.Leader, Quorum: &q, Brokers: map[int32]string{q.Leader: at}}, nil
	})
	if errs == nil {
		return v, nil
	}
	return View{}, fmt.Errorf("no quorum leader found among the controllers at %s: %w", strings.Join(a.controllers, ", "), errors.Join(errs...))
}

// UpgradableLevels returns the features whose level can be raised. It returns nil for a ZooKeeper cluster,
// which uses inter.broker.protocol.version instead.
func (a *Admin) UpgradableLevels(ctx context.Context) ([]kafka.Level, error) {
	if !a.version.UsesKRaft() {
		return nil, nil
	}
	return query(ctx, a, "describing feature levels", func(client sarama.Client, _ sarama.ClusterAdmin) ([]kafka.Level, error) {
		if err := refresh(client); err != nil {
			return nil, err
		}
		brokers := client.Brokers()
		all, errs := parallel.Try(brokers, func(b *sarama.Broker) (adminapi.Features, error) {
			return a.access.Features(ctx, b.Addr())
		})
		for i, err := range errs {
			if err != nil {
				return nil, fmt.Errorf("broker %d at %s: %w", brokers[i].ID(), brokers[i].Addr(), err)
			}
		}
		return kafka.UpgradableLevels(all), nil
	})
}

// FinalizedLevels returns the cluster's finalized feature levels. A missing feature has level 0.
func (a *Admin) FinalizedLevels(ctx context.Context) (map[string]int16, error) {
	if len(a.controllers) > 0 {
		v, err := a.viewControllers(ctx)
		if err != nil {
			return nil, &UnreachableError{Addresses: a.controllers, Err: err}
		}
		f, err := a.access.Features(ctx, v.Brokers[v.Controller])
		return f.Finalised, err
	}
	return query(ctx, a, "describing feature levels", func(client sarama.Client, admin sarama.ClusterAdmin) (map[string]int16, error) {
		b, _, err := a.metadata(client, admin)
		if err != nil {
			return nil, err
		}
		f, err := a.access.Features(ctx, b.Addr())
		return f.Finalised, err
	})
}

// CheckUpgrade returns an error if brokers of the declared version cannot run with the cluster's feature levels
// or topic settings. It returns nil if no broker responds. That is safe, because a broker exits before changing
// anything if it does not support the levels.
func (a *Admin) CheckUpgrade(ctx context.Context) error {
	var levels, topics problem.List
	err := a.do(ctx, "checking upgrade compatibility", func(client sarama.Client, admin sarama.ClusterAdmin) error {
		b, response, err := a.metadata(client, admin)
		if err != nil {
			return err
		}
		features, err := a.access.Features(ctx, b.Addr())
		if err != nil {
			return err
		}
		levels = a.version.RefusedLevels(features.Finalised)
		var names []string
		for _, t := range response.Topics {
			names = append(names, t.Name)
		}
		configs, err := adminapi.TopicOverrides(b, names...)
		if err == nil {
			topics = a.version.RefusedSettings(names, configs)
		}
		return err
	})
	if _, unreachable := errors.AsType[*UnreachableError](err); unreachable {
		return nil
	}
	if err != nil {
		return err
	}
	return a.version.Unfit(levels, topics)
}
