//go:build soak

package e2e

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/startcheck"
)

// These tests replay the counterexamples that TestEnumeration in package quorum found, on real nodes.

// roleLayout is a declaration in the enumeration's notation, with one letter for each machine: b for a broker, v for a broker
// that votes, c for a dedicated controller, x for both a broker and a dedicated controller, and - for none.
type roleLayout string

// machines returns the numbers of the machines that have one of the letters.
func (l roleLayout) machines(letters string) (all []int) {
	for i, letter := range l {
		if strings.ContainsRune(letters, letter) {
			all = append(all, i+1)
		}
	}
	return all
}

// keys returns the keys of the kafka section. Machine N has broker N and controller 3000+N.
func (l roleLayout) keys() string {
	list := func(letters, format string) string {
		var all []string
		for _, n := range l.machines(letters) {
			all = append(all, fmt.Sprintf(format, n))
		}
		return strings.Join(all, ", ")
	}
	keys := newestKafka + ", brokers: {" + list("bvx", "node-%[1]d: %[1]d") + "}"
	if controllers := list("cx", "node-%[1]d: 300%[1]d"); controllers != "" {
		return keys + ", controllers: {" + controllers + "}"
	}
	if len(l.machines("b")) > 0 {
		keys += ", voters: [" + list("v", "node-%d") + "]"
	}
	return keys
}

// quorumReplay is a plaintext cluster with a ledger of its acknowledged records.
type quorumReplay struct {
	procedureCluster
	records *ledger
}

// installRoles creates the cluster, whose brokers must be on the first machines.
func (c procedureCluster) installRoles(t *testing.T, l roleLayout) quorumReplay {
	t.Helper()
	brokers := c.addresses(len(l.machines("bvx")), 9092)
	r := quorumReplay{c, newLedger("kept", brokers, loadConfig())}
	r.apply(t, l)
	existingCluster{brokers: brokers}.seedTopic(t, "kept", 0)
	r.records.mustWrite(t)
	return r
}

// apply declares a layout, and returns the output of an update that must succeed.
func (r quorumReplay) apply(t *testing.T, l roleLayout) string {
	t.Helper()
	r.declare(t, len(l), l.keys())
	return r.run(t, "up", "--yes", "--no-verify")
}

// reach runs a procedure under load. The cluster must then be healthy and have the layout and all acknowledged records.
func (r quorumReplay) reach(t *testing.T, l roleLayout, procedure func()) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var writer sync.WaitGroup
	writer.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(time.Second) {
			_ = r.records.write(30) // the faults make some writes fail, and the ledger omits those
		}
	})
	procedure()
	stop()
	writer.Wait()
	r.wantVoters(t, l)
	r.records.check(t)
	r.wantSettled(t)
}

// wantVoters compares the voters that Kafka's own tool lists with the directories of the layout's controllers.
func (r quorumReplay) wantVoters(t *testing.T, l roleLayout) {
	t.Helper()
	var got, want []string
	for letters, dir := range map[string]string{"v": "kafka", "cx": "kafka-controller"} {
		for _, n := range l.machines(letters) {
			want = append(want, on(t, r.machine(n), "cd /var/lib/weir/"+dir+`; for key in node directory; do sed -n "s/^$key.id=//p" meta.properties; done`))
		}
	}
	table := on(t, r.machine(1), "/opt/weir/kafka/current/bin/kafka-metadata-quorum.sh --bootstrap-server "+r.address(1, 9092)+" describe --replication")
	for line := range strings.Lines(table) {
		if f := strings.Fields(line); slices.Contains(f, "Leader") || slices.Contains(f, "Follower") {
			got = append(got, f[0]+"\n"+f[1]+"\n")
		}
	}
	t.Logf("kafka-metadata-quorum.sh:\n%s", table)
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		t.Errorf("the voters are %q, want %q", got, want)
	}
}

// roll restarts all nodes, which shows that each of them can start with the files that it was left with.
func (r quorumReplay) roll(t *testing.T, l roleLayout) {
	t.Helper()
	args := []string{"roll", "--yes"}
	if len(l.machines("cx")) > 0 {
		args = append(args, "--controllers")
	}
	r.reach(t, l, func() { r.run(t, args...) })
}

func quorumAccess() adminapi.Access {
	return adminapi.Access{Client: "test", Version: sarama.V3_9_2_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}
}

// voters returns the voters that the first responding broker reports, or nil if none responds.
func (r quorumReplay) voters(ctx context.Context) []adminapi.QuorumReplica {
	for _, address := range r.records.brokers {
		if q, err := quorumAccess().DescribeQuorum(ctx, address); err == nil {
			return q.Voters
		}
	}
	return nil
}

// awaitLag waits until the leader has noticed that a voter is gone. The model has no such delay.
func (r quorumReplay) awaitLag(t *testing.T, id int32) {
	t.Helper()
	eventually(t, fmt.Sprintf("voter %d lags", id), func() bool {
		return slices.ContainsFunc(r.voters(t.Context()), func(v adminapi.QuorumReplica) bool { return v.ID == id && (v.Behind < 0 || v.Behind > 3*time.Second) })
	})
}

// killUpAt kills an update as soon as a command succeeds on a machine.
func (r quorumReplay) killUpAt(t *testing.T, machine int, command ...string) {
	t.Helper()
	r.killWhen(t, func(ctx context.Context) bool {
		_, err := r.machine(machine).Exec(ctx, command...)
		return err == nil
	}, "up", "--yes")
}

