package recovery

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// fakeNode describes what a machine reports about its node. The zero value is an installed node with an empty disk.
type fakeNode struct {
	// end is the end offset of the metadata log; the node has none if it is 0.
	end, epoch               int
	unreachable, uninstalled bool
	brokerOnly               bool
	release, config, state   string
	checkpoint               string
	partitionDir             string
	voters                   []int32
	// probe responds to the probes of lost controllers, which are down by default.
	probe remotetest.Responder
	// grows is true if the metadata log grows after the first inspection.
	grows bool
}

func (n fakeNode) runner(name string, id int32, voters []int32) remote.Runner {
	m := remotetest.New(name)
	if n.unreachable {
		return m.On(remotetest.Any(), remotetest.Unreachable(errors.New("no route to host")))
	}
	m.On(remotetest.Step("inspect the mounts"), remotetest.Stdout("end\n"))
	const segment = "00000000000000000000.log"
	var dir, installation, partitions string
	if !n.uninstalled {
		config := "controller.listener.names=CONTROLLER\ncontroller.quorum.bootstrap.servers=h:9093\n" + n.config
		dir = "installed\n"
		installation = "user\tkafka\t/home/kafka\nrelease\t" + cmp.Or(n.release, "4.4.0") + "\nconfig\t" + base64.StdEncoding.EncodeToString([]byte(config)) + "\n"
	}
	if n.state != "" {
		installation += "enabled\nstate\t" + n.state + "\n"
	}
	if n.end > 0 {
		dir += fmt.Sprintf("formatted\t/data\tCLUSTER\t%d\t%s\nrecords\t/data\n", id, directoryOf(id))
		installation += "file\t" + segment + "\t72\n"
	}
	if n.checkpoint != "" {
		dir += "recovering\tm2 m3\n"
	}
	if n.partitionDir != "" {
		partitions = "stays\t/data\t" + n.partitionDir + "\n"
	}
	if n.voters != nil {
		voters = n.voters
	}
	dump := "Dumping " + segment + "\n" + votersOutput(0, voters...) + payloadOutput(1, "TOPIC", `"name":"t","topicId":"A"`) +
		payloadOutput(2, "PARTITION", `"partitionId":0,"topicId":"A","replicas":[1,2,3],"isr":[1,2,3]`) +
		payloadOutput(3, "PARTITION", `"partitionId":1,"topicId":"A","replicas":[1,2,3],"isr":[2,3]`) +
		payloadOutput(4, "PARTITION", `"partitionId":2,"topicId":"A","replicas":[1,2,3],"isr":[3],"eligibleLeaderReplicas":[1]`) +
		payloadOutput(5, "PARTITION", `"partitionId":3,"topicId":"A","replicas":[2,3],"isr":[2,3]`) + batchOutput(int64(n.end-1), max(n.epoch, 1), 0)
	if n.probe == nil {
		n.probe = remotetest.Stdout("down\n")
	}
	inspection := remotetest.Stdout(dir + installation)
	if n.grows {
		inspection = remotetest.Then(remotetest.Stdout(dir+strings.Replace(installation, "\t72\n", "\t36\n", 1)), inspection)
	}
	return m.On(remotetest.Step("probe a lost controller"), n.probe).
		On(remotetest.Step("read the metadata log"), remotetest.Stdout(dump)).
		On(remotetest.Step("read the recovery checkpoint"), remotetest.Stdout(n.checkpoint)).
		On(remotetest.Contains("list stays"), remotetest.Stdout(partitions)).
		On(remotetest.Step("inspect the node"), inspection)
}

// fakeNetwork refuses all connections.
type fakeNetwork struct{}

func (fakeNetwork) DialContext(context.Context, string, string) (net.Conn, error) {
	return nil, errors.New("connection refused")
}

