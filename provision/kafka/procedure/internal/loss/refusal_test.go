package loss

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote"
)

var roll = Check{Brokers: map[string]int32{"m1": 1, "m2": 2, "m3": 3}}

// without returns the view with the given brokers unregistered.
func without(v cluster.View, ids ...int32) cluster.View {
	for _, id := range ids {
		delete(v.Brokers, id)
	}
	return v
}

// ledBy returns the view with the given broker leading all partitions.
func ledBy(id int32, v cluster.View) cluster.View {
	for i := range v.Partitions {
		v.Partitions[i].Leader = id
	}
	return v
}

func TestAssessView_DetectsDataLoss(t *testing.T) {
	all := []int32{1, 2, 3}
	m := func(name string) rollout.Start { return rollout.Start{Machine: name} }
	runs := func(name string) rollout.Start { return rollout.Start{Machine: name, Runs: true} }
	replacement := roll
	replacement.Replaced = map[string]int32{"m0": 1}
	given := roll
	given.AcceptDataLoss = []string{"t"}
	for _, c := range []struct {
		name             string
		roll             Check
		view             cluster.View
		starts, dataless []rollout.Start
		dead             []int32 // dead but still registered
		lost, lags       bool
		later            []string
	}{
		{name: "others are in sync", view: ledBy(2, without(kafkatest.View(kafkatest.Replicated(all, []int32{2, 3})), 1)), dataless: []rollout.Start{m("m1")}},
		{name: "still listed as the leader", view: kafkatest.View(kafkatest.Replicated(all, all)), dataless: []rollout.Start{m("m1")}, later: []string{"m1"}},
		{name: "no leader elected yet", view: ledBy(-1, kafkatest.View(kafkatest.Replicated(all, all))), dataless: []rollout.Start{m("m1")}, later: []string{"m1"}},
		{name: "all just crashed and are still registered", view: ledBy(2, kafkatest.View(kafkatest.Replicated(all, all))), dead: all, dataless: []rollout.Start{m("m1")}, later: []string{"m1"}},
		{name: "only in-sync replica", view: without(kafkatest.View(kafkatest.Replicated(all, []int32{1})), 1), dataless: []rollout.Start{m("m1")}, lost: true},
		{name: "only in-sync replica, session not yet expired", view: kafkatest.View(kafkatest.Replicated(all, []int32{1})), dataless: []rollout.Start{m("m1")}, lost: true},
		{name: "the only in-sync replica is another broker that is down", view: without(kafkatest.View(kafkatest.Replicated(all, []int32{2})), 1, 2), dataless: []rollout.Start{m("m1")}},
		{name: "only replica", view: without(kafkatest.View(kafkatest.Replicated([]int32{1}, []int32{1})), 1), dataless: []rollout.Start{m("m1")}, lost: true},
		{name: "only replica, empty ISR", view: without(kafkatest.View(kafkatest.Offline([]int32{1}, []int32{1}, []int32{1})), 1), dataless: []rollout.Start{m("m1")}, lost: true},
		{name: "only eligible leader", view: without(kafkatest.View(kafkatest.Offline(all, []int32{1}, []int32{1})), 1), dataless: []rollout.Start{m("m1")}, lost: true},
		{name: "last leader that already restarted empty", view: kafkatest.View(kafkatest.Offline(all, nil, []int32{1})), dataless: []rollout.Start{m("m1")}, lost: true},
		{name: "another broker was the last leader", view: without(kafkatest.View(kafkatest.Offline(all, nil, []int32{2})), 1, 2), dataless: []rollout.Start{m("m1")}},
		{name: "another eligible leader exists", view: without(kafkatest.View(kafkatest.Offline(all, []int32{1, 2}, nil)), 1, 2), dataless: []rollout.Start{m("m1")}, later: []string{"m1"}},
		{name: "only replica, no eligible or last known leader", view: without(kafkatest.View(kafkatest.Offline([]int32{1}, nil, nil)), 1), dataless: []rollout.Start{m("m1")}, lost: true},
		{name: "only replica of a leftover canary topic", view: without(kafkatest.View(kafkatest.CanaryPartition(1)), 1), dataless: []rollout.Start{m("m1")}},
		{name: "only replica, data loss accepted", roll: given, view: without(kafkatest.View(kafkatest.Replicated([]int32{1}, []int32{1})), 1), dataless: []rollout.Start{m("m1")}},
		{name: "accepted data loss does not cover other replicas", roll: given, view: without(kafkatest.View(kafkatest.Replicated(all, []int32{1})), 1), dataless: []rollout.Start{m("m1")}, lost: true},
		{name: "both replicas are empty, data loss accepted", roll: given, view: kafkatest.View(kafkatest.Replicated([]int32{1, 2}, []int32{1, 2})), dataless: []rollout.Start{m("m1"), m("m2")}},
		{name: "both in-sync replicas are empty", view: kafkatest.View(kafkatest.Replicated(all, []int32{1, 2})), dataless: []rollout.Start{m("m1"), m("m2")}, lost: true},
		{name: "all are down, and one is empty", view: without(kafkatest.View(kafkatest.Replicated(all, all)), 1, 2, 3), starts: []rollout.Start{m("m2"), m("m3")}, dataless: []rollout.Start{m("m1")}, later: []string{"m1"}},
		{name: "one is empty, and the others are coming up", view: without(kafkatest.View(kafkatest.Replicated(all, all)), 1, 2, 3), dataless: []rollout.Start{m("m1")}, later: []string{"m1"}},
		{name: "all change directories in turn", view: kafkatest.View(kafkatest.Replicated(all, all)), dataless: []rollout.Start{runs("m1"), runs("m2"), runs("m3")}},
		{name: "new directory for the only replica", view: kafkatest.View(kafkatest.Replicated([]int32{1}, []int32{1})), dataless: []rollout.Start{runs("m1")}, lost: true},
		{name: "new directory while the others lag", view: kafkatest.View(kafkatest.Replicated(all, []int32{1})), dataless: []rollout.Start{runs("m1")}, lags: true},
		{name: "machine with the only replica is replaced", roll: replacement, view: kafkatest.View(kafkatest.Replicated([]int32{1}, []int32{1})), dataless: []rollout.Start{m("m1")}, lost: true},
		{name: "machine is replaced while the others lag", roll: replacement, view: kafkatest.View(kafkatest.Replicated(all, []int32{1})), dataless: []rollout.Start{m("m1")}, lags: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := c.roll
			if r.Brokers == nil {
				r = roll
			}
			dataless := map[int32]rollout.Start{}
			for _, s := range c.dataless {
				dataless[r.Brokers[s.Machine]] = s
			}
			leading := map[int32]bool{}
			for _, p := range c.view.Partitions {
				leading[p.Leader] = !slices.Contains(c.dead, p.Leader)
			}
			got := r.assessView(c.view, leading, slices.Concat(c.starts, c.dataless), dataless, nil)
			if (len(got.lost) > 0) != c.lost || (len(got.lag) > 0) != c.lags || !slices.Equal(got.later, c.later) {
				t.Errorf("got %+v; want lost %t, lagging %t, later %v", got, c.lost, c.lags, c.later)
			}
			for id := range dataless {
				if assigned := slices.Contains(c.view.Partitions[0].Replicas, id) && !c.view.Partitions[0].OfReceipt(); (got.missing[id] > 0) != assigned {
					t.Errorf("broker %d will miss %d partitions", id, got.missing[id])
				}
			}
		})
	}
}

