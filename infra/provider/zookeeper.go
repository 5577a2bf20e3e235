package provider

import (
	"context"

	"weir/infra/carry"
	"weir/provision/fleet"
	"weir/provision/remote"
	"weir/provision/zookeeper"
)

// ZooKeeper is an ensemble on machines. A change restarts one member at a time, the leader last.
type ZooKeeper struct {
	lifecycle[ZooKeeperArgs, *ZooKeeperArgs, ZooKeeperState]
}

func newZooKeeper(env *Env) *ZooKeeper {
	return &ZooKeeper{lifecycle[ZooKeeperArgs, *ZooKeeperArgs, ZooKeeperState]{
		env: env,
		state: func(a ZooKeeperArgs, seen Seen) ZooKeeperState {
			return ZooKeeperState{ZooKeeperArgs: a, Seen: seen, Connect: a.Spec().Connect()}
		},
		args:  func(s *ZooKeeperState) *ZooKeeperArgs { return &s.ZooKeeperArgs },
		guard: guardEnsemble,
	}}
}

// ZooKeeperMember is one server of an ensemble.
type ZooKeeperMember struct{ Server }

// ZooKeeperArgs holds the declared settings of an ensemble.
type ZooKeeperArgs struct {
	// The cluster that owns the machines.
	Cluster string `pulumi:"cluster"`
	// The ensemble's servers, one a machine.
	Members []ZooKeeperMember `pulumi:"members"`
	// Where clients connect; 2181 where not set.
	ClientPort *int `pulumi:"clientPort,optional"`
	// Where followers connect to the leader; 2888 where not set.
	PeerPort *int `pulumi:"peerPort,optional"`
	// Where members elect a leader; 3888 where not set.
	ElectionPort *int `pulumi:"electionPort,optional"`
	// The unit of the limits, in milliseconds; 2000 where not set.
	TickTime *int `pulumi:"tickTime,optional"`
	// Ticks that a follower may take to connect and catch up; 5 where not set.
	InitLimit *int `pulumi:"initLimit,optional"`
	// Ticks that a follower may lag behind; 2 where not set.
	SyncLimit *int `pulumi:"syncLimit,optional"`
	JavaService
}

// ZooKeeperState holds the stored state of an ensemble.
type ZooKeeperState struct {
	ZooKeeperArgs
	Seen
	// Connect are the members' client addresses.
	Connect []string `pulumi:"connect"`
}

func (z *ZooKeeperArgs) servers() (all servers) {
	for i := range z.Members {
		all = append(all, &z.Members[i].Server)
	}
	return all
}

func (z *ZooKeeperArgs) nodeIDs() *nodeIDs { return z.servers().nodeIDs("members", &z.Retired) }

func (z *ZooKeeperArgs) software() *software {
	return z.Release.forComponent(zookeeper.Component, &z.Digest)
}

// Spec returns the specification of the members' machines.
func (z *ZooKeeperArgs) Spec() zookeeper.Spec {
	s := zookeeper.Spec{Service: z.service(z.software().release())}
	carry.Over(&s, z)
	for _, m := range z.Members {
		s.Members = append(s.Members, zookeeper.Member{Machine: m.Machine, ID: m.ID, Address: m.Address})
	}
	return s.WithDefaults()
}

func (z *ZooKeeperArgs) targets() (targets, error) {
	states, err := zookeeper.States(z.Spec())
	return targetsOf(z.servers(), states, err)
}

// guardEnsemble asks each member through its own machine.
func guardEnsemble(_ context.Context, env *Env, z *ZooKeeperArgs, was []*ZooKeeperArgs, leaving map[string]fleet.Leaver) (guarded, error) {
	spec := z.Spec()
	hosts := map[string]remote.Host{}
	for _, m := range z.Members {
		hosts[m.Machine] = m.Connection.host(m.Machine)
	}
	var leavers []zookeeper.Leaver
	for _, before := range was {
		for _, m := range before.Members {
			_, known := hosts[m.Machine] // by later arguments
			if l, ok := leaving[m.Machine]; ok && !known {
				hosts[m.Machine] = m.Connection.host(m.Machine)
				leavers = append(leavers, zookeeper.Leaver{
					Member: zookeeper.Member{Machine: m.Machine, ID: m.ID, Address: m.Address}, Replaced: l.Replaced,
				})
			}
		}
	}
	e := zookeeper.Ensemble{
		Members: spec.Members, ClientPort: spec.ClientPort, Leaving: leavers,
		Dialer: func(machine string) remote.Dialer { return env.Fleet.Pool.On(hosts[machine]) },
		Spec:   spec, Runner: func(machine string) remote.Runner { return env.Fleet.Pool.On(hosts[machine]) },
	}
	return guarded{Guard: e.Guard()}, nil
}