// fakeCluster has node N on machine mN. The first three are brokers, and any others are dedicated controllers,
// unless the last is a broker-only node.
func fakeCluster(t *testing.T, version string, nodes ...fakeNode) Cluster {
	t.Helper()
	k := &inventory.Kafka{Version: version, Mode: "kraft", Brokers: map[string]int32{}, DataDir: "/data", Port: 9092}
	c, voters := inventory.Cluster{Kafka: k}, []int32{1, 2, 3}
	if len(nodes) > 3 && !nodes[len(nodes)-1].brokerOnly {
		k.Controllers, voters = &inventory.Controllers{Members: map[string]int32{}, DataDir: "/data"}, []int32{4, 5, 6}
	}
	runners := map[string]remote.Runner{}
	for i, n := range nodes {
		id, name := int32(i+1), fmt.Sprint("m", i+1)
		c.Machines, runners[name] = append(c.Machines, inventory.Machine{Name: name, Address: name}), n.runner(name, id, voters)
		if n.brokerOnly {
			k.BrokerOnly = append(k.BrokerOnly, name)
		}
		if i < 3 || n.brokerOnly {
			k.Brokers[name] = id
		} else {
			k.Controllers.Members[name] = id
		}
	}
	out, err := New(c, func(name string) remote.Runner { return runners[name] }, fakeNetwork{})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func TestPlan(t *testing.T) {
	type nodes = []fakeNode
	ok, empty, gone := fakeNode{end: 50}, fakeNode{}, fakeNode{unreachable: true}
	listening := remotetest.Stdout("listening\n")
	const degraded = `{"epoch":1001,"lost":[2,3],"degraded":[{"topic":"t","id":1,"surviving":[1]}]}`
	const checkpoint = `{"epoch":1001,"lost":[2,3],"degraded":[{"topic":"saved","id":0}]}`
	for _, c := range []struct {
		name  string
		nodes nodes
		lost  string
		want  string
	}{
		{"two disks lost", nodes{ok, empty, empty}, "m2 m3", "phase 0 source m1 seed m1 risk [t-1 t-3] give up [t] remaining []"},
		{"machines gone", nodes{ok, gone, {uninstalled: true}}, "m2 m3", "phase 0 source m1 seed m1 risk [t-1 t-3] give up [t] remaining [m2 m3]"},
		{"only copy on another disk", nodes{ok, {partitionDir: "t-3"}, empty}, "m2 m3", "risk [t-1 t-3] give up [] "},
		{"controller is up to date", nodes{ok, ok, ok, empty, ok, empty}, "m4 m6", "phase 0 source m5 seed m5 risk []"},
		{"controller lags behind a broker", nodes{ok, {end: 60}, ok, empty, ok, empty}, "m4 m6", "source m2 seed m5"},
		{"a voter beats a former one", nodes{ok, ok, ok, {end: 60, voters: []int32{5, 6}}, ok, empty}, "m6", "source m4 seed m5"},
		{"epoch beats offset", nodes{{end: 40, epoch: 2}, {end: 60}, ok, empty, ok, empty}, "m4 m6", "source m1 seed m5"},
		{"voter lags behind a broker-only node", nodes{ok, empty, empty, {end: 60, brokerOnly: true}}, "m2 m3", "phase 0 source m4 seed m1"},
		{"broker-only node does not count as a voter", nodes{ok, ok, empty, {brokerOnly: true}}, "m3 m4", "the quorum is not lost"},
		{"only a broker-only node survives", nodes{empty, empty, empty, {end: 60, brokerOnly: true}}, "m1 m2 m3", "every voter is lost"},
		{"declared voter is installed as a broker only", nodes{{end: 50, config: "process.roles=broker"}, empty, empty}, "m2 m3", "every voter is lost"},
		{"all controllers lost", nodes{ok, ok, ok, gone, {uninstalled: true}, empty}, "m4 m5 m6", "source m1 seed m6 risk [] give up [] remaining [m4 m5]"},
		{"all controllers reinstalled", nodes{ok, ok, ok, gone, {uninstalled: true}, gone}, "m4 m5 m6", "seed m5 risk [] give up [] remaining [m4 m5 m6]"},
		{"interrupted after the voter set was replaced", nodes{{end: 51, epoch: 1001, checkpoint: checkpoint}, empty, empty}, "m2 m3", "phase 1 source m1 seed m1 risk [saved-0]"},
		{"interrupted just before that", nodes{{end: 50, checkpoint: checkpoint}, empty, empty}, "m2 m3", "phase 0 source m1 seed m1 risk [t-1 t-3]"},
		{"interrupted after the elections", nodes{{end: 90, voters: []int32{1}}, empty, empty}, "m2 m3", "phase 2 source m1 seed none"},
		{"stale checkpoint and the disks are back", nodes{{end: 50, checkpoint: checkpoint}, ok, ok}, "m2 m3", "phase 4 source m1 seed none"},
		{"stale checkpoint and one disk is back", nodes{{end: 50, checkpoint: checkpoint}, ok, empty}, "m2 m3", "phase 4"},
		{"copy of a partition with an in-sync survivor", nodes{ok, {partitionDir: "t-0"}, empty}, "m2 m3", "phase 0"},

		{"lost voters are back on resume", nodes{{end: 51, epoch: 1001, checkpoint: checkpoint}, ok, ok}, "m2 m3", "node 2 on m2 is back with its metadata"},
		{"lost controller listens", nodes{{end: 50, probe: listening}, empty, gone}, "m2 m3", "could form a second quorum"},
		{"lost controller listens on resume", nodes{{end: 51, epoch: 1001, checkpoint: checkpoint, probe: listening}, empty, gone}, "m2 m3", "could form a second quorum"},
		{"probe fails", nodes{{end: 50, probe: remotetest.Unreachable(errors.New("reset"))}, empty, gone}, "m2 m3", "cannot confirm that node 3 on m3 is down"},
		{"copy would be truncated", nodes{ok, {partitionDir: "t-1"}, empty}, "m2 m3", "newer records: t-1 on m2"},
		{"copy would be truncated on resume", nodes{{end: 51, epoch: 1001, checkpoint: degraded}, {partitionDir: "t-1"}, empty}, "m2 m3", "newer records: t-1 on m2"},
		{"unreachable machine not named", nodes{ok, empty, gone}, "m2", "node 3 on m3 is unreachable and may have newer metadata"},
		{"empty machine not named", nodes{ok, empty, empty}, "m2", "add --lost m3"},
		{"named machine has metadata", nodes{ok, ok, empty}, "m2 m3", "node 2 on m2 still has its metadata"},
		{"minority lost", nodes{ok, ok, empty}, "m3", "the quorum is not lost"},
		{"everything lost", nodes{empty, empty, empty}, "m1 m2 m3", "no broker has its data"},
		{"no controller reachable", nodes{ok, ok, ok, gone, gone, gone}, "m4 m5 m6", "cannot restore the metadata: every controller is either unreachable"},
		{"survivor runs an old release", nodes{{end: 50, release: "3.9.2"}, empty, empty}, "m2 m3", "supports Kafka 4.0 or later, not 3.9.2"},
		{"static quorum in the file", nodes{{end: 50, config: "controller.quorum.voters=1@h:9093"}, empty, empty}, "m2 m3", "requires a dynamic quorum"},
		{"no voter set in the log", nodes{{end: 50, voters: []int32{}}, empty, empty}, "m2 m3", "requires a dynamic quorum"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, err := fakeCluster(t, "4.4.0", c.nodes...).Plan(t.Context(), strings.Fields(c.lost))
			got := fmt.Sprint(err)
			if err == nil {
				seed := "none"
				if p.Seed != nil {
					seed = p.Seed.Machine
				}
				got = fmt.Sprintf("phase %d source %s seed %s risk %v give up %v remaining %v", p.Phase, p.Source.Machine, seed, p.AtRisk(), p.givenUpTopics(), machinesOf(p.Remaining()))
			}
			if !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestPlan_RefusesUnsupportedVersion(t *testing.T) {
	_, err := fakeCluster(t, "3.9.2", fakeNode{end: 50}, fakeNode{}, fakeNode{}).Plan(t.Context(), []string{"m2", "m3"})
	if err == nil || !strings.Contains(err.Error(), "not 3.9.2") {
		t.Errorf("got %v, want a refusal that names the version", err)
	}
}

func TestPlan_RefusesSurvivorWithUnformattedDirectory(t *testing.T) {
	c := fakeCluster(t, "4.4.0", fakeNode{end: 50}, fakeNode{}, fakeNode{})
	c.nodes[0].disk.ExtraDirs = []string{"/disk2"}
	if _, err := c.Plan(t.Context(), []string{"m2", "m3"}); err == nil || !strings.Contains(err.Error(), "is not formatted: /disk2") {
		t.Errorf("got %v, want a refusal that names the directory", err)
	}
}

// ops quorum recover refuses earlier, but ops doctor relies on New.
func TestNew_RefusesDualWriteMode(t *testing.T) {
	c := inventory.Cluster{Kafka: &inventory.Kafka{Version: "3.9.2", Mode: "kraft"}, ZooKeeper: &inventory.ZooKeeper{}}
	if _, err := New(c, nil, fakeNetwork{}); err == nil {
		t.Error("got no error, want a refusal")
	}
}

func TestDiagnose(t *testing.T) {
	ok, empty := fakeNode{end: 50}, fakeNode{}
	for _, c := range []struct {
		name  string
		nodes []fakeNode
		want  string
	}{
		{"one disk lost", []fakeNode{ok, ok, empty}, ""},
		{"never installed", []fakeNode{empty, empty, empty}, ""},
		{"majority lost", []fakeNode{ok, empty, {unreachable: true}}, "ops quorum recover --lost m2 --lost m3 --dry-run"},
		{"machine may only be down", []fakeNode{ok, empty, {unreachable: true}}, "first start or reconnect m3, and"},
		{"unfinished recovery", []fakeNode{{end: 50, checkpoint: "{}"}, empty, empty}, "resume it with `ops quorum recover --lost m2 --lost m3`"},
	} {
		if _, fix := fakeCluster(t, "4.4.0", c.nodes...).Diagnose(t.Context()); !strings.Contains(fix, c.want) || (fix == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", c.name, fix, c.want)
		}
	}
}

func TestChooseLeader(t *testing.T) {
	p := cluster.Partition{Replicas: []int32{1, 2, 3}}
	copies := map[int32]cluster.Copy{1: {End: 10}, 2: {End: 20}, 3: {End: 30}}
	for want, inSync := range map[int32][]int32{1: {1}, 2: {1, 2}, 3: nil} {
		if got := chooseLeader(p, slices.Clone(inSync), copies); got != want {
			t.Errorf("in sync %v: got broker %d, want %d", inSync, got, want)
		}
	}
}

func TestPlan_WaitsForLeaderThatHasJustLostItsMajority(t *testing.T) {
	for leadsFor, want := range map[time.Duration]Phase{3 * time.Second: RestoreQuorum, time.Hour: Rejoin} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			c := fakeCluster(t, "4.4.0", fakeNode{end: 50}, fakeNode{}, fakeNode{})
			p, err := c.planSettled(t.Context(), []string{"m2", "m3"}, func(ctx context.Context) *adminapi.Quorum {
				if time.Sleep(time.Second); ctx.Err() != nil || time.Since(began) > leadsFor {
					return nil
				}
				return &adminapi.Quorum{Leader: 1, Voters: []adminapi.QuorumReplica{{ID: 1}, {ID: 2}, {ID: 3}}}
			})
			if err != nil {
				t.Fatal(err)
			}
			if p.Phase != want {
				t.Errorf("got phase %d with a leader for %s, want %d", p.Phase, leadsFor, want)
			}
		})
	}
}

func TestPlan_InspectsAgainIfLogGrows(t *testing.T) {
	p, err := fakeCluster(t, "4.4.0", fakeNode{end: 50, grows: true}, fakeNode{}, fakeNode{}).Plan(t.Context(), []string{"m2", "m3"})
	if err != nil {
		t.Fatal(err)
	}
	if err := p.checkUnchanged(t.Context()); err != nil {
		t.Errorf("got %v, want a plan for the grown log", err)
	}
}
