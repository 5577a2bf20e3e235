package provider

import (
	"context"

	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/infra/provider/internal/lifecycle"
	"weir/infra/stack/carry"
	"weir/provision/fleet/departure"
	"weir/provision/machine/jvm"
	"weir/provision/zookeeper"
)

// ZooKeeper is a ZooKeeper ensemble. A change restarts one member at a time, with the leader last.
type ZooKeeper struct {
	lifecycle.Resource[ZooKeeperArgs, *ZooKeeperArgs, ZooKeeperState]
}

func newZooKeeper(env *Env) *ZooKeeper {
	return &ZooKeeper{lifecycle.Resource[ZooKeeperArgs, *ZooKeeperArgs, ZooKeeperState]{
		Env: env.lifecycle,
		State: func(a ZooKeeperArgs, seen lifecycle.Seen) ZooKeeperState {
			return ZooKeeperState{ZooKeeperArgs: a, Seen: seen, Connect: a.Spec().Connect()}
		},
		Args:  func(s *ZooKeeperState) *ZooKeeperArgs { return &s.ZooKeeperArgs },
		Guard: env.guardEnsemble,
		Done: func(ctx context.Context, z *ZooKeeperArgs) {
			archiveClasses(ctx, env, z.servers(), func(string) jvm.Service { return z.Spec().Service })
		},
	}}
}

func (z *ZooKeeper) descriptor() descriptor { return installed(infer.Resource(z), "cluster") }

// ZooKeeperMember is one server of an ensemble.
type ZooKeeperMember struct{ Server }

// ZooKeeperArgs holds the declared settings of an ensemble.
type ZooKeeperArgs struct {
	// The name of the cluster that owns the machines.
	Cluster string `pulumi:"cluster"`
	// The ensemble's servers, one per machine.
	Members []ZooKeeperMember `pulumi:"members"`
	// The port that clients connect to. Defaults to 2181.
	ClientPort *int `pulumi:"clientPort,optional"`
	// The port on which followers connect to the leader. Defaults to 2888.
	PeerPort *int `pulumi:"peerPort,optional"`
	// The port for leader election. Defaults to 3888.
	ElectionPort *int `pulumi:"electionPort,optional"`
	// The length of a tick in milliseconds, the unit of initLimit and syncLimit. Defaults to 2000.
	TickTime *int `pulumi:"tickTime,optional"`
	// The number of ticks that a follower may take to connect and sync with the leader. Defaults to 5.
	InitLimit *int `pulumi:"initLimit,optional"`
	// The number of ticks that a follower may lag behind the leader. Defaults to 2.
	SyncLimit *int `pulumi:"syncLimit,optional"`
	JavaService
}

// ZooKeeperState holds the stored state of an ensemble.
type ZooKeeperState struct {
	ZooKeeperArgs
	lifecycle.Seen
	// The members' client addresses.
	Connect []string `pulumi:"connect"`
}

func (z *ZooKeeperArgs) servers() (all servers) {
	for i := range z.Members {
		all = append(all, &z.Members[i].Server)
	}
	return all
}

func (z *ZooKeeperArgs) NodeIDs() *lifecycle.NodeIDs {
	return z.servers().numbered("members", &z.Retired)
}

func (z *ZooKeeperArgs) Software() *lifecycle.Software {
	return z.Release.forComponent(zookeeper.Component, &z.Digest)
}

// Spec converts the arguments to a ZooKeeper spec.
func (z *ZooKeeperArgs) Spec() zookeeper.Spec {
	s := zookeeper.Spec{Service: z.service(z.Software().Release())}
	carry.Copy(&s, z)
	for _, m := range z.Members {
		s.Members = append(s.Members, zookeeper.Member{Machine: m.Machine, ID: m.ID, Address: m.Address})
	}
	return s.WithDefaults()
}

func (z *ZooKeeperArgs) DesiredState() (lifecycle.Targets, error) {
	states, err := zookeeper.States(z.Spec())
	return targetsOf(z.servers(), states, err)
}

func (e *Env) guardEnsemble(_ context.Context, z *ZooKeeperArgs, was []*ZooKeeperArgs, departures departure.List) (lifecycle.Guarded, error) {
	leaving := departures.Leaving()
	return lifecycle.Guarded{Guard: zookeeper.NewEnsemble(z.Spec(), specsOf(was), leaving, connections(e, z.servers(), leaving))}, nil
}
