package describe

import (
	"encoding/json"
	"strings"
	"testing"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/network/networktest"
	"weir/testenv/golden"
)

// threeControllers returns a status with three controllers: a leader, a follower, and one on an unreachable
// machine.
func threeControllers() status.Status {
	none, some := 0.0, 0.4
	runs := status.Service{Component: "controller", Unit: "weir-kafka-controller.service", Known: true, Load: "loaded", Active: "active", Sub: "running", PID: 7, SinceSeconds: 90}
	disk := status.Disk{Path: "/var/lib/weir/kafka-controller", TotalBytes: 10 << 30, FreeBytes: 4 << 30}
	return status.Status{
		Kafka: &status.Kafka{Controllers: []status.Controller{
			{ID: 3001, Machine: "m-1", State: "leader", Works: true, BehindSeconds: &none},
			{ID: 3002, Machine: "m-2", State: "follower", Works: true, BehindSeconds: &some},
			{ID: 3003, Machine: "m-3", State: "not known: its machine does not answer"},
		}},
		Machines: []status.Machine{
			{Name: "m-1", Address: "10.0.0.1", Reachable: true, KafkaVersion: "4.4.0", Services: []status.Service{{Component: "kafka"}, runs}, Disks: []status.Disk{{Path: "/data"}, disk}},
			{Name: "m-2", Address: "10.0.0.2", Reachable: true, KafkaVersion: "4.3.2", Services: []status.Service{runs}, Disks: []status.Disk{disk}},
			{Name: "m-3", Address: "10.0.0.3", Error: "no route", Services: []status.Service{{Component: "controller", Unit: runs.Unit}}},
		},
	}
}

func TestWriteController_ShowsRole(t *testing.T) {
	var out strings.Builder
	for _, machine := range []string{"m-1", "m-2", "m-3"} {
		c := controllerOf(threeControllers(), machine, 9093, "/var/lib/weir/kafka-controller")
		if err := WriteController(&out, c, table.Style{}); err != nil {
			t.Fatal(err)
		}
		out.WriteString("problems: " + strings.Join(c.Problems, "; ") + "\n\n")
	}
	text, err := json.MarshalIndent(controllerOf(threeControllers(), "m-2", 9093, "/var/lib/weir/kafka-controller"), "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	golden.Compare(t, "controllers.txt", out.String()+string(text)+"\n")
}

func TestFindController_ByIDOrMachine(t *testing.T) {
	dedicated := &inventory.Kafka{Mode: "kraft", Version: "4.4.0", Brokers: map[string]int32{"a": 1}, Controllers: &inventory.Controllers{Members: map[string]int32{"a": 3001, "b": 3002}}}
	for _, c := range []struct {
		name, arg, want, wantErr string
		kafka                    *inventory.Kafka
	}{
		{"by id", "3002", "b", "", dedicated},
		{"by machine", "a", "a", "", dedicated},
		{"a broker", "1", "", `unknown controller "1" (available: 3001 (a), 3002 (b))`, dedicated},
		{"combined mode", "1", "", "ops describe broker", &inventory.Kafka{Mode: "kraft", Version: "4.4.0", Brokers: map[string]int32{"a": 1}}},
		{"with ZooKeeper", "1", "", "the stack has no dedicated controllers", &inventory.Kafka{Version: "3.9.2", Brokers: map[string]int32{"a": 1}}},
	} {
		cluster := inventory.Cluster{Name: "test", Machines: []inventory.Machine{{Name: "a"}, {Name: "b"}}, Kafka: c.kafka}
		s, err := opsconn.Open(t.Context(), cluster, opsconn.Options{Network: networktest.New(t)})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { s.Close() })
		got, err := FindController(s, c.arg)
		if got != c.want || (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("%s: got %q, %v; want %q, %q", c.name, got, err, c.want, c.wantErr)
		}
	}
}
