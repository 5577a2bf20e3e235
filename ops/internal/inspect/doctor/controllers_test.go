package doctor

import (
	"context"
	"os"
	"strings"
	"testing"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka/kafkatest"
	"weir/provision/network/networktest"
	"weir/provision/remote"
)

func checkCluster(t *testing.T, r *Report, s *opsconn.Session) {
	k, _ := status.Brokers(t.Context(), s)
	r.Cluster(t.Context(), s, k)
}

func TestCluster_NeverAdvisesStartingHealthyControllers(t *testing.T) {
	for _, c := range []struct {
		name       string
		roles      []kafkatest.Role
		state      State
		found, fix string
	}{
		{"new leader", []kafkatest.Role{kafkatest.CutOff, kafkatest.Follower, kafkatest.Leader}, OK, "node 2 is the active controller", ""},
		{"unknown leader", []kafkatest.Role{kafkatest.Follower, kafkatest.CutOff, kafkatest.CutOff}, Bad, "is unknown", "network path to m1, m2"},
		{"all are running", []kafkatest.Role{kafkatest.Follower, kafkatest.Follower, kafkatest.Follower}, Bad, "no leader", "wins the election"},
		{"two are stopped", []kafkatest.Role{kafkatest.Follower, kafkatest.Stopped, kafkatest.Stopped}, Bad, "no leader", "ops logs m1 m2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			n := kafkatest.NewNetwork(t, c.roles...)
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
			var r Report
			checkCluster(t, &r, s)
			got := r.Findings[len(r.Findings)-1]
			if got.State != c.state || !strings.Contains(got.Found, c.found) || !strings.Contains(got.Fix, c.fix) || strings.Contains(got.Fix, "start") {
				t.Errorf("got %+v, want %s, %q and %q", got, c.state, c.found, c.fix)
			}
		})
	}
}

func TestReport_LostQuorumOverridesOtherAdvice(t *testing.T) {
	n := kafkatest.NewNetwork(t, kafkatest.Leader, kafkatest.Follower, kafkatest.Follower)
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
	var r Report
	r.add("cluster", "quorum", Bad, "the quorum is lost", "")
	checkCluster(t, &r, s)
	r.Services(justStarted(stopBroker), true)
	for _, f := range r.Findings {
		if f.Subject == "controllers" || f.Subject == "services" && !strings.HasPrefix(f.Fix, "restore the quorum first") {
			t.Errorf("got %+v, which contradicts the lost quorum", f)
		}
	}
}

func TestReport_FullDiskOverridesNetworkAdvice(t *testing.T) {
	n := kafkatest.NewNetwork(t, kafkatest.Follower, kafkatest.Follower, kafkatest.Follower)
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
	var r Report
	r.Disks(status.Status{Machines: []status.Machine{{Name: "m1", Disks: []status.Disk{{Path: "/data", TotalBytes: 1 << 30}}}}})
	checkCluster(t, &r, s)
	r.Services(justStarted(silenceBroker), false)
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
	var r Report
	checkCluster(t, &r, s)
	if got, want := r.Findings[0], "3 of 4 responding; no broker on m3"; got.State != Advice || got.Found != want {
		t.Errorf("got %+v, want the advice %q", got, want)
	}
}