// An election works while a broker is down, but an up that discards a topic fails until the election is done.
func TestRefuse_SuggestsElectionBeforeDiscardingTopics(t *testing.T) {
	r := Check{Admin: kafkatest.Unreachable(t, kafka.DefaultVersion), Brokers: map[string]int32{"m1": 1, "m2": 2}, Stack: "s"}
	start := rollout.Start{Machine: "m1"}
	err := r.refuse(t.Context(), []loss{
		{Partition: kafkatest.Replicated([]int32{1}, []int32{1}), broker: 1, start: start, onlyReplica: true},
		{Partition: kafkatest.Replicated([]int32{1, 2}, []int32{1}), broker: 1, start: start},
	})
	if _, final := errors.AsType[*backoff.PermanentError](err); !final {
		t.Errorf("got %v, which is waited for; no waiting changes it", err)
	}
	at := -1
	for _, advice := range []string{"first start broker 2, which may have more records, with `ops exec --stack s --machine m2 --root -- systemctl start weir-kafka.service`", "topic elect --unclean t", "--accept-data-loss t"} {
		i := strings.Index(err.Error(), advice)
		if i <= at {
			t.Errorf("got %v, want %q after the other advice", err, advice)
		}
		at = i
	}
}

func TestRefuse_IncludesRemedy(t *testing.T) {
	const old, now = "0.8.2.1", kafka.DefaultVersion
	only, some := kafkatest.Replicated([]int32{1}, []int32{1}), kafkatest.Replicated([]int32{1, 2}, []int32{1})
	for _, c := range []struct {
		name    string
		version string
		loss    loss
		want    string
	}{
		{"another replica exists", now, loss{Partition: some}, "`ops topic elect --unclean t --stack s`"},
		{"another replica exists on Kafka 0.8", old, loss{Partition: some}, "kafka-topics.sh --alter"},
		{"no replica is left", now, loss{Partition: only, onlyReplica: true}, "`ops up --accept-data-loss before,t --stack s`"},
		{"only replica is still online", now, loss{Partition: only, onlyReplica: true, serves: true}, "`ops topic reassign t --replication-factor 2 --stack s`"},
		{"only replica can be copied manually", now, loss{Partition: only, onlyReplica: true, serves: true}, "cp -a /was/. /will/"},
		{"data is on two disks", now, loss{Partition: only, onlyReplica: true, serves: true, start: rollout.Start{Machine: "m2"}}, "add /will to kafka.dataDirs after /was and /too, run `ops up --stack s`, drain the old directories with `ops disk balance --empty /was,/too --stack s`"},
	} {
		r := Check{Admin: kafkatest.Unreachable(t, c.version), Brokers: roll.Brokers, Stack: "s", AcceptDataLoss: []string{"before"}, Disks: map[string]storage.Disk{
			"m1": {Dir: "/will", PreviousDirs: []string{"/was"}}, "m2": {Dir: "/will", PreviousDirs: []string{"/was", "/too"}},
		}}
		if c.loss.start.Machine == "" {
			c.loss.start.Machine = "m1"
		}
		if got := r.refuse(t.Context(), []loss{c.loss}); !strings.Contains(got.Error(), c.want) {
			t.Errorf("%s: got %q, want %q in it", c.name, got, c.want)
		}
	}
}

type localShell struct{}

func (localShell) Machine() string { return "m1" }

func (localShell) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	out, err := exec.CommandContext(ctx, "sh", "-c", s.Text).Output()
	return remote.Result{Stdout: out}, err
}

// Neither disk has a high watermark checkpoint.
func TestStartFirst_NamesOnlyBrokersWithReplicas(t *testing.T) {
	for log, want := range map[string]bool{"orders-0": true, "__cluster_metadata-0": false} {
		dir, c := t.TempDir(), roll
		config := dir + "/server.properties"
		if err := errors.Join(os.Mkdir(dir+"/"+log, 0o700), os.WriteFile(config, []byte("log.dirs="+dir+"\n"), 0o600)); err != nil {
			t.Fatal(err)
		}
		c.Disks = map[string]storage.Disk{"m1": storage.BrokerDisk(localShell{}, config, []string{dir})}
		if got := c.startFirst(t.Context(), []int32{1}); (got != "") != want {
			t.Errorf("%s: got %q, want a hint: %t", log, got, want)
		}
	}
}
