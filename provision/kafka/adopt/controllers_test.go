package adopt

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/machine/process"
)

const dedicatedList = "controller.quorum.voters=3002@192.168.1.2:9093,3003@192.168.1.3:9093,3004@192.168.1.4:9093\n"

// withControllers returns a cluster of three brokers and three dedicated controllers. Two controllers share a
// machine with a broker.
func withControllers(list string) []Machine {
	machines := withoutEnsemble("3.9.2", list)
	replaceInConfig(machines, 0, kafka.Main, "broker,controller", "broker")
	replaceInConfig(machines, 0, kafka.Main, ",CONTROLLER://:9093", "")
	for i := range machines {
		replaceInConfig(machines, i+1, kafka.Main, ",CONTROLLER://"+machines[i].Address+":9093", "")
	}
	controllerOnly := machines[2]
	controllerOnly.Name, controllerOnly.Address, controllerOnly.Servers, controllerOnly.Data = "db-4", "192.168.1.4", nil, map[string]Data{}
	machines = append(machines, controllerOnly)
	for i := 1; i < 4; i++ {
		m := &machines[i]
		c := server(500+i, kafka.Main, "config/controller.properties", []int{9093}, fmt.Sprintf(`process.roles=controller
node.id=%d
listeners=CONTROLLER://:9093
controller.listener.names=CONTROLLER
log.dirs=/srv/kraft
log.retention.hours=168
num.io.threads=4
metadata.log.segment.bytes=104857600
%s`, 3001+i, list))
		c.Options[0] = "-Xmx2G"
		m.Servers = append(slices.Clone(m.Servers), c)
		m.Data["/srv/kraft"] = Data{Kind: "directory", Meta: fmt.Sprintf("version=1\ncluster.id=iInmDtGlRV287r7LFor6mg\nnode.id=%d\n", 3001+i)}
	}
	return machines
}

func TestEvaluate_DedicatedControllers(t *testing.T) {
	for _, list := range []string{dedicatedList, "controller.quorum.bootstrap.servers=192.168.1.2:9093\n"} {
		f, problems := Evaluate(withControllers(list))
		if err := problems.Err(); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, c := range f.Kafka.Controllers {
			got = append(got, fmt.Sprint(c.Machine, " ", c.ID, " ", c.Address))
		}
		if want := []string{"db-2 3002 192.168.1.2", "db-3 3003 192.168.1.3", "db-4 3004 192.168.1.4"}; !slices.Equal(got, want) {
			t.Errorf("controllers: got %q, want %q", got, want)
		}
		if k := f.Kafka; len(k.Brokers) != 3 || k.ControllerDataDir != "/srv/kraft" || k.ControllerHeap != "2g" || k.Heap != "1g" || k.Config["metadata.log.segment.bytes"] != "104857600" {
			t.Errorf("declared: %+v", k)
		}
		if f.Addresses["db-4"] != "192.168.1.4" {
			t.Errorf("addresses: got %v, want that of db-4 too", f.Addresses)
		}
		if differences := strings.Join(f.BehaviorChanges, "\n"); !strings.Contains(differences, "controllers: num.io.threads changes to match the brokers (old: 4, new: 8)") || strings.Contains(differences, "log.retention.hours") {
			t.Errorf("different: got\n%s", differences)
		}
		steps := strings.Join(f.Steps("db-2"), "\n")
		for _, want := range []string{"change the owner of /srv/kraft from fams to weir-kafka; start weir-kafka-controller.service", "change the owner of " + logs + " from fams to weir-kafka; start weir-kafka.service"} {
			if !strings.Contains(steps, want) {
				t.Errorf("steps: got\n%s\nwant %q", steps, want)
			}
		}
	}
}

