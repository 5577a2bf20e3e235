package rollcmd

import (
	"maps"
	"testing"

	"weir/provision/inventory"
	"weir/provision/remote"
)

func TestUnbatchedReboots_OtherServicesAndJumpHosts(t *testing.T) {
	jump := &remote.Host{Address: "192.0.2.4"}
	c := inventory.Cluster{
		Machines: []inventory.Machine{
			{Name: "member"}, {Name: "worker"}, {Name: "broker", Host: remote.Host{Jump: jump}}, {Name: "gateway", Host: *jump},
		},
		Kafka:     &inventory.Kafka{Brokers: map[string]int32{"member": 1, "worker": 2, "broker": 3, "gateway": 4}},
		ZooKeeper: &inventory.ZooKeeper{Members: map[string]int{"member": 1}, Unit: "weir-zookeeper.service"},
		Connect:   &inventory.Connect{Workers: []string{"worker"}},
		Watchers:  []inventory.Server{{Name: inventory.MachineMetrics, Machine: "broker"}},
	}
	want := map[string]string{"member": "it also runs weir-zookeeper.service", "worker": "it also runs weir-connect.service", "gateway": "it is a jump host"}
	if got := unbatchedReboots(c); !maps.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
