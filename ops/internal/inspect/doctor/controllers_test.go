package doctor

import (
	"context"
	"os"
	"strings"
	"testing"

	"weir/ops/internal/connection"
	"weir/ops/internal/inspect/status"
	"weir/provision/inventory"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote"
)

func TestCluster_NeverAdvisesStartingHealthyControllers(t *testing.T) {
	for _, c := range []struct {
		name       string
		roles      []kafkatest.Role
		state      State
		found, fix string
	}{
		{"new leader", []kafkatest.Role{kafkatest.CutOff, kafkatest.Follower, kafkatest.Leader}, OK, "node 2 is the active controller", ""},
		{"unknown leader", []kafkatest.Role{kafkatest.Follower, kafkatest.CutOff, kafkatest.CutOff}, Bad, "is unknown", "network path to m1, m2"},
		{"all are running", []kafkatest.Role{kafkatest.Follower, kafkatest.Follower, kafkatest.Follower}, Bad, "no leader", "can reach each other"},
		{"two are stopped", []kafkatest.Role{kafkatest.Follower, kafkatest.Stopped, kafkatest.Stopped}, Bad, "no leader", "ops logs m1 m2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			n := kafkatest.NewNetwork(t, c.roles...)
			noSSH := func(context.Context, remote.Host) (connection.Connection, error) { return nil, os.ErrDeadlineExceeded }
			s, err := connection.Open(t.Context(), n.Cluster, connection.Options{Direct: n, Connect: noSSH})
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			var r Report
			r.Cluster(t.Context(), s)
			got := r.Findings[len(r.Findings)-1]
			if got.State != c.state || !strings.Contains(got.Found, c.found) || !strings.Contains(got.Fix, c.fix) || strings.Contains(got.Fix, "start") {
				t.Errorf("got %+v, want %s, %q and %q", got, c.state, c.found, c.fix)
			}
		})
	}
}

func TestServices_RunningButCutOff(t *testing.T) {
	var r Report
	r.Services([]string{"broker 1 on a"}, nil, false, false)
	if got := r.Findings[0]; got.State != Bad || strings.Contains(got.Fix, "ops up") || strings.Contains(got.Found, "not running") {
		t.Errorf("got %+v, want no advice to start a running broker", got)
	}
}

func TestReport_LostQuorumOverridesOtherAdvice(t *testing.T) {
	n := kafkatest.NewNetwork(t, kafkatest.Leader, kafkatest.Follower, kafkatest.Follower)
	noSSH := func(context.Context, remote.Host) (connection.Connection, error) { return nil, os.ErrDeadlineExceeded }
	s, err := connection.Open(t.Context(), n.Cluster, connection.Options{Direct: n, Connect: noSSH})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var r Report
	r.add("cluster", "quorum", Bad, "the quorum is lost", "")
	r.Cluster(t.Context(), s)
	r.Services([]string{"broker 1 on a"}, nil, true, true)
	for _, f := range r.Findings {
		if f.Subject == "controllers" || f.Subject == "services" && !strings.HasPrefix(f.Fix, "restore the quorum first") {
			t.Errorf("got %+v, which contradicts the lost quorum", f)
		}
	}
}

func TestReport_FullDiskOverridesNetworkAdvice(t *testing.T) {
	n := kafkatest.NewNetwork(t, kafkatest.Follower, kafkatest.Follower, kafkatest.Follower)
	noSSH := func(context.Context, remote.Host) (connection.Connection, error) { return nil, os.ErrDeadlineExceeded }
	s, err := connection.Open(t.Context(), n.Cluster, connection.Options{Direct: n, Connect: noSSH})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var r Report
	r.Disks(map[string][]status.Disk{"m1": {{Path: "/data", TotalBytes: 1 << 30}}}, nil)
	r.Cluster(t.Context(), s)
	r.Services([]string{"broker 1 on m1"}, nil, false, false)
	for _, f := range r.Findings[len(r.Findings)-2:] {
		if f.State != Bad || !strings.Contains(f.Fix, freeDiskFirst) || strings.Contains(f.Fix, "ops verify") {
			t.Errorf("got %+v, want only the advice to free the disk", f)
		}
	}
}

func TestCluster_NamesMissingBrokers(t *testing.T) {
	n := kafkatest.NewNetwork(t, kafkatest.Leader, kafkatest.Follower, kafkatest.Follower)
	n.Cluster.Machines = append(n.Cluster.Machines, inventory.Machine{Name: "m3", Address: "m3.invalid"})
	n.Cluster.Kafka.Brokers["m3"] = 3
	noSSH := func(context.Context, remote.Host) (connection.Connection, error) { return nil, os.ErrDeadlineExceeded }
	s, err := connection.Open(t.Context(), n.Cluster, connection.Options{Direct: n, Connect: noSSH})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var r Report
	r.Cluster(t.Context(), s)
	if got, want := r.Findings[0], "3 of 4 responding; no broker on m3"; got.State != Advice || got.Found != want {
		t.Errorf("got %+v, want the advice %q", got, want)
	}
}