// quorumPath is a sequence of faults and edits between two layouts, with the operator's response.
type quorumPath struct {
	name     string
	from, to roleLayout
	play     func(t *testing.T, r quorumReplay, from, to roleLayout)
}

// replayPaths plays the paths on one cluster, so each must begin with the layout that the previous one ends with. It then
// restarts all nodes.
func replayPaths(t *testing.T, paths ...quorumPath) {
	c := newProcedureCluster(t)
	var r quorumReplay
	var reached roleLayout
	for _, p := range paths {
		passed := t.Run(p.name, func(t *testing.T) {
			if reached == "" {
				r = c.installRoles(t, p.from)
			}
			r.reach(t, p.to, func() { p.play(t, r, p.from, p.to) })
			reached = p.to
		})
		if !passed && reached != p.to {
			return
		}
	}
	if reached != "" { // -run may select no path
		r.roll(t, reached)
	}
}

func TestReplay_QuorumWithBrokerOnlyNode_Soak(t *testing.T) {
	replayPaths(t,
		quorumPath{"the only voter is next to a stopped broker", "xbb-", "vvb-", func(t *testing.T, r quorumReplay, from, to roleLayout) {
			on(t, r.machine(1), "systemctl stop "+kafka.Unit)
			r.declare(t, len(to), to.keys())
			wantAll(t, r.expect(t, 1, "up", "--yes"), "while the only voter is on that machine", "revert this change")
			r.apply(t, from)
			r.apply(t, to)
		}},
		quorumPath{"a broker knows only a stopped controller", "vvb-", "bbbc", func(t *testing.T, r quorumReplay, _, to roleLayout) {
			r.declare(t, len(to), to.keys())
			r.killUpAt(t, 3, "grep", "-qxF", kafka.BootstrapControllersKey+"="+r.address(4, kafka.DefaultControllerPort), "/etc/weir/kafka/server.properties")
			on(t, r.machine(3), "systemctl stop "+kafka.Unit)
			on(t, r.machine(4), "systemctl stop "+kafka.ControllerUnit)
			r.awaitLag(t, 3004)
			on(t, r.machine(3), "systemctl start "+kafka.Unit)
			out := r.apply(t, to)
			wantAll(t, out, "start the controllers on node-4")
			wantNone(t, out, "wait for the brokers", "start the brokers")
		}})
}

func TestReplay_QuorumOfThreeVoters_Soak(t *testing.T) {
	replayPaths(t,
		quorumPath{"a removal needs a stopped voter", "xxx-", "vvv-", func(t *testing.T, r quorumReplay, _, to roleLayout) {
			r.declare(t, len(to), to.keys()+", minHealthySeconds: 10") // delays the second swap
			var swapped int32
			r.killWhen(t, func(ctx context.Context) bool {
				return slices.ContainsFunc(r.voters(ctx), func(v adminapi.QuorumReplica) bool { swapped = v.ID; return v.ID < 3000 })
			}, "up", "--yes")
			on(t, r.machine(int(swapped)%3+1), "systemctl stop "+kafka.Unit)
			on(t, r.machine(int(swapped)), "systemctl stop "+kafka.Unit)
			r.awaitLag(t, swapped)
			wantAll(t, r.apply(t, to), fmt.Sprint("bring back the voters on node-", swapped))
		}},
		quorumPath{"a former voter was reformatted", "vvv-", "bbbc", func(t *testing.T, r quorumReplay, _, to roleLayout) {
			r.loseDisks(t, kafka.Unit, 3)
			r.killUpAt(t, 3, "test", "-s", "/var/lib/weir/kafka/meta.properties")
			on(t, r.machine(3), "touch "+startcheck.OverrideFile(kafka.Unit)+"; systemctl start "+kafka.Unit)
			eventually(t, "the broker has copied its replicas", func() bool { return inSync(r.records.brokers) == nil })
			r.awaitLag(t, 3) // its old directory
			r.apply(t, to)
		}})
}

func TestReplay_QuorumOfOneVoter_Soak(t *testing.T) {
	replayPaths(t, quorumPath{"the new controller and the broker stop", "bc-", "b-c", func(t *testing.T, r quorumReplay, from, to roleLayout) {
		r.declare(t, len(to), to.keys())
		r.killUpAt(t, 3, "systemctl", "is-active", kafka.ControllerUnit)
		on(t, r.machine(3), "systemctl stop "+kafka.ControllerUnit)
		r.wantVoters(t, from)
		on(t, r.machine(1), "systemctl stop "+kafka.Unit)
		r.apply(t, to)
	}})
}

// Unlike the model's, Kafka's leader keeps responding for a few seconds after it has lost its followers.
func TestReplay_QuorumRecoveryBeforeLeaderResigns_Soak(t *testing.T) {
	replayPaths(t, quorumPath{"both followers lose their disks", "vvv", "vvv", func(t *testing.T, r quorumReplay, _, _ roleLayout) {
		q, err := quorumAccess().DescribeQuorum(t.Context(), r.records.brokers[0])
		if err != nil {
			t.Fatal(err)
		}
		followers := slices.DeleteFunc([]int{1, 2, 3}, func(n int) bool { return n == int(q.Leader) })
		r.loseDisks(t, kafka.Unit, followers...)
		wantAll(t, r.run(t, r.recoverArgs(followers...)...), "as the only voter")
		r.run(t, "up", "--yes", "--no-verify")
	}})
}
