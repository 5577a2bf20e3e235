package status

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/components/monitoring"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/kafkatest"
	"weir/provision/network/networktest"
	"weir/provision/remote"
)

func TestBrokers_ControllerCutOff(t *testing.T) {
	for _, c := range []struct {
		name       string
		roles      []kafkatest.Role
		controller int32
		want       string
	}{
		{"new leader", []kafkatest.Role{kafkatest.CutOff, kafkatest.Follower, kafkatest.Leader}, 2, "leader"},
		{"unknown leader", []kafkatest.Role{kafkatest.CutOff, kafkatest.Follower, kafkatest.CutOff}, -1, "the active controller is unknown"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			n := kafkatest.NewNetwork(t, c.roles...)
			n.Cluster.Kafka.Controllers = &inventory.Controllers{Members: n.Cluster.Kafka.Brokers, Port: kafka.DefaultControllerPort}
			noSSH := func(context.Context, remote.Host) (opsconn.Connection, error) { return nil, os.ErrDeadlineExceeded }
			s, err := opsconn.Open(t.Context(), n.Cluster, opsconn.Options{
				Network: networktest.New(t),
				Direct:  n,
				Connect: noSSH,
			})
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			k, _ := Brokers(t.Context(), s)
			if k.Controller != c.controller || k.Leaderless || k.LeaderUnknown != (c.controller < 0) {
				t.Errorf("got %+v, want controller %d", k, c.controller)
			}
			found := Status{Kafka: k}
			var out strings.Builder
			if err := WriteTable(&out, found, table.Style{}); err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(out.String(), c.want) || strings.Contains(out.String(), cluster.NoLeader) {
				t.Errorf("got %s, want %q", &out, c.want)
			}
			if away := found.unavailable(); slices.Contains(away, "controller 1 on m1") {
				t.Errorf("the healthy controller is listed as not running: %q", away)
			}
		})
	}
}

func TestMonitoring_ExporterDown(t *testing.T) {
	exporter := Service{Component: inventory.ExporterService, Known: true, Active: "active", Sub: "running", PID: 7, Age: time.Second / 10}
	betweenCrashes, crashed := exporter, exporter
	betweenCrashes.Restarts = 20
	crashed.Active, crashed.Sub, crashed.PID = "activating", "auto-restart", 0
	for service, trusted := range map[Service]bool{exporter: true, betweenCrashes: false, crashed: false} {
		m := &monitoring.Status{}
		(&Components{Monitoring: m}).checkExporter([]Machine{{Services: []Service{service}}})
		if strings.Contains(m.String(), "0 firing") != trusted {
			t.Errorf("%+v: got %q, want a count of firing alerts: %t", service, m, trusted)
		}
	}
}

func TestMonitoring_OneExporterOfPairSuffices(t *testing.T) {
	running := Service{Component: inventory.ExporterService, Known: true, Active: "active", Sub: "running", PID: 7}
	stopped, unreachable := Service{Component: inventory.ExporterService, Known: true, Active: "inactive"}, Service{Component: inventory.ExporterService}
	for pair, want := range map[[2]Service]bool{
		{stopped, running}: false, {running, stopped}: false, {unreachable, running}: false, {stopped, stopped}: true, {stopped, unreachable}: true,
	} {
		m := &monitoring.Status{}
		(&Components{Monitoring: m}).checkExporter([]Machine{{Services: pair[:1]}, {Services: pair[1:]}})
		if m.ExporterDown != want {
			t.Errorf("%+v: got ExporterDown %t, want %t", pair, m.ExporterDown, want)
		}
	}
}

func TestStatus_ListsVotersOfUnfinishedChange(t *testing.T) {
	c := inventory.Cluster{
		Machines: []inventory.Machine{{Name: "m1", Address: "10.0.0.1"}},
		Kafka:    &inventory.Kafka{Brokers: map[string]int32{"m1": 1}},
	}
	quorum := &adminapi.Quorum{Leader: 3001, Voters: []adminapi.QuorumReplica{{ID: 1}, {ID: 3001, Address: "10.0.0.1:9093"}, {ID: 3007, Address: "10.0.0.7:9093"}}}
	var out strings.Builder
	if err := WriteTable(&out, Status{Kafka: &Kafka{UndeclaredVoters: undeclaredVoters(c, quorum)}}, table.Style{}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"the quorum includes 2 voters from an unfinished change", "3001 m1 leader", "3007 - follower"} {
		if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("want %q in\n%s", want, &out)
		}
	}
}