// A setting that only controllers or only brokers have must not be dropped or changed silently.
func TestEvaluate_ReportsControllerSettingDifferences(t *testing.T) {
	m := withControllers(dedicatedList)
	for i := range 3 {
		broker := &m[i].Servers[0]
		broker.Config = strings.Replace(broker.Config, dedicatedList, "controller.quorum.bootstrap.servers=192.168.1.2:9093\nunclean.leader.election.enable=true\n", 1)
	}
	each(m, kafka.Main, func(p *process.Java) {
		if strings.Contains(p.Config, "=controller") {
			p.Options = []string{"-XX:MaxRAMPercentage=50"}
		}
	})
	replaceInConfig(m, 4, kafka.Main, "CONTROLLER://:9093", "CONTROLLER://192.168.1.4:9093")
	f, problems := Evaluate(m)
	if err := problems.Err(); err != nil {
		t.Fatal(err)
	}
	if want := strings.TrimSpace(strings.TrimPrefix(dedicatedList, "controller.quorum.voters=")); f.Kafka.Config[kafka.VotersKey] != want {
		t.Errorf("the list of controllers: got %q, want %q", f.Kafka.Config[kafka.VotersKey], want)
	}
	differences := strings.Join(f.BehaviorChanges, "\n")
	for _, want := range []string{
		"controllers: unclean.leader.election.enable changes to match the brokers (old: false, new: true)", "db-4: the controller will listen on all interfaces",
		"controllers: the heap size is set to 1g instead of being derived from the machine's memory",
	} {
		if !strings.Contains(differences, want) {
			t.Errorf("different: got\n%s\nwant %q", differences, want)
		}
	}
}

func TestEvaluate_UnsupportedControllersAreNotTakenOver(t *testing.T) {
	for _, c := range []struct {
		name    string
		change  func(m []Machine) []Machine
		wantErr string
	}{
		{"controller machine not specified", func(m []Machine) []Machine { return m[:3] }, "lists controller 3004 at 192.168.1.4:9093, which is not running on any of the specified machines"},
		{"one broker in combined mode", func(m []Machine) []Machine {
			replaceInConfig(m, 1, kafka.Main, "process.roles=broker", "process.roles=broker,controller")
			return m
		}, "the quorum has both dedicated controllers and brokers in combined mode"},
		{"controller of another cluster", func(m []Machine) []Machine {
			editData(m, 4, "/srv/kraft", func(d *Data) { d.Meta = "cluster.id=other\nnode.id=3004\n" })
			return m
		}, `db-4: the controller belongs to cluster "other"`},
		{"different controller port", func(m []Machine) []Machine {
			replaceInConfig(m, 4, kafka.Main, "CONTROLLER://:9093", "CONTROLLER://:9193")
			return m
		}, `kafka controller listener: differs between machines ("PLAINTEXT on port 9093" on db-2, "PLAINTEXT on port 9093" on db-3, "PLAINTEXT on port 9193" on db-4)`},
		{"version differs from the brokers", func(m []Machine) []Machine {
			m[1].Servers[1].Jars = []string{"/k/libs/kafka_2.13-4.1.1.jar"}
			return m
		}, `"4.1.1" on db-2 (controller)`},
		{"multiple log directories", func(m []Machine) []Machine {
			replaceInConfig(m, 4, kafka.Main, "log.dirs=/srv/kraft", "log.dirs=/srv/kraft,/srv/more")
			return m
		}, "db-4: the controller has multiple log directories (/srv/kraft, /srv/more)"},
		{"brokers still use ZooKeeper", func(m []Machine) []Machine {
			for i := range 3 {
				replaceInConfig(m, i+1, kafka.Main, "process.roles=broker\n", "")
			}
			return m
		}, "is a KRaft controller, but the brokers still use ZooKeeper"},
		{"only controllers", func(m []Machine) []Machine {
			for i := range m {
				m[i].Servers = slices.DeleteFunc(m[i].Servers, func(p process.Java) bool { return strings.Contains(p.Config, "=broker") })
			}
			return m
		}, "kafka: no broker is running on any of db-1, db-2, db-3, db-4"},
	} {
		if _, problems := Evaluate(c.change(withControllers(dedicatedList))); problems.Err() == nil || !strings.Contains(problems.Err().Error(), c.wantErr) {
			t.Errorf("%s: got %v, want a problem that says %q", c.name, problems.Err(), c.wantErr)
		}
	}
}
