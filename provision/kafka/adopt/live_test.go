package adopt

import (
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/zookeeper"
)

// liveState returns the ZooKeeper responses and the Kafka view of a healthy cluster that matches f.
func liveState(f Found) ([]zookeeper.ProbeResult, cluster.View) {
	var responses []zookeeper.ProbeResult
	for i, m := range f.ZooKeeper.Members {
		mode := zookeeper.Follower
		if i == 0 {
			mode = zookeeper.Leader
		}
		responses = append(responses, zookeeper.ProbeResult{Member: m, Status: zookeeper.Status{Mode: mode}})
	}
	v := cluster.View{ClusterID: f.ClusterID, Controller: 0, Brokers: map[int32]string{}}
	for i, address := range f.Kafka.Bootstrap() {
		v.Brokers[f.Kafka.Brokers[i].ID] = address
	}
	v.Partitions = []cluster.Partition{{Topic: "t", Leader: 0, Replicas: []int32{0, 1, 2}, ISR: []int32{0, 1, 2}, MinISR: 1}}
	return responses, v
}

func TestConfirm_ComparesFilesWithRunningCluster(t *testing.T) {
	for _, c := range []struct {
		name    string
		change  func(responses []zookeeper.ProbeResult, v *cluster.View)
		wantErr string
	}{
		{"cluster matches the files", func([]zookeeper.ProbeResult, *cluster.View) {}, ""},
		{"hostname differs only in case", func(_ []zookeeper.ProbeResult, v *cluster.View) { v.Brokers[0] = strings.ToUpper(v.Brokers[0]) }, ""},
		{"a member is down", func(a []zookeeper.ProbeResult, _ *cluster.View) { a[2].Err = errors.New("refused") }, "zookeeper: zookeeper on db-3: refused"},
		{"different cluster id", func(_ []zookeeper.ProbeResult, v *cluster.View) { v.ClusterID = "other" }, `the brokers report cluster "other"`},
		{"broker on an unspecified machine", func(_ []zookeeper.ProbeResult, v *cluster.View) { v.Brokers[7] = "192.168.1.7:9092" }, "broker 7 at 192.168.1.7:9092 is part of the cluster but is not running on any of the specified machines"},
		{"unregistered broker", func(_ []zookeeper.ProbeResult, v *cluster.View) { delete(v.Brokers, 1) }, "db-2: broker 1 is not registered"},
		{"advertised address differs from the file", func(_ []zookeeper.ProbeResult, v *cluster.View) { v.Brokers[1] = "db-2:9092" }, "db-2: broker 1 advertises db-2:9092"},
		{"lagging replica", func(_ []zookeeper.ProbeResult, v *cluster.View) { v.Partitions[0].ISR = []int32{0, 1} }, "kafka: partition t-0: ISR [0 1], replicas [0 1 2]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f, _ := Evaluate(article())
			responses, view := liveState(f)
			c.change(responses, &view)
			err := f.Confirm(responses, view).Err()
			if (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
				t.Errorf("got %v, want a problem that says %q", err, c.wantErr)
			}
		})
	}
}

func TestMergeDynamic_OverridesAreTakenOver(t *testing.T) {
	f, _ := Evaluate(article())
	before := maps.Clone(f.Kafka.Config)
	live := map[int32]map[string]string{}
	for id := range int32(3) {
		live[id] = map[string]string{"min.insync.replicas": "1", "log.retention.bytes": "-1"}
	}
	if problems := f.MergeDynamic(live); len(problems) > 0 || !maps.Equal(f.Kafka.Config, before) {
		t.Errorf("brokers that run by their files: got %v and settings %v, want %v", problems, f.Kafka.Config, before)
	}
	for id := range live {
		live[id]["log.retention.bytes"] = "1000000"
	}
	if problems := f.MergeDynamic(live); len(problems) > 0 || f.Kafka.Config["log.retention.bytes"] != "1000000" {
		t.Errorf("got %v and settings %v, want the brokers' log.retention.bytes", problems, f.Kafka.Config)
	}
	live[1]["log.retention.bytes"] = "2000000"
	want := []kafka.Override{{Machines: []string{"db-2"}, Config: map[string]string{"log.retention.bytes": "2000000"}}}
	if problems := f.MergeDynamic(live); len(problems) > 0 || !reflect.DeepEqual(f.Kafka.Overrides, want) {
		t.Errorf("got %v and the overrides %+v, want %+v", problems, f.Kafka.Overrides, want)
	}
	live[1]["min.insync.replicas"] = "2"
	if err := f.MergeDynamic(live).Err(); err == nil || !strings.Contains(err.Error(), "kafka min.insync.replicas: the dynamic value (") {
		t.Errorf("brokers that were told differently: got %v, want a problem", err)
	}
}

func TestFound_Homes(t *testing.T) {
	f, _ := Evaluate(article())
	if got := f.Homes(); !slices.Equal(got, []string{"/home/fams/kafka"}) {
		t.Errorf("got %v", got)
	}
}
