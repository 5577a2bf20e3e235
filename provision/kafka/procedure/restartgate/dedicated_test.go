package restartgate

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote/remotetest"
)

func TestControllers_LeaderRestartsLast(t *testing.T) {
	gates := NewControllers(Roll{Brokers: map[string]int32{"m1": 1, "m2": 2, "m3": 3}, Leaving: map[string]DepartingBroker{"m4": {ID: 4}}})
	for _, c := range []struct {
		name string
		view cluster.View
		want string
	}{
		{"all are caught up", kafkatest.QuorumView(nil, 2, 1, 3), "m1 m3 m2"},
		{"one is not caught up", kafkatest.QuorumView(map[int32]time.Duration{3: -1}, 2, 1, 3), "m3 m1 m2"},
		{"one is being removed", kafkatest.QuorumView(nil, 1, 2, 3, 4), "m4 m2 m3 m1"},
		{"the leader is being removed", kafkatest.QuorumView(nil, 4, 1, 2, 3), "m1 m2 m3 m4"},
	} {
		pending := []string{"m1", "m2", "m3"}
		if len(c.view.Quorum.Voters) > 3 {
			pending = append(pending, "m4")
		}
		var got []string
		for _, turn := range gates.arrange(c.view, pending) {
			got = append(got, turn.Machine)
		}
		if text := strings.Join(got, " "); text != c.want {
			t.Errorf("%s: got %s, want %s", c.name, text, c.want)
		}
	}
}

func TestDedicated_ControllerStaysUntilBrokersKnowItsSuccessors(t *testing.T) {
	fake := &kafkatest.Fake{Running: kafkatest.Dedicated()}
	admin := fake.Start(t, kafka.VersionOrDefault(fake.Running.Version).In(kafka.KRaft))
	leaving, broker := fake.Running.Controllers[0], fake.Running.Brokers[0]
	s := Dedicated{
		Roll:   Roll{Admin: admin, Brokers: map[string]int32{broker.Machine: broker.ID}},
		Quorum: Controllers{Roll: Roll{Admin: admin, Leaving: map[string]DepartingBroker{leaving.Machine: {ID: leaving.ID}}}},
		stay:   fake.Running.ControllerAddresses()[1:],
	}
	if err := s.canRemoveController(t.Context(), leaving.Machine); err != nil {
		t.Errorf("got %v although the broker knows two remaining controllers", err)
	}
	s.stay[0] = "new-controller:9093"
	if err := s.canRemoveController(t.Context(), leaving.Machine); err == nil || !strings.Contains(err.Error(), "too few of the remaining controllers") {
		t.Errorf("got %v, want a refusal", err)
	}
}

// formattedOutput returns the script output for a directory that is formatted for a cluster.
func formattedOutput(dir, cluster string, id int32, more string) string {
	return fmt.Sprintf("formatted\t%s\t%s\t%d\tKf4SX7j9T7GjiYcytOI2sA\n%s", dir, cluster, id, more)
}

func TestDedicated_PrepareFormatsControllersFirst(t *testing.T) {
	const cluster, another = "IXGgHbwnR6K2_FnNpOhgJA", "AXGgHbwnR6K2_FnNpOhgJA"
	const records = "records\t/var/lib/weir/kafka\ninstalled\n"
	s := kafkatest.Dedicated().WithDefaults()
	dir, own := s.Layout.DataDir, storage.ControllerDisk(s, nil).Dir
	for _, c := range []struct {
		name string
		// controllers and brokers hold each machine's script output. %d stands for the node ID.
		controllers, brokers map[string]string
		formatted            string // the formatted machine and, for a controller, its flag
		refused              string
	}{
		{"existing cluster with a new controller",
			map[string]string{"m1": formattedOutput(own, cluster, 3001, records), "m4": formattedOutput(own, cluster, 3002, records)},
			map[string]string{"m1": formattedOutput(dir, cluster, 0, records), "m2": formattedOutput(dir, cluster, 1, records), "m3": formattedOutput(dir, cluster, 7, records)},
			"m5 --no-initial-controllers", ""},
		{"existing cluster with a new broker",
			map[string]string{"m1": formattedOutput(own, cluster, 3001, records), "m4": formattedOutput(own, cluster, 3002, records), "m5": formattedOutput(own, cluster, 3003, records)},
			map[string]string{"m1": formattedOutput(dir, cluster, 0, records), "m2": formattedOutput(dir, cluster, 1, records)},
			"m3", ""},
		{"all controllers have lost the metadata",
			map[string]string{"m1": "installed\n", "m4": "installed\n", "m5": "installed\n"},
			map[string]string{"m1": formattedOutput(dir, cluster, 0, records)},
			"", "no controller has the cluster metadata, but some brokers have a copy"},
		{"all controllers are new, and the brokers are not", nil,
			map[string]string{"m1": formattedOutput(dir, cluster, 0, records)},
			"", "`ops quorum recover --lost m1 --lost m2 --lost m3 --lost m4 --lost m5 --dry-run`"},
		{"a broker has another cluster's data",
			map[string]string{"m1": formattedOutput(own, cluster, 3001, records), "m4": formattedOutput(own, cluster, 3002, records), "m5": formattedOutput(own, cluster, 3003, records)},
			map[string]string{"m2": formattedOutput(dir, another, 1, records)},
			"", "m2: the broker has data from cluster " + another},
	} {
		t.Run(c.name, func(t *testing.T) {
			roll := Roll{Admin: kafkatest.RefusingAdmin(t, kafka.DefaultVersion), Brokers: map[string]int32{}, Disks: map[string]storage.Disk{},
				Formatting: storage.Formatting{Random: bytes.NewReader(bytes.Repeat([]byte{7}, 16))}}
			machines := map[string]*remotetest.Runner{}
			for _, name := range []string{"m1", "m2", "m3", "m4", "m5"} {
				m := remotetest.New(name)
				m.On(remotetest.Step("format the data directories"), remotetest.Stdout(""))
				m.On(remotetest.Step("read the metadata snapshots"), remotetest.Stdout(""))
				m.On(remotetest.Contains("set -f -- "+own), remotetest.Stdout(c.controllers[name]))
				m.On(remotetest.Step("inspect the node"), remotetest.Stdout(c.brokers[name]))
				machines[name], roll.Disks[name] = m, storage.Disk{Machine: m, Dir: dir, Config: s.ConfigFile()}
			}
			for _, b := range s.Brokers {
				roll.Brokers[b.Machine] = b.ID
			}
			err := NewDedicated(s, roll, nil).Prepare(t.Context(), []string{"m1", "m2", "m3", "m4", "m5"})
			if (err == nil) != (c.refused == "") || err != nil && !strings.Contains(err.Error(), c.refused) {
				t.Fatalf("got %v, want %q", err, c.refused)
			}
			var got []string
			for name, text := range formats(machines) {
				if strings.Contains(text, "--no-initial-controllers") {
					name += " --no-initial-controllers"
				}
				got = append(got, name)
			}
			if text := strings.Join(got, ", "); text != c.formatted {
				t.Errorf("formatted %q, want %q", text, c.formatted)
			}
		})
	}
}

func TestRestarts_MaxFetchAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		back := Restarts{}
		for _, want := range []time.Duration{0, 300 * time.Millisecond, 600 * time.Millisecond, maxRejoinLag, maxRejoinLag} {
			if got := back.MaxFetchAge("m1"); got != want {
				t.Errorf("the leader may have heard from it %v ago, want %v", got, want)
			}
			time.Sleep(300 * time.Millisecond)
		}
		if got := back.MaxFetchAge("m2"); got != 0 {
			t.Errorf("another machine's: %v, want none", got)
		}
	})
}
